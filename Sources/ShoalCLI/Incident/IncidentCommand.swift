#if Tools
import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin
import ShoalCharts
import ShoalOptions

struct IncidentCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "incident",
    abstract: "Ask the members what they saw lately, and name the likely causes.",
    discussion: """
      Members remember suspicions, deaths, their own stalls, lost pings and changes of the coordinator. Their clocks \
      need not agree. To find out whether another setting would have helped, replay the incident:

        shoal incident --since 1h --html incident.html --scenario incident.txt
        shoal-bench run incident.txt --set detection.toleratedFreeze=2s,5s
      """)

  @OptionGroup var agent: AdminOptions

  @Option(
    parsing: .unconditional, help: ArgumentHelp("How far to look back, as in 10m: 1s to 7d.", valueName: "time"),
    transform: UnitParser.seconds)
  var since = 3_600.0

  @Option(help: ArgumentHelp("Write an HTML page with the causes, and what each member believed.", valueName: "path"))
  var html: String?

  @Option(help: ArgumentHelp("Write the incident as a scenario for \"shoal-bench run\".", valueName: "path"))
  var scenario: String?

  @Flag(help: "Print JSON, with every observation; times are seconds.")
  var json = false

  func validate() throws {
    guard (1...Double(Mesh.longestObservation)).contains(since) else {
      throw ValidationError("--since is \(since) seconds; give 1s to 7d.")
    }
    guard html != "-", scenario != "-", html == nil || html != scenario else {
      throw ValidationError("--html and --scenario each need a file of their own.")
    }
  }

  func run() async throws {
    let report = try await agent.ask("about an incident", timeout: .seconds(30)) { try await $0.incident(since: since) }
    let renderer = IncidentRenderer(report)
    try StandardOutput.say(report, asJSON: json, or: renderer.text)
    if let html {
      try write(
        try renderer.page(command: "shoal incident --since \(ChartTextFormatter.plain(since))s").html(), to: html)
    }
    guard let scenario else { return }
    guard !report.causes.isEmpty else {
      throw CommandFailure("There is no fault to replay, so \(scenario) was not written.")
    }
    try write(renderer.scenario, to: scenario)
  }

  private func write(_ text: String, to path: String) throws {
    do { try text.write(toFile: path, atomically: false, encoding: .utf8) } catch {
      throw CommandFailure("\(path) cannot be written: \(FileFailure.reason(for: error)).")
    }
    StandardError.say("Wrote \(path)")
  }
}
#endif
