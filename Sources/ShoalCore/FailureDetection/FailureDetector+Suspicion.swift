/// How this member suspects others, after its own failed probes and after accusations by other members. A suspect has
/// limited time to answer or to refute the suspicion. Otherwise it is declared dead (SWIM §4.2, Lifeguard §IV.B).
extension FailureDetector {
  // MARK: Beginning a suspicion

  /// Suspects the target of a failed probe, at first without telling other members.
  mutating func accuse(_ index: SlotIndex, after probe: Probe, in context: inout EngineContext) {
    let evidence = evidence(of: probe, in: context)
    let subject = context.members.id(index)
    if suspicions[subject] != nil {
      support(index, evidence: evidence, in: &context)
      return
    }
    context.counters.suspicionsRaised += 1
    voterReach.noteVerdict(on: subject, at: context.now)
    let claim = MembershipUpdate.Claim(id: subject, incarnation: context.members.incarnation(index))
    guard context.uses(.privatePhase) else {
      guard context.members.status(index) == .alive else { return }
      context.suspect(index, incarnation: claim.incarnation, evidence: evidence, from: .here)
      noteAccusation(index, in: &context)
      _ = declareDeadIfRefused(index, in: &context)
      return
    }
    suspicions[subject] = Suspicion(
      subject: subject, incarnation: claim.incarnation, role: .accuser,
      window: window(for: evidence, of: subject, in: context),
      evidence: evidence, isPublic: false, firstLook: context.settings.firstRecheck, now: context.now)
    guard !declareDeadIfRefused(index, in: &context) else { return }
    scheduleSuspicion(index, in: &context)
    askFarHelper(about: index, in: &context)
  }

  /// Reacts to an accusation that was announced to the whole cluster. Begins a suspicion here, or marks an existing one
  /// as announced.
  mutating func noteAccusation(_ index: SlotIndex, in context: inout EngineContext) {
    let subject = context.members.id(index)
    let incarnation = context.members.incarnation(index)
    guard let evidence = context.members.evidence(index) else { return }
    if let own = suspicions[subject], own.incarnation == incarnation {
      guard !own.isPublic else { return }
      suspicions[subject]?.isPublic = true
      support(index, evidence: evidence, in: &context)
      return
    }
    if suspicions[subject] == nil { voterReach.noteVerdict(on: subject, at: context.now) }
    let role = role(in: evidence, in: context)
    let isBystander = role == .bystander && context.uses(.jury)
    suspicions[subject] = Suspicion(
      subject: subject, incarnation: incarnation, role: role,
      window: context.uses(.privatePhase) && role != .accuser
        ? .fixed(context.settings.publicPhase) : window(for: evidence, of: subject, in: context),
      patience: isBystander
        ? context.settings.bystanderPatience + context.random.jitter(context.settings.bystanderPatience / 3) : 0,
      evidence: evidence, isPublic: true, firstLook: 0, now: context.now)
    scheduleSuspicion(index, in: &context)
  }

  /// Adds evidence to a suspicion, which shortens the time until the member is declared dead. Without the feature
  /// `.privatePhase`, the evidence is also sent to other members.
  mutating func support(_ index: SlotIndex, evidence: Evidence, in context: inout EngineContext) {
    let subject = context.members.id(index)
    let wasWitnessed = suspicions[subject]?.evidence.isWitnessed
    guard suspicions[subject]?.confirm(by: evidence) == true, let suspicion = suspicions[subject] else { return }
    if wasWitnessed != suspicion.evidence.isWitnessed { doubts.noteFirstWitness() }
    if suspicion.isPublic { context.members.support(index, evidence: suspicion.evidence) }
    if declareDeadIfRefused(index, in: &context) { return }
    scheduleSuspicion(index, in: &context)
    if suspicion.isPublic, !context.uses(.privatePhase) { context.tellAgain(index) }
  }

  private func role(in evidence: Evidence, in context: borrowing EngineContext) -> Suspicion.Role {
    if evidence.accuser == context.members.me.id { return .accuser }
    guard let rank = evidence.witnessList.firstIndex(of: context.members.me.id) else { return .bystander }
    return .witness(rank: rank + 1)
  }

  // MARK: Clearing a suspicion

