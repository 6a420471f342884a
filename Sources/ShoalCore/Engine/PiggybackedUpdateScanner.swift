/// Lists the members, incarnations and statuses that a datagram or frame has updates about, for measurements. Records
/// are not decoded.
///
/// Reading stops at the first malformed field.
package enum PiggybackedUpdateScanner {
  /// The header of a datagram; nil when it is malformed.
  package static func header(ofDatagram bytes: RawSpan) -> DatagramHeader? {
    var reader = ByteReader(bytes)
    return try? DatagramHeader(from: &reader)
  }

  package static func forEachClaim(inDatagram bytes: RawSpan, _ body: (MembershipUpdate.Claim, MemberStatus) -> Void) {
    var reader = ByteReader(bytes)
    do throws(WireError) {
      let header = try DatagramHeader(from: &reader)
      if header.type == .entries { _ = try AntiEntropyHeader(from: &reader) }
      guard header.type != .digest, !header.type.isBare, !header.type.isCoordination else { return }
      while let (claim, status) = try reader.nextClaim() { body(claim, status) }
    } catch {}
  }

  package static func forEachClaim(inFrame bytes: RawSpan, _ body: (MembershipUpdate.Claim, MemberStatus) -> Void) {
    var reader = ByteReader(bytes)
    do throws(WireError) {
      if case .datagram = try FrameHeader(from: &reader) {
        return forEachClaim(inDatagram: bytes.extracting((bytes.byteCount - reader.remaining)...), body)
      }
      while let (claim, status) = try reader.nextClaim() { body(claim, status) }
    } catch {}
  }
}

extension ByteReader {
  /// Reads which member and incarnation the next update is about, and skips all other fields. Returns nil at the end.
  @_lifetime(self: copy self)
  fileprivate mutating func nextClaim() throws(WireError) -> (MembershipUpdate.Claim, MemberStatus)? {
    while !isAtEnd {
      let tag = try readUInt8()
      let length = try readLength()
      var field = ByteReader(try readSpan(length))
      guard tag == FieldTag.update || tag == FieldTag.change else { continue }
      guard let status = tag == FieldTag.update ? MemberStatus(rawValue: try field.readUInt8()) : .alive else {
        continue
      }
      let id = try field.readNodeID()
      return (MembershipUpdate.Claim(id: id, incarnation: try field.readVarint()), status)
    }
    return nil
  }
}
