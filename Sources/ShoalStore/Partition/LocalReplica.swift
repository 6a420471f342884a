import ShoalCore

/// This member's replica of one partition, in memory and on disk, whether this member owns the partition or follows its
/// owner.
struct LocalReplica {
  /// The number of the partition.
  let number: Int
  var replica = PartitionReplica()
  var following = FollowerState()
  var records = PartitionDiskState()
  /// Latest time until which this member keeps its replica while the writes in it are merged into the next owner's
  /// entries; nil without a merge.
  var mergingUntil: Duration?
  /// Whether this partition waits for something, so that the stores have to check it again soon.
  var isBusy = false
  /// Set while this member keeps a replica that the partition map no longer needs.
  var surplus: Surplus?

  init(_ number: Int) { self.number = number }

  /// Bytes that count towards the memory limit. Entries that the map gives to other members do not count, since they
  /// are soon dropped.
  var byteCount: Int { surplus == nil ? replica.byteCount : 0 }

  /// The latest write that this member has, on disk if it keeps entries there.
  var storedVersion: UInt64 { min(replica.last, records.writtenVersion) }

  func isMerging(at now: Duration) -> Bool { mergingUntil.map { now < $0 } ?? false }

  func isListedAsComplete(in context: borrowing StoreContext) -> Bool {
    context.map.partitions[number].holders.contains(context.nodeID)
  }

  /// The entry under a key, unless it is removed or has expired.
  func living(_ key: EntryKey, at now: Duration) -> StoredEntry? {
    replica.entries[key].flatMap { $0.lives(at: now) ? $0 : nil }
  }

  mutating func checkAgainSoon(in context: inout StoreContext) {
    isBusy = true
    context.wake(after: StoreSettings.pause)
  }

  /// Sets this replica's entries apart, to merge them into those of a new owner that may lack their writes. A quorum
  /// makes this unnecessary.
  ///
  /// - Parameter isAcknowledged: whether the write with this version was acknowledged to its caller.
  mutating func keepChanges(in context: inout StoreContext, where isAcknowledged: (UInt64) -> Bool) {
    guard !context.hasQuorum else { return }
    let entries = replica.takeConfirmed(isAcknowledged)
    guard !entries.isEmpty else { return }
    let divergence = Divergence(partition: number, begun: context.now, of: replica, entries: entries)
    mergingUntil = divergence.end
    context.requests.divergences.append(divergence)
    context.wake(after: .zero)
  }
}