  /// Reacts to an answer of a suspected member. If the cluster was not told of the suspicion yet, it ends. Otherwise
  /// the member must refute it, and gets the time `publicPhase` to do so.
  mutating func noteAnswer(of subject: NodeID, in context: inout EngineContext) {
    guard let suspicion = suspicions[subject] else { return }
    if !suspicion.isPublic {
      endMistakenSuspicion(of: subject, now: context.now)
      context.counters.suspicionsCleared += 1
    } else if context.uses(.jury) {
      suspicions[subject]?.inconclusiveTries = 0
      suspicions[subject]?.nextLook = context.now + context.settings.publicPhase
    }
  }

  /// Ends the suspicion of a member that has proved to be alive, and notes how long its answer took.
  mutating func endMistakenSuspicion(of subject: NodeID, now: Instant) {
    guard let suspicion = suspicions[subject] else { return }
    probeLatency.sample(now.since(suspicion.startedAt))
    suspicions[subject] = nil
  }

  // MARK: The steps of a suspicion

  /// Takes the next step of a suspicion, which is due now: another probe, the announcement to the cluster, the final
  /// probe or the death.
  mutating func suspicionDue(_ index: SlotIndex, in context: inout EngineContext) {
    guard context.phase == .admitted, context.members.isOccupied(index),
      let suspicion = suspicions[context.members.id(index)]
    else { return }
    guard suspicion.incarnation == context.members.incarnation(index), context.members.status(index).isLiving else {
      suspicions[suspicion.subject] = nil
      return
    }
    let instant = context.now
    guard instant >= suspicion.scheduledAt else { return }
    if !suspicion.isPublic {
      let isRipe = instant >= publication(of: suspicion, in: context)
      if isRipe, mayPublish(suspicion, in: context) {
        suspicions[suspicion.subject]?.isPublic = true
        suspicions[suspicion.subject]?.nextLook = instant
        context.suspect(
          index, incarnation: suspicion.incarnation, evidence: suspicion.evidence, from: .here)
      } else {
        if isRipe { suspicions[suspicion.subject]?.blockedUntil = instant + context.settings.firstRecheck }
        if instant >= suspicion.nextLook { recheck(index, in: &context) }
      }
    } else if !context.uses(.jury) {
      if instant >= suspicion.deadline, instant >= suspicion.nextLook {
        declareDead(index, because: .silent, in: &context)
        return
      }
    } else if instant >= finalProbeStart(of: suspicion, in: context), instant >= suspicion.nextLook {
      startFinalProbe(index, in: &context)
    }
    scheduleSuspicion(index, in: &context)
  }

  /// Sets the timer for the next step of a suspicion. Timers that were set for it earlier do nothing when they fire.
  mutating func scheduleSuspicion(_ index: SlotIndex, in context: inout EngineContext) {
    if let policy = context.settings.suspicionPolicy { apply(policy, to: index, in: context) }
    guard let suspicion = suspicions[context.members.id(index)] else { return }
    let next: Instant
    if !suspicion.isPublic {
      next = min(max(publication(of: suspicion, in: context), suspicion.blockedUntil), suspicion.nextLook)
    } else if context.uses(.jury) {
      next = max(finalProbeStart(of: suspicion, in: context), suspicion.nextLook)
    } else {
      next = max(suspicion.deadline, suspicion.nextLook)
    }
    let due = max(next, context.now)
    suspicions[suspicion.subject]?.scheduledAt = due
    context.timers.set(.suspicion, key: UInt64(index.raw), at: due)
  }

  /// Probes a suspected member once more, before the cluster is told of the suspicion.
  private mutating func recheck(_ index: SlotIndex, in context: inout EngineContext) {
    let subject = context.members.id(index)
    guard var suspicion = suspicions[subject] else { return }
    suspicion.nextLook = context.now + suspicion.lookInterval
    suspicion.lookInterval = min(context.settings.longestRecheck, suspicion.lookInterval / 2 * 3)
    suspicions[subject] = suspicion
    askFarHelper(about: index, in: &context)
    guard !probes.isProbing(subject) else { return }
    startProbe(
      index, for: .recheck,
      isDirectOnly: suspicion.evidence.paths.contains(.stalled) && !suspicion.evidence.witnessList.isEmpty, in: &context
    )
  }

