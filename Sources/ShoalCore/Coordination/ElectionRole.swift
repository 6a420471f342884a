/// A member's own part in the election, with its lease. It changes only by the transitions below, and the simulator
/// checks the invariants of each state.
///
/// ```
/// follower ─▶ candidate ─▶ coordinator ─▶ follower          without a quorum, there are no candidates
///                            ▼     ▲
///                           suspended ─▶ follower
/// ```
struct ElectionRole {
  enum State {
    /// The member's record has no claim, and the member has no lease.
    case follower
    /// The member asks the voters for a lease. Its record has no claim.
    case candidate
    /// The member's record has a claim. With a quorum, the member acts only while its lease lasts, and that lease has
    /// the epoch of the claim. During a re-election, it has a new lease that is not granted yet, or none.
    case coordinator
    /// The member does not act, although its record may still have a claim. It was cut off or declared dead, and a new
    /// record would make others count it as alive again too early. It may ask for a new lease.
    case suspended
  }

  private(set) var state = State.follower
  /// The lease that the member has, or asks for. Only a member of a cluster with a quorum has one.
  private(set) var lease: CoordinatorLease?

  var isCoordinator: Bool { state == .coordinator }
  var isSuspended: Bool { state == .suspended }

  // MARK: Transitions

  /// Begins to ask for a lease. A follower becomes a candidate by that, and a member with a claim keeps its state.
  mutating func campaign(for lease: CoordinatorLease) {
    self.lease = lease
    if state == .follower { state = .candidate }
  }

  /// Gives the lease up. A candidate becomes a follower by that, and a member with a claim keeps its state.
  mutating func endCampaign() {
    lease = nil
    if state == .candidate { state = .follower }
  }

  /// Follows the publication of a claim in the member's record.
  mutating func becomeCoordinator() { state = .coordinator }

  /// Follows the removal of the claim from the member's record. A member that still asks for a lease stays a candidate.
  mutating func stepDown() { state = lease == nil ? .follower : .candidate }

  /// Stops acting while the member's record cannot change.
  mutating func suspend() {
    state = .suspended
    lease = nil
  }

  /// Lets the lease make progress, which never changes the state. Returns nil without a lease.
  @discardableResult
  mutating func updateLease<Result>(_ update: (inout CoordinatorLease) -> Result) -> Result? {
    guard var current = lease.take() else { return nil }
    defer { lease = current }
    return update(&current)
  }

  // MARK: Invariants

  /// The invariant that this role breaks beside the claim in the member's record; nil if all hold.
  func brokenInvariant(claim: TermClaim?, hasQuorum: Bool) -> String? {
    if lease != nil, !hasQuorum { return "it has a lease without a quorum" }
    switch state {
    case .follower, .candidate: return claim == nil ? nil : "its record claims a term that it does not have"
    case .suspended: return nil
    case .coordinator:
      guard let claim else { return "it coordinates without a claim in its record" }
      guard let lease, lease.isHeld else { return nil }
      return lease.epoch == claim.epoch ? nil : "its lease and its claim differ in epoch"
    }
  }
}
