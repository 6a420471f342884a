import ShoalCore
import ShoalSecurity

/// The keys of a world, and the randomness of its encryption: all from the seed, so that the same seed gives the same
/// bytes.
struct SimulationEncryptionKeys {
  static let clusterID = "simulated"

  let isReal: Bool
  private var random: PRNG
  /// The cluster keys that every node accepts, by generation: 0 is the first key, and each later key has the next
  /// number.
  private(set) var accepted = 0..<1

  init(_ sealing: World.Sealing, seed: UInt64) {
    random = PRNG(seed: seed)
    isReal = sealing == .real
  }

  /// Makes the encryption state of one process; nil where encryption is only simulated.
  mutating func makeSealed(_ identity: NodeID, salt: UInt64) -> SealedDatagram? {
    guard isReal, let keyring = keyring(sealingWith: accepted.lowerBound) else { return nil }
    return SealedDatagram(
      identity: identity, clusterID: Self.clusterID, keyring: keyring, salt: salt, random: .seeded(random.next()))
  }

  /// Draws the 32 secret bytes of a handshake.
  mutating func drawSecret() -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(32)
    for _ in 0..<4 { bytes.write(random.next()) }
    return bytes
  }

  // MARK: Keys

  /// The cluster key of a generation; nil where encryption is only simulated.
  func key(_ generation: Int) -> ClusterKey? { isReal ? Self.clusterKeys[generation % Self.clusterKeys.count] : nil }

  /// The cluster key that has been accepted for longest.
  var oldestKey: ClusterKey? { key(accepted.lowerBound) }

  /// A keyring with all accepted keys. It encrypts with the key of `generation`.
  func keyring(sealingWith generation: Int) -> Keyring? {
    let others = accepted.filter { $0 != generation }
    return try? Keyring(([generation] + others).compactMap { key($0) })
  }

  /// Accepts one more cluster key, and returns its generation; nil when the maximum of four is accepted already.
  mutating func addKey() -> Int? {
    guard accepted.count < Self.clusterKeys.count else { return nil }
    accepted = accepted.lowerBound..<accepted.upperBound + 1
    return accepted.upperBound - 1
  }

  /// Removes the cluster keys older than a generation. The latest key always stays.
  mutating func removeKeys(before generation: Int) {
    accepted = max(accepted.lowerBound, min(generation, accepted.upperBound - 1))..<accepted.upperBound
  }

  /// The keys that a world uses in turn. The fifth generation has the first one's key again.
  private static let clusterKeys = [0x51, 0x53, 0x54, 0x55].map { key(filledWith: $0) }
  /// A key that the cluster does not hold.
  static let foreignKey = key(filledWith: 0x52)

  private static func key(filledWith byte: UInt8) -> ClusterKey {
    do {
      return try ClusterKey(bytes: [UInt8](repeating: byte, count: 32))
    } catch {
      preconditionFailure("a world with real sealing needs locked memory: \(error)")
    }
  }
}
