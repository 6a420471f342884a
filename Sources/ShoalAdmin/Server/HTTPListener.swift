#if Tools
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Logging
import NIOCore
import NIOPosix
import Synchronization

/// One port on which an agent answers HTTP requests.
final class HTTPListener: Sendable {
  /// Size of all headers of a request together, in bytes. Longer requests are refused.
  private static let headerLimit = 16_384
  /// How long `stop` waits for answers under way before it cuts them off.
  private static let shutdownGrace = Duration.seconds(2)
  /// How long `stop` waits for connections that are still on the network, before it closes the port.
  private static let arrivalTime = Duration.milliseconds(100)

  /// The threads that serve HTTP. They run no member, so a burst of requests delays no probe.
  private static let loops = MultiThreadedEventLoopGroup(numberOfThreads: min(max(1, System.coreCount / 2), 4))

  /// What the connections of a listener share.
  final class Shared: Sendable {
    /// Whether the listener is stopping: it holds answers back until the port is closed.
    let isClosing = Atomic(false)
    let directAnswerCount = Atomic(0)
    /// Returns the routes for plain requests on an event loop; nil leaves all requests to the router.
    let directRoutes: @Sendable (any EventLoop) -> DirectRoutes?

    init(directRoutes: @escaping @Sendable (any EventLoop) -> DirectRoutes?) { self.directRoutes = directRoutes }
  }

  /// The address, with the port that the system chose if 0 was asked for.
  let address: AdminAddress
  private let shared: Shared
  private let server: Server<AdminChannel>
  private let running: Task<Void, Never>

  /// Opens the port. `stop` must follow.
  ///
  /// - Parameter connectionLimit: maximum number of open connections. Further ones wait in the kernel's queue, until
  ///   one is closed or has been idle for a second.
  /// - Throws: the system's error when the address cannot be bound.
  init(
    at address: AdminAddress, tls: WatchedFiles<AdminTLS.Served>?, connectionLimit: Int, logger: Logger,
    directRoutes: @escaping @Sendable (any EventLoop) -> DirectRoutes?,
    respond: @escaping @Sendable (Request, BasicRequestContext) async throws -> Response
  ) async throws {
    let shared = Shared(directRoutes: directRoutes)
    let http = HTTP1Channel(
      responder: { request, writer, channel in
        let context = BasicRequestContext(source: ApplicationRequestContextSource(channel: channel, logger: logger))
        let response = try await respond(request, context)
        if shared.isClosing.load(ordering: .relaxed) { try? await channel.parent?.closeFuture.get() }
        try await writer.write(response: response.head, body: response.body)
        if response.headers[.connection] == "close" { channel.close(mode: .output, promise: nil) }
      },
      configuration: HTTP1Channel.Configuration(
        httpDecoderConfiguration: .init(
          maxHeaderFieldSize: Self.headerLimit, maxHeaderListSize: Self.headerLimit, maxHeaderFieldCount: 100)))
    let (ports, bound) = AsyncThrowingStream<UInt16, any Error>.makeStream()
    let server = Server(
      childChannelSetup: AdminChannel(
        http: http, tls: tls, connections: OpenConnections(limit: connectionLimit), listener: shared),
      configuration: ServerConfiguration(
        address: .hostname(address.host, port: Int(address.port)), backlog: connectionLimit,
        availableConnectionsDelegate: .maximum(connectionLimit, logger: logger)),
      onServerRunning: { bound.yield(UInt16(clamping: $0.localAddress?.port ?? 0)) },
      eventLoopGroup: Self.loops,
      logger: logger)
    let running = Task {
      do {
        try await server.run()
        bound.finish()
      } catch {
        bound.finish(throwing: error)
      }
    }
    var iterator = ports.makeAsyncIterator()
    self.address = address.with(port: try await iterator.next() ?? 0)
    (self.shared, self.server, self.running) = (shared, server, running)
  }

  var directAnswerCount: Int { shared.directAnswerCount.load(ordering: .relaxed) }

  /// Lets answers under way finish, for 2 s at most, and closes all sockets. Call it in a task that is not cancelled.
  func stop() async {
    holdAnswers()
    await Self.waitForClients(Self.arrivalTime)
    Task { [server] in try? await server.shutdownGracefully() }
    await withTaskGroup(of: Void.self) { group in
      group.addTask { [running] in await running.value }
      group.addTask { await Self.waitForClients(Self.shutdownGrace) }
      await group.next()
      running.cancel()
      group.cancelAll()
    }
    await running.value
  }

  /// Makes all answers wait until `stop` has closed the port.
  func holdAnswers() { shared.isClosing.store(true, ordering: .relaxed) }

  /// Waits in short steps, so that a stall of this machine does not use up the clients' time.
  private static func waitForClients(_ time: Duration) async {
    for _ in 0..<20 { try? await Task.sleep(for: time / 20) }
  }
}
#endif
