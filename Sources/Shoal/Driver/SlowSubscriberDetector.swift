import ShoalCore

/// Finds the subscribers that have kept publications waiting for several seconds, at other members or at this one.
struct SlowSubscriberDetector {
  /// How long publications wait before their subscriber is reported.
  static let patience = Nanoseconds.seconds(5)
  private static let interval = Nanoseconds.seconds(1)

  private var checkAt = Instant.zero
  /// For each peer that takes no publications: the end of the chunks that waited for it at a time.
  private var waits: [NodeID: (end: UInt64, since: Instant)] = [:]

  /// Returns true once a second.
  mutating func isDue(at now: Instant) -> Bool {
    guard now >= checkAt else { return false }
    checkAt = now + Self.interval
    return true
  }

  /// Returns the peers for which a publication has waited for `patience`, sorted.
  mutating func blockers(among blocked: [(peer: NodeID, chunks: Range<UInt64>)], at now: Instant) -> [NodeID] {
    var next: [NodeID: (end: UInt64, since: Instant)] = [:]
    for (peer, chunks) in blocked {
      next[peer] = waits[peer].flatMap { $0.end > chunks.lowerBound ? $0 : nil } ?? (chunks.upperBound, now)
    }
    waits = next
    return next.filter { now.since($0.value.since) >= Self.patience }.keys.sorted()
  }
}
