/// Collects what members report to a new coordinator: which totally ordered publications each of them has. That decides
/// where the order continues.
struct SequencerRecovery {
  /// Which publications each member has reported to have. Never iterated, so that runs stay reproducible.
  private var reports: [NodeID: OrderedLogSummary] = [:]
  let since: Instant

  /// How long a new coordinator waits for a living member's report. A member that reports later may fall out of the
  /// total order.
  static let patience = Nanoseconds.seconds(5)

  init(since: Instant) { self.since = since }

  func hasReported(_ id: NodeID) -> Bool { reports[id] != nil }

  mutating func take(_ holdings: OrderedLogSummary, from id: NodeID) { reports[id] = holdings }

  mutating func forget(_ id: NodeID) { reports[id] = nil }

  /// Where the total order of publications continues under the new coordinator.
  struct Decision: Equatable {
    /// Latest total order that any member has, as the list of coordinators that have numbered its publications. Members
    /// that have only its beginning can catch up.
    let history: SequencerTermHistory
    /// Member that has the most publications of this total order.
    let furthest: NodeID
    /// Publications that the member `furthest` has: numbers `base` + 1 to `top`.
    let base: UInt64
    let top: UInt64
  }

  /// Picks the order of the latest coordinator, up to the last publication that any member has; nil when no member has
  /// any.
  func decide(among members: [NodeID]) -> Decision? {
    let held = members.compactMap { id in reports[id].map { (id: id, holdings: $0) } }
      .filter { !$0.holdings.history.isEmpty }
    guard
      let latest = held.max(by: { left, right in
        guard let first = left.holdings.history.last, let second = right.holdings.history.last else { return false }
        return first < second
      })
    else { return nil }
    let history = latest.holdings.history
    let fitting = held.filter { history.contains($0.holdings.top, of: $0.holdings.history.last) }
    guard let furthest = fitting.max(by: { $0.holdings.top < $1.holdings.top }) else { return nil }
    return Decision(
      history: history, furthest: furthest.id, base: furthest.holdings.base, top: furthest.holdings.top)
  }
}
