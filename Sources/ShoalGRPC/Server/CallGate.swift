#if Tools
import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2TransportServices
import Shoal
import ShoalAdmin
import Synchronization

/// Admits calls by their token and within the budget of their operation, and tells clients why a call has failed.
final class CallGate: ServerInterceptor {
  /// Makes the guard that decides whether a call is allowed, with the tokens that are accepted now.
  private let makeGuard: @Sendable () -> AdminRequestAuthorizer
  private let admin: AdminServer
  private let budgets: APIConcurrencyLimits
  private let isClosed = Atomic(false)

  /// Bytes that HTTP/2 lets a client send before its call is read.
  private static let streamWindow = GRPCConnectionListener.configuration.http2.targetWindowSize

  init(makeGuard: @escaping @Sendable () -> AdminRequestAuthorizer, admin: AdminServer, budgets: APIConcurrencyLimits) {
    self.makeGuard = makeGuard
    self.admin = admin
    self.budgets = budgets
  }

  /// Notes that the server is about to stop, so that cancelled calls are told to call another agent.
  func close() { isClosed.store(true, ordering: .relaxed) }

  func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingServerRequest<Input>, context: ServerContext,
    next:
      @Sendable @concurrent (
        StreamingServerRequest<Input>, ServerContext
      ) async throws -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    do {
      let operation = try operation(of: context.descriptor, request.metadata)
      let isArriving = request.metadata.text(GRPCRequestArrival.mark) != nil
      let place = try await budgets.admit(operation, bytes: Self.streamWindow, isArriving: isArriving) {
        !context.cancellation.isCancelled
      }
      let (subject, metadata) = (NamedSubject(), request.metadata)
      let request = operation.isAboutStores ? checkingStores(in: request, for: operation, noting: subject) : request
      let response =
        if context.descriptor.service == Shoal_V1_Shoal.descriptor {
          try await admin.calls.mesh.continuingTrace(of: request.metadata.trace) { try await next(request, context) }
        } else {
          try await next(request, context)
        }
      let contents = try response.accepted.get()
      return StreamingServerResponse(metadata: contents.metadata) { writer in
        defer { withExtendedLifetime(place) {} }
        do {
          guard [.watchEntries, .watchEvents, .receive, .answer, .subscribe].contains(operation) else {
            return try await contents.producer(writer)
          }
          return try await Self.untilRevoked({ try await contents.producer(writer) }) {
            try self.check(metadata, for: operation, on: subject.value.withLock(\.self))
          }
        } catch { throw self.explained(error) }
      }
    } catch { throw explained(error) }
  }

  /// What a call is about, once its request has named a store.
  private final class NamedSubject: Sendable {
    let value = Mutex(TokenPermissions.Subject.cluster)
  }

  /// Runs a stream, and ends it with the error of `check` when its token no longer allows it.
  private static func untilRevoked(
    _ stream: @escaping @Sendable () async throws -> Metadata, check: @escaping @Sendable () throws -> Void
  ) async throws -> Metadata {
    try await withThrowingTaskGroup(of: Metadata?.self) { group in
      defer { group.cancelAll() }
      group.addTask { try await stream() }
      group.addTask {
        let error = await AdminRequestAuthorizer.revocation { () -> (any Error)? in
          if case .failure(let error) = Result(catching: check) { error } else { nil }
        }
        if let error { throw error }
        return nil
      }
      for try await case let trailers? in group { return trailers }
      throw CancellationError()
    }
  }

  /// Tells a client why its call has failed.
  private func explained(_ error: any Error) -> RPCError {
    guard error is CancellationError else { return RPCError(explaining: error) }
    // The call was cancelled because the server is about to stop, or because the deadline is over. A client that has
    // cancelled the call itself does not get this answer.
    return isClosed.load(ordering: .relaxed)
      ? RPCError(code: .unavailable, message: "The agent is stopping; call another one.")
      : RPCError(code: .deadlineExceeded, message: "Deadline exceeded.")
  }

  /// The operation of a call. Throws unless the call's token allows it.
  private func operation(of call: MethodDescriptor, _ metadata: Metadata) throws(AdminFailure) -> ClientOperation {
    // Probes have no token, and learn only yes or no.
    if call.service.fullyQualifiedService == StandardServices.health {
      return call.method == "Check" ? .inspect : .awaitChange
    }
    // Reflection is a stream that its client may leave open.
    let operation =
      call.service == Shoal_V1_Shoal.descriptor ? ClientOperation(rawValue: call.method) ?? .administer : .awaitChange
    // A client with a store token needs reflection too, which tells only the public contract.
    let isForStores = operation.isAboutStores || call.service != Shoal_V1_Shoal.descriptor
    try check(metadata, for: operation, on: isForStores ? .anyStore : .cluster)
    return operation
  }

  /// Returns a request whose message can be read only if the token allows the store that it names.
  private func checkingStores<Input>(
    in request: StreamingServerRequest<Input>, for operation: ClientOperation, noting subject: NamedSubject
  ) -> StreamingServerRequest<Input> {
    let messages = request.messages.map { [metadata = request.metadata] message throws in
      if let named = message as? any StoreRequest {
        try self.check(metadata, for: operation, on: .store(named.store))
        subject.value.withLock { $0 = .store(named.store) }
      }
      return message
    }
    return StreamingServerRequest(metadata: request.metadata, messages: RPCAsyncSequence(wrapping: messages))
  }

  private func check(
    _ metadata: Metadata, for operation: ClientOperation, on subject: TokenPermissions.Subject
  ) throws(AdminFailure) {
    // The authority of a target with several addresses, as in `ipv4:127.0.0.1:7948,127.0.0.1:7958`, names them all.
    let hosts = metadata.text(":authority")?.removingPercentEncoding?.split(separator: ",").map(String.init) ?? []
    let guardian = makeGuard()
    for host in hosts.isEmpty ? [""] : hosts {
      let facts = AdminRequestAuthorizer.Request(
        role: operation.rule.role, subject: subject, host: host, origin: metadata.text("origin"),
        authorization: metadata.text("authorization"))
      if let refusal = guardian.refusal(for: facts) { throw AdminFailure(refusal) }
    }
  }
}

/// A request about the entries of one store.
private protocol StoreRequest { var store: String { get } }
extension Shoal_V1_GetEntryRequest: StoreRequest {}
extension Shoal_V1_SetEntryRequest: StoreRequest {}
extension Shoal_V1_RemoveEntryRequest: StoreRequest {}
extension Shoal_V1_ListEntriesRequest: StoreRequest {}
extension Shoal_V1_WatchEntriesRequest: StoreRequest {}

extension Metadata {
  fileprivate func text(_ key: String) -> String? { self[stringValues: key].first { _ in true } }

  /// The context of the client's trace, from the fields of W3C's Trace Context.
  fileprivate var trace: [String: String] {
    ["traceparent", "tracestate"].reduce(into: [:]) { $0[$1] = text($1) }
  }

  /// A time limit for the work of a call: the time that its client waits, or `limit` if that is shorter.
  func timeout(atMost limit: Duration) -> Duration {
    let units: [Character: Duration] = [
      "H": .seconds(3_600), "M": .seconds(60), "S": .seconds(1), "m": .milliseconds(1), "u": .microseconds(1),
      "n": .nanoseconds(1),
    ]
    guard let text = text("grpc-timeout"), let unit = text.last.flatMap({ units[$0] }),
      let count = UInt32(text.dropLast())
    else { return limit }
    return Swift.min(Swift.max(unit * count, .milliseconds(1)), limit)
  }
}
#endif
