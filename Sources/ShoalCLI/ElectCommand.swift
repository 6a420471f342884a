import ArgumentParser
import ShoalAdmin

struct ElectCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "elect",
    abstract: "Begin a new reign, under a higher epoch.",
    discussion: """
      Any agent can be asked. The present coordinator may be named again. The epoch rises in any case, so that work from the old reign \
      can be refused. Needs the agent's token.

        shoal elect
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print the agent's answer as JSON.")
  var json = false

  func run() async throws {
    let report = try await agent.ask("for a new reign", timeout: .seconds(20)) { client in try await client.elect() }
    try StandardOutput.say(
      report, asJSON: json,
      or: "\(report.reign.name) coordinates under epoch \(report.reign.epoch), for the reason \(report.reign.reason).")
  }
}
