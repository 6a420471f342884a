import NIOCore
import ShoalCore
import ShoalSecurity

/// One encrypted connection: a `SecureStream` between a stream of the transport and the engine. Confined to the event
/// loop.
final class StreamConnection: StreamReceiver, @unchecked Sendable {
  let id: StreamID
  /// The endpoint that was dialled; nil for inbound connections.
  let dialled: Endpoint?
  /// The process that was dialled, if this side has begun a handshake with identities; nil otherwise.
  let identifying: NodeID?
  /// Why the handshake with identities has failed, if this connection tries again with the cluster key alone.
  let earlierFailure: StreamFailure?
  /// The local and the remote address of the connection; nil before it is made.
  private(set) var path: StreamEndpoints?
  private let connections: PeerConnectionManager
  private var secure: SecureStream
  /// Nil after the transport has closed the stream.
  private var stream: (any TransportStream)?
  private(set) var isAuthenticated = false
  private var relay = Relay.none
  /// Whether a frame was written or received. The first frame says what a connection is for.
  private var hasBegun = false
  /// How far the peer was when the connection opened; nil before, and for a process that was no member then.
  private var distance: Distance?
  /// Whether both sides can compress and expand frames.
  private var isCompressing = false
  /// Ends the handshake, or the wait for the last writes.
  private var deadline: Scheduled<Void>?
  /// Whether the connection has ended for its owner, which gets no more events of it.
  private var isDone = false
  /// How often the handshake got more time, because this process itself was late.
  private var excuses = 0
  private var reporter: Reporter { connections.reporter }

  /// Whether the other end of the connection is a helper that relays it.
  private enum Relay {
    case none
    /// The helper can read the frames.
    case readable
    /// The two members encrypt the frames. The other member's first frame, its hello, may still be awaited.
    case encrypted(RelayedStream, awaitsHello: Bool)
  }

  /// Longest time for the handshake, and for sending the remaining data before a close. After it, the connection is
  /// closed.
  static let patience = TimeAmount.seconds(3)
  /// How often a late process may extend a handshake, each time by at most `patience`.
  private static let excuseLimit = 4
  private static let tolerance = TimeAmount.nanoseconds(Int64(StallGuard.tolerance))

  init(
    id: StreamID, dialling dialled: Endpoint?, identifying: NodeID? = nil, after earlierFailure: StreamFailure? = nil,
    secure: consuming SecureStream,
    among connections: PeerConnectionManager
  ) {
    (self.identifying, self.earlierFailure) = (identifying, earlierFailure)
    self.id = id
    self.dialled = dialled
    self.secure = secure
    self.connections = connections
  }

  func begin(on stream: any TransportStream) {
    self.stream = stream
    notePath()
    armDeadline(Self.patience)
  }

  /// Whether the transport accepts more data without buffering it in memory.
  var isWritable: Bool { stream?.isWritable ?? false }
  var isProxied: Bool { stream?.isProxied ?? false }
  /// The process at the other end, once the connection is authenticated.
  var peer: NodeID { secure.peer }
  /// What the handshake with identities has shown; nil after a handshake with the cluster key alone.
  var identified: MutualAuthHandshake.Result? { secure.identified }

  /// Whether the connection may stay: its peers are not banned or expired, and have identities if these are required.
  func isAllowed(by trust: NodeTrustConfiguration, now: Now) -> Bool {
    guard isAuthenticated else { return true }
    func isValid(_ certificate: MeshCertificate) -> Bool {
      trust.problem(withTermsOf: certificate, now: now) == nil && !trust.hasExpired(at: now)
    }
    guard identified?.peer.map({ isValid($0.certificate) }) ?? !trust.policy.isRequired else { return false }
    switch relay {
    case .none: return true
    case .readable: return !trust.policy.isRequired
    case .encrypted(let relayed, _): return relayed.certificate.map(isValid) ?? true
    }
  }

  /// Closes at once, and tells the owner.
  func dismiss() {
    end(.reset)
    stream?.close()
  }

