/// Limits the deaths that one member may declare in a row, so that a single sick member cannot empty the cluster.
///
/// Each member is probed by one other member in a period, so a healthy member seldom declares more than one death a
/// period. A death over the limit is declared later. By then, another member has probably declared it.
package enum DeathDeclarationLimiter {
  /// The number of deaths that a member may declare at once after a quiet time. Further deaths are declared later.
  package static let burst: UInt64 = 8

  /// - Parameter interval: the time after which a member may declare one more death; a probe period.
  package static func bucket(interval: Nanoseconds, now: Instant) -> TokenBucket {
    TokenBucket(every: interval, burst: burst, now: now)
  }
}
