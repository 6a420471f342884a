#if Tools
import Foundation
import HTTPTypes
import Hummingbird
import HummingbirdCore
public import Logging
import NIOCore
import NIOPosix
import NIOSSL
public import ServiceLifecycle
public import Shoal
import Synchronization

/// Serves the HTTP API of a mesh over HTTP, so that `shoal members`, `shoal why` and the other commands can ask the
/// process that embeds it.
///
/// ```swift
/// let mesh = try await Mesh.start(configuration)
/// let admin = try await AdminServer.start(for: mesh, on: "127.0.0.1:7947")
/// let group = ServiceGroup(
///   services: [mesh, admin, server], gracefulShutdownSignals: [.sigterm, .sigint], logger: logger)
/// try await group.run()
/// ```
/// Requests that change something need the token that the server writes to a file, where the command line finds it.
///
/// ```
/// GET  /                     a page that shows the cluster live
/// GET  /v1/events            all members, and then each change, as server-sent events
/// GET  /metrics              figures for Prometheus
/// GET  /live, /ready, /safe  200 or 503, for orchestrators: is it alive, may it get work, may a member be restarted
/// GET  /v1/health            whether the cluster is healthy, why not, and what to do
/// GET  /v1/members           all known members
/// GET  /v1/members/{name}    one name's records, with evidence
/// GET  /v1/members/{name}/metadata   the member's metadata: bytes, not JSON
/// GET  /v1/self              this member, its versions and counters
/// GET  /v1/coordinator       the coordinator and its epoch
/// GET  /v1/coordinator/history       the latest coordinators
/// GET  /v1/drain             how far a drain has come
/// POST /v1/drain             stop coordinating, after ?timeout=30 seconds at most if fencing tokens are in use
/// GET  /v1/pick              one available member with ?tag=KEY=VALUE, for proxies
/// GET  /v1/log               the log topics that are on; POST selects them with ?topic=
/// GET  /v1/backup            all stores, as a backup file; POST /v1/restore and the routes under it load one
/// GET  /v1/recovery          what the cluster has lost or waits for; POST …/acknowledge and …/accept-data-loss act on it
/// POST /v1/join              give this member a further ?seed=
/// POST /v1/undrain           coordinate again
/// POST /v1/abdicate          stop coordinating now; answers when the next term has started
/// POST /v1/elect             elect the coordinator anew, under a higher epoch
/// POST /v1/members/{name}/evict      remove the member for good
/// POST /v1/members/{name}/messages   send the body to the member; ?acknowledged=true waits for the receipt
/// POST /v1/members/{name}/ping       one round trip over UDP and one over TCP
/// POST /v1/broadcast         send the body to all members, or publish it with ?topic=; tells which members have it
/// POST /v1/listen            messages to this member, or with ?topic= publications; a line each, until a side ends it
/// POST /v1/tags              change tags: ?set=KEY=VALUE, or ?set=KEY= to remove one
/// POST /v1/reload            read the agent's settings again; tells what has changed, and what waits for a restart
/// GET  /v1/placement         which members have each partition; /{key} for one key
/// GET  /v1/stores/{store}/entries    the keys of a store, whole or in pages; GET, PUT and DELETE /{key} for one entry
/// GET  /v1/stores/{store}/changes    the entries, and then each change, as server-sent events
/// PUT  /v1/locks/{name}      take a cluster lock, or renew it with ?token=; DELETE releases it
/// POST /v1/limits/{name}/take        count one use if the limit allows it
/// PUT  /v1/jobs/{scheduler}/{id}     plan a job; DELETE forgets it
/// POST /v1/jobs/{scheduler}/take     get a job that is due; /{id}/done?token= says that it is done
/// GET  /v1/keys              the cluster's keys by id, and which members have not acknowledged them
/// POST /v1/keys              have all members accept the key in the body as well
/// POST /v1/keys/{id}/use     have all members encrypt with this key
/// POST /v1/keys/{id}/remove  have all members refuse this key
/// GET  /v1/identities        the members' certificates, and which members are not ready; POST /require or /accept
/// GET  /v1/bans              the banned names; POST applies the signed ban in the body
/// POST /v1/members/{name}/ban        refuse the certificates of a name; /unban lifts the ban
/// POST /v1/leave             leave the cluster and stop
/// ```
public final class AdminServer: Service {
  package struct Configuration: Sendable {
    package var address: AdminAddress
    /// A file with the operator's tokens, as `AdminTokens` reads it. With nil on loopback, a token is generated and
    /// written where the command line finds it. With nil beyond loopback, the server does not start.
    package var tokenFile: String?
    /// The server's certificate; nil for plain HTTP.
    package var tls: AdminTLS?
    /// The file for a generated token. Default: the path of `AdminTokenFile`.
    package var tokenPath: @Sendable (_ port: UInt16) -> String
    package var logger: Logger
    /// The origins of other web pages that may send requests, as `CORSMiddleware.origin` writes them.
    package var origins: Set<String> = []

    package init(
      address: AdminAddress = .standard, tokenFile: String? = nil, tls: AdminTLS? = nil, logger: Logger,
      tokenPath: @escaping @Sendable (_ port: UInt16) -> String = { AdminTokenFile.path(port: $0) }
    ) {
      self.address = address
      self.tokenFile = tokenFile
      self.tls = tls
      self.logger = logger
      self.tokenPath = tokenPath
    }
  }

