/// How a member begins to coordinate, and how it stops.
///
/// ```
/// settling ── unchanged for 200 ms ──▶ confirming ── most of those asked agree ──▶ coordinating
///    ▲                                     │                                            │
///    └────────── the view changes ─────────┴──── the view names another, or no member is heard
/// ```
extension Coordination {
  /// Whether this member is able to coordinate, if the coordination policy chooses it: it is a member, and neither cut
  /// off nor declared dead.
  func mayCoordinate(in context: borrowing EngineContext) -> Bool {
    context.phase == .admitted && !context.isIsolated && !context.isProvingLinks
  }

  /// Whether this member should claim to coordinate: the coordination policy has chosen it, and no other member
  /// coordinates or claims to. If this member coordinates already, it claims again only when its epoch is outdated, its
  /// lease is lost, or an operator asks for a new epoch.
  func wantsToClaim(in context: borrowing EngineContext) -> Bool {
    guard context.settings.election == nil, mayCoordinate(in: context), !context.isDownloading,
      named?.id == context.members.me.id, rival(in: context) == nil
    else { return false }
    guard let reign = context.members.me.reign, role.isCoordinator else { return true }
    // This member's record still says that it coordinates, but it holds no lease any more, as after a failed election.
    // So it must claim again.
    if context.hasQuorum, lease?.isHeld != true { return true }
    // With a quorum, the highest known epoch may belong to another member's failed attempt to coordinate. So compare
    // only with the epochs of coordinators that this member has followed.
    return isForced
      || reign.epoch < (!context.hasQuorum ? context.members.highestEpoch : terms.highestEpoch)
  }

  /// Whether an operator wants this member to begin a new epoch as coordinator.
  var isForced: Bool { operators.forcedUntil != nil }

  // MARK: How this member stops coordinating

  /// Stops coordinating when the coordination policy chooses another member, or when this member is cut off. Tells the
  /// chosen member the highest epoch, because after a split that member may know only older epochs.
  mutating func standDownIfDue(in context: inout EngineContext) {
    guard context.members.me.reign != nil, context.phase == .admitted else {
      // The refutation of a death removes the claim of a suspended member.
      if context.members.me.reign == nil { role.stepDown() }
      // A coordinator that leaves the cluster gives its lease back, so that another member can get one soon.
      if context.phase == .leaving { releaseLease(in: &context) }
      return
    }
    let isNamed = named?.id == context.members.me.id || keepsTermForJobs(in: context)
    if role.isCoordinator, !mayCoordinate(in: context) || !isNamed { context.counters.reignsEnded += 1 }
    guard mayCoordinate(in: context) else {
      releaseLease(in: &context)
      role.suspend()
      return
    }
    guard !isNamed else { return }
    releaseLease(in: &context)
    publishTerm(nil, in: &context)
    tellNamed(in: &context)
  }

  // MARK: How this member becomes coordinator

  /// Takes the next step towards becoming coordinator if this member should, or sets a timer for that step.
  mutating func pursueClaim(in context: inout EngineContext) {
    guard wantsToClaim(in: context), hasLivingMajority(in: context), writes.claim == nil else {
      attempt.end()
      if wantsToClaim(in: context) { askForVoters(in: &context) }
      return
    }
    // This member is asking the voters for a lease already, so there is nothing to do until they answer.
    if let lease = self.lease, !lease.isHeld || context.members.me.reign == nil { return }
    if let due = attempt.wait(isFailover: !terms.history.reigns.isEmpty, in: context) {
      return armCoordination(at: due, for: due == attempt.notBefore ? .lease : .settling, in: &context)
    }
    if context.members.livingCount > 1 { ask(in: &context) } else { claim(in: &context) }
  }

  /// Does what is due when the coordination timer fires, such as to renew the lease or to claim to coordinate.
  mutating func coordinationDue(in context: inout EngineContext) {
    if let due = self.due, due > context.now { return }
    self.due = nil
    guard context.phase == .admitted else { return }
    leaseDue(in: &context)
    pursueClaim(in: &context)
    noticeOldEpoch(in: &context)
    if let due = terms.advanceHandover(to: context.now) { armCoordination(at: due, in: &context) }
    operationsDue(in: &context)
    awaitJobs(in: &context)
  }

  mutating func armCoordination(at due: Instant, for purpose: TimerPurpose = .usual, in context: inout EngineContext) {
    if let armed = self.due, armed <= due { return }
    self.due = due
    context.timers.set(.coordination, key: purpose.rawValue, at: due)
  }

