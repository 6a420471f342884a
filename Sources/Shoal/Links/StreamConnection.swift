import NIOCore
import ShoalCore
import ShoalSecurity

/// One encrypted connection: a `SecureStream` between a stream of the transport and the engine. Confined to the event
/// loop.
final class StreamConnection: StreamReceiver, @unchecked Sendable {
  let id: StreamID
  /// The endpoint that was dialled; nil for inbound connections.
  let dialled: Endpoint?
  /// The local and the remote address of the connection; nil before it is made.
  private(set) var path: StreamPath?
  private let connections: Connections
  private var secure: SecureStream
  /// Nil after the transport has closed the stream.
  private var stream: (any TransportStream)?
  private var isAuthenticated = false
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

  /// Longest time for the handshake, and for sending the remaining data before a close. After it, the connection is
  /// closed.
  static let patience = TimeAmount.seconds(3)
  /// How often a late process may extend a handshake, each time by at most `patience`.
  private static let excuseLimit = 4
  private static let tolerance = TimeAmount.nanoseconds(Int64(StallGuard.tolerance))

  init(id: StreamID, dialling dialled: Endpoint?, secure: consuming SecureStream, among connections: Connections) {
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

  /// Encrypts one frame, which `flush` then sends. A long frame is compressed first, if both sides can do that.
  func write(_ frame: RawSpan) {
    guard isCompressing, let compressed = connections.compressor?.compress(frame, at: reporter.runtime.monotonic) else {
      return seal(frame)
    }
    let saved = frame.byteCount - compressed.count
    reporter.count { $0.streamBytesSaved += UInt64(saved) }
    seal(compressed.rawSpan)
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
    path = StreamPath(remote: remote, local: local)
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
      if let later = secure.laterKeyring { connections.owner?.adopt(later) }
      connections.opened(self, peer: peer)
    case .frame:
      // The owner reads the frame in place, without a copy. That works because it does not write to this stream
      // meanwhile.
      secure.withFrame { pass($0) }
    case .failed(let failure):
      if !isAuthenticated { reporter.count { $0.handshakesFailed += 1 } }
      end(failure)
      closeAfterWrites()
    }
  }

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
