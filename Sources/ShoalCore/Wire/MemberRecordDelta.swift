/// A newer version of a record, sent as its difference from an older one. This takes about a third of the bytes.
///
/// | bytes | field |
/// |---|---|
/// | 16 | NodeID of the subject |
/// | varint | incarnation of the newer version |
/// | varint | the newer incarnation minus the older one, at least 1 |
/// | varint | how many leading bytes of the older body stay |
/// | rest | what follows them in the newer body |
///
/// A member that does not have the older version keeps the change until that version arrives (`EarlyUpdates`).
package struct MemberRecordDelta: ~Escapable {
  package let claim: MembershipUpdate.Claim
  /// The incarnation of the older record that the change builds on.
  package let base: UInt64
  package let kept: UInt64
  package let rest: RawSpan

  @_lifetime(copy bytes)
  package init(from bytes: RawSpan) throws(WireError) {
    var reader = ByteReader(bytes)
    let id = try reader.readNodeID()
    let incarnation = try reader.readVarint()
    let distance = try reader.readVarint()
    guard id != .unknown, distance >= 1, distance <= incarnation else { throw .malformed }
    claim = MembershipUpdate.Claim(id: id, incarnation: incarnation)
    base = incarnation - distance
    kept = try reader.readVarint()
    rest = try reader.readSpan(reader.remaining)
  }

  /// Returns the body of the newer record; nil when the change does not build on `older`.
  package func body(from older: MemberRecord) -> [UInt8]? {
    guard older.id == claim.id, older.incarnation == base, kept <= UInt64(older.body.count) else { return nil }
    var body: [UInt8] = []
    body.reserveCapacity(Int(kept) + rest.byteCount)
    body.append(contentsOf: older.body.prefix(Int(kept)))
    body.write(rest)
    return body
  }

  /// Writes the difference between two versions of a record.
  package static func write(from older: MemberRecord, to newer: MemberRecord, into bytes: inout [UInt8]) {
    var kept = 0
    for (old, new) in zip(older.body, newer.body) {
      guard old == new else { break }
      kept += 1
    }
    bytes.write(newer.id)
    bytes.writeVarint(newer.incarnation)
    bytes.writeVarint(newer.incarnation - older.incarnation)
    bytes.writeVarint(UInt64(kept))
    bytes.append(contentsOf: newer.body.dropFirst(kept))
  }
}

/// A received field: its tag and its undecoded bytes.
package struct ReceivedField: ~Escapable {
  package let tag: UInt8
  package let bytes: RawSpan

  @_lifetime(copy bytes)
  init(tag: UInt8, bytes: RawSpan) {
    self.tag = tag
    self.bytes = bytes
  }
}

extension ByteReader {
  /// Reads the next field, whatever its tag; nil at the end.
  @_lifetime(copy self)
  package mutating func nextField() throws(WireError) -> ReceivedField? {
    guard !isAtEnd else { return nil }
    let tag = try readUInt8()
    let length = try readLength()
    return ReceivedField(tag: tag, bytes: try readSpan(length))
  }
}
