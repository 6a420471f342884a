/// Watches the other regions. Each region detects the failures of its own members, so a few probes are enough to notice
/// that a whole region is silent.
///
/// ```
/// probe fails ─┬─ a helper in the target's region has nacked ──▶ the target is suspected, as usual
///              └─ nothing came from that region ──▶ cut: reported to this region, whose members all probe it
///                                                     ├─ any answer ──▶ over
///                                                     ├─ an answer through a third region ──▶ bypassed, not dead
///                                                     └─ none for `crossRegionTimeout` ──▶ all its members are dead
/// ```
extension FailureDetector {
  /// How many times a silent region is probed within `crossRegionTimeout`, and how many times a bypassed one.
  private static let probesPerTimeout: (silent: UInt64, bypassed: UInt64) = (10, 3)

  /// Makes this period's probe of another region, if it is this member's turn. The members of a region together probe
  /// each other region once in a period, and no member has more than one turn. So a small region takes several periods.
  ///
  /// - Parameter isCalm: whether there is time for one more probe, to measure a round trip that is still unknown.
  mutating func watchRegions(myself: SlotIndex, isCalm: Bool, in context: inout EngineContext) {
    context.farRegions.prune(keeping: context.members.locations)
    guard context.hasRegions else { return }
    let others = context.members.locations.regions.count - 1
    let turn: Int
    if context.uses(.alignedProbing), let position = ring.position(of: myself, in: context.members.table) {
      turn = Int((UInt64(position) &+ probeEpoch) % UInt64(max(ring.count, others)))
    } else {
      turn = context.random.below(max(context.homeCount, others))
    }
    if turn < others {
      let region = context.members.locations.region(turn, besides: context.myRegion)
      if unreachableRegions[region] == nil { watch(region, in: &context) }
    }
    guard isCalm else { return }
    for region in context.members.locations.regions
    where region.id != context.myRegion && !context.roundTrip(to: region.id).isSampled
      && unreachableRegions[region.id] == nil
      && !probes.entries.contains(where: { $0.region == region.id })
    {
      return watch(region.id, in: &context)
    }
  }

  /// Probes a random member of another region. Half of the places for probes stay free for this member's own region.
  private mutating func watch(_ region: UInt32, in context: inout EngineContext) {
    guard probes.entries.count < ProbeTable.limit / 2,
      let target = context.members.randomLiving(inRegion: region, &context.random)
    else { return }
    startProbe(target, for: .watch, in: &context)
  }

  // MARK: Answers from other regions

  /// Records that a member has answered a request of this one. If it is in another region, that region is reachable.
  ///
  /// - Parameter isLate: whether the request was given up already.
  mutating func answerCame(from sender: NodeID, isLate: Bool = false, in context: inout EngineContext) {
    context.outbox.found(.answered, about: sender)
    guard let region = context.farRegion(of: sender) else { return }
    // Answers come, but after the end of their probes. So the round trip has grown, and must be measured anew.
    if isLate, unreachableRegions[region] != nil { context.farRegions[region] = RemoteRegions.Entry() }
    if unreachableRegions[region] != nil {
      report(RegionReachabilityReport(from: context.myRegion, region: region, state: .reached), in: &context)
    }
    reached(region, in: &context)
  }

  /// Ends the cut to a region, because it has answered this member or another one of this member's region.
  mutating func reached(_ region: UInt32, in context: inout EngineContext) {
    context.farRegions[region].lastAnswer = context.now
    guard let cut = unreachableRegions[region] else { return }
    unreachableRegions[region] = nil
    if cut.isConfirmed { context.outbox.warnings.append(.regionReached(summary(of: cut, in: context))) }
  }

  /// Whether a failed probe shows that its target is at fault, rather than the way to the target's region.
  func blamesTarget(_ probe: Probe, in context: borrowing EngineContext) -> Bool {
    guard let region = probe.region else { return true }
    // The only member of a region has no neighbour that could speak for it, but its machine may have answered.
    let isAlone = context.members.locations.count(inRegion: region) == 1
    return hasNack(probe, from: region, in: context) || isAlone && !probe.stream.isSilent
  }