  /// Encrypts one frame, which `flush` then sends. A long frame is compressed first, if both sides can do that.
  func write(_ frame: RawSpan) {
    if !exchange(&hasBegun, with: true), let target = RelayedStream.member(in: frame, ofType: .relay) {
      seal(frame)
      let relayed = connections.relayedStream(to: target)
      relay = relayed.map { .encrypted($0, awaitsHello: false) } ?? .readable
      return sendPieces()
    }
    guard isCompressing, let compressed = connections.compressor?.compress(frame, at: reporter.runtime.monotonic) else {
      return route(frame)
    }
    let saved = frame.byteCount - compressed.count
    reporter.count { $0.streamBytesSaved += UInt64(saved) }
    route(compressed.rawSpan)
  }

  func flush() { stream?.flush() }

  /// Closes after all written data has been sent, or after `patience`. The owner gets no more events of this
  /// connection.
  func closeAfterWrites() {
    isDone = true
    guard let stream else { return }
    deadline?.cancel()
    deadline = reporter.eventLoop.scheduleTask(in: Self.patience) { stream.close() }
    stream.finish()
  }

  /// Closes at once. The owner gets no more events of this connection.
  func abort() {
    isDone = true
    stream?.close()
  }

  // MARK: Events of the transport

  func connected() {
    guard !isDone else { return }
    notePath()
    var output: [UInt8] = []
    secure.start(into: &output)
    send(output)
    connections.owner?.streamConnected(self)
  }

  func received(_ bytes: ByteBuffer) {
    guard !isDone else { return }
    secure.append(bytes.readableBytesSpan)
    var output: [UInt8] = []
    while !isDone, let arrival = secure.next(output: &output) {
      if !output.isEmpty { send(output) }
      output.removeAll()
      handle(arrival)
    }
    if !output.isEmpty { send(output) }
  }

  func readComplete() { if !isDone { connections.owner?.streamsRead() } }
  func writabilityChanged() { if !isDone { connections.owner?.streamWritable(id, isWritable) } }

  func ended(_ reason: StreamEnd) {
    stream = nil
    deadline.take()?.cancel()
    if reason == .silent, !isDone { reporter.count { $0.handshakesTimedOut += 1 } }
    end(StreamFailure(reason))
    connections.gone(self)
  }

  // MARK: Handshake and frames

  private func notePath() {
    guard let remote = stream?.remoteEndpoint, let local = stream?.localEndpoint else { return }
    path = StreamEndpoints(remote: remote, local: local)
  }

  private func armDeadline(_ patience: TimeAmount) {
    let due = reporter.eventLoop.now + patience
    deadline = reporter.eventLoop.scheduleTask(deadline: due) { [self] in
      guard !isAuthenticated, !isDone else { return }
      let lateness = reporter.eventLoop.now - due
      guard lateness <= Self.tolerance || excuses == Self.excuseLimit else {
        // This process itself is late, so the peer's data may still wait in the socket. The handshake gets more time.
        excuses += 1
        return armDeadline(min(lateness, Self.patience))
      }
      reporter.count { $0.handshakesTimedOut += 1 }
      end(.timedOut)
      stream?.close()
    }
  }

  private func handle(_ arrival: SecureStream.Arrival) {
    switch arrival {
    case .opened(let peer):
      isAuthenticated = true
      distance = connections.owner?.distance(to: peer)
      deadline.take()?.cancel()
      // The peer may have been banned during the handshake.
      guard connections.allows(self) else { return dismiss() }
      // Bans come before keys, so that this process never passes a key to a banned one.
      if let policy = identified?.policy { connections.owner?.adopt(policy) }
      if let later = secure.laterKeyring { connections.owner?.adopt(later) }
      if !isDone { connections.opened(self, peer: peer) }
    case .frame:
      // The owner reads the frame in place, without a copy. That works because it does not write to this stream
      // meanwhile.
      guard hasBegun, case .none = relay else { return inspect(secure.withFrame(Self.copy)) }
      secure.withFrame { pass($0) }
    case .failed(let failure):
      if !isAuthenticated { reporter.count { $0.handshakesFailed += 1 } }
      end(failure)
      closeAfterWrites()
    }
  }

