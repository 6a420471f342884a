public import Logging
public import NIOCore
public import ShoalCore

/// The network of a member or client: datagrams for failure detection and gossip, and streams for everything else.
///
/// ```
/// Transport ── open ─▶ TransportPort ── send ────▶ datagram ─▶ TransportReceiver of another port
///                                    ── connect ─▶ TransportStream ◀─ accept ──┘
/// ```
/// A transport lies below the encryption, so it never sees keys or plain text. Addresses are IP addresses with ports,
/// since the records of members hold them. `TransportConformance` in `ShoalTesting` checks an implementation.
///
/// Shoal calls ports and streams only on `TransportContext.eventLoop`, and they must call their receivers there too.
/// No call may block. `send`, `write` and `flush` must not deliver bytes before they return, even to another port on the
/// same event loop.
public protocol Transport: Sendable {
  /// Opens the network for one member or client.
  ///
  /// - Throws: `MeshError` with code `.portInUse` when the address is taken. `Mesh.start` reports errors of other types
  ///   as `.addressUnavailable`.
  func open(_ context: TransportContext) async throws -> any TransportPort
}

/// What a transport needs to know about the member or client that opens it.
public struct TransportContext: Sendable {
  /// The address to listen on, where port 0 asks for a free port. Nil for a client, which only dials streams.
  public let address: Endpoint?
  let reporter: Reporter

  /// The event loop to which the port and its streams are confined.
  public var eventLoop: any EventLoop { reporter.eventLoop }
  /// The logger of the member or client.
  public var logger: Logger { reporter.logger }

  /// Creates a context, to open a transport in a test.
  public init(address: Endpoint?, eventLoop: any EventLoop, logger: Logger = Logger(label: "shoal")) {
    self.init(address: address, reporter: Reporter(logger, runtime: SystemRuntime(), on: eventLoop))
  }

  init(address: Endpoint?, reporter: Reporter) { (self.address, self.reporter) = (address, reporter) }
}

/// The open network of one member or client.
public protocol TransportPort: AnyObject, Sendable {
  /// The address on which this port listens; nil for a client. Read from any thread.
  var endpoint: Endpoint? { get }

  /// Begins to pass on datagrams and new streams, and keeps the receiver until `close()`. A client does not call it.
  func start(_ receiver: any TransportReceiver)

  /// Sends a datagram of up to 4,096 bytes. It arrives whole or not at all, in any order.
  ///
  /// - Returns: false when the datagram is known to be lost.
  func send(_ datagram: RawSpan, to endpoint: Endpoint) -> Bool

  /// Dials a stream. The receiver gets `connected()` or `ended(_:)` after this method has returned.
  ///
  /// - Parameter timeout: how long to wait for an answer. The stream then ends as `.silent`.
  func connect(to endpoint: Endpoint, timeout: TimeAmount, receiver: any StreamReceiver) -> any TransportStream

  /// Returns the address from which this machine reaches an endpoint now. Members without a configured address use it
  /// to follow changes of their machine's address. Default nil: unknown.
  func localAddress(towards endpoint: Endpoint) -> Endpoint?

  /// Stops listening, so that dials are refused. Open streams stay open. The future completes when the address is free.
  func close() -> EventLoopFuture<Void>
}

extension TransportPort {
  public func localAddress(towards endpoint: Endpoint) -> Endpoint? { nil }
}

/// Gets what arrives at a port.
public protocol TransportReceiver: AnyObject, Sendable {
  /// Takes a datagram. `source` is the address on which its sender listens, as far as the transport can tell.
  func received(_ datagram: ByteBuffer, from source: Endpoint)
  /// Must follow each batch of datagrams. The answers to them are sent only then.
  func readComplete()
  /// Takes a stream that another process has dialled. It is connected already. The dialling side always writes first, so
  /// a transport may wait for the first four bytes before it calls this method.
  ///
  /// - Returns: the receiver for the stream; nil to make the transport close it.
  func accept(_ stream: any TransportStream) -> (any StreamReceiver)?
}

extension Transport {
  /// Opens the network for a member, or without an address for a client.
  func open(at address: Endpoint?, reporter: Reporter) async throws(MeshError) -> any TransportPort {
    do { return try await open(TransportContext(address: address, reporter: reporter)) } catch {
      throw error as? MeshError ?? MeshError(.addressUnavailable, "the transport cannot be opened: \(error)")
    }
  }
}