  /// Whether a helper in a region has answered a probe with a nack. Nil is this member's own region.
  func hasNack(_ probe: Probe, from region: UInt32?, in context: borrowing EngineContext) -> Bool {
    for helper in probe.helpers.indices where probe.hasNacked(helper) {
      if context.farRegion(of: probe.helpers[helper]) == region { return true }
    }
    return false
  }

  // MARK: Cuts

  /// Handles a probe to which no member of the target's region has answered: begins a cut, or goes on with it.
  mutating func regionSilent(_ region: UInt32, after probe: Probe, in context: inout EngineContext) {
    guard context.farRegions[region].lastAnswer < probe.startedAt, !probe.isDirectOnly, region != context.myRegion
    else { return }
    let known = unreachableRegions[region]
    var cut = known ?? UnreachableRegions.Cut(region: region, since: probe.startedAt, isBypassed: false)
    if cut.isBypassed || probe.bypass != nil { cut.since = max(cut.since, probe.startedAt) }
    cut.isBypassed = probe.bypass != nil
    cut.helper = probe.bypass ?? cut.helper
    cut.evidence = cut.evidence ?? Evidence(accuser: context.members.me.id, paths: [])
    cut.evidence?.add(nacksOf: probe)
    if known?.isWitnessed == false, cut.isWitnessed { doubts.noteFirstWitness() }
    let isChanged = known?.isBypassed != cut.isBypassed
    // If this member hears no other one, its own connection is at fault, and not the region.
    let isHearing = context.members.livingCount < 3 || connectivity(in: context) == .connected
    if isHearing, !cut.isConfirmed || isChanged {
      if !cut.isConfirmed { context.counters.regionCuts += 1 }
      cut.isConfirmed = true
      context.outbox.warnings.append(.regionUnreachable(summary(of: cut, in: context)))
    }
    unreachableRegions[region] = cut
    if isHearing, !cut.isBypassed, probe.startedAt >= cut.since + context.settings.crossRegionTimeout {
      return bury(cut, in: &context)
    }
    guard isChanged else { return }
    begin(cut: region, in: &context)
    // Without the nack of a helper, this member's own connection may be at fault.
    guard hasNack(probe, from: nil, in: context) || context.homeCount == 1 && probe.nackCount > 0 else { return }
    let age = UInt32(clamping: context.now.since(cut.since) / .milliseconds(1))
    report(
      RegionReachabilityReport(
        from: context.myRegion, region: region, state: cut.isBypassed ? .bypassed : .silent, milliseconds: age),
      in: &context)
  }

  /// Sends a report to this member's region. The first report of a silence goes to all regions if some of them are
  /// small, since it may be long until it is their turn to probe the silent one.
  private mutating func report(_ report: RegionReachabilityReport, in context: inout EngineContext) {
    let locations = context.members.locations
    let isForAll =
      report.state == .silent && context.now >= context.farRegions[report.region].isToldUntil
      && locations.regions.contains { $0.id != report.region && locations.isSmall($0.id) }
    if isForAll { context.farRegions[report.region].isToldUntil = context.now + context.settings.crossRegionTimeout }
    if isForAll || context.homeCount > 1 {
      unreachableRegions.reports.append((report, isForAll ? .everywhere : TreeScope(region: context.myRegion)))
    }
  }

