import ShoalCore

/// An entry that a member could not reconcile with the other replicas, and that it keeps for an operator.
///
/// It leaves the stores as a record whose key begins with a partition number that cannot exist. The record is written
/// before the entry is deleted.
package struct QuarantinedEntry: Sendable, Hashable {
  /// The store's name, a slash, and the entry's key.
  package let key: EntryKey
  package let version: UInt64
  package let value: [UInt8]
  /// When the entry expires or is due, as the time since 1970; nil for never.
  package let end: Duration?
  /// Whether the entry is due at its end, and does not expire.
  package let isDue: Bool
  /// Whether the entry may be a write that was still under way when this member stopped.
  package let isDoubtful: Bool

  private static let prefix: [UInt8] = {
    var bytes: [UInt8] = []
    bytes.writeVarint(UInt64(PlacementMap.partitionLimit))
    return bytes
  }()

  init(key: EntryKey, _ entry: StoredEntry, isDoubtful: Bool, in context: borrowing ComponentContext) {
    (self.key, version, value, self.isDoubtful) = (key, entry.version, entry.value ?? [], isDoubtful)
    let offset = Duration.milliseconds(Int64(clamping: context.wallMilliseconds)) - context.now
    (end, isDue) = (entry.end.map { max(.zero, $0 + offset) }, entry.traits.contains(.wakesOwner))
  }

  /// Reads a record; nil for the records of entries that are in use.
  package init?(recordKey: [UInt8], value: [UInt8]?) {
    guard recordKey.starts(with: Self.prefix), let value else { return nil }
    var reader = ByteReader(recordKey.rawSpan.extracting(droppingFirst: Self.prefix.count))
    guard let version = try? reader.readVarint(), let key = try? readKey(&reader) else { return nil }
    (self.key, self.version, self.value) = (key, version, value)
    end = try? readRest(&reader)
    isDue = (try? reader.readUInt8()) == 1
    isDoubtful = reader.remaining > 0
  }

  var recordKey: [UInt8] {
    var bytes = Self.prefix
    bytes.writeVarint(version)
    bytes.writeString(key.text)
    bytes.writeRest(end)
    bytes.write(isDue ? 1 : 0 as UInt8)
    if isDoubtful { bytes.write(1 as UInt8) }
    return bytes
  }
}
