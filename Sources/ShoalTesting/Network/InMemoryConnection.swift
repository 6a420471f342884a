import DequeModule
import NIOCore
import Shoal

/// One end of a stream in a `MemoryNetwork`. Confined to the event loop of its port.
///
/// It behaves as TCP does. A dial succeeds while the other process is paused. Bytes wait while their link is cut, and
/// arrive when it is healed. A sender is not writable while too many of its bytes are unread.
final class InMemoryConnection: TransportStream, @unchecked Sendable {
  private enum Segment {
    case bytes(ByteBuffer)
    /// Tells the sender that the receiver has read this many bytes.
    case read(Int)
    case end(StreamEnd)
  }

  /// Unread bytes at which a sender is no longer writable.
  private static let window = 1 << 18
  /// Wait before a dial that got no answer is repeated.
  private static let dialInterval = TimeAmount.seconds(1)

  private let port: InMemoryNetworkPort
  private let remote: Endpoint
  /// The other end; nil before the dial has reached it, and when this end has sent its last segment.
  private var peer: InMemoryConnection?
  private var receiver: (any StreamReceiver)?
  private var isConnected = false
  private var isClosing = false
  private var timeout: Scheduled<Void>?
  private var unflushed = ByteBuffer()
  /// Segments that wait for their link.
  private var outgoing: Deque<Segment> = []
  private var isStalled = false
  /// When the latest segment arrives. No later segment arrives earlier.
  private var lastArrival = NIODeadline.distantPast
  private var unreadByPeer = 0
  private var unreportedReads = 0
  private var eventLoop: any EventLoop { port.eventLoop }

  init(at port: InMemoryNetworkPort, to remote: Endpoint) { (self.port, self.remote) = (port, remote) }

  var localEndpoint: Endpoint? { isConnected ? port.address : nil }
  var remoteEndpoint: Endpoint? { isConnected ? remote : nil }
  var isWritable: Bool { isConnected && !isClosing && unreadByPeer < Self.window }

  func write(_ bytes: ByteBuffer) {
    guard isConnected, !isClosing else { return }
    unflushed.writeImmutableBuffer(bytes)
    addUnread(bytes.readableBytes)
  }

  func flush() {
    guard unflushed.readableBytes > 0 else { return }
    send(.bytes(unflushed))
    unflushed = ByteBuffer()
  }

  func finish() {
    guard isConnected else { return close() }
    guard !isClosing else { return }
    flush()
    isClosing = true
    send(.end(.closed))
  }

  func close() {
    let hasLostBytes = outgoing.contains { if case .bytes = $0 { true } else { false } }
    (outgoing, unflushed) = ([], ByteBuffer())
    send(.end(hasLostBytes ? .reset : .closed))
    end(.closed)
  }

  // MARK: Dialling

  func dial(for receiver: any StreamReceiver, timeout: TimeAmount) {
    self.receiver = receiver
    self.timeout = eventLoop.scheduleTask(in: timeout) { self.end(.silent) }
    attemptDial()
  }

  private func attemptDial() {
    guard !isClosing else { return }
    let network = port.network
    guard !network.refusesDial(from: port.address, to: remote) else {
      eventLoop.scheduleTask(in: .microseconds(500)) { self.end(.refused) }
      return
    }
    guard network.hasHost(of: remote),
      let there = network.packetDelay(from: port.address, to: remote, isDatagram: false),
      let back = network.packetDelay(from: remote, to: port.address, isDatagram: false)
    else {
      eventLoop.scheduleTask(in: Self.dialInterval) { self.attemptDial() }
      return
    }
    eventLoop.scheduleTask(in: there + back) { [self] in
      guard !isClosing else { return }
      guard let target = network.port(at: remote), target.listener != nil else { return end(.refused) }
      let accepted = InMemoryConnection(at: target, to: port.address)
      (peer, isConnected) = (accepted, true)
      timeout.take()?.cancel()
      lastArrival = eventLoop.now + there
      target.eventLoop.scheduleTask(deadline: lastArrival) { accepted.accept(from: self) }
      receiver?.connected()
    }
  }

  private func accept(from peer: InMemoryConnection) {
    (self.peer, isConnected) = (peer, true)
    receiver = port.listener?.accept(self)
    if receiver == nil { close() }
  }

  // MARK: Segments

  private func send(_ segment: Segment) {
    guard peer != nil else { return }
    outgoing.append(segment)
    transmit()
  }

  private func transmit() {
    while !isStalled, let peer, let segment = outgoing.first {
      let delay = port.network.streamDelay(from: port.address, to: remote) { [self] in
        eventLoop.execute { [self] in
          isStalled = false
          transmit()
        }
      }
      guard let delay else { return isStalled = true }
      outgoing.removeFirst()
      lastArrival = max(lastArrival + .nanoseconds(1), eventLoop.now + delay)
      peer.eventLoop.scheduleTask(deadline: lastArrival) { peer.receive(segment) }
      guard case .end = segment else { continue }
      self.peer = nil
      end(.closed)
    }
  }

  private func receive(_ segment: Segment) {
    switch segment {
    case .bytes(let bytes):
      receiver?.received(bytes)
      receiver?.readComplete()
      unreportedReads += bytes.readableBytes
      guard unreportedReads >= Self.window / 4, !isClosing else { return }
      send(.read(unreportedReads))
      unreportedReads = 0
    case .read(let count): addUnread(-count)
    case .end(let reason):
      (peer, outgoing) = (nil, [])
      end(reason)
    }
  }

  private func addUnread(_ count: Int) {
    let wasWritable = isWritable
    unreadByPeer += count
    if isWritable != wasWritable { receiver?.writabilityChanged() }
  }

  private func end(_ reason: StreamEnd) {
    isClosing = true
    timeout.take()?.cancel()
    receiver.take()?.ended(reason)
  }
}
