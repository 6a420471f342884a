/// Probes other members as SWIM does (§3.1, §4.1), with Lifeguard's nacks and local health (§IV.A). Timeouts follow the
/// measured round trip time, and silent members are also probed over TCP.
extension FailureDetector {
  /// Starts the probe of this period. Probes of periods that this member has missed are not made later.
  ///
  /// - Parameter areViewsEqual: whether other members have the same member list. While lists differ, some members may
  ///   not get a probe. So this member also makes a random probe in every second period.
  mutating func probePeriod(areViewsEqual: Bool, in context: inout EngineContext) {
    guard let myIndex = context.members.myIndex else { return }
    let aligned = alignedTarget(myself: myIndex, in: &context)
    let isShuffled = aligned == nil || !areViewsEqual && probeEpoch % 2 == 1
    let shuffled = isShuffled ? shuffledTarget(in: &context) : nil
    watchRegions(myself: myIndex, isCalm: areViewsEqual, in: &context)
    planNextProbe(myself: myIndex, in: &context)
    if let aligned { probePeriodically(aligned, in: &context) }
    if let shuffled { probePeriodically(shuffled, in: &context) }
  }

  private func shuffledTarget(in context: inout EngineContext) -> SlotIndex? {
    guard context.hasRegions else { return context.members.nextInRound(&context.random) }
    return context.members.randomLiving(inRegion: context.myRegion, &context.random)
  }

  /// Makes the regular probe of a member in this probe period, unless the member is already being probed.
  mutating func probePeriodically(_ target: SlotIndex, in context: inout EngineContext) {
    guard !probes.isProbing(context.members.id(target)) else { return }
    context.counters.probesStarted += 1
    startProbe(target, for: .periodic, in: &context)
  }

  /// Probes a member out of turn, because it does not answer something else. Does nothing while the member is being
  /// probed or suspected, or when there were many such probes lately.
  mutating func probeNow(_ target: SlotIndex, in context: inout EngineContext) {
    let id = context.members.id(target)
    guard !probes.isProbing(id), suspicions[id] == nil,
      !unreachableRegions.isUnreachable(context.farRegion(of: target)),
      extraProbes.take(at: context.now)
    else { return }
    startProbe(target, for: .secondOpinion, in: &context)
  }

  /// Returns the member that this one must probe in this period. All members compute this from the same ring of
  /// members. Nil while this member is not on the ring.
  private mutating func alignedTarget(myself: SlotIndex, in context: inout EngineContext)
    -> SlotIndex?
  {
    guard context.uses(.alignedProbing) else { return nil }
    ring.settle(now: context.now, in: context.members.table)
    guard let position = ring.position(of: myself, in: context.members.table) else { return nil }
    let offset = AlignedProbing.offset(epoch: probeEpoch, count: ring.count)
    return ring.target(from: position, distance: offset, in: context.members.table)
  }

  private mutating func planNextProbe(myself: SlotIndex, in context: inout EngineContext) {
    let interval = context.settings.probeInterval
    guard context.uses(.alignedProbing) else {
      context.timers.set(.probe, at: context.now + health.scaled(interval))
      return
    }
    let milliseconds = max(1, interval / .milliseconds(1))
    let next = AlignedProbing.next(after: probeEpoch, current: context.time.wallMilliseconds / milliseconds)
    probeEpoch = next.epoch
    // After the wall clock was set back, the probe is due after a whole period at the earliest.
    let earliest = context.now + (next.hasJumped ? interval : 0)
    let start = max(earliest, context.now + wait(forPhase: 0, in: context))
    // A change of the ring changes the target, and each target has its own moment in the period.
    guard !ring.hasChange(dueBy: start) else { return context.timers.set(.ringChange, at: start) }
    context.timers.set(.probe, at: max(earliest, probeTime(myself: myself, in: context)))
  }

  /// Plans the probe of a period at whose start the ring changes.
  mutating func planProbeByNewRing(in context: inout EngineContext) {
    guard context.phase == .admitted, let myIndex = context.members.myIndex else { return }
    ring.settle(now: context.now, in: context.members.table)
    context.timers.set(.probe, at: probeTime(myself: myIndex, in: context))
  }

