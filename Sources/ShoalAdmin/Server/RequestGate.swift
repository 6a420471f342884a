#if Tools
import HTTPTypes
import Hummingbird
import Shoal
import ShoalCore

/// Admits requests by their token, and within the budget of their operation. Counts them for the metrics.
struct RequestGate: RouterMiddleware {
  /// Makes the guard that decides whether a request is allowed, with the tokens that are accepted now.
  let makeGuard: @Sendable () -> AdminRequestAuthorizer
  let budgets: APIConcurrencyLimits
  let meters: CallMeters

  private static let forwardedHost = HTTPField.Name("X-Forwarded-Host")!
  /// Longest body of a request or an answer that a connection buffers without holding a place, in bytes.
  static let bufferedBytes = 65_536

  func handle(
    _ request: Request, context: BasicRequestContext,
    next: @concurrent (Request, BasicRequestContext) async throws -> Response
  ) async throws -> Response {
    // The operation depends on the route, not on how the path was written.
    let route = AdminRoutes.route(context.endpointPath ?? "NotFound")
    if MonitoringRoutes.open.contains(route) { return try await Self.aside { try await next(request, context) } }
    let names = request.uri.query?.split(separator: "&").map { String($0.prefix { $0 != "=" }) } ?? []
    let operation = ClientOperation(method: request.method.rawValue, route: route, parameters: names)
    let start = meters.now
    func count(status: Int) { self.count(operation, since: start, status: status) }
    let response: Response
    do { response = try await admit(request, to: route, as: operation, context: context, next: next) } catch {
      guard let failure = try? AdminErrors.failure(of: error) else {
        // A cancelled request has no answer, because its client has gone.
        if !(error is CancellationError) { count(status: (error as? HTTPError)?.status.code ?? 500) }
        throw error
      }
      response = AdminErrors.answer(failure)
    }
    count(status: response.status.code)
    return response
  }

  /// A request that `admitAtOnce` has admitted. Its place in the budget becomes free when the ticket is released.
  struct Ticket {
    fileprivate let operation: ClientOperation
    fileprivate let start: Instant
    fileprivate let place: ConcurrencyLimiter.Place?
  }

  /// Admits a request that is allowed and need not wait for a place. Returns nil for any other request.
  func admitAtOnce(_ request: PlainRequest) -> Ticket? {
    let (operation, start) = (request.operation, meters.now)
    let facts = AdminRequestAuthorizer.Request(
      role: operation.rule.role, subject: request.subject, host: request.host, authorization: request.authorization)
    guard makeGuard().refusal(for: facts) == nil else { return nil }
    guard let budget = operation.rule.budget else { return Ticket(operation: operation, start: start, place: nil) }
    return budgets.freePlace(in: budget).map { Ticket(operation: operation, start: start, place: $0) }
  }

  func count(_ ticket: Ticket, answeredBy answer: ReadyAnswer) {
    count(ticket.operation, since: ticket.start, status: answer.status.code)
  }

  private func count(_ operation: ClientOperation, since start: Instant, status: Int) {
    meters.note(
      operation.waits ? .httpWait : .httpCall, since: start,
      failure: status < 400 ? nil : status < 500 ? .client : .server)
  }

  private func admit(
    _ request: Request, to route: String, as operation: ClientOperation, context: BasicRequestContext,
    next: @concurrent (Request, BasicRequestContext) async throws -> Response
  ) async throws -> Response {
    let facts = AdminRequestAuthorizer.Request(
      role: operation.rule.role, subject: try subject(of: route, in: context), host: host(of: request),
      origin: request.headers[.origin],
      forwardedHost: request.headers[Self.forwardedHost],
      authorization: request.headers[.authorization])
    if let refusal = makeGuard().refusal(for: facts) { throw AdminFailure(refusal) }
    try AdminRoutes.refuseEmptyParts(in: request.uri.path, of: route)
    let connection = ClientConnection.current
    let length = Self.length(of: request)
    let isArriving = length > 0 && operation.rule.budget == .ordinary && connection?.bodyLength == nil
    let isShort = length <= Self.bufferedBytes
    let request = isArriving && isShort ? try await connection?.readingBody(of: request) ?? request : request
    let place: ConcurrencyLimiter.Place?
    do {
      place = try await budgets.admit(operation, bytes: length, isArriving: isArriving && !isShort) {
        connection?.isClosed != true
      }
    } catch let error as AdminFailure {
      // Refused clients give their connections back, so that these are free for renewals and for operators.
      var refusal = AdminErrors.answer(error)
      refusal.headers[.connection] = "close"
      return refusal
    }
    /// Closes the connection when its token no longer allows the request.
    @Sendable func watchToken() -> Task<Void, Never> {
      Task {
        if await AdminRequestAuthorizer.revocation(of: { makeGuard().refusal(for: facts) }) != nil {
          connection?.disconnect()
        }
      }
    }
    let watch = operation.waits ? watchToken() : nil
    defer { watch?.cancel() }
    let isBrief = [.getEntry, .setEntry, .removeEntry].contains(operation) || route == "/v1/pick"
    var response = try await isBrief ? next(request, context) : Self.aside { try await next(request, context) }
    guard response.body.contentLength ?? .max > Self.bufferedBytes else {
      return withExtendedLifetime(place) { response }
    }
    // The request keeps its place until its answer is written.
    response.body = ResponseBody(contentLength: response.body.contentLength) { [body = response.body] writer in
      let watch = body.contentLength == nil ? watchToken() : nil
      defer { withExtendedLifetime(place) { watch?.cancel() } }
      try await Self.aside { try await body.write(writer) }
    }
    return response
  }

