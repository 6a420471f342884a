import ShoalCore

/// One partition at this member: its replica, and whether this member owns the partition or follows its owner.
///
/// Only the owner changes entries. By default it acknowledges a write when all replicas in sync have it, so that the next
/// owner has every acknowledged write. A caller may ask for less: a majority, after which the next owner first compares
/// replicas (`LogPosition`), or the owner alone, after which a failover may lose the write.
///
/// For reads the owner relies on a lease: the followers accept no other owner for a second. The next owner therefore
/// waits for that second before it serves or makes a new replica, unless the former one says that it has stopped. (After
/// PacificA, MSR-TR-2008-25; repeated calls are recognized as in RIFL, SOSP 2015.)
///
/// ```
/// caller ── call ─▶ owner ── patch ─▶ followers       new map ─▶ next owner ── open ─▶ followers ── state ─▶ next owner
///        ◀─ answer ──     ◀─ have ──                             ── what they lack ─▶ followers ── have ─▶ serves
/// ```
///
/// This type decides the role, and passes each input to the `PartitionOwner` or to the `LocalReplica`. `AnswerRule`
/// decides when an answer leaves, and `StoreMessage` lists the messages.
struct LocalPartition {
  var local: LocalReplica
  /// Nil while this member does not own the partition.
  private var owner: PartitionOwner?

  init(_ number: Int) { local = LocalReplica(number) }

  /// The invariant of `PartitionOwner` that this partition breaks; nil if all hold.
  var brokenInvariant: String? { owner?.brokenInvariant(beside: local.replica) }

  // MARK: Inputs for either role

  mutating func serve(_ call: StoreCall, for caller: NodeID, in context: inout StoreContext) {
    guard owner != nil else { return local.serveAsFollower(call, for: caller, in: &context) }
    owner?.serve(call, for: caller, &local, in: &context)
  }

  /// Goes on with what has waited for this member's disk, for the coordinator's permission, or for a former owner.
  mutating func settle(in context: inout StoreContext) {
    if owner == nil, !local.records.isFlushed { local.checkAgainSoon(in: &context) }
    owner?.settle(&local, in: &context)
  }

  /// Takes a follower's confirmation of patches. It may arrive after this member has stopped being the owner.
  mutating func confirm(
    _ patch: UInt64, session: UInt64, isPrepared: Bool, by sender: NodeID, in context: inout StoreContext
  ) {
    owner?.confirm(patch, session: session, isPrepared: isPrepared, by: sender, local, in: &context)
    settle(in: &context)
  }

  mutating func endLife(of key: EntryKey, in context: inout StoreContext) {
    guard let expired = local.handleTimer(of: key, in: &context) else { return }
    owner?.expire(expired, key, &local, in: &context)
  }

  /// Runs `body` for an input that concerns only the owner. Does nothing if this member does not own the partition.
  mutating func asOwner(_ body: (inout PartitionOwner, inout LocalReplica) -> Void) {
    owner?.run(body, with: &local)
  }

  // MARK: Changes of the role

  /// Takes over the role that a new map gives this member in the partition.
  ///
  /// - Parameters:
  ///   - place: the partition in the new map.
  ///   - before: the partition in the map before; nil when that was another cluster's.
  ///   - mayHaveMissedMaps: whether there may have been other maps between these two.
  ///   - former: processes of this member before it was restarted.
  ///   - isLeaving: whether this member has said that it leaves.
  mutating func use(
    _ place: PlacementMap.Partition, after before: PlacementMap.Partition?, mayHaveMissedMaps: Bool,
    former: Set<NodeID>, isLeaving: Bool,
    in context: inout StoreContext
  ) {
    let nodeID = context.nodeID
    if place.owner == nodeID {
      local.surplus = nil
      let isLatestOwner = local.following.lead(as: nodeID, since: context.map.version)
      if mayHaveMissedMaps { owner?.restartUnderNewEpoch(&local, in: &context) }
      if isLatestOwner, owner == nil { becomeOwner(in: &context) }
      owner?.use(place, &local, in: &context)
      return
    }
    if let next = place.owner {
      follow(next, since: context.map.version, in: &context)
    } else {
      resign(in: &context)
    }
    // This member is to fetch the partition again. It had lost the partition for a while, perhaps unnoticed, so its
    // replica may be old. So may entries that are still on their way, which must not complete the new replica. And an
    // earlier map may have made it drop the entries that the owner has sent for this move.
    let isAskedAnew = place.moves.contains { $0.target == nodeID && before?.moves.contains($0) == false }
    if isAskedAnew, local.following.session != 0 || local.following.wasOpened(for: place.moves) {
      local.tellState(in: &context)
    }
    let keepers = place.keepers
    let isNamed =
      keepers.contains(nodeID) || place.moves.contains { $0.target == nodeID }
      || context.isOnDisk && !former.isDisjoint(with: keepers)
    // This member's replica stays on disk if it may be the last one, or if its entries still have to be merged.
    let isKept = context.isOnDisk && (isLeaving || place.holders.isEmpty || local.mergingUntil != nil)
    if isNamed || isKept { local.surplus = nil } else { local.retire(in: &context) }
  }

