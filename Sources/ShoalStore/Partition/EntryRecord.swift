package import ShoalCore

/// The format of an entry on disk.
///
/// | bytes | field |
/// |---|---|
/// | varint | version |
/// | varint | when it ends by this machine's clock, in milliseconds since 1970 plus 1; 0 for never |
/// | 1 | traits, and 128 where a value follows |
/// | varint + n | the value |
/// | varint | time left when the entry was written, in milliseconds plus 1, in case the clock is wrong; 0 for no end |
///
/// This format must not change. A new format needs a `RecordKind` of its own. Optional bytes can be added at the end.
extension StoredEntry {
  private static let valueFlag: UInt8 = 1 << 7

  /// Encodes the entry for the disk. Its end is stored in wall-clock time, since the node's own clock starts anew with
  /// each process.
  package func record(in context: borrowing ComponentContext) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.writeVarint(version)
    bytes.writeRest(end.map { $0 - context.now + .milliseconds(Int64(clamping: context.wallMilliseconds)) })
    bytes.write(traits.rawValue | (value == nil ? 0 : Self.valueFlag))
    if let value { bytes.writeBlock(value) }
    bytes.writeRest(end.map { max(.zero, $0 - context.now) })
    return bytes
  }

  init(record: inout ByteReader, in context: borrowing ComponentContext) throws(WireError) {
    let version = try readEntryVersion(&record)
    let end = try readRest(&record)
    let flags = try record.readUInt8()
    self.init(
      value: flags & Self.valueFlag == 0 ? nil : try readBlock(&record), version: version,
      end: end.map { $0 - .milliseconds(Int64(clamping: context.wallMilliseconds)) + context.now },
      traits: EntryFlags(rawValue: flags & ~Self.valueFlag))
  }
}
