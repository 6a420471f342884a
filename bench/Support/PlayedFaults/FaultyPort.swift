import NIOCore
import Shoal

/// A port that can stand still, and can have cut links. Confined to its event loop.
final class FaultyPort: TransportPort, TransportReceiver, @unchecked Sendable {
  let eventLoop: any EventLoop
  private let inner: any TransportPort
  private var receiver: (any TransportReceiver)?
  private var blocked: Set<Endpoint> = []
  private var standstill: Standstill?
  private var streams: [ObjectIdentifier: FaultyStream] = [:]

  init(_ inner: any TransportPort, on eventLoop: any EventLoop) { (self.inner, self.eventLoop) = (inner, eventLoop) }

  // MARK: Faults

  /// The share of sent datagrams that are dropped.
  var lossPercent = 0
  var isStandingStill: Bool { standstill != nil }
  private var sockets: [SocketKind: any Channel] { (inner as? NodeSocketSet)?.channels ?? [:] }

  /// Does something now, or when the pause of this member is over.
  func whenRunning(_ work: @escaping () -> Void) { if let standstill { standstill.hold(work) } else { work() } }

  func standStill(_ kind: StandstillKind) {
    guard standstill == nil, receiver != nil else { return }
    standstill = Standstill(kind: kind)
    setReading(false)
    if kind == .machine, let server = sockets[.server] { standstill?.fillAcceptQueue(of: server) }
  }

  func goOn() {
    guard let standstill = standstill.take() else { return }
    if standstill.kind == .machine, let server = sockets[.server], let datagrams = sockets[.datagrams] {
      standstill.discardDatagrams(of: datagrams)
      standstill.emptyAcceptQueue(of: server, backlog: NodeSocketSet.backlog)
    }
    for work in standstill.held { work() }
    setReading(true)
  }

  func cutLinks(to endpoints: Set<Endpoint>) {
    blocked = endpoints
    _ = cutStreams { $0.dialled.map(endpoints.contains) ?? false }
  }

  func cutStreams(where isCut: (FaultyStream) -> Bool) -> Int {
    let cut = streams.values.filter { $0.remoteEndpoint != nil && isCut($0) }
    for stream in cut { stream.cut() }
    return cut.count
  }

  private func setReading(_ isReading: Bool) {
    for channel in Array(sockets.values) + streams.values.compactMap(\.channel) {
      try? channel.syncOptions?.setOption(.autoRead, value: isReading)
    }
  }

  // MARK: Passing calls on

  var endpoint: Endpoint? { inner.endpoint }

  func start(_ receiver: any TransportReceiver) {
    self.receiver = receiver
    inner.start(self)
  }

  func send(_ datagram: RawSpan, to endpoint: Endpoint) -> Bool {
    if lossPercent > 0, Int.random(in: 0..<100) < lossPercent { return true }
    return !isStandingStill && !blocked.contains(endpoint) && inner.send(datagram, to: endpoint)
  }

  func connect(to endpoint: Endpoint, timeout: TimeAmount, receiver: any StreamReceiver) -> any TransportStream {
    let stream = add(FaultyStream(at: self, dialled: endpoint))
    // A dial over a cut link gets no answer, so the member gives it up at its own deadline.
    stream.begin(on: blocked.contains(endpoint) ? nil : inner.connect(to: endpoint, timeout: timeout, receiver: stream))
    stream.pass(to: receiver)
    return stream
  }

  func localAddress(towards endpoint: Endpoint) -> Endpoint? { inner.localAddress(towards: endpoint) }

  func close() -> EventLoopFuture<Void> {
    receiver = nil
    standstill.take()?.release()
    return inner.close()
  }

  func received(_ datagram: ByteBuffer, from source: Endpoint) {
    if !isStandingStill { receiver?.received(datagram, from: source) }
  }

  func readComplete() { if !isStandingStill { receiver?.readComplete() } }

  func accept(_ inner: any TransportStream) -> (any StreamReceiver)? {
    let stream = add(FaultyStream(at: self, dialled: nil))
    stream.begin(on: inner)
    whenRunning { [self] in
      if let next = receiver?.accept(stream) { stream.pass(to: next) } else { stream.close() }
    }
    return stream
  }

  private func add(_ stream: FaultyStream) -> FaultyStream {
    streams[ObjectIdentifier(stream)] = stream
    return stream
  }

  fileprivate func forget(_ stream: FaultyStream) { streams[ObjectIdentifier(stream)] = nil }
}

/// A stream whose events and writes wait while its port stands still.
final class FaultyStream: TransportStream, StreamReceiver, @unchecked Sendable {
  let dialled: Endpoint?
  private let port: FaultyPort
  private var inner: (any TransportStream)?
  private var receiver: (any StreamReceiver)?
  /// Whether the member itself has closed the stream. It then hears of the end even during a pause.
  private var isClosed = false

  init(at port: FaultyPort, dialled: Endpoint?) { (self.port, self.dialled) = (port, dialled) }

  fileprivate func begin(on inner: (any TransportStream)?) { self.inner = inner }
  fileprivate func pass(to receiver: any StreamReceiver) { self.receiver = receiver }
  fileprivate var channel: (any Channel)? { (inner as? SocketStream)?.channel }

  /// Ends the stream as if the network had failed.
  fileprivate func cut() {
    let inner = inner
    ended(.silent)
    inner?.close()
  }

  var localEndpoint: Endpoint? { inner?.localEndpoint }
  var remoteEndpoint: Endpoint? { inner?.remoteEndpoint }
  var isWritable: Bool { inner?.isWritable ?? false }
  var isProxied: Bool { inner?.isProxied ?? false }

  func write(_ bytes: ByteBuffer) { inner?.write(bytes) }
  func flush() { port.whenRunning { self.inner?.flush() } }
  func finish() { port.whenRunning { if let inner = self.inner { inner.finish() } else { self.close() } } }

  func close() {
    isClosed = true
    if let inner { inner.close() } else { ended(.closed) }
  }

  func connected() { port.whenRunning { self.receiver?.connected() } }
  func received(_ bytes: ByteBuffer) { port.whenRunning { self.receiver?.received(bytes) } }
  func readComplete() { port.whenRunning { self.receiver?.readComplete() } }
  func writabilityChanged() { port.whenRunning { self.receiver?.writabilityChanged() } }

  func ended(_ reason: StreamEnd) {
    inner = nil
    port.forget(self)
    if isClosed { receiver.take()?.ended(reason) } else { port.whenRunning { self.receiver.take()?.ended(reason) } }
  }
}
