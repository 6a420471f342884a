/// The handshakes NNpsk0 and XXpsk3 of the Noise Protocol Framework (revision 34, §5.3, §7.5 and §9), with 25519,
/// SHA256, and ChaChaPoly or AESGCM. Without a pre-shared key, they are NN and XX.
///
/// ```
///           NNpsk0                                XXpsk3
/// initiator ── psk, e ──▶ responder     initiator ── e ─────────────▶ responder
/// initiator ◀── e, ee ─── responder     initiator ◀── e, ee, s, es ── responder
///                                       initiator ── s, se, psk ────▶ responder
/// ```
package struct NoiseHandshake: ~Copyable {
  package enum Role { case initiator, responder }

  private let role: Role
  private let function: NoiseCipher.Function
  private var ephemeral: KeyPair
  private var chaining: WipedBytes
  package private(set) var hash: [UInt8]
  /// The cipher of the handshake's own messages; nil before the first secret was mixed in.
  private var cipher: NoiseCipher?
  private let preSharedKey: WipedBytes?
  private let staticKeys: KeyPair?
  private var peerEphemeral: [UInt8] = []
  /// The other side's static public key; empty until a message has brought it.
  package private(set) var peerStatic: [UInt8] = []

  /// - Parameters:
  ///   - function: the cipher of the handshake and of what follows it.
  ///   - preSharedKey: 32 bytes, or nil for none.
  ///   - staticKeys: this side's static keys for the pattern XX; nil for NN.
  ///   - ephemeral: the ephemeral secret, for published test vectors and simulations only; drawn afresh otherwise.
  package init(
    role: Role, _ function: NoiseCipher.Function = .chaChaPoly, prologue: [UInt8], preSharedKey: [UInt8]?,
    staticKeys: KeyPair? = nil, ephemeral: [UInt8]? = nil
  ) {
    self.role = role
    self.function = function
    self.ephemeral = KeyPair(secret: ephemeral)
    (self.preSharedKey, self.staticKeys) = (preSharedKey.map(WipedBytes.init), staticKeys)
    let (pattern, modifier) = staticKeys == nil ? ("NN", "psk0") : ("XX", "psk3")
    let name = Array("Noise_\(pattern)\(preSharedKey == nil ? "" : modifier)_25519_\(function.name)_SHA256".utf8)
    hash = name.count <= 32 ? name + [UInt8](repeating: 0, count: 32 - name.count) : SHA256.hash(name)
    chaining = WipedBytes(hash)
    mixHash(prologue)
    if let preSharedKey, staticKeys == nil { mixKeyAndHash(preSharedKey) }
  }

  /// Writes the first message of the handshake, as the side that dials.
  package mutating func writeFirst(payload: [UInt8]) -> [UInt8] {
    mixEphemeral(ephemeral.publicKey)
    return ephemeral.publicKey + encryptAndHash(payload)
  }

  /// Reads the first message as the responder. Returns the payload; nil when the message is not authentic.
  package mutating func readFirst(_ message: [UInt8]) -> [UInt8]? {
    guard message.count >= 32 else { return nil }
    peerEphemeral = Array(message[..<32])
    mixEphemeral(peerEphemeral)
    return decryptAndHash(Array(message[32...]))
  }

  /// Writes the second message of the handshake, as the side that was dialled. Nil when the peer's public key is
  /// invalid, because it makes the shared secret zero.
  package mutating func writeSecond(payload: [UInt8]) -> [UInt8]? {
    mixEphemeral(ephemeral.publicKey)
    guard mixShared(ephemeral, peerEphemeral), let sealedKey = writeStatic() else { return nil }
    return ephemeral.publicKey + sealedKey + encryptAndHash(payload)
  }

  /// Reads the second message as the initiator. Returns the payload; nil when the message is not valid.
  package mutating func readSecond(_ message: [UInt8]) -> [UInt8]? {
    guard message.count >= 32 else { return nil }
    peerEphemeral = Array(message[..<32])
    mixEphemeral(peerEphemeral)
    guard mixShared(ephemeral, peerEphemeral), let rest = readStatic(from: message[32...]) else { return nil }
    return decryptAndHash(rest)
  }

  /// Writes the third message of the pattern XX, as the initiator. Nil when the peer's public key is invalid.
  package mutating func writeThird(payload: [UInt8]) -> [UInt8]? {
    guard let sealedKey = writeStatic() else { return nil }
    if let preSharedKey { mixKeyAndHash(preSharedKey.bytes) }
    return sealedKey + encryptAndHash(payload)
  }

  /// Reads the third message of the pattern XX, as the responder. Returns the payload; nil when it is not authentic.
  package mutating func readThird(_ message: [UInt8]) -> [UInt8]? {
    guard let rest = readStatic(from: message[...]) else { return nil }
    if let preSharedKey { mixKeyAndHash(preSharedKey.bytes) }
    return decryptAndHash(rest)
  }

  /// Returns the keys for the messages after the handshake, one for each direction (Noise §5.2, "Split").
  package func split() -> (sending: WipedBytes, receiving: WipedBytes) {
    let keys = HKDF.blocks(2, chainingKey: chaining.bytes, inputKey: [])
    return role == .initiator ? (keys[0], keys[1]) : (keys[1], keys[0])
  }

  // MARK: Static keys, in the pattern XX

  /// Encrypts this side's static key, and mixes its secret with the peer's ephemeral key in. Empty for the pattern NN.
  private mutating func writeStatic() -> [UInt8]? {
    guard let staticKeys else { return [] }
    let sealed = encryptAndHash(staticKeys.publicKey)
    return mixShared(staticKeys, peerEphemeral) ? sealed : nil
  }

  /// Reads what `writeStatic` has written, and returns the rest of the message.
  private mutating func readStatic(from message: ArraySlice<UInt8>) -> [UInt8]? {
    guard staticKeys != nil else { return Array(message) }
    let length = KeyPair.keyBytes + NoiseCipher.tagBytes
    guard let key = decryptAndHash(Array(message.prefix(length))), mixShared(ephemeral, key) else { return nil }
    peerStatic = key
    return Array(message.dropFirst(length))
  }

  // MARK: Hash and keys of the handshake (Noise's SymmetricState, §5.2)

  private mutating func mixHash(_ data: [UInt8]) { hash = SHA256.hash(hash + data) }

  private mutating func mixKey(_ input: [UInt8]) {
    let output = HKDF.blocks(2, chainingKey: chaining.bytes, inputKey: input)
    chaining = output[0]
    cipher = NoiseCipher(function, key: output[1])
  }

  private mutating func mixKeyAndHash(_ input: [UInt8]) {
    let output = HKDF.blocks(3, chainingKey: chaining.bytes, inputKey: input)
    chaining = output[0]
    mixHash(output[1].bytes)
    cipher = NoiseCipher(function, key: output[2])
  }

  /// Mixes the secret that both sides derive from two keys into the handshake (Noise's "ee", "es" and "se"). False
  /// when the peer's key is invalid, because it makes the secret zero.
  private mutating func mixShared(_ own: KeyPair, _ peer: [UInt8]) -> Bool {
    guard var shared = own.shared(with: peer) else { return false }
    mixKey(shared)
    Sodium.wipe(&shared)
    return true
  }

  /// Mixes an ephemeral public key into the handshake's hash. With a pre-shared key, also mixes it into the secret key
  /// (Noise §9.2).
  private mutating func mixEphemeral(_ publicKey: [UInt8]) {
    mixHash(publicKey)
    if preSharedKey != nil { mixKey(publicKey) }
  }

  private mutating func encryptAndHash(_ plaintext: [UInt8]) -> [UInt8] {
    // `encrypt` returns nil only when its counter is used up. Here, each key seals two messages at most.
    let ciphertext = cipher == nil ? plaintext : cipher?.encrypt(plaintext, associated: hash) ?? []
    mixHash(ciphertext)
    return ciphertext
  }

  private mutating func decryptAndHash(_ ciphertext: [UInt8]) -> [UInt8]? {
    guard let plaintext = cipher == nil ? ciphertext : cipher?.decrypt(ciphertext, associated: hash) else { return nil }
    mixHash(ciphertext)
    return plaintext
  }
}
