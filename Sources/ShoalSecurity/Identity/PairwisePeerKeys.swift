import CSodium
package import ShoalCore

/// The secrets that one member shares with each of its peers, and from which the keys of their datagrams are derived.
///
/// Both sides compute a secret from their process keys (X25519), without a handshake. A peer's process key comes from
/// its record, and is verified when the two first talk. A sender that the receiver may not know yet first sends an
/// introduction with its credential.
package final class PairwisePeerKeys {
  /// A verified peer, and the secret that this member shares with it.
  package struct Pair {
    let id: NodeID
    let secret: WipedBytes
    /// The last second of the peer's certificate, since 1970.
    fileprivate let validUntil: UInt64
  }

  /// The most peers that are remembered only because of their introductions. Beyond it, the oldest is forgotten.
  package static let unknownPeerLimit = 1_024
  /// The most introductions that are verified per second. Further ones are dropped, and their senders try again.
  private static let introductionsPerSecond: UInt64 = 500
  /// The first byte of a relayed datagram that is encrypted for its receiver. No type of datagram has this number.
  private static let relayedMark: UInt8 = 0xFF
  private static let nonceBytes = 24

  package private(set) var trust: NodeTrustConfiguration
  /// Members by their handles, the first halves of their NodeIDs.
  private var pairs: [UInt64: Pair] = [:]
  /// Members whose credentials were refused in the second `refusedAt`, so that a flood of packets causes one check.
  private var refused: Set<UInt64> = []
  private var refusedAt: UInt64 = 0
  private var unknownPeers = Fifo<UInt64>()
  private var introductions = TokenBucket(perSecond: introductionsPerSecond, burst: introductionsPerSecond)

  package init(_ trust: NodeTrustConfiguration) { self.trust = trust }

  /// Checks all peers again by another trust, each when it is needed next.
  package func use(_ trust: NodeTrustConfiguration) { (self.trust, pairs, refused) = (trust, [:], []) }

  func forget(_ id: NodeID) { pairs[id.handle] = nil }

  /// Returns what this member shares with a peer; nil when the peer is unknown, or has no valid credential.
  ///
  /// - Parameter record: finds a member's record by its handle.
  func pair(_ handle: UInt64, now: Now, record: (UInt64) -> MemberRecord?) -> Pair? {
    // Peers may still know an earlier certificate of this member, with a later end.
    guard !trust.hasExpired(at: now) else { return nil }
    if let pair = pairs[handle], now.wallSeconds <= pair.validUntil { return pair }
    if refusedAt != now.wallSeconds { (refused, refusedAt) = ([], now.wallSeconds) }
    guard !refused.contains(handle), let record = record(handle) else { return nil }
    pairs[handle] = Credential(of: record, clusterID: trust.clusterID).flatMap { verified($0, now: now) }
    if pairs[handle] == nil { refused.insert(handle) }
    return pairs[handle]
  }

  /// Takes the credential from an introduction. Returns its sender; nil when the credential is refused.
  func introduced(_ bytes: RawSpan, handle: UInt64, now: Now) -> NodeID? {
    if let pair = pairs[handle], now.wallSeconds <= pair.validUntil { return pair.id }
    var reader = ByteReader(bytes)
    guard introductions.take(at: now.monotonic),
      let credential = try? Credential(from: &reader, clusterID: trust.clusterID), credential.nodeID.handle == handle,
      let pair = verified(credential, now: now)
    else { return nil }
    if unknownPeers.count >= Self.unknownPeerLimit, let oldest = unknownPeers.popFirst() { pairs[oldest] = nil }
    unknownPeers.append(handle)
    pairs[handle] = pair
    return pair.id
  }

  /// Whether a datagram holds this member's record, which its receiver may not have yet.
  package func needsIntroduction(_ plaintext: RawSpan) -> Bool {
    let key = trust.own.processKey
    return unsafe plaintext.withUnsafeBytes { bytes in
      guard bytes.count >= key.count else { return false }
      return (0...bytes.count - key.count).contains { start in
        unsafe bytes[start] == key[0] && bytes[start..<start + key.count].elementsEqual(key)
      }
    }
  }

  private func verified(_ credential: Credential, now: Now) -> Pair? {
    guard credential.certificate.role == .member, trust.problem(with: credential, now: now) == nil,
      var shared = trust.processKeys.shared(with: credential.processKey)
    else { return nil }
    // The secret is hashed with both public keys, as libsodium's key exchange does.
    var input =
      shared + [trust.own.processKey, credential.processKey].sorted { $0.lexicographicallyPrecedes($1) }.joined()
    defer {
      Sodium.wipe(&shared)
      Sodium.wipe(&input)
    }
    return Pair(
      id: credential.nodeID, secret: WipedBytes(Blake2b.hash(input, personal: "shoal pair")),
      validUntil: credential.certificate.validity.upperBound)
  }
}

/// While identities are only accepted, every record is accepted, and relayed datagrams are sent as they are.
extension PairwisePeerKeys: MemberAuthenticator {
  package var isRequired: Bool { trust.policy.isRequired }

  package func accepts(_ record: MemberRecord) -> Bool {
    !trust.policy.isRequired || Credential.belongs(to: record)
  }

  package func seal(relayed datagram: [UInt8], for receiver: MemberRecord, now: Now) -> [UInt8]? {
    guard trust.policy.isRequired else { return datagram }
    guard let key = relayKey(for: receiver, sender: trust.own.nodeID, now: now) else { return nil }
    let nonce = Sodium.randomBytes(Self.nonceBytes)
    var sealed = [UInt8](repeating: 0, count: datagram.count + DatagramEnvelope.tagBytes)
    _ = unsafe crypto_aead_xchacha20poly1305_ietf_encrypt(
      &sealed, nil, datagram, UInt64(datagram.count), nil, 0, nil, nonce, key.bytes)
    return [Self.relayedMark] + nonce + sealed
  }

  package func open(relayed bytes: [UInt8], from sender: MemberRecord, now: Now) -> [UInt8]? {
    guard bytes.first == Self.relayedMark else { return trust.policy.isRequired ? nil : bytes }
    let (nonce, sealed) = (
      Array(bytes.dropFirst().prefix(Self.nonceBytes)), Array(bytes.dropFirst(1 + Self.nonceBytes))
    )
    guard sealed.count > DatagramEnvelope.tagBytes, let key = relayKey(for: sender, sender: sender.id, now: now) else {
      return nil
    }
    var datagram = [UInt8](repeating: 0, count: sealed.count - DatagramEnvelope.tagBytes)
    let result = unsafe crypto_aead_xchacha20poly1305_ietf_decrypt(
      &datagram, nil, nil, sealed, UInt64(sealed.count), nil, 0, nonce, key.bytes)
    return result == 0 ? datagram : nil
  }

  /// Returns the key for relayed datagrams in one direction, so that a helper cannot return a datagram to its sender.
  private func relayKey(for peer: MemberRecord, sender: NodeID, now: Now) -> WipedBytes? {
    guard let pair = pair(peer.id.handle, now: now, record: { _ in peer }) else { return nil }
    var direction = Array("shoal relayed".utf8)
    direction.write(sender)
    return WipedBytes(HMAC.sha256(key: pair.secret.bytes, [direction]))
  }
}
