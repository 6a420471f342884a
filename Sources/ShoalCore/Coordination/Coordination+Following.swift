/// Chooses the coordinator from the member list. Members with equal lists choose the same one.
///
/// ```
/// the view changes ─▶ named member ─▶ another one?  this member stands down
///                                  ─▶ this one?     unchanged for a while, confirmed by most asked members: claim
///                  ─▶ claimants    ─▶ the first in the policy's order, never under an older epoch: followed
/// ```
///
/// Only a new claim to coordinate needs confirmation by other members. The claim is a field of the coordinator's
/// record, so it spreads and ends with the record. The choice is repeated only after a change on which it depends.
extension Coordination {
  // MARK: Getters

  /// Whether this member is the coordinator now. With a quorum this depends on the time, because the lease runs out by
  /// itself.
  func isCoordinator(at now: Instant, in context: borrowing EngineContext) -> Bool {
    context.phase == .admitted && role.isCoordinator
      && (context.settings.election == nil || now < elected.validUntil)
      && (!context.hasQuorum || lease?.lasts(at: now) == true)
  }

  /// The epoch under which this member coordinates; nil when it does not.
  func ownEpoch(at now: Instant, in context: borrowing EngineContext) -> UInt64? {
    isCoordinator(at: now, in: context) ? context.members.me.reign?.epoch : nil
  }

  func state(at now: Instant, in context: borrowing EngineContext) -> CoordinationState {
    guard context.settings.isCoordinating, context.phase == .admitted else { return .inactive }
    if isCoordinator(at: now, in: context) { return .coordinating }
    guard !context.isIsolated, !context.isProvingLinks else { return .isolated }
    if context.settings.election != nil {
      return named == nil || named?.id == context.members.me.id ? .settling : .following
    }
    guard let named = self.named else { return .noneEligible }
    guard named.id == context.members.me.id else { return .following }
    if lease != nil { return .confirming }
    guard hasLivingMajority(in: context), now >= attempt.notBefore else { return .noQuorum }
    return attempt.isAsking ? .confirming : .settling
  }

  // MARK: Choosing the coordinator after a change

  /// Updates the choice of the coordinator after changes of the member list, at the end of each call of the engine.
  /// O(1) while nothing has changed.
  mutating func settle(in context: inout EngineContext) {
    guard context.settings.isCoordinating else { return }
    guard coordinationInputs(in: context) != settled else { return }
    guard context.phase == .admitted || context.phase == .leaving else {
      // A stopped member follows no coordinator. No event reports that change, because the event `stopped` implies it.
      if context.phase == .stopped { terms.stop() }
      settled = coordinationInputs(in: context)
      return
    }
    if context.settings.election == nil { deriveCoordinator(in: &context) } else { followMandate(in: &context) }
    let before = (context.hasQuorum, votes.list?.change)
    followTerm(in: &context)
    // The coordinator's claim may have brought a quorum or other voters.
    if before != (context.hasQuorum, votes.list?.change) {
      deriveCoordinator(in: &context)
      followTerm(in: &context)
    }
    if context.members.me.reign == nil { jobs = .running }
    watchOldEpoch(in: &context)
    let refusedEpochs = context.members.takeRefusedEpochs()
    if refusedEpochs > 0 {
      context.counters.rejectedJump += refusedEpochs
      context.outbox.warnings.append(.epochRefused)
    }
    settled = coordinationInputs(in: context)
  }

  /// Chooses the coordinator by the built-in rule, and begins or ends this member's own term.
  private mutating func deriveCoordinator(in context: inout EngineContext) {
    followRules(in: &context)
    nameCoordinator(in: &context)
    chooseFirstVotersAsFounder(in: &context)
    if context.settings.coordinationRules != context.rules.hash, context.phase == .admitted, !context.isDownloading,
      context.settings.coordinationRules != 0 || CoordinatorCandidate.isEligible(context.members.me)
    {
      context.outbox.warnings.append(.settingsDiffer)
    }
    if endAbdicationIfDue(in: &context) {
      followRules(in: &context)
      nameCoordinator(in: &context)
    }
    attempt.noteCandidates(in: context)
    followJobs(isChosen: named?.id == context.members.me.id, in: &context)
    standDownIfDue(in: &context)
    pursueClaim(in: &context)
    changeVotersIfNeeded(in: &context)
  }

