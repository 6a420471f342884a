/// Decides when this member sends its batch of updates, so that the whole cluster keeps within a budget of broadcast
/// trees. A tree costs each member the same packets, however many updates it carries.
///
/// ```
/// the budget has room ─▶ send at once, by a tree of its own
/// it has none         ─▶ send at most once in `batchInterval`, through the member that gathers updates
/// ```
/// Every tree reaches every member, so each member can count the cluster's trees by itself.
package struct UpdatePacing {
  package static let treesPerSecond: UInt64 = 20
  /// How many trees may start at once after a rest. As many again may be owed, since batches are sent without room.
  package static let treeBurst: UInt64 = 8
  /// The time between two batches while the budget has no room. Batches alone stay a little below the budget.
  package static let batchInterval = Nanoseconds.seconds(1) / 16
  /// The longest time between two batches. In a flood of updates, batches grow instead.
  package static let longestPause = 5 * batchInterval
  /// How long the budget stays closed after a tree has used it up. Two updates at the rate of the budget fit in this time.
  /// They share a tree, and the saved tree lets the next updates leave at once.
  package static let restTime = 2 * Nanoseconds.seconds(1) / treesPerSecond
  /// Updates that arise within this time share one tree, even while the budget has room.
  package static let gatherTime = Nanoseconds.milliseconds(1) / 2

  private var trees = TokenBucket(perSecond: treesPerSecond, burst: 2 * treeBurst)
  /// Suspicions, refutations and deaths have a budget of their own, so that other updates do not delay them.
  private var statusChanges = TokenBucket(perSecond: 4, burst: 8)
  private var nextBatchAt = Instant.zero
  private var restsUntil = Instant.zero

  package init() {}

  package mutating func hasRoom(at now: Instant) -> Bool { now >= restsUntil && hasToken(at: now) }

  /// Counts a tree that this member has started or received.
  package mutating func noteTree(at now: Instant) {
    _ = trees.take(at: now)
    restsUntil = hasToken(at: now) ? now : now + Self.restTime
  }

  /// Counts a suspicion, a refutation or a death. Returns whether these are rare enough for each to be sent at once.
  package mutating func noteStatusChange(at now: Instant) -> Bool { statusChanges.take(at: now) }

  package mutating func noteBatch(datagrams: Int, gatherers: Int, at now: Instant) {
    nextBatchAt = now + Self.pause(datagrams: datagrams, gatherers: gatherers)
  }

  /// The time from one batch to the next. Each datagram of a batch is a tree, and all gathering members share the budget.
  static func pause(datagrams: Int, gatherers: Int) -> Nanoseconds {
    min(longestPause, batchInterval * UInt64(datagrams * gatherers))
  }

  /// When to send an update that arises now.
  ///
  /// - Parameter awaitsSecond: whether this member has gathered no other update, so that its batch would save no tree.
  package mutating func due(at now: Instant, awaitsSecond: Bool = false) -> Instant {
    let soonest = now + Self.gatherTime
    guard !hasRoom(at: now) else { return soonest }
    return max(soonest, nextBatchAt, awaitsSecond ? restsUntil : now)
  }

  private mutating func hasToken(at now: Instant) -> Bool { trees.available(at: now) > Self.treeBurst }
}
