#if Tools
import ArgumentParser
import Foundation
import ShoalAdmin
import ShoalCore

struct MembersCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "members",
    abstract: "List the live members, as an agent sees them.",
    discussion: """
      A * marks the agent that answered, and FLAGS marks the coordinator (leader) and the voters. \
      Agents with the same fingerprint see the same live members. "converged" means \
      that the most recently heard peers have this agent's fingerprint. If the agent has not joined its cluster yet, \
      the command prints the reason and exits with status 14.

        shoal members
        shoal members --all
        shoal members --tag role=web --available
        shoal members --json --admin 127.0.0.1:7957
      """)

  @OptionGroup var agent: AdminOptions

  @OptionGroup var filter: MemberFilter

  @Flag(help: "Include dead and left members that the agent still remembers.")
  var all = false

  @Flag(help: "Add incarnation, seniority (join order) and role.")
  var wide = false

  @Flag(help: "Print JSON, including dead and left members.")
  var json = false

  private static let deadShown = 50

  func run() async throws {
    let client = try agent.client()
    let report = try await client.members(trusted: filter.trusted)
    var shown = report
    let (members, isInPanic) = filter.select(from: report, includesDeparted: all || json)
    (shown.members, shown.panic) = (members, isInPanic ? true : nil)
    guard !json else { return try StandardOutput.say(jsonText(shown)) }
    let living = report.members.filter { $0.status.isLiving }
    let leadership = try? await client.coordinator()
    try StandardOutput.say(MemberTableFormatter.text(shown.members, leadership: leadership, isWide: wide))
    try StandardOutput.say(
      "\n\(living.count) living, fingerprint \(report.fingerprint), \(report.converged ? "converged" : "not converged")"
    )
    let names = Set(living.map(\.name))
    let dead = report.members.filter { $0.status == .dead && !names.contains($0.name) }.map(\.name)
    if !dead.isEmpty {
      let rest = dead.count > Self.deadShown ? ", and more; --all lists them" : ""
      try StandardOutput.say("\(dead.count) dead: \(dead.prefix(Self.deadShown).joined(separator: ", "))\(rest)")
    }
    if isInPanic { try StandardOutput.say("panic: too few members are healthy, so impaired ones get calls too") }
    if report.doubtful == true {
      try StandardOutput.say(
        "doubtful: no other member confirms the failures that this agent sees, or it reaches no voter; "
          + (filter.trusted ? "this list ignores them" : "check its network"))
    }
    if report.isolated {
      try StandardOutput.say("isolated: this agent cannot reach any other member, so this list may be stale")
    }
  }
}

/// Formats tables for people.
enum MemberTableFormatter {
  /// Returns a table of members.
  ///
  /// - Parameters:
  ///   - leadership: names the coordinator and the voters.
  ///   - isWide: whether to show all columns. Otherwise only the important ones are shown, so that most tables fit 80
  ///     characters.
  static func text(_ members: [MemberReport], leadership: CoordinatorReport?, isWide: Bool) -> String {
    let releases = Set(members.map(\.release)).count > 1
    let roles = isWide || members.contains { $0.role != .member || $0.quorumRole != nil }
    let all: [(title: String, isShown: Bool, cell: (MemberReport) -> String)] = [
      ("", true, { $0.isSelf ? "*" : "" }), ("NAME", true, \.name), ("STATUS", true, \.status.name),
      ("ADDRESS", true, { "\($0.endpoint)" }), ("ID", true, \.id.short),
      ("INCARNATION", isWide, { String($0.incarnation) }), ("SENIORITY", isWide, { String($0.seniority) }),
      ("ROLE", roles, { $0.quorumRole?.rawValue ?? "\($0.role)" }),
      // Releases are shown only while they differ, as during an update.
      ("RELEASE", releases, { $0.release ?? "before 0.3" }), ("FLAGS", true, { flags($0, leadership) }),
      ("TAGS", true, tags),
    ]
    let columns = all.filter(\.isShown)
    let rows: [[String]] = members.map { member in columns.map { $0.cell(member) } }
    return aligned([columns.map(\.title)] + rows)
  }

  private static func flags(_ member: MemberReport, _ leadership: CoordinatorReport?) -> String {
    let marks = [
      ("coordinator", leadership?.coordinator?.id == member.id.description),
      ("voter", member.status.isLiving && leadership?.quorum?.present?.contains(member.name) == true),
      ("silent", member.status == .alive && !member.isResponsive),
    ]
    let flags = member.isDrained ? member.flags : member.flags.subtracting(.draining)
    let impairments = member.impairments.names.map {
      $0 == "service" ? "unhealthy" : $0 == "starting" ? $0 : "impaired:\($0)"
    }
    return (flags.names + impairments + marks.filter(\.1).map(\.0)).joined(separator: ",")
  }

  private static func tags(_ member: MemberReport) -> String {
    member.tags.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: " ")
  }

  /// Escapes control characters, and pads every column to its widest cell on a terminal. Lines do not end with spaces.
  static func aligned(_ rows: [[String]]) -> String {
    let rows = rows.map { $0.map { TerminalText.line($0) } }
    let columns = rows.map(\.count).max() ?? 0
    // The last column is not padded, since one of its cells may be very long.
    let widths = (0..<columns).dropLast().map { column in rows.map { TerminalText.width(of: $0[column]) }.max() ?? 0 }
    return rows.map { row in
      let padded = zip(row, widths).map { $0 + String(repeating: " ", count: $1 - TerminalText.width(of: $0)) }
      var line = (padded + row.suffix(1)).joined(separator: "  ")
      while line.last == " " { line.removeLast() }
      return line
    }.joined(separator: "\n")
  }
}
#endif