  /// When this member probes its target in the period `probeEpoch`.
  private mutating func probeTime(myself: SlotIndex, in context: borrowing EngineContext) -> Instant {
    var target = myself
    if let position = ring.position(of: myself, in: context.members.table) {
      let offset = AlignedProbing.offset(epoch: probeEpoch, count: ring.count)
      target = ring.target(from: position, distance: offset, in: context.members.table) ?? myself
    }
    let milliseconds = max(1, context.settings.probeInterval / .milliseconds(1))
    let phase = AlignedProbing.phase(of: context.members.id(target), count: ring.count, interval: milliseconds)
    return context.now + wait(forPhase: phase, in: context)
  }

  /// The time until a moment in the period `probeEpoch`. It is at most two periods, even if the wall clock is wrong.
  ///
  /// - Parameter phase: milliseconds from the start of the period.
  private func wait(forPhase phase: UInt64, in context: borrowing EngineContext) -> Nanoseconds {
    let interval = context.settings.probeInterval
    let milliseconds = max(1, interval / .milliseconds(1))
    let (start, overflow) = probeEpoch.multipliedReportingOverflow(by: milliseconds)
    let due = overflow ? context.time.wallMilliseconds : start &+ phase
    let wait = due > context.time.wallMilliseconds ? min(due - context.time.wallMilliseconds, 2 * milliseconds) : 0
    return min(2 * interval, .milliseconds(wait) - min(.milliseconds(wait), context.time.wallFraction))
  }

  // MARK: The steps of a probe

  /// Begins to probe a member, unless too many probes are under way.
  ///
  /// - Parameter excluded: helpers that the previous probe asked in vain.
  mutating func startProbe(
    _ index: SlotIndex, for purpose: Probe.Purpose, excluding excluded: HelperList = HelperList(),
    isDirectOnly: Bool = false, in context: inout EngineContext
  ) {
    guard !probes.isFull else { return }
    let timeout: Nanoseconds
    let span: Nanoseconds
    let patience = context.probePatience
    let region = context.farRegion(of: index)
    if context.uses(.adaptiveTimeout) {
      timeout = context.roundTripTimeout(to: region)
      span = isDirectOnly ? 2 * timeout : 2 * timeout + 5 * timeout * UInt64(1 + health.score / 2)
    } else {
      timeout = health.scaled(context.settings.probeTimeout)
      span = health.scaled(context.settings.probeInterval)
    }
    var probe = Probe(
      target: context.members.id(index), region: region, purpose: purpose, sequence: context.drawSequence(),
      startedAt: context.now,
      timeout: timeout,
      verdictAt: context.now + span + 2 * patience,
      lastPingAt: context.now)
    probe.isDirectOnly = isDirectOnly
    // No helper of the previous probe has answered, so this probe asks other ones.
    probe.excluded = excluded
    context.timers.set(.probeStep, key: UInt64(probe.sequence), at: context.now + timeout + patience)
    context.send(.ping, sequence: probe.sequence, to: index)
    probes.add(probe)
  }

  /// Takes the next step of a probe after a timeout without an answer, or ends the probe.
  mutating func probeStep(sequence: UInt32, in context: inout EngineContext) {
    guard context.phase == .admitted, let position = probes.position(answering: sequence) else { return }
    guard context.now < probes[position].verdictAt, let target = context.members.find(probes[position].target) else {
      conclude(position, in: &context)
      return
    }
    let lastStep = context.uses(.adaptiveTimeout) ? 3 : 1
    guard probes[position].steps < lastStep else {
      // The last step was taken, but a stall of this process has extended the probe. So wait for the new end of the
      // probe.
      context.timers.set(.probeStep, key: UInt64(sequence), at: probes[position].verdictAt)
      return
    }
    probes[position].steps += 1
    let step = probes[position].steps
    if step == 1, probes[position].purpose == .periodic { loss.noteFirstPing(isAnswered: false) }
    if context.uses(.adaptiveTimeout) {
      pingAgain(position, target, introducingMyself: step == 2, in: &context)
      if step == 2, !probes[position].isDirectOnly {
        askHelpers(position, target, in: &context)
        if context.uses(.streamPing) { dialProbe(position, target, in: &context) }
      } else if step == 3 {
        if probes[position].stream == .refusedOnce { dialProbe(position, target, in: &context) }
        askSilentHelpers(position, target, in: &context)
      }
    } else {
      pingAgain(position, target, introducingMyself: true, in: &context)
      askHelpers(position, target, in: &context)
      if context.uses(.streamPing) { dialProbe(position, target, in: &context) }
    }
    guard !concludeIfDecided(position, in: &context) else { return }
    let probe = probes[position]
    // After a stall of this process, the steps of the probe come later than planned.
    let next = max(probe.startedAt + probe.timeout * UInt64(step + 1), context.now + probe.timeout / 2)
    context.timers.set(
      .probeStep, key: UInt64(sequence), at: step >= lastStep ? probe.verdictAt : min(next, probe.verdictAt))
  }

