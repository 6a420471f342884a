/// The reason why a member refuses a joiner or a client.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum Refusal: UInt8, Sendable, Hashable, BitwiseCopyable, CaseIterable, Error {
  /// A living member has the same name. Trying again cannot help.
  case nameTaken = 1
  /// The two processes have no protocol version in common. Trying again cannot help.
  case noCommonVersion = 2
  /// The joiner's record is invalid, or names another election strategy. Trying again cannot help.
  case invalidRecord = 3
  /// The asked process is not in a cluster itself yet. Try again.
  case notAdmitted = 4
  /// The asked member cannot decide about the joiner at present. Try again.
  case busy = 5
  /// The cluster is at its member limit. Try again.
  case full = 6
  /// An operator has evicted this process. It can never join again, but a new process may.
  case evicted = 8
  /// The asked member has no room for another client. Ask another member, or try again later.
  case tooManyClients = 9
  /// The client uses the NodeID of a member. Trying again cannot help.
  case memberIdentity = 10
  /// The joiner does not answer at the address in its record. Try again with another address.
  case unreachable = 11

  /// Whether the refused process would be refused again, so that it need not try.
  package var isFinal: Bool {
    switch self {
    case .nameTaken, .noCommonVersion, .invalidRecord, .evicted, .memberIdentity: true
    case .notAdmitted, .busy, .full, .tooManyClients, .unreachable: false
    }
  }
}
