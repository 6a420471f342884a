/// Coordination with a quorum. A coordinator needs a lease: the promise of a majority of voters to vote for no other
/// member.
///
/// ```
/// view confirmed ─▶ attempt ── granted by a majority ──▶ coordinates ── renewed five times a lease ──▶ …
///                     │ half a lease after the first grant │ not renewed for a lease
///                     ▼                                    ▼
///                  given up, tried again later          over
/// ```
extension Coordination {
  // MARK: Getters

  /// Returns the number of votes in the quorum, how many this member has for its lease, and for how much longer the
  /// lease lasts. Returns nil while this member neither coordinates nor tries to.
  func leaseState(at now: Instant) -> LeaseState? {
    guard let lease = self.lease else { return nil }
    return LeaseState(
      seats: lease.seats.size,
      granted: lease.grantCount(at: now),
      remaining: lease.isHeld ? lease.end.since(now) : 0)
  }

  /// The voters as this member knows them, by the hashes of their names. Before the first coordinator, these are the
  /// configured voters, or nil.
  func seats(in context: borrowing EngineContext) -> VoterSet? {
    guard context.hasQuorum else { return nil }
    return votes.list ?? context.settings.voters.map { VoterSet(names: $0) }
  }

  // MARK: Attempts to get a lease

  /// Whether enough voters are alive to elect a coordinator, as far as this member knows. Without them, there is no use
  /// in a claim to coordinate.
  func hasLivingMajority(in context: borrowing EngineContext) -> Bool {
    guard context.hasQuorum else { return true }
    let (list, _) = votersToClaim(in: context)
    guard let list else { return false }
    let living = list.livingRecords(in: context)
    // A voter that has missed the end of its transfer learns of it from the next request.
    let blank = living.count { $0.condition.hasBlankVote && votes.owners[$0.nameHash]?.origin != $0.origin }
    return list.turnout(present: living.count, blank: blank).mayDecide
  }

  /// Returns the list of voters that this member would ask for a lease, and whether it is the first list that the
  /// cluster has ever had. The list is nil while none can be made.
  private func votersToClaim(in context: borrowing EngineContext) -> (VoterSet?, isFirst: Bool) {
    if let seats = votes.list { return (seats, seats.change == 0 && !votes.knowsTerms) }
    return votes.knowsTerms ? (nil, false) : (context.settings.voters.map { VoterSet(names: $0) }, true)
  }

  /// Asks the voters for a lease under a new epoch. This member's own vote, if it has one, comes first.
  mutating func seekLease(epoch: UInt64, reason: ReignReason, in context: inout EngineContext) {
    let (seats, isFirst) = votersToClaim(in: context)
    guard let seats, context.now >= attempt.notBefore else { return }
    var lease = CoordinatorLease(
      epoch: epoch, reason: reason, seats: seats, owners: votes.owners, isFirst: isFirst,
      leaseTime: context.settings.leaseTime,
      now: context.now)
    lease.nextRound = context.now
    role.campaign(for: lease)
    context.members.note(epoch: epoch)
    context.counters.leaseAttempts += 1
    let request = lease.request
    if verdict(on: request, by: context.members.me.id, in: context) == .granted,
      votes.grant(request, to: context.members.me.id, as: context.members.me, now: context.now)
    {
      writes.holdLease()
      remember(in: &context)
    } else {
      askVoters(in: &context)
    }
  }

  mutating func beginRememberedLease(in context: inout EngineContext) {
    guard writes.takeLease() else { return }
    askVoters(in: &context)
  }

  // MARK: Requests to the voters

  /// What the next round of requests is awaited for. A coordinator replaces a dead voter at the end of a round.
  private var roundPurpose: TimerPurpose { role.isCoordinator && voterPlan.missesVoter ? .missingVoter : .lease }

