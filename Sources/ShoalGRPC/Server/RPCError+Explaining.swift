#if Tools
import GRPCCore
import Shoal
import ShoalAdmin

extension RPCError {
  /// Length of each end of a long sentence that is kept, in bytes. Clients refuse a status of more than 8 KiB, and
  /// percent-encoding can triple the sentence.
  private static let keptBytes = 1_000

  /// Translates an error of this program into an error for clients.
  init(explaining error: any Error) {
    switch error {
    case let error as RPCError: self = error
    case let error as AdminFailure:
      self.init(
        code: Code(error.kind), message: error.message,
        metadata: error.mayBeApplied.map { ["shoal-may-be-applied": "\($0)"] } ?? [:])
    case let error as StoreError: self.init(explaining: AdminFailure(error))
    default: self.init(code: .unknown, message: "\(error)")
    }
    guard message.utf8.count > 2 * Self.keptBytes + 10 else { return }
    let ends = [message.utf8.prefix(Self.keptBytes), message.utf8.suffix(Self.keptBytes)]
    message = ends.map { String(decoding: $0, as: UTF8.self) }.joined(separator: "…")
  }
}

extension RPCError.Code {
  fileprivate init(_ kind: AdminFailure.Kind) {
    self =
      switch kind {
      case .invalid: .invalidArgument
      case .unauthenticated: .unauthenticated
      case .forbidden: .permissionDenied
      case .notFound: .notFound
      case .refused: .failedPrecondition
      case .conditionFailed, .locked: .aborted
      case .tooLong, .tooMany, .full: .resourceExhausted
      case .unsupported: .unimplemented
      case .unavailable: .unavailable
      case .timedOut: .deadlineExceeded
      case .message(let code): Self(code)
      }
  }

  /// The gRPC code for a message that was not sent, or a request that was not answered.
  fileprivate init(_ code: MessageError.Code) {
    self =
      switch code {
      case .notMember: .notFound
      case .tooLong, .badTopic, .notEncodable, .notDecodable: .invalidArgument
      case .refused: .permissionDenied
      case .outboxFull: .resourceExhausted
      case .stopped, .leaving, .notDelivered, .noCoordinator: .unavailable
      case .unknown, .timedOut: .deadlineExceeded
      case .cancelled: .cancelled
      case .noHandler: .unimplemented
      case .remoteFailure: .unknown
      }
  }
}
#endif
