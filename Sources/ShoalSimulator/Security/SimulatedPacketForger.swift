import ShoalCore
import ShoalSecurity

/// Makes forged datagrams, as from an attacker without the cluster's key, or from another cluster with the same key.
/// None of them may change anything at its receiver.
struct SimulatedPacketForger {
  private var random: PRNG

  init(seed: UInt64) { random = PRNG(seed: seed) }

  /// Makes a datagram for `receiver` that pretends to come from `sender`. An attacker knows the sender's salt, since
  /// datagrams carry it unencrypted.
  mutating func make(
    from sender: NodeID, salt: UInt64, for receiver: NodeID, clusterKey: ClusterKey?
  ) -> [UInt8] {
    switch random.below(5) {
    case 0: return randomBytes(random.below(200))
    case 1: return envelope(of: sender, salt: salt, key: clusterKey) + randomBytes(24 + random.below(100))
    case 2:
      return sealed(
        from: sender, salt: salt, for: receiver, key: SimulationEncryptionKeys.foreignKey,
        SimulationEncryptionKeys.clusterID)
    case 3: return relabelled(from: sender, salt: salt, for: receiver, clusterKey: clusterKey)
    default: return sealed(from: sender, salt: salt, for: receiver, key: clusterKey, "another cluster")
    }
  }

  /// Makes the start of a datagram in the right format, without authentic content.
  private mutating func envelope(of sender: NodeID, salt: UInt64, key: ClusterKey?) -> [UInt8] {
    var bytes: [UInt8] = [1 | UInt8(random.below(3)) << 4]
    bytes.write(key?.id.raw ?? 0)
    bytes.write(sender.handle)
    bytes.write(salt)
    bytes.write(random.next() >> UInt64(random.below(64)))
    return bytes
  }

  /// Makes a datagram that is sealed under a foreign key, but has the ID of the cluster's own key.
  private mutating func relabelled(
    from sender: NodeID, salt: UInt64, for receiver: NodeID, clusterKey: ClusterKey?
  ) -> [UInt8] {
    var bytes = sealed(
      from: sender, salt: salt, for: receiver, key: SimulationEncryptionKeys.foreignKey,
      SimulationEncryptionKeys.clusterID)
    var id: [UInt8] = []
    id.write(clusterKey?.id.raw ?? 0)
    if bytes.count > 5 { bytes.replaceSubrange(1..<5, with: id) }
    return bytes
  }

  private mutating func sealed(
    from sender: NodeID, salt: UInt64, for receiver: NodeID, key: ClusterKey?, _ clusterID: String
  ) -> [UInt8] {
    guard let key else { return randomBytes(100) }
    var sealer = SealedDatagram(
      identity: sender, clusterID: clusterID, key: key, salt: salt, random: .seeded(random.next()))
    let plaintext = randomBytes(30 + random.below(60))
    var output = [UInt8](repeating: 0, count: plaintext.count + SealedDatagram.overhead)
    // Seals a few times, so that the counter looks like that of a process that has sent before.
    for _ in 0...random.below(3) {
      _ = unsafe output.withUnsafeMutableBytes { unsafe sealer.seal(plaintext.rawSpan, for: receiver, into: $0) }
    }
    return output
  }

  private mutating func randomBytes(_ count: Int) -> [UInt8] {
    (0..<count).map { _ in UInt8(truncatingIfNeeded: random.next()) }
  }
}
