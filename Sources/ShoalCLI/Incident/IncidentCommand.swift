#if Tools
import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin
import ShoalCharts
import ShoalCore
import ShoalIncidents
import ShoalInput
import ShoalOptions

struct IncidentCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "incident",
    abstract: "Ask the members what they saw lately, and name the outage and its likely causes.",
    discussion: """
      Members remember failed probes, deaths, their own stalls, lost pings and changes of the coordinator. Their clocks \
      need not agree. To find out whether another setting would have helped, replay the incident:

        shoal incident --since 02:10 --until 02:30 --html incident.html --scenario incident.txt
        shoal-bench run incident.txt --set detection.toleratedFreeze=2s,5s
      """)

  /// Largest file that is read, in bytes.
  private static let fileLimit = 1 << 28

  @OptionGroup var agent: AdminOptions

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp(
      "How far to look back, as in 10m, up to 7d; or a time in UTC, as in 02:10. Default: 1h, or all of --file.",
      valueName: "time"), transform: IncidentTime.init)
  var since: IncidentTime?

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp("The end of that time, in the same forms. Default: now.", valueName: "time"),
    transform: IncidentTime.init)
  var until: IncidentTime?

  @Option(
    help: ArgumentHelp("Ask no agent, but read a file from --json, or from incidentRecord in Swift.", valueName: "path")
  )
  var file: String?

  @Option(help: ArgumentHelp("Write an HTML page with a timeline, and what each member believed.", valueName: "path"))
  var html: String?

  @Option(help: ArgumentHelp("Write the incident as a scenario for \"shoal-bench run\".", valueName: "path"))
  var scenario: String?

  @Flag(help: "Print JSON, with every observation; times are seconds.")
  var json = false

  func validate() throws {
    if file == nil { _ = try window(before: Date().timeIntervalSince1970, whole: 3_600) }
    let paths = [html, scenario, file].compactMap(\.self)
    guard html != "-", scenario != "-", Set(paths).count == paths.count else {
      throw ValidationError("\(file == nil ? "" : "--file, ")--html and --scenario each need a file of their own.")
    }
  }

  /// The beginning and the end of the examined time, in seconds before `now`.
  private func window(before now: Double, whole: Double) throws -> (since: Double, until: Double) {
    let since = since?.seconds(before: now) ?? whole
    var until = until?.seconds(before: now) ?? 0
    // A time of day that has not come yet ends the examined time now.
    if case .timeOfDay = self.until, self.since != nil, until >= since, until > 43_200 { until = 0 }
    guard (1...Double(IncidentRecord.longestSpan)).contains(since) else {
      throw ValidationError("--since must lie 1s to 7d in the past. Clock times are in UTC.")
    }
    guard until < since else {
      throw ValidationError(
        "--until must lie after --since\(self.since == nil ? ", so give an earlier --since" : ""). Clock times are in UTC."
      )
    }
    return (since, max(0, until))
  }

  func run() async throws {
    let report = try await report()
    let renderer = IncidentRenderer(report)
    try StandardOutput.say(report, asJSON: json, or: renderer.text)
    if let html { try write(try renderer.page(file: file).html(), to: html) }
    guard let scenario else { return }
    guard report.hasFaults else { throw CommandFailure("There is no fault to replay, so \(scenario) was not written.") }
    try write(renderer.scenario, to: scenario)
  }

  private func report() async throws -> IncidentReport {
    guard let file else {
      let (since, until) = try window(before: Date().timeIntervalSince1970, whole: 3_600)
      let record = try await agent.ask("about an incident", timeout: .seconds(30)) {
        try await $0.incident(since: since)
      }
      return IncidentReport(record, until: since - until)
    }
    let text: String
    do { text = try TextFile.read(file, limit: Self.fileLimit) } catch {
      throw CommandFailure("\(file) cannot be read: \(FileFailure.reason(for: error)).")
    }
    guard let saved = try? ReportCoding.decode(IncidentReport.self, from: Data(text.utf8)) else {
      throw CommandFailure(
        "\(file) is no record of an incident, as \"shoal incident --json\" and incidentRecord write them.")
    }
    let whole = saved.record
    let all = min(max(1, whole.seconds), Double(IncidentRecord.longestSpan))
    let (since, until) = try window(before: Double(whole.start) / 1_000 + whole.seconds, whole: all)
    guard until < all else {
      let start = MemberRecordReport.clock(whole.start)
      throw CommandFailure("\(file) begins at \(start), after --until, so it says nothing about that time.")
    }
    let record = whole.dropping(first: whole.seconds - since)
    return IncidentReport(record, until: record.seconds - (self.until == nil ? whole.seconds - saved.until : until))
  }

  private func write(_ text: String, to path: String) throws {
    do { try text.write(toFile: path, atomically: false, encoding: .utf8) } catch {
      throw CommandFailure("\(path) cannot be written: \(FileFailure.reason(for: error)).")
    }
    StandardError.say("Wrote \(path)")
  }
}
#endif
