import ShoalCore

/// The time that an entry has left at one member. Another member with this entry finds out from it by how much the two
/// members' clocks differ.
struct TTLClockSkewSample {
  let key: EntryKey
  let version: UInt64
  /// Time left; negative after the entry's end. Messages carry zero instead, which does not tell when the entry ended.
  let rest: Duration
}

extension TTLClockSkewSample {
  func write(to bytes: inout [UInt8]) {
    bytes.writeString(key.text)
    bytes.writeVarint(version)
    bytes.writeRest(max(.zero, rest))
  }

  init(from reader: inout ByteReader) throws(WireError) {
    key = try readKey(&reader)
    version = try readEntryVersion(&reader)
    rest = try readRest(&reader) ?? .zero
  }
}