  /// Asks all voters to grant or renew this member's lease as coordinator. This member asks itself, too, if it is a
  /// voter.
  private mutating func askVoters(in context: inout EngineContext) {
    guard var lease = self.lease else { return }
    let sequence = context.drawSequence()
    lease.beginRound(sequence: sequence, now: context.now)
    lease.nextRound = context.now + lease.roundInterval(at: context.now)
    role.updateLease { $0 = lease }
    let request = lease.request
    for name in lease.seats.names + (lease.before?.names.filter { !lease.seats.contains($0) } ?? []) {
      guard name != context.members.me.nameHash, let index = context.members.table.livingHolder(ofName: name),
        lease.asksSilentVoters || !routes.isSilent(context.members.id(index))
      else { continue }
      context.counters.leaseRequestsSent += 1
      sendLease(.leaseRequest, sequence: sequence, to: index, in: &context) { request.write(to: &$0) }
    }
    armCoordination(at: lease.deadline(after: context.now), for: roundPurpose, in: &context)
    askOwnVote(request, sequence: sequence, in: &context)
  }

  /// Asks for this member's own vote, by the same rules as for other voters. A changed vote is saved to disk.
  private mutating func askOwnVote(
    _ request: LeaseRequest, sequence: UInt32, in context: inout EngineContext
  ) {
    let verdict = verdict(on: request, by: context.members.me.id, in: context)
    // The term of a blank candidate waits for its own grant, which it can give only under another epoch or list.
    let neverGrants = verdict == .epochIsOver || verdict == .otherSeats
    if neverGrants, role.state == .candidate, votes.hasBlankVote { return releaseLease(in: &context) }
    guard verdict == .granted else { return }
    let me = context.members.me
    if votes.grant(request, to: me.id, as: me, now: context.now) { remember(in: &context) }
    // This member's own vote counts only once it is saved to disk. Until then, leave it to a later round of requests.
    guard !context.settings.remembers || writes.isSaved else { return }
    takeGrant(by: me, isBlank: votes.grantsAsBlank, owners: votes.owners, sequence: sequence, in: &context)
  }

  mutating func takeLeaseAnswer(
    _ answer: LeaseAnswer, sequence: UInt32, from index: SlotIndex, in context: inout EngineContext
  ) {
    guard context.hasQuorum, context.phase == .admitted else { return }
    if let seats = answer.seats {
      return takeVoters(seats, names: answer.absentNames, answering: sequence, in: &context)
    }
    guard lease != nil else { return }
    switch answer.verdict {
    case .granted:
      votes.noteOwners(answer.owners, as: context.members.me)
      let voter = context.members.record(index)
      takeGrant(by: voter, isBlank: answer.isBlank, owners: answer.owners, sequence: sequence, in: &context)
    case .epochIsOver:
      context.members.note(epoch: answer.epoch)
      guard let lease = self.lease, !lease.isHeld, context.members.highestEpoch > lease.epoch else { return }
      // The voter knows a higher epoch than that of this lease. Give the lease up, and try again with an epoch above
      // the voter's, once other members have confirmed to have the same view of the cluster.
      releaseLease(in: &context)
    case .abstains, .promised, .notSeated, .otherSeats: break
    }
  }

  private mutating func takeGrant(
    by voter: MemberRecord, isBlank: Bool, owners: VoteOwners, sequence: UInt32,
    in context: inout EngineContext
  ) {
    // Before the first election, all voters are blank, and none has anything to remember.
    let vote = CoordinatorLease.Vote(
      name: voter.nameHash, origin: voter.origin, isBlank: isBlank && votes.knowsTerms, owners: owners)
    let now = context.now
    if role.updateLease({ $0.granted(vote, sequence: sequence, now: now) }) == true {
      if lease?.isHeld == true { followRenewal(sequence: sequence, in: &context) } else { takeLeaseIfWon(in: &context) }
    }
    if lease?.nextRound == now { armCoordination(at: now, for: .lease, in: &context) }
  }

  private mutating func followRenewal(sequence: UInt32, in context: inout EngineContext) {
    transferVotes(in: &context)
    guard let lease = self.lease else { return }
    if lease.isSettled, let claim = context.members.me.reign, claim.seats != lease.seats {
      publishTerm(self.claim(of: lease), in: &context)
    }
    changeVotersIfNeeded(hasFreshMajority: lease.isGranted(sequence: sequence), in: &context)
    if role.state == .candidate { beginTermIfSettled(in: &context) }
  }