  /// Follows a member that says that it is the owner, and reports to it which writes this member has.
  mutating func open(
    by sender: NodeID, ownerEpoch: PlacementMap.Version, map: StoreMessage.OwnersMap?, in context: inout StoreContext
  ) {
    // If this member has skipped the sender's map, only a later map shows that the sender is no longer the owner.
    let isOutdated = ownerEpoch < context.map.version && context.map.partitions[local.number].owner != sender
    guard !isOutdated, local.following.believes(sender, ownerEpoch: ownerEpoch, mapVersion: map?.version) else {
      return
    }
    follow(sender, since: ownerEpoch, in: &context)
    local.following.noteOpen(ownerEpoch: ownerEpoch, move: map?.move)
    local.tellState(in: &context)
  }

  /// Makes this member the owner, as of its present map.
  private mutating func becomeOwner(in context: inout StoreContext) {
    let version = context.map.version
    owner = PartitionOwner(since: version, comparison: beginComparison(in: &context))
    local.records.noteOrigin(isRestored: false)
    local.replica.endNaming()
    // Without a quorum, the former owner may go on elsewhere. It then merges the writes that this replica lacks.
    let complete = local.records.hasGaps ? local.replica.reach?.version ?? local.replica.settled : local.replica.end
    local.replica.begin(version, after: context.hasQuorum ? nil : complete)
    local.keepState(in: &context)
  }

  /// Returns the comparison with which a new owner begins; nil if no other member can have writes that it must fetch.
  private mutating func beginComparison(in context: inout StoreContext) -> ReplicaComparison? {
    // With a quorum, a restarted owner looks for later entries on other disks. Without one, other members merge theirs
    // into its entries.
    let isAfterLoss = local.predatesLoss(in: context)
    if local.records.isUnconfirmed || isAfterLoss, context.hasQuorum {
      let hasGaps = local.records.hasGaps
      let place = local.replica.place(hasGaps: hasGaps)
      return ReplicaComparison(from: place, hasGaps: hasGaps, isAfterLoss: isAfterLoss, at: context.now)
    }
    local.correctLives(by: .zero, in: &context)
    // The former owner has acknowledged writes by majority, which this replica may lack.
    guard let reach = local.replica.reach, !local.records.isUnconfirmed else { return nil }
    return ReplicaComparison(from: reach, of: local.replica.lineage, at: context.now)
  }

  /// Accepts another member as the partition's owner, from a version of the partition map on.
  private mutating func follow(_ next: NodeID, since version: PlacementMap.Version, in context: inout StoreContext) {
    guard local.following.follow(next, since: version) else { return }
    if local.records.isRestored || owner == nil && local.predatesLoss(in: context) {
      local.records.noteOrigin(isRestored: false)
      local.keepChanges(in: &context) { _ in true }
    }
    resign(in: &context)
  }

  /// Stops being the owner, whether or not there is a next one. Answers that wait are dropped, so their callers retry.
  private mutating func resign(in context: inout StoreContext) {
    guard let former = owner.take() else { return }
    if former.isServing {
      local.replica.completeReach()
      let settled = local.replica.settled
      local.keepChanges(in: &context) { $0 <= settled || former.majority.acknowledged.contains($0) }
    }
    context.evictables.removeAll(in: local.number)
    for follower in former.followers { context.send(.release(partition: local.number), to: follower.id) }
  }
}

extension PartitionOwner {
  /// Lets `LocalPartition.asOwner` change the owner in place, inside its optional.
  fileprivate mutating func run(
    _ body: (inout PartitionOwner, inout LocalReplica) -> Void, with local: inout LocalReplica
  ) { body(&self, &local) }
}