  private mutating func pingAgain(
    _ position: Int, _ target: SlotIndex, introducingMyself: Bool, in context: inout EngineContext
  ) {
    let attempt = min(probes[position].lastAttempt + 1, DatagramAttemptNumbering.attempts - 1)
    probes[position].lastAttempt = attempt
    probes[position].lastPingAt = context.now
    context.send(
      .ping, sequence: probes[position].sequence + attempt, to: target,
      introducingMyself: introducingMyself)
  }

  /// Records the nack of a helper: like this member, it got no answer from the probed member.
  mutating func nacked(_ sequence: UInt32, by helper: NodeID, in context: inout EngineContext) {
    answerCame(from: helper, in: &context)
    guard let position = probes.position(answering: sequence), probes[position].nacked(by: helper) else { return }
    context.counters.nacksReceived += 1
    _ = concludeIfDecided(position, in: &context)
  }

  // MARK: Answers to probes

  /// Handles an ack, which may answer a probe. Returns whether a probe was waiting for it.
  mutating func probeAnswered(
    _ sequence: UInt32, by sender: NodeID, over way: DatagramPath, in context: inout EngineContext
  ) -> Bool {
    guard let position = probes.position(answering: sequence),
      probes[position].target == sender || probes[position].helpers.contains(sender)
    else { return false }
    let probe = probes[position]
    let attempt = DatagramAttemptNumbering.attempt(of: sequence)
    if probe.target == sender {
      if way == .datagram { context.closeTunnel(to: sender) }
      if way == .datagram, probe.region == nil { loss.noteDirectAnswer(from: sender) }
      if probe.purpose == .periodic, probe.steps == 0 { loss.noteFirstPing(isAnswered: true) }
      if attempt > 0 { context.noteLoss(to: probe.region) }
      if attempt == 0 || attempt == probe.lastAttempt {
        let roundTrip = context.now.since(attempt == 0 ? probe.startedAt : probe.lastPingAt)
        context.sample(roundTrip: roundTrip, to: probe.region)
        if way == .datagram, probe.region == nil { context.outbox.found(.roundTrip(roundTrip), about: sender) }
      }
    }
    if probe.purpose == .periodic { probeLatency.sample(context.now.since(probe.startedAt)) }
    if probe.purpose == .periodic { context.counters.probesAcked += 1 }
    // The only member of a region makes no periodic probes.
    if probe.purpose == .periodic || probe.purpose == .watch && context.homeCount == 1 { health.apply(-1) }
    let isDirect = probe.target == sender && context.tunnels.stream(to: sender) == nil
    noteReached(probe.target, directly: isDirect, via: sender, in: &context)
    let answer: LinkFinding.Way =
      isDirect ? attempt == 0 ? .firstPing : .repeatedPing : probe.target == sender ? .tunnel : .helper
    context.outbox.found(.probeAnswered(answer, isPeriodic: probe.purpose == .periodic), about: probe.target)
    answerCame(from: sender, in: &context)
    if let region = probe.region {
      if probe.purpose == .watch, let via = context.farRegion(of: sender), via != region {
        probes[position].bypass = sender
        noteAnswer(of: probe.target, in: &context)
        return true
      }
      if context.farRegion(of: sender) == nil { reached(region, in: &context) }
    }
    answered(probe.target, in: &context)
    return true
  }

  /// Ends the probes of a member that has answered. If this member suspects that member, and has not told the cluster
  /// yet, the suspicion ends as well.
  mutating func answered(_ subject: NodeID, in context: inout EngineContext) {
    endProbes(of: subject, in: &context)
    noteAnswer(of: subject, in: &context)
  }

