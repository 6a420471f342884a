/// The status of a member, as members tell it to each other.
///
/// ```
/// alive ──suspect──▶ suspect ──dead──▶ dead
///   ▲                   │                │      the member refutes with a higher incarnation
///   └──── refute ───────┴────────────────┘
/// any ──left──▶ left                            for good: this cannot be refuted
/// ```
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum MemberStatus: UInt8, Sendable, Hashable, BitwiseCopyable, CaseIterable {
  /// The member lives: there is no accusation against it.
  case alive = 0
  /// Another member got no answer from the member. The suspect still counts as living.
  case suspect = 1
  /// The member was declared dead after a suspicion that was not refuted.
  case dead = 2
  /// The member is out for a known reason, such as a graceful leave.
  case left = 3

  /// The status as the API, the CLI and the logs show it: `alive`, `suspect`, `dead` or `left`.
  public var name: String {
    switch self {
    case .alive: "alive"
    case .suspect: "suspect"
    case .dead: "dead"
    case .left: "left"
    }
  }

  /// True for members that are alive or suspect. They count as living, and the fingerprint (hash) of the view covers
  /// them.
  public var isLiving: Bool { self == .alive || self == .suspect }
}
