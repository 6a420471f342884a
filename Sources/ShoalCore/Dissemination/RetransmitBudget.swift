/// Limits how many unanswered sends of broadcast trees a member repeats: a few each second, and one more for each
/// answer.
///
/// When half a cluster is cut off, or machines are overloaded, few answers come in time. Repeats at a fixed rate would
/// keep the silent members busy for ever. With this limit, repeats become rare when answers become rare. Comparisons of
/// member lists then deliver the lost updates. The same happens on a network that steadily loses more than about 29 %
/// of the datagrams each way.
package struct RetransmitBudget: BitwiseCopyable, Sendable {
  package static let perSecond: UInt64 = 5
  package static let burst: UInt64 = 50

  private var tokens = TokenBucket(perSecond: perSecond, burst: burst)

  package init() {}

  /// Allows one more repeat, because a member has acknowledged updates.
  package mutating func earn() { tokens.add() }

  /// Uses up one of the allowed repeats of updates. Returns false when none is left.
  package mutating func take(at now: Instant) -> Bool { tokens.take(at: now) }
}
