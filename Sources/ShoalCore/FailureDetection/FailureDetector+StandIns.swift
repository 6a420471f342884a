/// Makes sure that every member is probed in every period, even after members have joined or left. The ring, from which
/// members compute their targets, shows these changes only a little later.
///
/// ```
/// ring      … a ── b ── c ── d …      b has left: its probe is missing    ─▶ a makes it
///           … a ──(n)── c ── d …      n has joined: no member probes it   ─▶ a probes it
/// ```
/// Until the ring is up to date, the nearest living member before the changed place makes the missing probe, at the
/// usual moment for its target. When very many members join or leave at once, there are only random probes.
extension FailureDetector {
  /// Plans the change of the probe order (the ring) after a member has joined, returned, died or left. The ring changes
  /// at the start of a later period. By then, all members know of the change.
  mutating func noteRingChange(
    _ index: SlotIndex, hasMoved: Bool = false, in context: inout EngineContext
  ) {
    guard hasMoved || context.farRegion(of: index) == nil else { return }
    let interval = context.settings.probeInterval
    // Change the ring a little before the period begins, so that the first probes of the period use the changed ring.
    let rest = interval - min(interval, periodElapsed(in: context) + Self.ringLead)
    ring.note(index, due: context.now + 2 * interval + rest, in: context.members.table)
    guard context.uses(.alignedProbing), context.phase == .admitted, index != context.members.myIndex,
      ring.changeCount <= Self.standInLimit
    else {
      return
    }
    if !context.members.status(index).isLiving { repeatLastProbe(of: index, in: &context) }
    planStandIn(for: index, in: &context)
  }

  /// Repeats the probe that a member had to make in the interval before its departure became known, if this member stands
  /// in for it. The departed member may have left that probe out, or have taken its result along.
  private mutating func repeatLastProbe(of index: SlotIndex, in context: inout EngineContext) {
    let (period, elapsed) = (period(in: context), periodElapsed(in: context))
    for past in [period &- 1, period] {
      guard let target = standInTarget(for: index, period: past, in: context) else { continue }
      let hasPassedInThisPeriod = moment(of: target, in: context) <= elapsed
      if hasPassedInThisPeriod == (past == period) { probePeriodically(target, in: &context) }
    }
  }

  /// When a member is probed, counted from the start of a period.
  private func moment(of target: SlotIndex, in context: borrowing EngineContext) -> Nanoseconds {
    let milliseconds = max(1, context.settings.probeInterval / .milliseconds(1))
    return .milliseconds(
      AlignedProbing.phase(of: context.members.id(target), count: ring.count, interval: milliseconds))
  }

  /// Makes a probe that the outdated probe order leaves out, if this member is responsible for it. Then plans the next
  /// one.
  mutating func standIn(for index: SlotIndex, in context: inout EngineContext) {
    guard context.phase == .admitted, context.members.isOccupied(index) else { return }
    if let target = standInTarget(for: index, period: period(in: context), in: context) {
      probePeriodically(target, in: &context)
    }
    planStandIn(for: index, in: &context)
  }

  private mutating func planStandIn(for index: SlotIndex, in context: inout EngineContext) {
    let period = period(in: context)
    let elapsed = periodElapsed(in: context)
    // The ring is out of date for this period and up to three more, and another member may stand in for each of them.
    for ahead in UInt64(0)...3 {
      guard let target = standInTarget(for: index, period: period &+ ahead, in: context) else { continue }
      let wait = ahead * context.settings.probeInterval + moment(of: target, in: context)
      guard wait > elapsed else { continue }
      context.timers.set(.standIn, key: UInt64(index.position), at: context.now + (wait - elapsed))
      return
    }
  }

  /// Returns the member that this one must probe in a period, because the outdated probe order leaves it out. Nil when
  /// another member must probe it, or the order is up to date.
  private func standInTarget(for index: SlotIndex, period: UInt64, in context: borrowing EngineContext)
    -> SlotIndex?
  {
    guard ring.changeCount <= Self.standInLimit, ring.isBehind(index, in: context.members.table) else { return nil }
    let offset = AlignedProbing.offset(epoch: period, count: ring.count)
    let target =
      ring.belongs(index, in: context.members.table)
      ? index : ring.target(of: index, distance: offset, in: context.members.table)
    guard let target, ring.neighbour(of: index, besides: target, in: context.members.table) == context.members.myIndex
    else {
      return nil
    }
    return target
  }

  /// The number of the present probe period, counted by the wall clock, so that all members agree on it.
  private func period(in context: borrowing EngineContext) -> UInt64 {
    context.time.wallMilliseconds / max(1, context.settings.probeInterval / .milliseconds(1))
  }

  private func periodElapsed(in context: borrowing EngineContext) -> Nanoseconds {
    .milliseconds(context.time.wallMilliseconds % max(1, context.settings.probeInterval / .milliseconds(1)))
      + context.time.wallFraction
  }

  private static let ringLead = Nanoseconds.milliseconds(5)
  /// If the ring lacks more changes than this, members do not make up for missing probes. Then only random probes fill
  /// the gaps.
  private static let standInLimit = 32
}
