#if Tools
package import Shoal

/// Lets a background reader of events rest while members join one after the other. Otherwise each join would wake a
/// thread in every agent. The events wait in their mailbox meanwhile.
package struct JoinWave {
  /// Number of joins in a row from which on a reader rests.
  private static let shortest = 16
  /// Longest gap between two joins of a wave.
  private static let gap = Duration.seconds(2)
  private static let rest = Duration.milliseconds(500)
  /// Time after a rest in which a reader takes the events that have waited.
  private static let turn = Duration.milliseconds(20)

  private var joins = 0
  private var (lastJoin, lastRest) = (ContinuousClock.now, ContinuousClock.now)

  package init() {}

  /// Returns at once, unless the event is a join in a wave.
  package mutating func rest(after event: MeshEvent) async {
    guard case .joined = event else { return }
    let now = ContinuousClock.now
    (joins, lastJoin) = (now - lastJoin < Self.gap ? joins + 1 : 1, now)
    guard joins >= Self.shortest, now - lastRest > Self.turn else { return }
    try? await Task.sleep(for: Self.rest)
    lastRest = .now
  }
}
#endif
