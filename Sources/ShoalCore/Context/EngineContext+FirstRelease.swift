/// Recognizes members that still run Shoal 0.1, during a rolling update. They have another way to compute the hash of
/// the data that decides which member coordinates.
extension EngineContext {
  /// The hash of all data that decides which member coordinates, as members with Shoal 0.1 compute it.
  var firstCoordinationFingerprint: UInt64 {
    StableHash.combine(members.table.coordination.firstFingerprint.value, settings.firstCoordinationRules)
  }

  /// Whether the sender of a datagram runs Shoal 0.1: its member list equals this member's, but it hashes the data that
  /// decides the coordinator as Shoal 0.1 does.
  func isOfFirstRelease(_ header: DatagramHeader) -> Bool {
    header.coordinationFingerprint != UInt32(truncatingIfNeeded: members.coordinationFingerprint)
      && header.fingerprint == members.fingerprint
      && header.coordinationFingerprint == UInt32(truncatingIfNeeded: firstCoordinationFingerprint)
  }
}
