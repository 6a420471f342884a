#if Tools
import ArgumentParser
import Foundation
import ShoalAdmin

struct CoordinatorCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "coordinator",
    abstract: "Show the coordinator (leader), its epoch and why it was elected, or list past terms.",
    discussion: """
      Each agent reports the coordinator that it follows. During a network partition, each side may have a coordinator \
      (split brain). When the network heals, one of them continues with an epoch higher than both.

        shoal coordinator
        shoal coordinator --history
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "List the latest terms that the agent has seen, at most 64.")
  var history = false

  @Flag(help: "Print JSON; times are milliseconds since 1970.")
  var json = false

  func run() async throws {
    let client = try agent.client()
    guard history else {
      let report = try await client.coordinator()
      return try StandardOutput.say(report, asJSON: json, or: report.sentences.joined(separator: "\n"))
    }
    let report = try await client.coordinatorHistory()
    try StandardOutput.say(report, asJSON: json, or: CoordinatorTable.text(report.reigns))
  }
}

/// Formats the history of coordinators as a table for people, the latest last.
enum CoordinatorTable {
  static func text(_ reigns: [CoordinatorHistoryReport.Entry]) -> String {
    let rows = reigns.map { entry in
      [
        String(entry.reign.epoch), entry.reign.name, String(entry.reign.id.prefix(8)), entry.reign.reason,
        clock(entry.from), entry.until.map(clock) ?? "", entry.end ?? "current",
      ]
    }
    return MemberTableFormatter.aligned([["EPOCH", "NAME", "ID", "CAUSE", "FROM", "UNTIL", "END"]] + rows)
  }

  private static func clock(_ milliseconds: UInt64) -> String { MemberRecordReport.clock(milliseconds) }
}
#endif
