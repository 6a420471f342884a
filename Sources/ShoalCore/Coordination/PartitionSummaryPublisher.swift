/// Keeps the `PartitionMapSummary` in this member's record.
///
/// When all members with placement lose their disks, their new processes cannot tell the cluster from a new one. The
/// members without placement can, and they say so:
///
/// ```
/// coordinator ── firstEpoch ─▶ members without placement     they have seen stores in an earlier epoch
/// coordinator ◀── hadStores ── a few of them                 it reports all partitions as restarted
/// ```
///
/// A new coordinator without a map waits for the voters that may have one. A worker that has a vote ends that wait with
/// `neverHadMap`, so that a cluster can get its first stores from new servers.
struct PartitionSummaryPublisher {
  /// About how many members report earlier stores in one probe period.
  private static let reportersPerPeriod = 8

  /// The summary that this member has to publish; nil for none.
  var own: PartitionMapSummary?
  /// An epoch in which the cluster had stores, not before their `firstEpoch`; nil while this member has seen none.
  private(set) var storesEpoch: UInt64?
  /// The latest coordinator of these stores.
  private var coordinator = NodeID.unknown
  /// See `DurableVoteState.mayHaveHadMap`. Unlike `storesEpoch`, it lasts through the restart of a worker.
  private(set) var mayHaveHadMap: Bool
  /// Whether this member is a worker that has neither had a partition map nor seen stores.
  var neverHadMap = false

  init(storesEpoch: UInt64?, mayHaveHadMap: Bool) {
    self.storesEpoch = storesEpoch
    self.mayHaveHadMap = mayHaveHadMap
  }

  /// Compares the coordinator's summary with what this member has seen before. Called once a probe period.
  mutating func follow(_ reign: Reign?, in context: inout EngineContext) {
    guard let reign, let index = context.members.find(reign.coordinator), context.members.me.lacksPlacement else {
      return
    }
    guard let summary = context.members.record(index).partitions, summary.flags.contains(.hasStores) else { return }
    if let storesEpoch, summary.firstEpoch > storesEpoch, coordinator != reign.coordinator {
      guard let former = context.members.find(coordinator), context.members.status(former).isLiving else {
        let reports = context.random.below(context.members.livingCount) < Self.reportersPerPeriod
        if reports { own = PartitionMapSummary(.hadStores) }
        return
      }
      // Two clusters that merge lose nothing. The former coordinator then steps down, which shows that it still runs.
      guard context.members.record(former).reign == nil else { return }
    }
    (mayHaveHadMap, neverHadMap) = (true, false)
    (own, coordinator, storesEpoch) = (nil, reign.coordinator, max(storesEpoch ?? reign.epoch, summary.firstEpoch))
  }

  func publish(in context: inout EngineContext) {
    let me = context.members.me
    guard context.phase == .admitted, own != me.partitions else { return }
    let newer = me.with(incarnation: me.incarnation + 1).with(partitions: own).shortened()
    if newer.partitions == own { context.publish(newer, asChange: true) }
  }
}

extension Coordination {
  mutating func take(_ summary: PartitionMapSummary?) { partitions.own = summary }

  func publishPartitions(in context: inout EngineContext) { partitions.publish(in: &context) }

  /// Follows the coordinator's summary of the partitions, and saves what a restart must not lose.
  mutating func watchPartitions(in context: inout EngineContext) {
    // The statement stays when the vote moves, because the coordinator waits for the voters that have elected it.
    if partitions.neverHadMap, hasVote(in: context) { partitions.own = PartitionMapSummary(.neverHadMap) }
    let before = partitions.storesEpoch
    partitions.follow(reign, in: &context)
    if partitions.storesEpoch != before, context.settings.remembers { remember(in: &context) }
  }
}
