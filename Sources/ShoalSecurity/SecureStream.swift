package import ShoalCore

/// One TCP connection's handshake and frames, without a socket: bytes in, bytes and events out.
///
/// ```
/// initiator ── "SHOL" version keyID ‖ length, Noise message 1 {own NodeID, expected NodeID, keys} ──▶ responder
/// initiator ◀──────────────── status 0 ‖ length, Noise message 2 {own NodeID, peer's NodeID, keys} ── responder
/// initiator ── length, transport message {keys} ─────────────────────────────────────────────────────▶ responder
///                                    both: length, transport message: one frame each
/// ```
/// `keys` tells of changes to the cluster's keys, and is empty while the keys are as configured. Messages 1 and 2 carry
/// the version of the sender's keyring. The side with the later version sends the keyring itself, in message 2 or 3.
///
/// The responder acts on nothing before it has opened the third message. The first message may be a recording; the
/// third proves that the initiator is there now. A status other than 0 is a refusal in clear text, a hint for an
/// operator. Lengths are two bytes. Each direction changes its key every `rekeyInterval` messages.
///
/// The version selects the cipher: 1 is ChaCha20-Poly1305, 2 is AES-256-GCM. Initiators use 2 only when they know that
/// the other side supports it. Versions 3 and 4 select the same ciphers, and the `MutualAuthHandshake` instead.
package struct SecureStream: ~Copyable {
  package enum StreamEvent: Sendable, Equatable {
    /// Both sides have proved that they have the cluster's key. The peer has this NodeID.
    case opened(NodeID)
    /// One frame from the peer.
    case frame([UInt8])
    /// The stream is over. Send the rest of the output, then close the connection.
    case failed(StreamFailure)
  }

  /// An event that `next` returns. A received frame stays in the inbox and is read in place, without a copy.
  package enum Arrival: Sendable, Equatable {
    case opened(NodeID)
    /// One frame from the peer. `withFrame` lends it until the next call of `next`.
    case frame
    case failed(StreamFailure)
  }

  /// Longest message of the handshake, in bytes. A longer one ends the stream.
  package static let handshakeMessageLimit = 256
  package static let rekeyInterval: UInt64 = 1 << 16
  /// Bytes that sealing adds to a frame: its length and a tag.
  package static let overhead = lengthBytes + NoiseCipher.tagBytes
  static let lengthBytes = 2
  private static let magic: [UInt8] = Array("SHOL".utf8)
  private static let preambleBytes = 9
  /// Capacity that the inbox always keeps.
  private static let keptBytes = 4_096
  /// What a handshake with identities adds to the version of its cipher.
  private static let identityVersions: UInt8 = 2

  private enum Phase {
    case awaitingPreamble
    case awaitingStatus
    case awaitingFirst
    case awaitingSecond
    case awaitingConfirmation
    case identifying
    case open
    case over
  }

  private let identity: NodeID
  private let expected: NodeID
  /// The cluster keys that this side knows. The side that dials uses the first one; the other side accepts any.
  private let keyring: Keyring
  /// Version of the peer's keys; 0 unless the peer has said that they were changed.
  private var peerVersion: UInt64 = 0
  /// The peer's keyring, if it was changed later than this side's. Read it once the stream is open.
  package private(set) var laterKeyring: Keyring?
  private let clusterID: String
  private let ephemeral: [UInt8]?
  private var cipher: NoiseCipher.Function
  private var phase: Phase
  private var handshake: NoiseHandshake?
  private var sending: NoiseCipher?
  private var receiving: NoiseCipher?
  package private(set) var peer = NodeID.unknown
  /// This side's identity, and the time at which it checks the other side's; nil for a stream without identities.
  private let trust: (trust: NodeTrustConfiguration, now: Now)?
  private var identifying: MutualAuthHandshake?
  /// What a handshake with identities has shown. Read it once the stream is open, or has failed.
  package private(set) var identified: MutualAuthHandshake.Result?
  private var inbox: [UInt8] = []
  private var consumed = 0
  /// Where in `inbox` the plaintext of the last received frame is.
  private var frame = 0..<0

  /// Creates the side that dials. Call `start` next.
  ///
  /// - Parameters:
  ///   - expected: the NodeID that the peer must have; `.unknown` accepts any holder of the key.
  ///   - cipher: a cipher that both sides support. Every process has the default, ChaCha20-Poly1305.
  ///   - trust: this side's identity and the present time, for a handshake with identities.
  ///   - ephemeral: the handshake's secret, for simulations only; drawn from the system otherwise.
  package init(
    initiator identity: NodeID, expecting expected: NodeID, keyring: Keyring, clusterID: String,
    cipher: NoiseCipher.Function = .chaChaPoly,
    trust: (trust: NodeTrustConfiguration, now: Now)? = nil, ephemeral: [UInt8]? = nil
  ) {
    self.trust = trust
    self.cipher = cipher
    self.ephemeral = ephemeral
    self.identity = identity
    self.expected = expected
    self.keyring = keyring
    self.clusterID = clusterID
    phase = .awaitingStatus
  }

  /// Creates the side that accepts a connection. The side that dials chooses one of the keys, and the handshake.
  package init(
    responder identity: NodeID, keyring: Keyring, clusterID: String,
    trust: (trust: NodeTrustConfiguration, now: Now)? = nil,
    ephemeral: [UInt8]? = nil
  ) {
    self.trust = trust
    cipher = .chaChaPoly
    self.ephemeral = ephemeral
    self.identity = identity
    expected = .unknown
    self.keyring = keyring
    self.clusterID = clusterID
    phase = .awaitingPreamble
  }

  package var isOpen: Bool { if case .open = phase { true } else { false } }
  /// Received bytes that were not processed yet, such as the beginning of an incomplete message.
  package var bufferedBytes: Int { inbox.count - consumed }

  /// Begins the handshake as the side that dials: writes the preamble and the first message.
  package mutating func start(into output: inout [UInt8]) {
    var preamble = Self.magic
    preamble.write(cipher.streamVersion + (trust == nil ? 0 : Self.identityVersions))
    preamble.write(keyring.keys[0].id.raw)
    output.append(contentsOf: preamble)
    identifying = identityHandshake(.initiator, preamble, key: keyring.keys[0])
    if let first = identifying?.writeFirst() { return Self.append(first, to: &output) }
    var handshake = handshake(.initiator, preamble, key: keyring.keys[0])
    var payload: [UInt8] = []
    payload.write(identity)
    payload.write(expected)
    payload += versionUpdate
    Self.append(handshake.writeFirst(payload: payload), to: &output)
    self.handshake = consume handshake
  }

  /// Adds bytes from the connection, in pieces of any size. Call `next` afterwards until it returns nil.
  package mutating func append(_ bytes: RawSpan) {
    if case .over = phase { return }
    unsafe bytes.withUnsafeBytes { unsafe inbox.append(contentsOf: $0) }
  }

  /// Returns the next event in the received bytes; nil when more bytes are needed. After `.failed`, further bytes are
  /// ignored.
  ///
  /// - Parameter output: the bytes to be sent are appended. Send them before you do anything else.
  package mutating func next(output: inout [UInt8]) -> Arrival? {
    var arrival: Arrival?
    while arrival == nil, step(output: &output, arrival: &arrival) {}
    if arrival == nil, consumed > 0 {
      inbox.removeFirst(consumed)
      // The memory that a burst has needed is freed when only little arrives.
      if inbox.isEmpty, inbox.capacity > max(Self.keptBytes, 16 * consumed) { inbox = [] }
      consumed = 0
      frame = 0..<0
    }
    return arrival
  }

  /// Calls `body` with the frame that `next` reported last.
  package func withFrame<Result>(_ body: (RawSpan) -> Result) -> Result { body(inbox.rawSpan.extracting(frame)) }

  /// Adds bytes and reports all events in them at once. Each frame is copied.
  ///
  /// - Parameters:
  ///   - output: the bytes to be sent are appended.
  ///   - events: the events are appended. After `.failed`, further bytes are ignored.
  package mutating func receive(_ bytes: RawSpan, output: inout [UInt8], events: inout [StreamEvent]) {
    append(bytes)
    while let arrival = next(output: &output) {
      switch arrival {
      case .opened(let peer): events.append(.opened(peer))
      case .frame: events.append(.frame(Array(inbox[frame])))
      case .failed(let failure): events.append(.failed(failure))
      }
    }
  }

  /// Seals one frame, at most `StreamLimits.frameBytes` long. False when the stream is not open or the frame too long.
  package mutating func write(_ frame: RawSpan, into output: inout [UInt8]) -> Bool {
    guard isOpen, frame.byteCount <= StreamLimits.frameBytes else { return false }
    let start = output.count
    output.append(contentsOf: repeatElement(0, count: frame.byteCount + Self.overhead))
    let isSealed = Self.seal(frame, with: &sending, at: start, of: &output)
    if !isSealed { output.removeLast(output.count - start) }
    return isSealed
  }

  /// Seals one frame into `output`, which needs room for the frame and `overhead` more bytes.
  ///
  /// - Returns: how many bytes were written; 0 when the stream is not open, the frame too long or the memory too short.
  package mutating func write(_ frame: RawSpan, into output: UnsafeMutableRawBufferPointer) -> Int {
    guard isOpen, frame.byteCount <= StreamLimits.frameBytes else { return 0 }
    return unsafe Self.seal(frame, with: &sending, into: output)
  }

  // MARK: Steps of the handshake, and received frames

  /// Handles the next received message, if all of its bytes are there.
  private mutating func step(output: inout [UInt8], arrival: inout Arrival?) -> Bool {
    switch phase {
    case .awaitingPreamble: return takePreamble(output: &output, arrival: &arrival)
    case .awaitingStatus: return takeStatus(arrival: &arrival)
    case .awaitingFirst:
      guard let message = takeMessage(limit: Self.handshakeMessageLimit, arrival: &arrival) else { return false }
      return takeFirst(message, output: &output, arrival: &arrival)
    case .awaitingSecond:
      guard let message = takeMessage(limit: Self.handshakeMessageLimit, arrival: &arrival) else { return false }
      return takeSecond(message, output: &output, arrival: &arrival)
    case .awaitingConfirmation:
      guard let message = takeMessage(limit: Self.handshakeMessageLimit, arrival: &arrival) else { return false }
      guard let news = receiving?.decrypt(message, associated: []), take(news: news) else {
        return fail(.reset, arrival: &arrival)
      }
      phase = .open
      arrival = .opened(peer)
      return true
    case .identifying: return identify(output: &output, arrival: &arrival)
    case .open:
      guard let range = takeRange(limit: .max, arrival: &arrival) else { return false }
      guard let length = Self.open(range, of: &inbox, with: &receiving) else {
        return fail(.reset, arrival: &arrival)
      }
      frame = range.lowerBound..<range.lowerBound + length
      arrival = .frame
      return true
    case .over: return false
    }
  }

  private mutating func takePreamble(output: inout [UInt8], arrival: inout Arrival?) -> Bool {
    guard bufferedBytes >= Self.preambleBytes else {
      // A peer that speaks another protocol is refused at its first wrong byte.
      let isPrefix = zip(inbox[consumed...], Self.magic).allSatisfy { $0 == $1 }
      return isPrefix ? false : fail(.reset, arrival: &arrival)
    }
    let preamble = Array(inbox[consumed..<consumed + Self.preambleBytes])
    consumed += Self.preambleBytes
    guard preamble.starts(with: Self.magic) else { return fail(.reset, arrival: &arrival) }
    let hasIdentity = preamble[4] > Self.identityVersions
    guard let cipher = NoiseCipher.Function(streamVersion: preamble[4] - (hasIdentity ? Self.identityVersions : 0)),
      cipher.isAvailable
    else {
      output.append(HandshakeStatusCode.noCommonVersion)
      return fail(.noCommonVersion, arrival: &arrival)
    }
    let keyID = preamble[5...].reduce(0) { $0 << 8 | UInt32($1) }
    guard let key = keyring.key(keyID) else {
      output.append(HandshakeStatusCode.unknownKey)
      return fail(.unknownKey, arrival: &arrival)
    }
    self.cipher = cipher
    if hasIdentity {
      identifying = identityHandshake(.responder, preamble, key: key)
      phase = .identifying
      guard identifying == nil else { return true }
      output.append(HandshakeStatusCode.noIdentity)
      return fail(.closedByPeer, arrival: &arrival)
    }
    guard trust?.trust.policy.isRequired != true else {
      output.append(HandshakeStatusCode.identityRequired)
      return fail(
        .identity("the other process has no identity; start it with --identity and --ca-file"), arrival: &arrival)
    }
    handshake = handshake(.responder, preamble, key: key)
    phase = .awaitingFirst
    return true
  }

  /// Passes the next message to the handshake with identities.
  private mutating func identify(output: inout [UInt8], arrival: inout Arrival?) -> Bool {
    let isFirst = identifying?.awaitsFirst == true
    guard let message = takeMessage(limit: identifying?.messageLimit ?? 0, arrival: &arrival),
      let step = identifying?.take(message)
    else { return false }
    identified = identifying?.result
    switch step {
    case .send(let next):
      if isFirst { output.append(HandshakeStatusCode.accepted) }
      Self.append(next, to: &output)
      return true
    case .open(let last):
      if let last { Self.append(last, to: &output) }
      var handshake = identifying.take()
      handshake?.takeCiphers(sending: &sending, receiving: &receiving)
      (peer, laterKeyring) = (identified?.peer?.nodeID ?? .unknown, identified?.laterKeyring)
      (phase, arrival) = (.open, .opened(peer))
      return true
    case .fail(let failure, let last):
      if let last { Self.append(last, to: &output) }
      return fail(failure, arrival: &arrival)
    }
  }

  private mutating func takeFirst(
    _ message: [UInt8], output: inout [UInt8], arrival: inout Arrival?
  ) -> Bool {
    guard let ids = introduced(handshake?.readFirst(message)) else {
      output.append(HandshakeStatusCode.handshakeFailed)
      return fail(.wrongCluster, arrival: &arrival)
    }
    guard ids.expected == .unknown || ids.expected == identity else {
      output.append(HandshakeStatusCode.wrongPeer)
      return fail(.wrongPeer, arrival: &arrival)
    }
    var answer: [UInt8] = []
    answer.write(identity)
    answer.write(ids.own)
    answer += news
    defer { Sodium.wipe(&answer) }
    guard let second = handshake?.writeSecond(payload: answer) else {
      output.append(HandshakeStatusCode.handshakeFailed)
      return fail(.reset, arrival: &arrival)
    }
    output.append(HandshakeStatusCode.accepted)
    Self.append(second, to: &output)
    peer = ids.own
    split()
    phase = .awaitingConfirmation
    return true
  }

  private mutating func takeStatus(arrival: inout Arrival?) -> Bool {
    guard bufferedBytes >= 1 else { return false }
    let status = inbox[consumed]
    consumed += 1
    guard status == HandshakeStatusCode.accepted else {
      return fail(HandshakeStatusCode.failure(status), arrival: &arrival)
    }
    phase = trust == nil ? .awaitingSecond : .identifying
    return true
  }

  private mutating func takeSecond(
    _ message: [UInt8], output: inout [UInt8], arrival: inout Arrival?
  ) -> Bool {
    guard let ids = introduced(handshake?.readSecond(message)) else {
      return fail(.reset, arrival: &arrival)
    }
    guard ids.expected == identity, expected == .unknown || expected == ids.own else {
      return fail(.wrongPeer, arrival: &arrival)
    }
    peer = ids.own
    split()
    phase = .open
    var confirmation = news
    defer { Sodium.wipe(&confirmation) }
    _ = write(confirmation.rawSpan, into: &output)
    arrival = .opened(peer)
    return true
  }

  private mutating func split() {
    guard let keys = handshake?.split() else { return }
    sending = NoiseCipher(cipher, key: keys.sending)
    receiving = NoiseCipher(cipher, key: keys.receiving)
    handshake = nil
  }

  // MARK: Reading and writing messages

  /// The next message of the handshake, once it is complete.
  private mutating func takeMessage(limit: Int, arrival: inout Arrival?) -> [UInt8]? {
    takeRange(limit: limit, arrival: &arrival).map { Array(inbox[$0]) }
  }

  /// The range of the next message in the inbox, once it is complete. A length over the limit ends the stream at once.
  private mutating func takeRange(limit: Int, arrival: inout Arrival?) -> Range<Int>? {
    guard bufferedBytes >= Self.lengthBytes else { return nil }
    let length = Int(inbox[consumed]) << 8 | Int(inbox[consumed + 1])
    guard length <= limit, length >= NoiseCipher.tagBytes else {
      _ = fail(.reset, arrival: &arrival)
      return nil
    }
    guard bufferedBytes >= Self.lengthBytes + length else { return nil }
    let start = consumed + Self.lengthBytes
    consumed = start + length
    return start..<consumed
  }

  private mutating func fail(_ failure: StreamFailure, arrival: inout Arrival?) -> Bool {
    phase = .over
    handshake = nil
    identifying = nil
    sending = nil
    receiving = nil
    inbox.removeAll()
    consumed = 0
    frame = 0..<0
    arrival = .failed(failure)
    return false
  }

  private static func append(_ message: [UInt8], to output: inout [UInt8]) {
    output.write(UInt16(message.count))
    output.append(contentsOf: message)
  }

  private func handshake(_ role: NoiseHandshake.Role, _ preamble: [UInt8], key: ClusterKey) -> NoiseHandshake {
    NoiseHandshake(
      role: role, cipher, prologue: preamble + Array(clusterID.utf8), preSharedKey: key.secret.copy.bytes,
      ephemeral: ephemeral)
  }

  private func identityHandshake(_ role: NoiseHandshake.Role, _ preamble: [UInt8], key: ClusterKey)
    -> MutualAuthHandshake?
  {
    guard let (trust, now) = trust else { return nil }
    return MutualAuthHandshake(
      role, cipher, prologue: preamble + Array(clusterID.utf8), key: key, keyring: keyring, trust: trust,
      expecting: expected, now: now)
  }

  /// Reads the peer's NodeID, the NodeID that it expects, and the key update. Nil when the payload is not valid.
  private mutating func introduced(_ payload: consuming [UInt8]?) -> (own: NodeID, expected: NodeID)? {
    guard var payload else { return nil }
    defer { Sodium.wipe(&payload) }
    var reader = ByteReader(payload.rawSpan)
    guard let own = try? reader.readNodeID(), let expected = try? reader.readNodeID(), own != .unknown,
      take(news: Array(payload.dropFirst(32)))
    else { return nil }
    return (own, expected)
  }

  // MARK: Telling the peer about changed keys

  /// The encoded version of this side's keys, to tell the peer; empty while the keys are as configured.
  private var versionUpdate: [UInt8] {
    var bytes: [UInt8] = []
    if keyring.version > 0 { bytes.write(keyring.version) }
    return bytes
  }

  /// What this side tells the peer about its keys: the whole keyring if it was changed later than the peer's, otherwise
  /// only its version.
  private var news: [UInt8] { keyring.version > peerVersion ? keyring.encoded : versionUpdate }

  /// Reads the peer's key update. False when the update is damaged.
  private mutating func take(news: consuming [UInt8]) -> Bool {
    guard !news.isEmpty else { return true }
    defer { Sodium.wipe(&news) }
    var reader = ByteReader(news.rawSpan)
    guard let version = try? reader.readUInt64() else { return false }
    peerVersion = version
    guard news.count > 8 else { return true }
    guard let later = Keyring(encoded: news.rawSpan) else { return false }
    if later.version > keyring.version { laterKeyring = later }
    return true
  }
}
