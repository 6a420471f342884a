import ShoalCore

/// Entries of one partition that have changed since a position, the oldest change first.
package struct StoreChangePage: Sendable, Hashable {
  /// An entry with its key, `STORE/KEY`. Its `end` is the time left until it expires. An entry without a value was
  /// removed.
  package struct Item: Sendable, Hashable {
    package let key: EntryKey
    package let entry: StoredEntry
  }

  /// Approximate size limit of a page, in bytes. Further entries follow on the next page.
  static let byteLimit = 256 << 10

  package var items: [Item] = []
  /// Position among the partition's changes after which the next page starts.
  package var position: StoreChangeCursor
  /// Whether the list starts from the beginning: the reader's position was missing, too old or from another history.
  package var isReset: Bool
  /// Whether this page goes up to the latest change, so that there is no further page for now.
  package var isWhole: Bool
}

/// How far a reader has followed the changes of a partition.
package struct StoreChangeCursor: Sendable, Hashable {
  /// Term of the partition's owner in which the change with the number `version` was made.
  let ownerEpoch: PlacementMap.Version
  /// The reader has seen all changes up to this version.
  package var version: UInt64
  /// Only removals after this version are listed: the reader never saw entries that were removed before the first page.
  package var start: UInt64
}

extension StoreChangeCursor {
  func write(to bytes: inout [UInt8]) {
    ownerEpoch.write(to: &bytes)
    bytes.writeVarint(version)
    bytes.writeVarint(start)
  }

  init(from reader: inout ByteReader) throws(WireError) {
    ownerEpoch = try PlacementMap.Version(from: &reader)
    version = try readEntryVersion(&reader)
    start = try readEntryVersion(&reader)
  }
}

extension StoreChangePage {
  func write(to bytes: inout [UInt8]) {
    position.write(to: &bytes)
    bytes.write((isReset ? 1 : 0) | (isWhole ? 2 : 0) as UInt8)
    bytes.writeVarint(UInt64(items.count))
    for item in items {
      bytes.writeString(item.key.text)
      item.entry.write(to: &bytes)
    }
  }

  init(from reader: inout ByteReader) throws(WireError) {
    position = try StoreChangeCursor(from: &reader)
    let flags = try reader.readUInt8()
    isReset = flags & 1 != 0
    isWhole = flags & 2 != 0
    for _ in 0..<(try reader.readLength()) {
      let key = try readKey(&reader)
      items.append(Item(key: key, entry: try StoredEntry(from: &reader)))
    }
  }
}
