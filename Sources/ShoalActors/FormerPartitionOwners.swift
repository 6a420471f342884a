import Shoal
import Synchronization

/// Orders the partition maps of a cluster in one number: the epoch in the upper half, the revision in the lower.
typealias MapNumber = UInt64

/// For each partition, the members that have owned it and may still run calls of its actors.
final class FormerPartitionOwners: Sendable {
  struct Owner: Sendable, Equatable {
    let id: NodeID
    /// The time at which the member lost the partition, as far as this member knows.
    let since: MeshClock.Instant
    /// Whether the member has said that no actor of the partition runs there any more.
    var isDone = false
  }

  private struct State {
    var map: PlacementMap?
    var owners: [Int: [Owner]] = [:]
  }

  private let state = Mutex(State())
  private let number = Atomic<MapNumber>(0)

  /// The number of the latest map that `follow` has processed.
  var mapNumber: MapNumber { number.load(ordering: .acquiring) }

  /// Processes the member's present partition map, unless that has been done.
  ///
  /// - Parameter stopMoved: stops the actors whose keys other members own. It has run when this method returns, even
  ///   if another task has called it.
  func follow(_ mesh: Mesh, stopMoved: (PlacementMap, MapNumber) -> Void) {
    state.withLock { state in
      let map = mesh.placement.map
      guard map.version != state.map?.version, map.version.epoch > 0 else { return }
      let (members, now) = (mesh.members, mesh.clock.now)
      let living = Set(members.map(\.id)).subtracting([mesh.id])
      // Before its first map, any member with partitions may have owned those of this member.
      let others =
        state.map != nil ? [] : members.filter { map.names[$0.id] != nil || $0.flags.contains(.leaving) }.map(\.id)
      for (partition, place) in map.partitions.enumerated() {
        let before =
          state.map?.partitions.indices.contains(partition) == true ? state.map?.partitions[partition].owner : nil
        guard before != place.owner else { continue }
        let lost = before.map { [$0] } ?? (place.owner == mesh.id ? others : [])
        let earlier = state.owners[partition]?.filter { !lost.contains($0.id) } ?? []
        state.owners[partition] = (earlier + lost.map { Owner(id: $0, since: now) }).filter { living.contains($0.id) }
      }
      state.map = map
      let next = map.version.epoch << 32 | map.version.revision & 0xFFFF_FFFF
      stopMoved(map, next)
      number.store(next, ordering: .releasing)
    }
  }

  /// The former owners of a partition that may still run calls of its actors.
  func pending(_ partition: Int) -> [Owner] { state.withLock { $0.owners[partition]?.filter { !$0.isDone } ?? [] } }

  /// Records that a former owner runs no actor of a partition any more.
  func noteDone(_ owner: Owner, with partition: Int) {
    state.withLock { state in
      if let place = state.owners[partition]?.firstIndex(of: owner) { state.owners[partition]?[place].isDone = true }
    }
  }

  /// Adds former owners that another member has named, unless they are known.
  func add(_ owners: [Owner], of partition: Int) {
    state.withLock { state in
      for owner in owners where state.owners[partition]?.contains(where: { $0.id == owner.id }) != true {
        state.owners[partition, default: []].append(owner)
      }
    }
  }
}
