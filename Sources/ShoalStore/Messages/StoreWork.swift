package import ShoalCore

/// Updates of one entry that the application is to carry out, in this order.
package struct EntryUpdateBatch: Sendable {
  /// Identifies these updates when their result is returned.
  package let ticket: UInt64
  /// The member that owns the entry.
  package let member: NodeID
  /// The entry's key with its store, as `STORE/KEY`.
  package let key: EntryKey
  /// The entry's present value; nil when there is no entry.
  package let value: [UInt8]?
  package let timeLeft: Duration?
  package let updates: [StoreReadModifyWrite]
}

/// The result of the application's updates of an entry.
package struct EntryUpdateResult: Sendable {
  /// The new value; nil removes the entry.
  package let value: [UInt8]?
  package let life: Duration?
  /// What each update has returned; nil for an update that could not be carried out.
  package let replies: [[UInt8]?]
  /// Whether an update has changed the entry, even if a later one has changed it back.
  package let isChanged: Bool

  package init(value: [UInt8]?, life: Duration?, replies: [[UInt8]?], isChanged: Bool) {
    self.value = value
    self.life = life
    self.replies = replies
    self.isChanged = isChanged
  }
}

/// A change from another side of a split, as the application's conflict rule gets it.
package struct SplitBrainChange {
  package let value: [UInt8]?
  /// Whether this change from the other side of a split is later than this side's own change of the entry.
  package let isLater: Bool
  /// Time left of the entry; nil when it does not expire.
  package let life: Duration?

  init(value: [UInt8]?, isLater: Bool, life: Duration?) {
    self.value = value
    self.isLater = isLater
    self.life = life
  }

  package init(_ bytes: [UInt8]) throws {
    var reader = ByteReader(bytes.rawSpan)
    let flags = try reader.readUInt8()
    isLater = flags & 1 != 0
    life = try readRest(&reader)
    value = flags & 2 == 0 ? nil : try readBlock(&reader)
  }

  var bytes: [UInt8] {
    var bytes: [UInt8] = [(isLater ? 1 : 0) | (value == nil ? 0 : 2)]
    bytes.writeRest(life)
    if let value { bytes.writeBlock(value) }
    return bytes
  }
}

/// The result of merging this member's changes after a split.
package struct SplitBrainMergeReport: Sendable {
  package var entries = 0
  /// Number of entries that both sides of the split had changed.
  package var conflicts = 0
  /// Number of changes that were lost because owners had reached their memory limit.
  package var refused = 0
}
