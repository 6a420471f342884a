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
    /// When it died or left. For a living process: when it joined, or zero if that was before the caller did.
    package let since: Instant
    /// When an impairment or a drain took it out; zero if it was never seen available, and nil without either.
    let droppedOutAt: Instant?
    /// The member's tags, decoded once.
    private let tags: [String: String]

    package init(_ member: Member, since: Instant, droppedOutAt: Instant? = nil) {
      self.member = member
      self.since = since
      self.droppedOutAt = droppedOutAt
      tags = member.tags
    }

    /// Returns when the process was last available; nil while it is.
    func lastAvailable(now: Instant) -> Instant? {
      if member.impairments.contains(.starting) { return .zero }
      if let droppedOutAt { return droppedOutAt }
      guard member.status.isLiving else { return since }
      return member.standing == .available ? nil : now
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
