#if Tools
import ArgumentParser
import Shoal
import ShoalAdmin

struct StatusCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "Show whether the cluster is healthy, and what to do if it is not.",
    discussion: """
      Lists the agent's findings, worst first, each with its cause, its effect on users and the next step. Then a line \
      for each value of the tag role says how many of its members are available. Exits with status 0 if the cluster is healthy, and with 1 otherwise.

        shoal status
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON.")
  var json = false

  func run() async throws {
    let report = try await agent.client().health()
    var lines = report.findings.map { "\($0.level): \($0.cause) \($0.effect) \($0.remedy)" }
    if lines.isEmpty { lines = ["\(report.levelTitle): \(report.summary)"] }
    lines += (report.pools ?? []).map {
      "  \($0.summary)\($0.held ? "; the members that served last get its calls" : "")"
    }
    try StandardOutput.say(report, asJSON: json, or: lines.joined(separator: "\n"))
    if !report.findings.isEmpty { throw ExitCode.failure }
  }
}
#endif
