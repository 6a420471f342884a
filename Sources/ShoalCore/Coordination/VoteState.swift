/// This member's vote for a coordinator. After it has voted, this member votes for no other one for a limited time.
///
/// ```
/// claimant ── leaseRequest (epoch, voters) ──▶ voter      no other member has the vote, and the epoch is new
/// claimant ◀── leaseAnswer (granted) ──────── voter      valid for one lease and a margin for clock drift
/// ```
///
/// Under each epoch, this member votes for one member only. `DurableVoteState` holds the part of this state that must
/// survive a restart.
struct VoteState {
  /// The highest epoch for which this member has voted. `claimant` is the member that got the vote.
  private(set) var epoch: UInt64
  private(set) var claimant: NodeID
  /// The earliest time at which another member may get this vote.
  private(set) var until = Instant.zero
  /// The latest list of voters that this member knows; nil while it knows none.
  private(set) var seats: VoterSet?
  /// The length of the lease that this member granted with its last vote.
  private(set) var leaseTime: Nanoseconds
  /// The earliest time at which this member may vote after its start. The votes that it gave before a restart must run
  /// out first.
  private(set) var abstainsUntil: Instant

  /// - Parameter hasQuorum: whether this member has the quorum setting. Without it, stored voters may be long gone.
  init(memory: DurableVoteState?, hasQuorum: Bool, abstainsUntil: Instant) {
    epoch = memory?.grantedEpoch ?? 0
    claimant = memory?.grantedTo ?? .unknown
    seats = hasQuorum ? memory?.seats : nil
    leaseTime = memory?.leaseTime ?? 0
    self.abstainsUntil = abstainsUntil
  }

  /// Returns how this member votes on another member's request for a lease.
  ///
  /// - Parameters:
  ///   - seat: the hash of this member's name.
  ///   - listsAreDrawn: whether the first voters are the members that were admitted first, instead of configured ones.
  ///     If the clusters of two founders merge before there is a coordinator, voters hold two different first lists. A
  ///     voter that has never followed a coordinator may then change to the other list.
  ///   - followed: the highest epoch that this member has followed, and its coordinator.
  func verdict(
    on request: LeaseRequest, by claimant: NodeID, seat: UInt64, rule: VoterListRule, listsAreDrawn: Bool,
    followed: (epoch: UInt64, coordinator: NodeID?),
    now: Instant
  ) -> LeaseVerdict {
    guard request.seats.contains(seat) else { return .notSeated }
    let mayChange = listsAreDrawn && seats != nil && now >= until
    let source: VoterListRule.Source =
      request.isHeld ? .majority : mayChange ? .witness : request.isFirst ? .founder : .member
    guard rule.accepts(request.seats, from: source) else { return .otherSeats }
    guard now >= abstainsUntil else { return .abstains }
    guard claimant == self.claimant || now >= until else { return .promised }
    guard request.epoch > epoch || request.epoch == epoch && claimant == self.claimant,
      request.epoch > followed.epoch || request.epoch == followed.epoch && claimant == followed.coordinator
    else { return .epochIsOver }
    return .granted
  }

  /// Records that this member votes for `claimant`. Returns whether something has changed that must survive a restart.
  mutating func grant(_ request: LeaseRequest, to claimant: NodeID, now: Instant) -> Bool {
    let hasChanged =
      request.epoch != epoch || claimant != self.claimant || request.seats != seats || request.leaseTime != leaseTime
    epoch = request.epoch
    self.claimant = claimant
    seats = request.seats
    leaseTime = request.leaseTime
    until = now + CoordinatorLease.promise(request.leaseTime)
    return hasChanged
  }

  /// Takes a list of voters if the rule accepts it. Returns whether the list has changed.
  mutating func take(_ offered: VoterSet, from source: VoterListRule.Source, by rule: VoterListRule) -> Bool {
    guard offered != seats, rule.accepts(offered, from: source) else { return false }
    seats = offered
    return true
  }

  mutating func forgetVoters() { seats = nil }

  mutating func abstain(until end: Instant) { abstainsUntil = max(abstainsUntil, end) }

  /// Makes this member free to vote for another one, because the coordinator has given up its lease.
  mutating func release(_ epoch: UInt64, by claimant: NodeID) {
    if self.epoch == epoch, self.claimant == claimant { until = .zero }
  }
}
