#if Tools
import ArgumentParser
import Shoal
import ShoalAdmin
import ShoalCore

struct ActorsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "actors",
    abstract: "List the distributed actors that run in the cluster, and their slow calls.",
    discussion: """
      Counts actors by type and member. BUSY counts actors with a call in progress. A call is slow if it takes 100 ms \
      or more. Slow calls are counted since the member started.

        shoal actors
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print the answers of all members as JSON.")
  var json = false

  func run() async throws {
    let client = try agent.client()
    let report = try await client.details()
    guard !json else { return try StandardOutput.say(jsonText(report)) }
    try StandardOutput.say(ActorTableFormatter(report.members).text)
    let answered = Set(report.members.map(\.name))
    let silent = try await client.members().members.filter { $0.status.isLiving && !answered.contains($0.name) }
    if !silent.isEmpty { try StandardOutput.say("\nNot counted (no response): \(names(silent))") }
  }

  private func names(_ members: [MemberReport]) -> String {
    let rest = members.count > 10 ? " and \(members.count - 10) more" : ""
    return members.prefix(10).map(\.name).joined(separator: ", ") + rest
  }
}

/// Tables of actors and slow calls, for people.
struct ActorTableFormatter {
  private let members: [ClusterMemberStatsReport.Entry]

  init(_ members: [ClusterMemberStatsReport.Entry]) { self.members = members }

  var text: String {
    let types = Set(members.flatMap { $0.actors ?? [] }.map(\.type)).sorted()
    guard !types.isEmpty else { return "No member runs actors." }
    let actors = MemberTableFormatter.aligned([["TYPE", "RUNNING", "BUSY", "ON"]] + types.map(row))
    let slow = slowCalls.map {
      "\n\n" + MemberTableFormatter.aligned([["SLOW CALLS OF", "ON", "COUNT", "LONGEST", "LATEST"]] + $0)
    }
    return actors + (slow ?? "")
  }

  private func row(of type: String) -> [String] {
    let places = members.compactMap { member in
      member.actors?.first { $0.type == type }.map { (member.name, $0) }
    }
    let busiest = places.filter { $1.running > 0 }.sorted { ($1.1.running, $0.0) < ($0.1.running, $1.0) }
    let rest = busiest.count > 4 ? [" and \(busiest.count - 4) more"] : []
    return [
      TerminalText.line(type), "\(places.map(\.1.running).reduce(0, +))",
      "\(places.map(\.1.busy).reduce(0, +))",
      busiest.prefix(4).map { "\($0) \($1.running)" }.joined(separator: ", ") + rest.joined(),
    ]
  }

  /// The 20 methods with the longest calls; nil when there are none.
  private var slowCalls: [[String]]? {
    let calls = members.flatMap { member in
      (member.actors ?? []).flatMap { actors in actors.slow.map { (member.name, actors.type, $0) } }
    }
    guard !calls.isEmpty else { return nil }
    return calls.sorted { $0.2.longest > $1.2.longest }.prefix(20).map { member, type, method in
      [
        TerminalText.line("\(type).\(method.name)"), member, "\(method.count)",
        MemberRecordReport.length(milliseconds: UInt64(method.longest * 1_000)),
        MemberRecordReport.length(milliseconds: UInt64(method.age * 1_000)) + " ago",
      ]
    }
  }
}
#endif