  /// Advances the transfers of votes. Also takes up those that an earlier lease has left unfinished.
  private mutating func transferVotes(in context: inout EngineContext) {
    let now = context.now
    role.updateLease { $0.transferBlankVotes(now: now) }
    guard let names = lease?.votesWithoutOwner, !names.isEmpty else { return }
    for voter in VoterSet(names: names).livingRecords(in: context) {
      role.updateLease { $0.transferVote(voter.nameHash, to: voter.origin, now: now) }
    }
  }

  private mutating func takeLeaseIfWon(in context: inout EngineContext) {
    guard let lease = self.lease else { return }
    guard context.now < lease.end else { return }
    guard wantsToClaim(in: context) else {
      releaseLease(in: &context)
      return
    }
    let renewal = context.now + CoordinatorLease.renewal(context.settings.leaseTime)
    role.updateLease { lease in
      lease.isHeld = true
      lease.nextRound = renewal
    }
    armCoordination(at: renewal, for: .lease, in: &context)
    if votes.noteFirstElection() { remember(in: &context) }
    transferVotes(in: &context)
    // A new cluster gets its UID before any member coordinates.
    if !votes.knowsTerms, missingUID(under: lease, in: context) != nil {
      voterPlan.lookAgain()
      changeVotersIfNeeded(in: &context)
    } else if !votes.hasBlankVote || role.state != .candidate {
      beginCoordinating(claim(of: lease), in: &context)
    }
  }

  /// Begins a term that has waited: for a majority to have a new cluster's UID, or for this member's blank vote to be
  /// transferred to it. A partition map on a blank disk would not be in force.
  private mutating func beginTermIfSettled(in context: inout EngineContext) {
    guard let lease = self.lease, lease.isSettled, lease.lasts(at: context.now), !votes.hasBlankVote,
      wantsToClaim(in: context)
    else { return }
    beginCoordinating(claim(of: lease), in: &context)
  }

  private func claim(of lease: CoordinatorLease) -> TermClaim {
    TermClaim(epoch: lease.epoch, reason: lease.reason, seats: lease.seats)
  }

  // MARK: Renewal and end of the coordinator's lease

  /// Does what is due for this member's lease as coordinator: renews it, asks the voters for it again, gives the
  /// attempt up, or stops coordinating when the lease has run out.
  mutating func leaseDue(in context: inout EngineContext) {
    guard let lease = self.lease, !writes.holdsLease else { return }
    if lease.isHeld, context.now >= lease.end {
      endLostLease(in: &context)
    } else if !lease.isHeld || context.members.me.reign == nil,
      !lease.isHeld && context.now >= lease.giveUpAt || !wantsToClaim(in: context)
    {
      attempt.backOff(in: &context)
      releaseLease(in: &context)
      armCoordination(at: attempt.notBefore, for: .lease, in: &context)
    } else if context.now >= lease.nextRound {
      askVoters(in: &context)
    } else {
      armCoordination(at: lease.deadline(after: context.now), for: roundPurpose, in: &context)
    }
  }

  private mutating func endLostLease(in context: inout EngineContext) {
    guard context.members.me.reign != nil else { return releaseLease(in: &context) }
    context.counters.leasesLost += 1
    context.counters.reignsEnded += 1
    releaseLease(in: &context)
    guard !context.isIsolated, !context.isProvingLinks else {
      role.suspend()
      return
    }
    publishTerm(nil, in: &context)
  }

  /// Gives up this member's lease as coordinator, and tells the voters that they may vote for another member.
  mutating func releaseLease(in context: inout EngineContext) {
    guard let lease = self.lease else { return }
    role.endCampaign()
    writes.takeLease()
    votes.release(lease.epoch, by: context.members.me.id)
    for name in lease.seats.names where name != context.members.me.nameHash {
      guard let index = context.members.table.livingHolder(ofName: name) else { continue }
      sendLease(.leaseRelease, sequence: 0, to: index, in: &context) { $0.write(lease.epoch) }
    }
  }
}

extension VoterSet {
  func livingCount(in context: borrowing EngineContext) -> Int {
    names.count { $0 == context.members.me.nameHash || context.members.table.livingHolder(ofName: $0) != nil }
  }

  func livingRecords(in context: borrowing EngineContext) -> [MemberRecord] {
    names.compactMap { name in
      name == context.members.me.nameHash
        ? context.members.me : context.members.table.livingHolder(ofName: name).map { context.members.record($0) }
    }
  }
}