  /// Maximum number of requests at a time that have the ordinary budget. Further ones are refused with 503.
  static let requestLimit = 64
  /// Time without a request after which a connection is closed.
  static let idleTimeout = TimeAmount.seconds(30)
  /// Size of all headers of a request together, in bytes. Longer requests are refused.
  static let headerLimit = 16_384
  /// How long `shutdown` waits for answers under way before it cuts them off.
  static let shutdownGrace = Duration.seconds(2)
  /// How long `shutdown` waits for connections that are still on the network, before it closes the port.
  static let arrivalTime = Duration.milliseconds(100)

  /// The address of the server, with the port that the system chose if 0 was asked for.
  package let address: AdminAddress
  /// The file that this server wrote its generated token to; nil with an operator's token.
  package let writtenTokenFile: String?

  /// The tokens and the certificate of this server. They also hold for gRPC.
  package let access: AdminAccess
  private let dispatcher: Dispatcher
  private let server: Server<AdminChannel>
  private let running: Task<Void, Never>

  /// Answers requests about a mesh. Until the mesh has started, the answer is 503.
  private final class Dispatcher: Sendable {
    struct Served: Sendable {
      let makeResponder: @Sendable () -> RouterResponder<BasicRequestContext>
      let calls: ClientAPIService
      /// The task that sends events to all clients that watch.
      let telling: Task<Void, Never>
    }

    private let makeGuard: @Sendable () -> AdminRequestAuthorizer
    private let tls: WatchedFiles<AdminTLS.Served>?
    private let served = Mutex<Served?>(nil)
    /// The routes, which are built for the first request.
    private let responder = Mutex<RouterResponder<BasicRequestContext>?>(nil)
    private let closing = Mutex(false)
    private let budgets: APIConcurrencyLimits

    /// Maximum number of open connections. Further ones wait in the kernel's queue.
    let connectionLimit = APIConcurrencyLimits.connectionLimit

    init(
      tls: WatchedFiles<AdminTLS.Served>?, logger: Logger, makeGuard: @escaping @Sendable () -> AdminRequestAuthorizer
    ) {
      budgets = APIConcurrencyLimits(ordinary: requestLimit, connections: connectionLimit, logger: logger)
      self.tls = tls
      self.makeGuard = makeGuard
    }

    var present: Served? { served.withLock { $0 } }
    /// Whether the server is stopping: it holds answers back until the port is closed.
    var isClosing: Bool { closing.withLock { $0 } }
    func close() { closing.withLock { $0 = true } }

    func open(for mesh: Mesh, reload: (@Sendable () async throws -> ReloadReport)?) {
      let calls = ClientAPIService(for: mesh)
      let makeResponder = { @Sendable [tls, makeGuard, budgets] in
        AdminRoutes.router(for: calls, tls: tls, guard: makeGuard, budgets: budgets, reload: reload).buildResponder()
      }
      served.withLock {
        $0 = Served(makeResponder: makeResponder, calls: calls, telling: Task { await calls.feed.follow() })
      }
      calls.listeners.attach()
    }

    func respond(to request: Request, context: BasicRequestContext) async throws -> Response {
      if let present {
        let routes = responder.withLock { responder in
          let routes = responder ?? present.makeResponder()
          responder = routes
          return routes
        }
        return try await routes.respond(to: request, context: context)
      }
      // The process counts as alive while it looks for its cluster.
      if request.uri.path == "/live" { return try AdminRoutes.answer(["status": "ok"]) }
      return try AdminErrors.answer(.notJoined)
    }
  }

