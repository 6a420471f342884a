/// How a cluster with a quorum gets its UID, and how members learn it.
///
/// ```
/// first lease ─▶ voters store the list under its epoch ─▶ voters store the list with the UID ─▶ the term begins
///                                                          members learn the UID from the claim, or from any record
/// ```
/// The UID is decided like any change of the voters, so every later coordinator finds it. A cluster of an earlier
/// release takes the same steps during a term, once its coordinator and its living voters are upgraded.
extension Coordination {
  /// About how many members add the UID to their records in one probe period.
  private static let publishersPerPeriod = 32

  /// Returns the UID that this coordinator must add to the list of voters; nil if the cluster has one, or cannot keep
  /// one yet.
  func missingUID(under lease: CoordinatorLease, in context: borrowing EngineContext) -> ClusterUID? {
    guard context.cluster.uid == nil, lease.seats.cluster == nil else { return nil }
    for name in lease.seats.names {
      if let index = context.members.table.livingHolder(ofName: name), context.members.record(index).predatesClusterUID
      {
        return nil
      }
    }
    // State files of all releases keep the oldest term. So a cluster mostly gets its UID back after a rollback.
    let oldest = terms.history.reigns.first?.reign
    return ClusterUID(epoch: oldest?.epoch ?? lease.epoch, coordinator: oldest?.coordinator ?? context.members.me.id)
  }

  /// Learns the cluster's UID from a new or changed record.
  mutating func follow(_ change: MemberChange, in context: inout EngineContext) {
    guard context.cluster.uid == nil, context.settings.keepsClusterUID, context.members.isOccupied(change.index),
      let uid = context.members.record(change.index).cluster,
      // Otherwise one stray member would give its UID to a running cluster of an earlier release.
      !knowsTerms || vote.seats?.change ?? .max >= VoterSet.changesForUID
    else { return }
    let isFresh = !knowsTerms
    adopt(uid, in: &context)
    if isFresh { askForPast(also: change.index, in: &context) }
  }

  /// Takes a decided UID. The cluster has had a coordinator then, so voters that this member has known before are not
  /// the cluster's.
  mutating func adopt(_ uid: ClusterUID, in context: inout EngineContext) {
    context.cluster.uid = uid
    if let seats = vote.seats, seats.change < VoterSet.changesForUID || context.cluster.isForeign(seats.cluster) {
      releaseLease(in: &context)
      vote.adopt(nil)
    }
    knowsTerms = true
    remember(in: &context)
  }

  /// Takes the UID from the coordinator that this member follows. A member without a quorum in its settings keeps the
  /// UID only until the coordinator changes.
  mutating func learnUID(from coordinator: MemberRecord?, in context: inout EngineContext) {
    let uid = coordinator.flatMap { $0.cluster ?? $0.reign?.seats?.cluster }
    if !context.settings.keepsClusterUID {
      context.cluster.uid = uid
    } else if let uid, context.cluster.uid == nil {
      adopt(uid, in: &context)
    }
    // In a small cluster, the records change together with the election, instead of up to a probe period later.
    if uid != nil, context.members.livingCount <= Self.publishersPerPeriod, mayCoordinate(in: context), !isSuspended {
      publishUID(in: &context)
    }
  }

  /// Adds the cluster's UID to this member's record. In a large cluster, a call does so only by chance.
  func publishUID(in context: inout EngineContext) {
    guard context.settings.keepsClusterUID, let uid = context.cluster.uid, vote.seats != nil,
      context.members.me.cluster == nil, context.random.below(context.members.livingCount) < Self.publishersPerPeriod
    else { return }
    let me = context.members.me
    let newer = me.with(incarnation: me.incarnation + 1).with(cluster: uid)
    if newer.body.count <= MemberRecord.bodyLimit { context.publish(newer, asChange: true) }
  }
}
