import ShoalCore

// Fields that several store messages share.

extension StoredEntry {
  private static let hasValue: UInt8 = 1 << 7

  func write(to bytes: inout [UInt8]) {
    bytes.writeVarint(version)
    bytes.writeRest(end)
    bytes.write(traits.rawValue | (value == nil ? 0 : Self.hasValue))
    if let value { bytes.writeBlock(value) }
  }

  init(from reader: inout ByteReader) throws(WireError) {
    version = try readEntryVersion(&reader)
    end = try readRest(&reader)
    let flags = try reader.readUInt8()
    traits = EntryFlags(rawValue: flags & ~Self.hasValue)
    value = flags & Self.hasValue == 0 ? nil : try readBlock(&reader)
  }

  /// The entry as it is sent to another member: its end becomes the time left.
  func leaving(at now: Duration) -> StoredEntry {
    var entry = self
    entry.end = end.map { max(.zero, $0 - now) }
    return entry
  }

  /// The entry as it arrives from another member: the time left becomes its end on this member's clock.
  func arriving(at now: Duration) -> StoredEntry {
    var entry = self
    entry.end = end.map { now + $0 }
    return entry
  }
}

extension [UInt8] {
  mutating func writeBlock(_ block: [UInt8]) {
    writeVarint(UInt64(block.count))
    append(contentsOf: block)
  }

  /// Writes a duration as milliseconds plus 1, rounded up so that no entry ends too early; 0 for nil.
  mutating func writeRest(_ rest: Duration?) {
    writeVarint(rest.map { Nanoseconds($0 + .nanoseconds(999_999)) / .milliseconds(1) + 1 } ?? 0)
  }
}

func readPartition(_ reader: inout ByteReader) throws(WireError) -> Int {
  let partition = try reader.readVarint()
  guard partition < PlacementMap.partitionLimit else { throw .malformed }
  return Int(partition)
}

/// Reads the version of an entry. Versions from 2^62 on are refused, so that higher ones can still be assigned.
func readEntryVersion(_ reader: inout ByteReader) throws(WireError) -> UInt64 {
  let version = try reader.readVarint()
  guard version < 1 << 62 else { throw .malformed }
  return version
}

func readBlock(_ reader: inout ByteReader) throws(WireError) -> [UInt8] {
  var block: [UInt8] = []
  block.write(try reader.readSpan(try reader.readLength()))
  return block
}

func readKey(_ reader: inout ByteReader) throws(WireError) -> EntryKey {
  EntryKey(try reader.readString(limit: StoreMessage.keyLimit))
}

func readRest(_ reader: inout ByteReader) throws(WireError) -> Duration? {
  let rest = try reader.readVarint()
  guard rest < 1 << 48 else { throw .malformed }
  return rest == 0 ? nil : .milliseconds(Int64(rest - 1))
}
