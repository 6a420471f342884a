package import ShoalCore

/// Keeps track in the partition map of the replicas that have every acknowledged write, and decides when a partition
/// goes on without them. The planner, which runs between `prepare` and `finish`, only knows holders and `away`.
///
/// ```
/// holders: a b c ─▶ a b ─▶ a, eligible: b ─▶ none, away: a, eligible: b ─▶ none, away: a b ─▶ b, eligible: a
///                          writes wait       a may still answer reads      either may start
/// ```
/// An owner with fewer than two holders acknowledges nothing. So the replicas that were lost last stay complete, and
/// are *eligible* to start the partition again, as in Kafka's KIP-966. `MajoritySet` covers writes that a minority lacks.
package struct InSyncReplicaTracker {
  /// What the coordinator knows about a member that the map names.
  package enum Standing: Sendable {
    case living
    /// Absent, but it may still have the permission to answer as an owner.
    case permitted
    /// Absent, and it may return with its replicas.
    case awaited
    /// Absent, and partitions do not wait for it: its disk was replaced, or the wait is over.
    case lost
  }

  private let standing: (NodeID) -> Standing
  /// Version of the map from which the next one is made.
  private let version: PlacementMap.Version

  package init(after version: PlacementMap.Version, standing: @escaping (NodeID) -> Standing) {
    (self.version, self.standing) = (version, standing)
  }

  /// Notes all complete replicas as eligible, before any of them is taken out of the holders.
  package static func begin(_ partition: inout PlacementMap.Partition) {
    let complete = partition.holders.isEmpty ? partition.away : partition.holders
    partition.eligible += complete.filter { !partition.eligible.contains($0) }
  }

  /// Takes the owner's word that all holders have every acknowledged write.
  ///
  /// - Parameter wantsMajority: whether the owner has writes that a majority may acknowledge.
  package static func confirm(_ partition: inout PlacementMap.Partition, copies: Int, wantsMajority: Bool) {
    let holders = partition.holders
    if partition.isFrozen(copies: copies) {
      // Each eligible replica may lack a write, so the rest of the set stays.
      partition.majority?.members.removeAll(where: holders.contains)
    } else {
      let lag = wantsMajority ? (min(copies, holders.count) - 1) / 2 : 0
      partition.majority = lag > 0 ? MajoritySet(members: holders, lag: lag) : nil
    }
  }

  /// Lets eligible replicas start a partition without holders once no former owner can answer reads any more.
  ///
  /// - Parameter isOwnerWaiting: whether the owner has reported that it has not heard from enough replicas.
  package func prepare(_ partition: inout PlacementMap.Partition, isOwnerWaiting: Bool) {
    guard partition.holders.isEmpty else {
      if isOwnerWaiting { giveUpMajorityIfLost(&partition) }
      return
    }
    partition.eligible.removeAll(where: partition.away.contains)
    guard partition.away.allSatisfy({ standing($0) == .awaited || standing($0) == .lost }) else { return }
    partition.away += partition.eligible
    partition.eligible = []
  }

  /// Lets an owner go on with the living replicas when those for which it waits are lost.
  private func giveUpMajorityIfLost(_ partition: inout PlacementMap.Partition) {
    guard let absent = partition.awaited(isLiving: { standing($0) == .living }),
      absent.allSatisfy({ standing($0) == .lost }), let members = partition.majority?.members
    else { return }
    let living = members.filter { standing($0) == .living }
    partition.majority = MajoritySet(members: living, lag: max(0, living.count - 1))
    partition.eligible = []
    partition.lostAt = version
  }

  /// Forgets eligible replicas once the owner may acknowledge writes without them, and notes a loss when the partition
  /// has no complete replica left.
  ///
  /// - Parameters:
  ///   - before: the partition in the map before.
  ///   - copies: `PlacementMap.copies` of the next map.
  package func finish(_ partition: inout PlacementMap.Partition, after before: PlacementMap.Partition, copies: Int) {
    let holders = partition.holders
    partition.eligible.removeAll(where: holders.contains)
    if holders.count > 1 || holders.count == 1 && copies == 1 { partition.eligible = [] }
    guard holders.isEmpty, partition.away.isEmpty, partition.eligible.isEmpty else { return }
    partition.majority = nil
    if !before.holders.isEmpty || !before.away.isEmpty || !before.eligible.isEmpty { partition.lostAt = version }
  }
}
