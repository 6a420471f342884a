package import ShoalCore

/// What a member or client knows, as the input of `PoolRule`.
package struct PoolView {
  /// The living members by this process's own verdicts, sorted by name.
  package var living: [Member]
  /// The living members by confirmed verdicts alone, sorted by name; nil to go by `living`.
  package var trusted: [Member]?
  package var isDoubtful = false
  /// Returns the past, which only a pool with too few members needs; nil to hold no absent member.
  package var history: (() -> PoolHistory)?
  package var now = Instant.zero

  package init(living: [Member]) { self.living = living }
}

/// All processes that a member or client knows, living or not, at one moment.
package struct PoolHistory: Sendable {
  package struct Process: Sendable {
    /// The process by confirmed verdicts alone.
    package var member: Member
    /// When it got its status.
    package let since: Instant
    /// The member's tags, decoded once.
    private let tags: [String: String]

    package init(_ member: Member, since: Instant) {
      self.member = member
      self.since = since
      tags = member.tags
    }

    func has(tags wanted: [String: String]) -> Bool { wanted.allSatisfy { tags[$0] == $1 } }
  }

  package var processes: [Process]
  /// Since when the view is doubtful; nil while it is not.
  package var doubtfulSince: Instant?

  package init(processes: [Process], doubtfulSince: Instant?) {
    self.processes = processes
    self.doubtfulSince = doubtfulSince
  }
}