  private func coordinationInputs(in context: borrowing EngineContext) -> Inputs {
    Inputs(
      version: context.members.table.coordination.version, phase: context.phase, isIsolated: context.isIsolated,
      isProvingLinks: context.isProvingLinks,
      isPullingTable: context.isDownloading, isHandoverOver: terms.isHandoverOver,
      keepsTermForJobs: keepsTermForJobs(in: context), operations: operators.version,
      voterChanges: votes.list?.change, isOutnumbered: context.cluster.isOutnumbered)
  }

  /// Finds the member that should coordinate: the first living candidate in the policy's order. The result is that
  /// of `CoordinatorPolicy.coordinator(among:)`, but this compares only new candidates with the present choice, or all
  /// members when that choice is gone.
  private mutating func nameCoordinator(in context: inout EngineContext) {
    var named = favourite.flatMap { stillMayCoordinate($0, in: context) ? $0 : nil }
    if named == nil || context.members.table.coordination.isCrowd {
      named = nil
      for index in context.members.living { named = first(of: named, and: index, in: context) }
    } else {
      for index in context.members.table.coordination.newcomers where isLivingSlot(index, in: context) {
        named = first(of: named, and: index, in: context)
      }
    }
    context.members.forgetCandidates()
    (favourite, self.named) = (named, named)
    guard let named, passedOver.contains(named.id) else { return }
    var next: Named?
    for index in context.members.living where !passedOver.contains(context.members.id(index)) {
      next = first(of: next, and: index, in: context)
    }
    self.named = next ?? named
  }

  private func stillMayCoordinate(_ named: Named, in context: borrowing EngineContext) -> Bool {
    isLivingSlot(named.index, in: context) && context.members.id(named.index) == named.id
      && isCandidate(context.members.record(named.index), in: context)
  }

  /// Whether a member may be chosen as coordinator: it is eligible, and it was started with the rules for choosing a
  /// coordinator that are in force.
  func isCandidate(_ record: MemberRecord, in context: borrowing EngineContext) -> Bool {
    CoordinatorCandidate.isEligible(record) && record.rules == context.members.table.coordination.ruling
  }

  private func isLivingSlot(_ index: SlotIndex, in context: borrowing EngineContext) -> Bool {
    context.members.isOccupied(index) && context.members.status(index).isLiving
  }

  private func first(of named: Named?, and index: SlotIndex, in context: borrowing EngineContext)
    -> Named?
  {
    let record = context.members.record(index)
    guard isCandidate(record, in: context) else { return named }
    if let named {
      guard named.index != index,
        context.rules.ranking.precedes(
          CoordinatorCandidate(record), CoordinatorCandidate(context.members.record(named.index)))
      else { return named }
    }
    return Named(id: record.id, index: index)
  }

  // MARK: Following a coordinator

  /// Chooses the coordinator that this member follows, if several members claim to coordinate. A claim counts only if
  /// its epoch is higher than all epochs followed so far, or if it is the claim of the present coordinator. Two
  /// coordinators have equal epochs only if both sides of a split have claimed in the same millisecond.
  private mutating func followTerm(in context: inout EngineContext) {
    let before = reign
    var followed: (index: SlotIndex, claim: TermClaim)?
    for index in context.members.table.coordination.claimants {
      let record = context.members.record(index)
      guard let claim = record.reign, index != context.members.myIndex || !role.isSuspended else { continue }
      guard terms.accepts(epoch: claim.epoch, of: record.id) else { continue }
      if let other = followed, !comesFirst(record, claim, before: other, in: context) { continue }
      followed = (index, claim)
    }
    var after: Reign?
    if let followed {
      learnQuorum(from: context.members.record(followed.index), claim: followed.claim, in: &context)
      after = reign(of: followed.index, claim: followed.claim, unless: before, in: context)
    } else if let before, before.coordinator != context.members.me.id, context.members.isLiving(before.coordinator),
      !terms.isHandoverOver
    {
      after = before
      if let due = terms.beginHandover(at: context.now) { armCoordination(at: due, in: &context) }
    }
    if followed != nil || after != before { terms.cancelHandover() }
    guard after != before else { return }
    let reason = before.map { end(of: $0, then: after, in: context) }
    terms.follow(after, ending: reason, in: context)
    if after != nil { isNewcomer = false }
    context.counters.coordinatorChanges += 1
    if context.settings.remembers { remember(in: &context) } else { votes.updateNames(in: context) }
    context.outbox.events.append(.coordinatorChanged(after))
  }

