/// An update about a member as received. Only the kind of update, the member and the incarnation are decoded.
///
/// These three show whether the update is known already, as most of it is. Only a new update is decoded completely.
package struct ReceivedUpdate: ~Escapable {
  package let kind: MemberStatus
  package let claim: MembershipUpdate.Claim
  /// What the update says about the member, still encoded: its record, the evidence against it, or why it has left.
  let rest: RawSpan

  @_lifetime(copy bytes)
  package init(from bytes: RawSpan) throws(WireError) {
    var reader = ByteReader(bytes)
    guard let kind = MemberStatus(rawValue: try reader.readUInt8()) else { throw .malformed }
    let id = try reader.readNodeID()
    guard id != .unknown else { throw .malformed }
    self.kind = kind
    claim = MembershipUpdate.Claim(id: id, incarnation: try reader.readVarint())
    rest = try reader.readSpan(reader.remaining)
  }

  /// Whether this version of Shoal knows the kind of an update. Updates of unknown kinds are skipped, and change
  /// nothing about the member.
  static func isKnown(_ bytes: RawSpan) -> Bool {
    var reader = ByteReader(bytes)
    return (try? reader.readUInt8()).map { MemberStatus(rawValue: $0) != nil } ?? true
  }

  /// Whether the update is a record that `speaker` has sent about itself.
  func isRecord(of speaker: NodeID) -> Bool { kind == .alive && claim.id == speaker }

  /// Decodes the update completely, including the member's record or the evidence against it.
  package func decoded(sharing interner: MemberRecordInterner? = nil) throws(WireError) -> MembershipUpdate {
    var reader = ByteReader(rest)
    switch kind {
    case .alive:
      if let interner { return .alive(try interner.record(claim, body: rest)) }
      return .alive(try MemberRecord(id: claim.id, incarnation: claim.incarnation, body: rest))
    case .suspect: return .suspect(claim, try Evidence(from: &reader))
    case .dead: return .dead(claim, try Evidence(from: &reader))
    case .left:
      return .left(claim, LeaveReason(rawValue: try reader.readUInt8()) ?? .left)
    }
  }
}

extension ReceivedField {
  /// Whether the field is a record that `speaker` has sent about itself.
  func isRecord(of speaker: NodeID) throws(WireError) -> Bool {
    guard tag == FieldTag.update, ReceivedUpdate.isKnown(bytes) else { return false }
    return try ReceivedUpdate(from: bytes).isRecord(of: speaker)
  }
}
