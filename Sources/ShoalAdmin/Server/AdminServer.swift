#if Tools
import Foundation
import Hummingbird
import HummingbirdCore
public import Logging
import NIOCore
import NIOPosix
public import ServiceLifecycle
public import Shoal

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
/// The server describes its routes at `/v1/openapi.yaml`.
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
    /// A further address, for metrics and probes alone, without tokens and TLS; nil for none.
    package var metricsAddress: AdminAddress?
    /// Whether a token is also generated beside those of `tokenFile`, if local commands reach the address by default.
    package var hasLocalToken = false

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

  /// Maximum number of requests at a time that have the ordinary budget. Further ones are queued.
  static let requestLimit = 64

  /// The address of the server, with the port that the system chose if 0 was asked for.
  package var address: AdminAddress { api.address }
  /// The address for metrics and probes alone; nil without one.
  package var metricsAddress: AdminAddress? { monitoring?.address }
  /// The file that this server wrote its generated token to; nil if it has none.
  package let writtenTokenFile: String?

  /// The tokens and the certificate of this server. They also hold for gRPC.
  package let access: AdminAccess
  private let dispatcher: RequestDispatcher
  private let api: HTTPListener
  private let monitoring: HTTPListener?
  /// Reads the certificate again when its files change.
  private let watching: Task<Void, Never>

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
    let dispatcher = RequestDispatcher(
      tls: access.tls, logger: configuration.logger, makeGuard: access.makeGuard(at: configuration.address))
    var logger = configuration.logger
    logger.logLevel = max(logger.logLevel, .warning)

    let limit = APIConcurrencyLimits.connectionLimit
    let api: HTTPListener
    do {
      api = try await HTTPListener(
        at: configuration.address, tls: access.tls, connectionLimit: limit, logger: logger,
        directRoutes: dispatcher.directRoutes
      ) { [origins = configuration.origins] request, context in
        try await CORSMiddleware.respond(to: request, allowing: origins) {
          try await dispatcher.respond(to: request, context: context)
        }
      }
    } catch {
      throw bindFailure(error, of: "The HTTP API", at: configuration.address, option: "--admin")
    }
    var monitoring: HTTPListener?
    do throws(AdminError) {
      if let wanted = configuration.metricsAddress {
        let address = AdminAddress(host: ListeningHost.found(for: wanted.host), port: wanted.port)
        // Its own limit keeps clients without a token from taking the connections of the HTTP API.
        do {
          monitoring = try await HTTPListener(
            at: address, tls: nil, connectionLimit: limit / 4, logger: logger, directRoutes: { _ in nil },
            respond: dispatcher.respond(toMonitoring:context:))
        } catch { throw bindFailure(error, of: "Metrics", at: address, option: "--metrics-address") }
      }
      let file = try access.writeToken(forPort: api.address.port)
      return AdminServer(
        api: api, monitoring: monitoring, writtenTokenFile: file, access: access, dispatcher: dispatcher, logger: logger
      )
    } catch {
      await stop([api, monitoring])
      throw error
    }
  }

  private init(
    api: HTTPListener, monitoring: HTTPListener?, writtenTokenFile: String?, access: AdminAccess,
    dispatcher: RequestDispatcher,
    logger: Logger
  ) {
    (self.api, self.monitoring, self.writtenTokenFile) = (api, monitoring, writtenTokenFile)
    (self.access, self.dispatcher) = (access, dispatcher)
    watching = Task { if let served = access.tls { await access.configuration.tls?.watch(served, logger) } }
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

  /// The cached answers about members; nil until the mesh has started.
  package var memberAnswers: MemberAnswers? { dispatcher.present?.answers }

  /// The number of requests that were answered without the router.
  package var directAnswerCount: Int { api.directAnswerCount }

  /// All routes, as in `GET /v1/members/{name}`; empty until the mesh has started.
  package var routes: [String] { dispatcher.present.map { AdminRoutes.list($0.makeRouter()) } ?? [] }

  /// Answers requests about a mesh from now on.
  ///
  /// - Parameter agent: nil for a member in another program.
  package func serve(_ mesh: Mesh, of agent: (any AgentControl)? = nil) { dispatcher.open(for: mesh, of: agent) }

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
    await Self.stop([api, monitoring])
    watching.cancel()
    removeTokenFile()
  }

  private static func stop(_ listeners: [HTTPListener?]) async {
    // Waits in new tasks: the present one may be cancelled, and a cancelled task cannot wait.
    let stops = listeners.compactMap(\.self).map { listener in
      listener.holdAnswers()
      return Task { await listener.stop() }
    }
    for stop in stops { await stop.value }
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
