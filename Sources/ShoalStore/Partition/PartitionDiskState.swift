import DequeModule
import ShoalCore

/// What this member's disk has of a partition, and how reliable the entries from the disk are.
struct PartitionDiskState {
  /// Changes that may not be on disk yet, by rising version. Each is on disk once the node's `writtenVersion` has
  /// reached `state`. A later write of a lower version replaces them, since it reaches the disk after them.
  private var unwritten: Deque<(state: UInt64, version: UInt64)> = []
  /// Whether the partition's state on disk is outdated.
  private(set) var isOutdated = false
  /// Whether the entries were restored from disk, and no owner of the partition has become known since.
  private(set) var isRestored = false
  /// Whether this replica may lack entries, because another member has not sent all of them yet.
  private(set) var hasGaps = false
  /// Whether the entries were restored from disk, and were not confirmed as the latest since.
  private(set) var isUnconfirmed = false
  private(set) var restoredTTLs = RestoredTTLs()

  /// Whether all writes were on disk at the last call of `noteWritten`.
  var isFlushed: Bool { unwritten.isEmpty }

  /// Version up to which all changes are on disk, as of the last call of `noteWritten`.
  var writtenVersion: UInt64 { unwritten.first.map { $0.version - 1 } ?? .max }

  mutating func noteWritten(in node: borrowing ComponentContext) {
    while let first = unwritten.first, first.state <= node.writtenVersion { unwritten.removeFirst() }
  }

  mutating func append(_ version: UInt64, in node: borrowing ComponentContext) {
    while let last = unwritten.last, last.version >= version { unwritten.removeLast() }
    unwritten.append((node.stateVersion, version))
  }

  mutating func removeAll() { unwritten.removeAll() }

  // MARK: What is known of the partition's data on disk

  mutating func noteState(isOutdated: Bool) { self.isOutdated = isOutdated }

  mutating func noteOrigin(isRestored: Bool) { self.isRestored = isRestored }

  mutating func noteLife(of entry: StoredEntry, _ key: EntryKey, latestEnd: Duration?) {
    restoredTTLs.note(entry, key, latestEnd: latestEnd)
  }

  /// Takes the corrected expiry times of entries that were restored from disk.
  mutating func takeEnds(in replica: PartitionReplica, movedBy difference: Duration) -> [(EntryKey, Duration)] {
    defer { restoredTTLs = RestoredTTLs() }
    return restoredTTLs.ends(in: replica, movedBy: difference)
  }

  mutating func restore(hasGaps: Bool) { (isUnconfirmed, self.hasGaps) = (true, hasGaps) }

  mutating func noteGaps() { hasGaps = true }

  /// Notes that this member's entries of the partition are complete and up to date.
  mutating func confirm() { (isUnconfirmed, hasGaps) = (false, false) }

  mutating func endGaps() { hasGaps = false }

  mutating func drop() {
    confirm()
    restoredTTLs = RestoredTTLs()
  }
}

/// How entries survive restarts: each member with a replica keeps them as records, and confirms a change when it is on
/// disk.
///
/// ```
/// partition, 0        ─▶ state: the version that all replicas have, the history of owners, and what may be missing
/// partition, 1, key   ─▶ entry
/// ```
extension LocalReplica {
  /// The kinds of records, which also tell versions of their formats apart. A release does not start with an unknown
  /// kind, since it would lose those records.
  enum RecordKind: UInt8 { case state, entry }

  private func recordKey(_ kind: RecordKind, _ key: EntryKey = "") -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.writeVarint(UInt64(number))
    bytes.write(kind.rawValue)
    return bytes + Array(key.text.utf8)
  }

  /// Writes an entry to disk as it is now.
  mutating func keep(_ key: EntryKey, in context: inout StoreContext) {
    guard context.isOnDisk else { return }
    let entry = replica.entries[key]
    context.node.keep(entry.map { $0.record(in: context.node) }, under: recordKey(.entry, key))
    if let entry { records.append(entry.version, in: context.node) }
    records.noteWritten(in: context.node)
  }

  /// Writes the partition's state to disk.
  mutating func keepState(in context: inout StoreContext) {
    guard context.isOnDisk else { return }
    records.noteState(isOutdated: false)
    var bytes: [UInt8] = []
    bytes.writeVarint(replica.settled)
    bytes.writeVarint(replica.forgotten)
    replica.lineage.write(to: &bytes)
    bytes.write((records.hasGaps ? 1 : 0) as UInt8)
    if records.hasGaps, let reach = replica.reach { bytes.writeVarint(reach.version) }
    context.node.keep(bytes, under: recordKey(.state))
  }

  mutating func eraseRecords(in context: inout StoreContext) {
    guard context.isOnDisk else { return }
    for key in replica.entries.keys.sorted() { context.node.keep(nil, under: recordKey(.entry, key)) }
    context.node.keep(nil, under: recordKey(.state))
    records.removeAll()
  }

  /// Writes to disk that this replica lacks entries: after a restart, this member may have to go on alone.
  mutating func noteGaps(in context: inout StoreContext) {
    guard !records.hasGaps else { return }
    records.noteGaps()
    keepState(in: &context)
  }

  // MARK: Restoring records from disk

  /// Restores the state that an earlier process has written.
  mutating func restoreState(_ value: inout ByteReader) throws(WireError) {
    let settled = try readEntryVersion(&value)
    let forgotten = try readEntryVersion(&value)
    let lineage = try Lineage(from: &value)
    records.restore(hasGaps: value.remaining > 0 ? try value.readUInt8() == 1 : false)
    let complete = value.remaining > 0 ? try readEntryVersion(&value) : nil
    replica = PartitionReplica(
      settled: settled, forgotten: forgotten, lineage: lineage,
      reach: complete.map { LogPosition(version: $0, isExact: false) })
  }

  /// Takes over an entry from a former partition, since the map of another cluster divides the keys differently.
  mutating func takeOver(
    _ entry: StoredEntry, for key: EntryKey, of former: PartitionReplica, in context: inout StoreContext
  ) {
    if !records.isRestored {
      replica = PartitionReplica(settled: former.settled, forgotten: former.forgotten, lineage: former.lineage)
      keepState(in: &context)
    }
    restore(entry, for: key, in: &context)
    keep(key, in: &context)
  }

  mutating func restore(_ entry: StoredEntry, for key: EntryKey, in context: inout StoreContext) {
    replica.put(entry, for: key)
    records.noteOrigin(isRestored: true)
    noteEnd(of: entry, key, in: &context)
  }
}
