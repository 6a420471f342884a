/// Compares members with updates in their encoded form, and encodes them.
extension MemberTable {
  /// Whether encoded evidence names only accusers, witnesses and paths that are already known. False when it is
  /// malformed, so that the decoder reads it and reports the error.
  func knowsEvidence(_ bytes: RawSpan, at index: SlotIndex) -> Bool {
    guard let held = evidence(index) else { return false }
    var reader = ByteReader(bytes)
    do throws(WireError) {
      let accuser = try reader.readNodeID()
      let paths = Evidence.Paths(rawValue: try reader.readUInt8())
      guard held.names(accuser), held.paths.isSuperset(of: paths) else { return false }
      for _ in 0..<(try reader.readUInt8()) {
        guard held.names(try reader.readNodeID()) else { return false }
      }
      return true
    } catch { return false }
  }

  /// Writes the present status of a member in the form in which it is sent to others, without copying its record.
  func writeUpdate(about index: SlotIndex, to bytes: inout [UInt8]) {
    guard isOccupied(index) else { return }
    let record = record(index)
    let claim = MembershipUpdate.Claim(id: record.id, incarnation: incarnation(index))
    switch status(index) {
    case .alive: record.write(to: &bytes)
    case .suspect:
      MembershipUpdate.suspect(claim, evidence(index) ?? Evidence(accuser: record.id, paths: [])).write(to: &bytes)
    case .dead:
      MembershipUpdate.dead(claim, evidence(index) ?? Evidence(accuser: record.id, paths: [])).write(to: &bytes)
    case .left: MembershipUpdate.left(claim, leaveReason(index) ?? .left).write(to: &bytes)
    }
  }
}
