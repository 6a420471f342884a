import NIOCore
import ShoalCore
import ShoalSecurity

/// A transport without UDP: datagrams travel over TCP connections of their own, to the port that accepts streams.
///
/// ```
/// sender ── "SHDG" ‖ its port ‖ length, datagram ‖ length, datagram … ──▶ receiver
/// ```
/// Ports and lengths are two bytes, most significant first. A connection carries datagrams one way, and its sender
/// replaces it after 10 s. So idle connections end, and a link does not wait for TCP's backoff after an outage.
public struct TCPTransport: Transport {
  private let streams: any Transport

  /// Creates the transport. Its socket is opened when a member or client starts.
  public init() { streams = SocketTransport(only: .server) }

  /// Creates a transport that uses only the streams of another transport.
  public init(over streams: any Transport) { self.streams = streams }

  /// Whether this transport opens sockets of its own.
  package var usesSockets: Bool { streams is SocketTransport }

  public func open(_ context: TransportContext) async throws -> any TransportPort {
    TCPPort(try await streams.open(context), reporter: context.reporter)
  }
}

extension Transport where Self == TCPTransport {
  /// TCP alone, for networks and platforms without UDP.
  public static var tcp: TCPTransport { TCPTransport() }
}

/// Carries datagrams over the streams of another port.
private final class TCPPort: TransportPort, TransportReceiver, @unchecked Sendable {
  /// The first bytes of a connection for datagrams. The streams of members begin with "SHOL".
  static let magic: UInt32 = 0x5348_4447
  /// Time after which a sender replaces its connection.
  static let lifetime = TimeAmount.seconds(10)
  /// Longest wait for an answer to a dial, for the first bytes of an accepted connection, and for a close.
  static let patience = TimeAmount.seconds(3)
  /// Most connections for datagrams that this port dials. Beyond it, the oldest is closed.
  private static let outboundLimit = 256
  /// Most accepted connections that carry datagrams, or have not said yet what they carry. Beyond it, the oldest
  /// connection of the host with the most connections is closed.
  private static let inboundLimit = 1_024
  /// The lengths that an encrypted datagram can have. Another length closes its connection.
  static let lengths = SealedDatagram.overhead...DatagramHandler.longestDatagram

  /// The accepted connections of one other host.
  private struct Host {
    var inlets: [DatagramInlet] = []
    /// Limits the host's datagrams, which are not authenticated yet. A connection that exceeds it is closed.
    var budget = TokenBucket(perSecond: 5_000, burst: 1_000)
  }

  private let reporter: Reporter
  private(set) var receiver: (any TransportReceiver)?
  private let inner: any TransportPort
  private var outbound: [Endpoint: DatagramOutlet] = [:]
  private var hosts: [Endpoint: Host] = [:]
  private var inboundCount = 0
  private var nextNumber: UInt64 = 0

  init(_ inner: any TransportPort, reporter: Reporter) { (self.inner, self.reporter) = (inner, reporter) }

  var eventLoop: any EventLoop { reporter.eventLoop }
  var endpoint: Endpoint? { inner.endpoint }

  func start(_ receiver: any TransportReceiver) {
    self.receiver = receiver
    inner.start(self)
  }

  func send(_ datagram: RawSpan, to target: Endpoint) -> Bool {
    guard receiver != nil, let endpoint, Self.lengths.contains(datagram.byteCount) else { return false }
    if let outlet = outbound[target] { return outlet.send(datagram) }
    if outbound.count >= Self.outboundLimit { outbound.values.min { $0.number < $1.number }?.retire() }
    nextNumber += 1
    let outlet = DatagramOutlet(number: nextNumber, from: endpoint.port, to: target, at: self)
    outbound[target] = outlet
    outlet.dial(through: inner)
    return outlet.send(datagram)
  }

  func connect(to endpoint: Endpoint, timeout: TimeAmount, receiver: any StreamReceiver) -> any TransportStream {
    inner.connect(to: endpoint, timeout: timeout, receiver: receiver)
  }

  func localAddress(towards endpoint: Endpoint) -> Endpoint? { inner.localAddress(towards: endpoint) }

  func close() -> EventLoopFuture<Void> {
    receiver = nil
    for outlet in outbound.values.sorted(by: { $0.number < $1.number }) { outlet.retire() }
    for inlet in hosts.values.flatMap(\.inlets).sorted(by: { $0.number < $1.number }) { inlet.close() }
    return inner.close()
  }

  /// Ignores the datagrams of the other transport.
  func received(_ datagram: ByteBuffer, from source: Endpoint) {}
  func readComplete() {}

  func accept(_ stream: any TransportStream) -> (any StreamReceiver)? {
    guard let host = stream.remoteEndpoint?.with(port: 0) else { return nil }
    if inboundCount >= Self.inboundLimit {
      let busiest = hosts.values.max { ($0.inlets.count, $1.inlets[0].number) < ($1.inlets.count, $0.inlets[0].number) }
      busiest?.inlets[0].close()
    }
    nextNumber += 1
    let inlet = DatagramInlet(number: nextNumber, stream, from: host, at: self)
    hosts[host, default: Host()].inlets.append(inlet)
    inboundCount += 1
    return inlet
  }

  /// Counts one datagram of a host, and returns whether the host is within its limit.
  func admitsDatagram(from host: Endpoint) -> Bool { hosts[host]?.budget.take(at: reporter.runtime.monotonic) ?? false }

  func forget(_ outlet: DatagramOutlet) { if outbound[outlet.target] === outlet { outbound[outlet.target] = nil } }