  /// Takes the first frame of a connection, or any frame of a relayed one.
  private func inspect(_ frame: [UInt8]) {
    var piece = frame[...]
    if !exchange(&hasBegun, with: true) {
      // After this frame, the engine takes only the messages of a client from the connection.
      if identified?.peer?.certificate.role == .client, frame.first != FrameType.client.rawValue { return dismiss() }
      if let origin = RelayedStream.member(in: frame.rawSpan, ofType: .relayed) {
        piece = frame.dropFirst(RelayedStream.headBytes)
        let relayed = piece.first == RelayedStream.pieceType ? connections.relayedStream(from: origin) : nil
        relay = relayed.map { .encrypted($0, awaitsHello: true) } ?? .readable
      }
    }
    guard case .encrypted(let relayed, _) = relay else { return pass(frame.rawSpan) }
    let bytes = Array(piece)
    guard let frames = relayed.receive(piece: bytes.rawSpan) else { return dismiss() }
    sendPieces()
    flush()
    for frame in frames where !isDone {
      guard case .encrypted(_, awaitsHello: true) = relay else {
        pass(frame.rawSpan)
        continue
      }
      relay = .encrypted(relayed, awaitsHello: false)
      connections.owner?.relayProved(id, origin: relayed.peer, hello: frame)
    }
  }

  private static func copy(_ frame: RawSpan) -> [UInt8] { unsafe frame.withUnsafeBytes { unsafe Array($0) } }

  private func pass(_ frame: RawSpan) {
    guard let owner = connections.owner else { return }
    guard let compressor = connections.compressor else { return owner.streamReceived(id, frame: frame) }
    if FrameCompressor.isOffer(frame) { isCompressing = true }
    // A damaged compressed frame is passed on as it is. The engine counts it as a fault and closes the connection.
    guard let expanded = compressor.expand(frame) else { return owner.streamReceived(id, frame: frame) }
    owner.streamReceived(id, frame: expanded.rawSpan)
  }

  private func end(_ failure: StreamFailure) {
    guard !isDone else { return }
    isDone = true
    connections.ended(self, failure: failure)
  }

  /// Encrypts a frame for the peer, and before that for the member beyond a helper.
  private func route(_ frame: RawSpan) {
    guard case .encrypted(let relayed, _) = relay else { return seal(frame) }
    relayed.write(frame)
    sendPieces()
  }

  private func sendPieces() {
    guard case .encrypted(let relayed, _) = relay else { return }
    for piece in relayed.takePieces() { seal(piece.rawSpan) }
  }

  private func seal(_ frame: RawSpan) {
    let size = frame.byteCount + SecureStream.overhead
    var buffer = ByteBufferAllocator().buffer(capacity: size)
    let count = unsafe buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: size) { bytes in
      unsafe secure.write(frame, into: bytes)
    }
    if count > 0 { write(sealed: buffer) }
  }

  private func send(_ bytes: [UInt8]) {
    write(sealed: ByteBuffer(bytes: bytes))
    flush()
  }

  private func write(sealed bytes: ByteBuffer) {
    reporter.count {
      $0.streamWrites += 1
      $0.streamBytesWritten += UInt64(bytes.readableBytes)
      $0.add(UInt64(bytes.readableBytes), over: distance)
    }
    stream?.write(bytes)
  }
}

extension StreamFailure {
  fileprivate init(_ reason: StreamEnd) {
    switch reason {
    case .refused: self = .refused
    case .silent: self = .timedOut
    case .unreachable: self = .unreachable
    case .overloaded: self = .overloaded
    case .closed: self = .closedByPeer
    case .reset: self = .reset
    }
  }
}
