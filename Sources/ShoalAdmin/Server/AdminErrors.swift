#if Tools
import Foundation
import HTTPTypes
import Hummingbird
import Shoal
import Synchronization

/// Turns every error into `{"error": "…"}`, with the status for its kind.
final class AdminErrors: RouterMiddleware {
  /// All routes as text, for the answer to an unknown route.
  let routes = Mutex("")

  func handle(
    _ request: Request, context: BasicRequestContext,
    next: @concurrent (Request, BasicRequestContext) async throws -> Response
  ) async throws -> Response {
    do {
      return try await next(request, context)
    } catch let error as HTTPError where error.status == .notFound {
      let message = "There is no \(request.method) \(request.uri.path) here, but \(routes.withLock { $0 })."
      return Self.answer(AdminFailure(.notFound, message))
    } catch {
      return Self.answer(try Self.failure(of: error))
    }
  }

  /// Returns the failure that a client is told of, or throws an error that has none.
  static func failure(of error: any Error) throws -> AdminFailure {
    switch error {
    case let failure as AdminFailure: failure
    case let error as StoreError: AdminFailure(error)
    case let error as BackupError: AdminFailure(error)
    default: throw error
    }
  }

  static func answer(_ failure: AdminFailure) -> Response { ReadyAnswer(failure).response }
}

extension ReadyAnswer {
  init(_ failure: AdminFailure) {
    let report = ErrorReport(
      error: failure.message, notJoined: failure.isNotJoined ? true : nil, mayBeApplied: failure.mayBeApplied)
    // Encoding cannot fail for a text and two flags.
    self.init(json: (try? ReportCoding.encode(report)) ?? Data(), status: Self.status(of: failure.kind))
    if failure.kind == .unauthenticated { add("WWW-Authenticate", "Bearer") }
    if failure.kind == .unavailable { add("Retry-After", "1") }
  }

  private static func status(of kind: AdminFailure.Kind) -> HTTPResponse.Status {
    switch kind {
    case .invalid: .badRequest
    case .unauthenticated: .unauthorized
    case .forbidden: .forbidden
    case .notFound: .notFound
    case .refused, .message: .conflict
    case .conditionFailed: .preconditionFailed
    case .locked: .init(code: 423, reasonPhrase: "Locked")
    case .tooLong: .contentTooLarge
    case .tooMany: .tooManyRequests
    case .full: .init(code: 507, reasonPhrase: "Insufficient Storage")
    case .unsupported: .notImplemented
    case .unavailable: .serviceUnavailable
    case .timedOut: .gatewayTimeout
    }
  }
}
#endif
