/// A member's own part in the election. The simulator checks the invariants of each case.
///
/// ```
/// follower ─▶ candidate ─▶ coordinator ─▶ follower          without a quorum, there are no candidates
///                            ▼     ▲
///                           suspended ─▶ follower
/// ```
/// Only a member of a cluster with a quorum has a lease.
enum ElectionRole {
  /// The member's record has no claim.
  case follower
  /// The member asks the voters for a lease. Its record has no claim.
  case candidate(CoordinatorLease)
  /// The member's record has a claim. With a quorum, the member acts only while its lease lasts, and that lease has the
  /// epoch of the claim. During a re-election, it has a new lease that is not granted yet, or none.
  case coordinator(CoordinatorLease?)
  /// The member does not act, although its record may still have a claim. It was cut off or declared dead, and a new
  /// record would make others count it as alive again too early. It may ask for a new lease.
  case suspended(CoordinatorLease?)

  /// The lease that the member has, or asks for. A follower becomes a candidate by one, and a follower again without.
  var lease: CoordinatorLease? {
    get {
      switch self {
      case .follower: nil
      case .candidate(let lease): lease
      case .coordinator(let lease), .suspended(let lease): lease
      }
    }
    set {
      switch self {
      case .follower, .candidate: self = Self(withoutClaim: newValue)
      case .coordinator: self = .coordinator(newValue)
      case .suspended: self = .suspended(newValue)
      }
    }
  }

  init(withoutClaim lease: CoordinatorLease?) { self = lease.map(Self.candidate) ?? .follower }

  var isCoordinator: Bool { if case .coordinator = self { true } else { false } }
  var isSuspended: Bool { if case .suspended = self { true } else { false } }

  /// The invariant that this role breaks beside the claim in the member's record; nil if all hold.
  func brokenInvariant(claim: TermClaim?, hasQuorum: Bool) -> String? {
    if lease != nil, !hasQuorum { return "it has a lease without a quorum" }
    switch self {
    case .follower, .candidate: return claim == nil ? nil : "its record claims a term that it does not have"
    case .suspended: return nil
    case .coordinator(let lease):
      guard let claim else { return "it coordinates without a claim in its record" }
      return lease?.isHeld == true && lease?.epoch != claim.epoch ? "its lease and its claim differ in epoch" : nil
    }
  }
}
