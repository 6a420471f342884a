import ShoalCore

/// One partition at this member: its entries, and this member's role as their owner or as the keeper of a copy.
///
/// Only the owner changes entries. It answers a change when all copies in sync have it, so that the next owner has
/// every change that was answered. For reads it relies on a lease: the members with these copies accept no other owner
/// for a second. The next owner therefore waits for that second, unless the former one says that it has stopped. (After
/// PacificA, MSR-TR-2008-25; repeated calls are recognized as in RIFL, SOSP 2015.)
///
/// ```
/// caller ── call ─▶ owner ── patch ─▶ copies       map changes ─▶ next owner ── open ─▶ copies ── state ─▶ next owner
///        ◀─ answer ──     ◀─ have ──                            ── what they lack ─▶ copies ── have ─▶ serves
/// ```
/// `StoreMessage` lists the messages. `PartitionOwner` has the owner's view of the other copies, `FollowerState` a copy's view of its
/// owner, and `PartitionReplica` the entries.
struct LocalPartition {
  let number: Int
  var replica = PartitionReplica()
  var holder = FollowerState()
  /// This member's state as the owner; nil while it does not own the partition.
  var owner: PartitionOwner?
  var records = PartitionDiskState()
  /// Latest time until which this member keeps its copy while the changes in it are merged into the next owner's
  /// entries; nil without a merge.
  var mergingUntil: Duration?
  /// Whether this partition waits for something, so that the stores have to check it again soon.
  var isBusy = false
  /// Set while this member keeps a replica that the partition map no longer needs.
  var surplus: Surplus?

  init(_ number: Int) { self.number = number }

  // MARK: Methods that `StoreEngine` calls

  /// Clears `isBusy` before the stores check again whether this partition has to wait for something.
  mutating func endWait() { isBusy = false }

  /// Sets until when this member's changes are being merged into the next owner's entries; nil when that is done.
  mutating func noteMerging(until end: Duration?) { mergingUntil = end }

  /// Drops the results of calls from a member that is gone for good.
  mutating func forget(_ caller: NodeID) { replica.forget(caller) }

  // MARK: State of the partition

  /// Bytes that count towards the memory limit. Entries that the map gives to other members do not count, since they
  /// are soon dropped.
  var byteCount: Int { surplus == nil ? replica.byteCount : 0 }

  func isMerging(at now: Duration) -> Bool { mergingUntil.map { now < $0 } ?? false }

  /// The entry under a key, unless it is removed or has expired.
  func living(_ key: EntryKey, at now: Duration) -> StoredEntry? {
    replica.entries[key].flatMap { $0.lives(at: now) ? $0 : nil }
  }

  // MARK: This member's role, as the owner or with a copy

  /// Takes over the role that a new map gives this member in the partition.
  ///
  /// - Parameters:
  ///   - place: the partition in the new map.
  ///   - before: the partition in the map before; nil when that was another cluster's.
  ///   - former: processes of this member before it was restarted.
  ///   - isLeaving: whether this member has said that it leaves.
  mutating func use(
    _ place: PlacementMap.Partition, after before: PlacementMap.Partition?, former: Set<NodeID>, isLeaving: Bool,
    in context: inout StoreContext
  ) {
    let nodeID = context.nodeID
    guard place.owner != nodeID else {
      surplus = nil
      return lead(place, in: &context)
    }
    if let owner = place.owner {
      follow(owner, since: context.map.version, in: &context)
    } else {
      resign(in: &context)
    }
    // This member is to copy the partition again. It had lost the partition for a while, perhaps unnoticed, so its copy
    // may be old. So may entries that are still on their way, which must not complete the new copy.
    let isAskedAnew = place.moves.contains { $0.target == nodeID && before?.moves.contains($0) == false }
    if isAskedAnew, holder.session != 0 { tellState(in: &context) }
    let keepers = place.keepers
    let isNamed =
      keepers.contains(nodeID) || place.moves.contains { $0.target == nodeID }
      || context.isOnDisk && !former.isDisjoint(with: keepers)
    // This member's copy stays on disk if it may be the last one, or if its entries still have to be merged.
    let isKept = context.isOnDisk && (isLeaving || place.holders.isEmpty || mergingUntil != nil)
    if isNamed || isKept { surplus = nil } else { retire(in: &context) }
  }

  private mutating func lead(_ place: PlacementMap.Partition, in context: inout StoreContext) {
    if owner == nil {
      let version = context.map.version
      guard holder.lead(as: context.nodeID, since: version) else { return }
      owner = PartitionOwner(since: version)
      // With a quorum, a restarted owner looks for later entries on other disks. Without one, other members merge
      // theirs into its entries.
      let isAfterLoss = predatesLoss(in: context)
      if records.isUnconfirmed || isAfterLoss, context.hasQuorum {
        let hasGaps = records.hasGaps
        owner?.compare(
          from: DiskComparison(
            from: replica.place(hasGaps: hasGaps), hasGaps: hasGaps, isAfterLoss: isAfterLoss, at: context.now))
      } else {
        correctLives(by: .zero, in: &context)
        if let reach = replica.reach, !records.isUnconfirmed {
          owner?.compare(from: DiskComparison(from: reach, of: replica.lineage, at: context.now))
        }
      }
      records.noteOrigin(isRestored: false)
      replica.endNaming()
      // Without a quorum, the former owner may go on elsewhere. It then merges the changes that this copy lacks.
      let complete = replica.reach?.version ?? replica.settled
      replica.begin(version, after: records.hasGaps && !context.hasQuorum ? complete : nil)
      keepState(in: &context)
    }
    owner?.follow(place, isFrozen: context.hasQuorum && place.isFrozen(copies: context.map.copies))
    openFollowers(in: &context)
    settle(in: &context)
  }

  /// Accepts another member as the partition's owner, from a version of the partition map on.
  mutating func follow(_ owner: NodeID, since version: PlacementMap.Version, in context: inout StoreContext) {
    guard holder.follow(owner, since: version) else { return }
    if records.isRestored || self.owner == nil && predatesLoss(in: context) {
      records.noteOrigin(isRestored: false)
      keepChanges(in: &context) { _ in true }
    }
    resign(in: &context)
  }

  /// Stops serving as the owner, whether or not there is a next one.
  private mutating func resign(in context: inout StoreContext) {
    guard let owner else { return }
    if owner.isServing {
      replica.completeReach()
      let settled = replica.settled
      keepChanges(in: &context) { $0 <= settled || owner.answeredByMajority.contains($0) }
    }
    self.owner = nil
    context.evictables.removeAll(in: number)
    for follower in owner.followers { context.send(.release(partition: number), to: follower.id) }
  }

  /// Keeps a copy of this member's entries, to merge them into those of a new owner that may lack its changes. A quorum
  /// makes this unnecessary.
  ///
  /// - Parameter isConfirmed: whether the change with this version was confirmed to its caller.
  private mutating func keepChanges(in context: inout StoreContext, where isConfirmed: (UInt64) -> Bool) {
    guard !context.hasQuorum else { return }
    let entries = replica.takeConfirmed(isConfirmed)
    guard !entries.isEmpty else { return }
    let divergence = Divergence(partition: number, begun: context.now, of: replica, entries: entries)
    mergingUntil = divergence.end
    context.requests.divergences.append(divergence)
    context.wake(after: .zero)
  }
}
