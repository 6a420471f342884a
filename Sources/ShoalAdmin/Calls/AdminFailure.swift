#if Tools
package import Shoal

/// Why a client's call has failed, with a sentence for people. HTTP and gRPC each turn its kind into their own status.
package struct AdminFailure: Error {
  package enum Kind: Sendable, Equatable {
    /// A parameter, a name or the body is wrong. Nothing was changed.
    case invalid
    /// The token is missing or unknown.
    case unauthenticated
    /// The token lacks the role, or the call comes from a place that is not allowed.
    case forbidden
    case notFound
    /// The cluster refuses, or the holder of a lock or a job has lost it.
    case refused
    /// The entry is not as the call's condition wants it.
    case conditionFailed
    /// Another holder has the lock.
    case locked
    /// The body is longer than its limit.
    case tooLong
    /// Too many clients stream the same already.
    case tooMany
    /// The owner's memory for stores is full.
    case full
    /// This member cannot carry out such calls, for instance because it has no stores.
    case unsupported
    /// The call was not carried out, and may work when it is repeated.
    case unavailable
    /// No answer came in time, so the outcome is unknown.
    case timedOut
    /// A message was not sent, or a request was not answered.
    case message(MessageError.Code)
  }

  package let kind: Kind
  package let message: String
  /// Whether the process has not joined its cluster yet.
  let isNotJoined: Bool
  /// Whether the call may have changed a store although it has failed; nil for calls without a store.
  package let mayBeApplied: Bool?

  package init(_ kind: Kind, _ message: String, isNotJoined: Bool = false, mayBeApplied: Bool? = nil) {
    self.kind = kind
    self.message = message
    self.isNotJoined = isNotJoined
    self.mayBeApplied = mayBeApplied
  }

  static let notJoined = AdminFailure(
    .unavailable, "The agent has not joined its cluster yet; try again.", isNotJoined: true)

  /// Tells a client why a message was not sent, or a request not answered.
  ///
  /// - Parameter effect: what has failed, as the beginning of the sentence.
  package init(_ error: MessageError, _ effect: String) { self.init(.message(error.code), "\(effect): \(error)") }

  /// Tells a client why a store could not be read or changed.
  package init(_ error: StoreError) {
    let kind: Kind =
      switch error.code {
      case .conditionFailed: .conditionFailed
      case .noStores, .notUnderstood: .unsupported
      case .invalidInput, .notCodable: .invalid
      case .full: .full
      case .noOwner, .tooFewCopies, .stopped: .unavailable
      case .unknown: .timedOut
      }
    self.init(kind, "\(error)", mayBeApplied: error.mayBeApplied)
  }

  /// Tells a client why a backup or a restore has failed.
  init(_ error: BackupError) {
    self.init(
      error.cause.map { AdminFailure($0).kind } ?? (error.code == .invalidFile ? .invalid : .refused), "\(error).")
  }

  /// Tells a client why its token or its origin is not accepted.
  package init(_ refusal: AdminRequestAuthorizer.Refusal) {
    self.init(refusal == .missingToken || refusal == .wrongToken ? .unauthenticated : .forbidden, refusal.message)
  }
}
#endif
