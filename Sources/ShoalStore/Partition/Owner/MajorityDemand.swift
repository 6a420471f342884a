/// Whether the owner of a partition wants to answer by majority.
///
/// A partition with a `MajoritySet` needs its owner or a majority of its replicas to stay available, and
/// otherwise only one replica. So the owner has the set removed when callers no longer need it.
///
/// ```
/// absent ── a majority call, or a map with the set ─▶ present ── idle ─▶ ending ── a map without the set ─▶ absent
/// ```
enum MajorityDemand: Equatable {
  case absent
  /// The time is that of the latest majority call, or of the first map in which this owner has found the set.
  case present(since: Duration)
  /// The coordinator may remove the set at any moment, so the owner answers nothing by majority, whatever callers ask.
  case ending

  mutating func noteCall(at now: Duration) { if self != .ending { self = .present(since: now) } }

  /// - Parameter isInMap: whether the owner's partition map has the set.
  mutating func advance(isInMap: Bool, idleTime: Duration, at now: Duration) {
    switch self {
    case .absent: if isInMap { self = .present(since: now) }
    case .present(let since): if now - since >= idleTime { self = isInMap ? .ending : .absent }
    case .ending: if !isInMap { self = .absent }
    }
  }
}
