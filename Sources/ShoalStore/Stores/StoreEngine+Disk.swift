package import ShoalCore

/// How the stores keep entries on disk, across all partitions.
extension StoreEngine {
  /// Interval at which a partition's state is written while entries change. After a crash, only changes since the last
  /// write are compared with other copies.
  private static let recordInterval = Duration.seconds(1)

  /// Writes the state of each partition whose state on disk is outdated.
  mutating func keepStates() {
    guard context.isOnDisk, partitions.contains(where: \.local.records.isOutdated) else { return }
    guard context.now >= recordedAt + Self.recordInterval else {
      return context.wake(at: recordedAt + Self.recordInterval)
    }
    recordedAt = context.now
    for number in partitions.indices where partitions[number].local.records.isOutdated {
      partitions[number].local.keepState(in: &context)
    }
  }

  /// Writes the expiry times of all entries again when this machine's clock was changed, since they are stored in
  /// wall-clock time.
  mutating func followClock() {
    guard context.isOnDisk else { return }
    let offset = Duration.milliseconds(Int64(clamping: context.node.wallMilliseconds)) - context.now
    let before = clockOffset ?? offset
    clockOffset = before
    guard offset > before + RestoredTTLs.tolerance || offset + RestoredTTLs.tolerance < before else { return }
    clockOffset = offset
    for number in partitions.indices { partitions[number].local.keepEnds(in: &context) }
  }

  /// Restores the records of earlier processes of this member. A disk without an identity gets one. So does an incomplete
  /// disk, so that the coordinator does not take it for the replica that it was.
  ///
  /// - Parameter records: empty afterwards.
  /// - Returns: false when a record is damaged.
  package mutating func restore(_ records: inout PackedRecords, in node: inout ComponentContext) -> Bool {
    exchange(&node)
    defer { exchange(&node) }
    let isRestored = !records.isEmpty
    var isSound = true
    // Only the entries that some replica may lack are logged, and the log needs them in the order of their versions.
    var unsettled: [(number: Int, key: EntryKey, entry: StoredEntry)] = []
    records.drain { key, record in
      do throws(WireError) {
        guard let (number, key, entry) = try read(record, under: key) else { return }
        guard entry.version <= partitions[number].local.replica.settled else {
          return unsettled.append((number, key, entry))
        }
        at(number) { $0.local.restore(entry, for: key, in: &$1) }
      } catch { isSound = false }
    }
    if disk == 0 || records.isIncomplete {
      (disk, isDiskIncomplete) = (context.node.next() | 1, records.isIncomplete)
      keepIdentity()
    }
    if isRestored {
      context.formerPromisesEnd = context.now + FollowerState.promise
      for number in partitions.indices {
        partitions[number].local.replica.forgetResults(until: context.now + LocalReplica.memoryOfCalls)
      }
    }
    unsettled.sort { $0.entry.version < $1.entry.version }
    for (number, key, entry) in unsettled { at(number) { $0.local.restore(entry, for: key, in: &$1) } }
    return isSound
  }

  mutating func keepIdentity() {
    guard context.isOnDisk else { return }
    let record = DiskIdentity.record(of: disk, isIncomplete: isDiskIncomplete, in: context.node)
    context.node.keep(record, under: DiskIdentity.recordKey)
  }

  /// Restores a record, unless it is an entry. An entry is returned with the number of its partition.
  private mutating func read(
    _ record: [UInt8], under key: [UInt8]
  ) throws(WireError) -> (Int, EntryKey, StoredEntry)? {
    var (name, value) = (ByteReader(key.rawSpan), ByteReader(record.rawSpan))
    guard QuarantinedEntry(recordKey: key, value: record) == nil else { return nil }
    guard key != DiskIdentity.recordKey else {
      (disk, isDiskIncomplete) = try DiskIdentity.read(&value, in: context.node)
      return nil
    }
    let number = try readPartition(&name)
    guard partitions.indices.contains(number), let kind = LocalReplica.RecordKind(rawValue: try name.readUInt8())
    else { throw .malformed }
    guard kind == .entry else {
      try partitions[number].local.restoreState(&value)
      return nil
    }
    let entry = try StoredEntry(record: &value, in: context.node)
    let entryKey = EntryKey(String(decoding: key.suffix(name.remaining), as: UTF8.self))
    if entry.end != nil {
      let rest = try? readRest(&value)
      partitions[number].local.records.noteLife(of: entry, entryKey, latestEnd: rest.map { context.now + $0 })
    }
    return (number, entryKey, entry)
  }
}
