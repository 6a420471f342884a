import NIOCore
import Shoal
import Synchronization

/// Records what a transport passes to one port, and the rules that it breaks meanwhile.
final class TransportEventRecorder: TransportReceiver {
  typealias Datagram = (bytes: [UInt8], source: Endpoint)

  private struct State {
    var datagrams: [Datagram] = []
    /// Datagrams that `readComplete()` has not followed yet.
    var batch: [Datagram] = []
    var accepted: [StreamEventRecorder] = []
    var dialled: [StreamEventRecorder] = []
    var isRejecting = false
    var isClosed = false
    var violation: String?
  }

  let eventLoop: any EventLoop
  private let port: any TransportPort
  private let state = Mutex(State())

  init(_ port: any TransportPort, on eventLoop: any EventLoop) { (self.port, self.eventLoop) = (port, eventLoop) }

  var endpoint: Endpoint { port.endpoint ?? Endpoint(v4: 0, port: 0) }
  var datagrams: [Datagram] { state.withLock(\.datagrams) }
  /// The number of datagrams, whether or not `readComplete()` has followed.
  var datagramCount: Int { state.withLock { $0.datagrams.count + $0.batch.count } }
  var accepted: [StreamEventRecorder] { state.withLock(\.accepted) }
  var violation: String? { state.withLock(\.violation) }

  func call(_ body: @escaping @Sendable (any TransportPort) -> Void) async throws {
    try await eventLoop.submit { body(self.port) }.get()
  }

  /// Dials a stream, and passes it to `next` in the same turn of the event loop.
  func dial(
    _ endpoint: Endpoint, timeout: TimeAmount, then next: @escaping @Sendable (any TransportStream) -> Void = { _ in }
  ) async throws -> StreamEventRecorder {
    let probe = StreamEventRecorder(at: self)
    state.withLock { $0.dialled.append(probe) }
    try await call { port in
      let stream = port.connect(to: endpoint, timeout: timeout, receiver: probe)
      probe.begin(on: stream)
      next(stream)
    }
    return probe
  }

  func rejectStreams() { state.withLock { $0.isRejecting = true } }

  /// Closes the port and its streams, unless that was done before.
  func close() async throws {
    let streams = state.withLock { state -> [StreamEventRecorder]? in
      defer { (state.isClosed, state.accepted, state.dialled) = (true, [], []) }
      return state.isClosed ? nil : state.accepted + state.dialled
    }
    guard let streams else { return }
    for stream in streams { try await stream.call { $0.close() } }
    try await eventLoop.flatSubmit { self.port.close() }.get()
  }

  func note(_ violation: String, unless isKept: Bool) {
    if !isKept { state.withLock { $0.violation = $0.violation ?? violation } }
  }

  func checkLoop(_ function: String = #function) {
    note("\(function) was called outside of the port's event loop", unless: eventLoop.inEventLoop)
  }

  func received(_ datagram: ByteBuffer, from source: Endpoint) {
    checkLoop()
    state.withLock { $0.batch.append((Array(buffer: datagram), source)) }
  }

  func readComplete() {
    checkLoop()
    state.withLock { ($0.datagrams, $0.batch) = ($0.datagrams + $0.batch, []) }
  }

  func accept(_ stream: any TransportStream) -> (any StreamReceiver)? {
    checkLoop()
    guard !state.withLock({ $0.isRejecting || $0.isClosed }) else { return nil }
    let probe = StreamEventRecorder(at: self)
    probe.begin(on: stream)
    state.withLock { $0.accepted.append(probe) }
    return probe
  }
}

/// Records the events of one stream.
final class StreamEventRecorder: StreamReceiver {
  private struct State {
    var stream: (any TransportStream)?
    var isConnected = false
    var bytes: [UInt8] = []
    /// Bytes that `readComplete()` has not followed yet.
    var batch: [UInt8] = []
    var toldWritable: Bool?
    var end: StreamEnd?
  }

  private let port: TransportEventRecorder
  private let state = Mutex(State())

  init(at port: TransportEventRecorder) { self.port = port }

  var isConnected: Bool { state.withLock(\.isConnected) }
  var bytes: [UInt8] { state.withLock(\.bytes) }
  /// The number of bytes, whether or not `readComplete()` has followed.
  var byteCount: Int { state.withLock { $0.bytes.count + $0.batch.count } }
  /// Whether the stream was writable at the latest `writabilityChanged()`.
  var toldWritable: Bool? { state.withLock(\.toldWritable) }
  var end: StreamEnd? { state.withLock(\.end) }

  func begin(on stream: any TransportStream) { state.withLock { $0.stream = stream } }

  func call<Value: Sendable>(_ body: @escaping @Sendable (any TransportStream) -> Value) async throws -> Value {
    guard let stream = state.withLock(\.stream) else { throw CancellationError() }
    return try await port.eventLoop.submit { body(stream) }.get()
  }

  func connected() { record { $0.isConnected = true } }
  func received(_ bytes: ByteBuffer) { record { $0.batch += bytes.readableBytesView } }

  func readComplete() {
    record { state in
      state.bytes += state.batch
      state.batch = []
    }
  }

  func writabilityChanged() {
    let isWritable = state.withLock(\.stream)?.isWritable
    record { $0.toldWritable = isWritable }
  }

  func ended(_ reason: StreamEnd) {
    record { state in
      state.bytes += state.batch
      state.end = reason
    }
  }

  private func record(_ function: String = #function, _ change: (inout State) -> Void) {
    port.checkLoop(function)
    port.note(
      "\(function) was called within connect(to:timeout:receiver:)", unless: state.withLock { $0.stream != nil })
    port.note("\(function) was called after ended(_:)", unless: end == nil)
    state.withLock { change(&$0) }
  }
}
