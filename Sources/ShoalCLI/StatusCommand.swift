import ArgumentParser
import ShoalAdmin

struct StatusCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "Say whether the cluster is well, and what to do where it is not.",
    discussion: """
      Tells what an agent finds, the worst first: the cause, what it means for users of the cluster, and the next step. Ends with status 0 when \
      all is well, and with 1 otherwise.

        shoal status
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print the agent's answer as JSON.")
  var json = false

  func run() async throws {
    let report = try await agent.client().health()
    let lines = report.findings.map { "\($0.level): \($0.cause) \($0.effect) \($0.remedy)" }
    try StandardOutput.say(
      report, asJSON: json, or: lines.isEmpty ? "well: \(report.summary)" : lines.joined(separator: "\n"))
    if !report.findings.isEmpty { throw ExitCode.failure }
  }
}
