import ShoalCore

/// The handshake of a stream between two processes with identities: Noise_XXpsk3, and two messages after it.
///
/// ```
/// initiator ── e ─────────────────────────────────────────────────────────────▶ responder
/// initiator ◀─ e, ee, s, es ─────────────────────────────────────────────────── responder
/// initiator ── s, se, psk {credential, expected NodeID, versions} ────────────▶ responder
/// initiator ◀─ {credential, versions, verdict, policy and keys if they differ} ─ responder
/// initiator ── {verdict, policy and keys if they differ} ─────────────────────▶ responder
/// ```
/// The static keys are the process keys, and the pre-shared key is the cluster key. So no certificate is shown to a
/// process without the cluster key. A side sends its policy and its keys only after it has accepted the other side.
package struct MutualAuthHandshake: ~Copyable {
  /// What the handshake has shown about the other side.
  package struct Result: Sendable {
    /// The other side's credential; nil until it is verified.
    package fileprivate(set) var peer: Credential?
    /// The other side's policy, if that side is a member and its policy differs.
    package fileprivate(set) var policy: TrustPolicy?
    /// The other side's keys, if that side is a member and its keys were changed later.
    package fileprivate(set) var laterKeyring: Keyring?
    /// Why one side has refused the other's certificate.
    package fileprivate(set) var problem: IdentityProblem?
    /// Whether a verified member has refused this process.
    package fileprivate(set) var isRefused = false
    /// Whether a verified member has refused this process for a ban that this process does not know as lifted.
    package fileprivate(set) var isBanned = false
  }

  /// What to do after a message of the other side.
  enum Step {
    case send([UInt8])
    /// The stream is open, after this last message.
    case open([UInt8]?)
    /// The stream has failed, after this last message.
    case fail(StreamFailure, [UInt8]?)
  }

  private enum Awaited { case first, second, third, answer, confirmation }

  /// The verdict of a responder that is not the process that the initiator has expected.
  private static let wrongPeer: UInt8 = 0xFF

  private let trust: NodeTrustConfiguration
  private let keyring: Keyring
  private let expected: NodeID
  private let now: Now
  private var noise: NoiseHandshake
  private var awaited: Awaited
  private var sending: NoiseCipher?
  private var receiving: NoiseCipher?
  private let function: NoiseCipher.Function
  private(set) var result = Result()
  private var peerDigest: [UInt8] = []
  private var peerKeyVersion: UInt64 = 0

  init(
    _ role: NoiseHandshake.Role, _ function: NoiseCipher.Function, prologue: [UInt8], key: ClusterKey, keyring: Keyring,
    trust: NodeTrustConfiguration, expecting expected: NodeID, now: Now
  ) {
    (self.trust, self.keyring, self.expected, self.now, self.function) = (trust, keyring, expected, now, function)
    noise = NoiseHandshake(
      role: role, function, prologue: prologue, preSharedKey: key.secret.copy.bytes, staticKeys: trust.processKeys)
    awaited = role == .initiator ? .second : .first
  }

  /// Longest next message, in bytes. Only a process with the cluster key gets as far as the long ones.
  var messageLimit: Int { awaited == .answer || awaited == .confirmation ? Int(UInt16.max) : 512 }
  /// Whether the next message is the first, which a responder answers with a status byte.
  var awaitsFirst: Bool { awaited == .first }

  mutating func writeFirst() -> [UInt8] { noise.writeFirst(payload: []) }

  /// Hands over the ciphers for frames, once the stream is open.
  mutating func takeCiphers(sending: inout NoiseCipher?, receiving: inout NoiseCipher?) {
    swap(&sending, &self.sending)
    swap(&receiving, &self.receiving)
  }

  mutating func take(_ message: [UInt8]) -> Step {
    do throws(WireError) {
      switch awaited {
      case .first:
        guard noise.readFirst(message) != nil, let second = noise.writeSecond(payload: []) else { throw .malformed }
        awaited = .third
        return .send(second)
      case .second:
        // The cluster ID is part of the prologue, so this is the first message that a wrong one spoils.
        guard noise.readSecond(message) != nil else { return .fail(.wrongCluster, nil) }
        var payload = introduction
        payload.write(expected)
        guard let third = noise.writeThird(payload: payload) else { throw .malformed }
        split(then: .answer)
        return .send(third)
      case .third:
        guard let payload = noise.readThird(message) else { throw .malformed }
        split(then: .confirmation)
        return try takeThird(payload)
      case .answer, .confirmation:
        guard let payload = receiving?.decrypt(message, associated: []).map(WipedBytes.init) else { throw .malformed }
        return awaited == .answer ? try takeAnswer(payload.bytes) : try takeConfirmation(payload.bytes)
      }
    } catch { return .fail(.reset, nil) }
  }

  // MARK: The last three messages

  private mutating func takeThird(_ payload: [UInt8]) throws(WireError) -> Step {
    var reader = ByteReader(payload.rawSpan)
    let (peer, wanted) = (try takeIntroduction(&reader), try reader.readNodeID())
    guard wanted == .unknown || wanted == trust.own.nodeID else {
      return .fail(.wrongPeer, seal(introduction + verdict(Self.wrongPeer)))
    }
    if let problem = trust.problem(with: peer, now: now) { return refuse(peer, for: problem, after: introduction) }
    result.peer = peer
    return .send(seal(introduction + verdict(0) + news))
  }

  private mutating func takeAnswer(_ payload: [UInt8]) throws(WireError) -> Step {
    var reader = ByteReader(payload.rawSpan)
    let peer = try takeIntroduction(&reader)
    guard expected == .unknown || expected == peer.nodeID else { return .fail(.wrongPeer, nil) }
    let problem = trust.problem(with: peer, now: now) ?? (peer.certificate.role == .member ? nil : .notMember)
    if problem == nil { result.peer = peer }
    if let refusal = try takeVerdict(&reader, of: peer), problem?.isBan != true { return .fail(refusal, nil) }
    if let problem { return refuse(peer, for: problem, after: []) }
    try takeKeyUpdate(&reader)
    return .open(seal(verdict(0) + news))
  }

  private mutating func takeConfirmation(_ payload: [UInt8]) throws(WireError) -> Step {
    guard let peer = result.peer else { throw .malformed }
    var reader = ByteReader(payload.rawSpan)
    if let refusal = try takeVerdict(&reader, of: peer) { return .fail(refusal, nil) }
    if peer.certificate.role == .member { try takeKeyUpdate(&reader) }
    return .open(nil)
  }

  private mutating func split(then next: Awaited) {
    let keys = noise.split()
    sending = NoiseCipher(function, key: keys.sending)
    receiving = NoiseCipher(function, key: keys.receiving)
    awaited = next
  }

  private mutating func seal(_ payload: consuming [UInt8]) -> [UInt8] {
    defer { Sodium.wipe(&payload) }
    return sending?.encrypt(payload, associated: []) ?? []
  }

  // MARK: Parts of the messages

  /// This side's credential, the digest of its policy, and the version of its keys.
  private var introduction: [UInt8] {
    var bytes: [UInt8] = []
    trust.own.write(to: &bytes)
    bytes += trust.policy.digest
    bytes.write(keyring.version)
    return bytes
  }

  /// Returns the other side's credential, which is not verified yet. Its process key has taken part in the handshake.
  private mutating func takeIntroduction(_ reader: inout ByteReader) throws(WireError) -> Credential {
    let peer = try Credential(from: &reader, clusterID: trust.clusterID)
    guard peer.processKey == noise.peerStatic else { throw .malformed }
    (peerDigest, peerKeyVersion) = (try reader.readBytes(trust.policy.digest.count), try reader.readUInt64())
    return peer
  }

  /// An `IdentityProblem`, or 0 for none; this side's clock, which an error about validity names; and the kind and
  /// version of a ban.
  private func verdict(_ code: UInt8, ban: BanEntry? = nil) -> [UInt8] {
    var bytes = [code, ban?.isSigned == true ? 1 : 0]
    bytes.writeVarint(now.wallSeconds)
    bytes.writeVarint(ban?.version ?? 0)
    return bytes
  }

  private mutating func refuse(_ peer: Credential, for problem: IdentityProblem, after start: [UInt8]) -> Step {
    result.problem = problem
    let message = seal(start + verdict(problem.rawValue, ban: trust.policy.ban(of: peer.certificate)))
    return .fail(.identity(trust.sentence(problem, about: peer.certificate, now: now)), message)
  }

  /// Returns the reason why the other side refuses this one; nil when it does not.
  private mutating func takeVerdict(_ reader: inout ByteReader, of peer: Credential) throws(WireError) -> StreamFailure?
  {
    let (code, isSigned) = (try reader.readUInt8(), try reader.readUInt8() == 1)
    let (clock, version) = (try reader.readVarint(), try reader.readVarint())
    guard code != 0 else { return nil }
    guard let problem = IdentityProblem(rawValue: code) else { return code == Self.wrongPeer ? .wrongPeer : .reset }
    let own = trust.own.certificate
    (result.problem, result.isRefused) = (problem, result.peer?.certificate.role == .member)
    // The other side may have been away while the ban was lifted.
    let isLifted = trust.policy.entry(own.name, isSigned: isSigned).map { $0.version > version && !$0.refuses(own) }
    result.isBanned = problem.isBan && result.isRefused && isLifted != true
    return .identity(problem.sentence(about: own, judge: peer.certificate.name, clock: clock))
  }

  /// This side's policy if it differs from the other side's, and its keys if they were changed later.
  private var news: [UInt8] {
    (trust.policy.digest == peerDigest ? [0] : [1] + trust.policy.encoded)
      + (keyring.version > peerKeyVersion ? keyring.encoded : [])
  }

  private mutating func takeKeyUpdate(_ reader: inout ByteReader) throws(WireError) {
    if try reader.readUInt8() != 0 { result.policy = try TrustPolicy(from: &reader) }
    guard !reader.isAtEnd else { return }
    guard let later = Keyring(encoded: try reader.readSpan(reader.remaining)) else { throw .malformed }
    if later.version > keyring.version { result.laterKeyring = later }
  }
}