  /// Whether one claim to coordinate beats another. With a quorum, the higher epoch wins, because a majority of the
  /// voters has granted it last. Without a quorum, the policy decides.
  private func comesFirst(
    _ record: MemberRecord, _ claim: TermClaim, before other: (index: SlotIndex, claim: TermClaim),
    in context: borrowing EngineContext
  ) -> Bool {
    if context.hasUniqueEpochs { return claim.epoch > other.claim.epoch }
    return context.rules.ranking.precedes(
      CoordinatorCandidate(record), CoordinatorCandidate(context.members.record(other.index)))
  }

  /// Returns the coordinator and epoch for a member's claim to coordinate. If `known` has the same coordinator and
  /// epoch, returns `known`, so that the member's name is not decoded again.
  private func reign(
    of index: SlotIndex, claim: TermClaim, unless known: Reign?, in context: borrowing EngineContext
  )
    -> Reign
  {
    let id = context.members.id(index)
    if let known, known.coordinator == id, known.epoch == claim.epoch { return known }
    return Reign(epoch: claim.epoch, coordinator: id, name: context.members.record(index).name, reason: claim.reason)
  }

  /// Returns why this member no longer follows a coordinator, as far as it can tell: for example, because the
  /// coordinator has died.
  private func end(of reign: Reign, then next: Reign?, in context: borrowing EngineContext) -> ReignReason {
    guard let index = context.members.find(reign.coordinator) else { return .died }
    switch context.members.status(index) {
    case .left: return .left
    case .dead: return .died
    case .alive, .suspect:
      if let next, next.reason == .forced { return .forced }
      if let withdrawal = withdrawal(of: reign.coordinator, in: context) { return withdrawal }
      if context.settings.election != nil { return next?.reason ?? .leaseLost }
      if context.hasQuorum { return endWithQuorum(of: reign, in: context) }
      if let next, next.reason == .merged || next.coordinator == reign.coordinator { return .merged }
      return named?.id == reign.coordinator ? .isolated : .superseded
    }
  }

  /// Returns why this member no longer follows a living coordinator, when a quorum is configured. Either the policy
  /// chooses another member, or the coordinator has lost its lease, or this member is isolated while others still
  /// follow the coordinator. A merge of two clusters is no reason, because a quorum never has two coordinators.
  private func endWithQuorum(of reign: Reign, in context: borrowing EngineContext) -> ReignReason {
    guard named?.id == reign.coordinator || passedOver.contains(reign.coordinator) else { return .superseded }
    return context.isIsolated || context.isProvingLinks ? .isolated : .leaseLost
  }

  // MARK: Messages about coordination, and outdated epochs

  /// Handles a datagram about coordination: a question whether this member has the same view of the cluster, an answer
  /// to such a question, or a request for an election.
  mutating func take(_ header: DatagramHeader, from index: SlotIndex, in context: inout EngineContext) {
    // A worker with coordination off still confirms views, since such workers may be most of the members.
    guard context.settings.isCoordinating || header.type == .coordinationQuery, context.phase == .admitted else {
      return
    }
    context.members.note(epoch: header.epoch)
    if header.type == .coordinationQuery {
      sendCoordination(
        .coordinationAnswer, sequence: header.sequence, to: index, epoch: context.members.highestEpoch, in: &context)
    } else if header.type == .coordinationElection {
      force(above: header.epoch, in: &context)
    } else {
      takeAnswer(header, from: context.members.id(index), in: &context)
    }
  }