  /// Serves the HTTP API of a mesh.
  ///
  /// - Parameters:
  ///   - logger: gets warnings and errors of the server.
  ///   - mesh: the member to ask.
  ///   - address: `HOST:PORT`, default `127.0.0.1:7947`. With port 0 the system chooses a port.
  ///   - tokenFile: a file with a token per line, each behind its role: `read`, `operate` or `admin` (the default),
  ///     or behind the only stores that it may use, as in `stores:orders,cache.*`.
  ///     Needed beyond loopback, where every request must carry a token. Default nil: a new token is written at each
  ///     start. On loopback, reads need no token.
  ///   - tls: the files for TLS. Default nil: plain HTTP.
  /// - Throws: `AdminError` when the address is in use, or a file cannot be read or written. Nothing is left running
  ///   then.
  public static func start(
    for mesh: Mesh, on address: String = "127.0.0.1:7947", tokenFile: String? = nil,
    tls: AdminTLS? = nil, logger: Logger = Logger(label: "shoal")
  ) async throws(AdminError) -> AdminServer {
    let configuration = Configuration(
      address: try AdminAddress(address), tokenFile: tokenFile, tls: tls, logger: logger)
    return try await start(configuration, for: mesh)
  }

  /// Where the HTTP API is served, as `HOST:PORT`.
  public var endpoint: String { "\(address)" }

  /// Whether this machine can listen at an address now.
  package static func canListen(at address: AdminAddress) async -> Bool {
    let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
    guard let channel = try? await bootstrap.bind(host: address.host, port: Int(address.port)).get() else {
      return false
    }
    try? await channel.close()
    return true
  }

  /// Opens the port, writes the token file, and serves a mesh.
  ///
  /// - Throws: as `start(_:)` does.
  package static func start(_ configuration: Configuration, for mesh: Mesh) async throws(AdminError) -> AdminServer {
    let server = try await start(configuration)
    server.serve(mesh)
    return server
  }

  /// Opens the port and writes the token file; `serve` or `shutdown` must follow. Until `serve`, requests are answered
  /// with 503.
  ///
  /// - Throws: `.noToken` beyond loopback without a token file, or when a token file cannot be read or written;
  ///   `.addressUnavailable` when the address cannot be bound. Nothing is left running then.
  package static func start(_ configuration: Configuration) async throws(AdminError) -> AdminServer {
    var configuration = configuration
    configuration.address = AdminAddress(
      host: ListeningHost.found(for: configuration.address.host), port: configuration.address.port)
    let access = try AdminAccess(configuration)
    let dispatcher = Dispatcher(
      tls: access.tls, logger: configuration.logger, makeGuard: access.makeGuard(at: configuration.address))
    var logger = configuration.logger
    logger.logLevel = max(logger.logLevel, .warning)

    let (bound, continuation) = AsyncThrowingStream<UInt16, any Error>.makeStream()
    let server = Self.makeServer(configuration, dispatcher: dispatcher, tls: access.tls, logger: logger) { port in
      continuation.yield(port)
    }
    let running = Task { [logger, files = configuration.tls, served = access.tls] in
      let watching = Task { if let served { await files?.watch(served, logger) } }
      defer { watching.cancel() }
      do {
        try await server.run()
        continuation.finish()
      } catch {
        continuation.finish(throwing: error)
      }
    }
    let port: UInt16
    do {
      var iterator = bound.makeAsyncIterator()
      port = try await iterator.next() ?? 0
    } catch {
      throw Self.bindFailure(error, of: "The HTTP API", at: configuration.address, option: "--admin")
    }
    let address = configuration.address.with(port: port)
    let file = access.drawn == nil ? nil : configuration.tokenPath(port)
    let started = AdminServer(
      address: address, writtenTokenFile: file, access: access, dispatcher: dispatcher, server: server,
      running: running)
    do {
      if let file { try access.drawn?.write(to: file) }
    } catch {
      await started.shutdown()
      throw error
    }
    return started
  }

  private init(
    address: AdminAddress, writtenTokenFile: String?, access: AdminAccess, dispatcher: Dispatcher,
    server: Server<AdminChannel>,
    running: Task<Void, Never>
  ) {
    self.address = address
    self.writtenTokenFile = writtenTokenFile
    self.access = access
    self.dispatcher = dispatcher
    self.server = server
    self.running = running
  }

  /// The mesh that is served; nil until it has started.
  package var mesh: Mesh? { dispatcher.present?.calls.mesh }

