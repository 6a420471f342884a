package import ShoalCore

/// Summarizes events that concern many members at once, such as a restart of the cluster. One line for each member
/// would hide everything else.
package struct LogSummarizer {
  /// How long events of one kind, such as members that join, are counted together for one log line.
  package static let span = Nanoseconds.seconds(10)
  /// The largest number of members that get their own log line within `span`. Further members are summarized. After a
  /// summary, all members are summarized until a `span` passes without an update.
  private static let lineLimit = 5
  /// The largest number of member names in a summary. Further members are only counted.
  private static let nameLimit = 20

  private struct Kind {
    let start: Instant
    var lines: Int
    var names: [String] = []
    var count = 0
  }

  private var kinds: [String: Kind] = [:]

  package init() {}

  /// Decides whether an event about a member gets its own log line. Otherwise the next `takeSums` includes the member.
  ///
  /// - Parameter sentence: the kind of event, such as `member joined`.
  package mutating func admit(_ sentence: String, about name: String, at now: Instant) -> Bool {
    Self.admit(name, to: &kinds[sentence, default: Kind(start: now, lines: 0)], at: now)
  }

  private static func admit(_ name: String, to kind: inout Kind, at now: Instant) -> Bool {
    if kind.count == 0, now.since(kind.start) >= span { kind = Kind(start: now, lines: 0) }
    guard kind.lines >= lineLimit else {
      kind.lines += 1
      return true
    }
    kind.count += 1
    if kind.names.count < nameLimit { kind.names.append(name) }
    return false
  }

  /// Returns the summaries that are due, each with up to 20 names of members.
  package mutating func takeSums(at now: Instant) -> [(sentence: String, count: Int, names: [String])] {
    var sums: [(sentence: String, count: Int, names: [String])] = []
    for (sentence, kind) in kinds.sorted(by: { $0.key < $1.key })
    where kind.count > 0 && now.since(kind.start) >= Self.span {
      sums.append((sentence, kind.count, kind.names))
      kinds[sentence] = Kind(start: now, lines: Self.lineLimit)
    }
    return sums
  }

  /// The time at which the next summary of events is due for the log; nil when there is none.
  package var nextDeadline: Instant? { kinds.values.filter { $0.count > 0 }.map { $0.start + Self.span }.min() }
}
