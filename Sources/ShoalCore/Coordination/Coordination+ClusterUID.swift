/// How a cluster with a quorum gets its UID, and how members learn it.
///
/// ```
/// first lease ─▶ voters store the list under its epoch ─▶ voters store the list with the UID ─▶ the term begins
///                                                          members learn the UID from the claim, or from any record
/// ```
/// The UID is decided like any change of the voters, so every later coordinator finds it. A cluster whose state
/// files have no UID takes the same steps during a term.
extension Coordination {
  /// About how many members add the UID to their records in one probe period.
  private static let publishersPerPeriod = 32

  /// Returns the UID that this coordinator must add to the list of voters; nil if the cluster has one.
  func missingUID(under lease: CoordinatorLease, in context: borrowing EngineContext) -> ClusterUID? {
    guard context.cluster.uid == nil, lease.seats.cluster == nil else { return nil }
    // State files of all releases keep the oldest term. So a cluster mostly gets its UID back after a rollback.
    let oldest = terms.history.reigns.first?.reign
    return ClusterUID(epoch: oldest?.epoch ?? lease.epoch, coordinator: oldest?.coordinator ?? context.members.me.id)
  }

  /// Learns the cluster's UID from a new or changed record.
  mutating func follow(_ change: MemberChange, in context: inout EngineContext) {
    guard context.settings.isCoordinating else { return standBackWithoutCoordination(after: change, in: &context) }
    guard context.cluster.uid == nil, context.members.isOccupied(change.index),
      let uid = context.members.record(change.index).cluster, uid != votes.removedQuorum?.cluster,
      // Otherwise one stray member would give its UID to a running cluster of an earlier release.
      !votes.knowsTerms || votes.list?.change ?? .max >= VoterSet.changesForUID,
      context.hasQuorum || hasMostServers(like: context.members.record(change.index), in: context)
    else { return }
    let isFresh = !votes.knowsTerms
    adopt(uid, in: &context)
    if isFresh { askForPast(also: change.index, in: &context) }
  }

  /// Whether enough servers of a member's cluster are alive for a majority. Workers that have restarted without them
  /// then return to that quorum. O(members).
  private func hasMostServers(like server: MemberRecord, in context: borrowing EngineContext) -> Bool {
    guard let size = server.profile?.quorumSize, size > 0 else { return false }
    let servers = context.members.living.count {
      context.members.record($0).cluster == server.cluster && context.members.record($0).hasQuorumSetting == true
    }
    return servers > size / 2
  }

  /// Takes a decided UID. The cluster has had a coordinator then, so voters that this member has known before are not
  /// the cluster's.
  mutating func adopt(_ uid: ClusterUID, in context: inout EngineContext) {
    context.cluster.uid = uid
    context.hasQuorum = true
    votes.noteElection()
    if let seats = votes.list, seats.change < VoterSet.changesForUID || context.cluster.isForeign(seats.cluster) {
      releaseLease(in: &context)
      votes.forgetList()
    }
    remember(in: &context)
  }

  /// Takes the UID from the coordinator that this member follows.
  mutating func learnUID(from coordinator: MemberRecord, in context: inout EngineContext) {
    guard let uid = coordinator.cluster ?? coordinator.reign?.seats?.cluster else { return }
    if context.cluster.uid == nil { adopt(uid, in: &context) }
    // In a small cluster, the records change together with the election, instead of up to a probe period later.
    if context.members.livingCount <= Self.publishersPerPeriod, mayPublish(in: context) { publishUID(in: &context) }
  }

  /// Adds the cluster's UID to this member's record, or removes that of a former quorum. In a large cluster, a call does
  /// so only by chance.
  func publishUID(in context: inout EngineContext) {
    let (me, uid) = (context.members.me, context.cluster.uid)
    guard me.cluster != uid, context.settings.isCoordinating, uid == nil || votes.list != nil,
      context.random.below(context.members.livingCount) < Self.publishersPerPeriod
    else { return }
    let newer = me.with(incarnation: me.incarnation + 1).withoutCluster().with(cluster: uid).shortened()
    if newer.cluster == uid { context.publish(newer, asChange: true) }
  }

  /// Makes this worker a member of another cluster. Its record says so at once, so that the former cluster refuses it.
  mutating func move(to uid: ClusterUID, in context: inout EngineContext) {
    votes.forgetList()
    (partitions, isNewcomer) = (
      PartitionSummaryPublisher(storesEpoch: nil, mayHaveHadMap: partitions.mayHaveHadMap), true
    )
    context.cluster = ClusterUIDGuard()
    adopt(uid, in: &context)
    let me = context.members.me
    context.publish(me.with(incarnation: me.incarnation + 1).with(partitions: nil).with(cluster: uid))
  }
}
