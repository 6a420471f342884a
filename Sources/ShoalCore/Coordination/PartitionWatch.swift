/// Keeps the `PartitionSummary` in this member's record.
///
/// When all members with placement lose their disks, their new processes cannot tell the cluster from a new one. The
/// members without placement can, and they say so:
///
/// ```
/// coordinator ── firstEpoch ─▶ members without placement     they have seen stores in an earlier epoch
/// coordinator ◀── hadStores ── a few of them                 it reports all partitions as restarted
/// ```
struct PartitionWatch {
  /// About how many members report earlier stores in one probe period.
  private static let reportersPerPeriod = 8

  /// The summary that this member has to publish; nil for none.
  var own: PartitionSummary?
  /// The latest coordinator with stores that this member has followed, and the epoch of the first.
  private var seen: (coordinator: NodeID, firstEpoch: UInt64)?

  /// Compares the coordinator's summary with what this member has seen before. Called once a probe period.
  mutating func follow(_ reign: Reign?, in context: inout Context) {
    guard let reign, let index = context.members.find(reign.coordinator), context.members.me.lacksPlacement,
      let summary = context.members.record(index).partitions, summary.flags.contains(.hasStores)
    else { return }
    // Two new clusters that merge have lost nothing. Their coordinators are both alive.
    guard let seen, summary.firstEpoch > seen.firstEpoch,
      context.members.find(seen.coordinator).map({ context.members.status($0) }) != .alive
    else {
      (own, seen) = (nil, (reign.coordinator, max(seen?.firstEpoch ?? reign.epoch, summary.firstEpoch)))
      return
    }
    if context.random.below(context.members.livingCount) < Self.reportersPerPeriod {
      own = PartitionSummary(.hadStores)
    }
  }

  func publish(in context: inout Context) {
    let me = context.members.me
    guard context.phase == .admitted, own != me.partitions else { return }
    let newer = me.with(incarnation: me.incarnation + 1).with(partitions: own)
    if newer.body.count <= Record.bodyLimit { context.publish(newer, asChange: true) }
  }
}