  func forget(_ inlet: DatagramInlet) {
    guard let place = hosts[inlet.host]?.inlets.firstIndex(where: { $0 === inlet }) else { return }
    hosts[inlet.host]?.inlets.remove(at: place)
    inboundCount -= 1
    if hosts[inlet.host]?.inlets.isEmpty == true { hosts[inlet.host] = nil }
  }
}

/// A connection that carries datagrams to one other port.
private final class DatagramOutlet: StreamReceiver, @unchecked Sendable {
  /// Most bytes that wait for the dial. Further datagrams are dropped.
  private static let waitingLimit = 65_536

  let number: UInt64
  let target: Endpoint
  private let port: TCPPort
  private var stream: (any TransportStream)?
  /// The bytes to send when the dial succeeds; nil afterwards.
  private var waiting: ByteBuffer?
  private var timer: Scheduled<Void>?

  init(number: UInt64, from source: UInt16, to target: Endpoint, at port: TCPPort) {
    (self.number, self.target, self.port) = (number, target, port)
    var head = ByteBuffer()
    head.writeMultipleIntegers(TCPPort.magic, source)
    waiting = head
  }

  func dial(through inner: any TransportPort) {
    stream = inner.connect(to: target, timeout: TCPPort.patience, receiver: self)
    timer = port.eventLoop.scheduleTask(in: TCPPort.lifetime) { self.retire() }
  }

  func send(_ datagram: RawSpan) -> Bool {
    guard let stream, waiting.map({ $0.readableBytes < Self.waitingLimit }) ?? stream.isWritable else { return false }
    var frame = ByteBufferAllocator().buffer(capacity: 2 + datagram.byteCount)
    frame.writeInteger(UInt16(datagram.byteCount))
    _ = unsafe datagram.withUnsafeBytes { unsafe frame.writeBytes($0) }
    if waiting?.writeBuffer(&frame) == nil {
      stream.write(frame)
      stream.flush()
    }
    return true
  }

  /// Takes no more datagrams, and closes the connection when it has sent the last one.
  func retire() {
    port.forget(self)
    timer?.cancel()
    guard let stream else { return }
    timer = port.eventLoop.scheduleTask(in: TCPPort.patience) { stream.close() }
    stream.finish()
  }

  func connected() {
    if let bytes = waiting.take() { stream?.write(bytes) }
    stream?.flush()
  }

  /// Closes the connection, because a port that takes datagrams sends nothing back.
  func received(_ bytes: ByteBuffer) { stream?.close() }
  func readComplete() {}
  func writabilityChanged() {}

  func ended(_ reason: StreamEnd) {
    port.forget(self)
    timer.take()?.cancel()
    stream = nil
  }
}

/// An accepted connection. Its first bytes tell whether it carries datagrams, or is passed on as a stream.
private final class DatagramInlet: StreamReceiver, @unchecked Sendable {
  private enum Use {
    case unknown
    case datagrams(source: Endpoint)
    case stream(any StreamReceiver)
    case closed
  }

  let number: UInt64
  /// The remote address, with port 0.
  let host: Endpoint
  private let port: TCPPort
  private let stream: any TransportStream
  private var use = Use.unknown
  private var unread = ByteBuffer()
  private var timer: Scheduled<Void>?

  init(number: UInt64, _ stream: any TransportStream, from host: Endpoint, at port: TCPPort) {
    (self.number, self.stream, self.host, self.port) = (number, stream, host, port)
    close(in: TCPPort.patience)
  }

  func close() {
    leavePort(for: .closed)
    stream.close()
  }

  func received(_ bytes: ByteBuffer) {
    if case .stream(let receiver) = use { return receiver.received(bytes) }
    if case .closed = use { return }
    unread.writeImmutableBuffer(bytes)
    if case .unknown = use { findUse() }
    while case .datagrams(let source) = use, let length = unread.peekInteger(as: UInt16.self) {
      guard TCPPort.lengths.contains(Int(length)) else { return close() }
      guard let datagram = unread.readLengthPrefixedSlice(as: UInt16.self) else { break }
      guard port.admitsDatagram(from: host) else { return close() }
      port.receiver?.received(datagram, from: source)
    }
    unread.discardReadBytes()
  }

  func connected() {}

  func readComplete() {
    if case .stream(let receiver) = use { receiver.readComplete() } else { port.receiver?.readComplete() }
  }

  func writabilityChanged() { if case .stream(let receiver) = use { receiver.writabilityChanged() } }

  func ended(_ reason: StreamEnd) {
    if case .stream(let receiver) = use { receiver.ended(reason) }
    leavePort(for: .closed)
  }

  private func findUse() {
    guard let first = unread.peekInteger(as: UInt32.self) else { return }
    guard first == TCPPort.magic else {
      guard let receiver = port.receiver?.accept(stream) else { return close() }
      leavePort(for: .stream(receiver))
      defer { unread = ByteBuffer() }
      return receiver.received(unread)
    }
    guard let (_, sourcePort) = unread.readMultipleIntegers(as: (UInt32, UInt16).self) else { return }
    use = .datagrams(source: host.with(port: sourcePort))
    close(in: TCPPort.lifetime + TCPPort.patience)
  }

  private func close(in time: TimeAmount) {
    timer?.cancel()
    timer = port.eventLoop.scheduleTask(in: time) { self.close() }
  }

  private func leavePort(for next: Use) {
    use = next
    timer.take()?.cancel()
    port.forget(self)
  }
}
