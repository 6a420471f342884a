import ShoalCore

/// Pauses balancing after a living member has lost its replicas for its silence. Members on a failing network come and
/// go until they have found that out, and would take replicas from healthy ones meanwhile.
///
/// Every member derives the pause from the partition maps, so that it outlasts a failover.
struct BalancingPause {
  private static let length = Duration.seconds(30)

  /// The living members that the latest map lists as absent, and that copy nothing.
  private var silent: Set<NodeID> = []
  private(set) var end = Duration.zero

  mutating func follow(_ map: PlacementMap, _ members: [NodeID: Member], at now: Duration) {
    let absent = Set(map.partitions.flatMap(\.away)).subtracting(map.partitions.flatMap(\.moves).map(\.target))
    let living = absent.filter { members[$0].map { $0.status.isLiving && !$0.flags.contains(.leaving) } ?? false }
    if !living.isSubset(of: silent) { end = now + Self.length }
    silent = living
  }
}
