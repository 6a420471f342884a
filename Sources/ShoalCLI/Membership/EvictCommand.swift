#if Tools
import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin

struct EvictCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "evict",
    abstract: "Remove a member permanently, whether it is alive, suspect or dead.",
    discussion: """
      NODE is a member's name, or at least the first eight digits of its ID. All members see it leave with the reason \
      "evicted". Its process stops when it learns of the eviction, which a network partition can delay. Eviction is \
      not a ban: a new process can join; see "shoal ban". On a terminal, the command asks before it evicts a live \
      member; --yes skips the question. Needs the agent's token.

        shoal evict orders-2
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON.")
  var json = false

  @Flag(help: "Do not ask before evicting a live member.")
  var yes = false

  @OptionGroup var member: MemberArgument

  func run() async throws {
    if !yes, isatty(STDIN_FILENO) == 1,
      try await agent.client().members().members.contains(where: {
        $0.status == .alive && ($0.name == member.node || $0.id.description.hasPrefix(member.node.lowercased()))
      })
    {
      StandardError.say(
        "\(member.node) is alive. Its process will stop, and will not be restarted automatically. Type its name to confirm:"
      )
      guard readLine()?.trimmingCharacters(in: .whitespaces) == member.node else {
        throw CommandFailure("\(member.node) was not evicted.", status: .failure)
      }
    }
    let report = try await agent.ask("to evict a member", timeout: .seconds(15)) { client in
      try await client.evict(member.node)
    }
    try StandardOutput.say(
      report, asJSON: json, or: "\(report.name) (\(report.id.prefix(8))), which was \(report.status), is evicted.")
  }
}
#endif
