package import ShoalCore

/// How the stores keep entries on disk, across all partitions.
extension KeyValueStoreEngine {
  /// Interval at which a partition's state is written while entries change. After a crash, only changes since the last
  /// write are compared with other copies.
  private static let recordInterval = Duration.seconds(1)

  /// Writes the state of each partition whose state on disk is outdated.
  mutating func keepStates() {
    guard context.isOnDisk, partitions.contains(where: \.records.isOutdated) else { return }
    guard context.now >= recordedAt + Self.recordInterval else {
      return context.wake(at: recordedAt + Self.recordInterval)
    }
    recordedAt = context.now
    for number in partitions.indices where partitions[number].records.isOutdated {
      partitions[number].keepState(in: &context)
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
    for number in partitions.indices { partitions[number].keepEnds(in: &context) }
  }

  /// Restores the records of earlier processes of this member. A disk without an identity gets one.
  ///
  /// - Parameter records: empty afterwards. Each record's memory is reused for its entry, so that no value is in memory
  ///   twice.
  /// - Returns: false when a record is damaged.
  package mutating func restore(
    _ records: inout [(key: [UInt8], value: [UInt8])], in node: inout ComponentContext
  ) -> Bool {
    exchange(&node)
    defer { exchange(&node) }
    let isRestored = !records.isEmpty
    var isSound = true
    var entries: [(number: Int, key: EntryKey, entry: StoredKeyValueEntry)] = []
    while let key = records.last?.key {
      var record = records.removeLast().value
      var valueEnd: Int?
      do throws(WireError) {
        var (name, value) = (ByteReader(key.rawSpan), ByteReader(record.rawSpan))
        guard QuarantinedEntry(recordKey: key, value: record) == nil else { continue }
        guard key != DiskIdentity.recordKey else {
          disk = try DiskIdentity.read(&value, in: context.node)
          continue
        }
        let number = try readPartition(&name)
        guard partitions.indices.contains(number), let kind = LocalPartition.RecordKind(rawValue: try name.readUInt8())
        else {
          throw .malformed
        }
        switch kind {
        case .state: try partitions[number].restoreState(&value)
        case .entry:
          let start = key.count - name.remaining
          let entry = try StoredKeyValueEntry(record: &value, in: context.node)
          valueEnd = record.count - value.remaining
          let name = EntryKey(String(decoding: key[start...], as: UTF8.self))
          entries.append((number, name, entry))
          if entry.end != nil {
            let rest = value.remaining > 0 ? try readRest(&value) : nil
            partitions[number].records.noteLife(of: entry, name, latestEnd: rest.map { context.now + $0 })
          }
        }
      } catch { isSound = false }
      if let valueEnd { entries[entries.count - 1].entry.takeOver(&record, upTo: valueEnd) }
    }
    if disk == 0 {
      disk = context.node.next() | 1
      if context.isOnDisk {
        context.node.keep(DiskIdentity.record(of: disk, in: context.node), under: DiskIdentity.recordKey)
      }
    }
    if isRestored {
      for number in partitions.indices {
        partitions[number].replica.forgetResults(until: context.now + LocalPartition.memoryOfCalls)
      }
    }
    for (number, key, entry) in entries.sorted(by: { $0.entry.version < $1.entry.version }) {
      at(number) { $0.restore(entry, for: key, in: &$1) }
    }
    return isSound
  }
}
