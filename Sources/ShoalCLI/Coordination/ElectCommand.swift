#if Tools
import ArgumentParser
import ShoalAdmin

struct ElectCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "elect",
    abstract: "Force a leader election, which starts a new term with a higher epoch.",
    discussion: """
      Works against any agent. The current coordinator may be elected again. The epoch always increases, so work from \
      the old term can be fenced off. Needs the agent's token.

        shoal elect
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON.")
  var json = false

  func run() async throws {
    let report = try await agent.ask("for an election", timeout: .seconds(20)) { client in try await client.elect() }
    try StandardOutput.say(
      report, asJSON: json,
      or: "\(report.reign.name) is the coordinator, epoch \(report.reign.epoch) (reason: \(report.reign.reason)).")
  }
}
#endif