  /// What clients may ask of the mesh.
  ///
  /// - Throws: `AdminFailure` until the mesh has joined its cluster.
  package var calls: ClientAPIService {
    get throws(AdminFailure) {
      guard let calls = dispatcher.present?.calls else { throw .notJoined }
      try calls.mesh.requireJoined()
      return calls
    }
  }

  /// Answers requests about a mesh from now on.
  ///
  /// - Parameter reload: reads the member's settings again; nil when there are none to read.
  package func serve(_ mesh: Mesh, reload: (@Sendable () async throws -> ReloadReport)? = nil) {
    dispatcher.open(for: mesh, reload: reload)
  }

  /// Serves until graceful shutdown or cancellation, then ends as `shutdown()` does.
  public func run() async throws {
    try? await gracefulShutdown()
    // Shuts down in a new task: the present one may be cancelled, and a cancelled task cannot wait.
    await Task { await self.shutdown() }.value
  }

  /// Lets answers under way finish, for 2 s at most. Then closes all sockets, ends all tasks, and removes the token
  /// file.
  ///
  /// The last answers are held back until the port is closed. After an answer, a client thus cannot send a request that
  /// is never answered.
  public func shutdown() async {
    dispatcher.present?.calls.close()
    dispatcher.present?.telling.cancel()
    dispatcher.close()
    // Waits in a new task: the present one may be cancelled, and a cancelled task cannot wait.
    await Task { await stopServing() }.value
    removeTokenFile()
  }

  private func stopServing() async {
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

  /// Waits in short steps, so that a stall of this machine does not use up the clients' time.
  private static func waitForClients(_ time: Duration) async {
    for _ in 0..<20 { try? await Task.sleep(for: time / 20) }
  }

  /// Removes the token file, unless another agent has taken the port and written its own.
  private func removeTokenFile() {
    guard let file = writtenTokenFile, let token = access.drawn, let written = try? AdminTokens.read(from: file) else {
      return
    }
    if written.role(for: token.bearer) != nil { try? FileManager.default.removeItem(atPath: file) }
  }

  /// Checks tokens and certificates, and throws what `start(_:)` would throw about them.
  package static func check(_ configuration: Configuration) throws(AdminError) { _ = try AdminAccess(configuration) }

  private static func makeServer(
    _ configuration: Configuration, dispatcher: Dispatcher, tls: WatchedFiles<AdminTLS.Served>?, logger: Logger,
    onBound: @escaping @Sendable (UInt16) -> Void
  ) -> Server<AdminChannel> {
    let http = HTTP1Channel(
      responder: { request, writer, channel in
        let context = BasicRequestContext(source: ApplicationRequestContextSource(channel: channel, logger: logger))
        let response = try await CORSMiddleware.respond(to: request, allowing: configuration.origins) {
          try await dispatcher.respond(to: request, context: context)
        }
        if dispatcher.isClosing { try? await channel.parent?.closeFuture.get() }
        try await writer.write(response: response.head, body: response.body)
        if response.headers[.connection] == "close" { channel.close(mode: .output, promise: nil) }
      },
      configuration: HTTP1Channel.Configuration(
        idleTimeout: idleTimeout,
        httpDecoderConfiguration: .init(
          maxHeaderFieldSize: headerLimit, maxHeaderListSize: headerLimit, maxHeaderFieldCount: 100)))
    return Server(
      childChannelSetup: AdminChannel(http: http, tls: tls),
      configuration: ServerConfiguration(
        address: .hostname(configuration.address.host, port: Int(configuration.address.port)),
        backlog: dispatcher.connectionLimit,
        availableConnectionsDelegate: .maximum(dispatcher.connectionLimit, logger: logger)),
      onServerRunning: { onBound(UInt16(clamping: $0.localAddress?.port ?? 0)) },
      eventLoopGroup: MultiThreadedEventLoopGroup.singleton,
      logger: logger)
  }

  /// Explains why a service cannot listen at an address.
  ///
  /// - Parameter option: the agent's option for the address.
  package static func bindFailure(
    _ error: any Error, of service: String, at address: AdminAddress, option: String
  ) -> AdminError {
    let reason =
      switch (error as? IOError)?.errnoCode {
      case EADDRINUSE: "it is in use, perhaps by another agent"
      case EADDRNOTAVAIL: "this machine has no such address"
      case EACCES: "this user may not use that port"
      default: "\(error)"
      }
    return AdminError(
      .addressUnavailable,
      "\(service) cannot be served on \(address): \(reason). Choose another with \(option) HOST:PORT; port 0 finds one."
    )
  }
}
#endif
