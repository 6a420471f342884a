import NIOCore
public import ShoalCore
public import ShoalStore

/// Tells which members own and replicate the application's keys, for sharding work and data.
///
/// Each key belongs to a partition. A partition has an owner, and further replicas on other members. The coordinator
/// places partitions evenly, and moves as few as possible when members join or leave. All members have the same map, so
/// lookups need no network.
///
/// ```swift
/// if mesh.placement.isOwner(of: order.id) {
///   handle(order)
/// } else if let owner = mesh.placement.owner(of: order.id) {
///   try await mesh.send(order, to: owner)
/// }
/// ```
/// A new map reaches members at different times, so two members may briefly both consider themselves the owner. Where
/// that must not happen, compare `map.version` as a fencing token. Set `MeshConfiguration.placement` on all members;
/// without it no key has an owner.
public struct Placement: Sendable {
  let source: any StoreDriverProvider

  var driver: EngineDriver { source.member }
  var board: PlacementView { source.stores.placements }
  /// Nil without placement.
  var stores: StoreDriver? { source as? StoreDriver }

  /// Whether `MeshConfiguration.placement` is set.
  public var isEnabled: Bool { stores != nil }

  /// The map of all partitions and the members that have them, as this member knows it.
  public var map: PlacementMap { board.map }

  /// Whether every partition has all its replicas on living members, as far as this member knows. A rolling restart
  /// waits for this before it continues.
  public var isComplete: Bool {
    let (map, living) = (map, Set(driver.members(living: true).map(\.id)))
    return map.version.epoch > 0 && !board.isMapExpected
      && map.partitions.allSatisfy { partition in
        partition.moves.isEmpty && partition.holders.count == map.copies && living.isSuperset(of: partition.holders)
      }
  }

  /// Returns the partition of a key. It never changes during the cluster's lifetime.
  public func partition(of key: String) -> Int { board.partition(of: key) }

  /// Returns the member that owns a key; nil while there is none, for instance when all members with a replica have
  /// just died.
  public func owner(of key: String) -> NodeID? { board.owner(of: key) }

  /// Returns the member that owns a key of a store. It differs from `owner(of:)` for a store in `placement.storeHomes`.
  public func owner(of key: String, inStore store: String) -> NodeID? {
    let map = map
    return map.partitions[map.partition(of: key, inStore: store)].owner
  }

  /// Returns the replicas (holders) of a key: all members that have the key's whole partition, the owner first.
  public func holders(of key: String) -> [NodeID] { board.holders(of: key) }

  /// Whether this member owns a key.
  public func isOwner(of key: String) -> Bool { board.owner(of: key) == driver.identity.id }

  /// Whether this member holds a complete replica of a key's partition, as its owner or otherwise.
  public func isHolder(of key: String) -> Bool { board.holders(of: key).contains(driver.identity.id) }

  /// The current map of partitions, followed by later ones. A slow reader gets only the latest. The stream ends when
  /// this member stops, and when the service whose task reads it shuts down gracefully.
  public var maps: AsyncStream<PlacementMap> { board.maps().endingAtGracefulShutdown }

  /// The rebalancings, in which partitions move between members. Each is reported twice: when the first partition
  /// begins to move, and when none has moved for a second. A new reader gets a rebalancing that is under way at once.
  /// The first placement of keys in a new cluster does not count as a rebalancing.
  ///
  /// ```swift
  /// for await rebalancing in mesh.placement.rebalancings {
  ///   print(rebalancing.duration == nil ? "begun:" : "ended:", rebalancing)  // 85 partitions, because orders-3 joined
  /// }
  /// ```
  /// A reader that is 100 elements behind misses the oldest. The stream ends as `maps` does.
  public var rebalancings: AsyncStream<PlacementMap.Rebalancing> { board.rebalancings().endingAtGracefulShutdown }

  /// Partitions that this member should copy into the application's own storage, if `PlacementConfiguration.keepsData`
  /// is set. The member counts as a replica of the partition once `complete()` is called. Only one task may read the
  /// sequence. It ends as `maps` does.
  ///
  /// ```swift
  /// for await move in mesh.placement.moves {
  ///   if let source = move.source { try await copy(move.partition, from: source) }
  ///   move.complete()
  /// }
  /// ```
  public var moves: some AsyncSequence<PartitionMove, Never> & Sendable {
    board.moves.endingAtGracefulShutdown.map { [driver] key in PartitionMove(key: key, driver: driver) }
  }
}

/// A partition that this member should copy.
public struct PartitionMove: Sendable {
  let key: PartitionMoveID
  let driver: EngineDriver

  /// The partition's number.
  public var partition: Int { key.partition }
  /// The member to copy from; nil when no living member has the partition.
  public var source: NodeID? { key.move.source }

  /// Reports that this member has copied the whole partition. It then counts as a replica of the partition.
  public func complete() { report(.done) }

  /// Reports that this member could not copy the partition. The coordinator asks another member, and does not ask this
  /// one again for a minute.
  public func fail() { report(.failed) }

  /// Reports progress in copying the partition. Without a report for `PlacementConfiguration.moveTimeout`, the move is
  /// given up.
  public func reportProgress() { report(.progress) }

  private func report(_ outcome: PartitionMoveProgress) {
    driver.eventLoop.execute { [driver, key] in
      _ = driver.withComponent(PlacementComponent.self) { $0.report(outcome, of: key, in: &$1) }
    }
  }
}
