import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin

struct EvictCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "evict",
    abstract: "Remove a member for good, whether it is alive, suspect or dead.",
    discussion: """
      NODE is a member's name, or at least the first eight digits of its ID. All see it leave, for the reason evicted; its process stops \
      when it hears so, if need be after a split. It is no ban: a new process with the key can join. Needs the \
      token of the agent that is asked. On a terminal it asks first when the member is alive; --yes says so beforehand.

        shoal evict orders-2
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print the agent's answer as JSON.")
  var json = false

  @Flag(help: "Do not ask before a living member is removed.")
  var yes = false

  @OptionGroup var member: MemberArgument

  func run() async throws {
    if !yes, isatty(STDIN_FILENO) == 1,
      try await agent.client().members().members.contains(where: {
        $0.status == .alive && ($0.name == member.node || $0.id.description.hasPrefix(member.node.lowercased()))
      })
    {
      StandardError.say(
        "\(member.node) is alive. Its process will stop, and no supervisor starts it again. Type its name to go on:")
      guard readLine()?.trimmingCharacters(in: .whitespaces) == member.node else {
        throw CommandFailure("\(member.node) stays.", status: .failure)
      }
    }
    let report = try await agent.ask("to evict a member", timeout: .seconds(15)) { client in
      try await client.evict(member.node)
    }
    try StandardOutput.say(
      report, asJSON: json, or: "\(report.name) (\(report.id.prefix(8))), which was \(report.status), is evicted.")
  }
}
