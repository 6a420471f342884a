import Logging
import NIOCore
import NIOPosix
public import Shoal
import ShoalCore

/// Checks that a `Transport` provides the guarantees on which members rely. The checks run in real time.
///
/// ```swift
/// @Test(arguments: TransportConformance.Check.allCases)
/// func conforms(_ check: TransportConformance.Check) async throws {
///   try await TransportConformance(MyTransport()).run(check)
/// }
/// ```
public struct TransportConformance: Sendable {
  /// One guarantee that a transport must provide.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Check: String, Sendable, CaseIterable {
    /// Port 0 gets a free port. A taken port fails as `.portInUse`, and is free again after `close()`.
    case addresses
    /// Datagrams of 64 to 4,096 bytes arrive whole, with the address of their sender.
    case datagrams
    /// Bytes arrive in order in both directions, also from a client. `finish()` loses none.
    case streams
    /// A stream with many unsent bytes is not writable, and tells when it is again.
    case backpressure
    /// A stream ends exactly once at both ends when it is closed, is not accepted, or its dial is given up.
    case closing
    /// Nothing is delivered within `send`, `write` or `flush`, even between ports on one event loop.
    case reentrancy
    /// A dial to a closed port ends as `.refused`.
    case refusal
    /// A dial to `silentEndpoint` ends as `.silent`. Without that address, this check does nothing.
    case silence
  }

  /// A guarantee that a transport has violated.
  public struct Violation: Error, Sendable, CustomStringConvertible {
    public let description: String
  }

  private let transport: any Transport
  private let host: Endpoint
  private let silentEndpoint: Endpoint?

  /// - Parameters:
  ///   - transport: the transport to check.
  ///   - host: an address that the transport can listen on. Its port does not matter. Default 127.0.0.1.
  ///   - silentEndpoint: an address at which dials get no answer, if there is one.
  public init(
    _ transport: any Transport, host: Endpoint = Endpoint(v4: 0x7F00_0001, port: 0), silentEndpoint: Endpoint? = nil
  ) {
    (self.transport, self.host, self.silentEndpoint) = (transport, host.with(port: 0), silentEndpoint)
  }

  /// Runs one check.
  ///
  /// - Throws: `Violation`, and the errors with which the transport cannot be opened.
  public func run(_ check: Check) async throws {
    let one = try await open(at: host)
    let other = try await open(at: check == .streams ? nil : host, on: check == .reentrancy ? one.eventLoop : nil)
    var failure: (any Error)?
    do {
      switch check {
      case .addresses: try await checkAddresses(one, other)
      case .datagrams: try await checkDatagrams(one, other)
      case .streams: try await checkStreams(from: other, to: one)
      case .backpressure: try await checkBackpressure(from: other, to: one)
      case .closing: try await checkClosing(from: other, to: one)
      case .reentrancy: try await checkReentrancy(from: other, to: one)
      case .refusal:
        try await one.close()
        try await checkFailedDial(from: other, to: one.endpoint, timeout: .seconds(20), endsAs: .refused)
      case .silence:
        guard let silentEndpoint else { break }
        try await checkFailedDial(from: other, to: silentEndpoint, timeout: .milliseconds(300), endsAs: .silent)
      }
    } catch { failure = error }
    for port in [one, other] { try await port.close() }
    if let violation = one.violation ?? other.violation { throw Violation(description: violation) }
    if let failure { throw failure }
  }

  private func open(at address: Endpoint?, on eventLoop: (any EventLoop)? = nil) async throws -> TransportEventRecorder
  {
    let loop = eventLoop ?? MultiThreadedEventLoopGroup.singleton.next()
    let probe = TransportEventRecorder(
      try await transport.open(TransportContext(address: address, eventLoop: loop)), on: loop)
    if address != nil { try await probe.call { $0.start(probe) } }
    return probe
  }

  // MARK: The checks

  private func checkAddresses(_ one: TransportEventRecorder, _ other: TransportEventRecorder) async throws {
    try require(one.endpoint.port != 0 && one.endpoint != other.endpoint, "port 0 did not get a free port")
    do {
      try await open(at: one.endpoint).close()
      try require(false, "a port that is in use was opened again")
    } catch let error as MeshError where error.code == .portInUse {}
    try await one.close()
    try await open(at: one.endpoint).close()
  }

  private func checkDatagrams(_ one: TransportEventRecorder, _ other: TransportEventRecorder) async throws {
    for (sender, receiver) in [(one, other), (other, one)] {
      let all = [64, 1_200, 4_096].map(Self.pattern)
      for bytes in all {
        // Datagrams may be lost, so each is sent until it arrives.
        try await wait("a datagram of \(bytes.count) bytes did not arrive, followed by readComplete()") {
          try await sender.call { _ = $0.send(bytes.rawSpan, to: receiver.endpoint) }
          return receiver.datagrams.contains { $0.bytes == bytes }
        }
      }
      try require(receiver.datagrams.allSatisfy { all.contains($0.bytes) }, "a datagram arrived cut off or changed")
      try require(receiver.datagrams.allSatisfy { $0.source == sender.endpoint }, "a datagram names another source")
    }
  }

  private func checkStreams(from client: TransportEventRecorder, to member: TransportEventRecorder) async throws {
    let (near, far) = try await connect(from: client, to: member)
    let ends = try await near.call { ($0.remoteEndpoint, $0.localEndpoint) }
    try require(ends.0 == member.endpoint && ends.1 != nil, "a dialled stream does not know its addresses")
    try require(try await far.call { $0.remoteEndpoint } != nil, "an accepted stream does not know its addresses")
    let bytes = Self.pattern(3_000_000)
    try await far.call { stream in
      stream.write(ByteBuffer(bytes: bytes))
      stream.flush()
    }
    try await wait("flushed bytes did not arrive in order, followed by readComplete()") { near.bytes == bytes }
    try await near.call { stream in
      for start in stride(from: 0, to: bytes.count, by: 1_000) {
        stream.write(ByteBuffer(bytes: bytes[start..<start + 1_000]))
      }
      stream.finish()
    }
    try await wait("finish() did not end both ends of a stream") { near.end != nil && far.end != nil }
    try require(far.bytes == Self.greeting + bytes, "bytes before finish() were lost or changed")
  }

  private func checkBackpressure(from one: TransportEventRecorder, to other: TransportEventRecorder) async throws {
    let (near, _) = try await connect(from: one, to: other)
    try require(try await near.call { $0.isWritable }, "a new stream is not writable")
    let isFull = try await near.call { stream in
      defer { stream.flush() }
      for _ in 0..<1_024 where stream.isWritable { stream.write(ByteBuffer(repeating: 7, count: 65_536)) }
      return !stream.isWritable
    }
    try require(isFull, "a stream with 64 MiB of unsent bytes is still writable")
    try await wait("writabilityChanged() did not tell that a stream is writable again") { near.toldWritable == true }
  }

  private func checkClosing(from one: TransportEventRecorder, to other: TransportEventRecorder) async throws {
    let (near, far) = try await connect(from: one, to: other)
    try await far.call { $0.close() }
    try await wait("close() did not end both ends of a stream") { near.end != nil && far.end != nil }
    try await near.call { stream in
      stream.write(ByteBuffer(bytes: Self.greeting))
      stream.finish()
      stream.close()
    }
    let abandoned = try await one.dial(other.endpoint, timeout: .seconds(20)) { $0.close() }
    try await wait("close() did not end a dial") { abandoned.end != nil }
    other.rejectStreams()
    let rejected = try await greet(other, from: one)
    try await wait("a stream that was not accepted stays open") { rejected.end != nil }
  }

  private func checkReentrancy(from one: TransportEventRecorder, to other: TransportEventRecorder) async throws {
    let (near, far) = try await connect(from: one, to: other)
    let isWrittenThrough = try await near.call { stream in
      stream.write(ByteBuffer(bytes: Self.greeting))
      stream.flush()
      return far.byteCount > Self.greeting.count
    }
    try require(!isWrittenThrough, "bytes were delivered within write(_:) or flush()")
    let bytes = Self.pattern(64)
    try await one.call { port in
      _ = port.send(bytes.rawSpan, to: other.endpoint)
      other.note("a datagram was delivered within send(_:to:)", unless: other.datagramCount == 0)
    }
  }

  private func checkFailedDial(
    from port: TransportEventRecorder, to endpoint: Endpoint, timeout: TimeAmount, endsAs expected: StreamEnd
  ) async throws {
    let stream = try await port.dial(endpoint, timeout: timeout)
    try await wait("a dial that cannot succeed did not end") { stream.end != nil }
    try require(stream.end == expected, "a dial ended as \(stream.end ?? expected) instead of \(expected)")
  }

  // MARK: Helpers

  private static let greeting = Array("hello".utf8)

  private static func pattern(_ count: Int) -> [UInt8] { (0..<count).map { UInt8($0 % 251) } }

  private func greet(_ other: TransportEventRecorder, from port: TransportEventRecorder) async throws
    -> StreamEventRecorder
  {
    let stream = try await port.dial(other.endpoint, timeout: .seconds(20))
    try await wait("a dial did not succeed") { stream.isConnected }
    try await stream.call { stream in
      stream.write(ByteBuffer(bytes: Self.greeting))
      stream.flush()
    }
    return stream
  }

  private func connect(from port: TransportEventRecorder, to other: TransportEventRecorder) async throws -> (
    near: StreamEventRecorder, far: StreamEventRecorder
  ) {
    let near = try await greet(other, from: port)
    try await wait("a dialled stream was not accepted with its first bytes") {
      other.accepted.last?.bytes == Self.greeting
    }
    return (near, other.accepted[other.accepted.count - 1])
  }

  private func require(_ isKept: Bool, _ violation: String) throws {
    guard isKept else { throw Violation(description: violation) }
  }

  /// Waits for up to 30 s.
  private func wait(_ violation: String, until isReached: () async throws -> Bool) async throws {
    let clock = SystemRuntime().clock
    let end = clock.now + .seconds(30)
    while try await !isReached() {
      try require(clock.now < end, violation)
      try await clock.sleep(for: .milliseconds(10))
    }
  }
}
