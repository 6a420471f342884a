/// The part of a member's record that tells its settings for elections. Members with the defaults have none.
///
/// | bytes | field |
/// |---|---|
/// | 1 | flags: 1 server · 2 worker · 4 state file · 8 eligible · 16 the quorum names its voters · 32 leaves for good |
/// | 1 | number of voters; 0 without the quorum setting |
/// | 2 | length of the lease in milliseconds |
///
/// Bytes behind these are fields of later versions and are skipped.
struct ElectionProfile: Equatable, Sendable {
  var role: QuorumRole?
  var hasStateFile = false
  /// Whether the settings let the member coordinate. Its flag `notEligible` may be set nevertheless.
  var isEligible = true
  var namesVoters = false
  var leavesForGood = false
  var quorumSize = 0
  var leaseTime: Nanoseconds = 0

  var bytes: [UInt8] {
    let flags = [role == .server, role == .worker, hasStateFile, isEligible, namesVoters, leavesForGood]
    var bytes = [flags.reversed().reduce(UInt8(0)) { $0 << 1 | ($1 ? 1 : 0) }, UInt8(clamping: quorumSize)]
    bytes.write(UInt16(clamping: leaseTime / .milliseconds(1)))
    return bytes
  }
}

extension ElectionProfile {
  init(from reader: inout ByteReader) throws(WireError) {
    let flags = try reader.readUInt8()
    role = flags & 2 != 0 ? .worker : flags & 1 != 0 ? .server : nil
    (hasStateFile, isEligible, namesVoters) = (flags & 4 != 0, flags & 8 != 0, flags & 16 != 0)
    leavesForGood = flags & 32 != 0
    quorumSize = Int(try reader.readUInt8())
    guard quorumSize <= VoterSet.sizeLimit else { throw .malformed }
    leaseTime = .milliseconds(UInt64(try reader.readUInt16()))
  }
}

extension MemberRecord {
  /// Whether the member was started with a quorum; nil if its record does not tell.
  package var hasQuorumSetting: Bool? {
    guard rules != 0 else { return false }
    if let profile { return profile.quorumSize > 0 }
    // Earlier releases have a UID or voters in their records only with that setting.
    return predatesRoles && (cluster != nil || reign?.seats != nil) ? true : nil
  }

  /// Whether the member's settings let it vote, but not coordinate.
  package var isTieBreaker: Bool { profile.map { $0.quorumSize > 0 && !$0.isEligible } ?? false }

  /// Whether the member has declared that it never returns after a graceful leave.
  var leavesForGood: Bool { profile?.leavesForGood ?? false }

  /// Whether both members have the same policy, quorum and lease, and do not differ in their settings of placement.
  func hasSettings(of other: MemberRecord) -> Bool { rules == other.rules && !differsInPlacement(from: other) }

  /// Whether both members tell their settings of placement, and these differ.
  func differsInPlacement(from other: MemberRecord) -> Bool {
    guard let own = placementSettings, let theirs = other.placementSettings else { return false }
    return own != theirs
  }
}