  /// Asks a few members whether they have the same view of the cluster. Members that have not confirmed are asked
  /// again. After a few attempts, other members are asked.
  private mutating func ask(in context: inout EngineContext) {
    let (query, isDue) = attempt.advanceQuery(besides: passedOver, in: &context)
    for place in query.asked.indices where isDue && query.isOpen(place) {
      guard let index = context.members.find(query.asked[place]) else { continue }
      sendCoordination(
        .coordinationQuery, sequence: query.sequence, to: index, epoch: context.members.highestEpoch, in: &context)
    }
    armCoordination(at: query.againAt, in: &context)
  }

  /// Counts an answer that confirms this member's view of the cluster, and claims to coordinate once enough members
  /// have confirmed it. All other answers are ignored here, because the epoch that they bring was recorded already.
  mutating func takeAnswer(_ header: DatagramHeader, from sender: NodeID, in context: inout EngineContext) {
    guard header.fingerprint == context.members.coordinationFingerprint,
      let isConfirmed = attempt.confirm(header.sequence, by: sender)
    else { return }
    context.counters.coordinationConfirmations += 1
    if isConfirmed, wantsToClaim(in: context) { claim(in: &context) }
  }

  private mutating func claim(in context: inout EngineContext) {
    let reason = reasonToClaim(in: context)
    attempt.endQuery()
    if !context.hasQuorum {
      writes.hold(TermClaim(epoch: nextEpoch(in: context), reason: reason))
      remember(in: &context)
    } else {
      seekLease(epoch: nextEpoch(in: context), reason: reason, in: &context)
    }
  }

  /// Returns the epoch for a new claim to coordinate: above every epoch that this member knows, and at least the wall
  /// clock in milliseconds, unless the clock shows an impossible time. With a quorum, its last byte depends on this
  /// member's NodeID, so that two members do not choose the same epoch.
  private func nextEpoch(in context: borrowing EngineContext) -> UInt64 {
    let (next, overflow) = context.members.highestEpoch.addingReportingOverflow(1)
    let epoch = max(overflow ? .max : next, min(context.time.wallMilliseconds, CoordinatorCandidateIndex.clockLimit), 1)
    guard context.hasQuorum else { return epoch }
    let mine = StableHash.combine(context.members.me.id.high, context.members.me.id.low) & 0xFF
    let (distinct, isTooHigh) = epoch.addingReportingOverflow((mine &- epoch) & 0xFF)
    return isTooHigh ? .max : distinct
  }

  /// Publishes this member's claim to coordinate, which had to be saved to disk first.
  mutating func publishRememberedClaim(in context: inout EngineContext) {
    guard let claim = writes.takeClaim() else { return }
    guard wantsToClaim(in: context), claim.epoch > context.members.highestEpoch else { return }
    beginCoordinating(claim, in: &context)
  }

  mutating func beginCoordinating(_ claim: TermClaim, in context: inout EngineContext) {
    voterPlan.beginTerm()
    operators.forcedUntil = nil
    context.counters.reignsClaimed += 1
    publishTerm(claim, in: &context)
  }

  /// Returns why the previous coordinator has stopped. This member gives that reason in its claim to coordinate.
  func reasonToClaim(in context: borrowing EngineContext) -> ReignReason {
    if isForced { return .forced }
    if !context.hasQuorum, role.isCoordinator { return .merged }
    guard let last = terms.history.reigns.last else {
      // With a quorum, the highest known epoch may belong to a failed attempt to coordinate. So look only at the epochs
      // of coordinators that this member has followed.
      return (!context.hasQuorum ? context.members.highestEpoch : terms.highestEpoch) == 0
        ? .first : .other
    }
    if let end = last.end { return end }
    if passedOver.contains(last.reign.coordinator) { return .leaseLost }
    // This member still follows the previous coordinator. That one has stopped coordinating, so that this member can
    // take over.
    return withdrawal(of: last.reign.coordinator, in: context) ?? .superseded
  }

  /// Publishes in this member's record that it coordinates, or no longer does. Only the change is sent, as a
  /// `MemberRecordDelta`.
  mutating func publishTerm(_ claim: TermClaim?, in context: inout EngineContext) {
    if claim == nil { role.stepDown() } else { role.becomeCoordinator() }
    let me = context.members.me
    context.publish(me.with(incarnation: me.incarnation + 1, reign: .some(claim)), asChange: true)
  }
}
