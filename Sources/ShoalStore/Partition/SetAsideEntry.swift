import ShoalCore

/// An entry that a member could not reconcile with the other replicas, and that it keeps for an operator.
///
/// It leaves the stores as a record whose key begins with a partition number that cannot exist. The record is written
/// before the entry is deleted.
package struct SetAsideEntry: Sendable, Hashable {
  /// The store's name, a slash, and the entry's key.
  package let key: EntryKey
  package let version: UInt64
  package let value: [UInt8]

  private static let prefix: [UInt8] = {
    var bytes: [UInt8] = []
    bytes.writeVarint(UInt64(PlacementMap.partitionLimit))
    return bytes
  }()

  init(key: EntryKey, _ entry: Entry) { (self.key, version, value) = (key, entry.version, entry.value ?? []) }

  /// Reads a record; nil for the records of entries that are in use.
  package init?(recordKey: [UInt8], value: [UInt8]?) {
    guard recordKey.starts(with: Self.prefix), let value else { return nil }
    var reader = ByteReader(recordKey.rawSpan.extracting(droppingFirst: Self.prefix.count))
    guard let version = try? reader.readVarint(), let key = try? readKey(&reader) else { return nil }
    (self.key, self.version, self.value) = (key, version, value)
  }

  var recordKey: [UInt8] {
    var bytes = Self.prefix
    bytes.writeVarint(version)
    bytes.writeString(key.text)
    return bytes
  }
}