  mutating func endProbes(of subject: NodeID, in context: inout EngineContext) {
    guard !probes.entries.isEmpty else { return }
    for position in probes.entries.indices where probes[position].target == subject {
      closeStream(of: probes[position], in: &context)
    }
    probes.removeAll(of: subject)
  }

  // MARK: Results of probes

  /// Ends a probe before its time is over, if no further answer is to be expected: its last step was taken, all helpers
  /// have reported that they got no answer either, and no result from TCP is pending. For a far target, the report of
  /// its own region is enough, and so are the reports of all helpers outside of it.
  mutating func concludeIfDecided(_ position: Int, in context: inout EngineContext) -> Bool {
    let probe = probes[position]
    guard context.uses(.adaptiveTimeout), probe.steps >= 3, !probe.stream.isUndecided,
      probe.isUnanimous || isDecidedFar(probe, in: context)
    else { return false }
    conclude(position, in: &context)
    return true
  }

  private func isDecidedFar(_ probe: Probe, in context: borrowing EngineContext) -> Bool {
    guard let region = probe.region, probe.nackCount > 0 else { return false }
    // The helpers that were asked last need one timeout to answer, and three of their own for their pings.
    var isOutsideDone = context.now >= probe.lastPingAt + probe.timeout * 3 / 2
    var insideNacks = 0
    for helper in probe.helpers.indices {
      let isInside = context.farRegion(of: probe.helpers[helper]) == region
      if isInside, probe.hasNacked(helper) { insideNacks += 1 }
      if !isInside, !probe.hasNacked(helper), probe.helpers[helper] != probe.bypass { isOutsideDone = false }
    }
    return isOutsideDone || insideNacks > 1
  }

  /// Ends the periodic probes of the last period. Used only without the feature `.adaptiveTimeout`. Then a probe takes
  /// one period at most.
  mutating func concludePeriodic(in context: inout EngineContext) {
    while let position = probes.entries.firstIndex(where: { $0.purpose == .periodic }) {
      conclude(position, in: &context)
    }
  }

  /// Ends a probe that got no answer: suspects the target, or has other helpers probe it first.
  private mutating func conclude(_ position: Int, in context: inout EngineContext) {
    let probe = probes.remove(at: position)
    closeStream(of: probe, in: &context)
    noteForSweep(probe, in: &context)
    likelyHelpers.noteFailure(of: probe)
    voterReach.noteFailure(of: probe, in: context)
    guard let target = context.members.find(probe.target), context.members.status(target).isLiving else { return }
    if probe.purpose == .periodic { context.counters.probesFailed += 1 }
    let paths = evidence(of: probe, in: context).paths
    let firstPing = probe.region == nil ? probe.sequence : nil
    context.outbox.found(
      .probeFailed(since: probe.startedAt, paths, witnesses: probe.nackCount, firstPing: firstPing), about: probe.target
    )
    // In a mass failure, a refusal counts against the target, although no member of its region is left as a witness.
    let isSwept = probe.stream == .refusedTwice && sweep?.isRefusal == true && sweep?.isMassFailure == true
    if let region = probe.region, probe.bypass != nil || !isSwept && !blamesTarget(probe, in: context) {
      return regionSilent(region, after: probe, in: &context)
    }
    switch probe.purpose {
    case .periodic:
      health.apply(probe.healthPenalty)
      if probe.nackCount == 0, context.isProvingLinks { damping.gap(at: context.now, isIsolated: context.isIsolated) }
      // If the helpers have not answered either, this member's own connection is probably broken. Ask other helpers
      // before accusing the target.
      if context.uses(.adaptiveTimeout), probe.nackCount == 0, !probe.helpers.isEmpty, probe.stream.isSilent {
        startProbe(
          target, for: .secondOpinion, excluding: probe.helpers, in: &context)
      } else {
        accuse(target, after: probe, in: &context)
      }
    case .secondOpinion, .watch: accuse(target, after: probe, in: &context)
    case .sweep: sweepFailed(target, probe, in: &context)
    case .recheck: recheckFailed(target, probe, in: &context)
    case .final: finalProbeFailed(target, probe, in: &context)
    }
  }
}
