package import ShoalCore

/// Encrypts and decrypts one member's datagrams with XChaCha20-Poly1305, and rejects repeated ones.
///
/// A packet is valid for one process only, because the receiver's NodeID is authenticated with it. The nonce consists
/// of the sender's handle (half of its NodeID), its salt, and a counter that rises by one with each packet. The salt is
/// a random number, which a process draws at its start and whenever it may have been copied. Packets of known
/// senders cause no allocations, and are decrypted in place.
///
/// Where identities are required, each pair of members has its own key; see `PairwisePeerKeys`. A message then ends with the
/// first bytes of the digest of its sender's `TrustPolicy`.
package struct SealedDatagram: ~Copyable {
  /// What sealing adds to a datagram, in bytes.
  package static let overhead = DatagramEnvelope.headerBytes + DatagramEnvelope.tagBytes
  /// What a key for two members adds to `overhead`, in bytes. With more, a full datagram would exceed the smallest
  /// packet size of IPv6.
  package static let digestBytes = 3
  /// The largest number of senders whose packets are remembered, to reject replays. Further senders are refused; see
  /// `SenderReplayTable`.
  package static let senderLimit = SenderReplayTable.limit
  /// The most challenges (requests to a sender to prove itself) that are sent per second, and the most that are
  /// answered.
  package static let challengesPerSecond: UInt64 = 50

  /// What became of a received datagram.
  package enum Opened {
    /// Authentic and new: the plaintext stands at `range` of the same memory.
    case message(from: NodeID, range: Range<Int>)
    /// The datagram has no message, but needs an answer: send `reply` to the address that it came from.
    case answered
    /// A sender has proved itself. From now on its datagrams are accepted as messages.
    case proved(NodeID)
    case rejected
  }

  private let identity: NodeID
  private var keyring: Keyring
  private var salt: UInt64
  private var counter: UInt64 = 0
  package private(set) var counters = SecurityCounters()
  /// The answer to the datagram opened last, when `open` said `.answered`.
  package private(set) var reply: [UInt8] = []

  private var senders = SenderReplayTable()
  private var receivers = RecentDatagramRecipients()
  private var challenges = ChallengeTable()
  private var answered = AnsweredChallenges()
  private var challengeBucket = TokenBucket(
    perSecond: SealedDatagram.challengesPerSecond, burst: SealedDatagram.challengesPerSecond)
  private var echoBucket = TokenBucket(
    perSecond: SealedDatagram.challengesPerSecond, burst: SealedDatagram.challengesPerSecond)
  private var cipher: DatagramCipher
  private var random: RandomSource
  /// Nil for a member without an identity.
  private var pairs: PairwisePeerKeys?

  package init(
    identity: NodeID, clusterID: String, key: ClusterKey, salt: UInt64, random: RandomSource = .system
  ) {
    self.init(identity: identity, clusterID: clusterID, keyring: Keyring(key), salt: salt, random: random)
  }

  package init(
    identity: NodeID, clusterID: String, keyring: Keyring, salt: UInt64, pairs: PairwisePeerKeys? = nil,
    random: RandomSource = .system
  ) {
    self.pairs = pairs
    self.random = random
    self.identity = identity
    self.keyring = keyring
    self.salt = salt
    cipher = DatagramCipher(clusterID: clusterID)
    reply.reserveCapacity(Self.overhead + Self.proofBytes)
  }

  /// Uses a fresh salt from the next packet on; the counter starts anew with it.
  ///
  /// Setting the salt that is in use changes nothing: restarting its counter would repeat nonces.
  package mutating func setSalt(_ salt: UInt64) {
    guard salt != self.salt else { return }
    self.salt = salt
    counter = 0
  }

  /// Uses another keyring from the next packet on. Salt and counter go on, so a key that is used again repeats no
  /// nonce.
  package mutating func setKeyring(_ keyring: Keyring) { self.keyring = keyring }

  /// Forgets which datagrams of a removed member were seen. The member has to prove itself before its datagrams are
  /// accepted again.
  package mutating func forget(_ id: NodeID) {
    senders.forget(id)
    pairs?.forget(id)
  }

  /// Seals `plaintext` for one receiver into `output`, which must hold `plaintext.byteCount + overhead` bytes.
  ///
  /// - Returns: how many bytes were written; 0 when the output is too small.
  package mutating func seal(
    _ plaintext: RawSpan, for receiver: NodeID, into output: UnsafeMutableRawBufferPointer
  ) -> Int {
    let count = unsafe plaintext.withUnsafeBytes {
      unsafe seal($0, channel: .data, for: receiver, pair: nil, into: output)
    }
    if count > 0 { counters.datagramsSealed += 1 }
    receivers.note(receiver.handle)
    return count
  }

  /// Seals `plaintext` with the key for this member and one receiver. `output` must also have room for `digestBytes`.
  ///
  /// - Parameter record: finds a member's record by its handle, the first half of its NodeID.
  /// - Returns: how many bytes were written; 0 when the receiver has no valid identity.
  package mutating func seal(
    _ plaintext: RawSpan, pairedWith receiver: NodeID, now: Now, record: (UInt64) -> MemberRecord?,
    into output: UnsafeMutableRawBufferPointer
  ) -> Int {
    let length = plaintext.byteCount + Self.digestBytes
    guard output.count >= length + Self.overhead, let pairs,
      let pair = pairs.pair(receiver.handle, now: now, record: record)
    else { return 0 }
    let start = DatagramEnvelope.headerBytes
    let body = unsafe UnsafeMutableRawBufferPointer(rebasing: output[start..<start + length])
    unsafe plaintext.withUnsafeBytes { unsafe body.copyMemory(from: $0) }
    for place in 0..<Self.digestBytes { unsafe body[plaintext.byteCount + place] = pairs.trust.policy.digest[place] }
    counters.datagramsSealed += 1
    receivers.note(receiver.handle)
    return unsafe seal(UnsafeRawBufferPointer(body), channel: .data, for: receiver, pair: pair, into: output)
  }

  /// Returns the datagram that tells a receiver this member's credential; empty without an identity.
  package mutating func introduction(for receiver: NodeID) -> [UInt8] {
    var plaintext: [UInt8] = []
    pairs?.trust.own.write(to: &plaintext)
    var sealed: [UInt8] = []
    if pairs != nil { seal(plaintext, channel: .introduction, for: receiver, pair: nil, into: &sealed) }
    return sealed
  }

  /// Returns the start of the digest of the sender's policy, from a datagram that `open` has accepted as a message. Nil
  /// when the datagram is sealed with the cluster key.
  package static func policyDigest(of datagram: UnsafeRawBufferPointer) -> UInt32? {
    guard unsafe DatagramEnvelope(datagram)?.isPaired == true else { return nil }
    let offset = datagram.count - DatagramEnvelope.tagBytes - digestBytes
    return UInt32(unsafe DatagramEnvelope.read(datagram, at: offset, count: digestBytes))
  }

  /// Opens a datagram in place.
  ///
  /// - Parameters:
  ///   - datagram: as received; its contents are unspecified afterwards, but for the plaintext of a message.
  ///   - known: finds a member by its handle, the first half of its NodeID.
  ///   - record: finds a member's record by its handle, for members with identities.
  package mutating func open(
    _ datagram: UnsafeMutableRawBufferPointer, now: Now, record: (UInt64) -> MemberRecord?,
    known: (UInt64) -> DatagramSenderInfo?
  ) -> Opened {
    guard datagram.count >= Self.overhead else { return reject(\.rejectedTooShort) }
    guard let envelope = unsafe DatagramEnvelope(UnsafeRawBufferPointer(datagram)) else {
      return reject(\.rejectedUnknownVersion)
    }
    guard let cluster = keyring.key(envelope.key) else { return reject(\.rejectedUnknownKey) }
    var key = DatagramKey(cluster: cluster)
    if envelope.isPaired {
      guard let pairs else { return reject(\.rejectedUnknownVersion) }
      guard let pair = pairs.pair(envelope.handle, now: now, record: record) else {
        return reject(\.rejectedNoIdentity)
      }
      key.pair = pair
    } else if pairs?.trust.policy.isRequired == true, envelope.channel != .introduction {
      return reject(\.rejectedNoIdentity)
    }
    switch envelope.channel {
    case .introduction: return unsafe openIntroduction(datagram, envelope, key: key, now: now)
    case .data: return unsafe openData(datagram, envelope, key: key, now: now, known: known)
    case .challenge: return unsafe openChallenge(datagram, envelope, key: key, now: now, known: known)
    case .echo: return unsafe openEcho(datagram, envelope, key: key, now: now, known: known)
    case .search: return reject(\.rejectedUnknownVersion)
    }
  }

  /// Opens a datagram in place, for a member without an identity.
  package mutating func open(
    _ datagram: UnsafeMutableRawBufferPointer, now: Now, known: (UInt64) -> DatagramSenderInfo?
  ) -> Opened {
    unsafe open(datagram, now: now, record: { _ in nil }, known: known)
  }

  // MARK: Handling received datagrams, by kind

  /// Takes a sender's credential. A recording does no harm, because a credential is public and causes no answer.
  private mutating func openIntroduction(
    _ datagram: UnsafeMutableRawBufferPointer, _ envelope: DatagramEnvelope, key: DatagramKey, now: Now
  ) -> Opened {
    guard let pairs else { return reject(\.rejectedUnknownVersion) }
    guard let range = unsafe cipher.open(datagram, key: key, receiver: identity) else {
      return reject(\.rejectedForged)
    }
    let bytes = unsafe Array(datagram[range])
    return pairs.introduced(bytes.rawSpan, handle: envelope.handle, now: now).map(Opened.proved)
      ?? reject(\.rejectedNoIdentity)
  }

  private mutating func openData(
    _ datagram: UnsafeMutableRawBufferPointer, _ envelope: DatagramEnvelope, key: DatagramKey,
    now: Now,
    known: (UInt64) -> DatagramSenderInfo?
  ) -> Opened {
    let verdict = senders.verdict(handle: envelope.handle, salt: envelope.salt, counter: envelope.counter)
    if case .replayed = verdict { return reject(\.rejectedReplayed) }
    guard let range = unsafe cipher.open(datagram, key: key, receiver: identity) else {
      return reject(\.rejectedForged)
    }
    let sender: NodeID
    switch verdict {
    case .replayed: return reject(\.rejectedReplayed)
    case .fresh, .freshFormer:
      guard let id = senders.mark(verdict, counter: envelope.counter) else { return reject(\.rejectedReplayed) }
      sender = id
    case .unproven:
      // A sender is accepted without proof if its salt is the one in its membership record, even if it is considered
      // dead. No datagram under this salt can have been accepted before, because seen datagrams are remembered as long
      // as the record. If the record may have been removed in between, the sender has to prove itself, because the
      // datagram may be a recording.
      guard let peer = known(envelope.handle), peer.salt == envelope.salt, peer.isNeverForgotten,
        senders.trustsRecord(of: envelope.handle)
      else {
        return challenge(envelope, pair: key.pair, datagramBytes: datagram.count, now: now)
      }
      guard
        senders.open(peer.id, salt: envelope.salt, after: nil, recordSalt: peer.salt, now: now.monotonic, known: known)
      else { return reject(\.rejectedWindowsFull) }
      let first = senders.verdict(handle: envelope.handle, salt: envelope.salt, counter: envelope.counter)
      sender = senders.mark(first, counter: envelope.counter) ?? peer.id
    }
    if let pair = key.pair, pair.id != sender || range.count < Self.digestBytes { return reject(\.rejectedForged) }
    counters.datagramsOpened += 1
    return .message(from: sender, range: key.pair == nil ? range : range.dropLast(Self.digestBytes))
  }

  /// Asks the sender of an authentic datagram to prove itself when the process or salt is unknown. The datagram may be
  /// a recording.
  private mutating func challenge(
    _ envelope: DatagramEnvelope, pair: PairwisePeerKeys.Pair?, datagramBytes: Int, now: Now
  ) -> Opened {
    // The answer is never longer than the datagram, so that it cannot amplify traffic.
    guard Self.overhead + Self.proofBytes <= datagramBytes else { return reject(\.rejectedUnproven) }
    guard !challenges.isWaiting(handle: envelope.handle, salt: envelope.salt, now: now.monotonic),
      challengeBucket.take(at: now.monotonic)
    else { return reject(\.rejectedRateLimited) }
    let token = challenges.issue(
      token: random.next(), handle: envelope.handle, salt: envelope.salt, now: now.monotonic)
    return answer(
      token, channel: .challenge, receiver: NodeID(high: envelope.handle, low: 0), pair: pair,
      counting: \.challengesSent)
  }

  /// Answers a challenge with proof that this process is there now. Only members and recent receivers get an answer.
  private mutating func openChallenge(
    _ datagram: UnsafeMutableRawBufferPointer, _ envelope: DatagramEnvelope, key: DatagramKey,
    now: Now,
    known: (UInt64) -> DatagramSenderInfo?
  ) -> Opened {
    let verdict = senders.verdict(handle: envelope.handle, salt: envelope.salt, counter: envelope.counter)
    if case .replayed = verdict { return reject(\.rejectedReplayed) }
    let receiver = NodeID(high: identity.handle, low: 0)
    guard let range = unsafe cipher.open(datagram, key: key, receiver: receiver), range.count == Self.proofBytes
    else { return reject(\.rejectedForged) }
    _ = senders.mark(verdict, counter: envelope.counter)
    guard receivers.contains(envelope.handle) || known(envelope.handle) != nil else {
      return reject(\.rejectedUnproven)
    }
    let (token, challenger) = unsafe Self.proof(in: datagram, at: range.lowerBound, handle: envelope.handle)
    // Each challenge is answered once. Otherwise a recording could use up the answers that other members need.
    guard answered.insert(token) else { return reject(\.rejectedReplayed) }
    guard echoBucket.take(at: now.monotonic) else { return reject(\.rejectedRateLimited) }
    return answer(token, channel: .echo, receiver: challenger, pair: key.pair, counting: \.challengesAnswered)
  }

  private mutating func openEcho(
    _ datagram: UnsafeMutableRawBufferPointer, _ envelope: DatagramEnvelope, key: DatagramKey,
    now: Now,
    known: (UInt64) -> DatagramSenderInfo?
  ) -> Opened {
    guard let range = unsafe cipher.open(datagram, key: key, receiver: identity), range.count == Self.proofBytes
    else { return reject(\.rejectedForged) }
    let (token, id) = unsafe Self.proof(in: datagram, at: range.lowerBound, handle: envelope.handle)
    let peer = known(envelope.handle)
    guard challenges.redeem(token: token, handle: envelope.handle, salt: envelope.salt, now: now.monotonic),
      peer == nil || peer?.id == id, key.pair == nil || key.pair?.id == id
    else { return reject(\.rejectedUnproven) }
    // The sender is there now, so datagrams that it sealed before this proof, recorded or merely late, are refused from
    // now on. An existing replay window stays as it is, because it remembers which datagrams were seen.
    let verdict = senders.verdict(handle: envelope.handle, salt: envelope.salt, counter: envelope.counter)
    if case .unproven = verdict {
      let isOpen = senders.open(
        id, salt: envelope.salt, after: envelope.counter, recordSalt: peer?.salt,
        now: now.monotonic, known: known)
      guard isOpen else { return reject(\.rejectedWindowsFull) }
    }
    counters.echoesAccepted += 1
    return .proved(id)
  }

  private mutating func reject(_ kind: WritableKeyPath<SecurityCounters, UInt64>) -> Opened {
    counters[keyPath: kind] += 1
    return .rejected
  }

  // MARK: Challenges and their answers

  /// The length of the content of a challenge and of its answer: a token, and the second half of the sender's NodeID.
  private static let proofBytes = 16

  private static func proof(
    in datagram: UnsafeMutableRawBufferPointer, at offset: Int, handle: UInt64
  ) -> (token: UInt64, sender: NodeID) {
    let bytes = UnsafeRawBufferPointer(datagram)
    let token = unsafe DatagramEnvelope.read(bytes, at: offset, count: 8)
    let low = unsafe DatagramEnvelope.read(bytes, at: offset + 8, count: 8)
    return (token, NodeID(high: handle, low: low))
  }

  private mutating func answer(
    _ token: UInt64, channel: DatagramEnvelope.Channel, receiver: NodeID, pair: PairwisePeerKeys.Pair?,
    counting kind: WritableKeyPath<SecurityCounters, UInt64>
  ) -> Opened {
    var plaintext: [UInt8] = []
    plaintext.write(token)
    plaintext.write(identity.low)
    var sealed: [UInt8] = []
    swap(&sealed, &reply)
    seal(plaintext, channel: channel, for: receiver, pair: pair, into: &sealed)
    reply = sealed
    counters[keyPath: kind] += 1
    return .answered
  }

  // MARK: Sealing datagrams

  /// Replaces the content of `sealed` by a sealed datagram.
  private mutating func seal(
    _ plaintext: [UInt8], channel: DatagramEnvelope.Channel, for receiver: NodeID, pair: PairwisePeerKeys.Pair?,
    into sealed: inout [UInt8]
  ) {
    sealed.removeAll(keepingCapacity: true)
    sealed.append(contentsOf: repeatElement(0, count: plaintext.count + Self.overhead))
    let count = unsafe plaintext.withUnsafeBytes { input in
      unsafe sealed.withUnsafeMutableBytes { unsafe seal(input, channel: channel, for: receiver, pair: pair, into: $0) }
    }
    sealed.removeLast(sealed.count - count)
  }

  private mutating func seal(
    _ plaintext: UnsafeRawBufferPointer, channel: DatagramEnvelope.Channel, for receiver: NodeID,
    pair: PairwisePeerKeys.Pair?, into output: UnsafeMutableRawBufferPointer
  ) -> Int {
    guard output.count >= plaintext.count + Self.overhead else { return 0 }
    // 2^64 packets under one salt are out of reach. If the counter did run out, a new salt would keep the nonces
    // unique.
    if counter == .max { setSalt(random.next()) }
    counter += 1
    let key = DatagramKey(cluster: keyring.sealing, pair: pair)
    let envelope = DatagramEnvelope(
      channel: channel, key: key.cluster.id.raw, handle: identity.handle, salt: salt, counter: counter,
      isPaired: pair != nil)
    let isSealed = unsafe cipher.seal(plaintext, envelope, key: key, receiver: receiver, into: output)
    return isSealed ? plaintext.count + Self.overhead : 0
  }
}
