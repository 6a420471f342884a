#if Tools
import ArgumentParser
import ShoalAdmin

struct StatusCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "Show whether the cluster is healthy, and what to do if it is not.",
    discussion: """
      Lists the agent's findings, worst first, each with its cause, its effect on users and the next step. Exits with \
      status 0 if the cluster is healthy, and with 1 otherwise.

        shoal status
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON.")
  var json = false

  func run() async throws {
    let report = try await agent.client().health()
    let lines = report.findings.map { "\($0.level): \($0.cause) \($0.effect) \($0.remedy)" }
    try StandardOutput.say(
      report, asJSON: json,
      or: lines.isEmpty ? "\(report.levelTitle): \(report.summary)" : lines.joined(separator: "\n"))
    if !report.findings.isEmpty { throw ExitCode.failure }
  }
}
#endif
