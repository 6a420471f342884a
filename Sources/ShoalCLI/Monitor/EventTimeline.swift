#if Tools
import ShoalAdmin
import ShoalCore

/// The latest events of a cluster in words, oldest first. A restart has one line instead of "left" and "joined".
struct EventTimeline {
  struct Line {
    enum Kind { case joined, restarted, left, died, warning, other }

    /// Milliseconds since 1970, by the agent's clock.
    var time: UInt64
    var kind: Kind
    /// The name of the member, or empty if the event is about the agent or the whole cluster.
    var name: String
    var text: String
  }

  private(set) var lines: [Line] = []

  /// Maximum number of lines. Beyond it, the oldest are dropped.
  private static let limit = 500
  /// Longest absence of a member that counts as a restart, in milliseconds. After a longer one, the member has joined
  /// anew.
  private static let longestRestart: UInt64 = 60_000

  /// Adds a line for an event that is about no member.
  mutating func tell(_ event: EventReport) {
    switch event.kind {
    case "coordinator":
      let text = event.coordinator == nil ? "No coordinator" : "became coordinator"
      add(event, .other, text, name: event.coordinator?.name)
    case "isolated": add(event, .warning, "The agent is isolated")
    case "isolation ended": add(event, .other, "The agent is no longer isolated")
    case "rebalancing ended": add(event, .other, "Moved \(event.why ?? "partitions")")
    case "join failed": add(event, .warning, "The agent could not join\(event.why.map { ": \($0)" } ?? "")")
    default: break
    }
  }

  /// Adds a line for an event about a member.
  ///
  /// - Parameters:
  ///   - before: the record of this process before the event; nil if it was unknown.
  ///   - hasPredecessor: whether another process with the member's name counts as living.
  mutating func tell(_ event: EventReport, before: MemberReport?, hasPredecessor: Bool) {
    guard let member = event.member?.member else { return }
    switch event.kind {
    case "joined", "admitted":
      // Skips members that were known as living: an agent that has restarted reports all members as joined again.
      guard before?.status.isLiving != true else { return }
      tellJoined(event, hasPredecessor: hasPredecessor)
    case "left": tellLeft(event, member)
    case "died": add(event, .died, "died: \(Self.cause(event.why))")
    case "suspected": add(event, .warning, "is suspected")
    case "silent": add(event, .warning, "is not responding")
    case "answers", "recovered": add(event, .other, "is responding again")
    case "updated": if let text = Self.change(from: before?.member, to: member) { add(event, .other, text) }
    case "forgotten": if member.status == .dead { add(event, .other, "was reaped from the member list") }
    default: break
    }
  }

  private mutating func tellJoined(_ event: EventReport, hasPredecessor: Bool) {
    let name = event.member?.name
    let end = lines.lastIndex {
      $0.name == name && ($0.kind == .left || $0.kind == .died) && isRecent($0, at: event.time)
    }
    let isRestart = end != nil || hasPredecessor
    // Remove the line that the member left, since that was part of the restart. The line of a death stays: it tells the
    // cause.
    if let end, lines[end].kind == .left { lines.remove(at: end) }
    add(event, isRestart ? .restarted : .joined, isRestart ? "restarted" : "joined")
  }

  private mutating func tellLeft(_ event: EventReport, _ member: Member) {
    switch member.leaveReason {
    case .superseded:
      // The new process joined before the old one counted as gone, so its line "joined" becomes "restarted".
      guard let joined = lines.lastIndex(where: { $0.name == member.name && $0.kind == .joined }),
        isRecent(lines[joined], at: event.time)
      else { return }
      (lines[joined].kind, lines[joined].text) = (.restarted, "restarted")
    case .evicted: add(event, .left, "was evicted")
    case .nameConflict: add(event, .other, "left: an older process has its name")
    case .left, nil: add(event, .left, "left")
    }
  }

  private func isRecent(_ line: Line, at time: UInt64) -> Bool {
    time <= line.time || time - line.time <= Self.longestRestart
  }

  private mutating func add(_ event: EventReport, _ kind: Line.Kind, _ text: String, name: String? = nil) {
    lines.append(Line(time: event.time, kind: kind, name: name ?? event.member?.name ?? "", text: text))
    if lines.count > Self.limit { lines.removeFirst() }
  }

  /// The cause of a death in a few words, from the sentences of evidence.
  private static func cause(_ why: String?) -> String {
    guard let why else { return "the cause is unknown to this agent" }
    if why.contains("the process is gone") { return "its process is gone" }
    if why.contains("it is paused") { return "its process is paused" }
    return "its machine or network is unreachable"
  }

  /// What a member has changed about itself; nil for changes that are of no interest to operators.
  private static func change(from before: Member?, to member: Member) -> String? {
    if before?.isDrained ?? false != member.isDrained { return member.isDrained ? "is draining" : "is back in service" }
    if before?.impairments ?? [] != member.impairments {
      return member.impairments.isEmpty
        ? "is healthy" : "is impaired: \(member.impairments.phrases.joined(separator: ", and "))"
    }
    guard let before, before.tags != member.tags else { return nil }
    let names = Set(before.tags.keys).union(member.tags.keys).filter { before.tags[$0] != member.tags[$0] }
    return "has changed \(names.sorted().map { "\($0)=\(member.tags[$0] ?? "")" }.joined(separator: " "))"
  }
}
#endif
