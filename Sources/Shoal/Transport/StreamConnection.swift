import NIOCore
import ShoalCore
import ShoalSecurity

/// One TCP connection: a `SecureStream` between the socket and the driver. Confined to the driver's event loop.
final class StreamConnection: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  let id: StreamID
  let isInbound: Bool
  /// The endpoint that was dialled; nil for inbound connections.
  let remote: Endpoint?
  /// The local and the remote address of the connection; nil before it is made.
  private(set) var path: StreamPath?
  private(set) var isAuthenticated = false
  private let driver: any StreamOwner
  private var stream: SecureStream
  private let compressor: FrameCompressor?
  /// Whether both sides can compress and expand frames.
  private var isCompressing = false
  private var channel: (any Channel)?
  private var deadline: Scheduled<Void>?
  /// Whether the connection has ended for its driver, which gets no more events of it.
  private var isDone = false
  /// How often the handshake got more time, because this process itself was late.
  private var excuses = 0
  #if Tools
    /// Whether the connection was made while a benchmark or test had paused the member.
    private var startsLate = false
  #endif

  /// Longest time for the handshake, and for sending the remaining data before a close. After it, the connection is
  /// closed.
  static let patience = TimeAmount.seconds(3)
  /// How often a late process may extend a handshake, each time by at most `patience`.
  private static let excuseLimit = 4
  private static let tolerance = TimeAmount.nanoseconds(Int64(StallGuard.tolerance))

  init(
    id: StreamID, isInbound: Bool, remote: Endpoint?, stream: consuming SecureStream, driver: any StreamOwner
  ) {
    self.id = id
    self.isInbound = isInbound
    self.remote = remote
    self.stream = stream
    self.driver = driver
    compressor = driver.compressor
  }

  func handlerAdded(context: ChannelHandlerContext) {
    channel = context.channel
    #if Tools
      guard !driver.isStandingStill else { return hold() }
    #endif
    armDeadline()
  }

  private func armDeadline(_ patience: TimeAmount = StreamConnection.patience) {
    let due = NIODeadline.now() + patience
    deadline = driver.eventLoop.assumeIsolated().scheduleTask(deadline: due) { [self] in
      guard !isAuthenticated else { return }
      let lateness = NIODeadline.now() - due
      guard lateness <= Self.tolerance || excuses == Self.excuseLimit else {
        // This process itself is late, so the peer's data may still wait in the socket. The handshake gets more time.
        excuses += 1
        armDeadline(min(lateness, Self.patience))
        return
      }
      driver.handshakeTimedOut()
      end(.timedOut)
      channel?.close(promise: nil)
    }
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    deadline?.cancel()
    deadline = nil
    channel = nil
    driver.streamGone(self)
  }

  func channelActive(context: ChannelHandlerContext) {
    let remote = context.remoteAddress.flatMap { Endpoint($0) }
    if let remote, let local = context.localAddress.flatMap({ Endpoint($0) }) {
      path = StreamPath(remote: remote, local: local)
    }
    guard !isInbound else { return driver.streamArrived(id, from: remote) }
    #if Tools
      startsLate = driver.isStandingStill
      guard !startsLate else { return }
    #endif
    start()
  }

  private func start() {
    var output: [UInt8] = []
    stream.start(into: &output)
    send(output)
    driver.streamConnected(id)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard !isDone else { return }
    let buffer = unwrapInboundIn(data)
    stream.append(buffer.readableBytesSpan)
    var output: [UInt8] = []
    while !isDone, let arrival = stream.next(output: &output) {
      if !output.isEmpty { send(output) }
      output.removeAll()
      handle(arrival)
    }
    if !output.isEmpty { send(output) }
  }

  func channelReadComplete(context: ChannelHandlerContext) {
    if !isDone { driver.streamsRead() }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    if !isDone { driver.streamWritable(id, isWritable) }
  }

  func channelInactive(context: ChannelHandlerContext) { end(.closedByPeer) }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    end(.reset)
    context.close(promise: nil)
  }

  /// Whether the socket accepts more data without buffering it in memory.
  var isWritable: Bool { channel?.isWritable ?? false }

  /// Encrypts one frame, which `flush` then sends. A long frame is compressed first, if both sides can do that.
  func write(_ frame: RawSpan) {
    guard isCompressing, let compressed = compressor?.compress(frame, at: SystemClock.now().monotonic) else {
      return seal(frame)
    }
    driver.transport.streamBytesSaved += UInt64(frame.byteCount - compressed.count)
    seal(compressed.rawSpan)
  }

  private func seal(_ frame: RawSpan) {
    guard let channel else { return }
    let size = frame.byteCount + SecureStream.overhead
    var buffer = channel.allocator.buffer(capacity: size)
    let count = unsafe buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: size) { bytes in
      unsafe stream.write(frame, into: bytes)
    }
    guard count > 0 else { return }
    driver.streamWritten(byteCount: count)
    channel.write(buffer, promise: nil)
  }

  func flush() { channel?.flush() }

  /// Completes when the socket has closed; nil when it already has.
  var closeFuture: EventLoopFuture<Void>? { channel?.closeFuture }

  /// Closes after all written data has been sent, or after `patience`. The driver gets no more events of this
  /// connection.
  func closeAfterWrites() {
    isDone = true
    finish()
  }

  /// Closes at once. The driver gets no more events of this connection.
  func abort() {
    isDone = true
    channel?.close(promise: nil)
  }

  #if Tools
    /// Ends the connection as if the network had failed.
    func cut() {
      end(.timedOut)
      channel?.close(promise: nil)
    }

    /// Pauses reading and the handshake deadline until `release()`.
    func hold() {
      deadline?.cancel()
      try? channel?.syncOptions?.setOption(.autoRead, value: false)
    }

    func release() {
      if !isAuthenticated { armDeadline() }
      if startsLate {
        startsLate = false
        start()
      }
      try? channel?.syncOptions?.setOption(.autoRead, value: true)
    }
  #endif

  private func finish() {
    guard let channel else {
      driver.streamGone(self)
      return
    }
    let timeout = driver.eventLoop.assumeIsolated().scheduleTask(in: Self.patience) { channel.close(promise: nil) }
    channel.writeAndFlush(ByteBuffer()).whenComplete { _ in
      timeout.cancel()
      channel.close(promise: nil)
    }
  }

  private func handle(_ arrival: SecureStream.Arrival) {
    switch arrival {
    case .opened(let peer):
      isAuthenticated = true
      deadline?.cancel()
      if let later = stream.laterKeyring { driver.adopt(later) }
      driver.streamOpened(self, peer: peer)
    case .frame:
      // The driver reads the frame in place, without a copy. That works because it does not write to this stream
      // meanwhile.
      stream.withFrame { received($0) }
    case .failed(let failure):
      if !isAuthenticated { driver.handshakeFailed() }
      end(failure)
      finish()
    }
  }

  private func received(_ frame: RawSpan) {
    guard let compressor else { return driver.streamReceived(id, frame: frame) }
    if FrameCompressor.isOffer(frame) { isCompressing = true }
    // A damaged compressed frame is passed on as it is. The engine counts it as a fault and closes the connection.
    guard let expanded = compressor.expand(frame) else { return driver.streamReceived(id, frame: frame) }
    driver.streamReceived(id, frame: expanded.rawSpan)
  }

  private func end(_ failure: StreamFailure) {
    guard !isDone else { return }
    isDone = true
    driver.streamEnded(id, failure: failure)
  }

  private func send(_ bytes: [UInt8]) {
    driver.streamWritten(byteCount: bytes.count)
    channel?.writeAndFlush(ByteBuffer(bytes: bytes), promise: nil)
  }
}