  /// Runs work that may take long on Swift's shared threads, so that the connection's thread serves other clients.
  static func aside<Result: Sendable>(_ work: @concurrent () async throws -> Result) async throws -> Result {
    try await withTaskExecutorPreference(globalConcurrentExecutor, operation: work)
  }

  /// The length of a request's body; for a body in chunks that has not ended, that of the longest value.
  private static func length(of request: Request) -> Int {
    request.headers[.contentLength].map { Int($0) ?? .max }
      ?? (request.headers[.transferEncoding] == nil ? 0 : ClientConnection.current?.bodyLength ?? ByteStore.valueLimit)
  }

  private func subject(of route: String, in context: BasicRequestContext) throws -> TokenPermissions.Subject {
    if route.hasPrefix("/v1/stores/{store}/") { return .store(try AdminRoutes.text("store", in: context)) }
    return route.hasPrefix("/v1/placement") ? .anyStore : .cluster
  }

  /// The only `Host` of a request. Nil when there is none, and when there is a second one, which another server might
  /// use instead.
  private func host(of request: Request) -> String? {
    request.headers.contains { $0.name.canonicalName == "host" } ? nil : request.head.authority
  }
}

extension AdminRequestAuthorizer {
  /// Repeats the check of an open call each second. Returns the first refusal; nil when the task is cancelled.
  package static func revocation<Reason>(of check: () -> Reason?) async -> Reason? {
    while (try? await Task.sleep(for: .seconds(1))) != nil { if let reason = check() { return reason } }
    return nil
  }
}

extension ClientOperation {
  /// Whether the operation may wait for another client, or for a change.
  fileprivate var waits: Bool { rule.budget == .waiting || rule.budget == .watching }

  /// The operation of a request. A route that is not listed here inspects, or administers if it changes something.
  ///
  /// - Parameters:
  ///   - route: the route that serves the request, as in `/v1/members/{name}`. One route may have many paths.
  ///   - parameters: the names of the request's query parameters.
  package init(method: String, route: String, parameters: [String] = []) {
    var waits: Bool { parameters.contains { $0.percentDecoded == "wait" } }
    self =
      switch (method == "HEAD" ? "GET" : method, route) {
      case ("GET", "/v1/stores/{store}/entries"): .listEntries
      case ("GET", "/v1/backup"), ("GET", "/v1/stores"), ("GET", "/v1/locks"), ("GET", "/v1/topics"): .surveyStores
      case ("GET", "/v1/stores/{store}/changes"): .watchEntries
      case ("GET", "/v1/stores/{store}/entries/{key}"), ("GET", "/v1/locks/{name}"): .getEntry
      case ("PUT", "/v1/stores/{store}/entries/{key}"): .setEntry
      case ("DELETE", "/v1/stores/{store}/entries/{key}"): .removeEntry
      case ("PUT", "/v1/locks/{name}"): parameters.contains("token") ? .renewLock : .acquireLock
      case ("DELETE", "/v1/locks/{name}"): .releaseLock
      case ("POST", "/v1/limits/{name}/take"): .takeLimit
      case ("PUT", "/v1/jobs/{scheduler}/{id}"): .planJob
      case ("DELETE", "/v1/jobs/{scheduler}/{id}"): .forgetJob
      case ("POST", "/v1/jobs/{scheduler}/take"): .takeJob
      case ("POST", "/v1/jobs/{scheduler}/{id}/done"), ("POST", "/v1/jobs/{scheduler}/{id}/renew"): .finishJob
      case ("PUT", "/v1/topics/{topic}"): .setRetention
      case ("GET", "/v1/topics/{topic}"): .getTopic
      case ("DELETE", "/v1/topics/{topic}"): .deleteTopic
      case ("POST", "/v1/topics/{topic}/publications"): .appendToTopic
      case ("GET", "/v1/topics/{topic}/publications"): .readTopic
      case ("POST", "/v1/topics/{topic}/consumers/{consumer}/fetch"): .fetchBatch
      case ("POST", "/v1/topics/{topic}/consumers/{consumer}/ack"): .acknowledgeBatch
      case ("POST", "/v1/topics/{topic}/consumers/{consumer}/release"): .releaseBatch
      case ("POST", "/v1/topics/{topic}/consumers/{consumer}/renew"): .renewBatch
      case ("DELETE", "/v1/topics/{topic}/consumers/{consumer}"): .deleteConsumer
      case ("POST", "/v1/members/{name}/messages"): .send
      case ("POST", "/v1/broadcast"): .broadcast
      case ("POST", "/v1/listen"): .receive
      case ("POST", "/v1/drain"), ("POST", "/v1/undrain"), ("POST", "/v1/abdicate"), ("POST", "/v1/elect"),
        ("POST", "/v1/tags"), ("POST", "/v1/reload"), ("POST", "/v1/trace"), ("POST", "/v1/members/{name}/ping"),
        ("POST", "/v1/members/{name}/drain"), ("POST", "/v1/members/{name}/undrain"), ("POST", "/v1/log"):
        .maintain
      case ("GET", "/v1/placement/{key}"): .findKey
      case ("GET", "/v1/members") where waits, ("GET", "/v1/pool") where waits: .awaitChange
      // A query may be percent-encoded, so any parameter counts as a wait.
      case ("GET", "/v1/placement") where !parameters.isEmpty: .awaitChange
      case ("GET", _) where route.hasPrefix("/v1/stores/"): .getEntry
      case ("GET", _): .inspect
      default: .administer
      }
  }
}
#endif
