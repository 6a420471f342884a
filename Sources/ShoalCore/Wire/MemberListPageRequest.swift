/// Asks a member for a page of its list of members. The answer has no page if the list still has the fingerprint (hash)
/// that the asker names.
///
/// | bytes | field |
/// |---|---|
/// | 4 | cursor: 0 first, then what the last page said |
/// | 8 | the fingerprint of the view that the asker has; 0 for none |
/// | varint, optional | the position that this member has named last; it then answers with the changes since |
package struct MemberListPageRequest: Equatable, Sendable, BitwiseCopyable {
  package var cursor: UInt32
  package var fingerprint: UInt64
  /// Nil without a list from this member.
  package var position: UInt64?

  package init(cursor: UInt32, fingerprint: UInt64, position: UInt64? = nil) {
    self.position = position
    self.cursor = cursor
    self.fingerprint = fingerprint
  }

  package init(from reader: inout ByteReader) throws(WireError) {
    cursor = try reader.readUInt32()
    fingerprint = try reader.readUInt64()
    position = reader.isAtEnd ? nil : try reader.readVarint()
  }

  package var bytes: [UInt8] {
    var bytes: [UInt8] = []
    bytes.write(cursor)
    bytes.write(fingerprint)
    if let position { bytes.writeVarint(position) }
    return bytes
  }
}
