#if Tools
import ArgumentParser
import ShoalAdmin

struct LeaveCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "leave",
    abstract: "Make an agent leave its cluster gracefully and stop.",
    discussion: """
      Other members see it as left, not as dead. Needs the token that the agent wrote for its user.

        shoal leave --admin 127.0.0.1:7957
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON.")
  var json = false

  func run() async throws {
    let report = try await agent.ask("to leave", timeout: .seconds(15)) { client in try await client.leave() }
    try StandardOutput.say(report, asJSON: json, or: "\(report.name) has left its cluster.")
  }
}
#endif
