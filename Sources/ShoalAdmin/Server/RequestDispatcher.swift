#if Tools
import HTTPTypes
import Hummingbird
import Logging
import NIOCore
import Shoal
import Synchronization

/// Answers requests about a mesh. Until the mesh has started, the answer is 503.
final class RequestDispatcher: Sendable {
  struct Served: Sendable {
    let makeRouter: @Sendable () -> Router<BasicRequestContext>
    let calls: ClientAPIService
    let answers: MemberAnswers
    let gate: RequestGate
    /// The task that sends events to all clients that watch.
    let telling: Task<Void, Never>
  }

  private let makeGuard: @Sendable () -> AdminRequestAuthorizer
  private let tls: WatchedFiles<AdminTLS.Served>?
  private let served = Mutex<Served?>(nil)
  /// The routes, which are built for the first request.
  private let responder = Mutex<RouterResponder<BasicRequestContext>?>(nil)
  /// The direct routes of each event loop that has had a plain request.
  private let directRoutes = Mutex<[ObjectIdentifier: DirectRoutes]>([:])
  private let budgets: APIConcurrencyLimits

  init(
    tls: WatchedFiles<AdminTLS.Served>?, logger: Logger, makeGuard: @escaping @Sendable () -> AdminRequestAuthorizer
  ) {
    budgets = APIConcurrencyLimits(
      ordinary: AdminServer.requestLimit, connections: APIConcurrencyLimits.connectionLimit, logger: logger)
    self.tls = tls
    self.makeGuard = makeGuard
  }

  var present: Served? { served.withLock { $0 } }

  func open(for mesh: Mesh, of agent: (any AgentControl)?) {
    let calls = ClientAPIService(for: mesh)
    mesh.meters.enable(.httpCall, .httpWait)
    let answers = MemberAnswers(mesh)
    let gate = RequestGate(makeGuard: makeGuard, budgets: budgets, meters: mesh.meters)
    let makeRouter = { @Sendable [tls] in
      AdminRoutes.router(for: calls, answers: answers, gate: gate, tls: tls, agent: agent)
    }
    served.withLock {
      $0 = Served(
        makeRouter: makeRouter, calls: calls, answers: answers, gate: gate, telling: Task { await calls.feed.follow() })
    }
    calls.listeners.attach()
  }

  /// Returns nil until the mesh has started.
  func directRoutes(on eventLoop: any EventLoop) -> DirectRoutes? {
    guard let present else { return nil }
    return directRoutes.withLock { all in
      let routes =
        all[ObjectIdentifier(eventLoop)]
        ?? DirectRoutes(for: present.calls, answers: present.answers, gate: present.gate, on: eventLoop)
      all[ObjectIdentifier(eventLoop)] = routes
      return routes
    }
  }

  func respond(to request: Request, context: BasicRequestContext) async throws -> Response {
    if let present {
      let routes = responder.withLock { responder in
        let routes = responder ?? present.makeRouter().buildResponder()
        responder = routes
        return routes
      }
      return try await routes.respond(to: request, context: context)
    }
    // The process counts as alive while it looks for its cluster.
    if request.uri.path == "/live" { return try AdminRoutes.answer(["status": "ok"]) }
    return AdminErrors.answer(.notJoined)
  }

  /// Answers a request at the address for metrics and probes.
  func respond(toMonitoring request: Request, context: BasicRequestContext) async throws -> Response {
    guard [.get, .head].contains(request.method), MonitoringRoutes.paths.contains(request.uri.path) else {
      let paths = MonitoringRoutes.paths.joined(separator: ", ")
      return AdminErrors.answer(AdminFailure(.notFound, "This address serves only GET \(paths)."))
    }
    guard request.uri.path == "/metrics", let mesh = present?.calls.mesh else {
      return try await respond(to: request, context: context)
    }
    let metrics = try await RequestGate.aside { [tls] in MonitoringRoutes.metrics(of: mesh, tls: tls) }
    return request.method == .head ? Response(status: .ok, headers: metrics.headers) : metrics
  }
}
#endif
