#if Tools
import GRPCCore
import GRPCNIOTransportHTTP2TransportServices
public import ServiceLifecycle
import Logging
import Shoal
public import ShoalAdmin

/// Serves a mesh to programs in every language, over gRPC. The contract is the file `shoal/v1/shoal.proto`.
///
/// ```swift
/// let admin = try await AdminServer.start(for: mesh, on: "127.0.0.1:7947")
/// let grpc = try await MeshGRPCServer.start(beside: admin, on: "127.0.0.1:7948")
/// ```
/// The server accepts the tokens of the HTTP API, with the same roles, and has the same certificate. It also
/// serves gRPC's health service and reflection.
public final class MeshGRPCServer: Service {
  /// Maximum number of calls at a time that have the ordinary budget. Further ones are queued.
  private static let callLimit = 256
  /// How long `shutdown` waits for calls under way before it cuts them off.
  private static let shutdownGrace = Duration.seconds(2)

  /// The address of the server, with the port that the system chose if 0 was asked for.
  package let address: AdminAddress
  private let server: GRPCServer<HTTP2ServerTransport.Custom<GRPCConnectionListener>>
  private let running: Task<(any Error)?, Never>
  private let gate: CallGate

  /// Serves the mesh of an HTTP API.
  ///
  /// - Parameters:
  ///   - admin: the HTTP API of the mesh. It must run for as long as this server.
  ///   - address: `HOST:PORT`. With port 0 the system chooses a port.
  /// - Throws: `AdminError` when the address is in use, or when other machines can reach it and the HTTP API has
  ///   no token file. Nothing is left running then.
  public static func start(beside admin: AdminServer, on address: String) async throws(AdminError) -> MeshGRPCServer {
    try await start(beside: admin, at: try AdminAddress(address), answersRequests: false)
  }

  /// Serves the mesh of an HTTP API.
  ///
  /// - Parameter answersRequests: whether clients may answer requests of other members. Only for programs without
  ///   request handlers of their own, because clients would replace these.
  package static func start(
    beside admin: AdminServer, at address: AdminAddress, answersRequests: Bool
  ) async throws(AdminError) -> MeshGRPCServer {
    let address = AdminAddress(host: ListeningHost.found(for: address.host), port: address.port)
    try admin.access.configuration.requireTokens(for: "gRPC", at: address)
    let connections = ConcurrencyLimiter(limit: APIConcurrencyLimits.connectionLimit)
    let budgets = APIConcurrencyLimits(
      ordinary: callLimit, connections: connections.limit, logger: admin.access.configuration.logger)
    let transport = HTTP2ServerTransport.Custom(
      listenerFactory: GRPCConnectionListener(
        address: address, makeContext: try admin.access.makeContexts(for: ["h2"]), connections: connections,
        budgets: budgets),
      config: GRPCConnectionListener.configuration)
    let gate = CallGate(makeGuard: admin.access.makeGuard(at: address), admin: admin, budgets: budgets)
    let server = GRPCServer(
      transport: transport,
      services: [
        ShoalGRPCService(admin: admin, answersRequests: answersRequests), StandardServices(admin: admin),
      ],
      interceptors: [gate])
    let running = Task { () -> (any Error)? in
      do {
        try await server.serve()
        return nil
      } catch { return (error as? RuntimeError)?.cause ?? error }
    }
    guard let bound = await transport.listeningAddress, let port = bound.ipv4?.port ?? bound.ipv6?.port else {
      throw AdminServer.bindFailure(
        await running.value ?? CancellationError(), of: "gRPC", at: address, option: "--grpc")
    }
    return MeshGRPCServer(
      address: address.with(port: UInt16(clamping: port)), gate: gate, server: server, running: running)
  }

  private init(
    address: AdminAddress, gate: CallGate,
    server: GRPCServer<HTTP2ServerTransport.Custom<GRPCConnectionListener>>,
    running: Task<(any Error)?, Never>
  ) {
    self.address = address
    self.gate = gate
    self.server = server
    self.running = running
  }

  /// Where gRPC is served, as `HOST:PORT`.
  public var endpoint: String { "\(address)" }

  /// Serves until graceful shutdown or cancellation, then ends as `shutdown()` does.
  public func run() async throws {
    try? await gracefulShutdown()
    // Shuts down in a new task: the present one may be cancelled, and a cancelled task cannot wait.
    await Task { await self.shutdown() }.value
  }

  /// Ends all streams, lets other calls finish for 2 s at most, and closes all sockets.
  public func shutdown() async {
    gate.close()
    server.beginGracefulShutdown()
    let limit = Task { [running] in
      if (try? await Task.sleep(for: Self.shutdownGrace)) != nil { running.cancel() }
    }
    _ = await running.value
    limit.cancel()
  }
}
#endif
