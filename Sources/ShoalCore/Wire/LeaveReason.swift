/// The reason why a member has the status `left`.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum LeaveReason: UInt8, Sendable, Hashable, BitwiseCopyable, CaseIterable {
  /// The member left gracefully.
  case left = 0
  /// An operator removed the member.
  case evicted = 1
  /// A newer process took over the member's name.
  case superseded = 2
  /// Another living process with more seniority has the same name.
  case nameConflict = 3

  /// The reason why the member has left, as the API, the CLI and the logs show it.
  public var name: String {
    switch self {
    case .left: "left"
    case .evicted: "evicted"
    case .superseded: "superseded"
    case .nameConflict: "nameConflict"
    }
  }
}