  mutating func sendCoordination(
    _ type: DatagramType, sequence: UInt32, to index: SlotIndex, epoch: UInt64,
    in context: inout EngineContext
  ) {
    if type == .coordinationQuery {
      context.counters.coordinationQueriesSent += 1
    } else if type == .coordinationElection {
      context.counters.coordinationElectionsSent += 1
    } else {
      context.counters.coordinationAnswersSent += 1
    }
    let start = context.outbox.bytes.count
    DatagramHeader(
      coordination: type, sequence: sequence, fingerprint: context.members.coordinationFingerprint,
      epoch: epoch
    )
    .write(to: &context.outbox.bytes)
    routes.send(from: start, to: index, isRequest: type != .coordinationAnswer, in: &context)
  }

  /// Plans to tell the coordinator that its epoch is outdated, if it is. After a split, the other side may have used
  /// higher epochs that the coordinator does not know.
  private mutating func watchOldEpoch(in context: inout EngineContext) {
    guard epochAboveNamed(in: context) != nil else {
      noticeDue = nil
      return
    }
    guard noticeDue == nil else { return }
    scheduleNotice(in: &context)
  }

  /// Returns the epoch that the member chosen by the coordination policy must exceed before this member follows it.
  /// Returns nil when this member follows the chosen one already, or when the chosen one does not claim to coordinate.
  private func epochAboveNamed(in context: borrowing EngineContext) -> UInt64? {
    guard let named = self.named, named.index != context.members.myIndex,
      let claim = context.members.record(named.index).reign,
      claim.epoch <= terms.highestEpoch,
      reign.map({ $0.coordinator != named.id || $0.epoch != claim.epoch }) ?? true
    else { return nil }
    return max(context.members.highestEpoch, claim.epoch == .max ? .max : claim.epoch + 1)
  }

  /// Tells the member that should coordinate which epoch it must exceed, before this member follows it. Does nothing if
  /// this member follows it already.
  mutating func tellNamed(in context: inout EngineContext) {
    guard let named = self.named, named.index != context.members.myIndex else { return }
    let isSilent = context.members.record(named.index).reign == nil
    guard let epoch = isSilent ? context.members.highestEpoch : epochAboveNamed(in: context) else { return }
    // A coordinator with a quorum ignores higher epochs, unless it is asked for an election.
    let type: DatagramType = context.hasQuorum && isNewcomer && !isSilent ? .coordinationElection : .coordinationAnswer
    sendCoordination(type, sequence: 0, to: named.index, epoch: epoch, in: &context)
  }

  private mutating func scheduleNotice(in context: inout EngineContext) {
    let span = min(
      max(Self.shortestNoticeTime, UInt64(context.members.livingCount) * Self.noticeTimePerMember),
      Self.longestNoticeTime)
    let due = context.now + context.random.jitter(span)
    noticeDue = due
    armCoordination(at: due, in: &context)
  }

  /// Reports when there has been no coordinator for ten probe periods, although there is a member that should
  /// coordinate. Called once in each probe period.
  mutating func watchVacancy(in context: inout EngineContext) {
    let isVacant = (named != nil || context.settings.election != nil) && reign == nil && !context.isIsolated
    terms.countPeriod(isVacant: isVacant)
    // `followMandate` checks whether an abdication is over.
    if context.settings.election != nil, context.members.me.flags.contains(.abdicated) { operators.version += 1 }
    if let (epoch, lowest) = lowEpoch(in: context) {
      context.outbox.warnings.append(.epochTooLow(epoch, lowest: lowest))
    }
    if terms.vacantPeriods == 10 { context.outbox.warnings.append(.noCoordinator) }
  }

  /// Tells the coordinator that its epoch is outdated, if the time for this notice has come.
  mutating func noticeOldEpoch(in context: inout EngineContext) {
    guard let due = noticeDue else { return }
    guard due <= context.now else {
      armCoordination(at: due, in: &context)
      return
    }
    noticeDue = nil
    guard context.phase == .admitted, epochAboveNamed(in: context) != nil else { return }
    tellNamed(in: &context)
    scheduleNotice(in: &context)
  }
}
