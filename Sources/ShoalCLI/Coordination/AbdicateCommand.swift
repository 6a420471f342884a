#if Tools
import ArgumentParser
import ShoalAdmin

struct AbdicateCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "abdicate",
    abstract: "Make the coordinator (leader) step down, so that another member takes over.",
    discussion: """
      Run this against the coordinator's own agent. That member stays out of leader elections until the next term has \
      ended. The command is refused if no other member is eligible. Needs the agent's token.

        shoal abdicate --admin 127.0.0.1:7957
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON.")
  var json = false

  func run() async throws {
    let report = try await agent.ask("to abdicate", timeout: .seconds(20)) { client in try await client.abdicate() }
    let next =
      report.coordinator.map { "\($0.name) is the coordinator, epoch \($0.epoch)" } ?? "there is no coordinator yet"
    try StandardOutput.say(report, asJSON: json, or: "\(report.name) stepped down: \(next).")
  }
}
#endif