  mutating func recheckFailed(_ index: SlotIndex, _ probe: Probe, in context: inout EngineContext) {
    support(index, evidence: evidence(of: probe, in: context), in: &context)
  }

  // MARK: When to announce a suspicion, and how long it lasts

  /// Lets a custom policy set the timeout of a suspicion. After an accuser's private phase, other members only wait for
  /// the refutation.
  private mutating func apply(
    _ policy: AnySuspicionPolicy, to index: SlotIndex, in context: borrowing EngineContext
  ) {
    guard let suspicion = suspicions[context.members.id(index)],
      suspicion.role == .accuser || !context.uses(.privatePhase)
    else { return }
    var evidence = SuspicionEvidence(
      suspect: context.members.member(index),
      defaultTimeout: .nanoseconds(suspicion.window.duration(confirmations: suspicion.confirmations)))
    (evidence.paths, evidence.witnesses) = (suspicion.evidence.paths, suspicion.confirmations)
    (evidence.meanAnswerTime, evidence.answerTimeDeviation) = (probeLatency.mean, probeLatency.deviation)
    evidence.memberCount = context.members.livingCount
    suspicions[suspicion.subject]?.customTimeout = policy.boundedTimeout(for: evidence)
  }

  private func publication(of suspicion: Suspicion, in context: borrowing EngineContext) -> Instant {
    let deadline = suspicion.deadline
    let lead = context.settings.publicPhase
    return deadline.nanoseconds > lead ? Instant(nanoseconds: deadline.nanoseconds - lead) : deadline
  }

  /// Whether a suspicion may be announced to the cluster. A member that is not `.connected` must not
  /// accuse. If no other member confirms that the suspect is silent, the accuser has to wait for `isolationPatience`,
  /// because the fault may be in its own connection.
  private func mayPublish(_ suspicion: Suspicion, in context: borrowing EngineContext) -> Bool {
    guard context.members.livingCount >= 3 else { return true }
    if context.uses(.nackWitnesses), suspicion.evidence.witnessList.isEmpty,
      context.now < suspicion.deadline + context.settings.isolationPatience
    {
      return false
    }
    return connectivity(in: context) == .connected
  }

  /// Returns how long a suspicion with this evidence lasts before the member is declared dead.
  func window(for evidence: Evidence, of subject: NodeID, in context: borrowing EngineContext)
    -> SuspicionWindow
  {
    guard context.uses(.shortWindow) else {
      return .classic(
        multiplier: 4, maxTimeoutMultiplier: 6, members: context.members.livingCount,
        interval: context.settings.probeInterval)
    }
    if context.uses(.streamEvidence), evidence.paths.contains(.stalled) {
      return .fixed(context.settings.toleratedPause)
    }
    // In a cluster of two members, there is no other member to ask, and a refused connection is the best possible
    // evidence of a death.
    if context.members.livingCount == 2, evidence.paths.contains(.refused) {
      return .fixed(context.settings.publicPhase)
    }
    // Helpers come from the suspect's region, if that has any.
    let neighbours = context.farRegion(of: subject).map(context.members.locations.count(inRegion:)) ?? context.homeCount
    let possible = (neighbours >= 3 ? neighbours : context.members.livingCount) - 2
    let heard = recentContacts.others(than: subject, within: 2 * context.settings.probeInterval, now: context.now)
    return .short(
      toleratedFreeze: context.settings.toleratedFreeze,
      possibleWitnesses: possible > 0 ? max(1, min(possible, heard)) : 0)
  }

  func evidence(of probe: Probe, in context: borrowing EngineContext) -> Evidence {
    var evidence = Evidence(
      accuser: context.members.me.id, paths: probe.helpers.isEmpty ? .direct : [.direct, .indirect])
    switch probe.stream {
    case .none: break
    case .dialling, .inconclusive, .refusedOnce, .diallingAgain: evidence.paths.formUnion(.stream)
    case .connected: evidence.paths.formUnion(context.uses(.streamEvidence) ? [.stream, .stalled] : .stream)
    case .refusedTwice: evidence.paths.formUnion([.stream, .refused])
    }
    if context.uses(.nackWitnesses) { evidence.add(nacksOf: probe) }
    return evidence
  }
}
