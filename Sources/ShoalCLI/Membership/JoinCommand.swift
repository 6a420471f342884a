#if Tools
import ArgumentParser
import ShoalAdmin
import ShoalCore

struct JoinCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "join",
    abstract: "Make a running agent join a cluster through a seed node.",
    discussion: """
      An agent that still searches joins the seed's cluster. An agent that has a cluster merges it with the seed's, \
      unless its cluster has a quorum, a coordinator and stores. The agent forgets the seed when it stops, so add it to \
      its settings too. Needs an admin token.

        shoal join 10.0.0.5:7946
      """)

  @OptionGroup var agent: AdminOptions

  @Argument(help: ArgumentHelp("Address of a member; the default port is 7946.", valueName: "host:port"))
  var seed: String

  @Flag(help: "Print JSON.")
  var json = false

  func run() async throws {
    let report = try await agent.ask("to join", timeout: .seconds(20)) { try await $0.join(seed) }
    try StandardOutput.say(
      report, asJSON: json, or: "\(report.name) is now in the same cluster as \(report.seed.name).")
  }
}
#endif