  /// Takes a neighbour's word on whether a region answers. A report from another region only makes this member probe.
  mutating func cutReported(_ report: RegionReachabilityReport, in context: inout EngineContext) {
    guard context.phase == .admitted, context.hasRegions, report.region != context.myRegion,
      context.members.locations.count(inRegion: report.region) > 0
    else { return }
    guard report.from == context.myRegion else {
      guard report.state == .silent, context.now >= context.farRegions[report.region].isToldUntil else { return }
      context.farRegions[report.region].isToldUntil = context.now + context.settings.crossRegionTimeout
      if unreachableRegions[report.region] == nil, context.members.locations.isSmall(context.myRegion) {
        watch(report.region, in: &context)
      }
      return
    }
    guard report.state != .reached else { return reached(report.region, in: &context) }
    let isBypassed = report.state == .bypassed
    guard unreachableRegions[report.region]?.isBypassed != isBypassed else { return }
    let age = min(.milliseconds(UInt64(report.milliseconds)), context.settings.crossRegionTimeout / 2)
    let since = Instant(nanoseconds: context.now.nanoseconds - min(age, context.now.nanoseconds))
    // An answer from the first half of the silence may have been on its way when the cut began.
    guard context.farRegions[report.region].lastAnswer <= since + age / 2 else { return }
    var cut =
      unreachableRegions[report.region]
      ?? UnreachableRegions.Cut(region: report.region, since: since, isBypassed: false)
    cut.since = max(cut.since, since)
    (cut.isBypassed, cut.isReported) = (isBypassed, true)
    if cut.isConfirmed { context.outbox.warnings.append(.regionUnreachable(summary(of: cut, in: context))) }
    unreachableRegions[report.region] = cut
    begin(cut: report.region, in: &context)
  }

  /// Starts to probe a silent region. Suspicions of its members that were not announced end, since the cut explains
  /// their silence.
  private mutating func begin(cut region: UInt32, in context: inout EngineContext) {
    for subject in suspicions.subjects
    where suspicions[subject]?.isPublic == false && context.farRegion(of: subject) == region {
      suspicions[subject] = nil
    }
    let pause = context.settings.crossRegionTimeout / Self.probesPerTimeout.silent
    planProbe(ofCut: region, at: context.now + context.random.jitter(min(pause, .seconds(1)) / 2), in: &context)
  }

  /// Probes a silent region once more, and plans the next probe.
  mutating func cutDue(_ region: UInt32, in context: inout EngineContext) {
    guard context.phase == .admitted, let cut = unreachableRegions[region], context.now >= cut.nextProbe else { return }
    guard context.members.locations.count(inRegion: region) > 0, region != context.myRegion else {
      unreachableRegions[region] = nil
      return
    }
    watch(region, in: &context)
    let timeout = context.settings.crossRegionTimeout
    // However long the timeout is, the end of a cut is noticed within a few probe periods.
    let span = min(timeout, 10 * context.settings.probeInterval)
    let next = context.now + span / (cut.isBypassed ? Self.probesPerTimeout.bypassed : Self.probesPerTimeout.silent)
    // One probe starts at the end of the timeout, so that the members of this region all decide at about the same time.
    let last = cut.since + timeout
    planProbe(ofCut: region, at: last > context.now ? min(last, next) : next, in: &context)
  }

  private mutating func planProbe(ofCut region: UInt32, at due: Instant, in context: inout EngineContext) {
    unreachableRegions[region]?.nextProbe = due
    context.timers.set(.cut, key: UInt64(region), at: due)
  }

  /// Declares all members of a region dead. These deaths are not broadcast, since each member decides for itself.
  private mutating func bury(_ cut: UnreachableRegions.Cut, in context: inout EngineContext) {
    context.outbox.warnings.append(.regionLost(summary(of: cut, in: context)))
    unreachableRegions[cut.region] = nil
    var lost: [SlotIndex] = []
    context.members.locations.forEachMember(ofRegion: cut.region) { lost.append($0) }
    for index in lost { declareDead(index, because: .regionLost, evidence: cut.evidence, in: &context) }
  }

  func summary(of cut: UnreachableRegions.Cut, in context: borrowing EngineContext) -> UnreachableRegion {
    UnreachableRegion(
      ours: context.name(ofRegion: context.myRegion), theirs: context.name(ofRegion: cut.region),
      memberCount: context.members.locations.count(inRegion: cut.region), isBypassed: cut.isBypassed)
  }
}
