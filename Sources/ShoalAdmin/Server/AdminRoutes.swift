#if Tools
import Foundation
import HTTPTypes
import Hummingbird
import Shoal
import ShoalCore
import Synchronization

/// The routes of the HTTP API. Bodies are JSON, except for metadata, entries, metrics, streams, the page, and texts
/// that are sent.
enum AdminRoutes {
  static func router(
    for calls: ClientAPIService, answers: MemberAnswers, gate: RequestGate, tls: WatchedFiles<AdminTLS.Served>?,
    agent: (any AgentControl)?
  ) -> Router<BasicRequestContext> {
    let mesh = calls.mesh
    let router = Router(options: .autoGenerateHeadEndpoints)
    let errors = AdminErrors()
    router.add(middleware: errors)
    router.add(middleware: gate)
    MemberListRoute(mesh: mesh, answers: answers).add(to: router)
    router.get("v1/members/:name") { request, context in
      try QueryParameters(of: request)
      try mesh.requireJoined()
      return try answer(await explanation(of: try name(in: context), in: mesh))
    }
    router.get("v1/members/:name/metadata") { request, context in
      try QueryParameters(of: request)
      let bytes = try await metadata(of: try name(in: context), in: mesh)
      return Response(
        status: .ok, headers: [.contentType: "application/octet-stream", .cacheControl: "no-store"],
        body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
    }
    router.get("v1/self") { request, _ in
      try QueryParameters(of: request)
      return try answer(SelfReport(mesh))
    }
    router.get("v1/coordinator") { request, _ in
      try QueryParameters(of: request)
      try mesh.requireJoined()
      return try answer(CoordinatorReport(mesh))
    }
    router.get("v1/coordinator/history") { request, _ in
      try QueryParameters(of: request)
      return try answer(CoordinatorHistoryReport(mesh))
    }
    router.post("v1/leave") { request, _ in
      try QueryParameters(of: request)
      let name = mesh.myself.name
      await mesh.leave()
      return try answer(LeaveReport(name: name))
    }
    router.get("v1/access") { request, _ in
      try QueryParameters(of: request)
      return try answer(["role": try gate.makeGuard().role(of: request.headers[.authorization]).rawValue])
    }
    router.get("v1/openapi.yaml") { request, _ in
      try QueryParameters(of: request)
      return Response(
        status: .ok, headers: [.contentType: "application/yaml"],
        body: ResponseBody(byteBuffer: ByteBuffer(bytes: PackageResources.openapi_yaml)))
    }
    MonitoringRoutes.add(to: router, for: mesh, tls: tls)
    EventRoutes(feed: calls.feed).add(to: router)
    MemberDetailRoutes(mesh: mesh, feed: calls.feed).add(to: router)
    OperatorActionRoutes(mesh: mesh, agent: agent).add(to: router)
    KeyringRoutes(mesh: mesh).add(to: router)
    IdentityRoutes(mesh: mesh).add(to: router)
    BackupRoutes(mesh: mesh).add(to: router)
    RecoveryRoutes(mesh: mesh).add(to: router)
    PickMemberRoute(mesh: mesh, members: answers.members).add(to: router)
    PoolRoute(mesh: mesh, answers: answers).add(to: router)
    PlacementRoutes(calls: calls).add(to: router)
    StoreRoutes(calls: calls).add(to: router)
    LockRoutes(locks: calls.locks).add(to: router)
    RateLimitRoutes(limits: calls.limits).add(to: router)
    JobRoutes(jobs: calls.jobs).add(to: router)
    DurableTopicRoutes(topics: calls.topics).add(to: router)
    MessageRoutes(calls: calls).add(to: router)
    let routes = list(router)
    errors.routes.withLock { $0 = routes.joined(separator: ", ") }
    return router
  }

  static func list(_ router: Router<BasicRequestContext>) -> [String] {
    router.routes.filter { $0.method != .head }.map { "\($0.method) \(route("\($0.path)"))" }.sorted()
  }

  /// A route as the manual writes it. A key may contain slashes, so the router has `**` for it.
  static func route(_ path: String) -> String {
    path.utf8.last == UInt8(ascii: "*") ? String(path.utf8.dropLast(2)).map { $0 + "{key}" } ?? path : path
  }

  /// Reads the key at the end of a path.
  static func key(of request: Request, in context: BasicRequestContext) throws -> String {
    let parts = context.parameters.getCatchAll()
    guard parts.count == 1 || !request.uri.path.hasSuffix("/") else { throw emptyPart }
    return try decoded(parts.count == 1 ? String(parts[0]) : parts.joined(separator: "/"))
  }

  /// Refuses a path with a doubled slash beside a name or key. The router skips empty parts, so `locks//app` would act
  /// on the lock `app` instead of `/app`. A store's name has no slash, so it cannot be mistaken.
  static func refuseEmptyParts(in path: String, of route: String) throws {
    let slash = UInt8(ascii: "/")
    guard zip(path.utf8, path.utf8.dropFirst()).contains(where: { $0 == slash && $1 == slash }) else { return }
    let pattern = route.split(separator: "/")
    func isName(at index: Int) -> Bool {
      // A key has all remaining parts.
      let part = pattern[min(index, pattern.count - 1)]
      return part.hasPrefix("{") && part != "{store}"
    }
    var next = 0
    for part in path.utf8.split(separator: slash, omittingEmptySubsequences: false).dropLast() {
      if !part.isEmpty {
        next += 1
      } else if next > 0, isName(at: next - 1) || isName(at: next) {
        throw emptyPart
      }
    }
  }

  private static var emptyPart: AdminFailure {
    AdminFailure(.invalid, "The path has an empty part; write a key's first, last or doubled slash as %2F.")
  }

  static func name(in context: BasicRequestContext) throws -> String { try text("name", in: context) }

  /// Reads a parameter, such as a member's name, from the path of a request.
  static func text(_ part: String, in context: BasicRequestContext) throws -> String {
    try decoded(try context.parameters.require(part))
  }

  private static func decoded(_ encoded: String) throws -> String {
    guard let text = encoded.percentDecoded else {
      throw AdminFailure(.invalid, "\"\(encoded)\" is not text: its percent-encoding is broken.")
    }
    return text
  }

  private static func metadata(of name: String, in mesh: Mesh) async throws -> [UInt8] {
    let member = try mesh.livingMember(name)
    guard let bytes = await mesh.metadata(of: member.id) else {
      throw AdminFailure(
        .unavailable, "The metadata of \(member.name) has not reached \(mesh.myself.name) yet; try again.")
    }
    return bytes
  }

  private static func explanation(of name: String, in mesh: Mesh) async throws -> MemberStatusExplanation {
    let explanations = await mesh.explain(name)
    guard !explanations.isEmpty else {
      throw AdminFailure(.notFound, "\(mesh.myself.name) knows no member \"\(name)\".")
    }
    let now = Date().timeIntervalSince1970 * 1_000
    var report = MemberStatusExplanation(
      explanations, names: mesh.names(in: explanations),
      myself: mesh.myself.id, now: UInt64(max(0, now)))
    // Only the member itself knows why its check fails, or why it is drained.
    if let member = mesh.member(explanations[0].member.id), member.status == .alive, member.isResponsive,
      member.record.condition.hasCheck || member.isDrained
    {
      let facts = member.id == mesh.id ? mesh.facts : await mesh.facts(of: member)
      (report.records[0].check, report.records[0].drain) = (facts?.check, facts?.drain)
    }
    return report
  }

  // MARK: Answers

  /// The headers of an answer in JSON.
  static let json: HTTPFields = [.contentType: "application/json", .cacheControl: "no-store"]

  static func answer(_ report: some Encodable, status: HTTPResponse.Status = .ok) throws -> Response {
    answer(json: try ReportCoding.encode(report), status: status)
  }

  static func answer(json text: Data, status: HTTPResponse.Status = .ok) -> Response {
    Response(status: status, headers: json, body: ResponseBody(byteBuffer: ByteBuffer(bytes: text + Data("\n".utf8))))
  }

  /// Answers with server-sent events, until `next` returns nil.
  ///
  /// - Parameter end: called when the answer ends, or when the client closes its connection.
  static func events(
    next: @escaping @Sendable () async throws -> ByteBuffer?, end: @escaping @Sendable () -> Void = {}
  ) -> Response {
    // These headers make proxies pass each event on at once. nginx delays answers that it compresses, and compresses only
    // those without an encoding.
    var headers: HTTPFields = [
      .contentType: "text/event-stream", .cacheControl: "no-store", .contentEncoding: "identity",
    ]
    if let name = HTTPField.Name("X-Accel-Buffering") { headers[name] = "no" }
    return Response(
      status: .ok, headers: headers,
      body: ResponseBody { writer in
        ClientConnection.current?.onClose(end)
        defer {
          ClientConnection.current?.onClose(nil)
          end()
        }
        while let text = try await next() { try await writer.write(text) }
        try await writer.finish(nil)
      })
  }

  /// A report as a server-sent event.
  static func event(_ report: some Encodable) throws -> ByteBuffer {
    ByteBuffer(bytes: Data("data: ".utf8) + (try ReportCoding.encode(report)) + Data("\n\n".utf8))
  }
}
#endif
