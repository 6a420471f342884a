/// Two members find out where their member lists differ, and tell each other just that.
///
/// ```
/// one ── digest ──▶ other      hashes of 256 buckets (groups of members), after an ack has shown that both ways work
/// one ◀── entries ── other     its members in the buckets that differ, or short hashes of them if they are too many
/// one ── entries ──▶ other     members that the other lacks or wrongly holds living, and hashes that one does not know
/// one ◀── entries ── other     the members behind these hashes, and members that one wrongly holds living, if any
/// ```
extension AntiEntropy {
  /// Sends a digest (hashes) of this member's member list to another member, which answers where its own list differs.
  /// If the answer is lost, a later comparison finds the difference.
  mutating func compare(with index: SlotIndex, in context: inout EngineContext) {
    guard let endpoint = context.members.endpoint(index) else { return }
    context.counters.repairsStarted += 1
    let sequence = context.drawSequence()
    comparison = Comparison(peer: context.members.id(index), sequence: sequence)
    paceComparison(in: &context)
    let start = context.beginDatagram(.digest, sequence: sequence)
    context.members.table.digest.write(
      to: &context.outbox.bytes, salt: UInt32(truncatingIfNeeded: context.random.next()))
    context.members.writeMyself(to: &context.outbox.bytes)
    context.endDatagram(from: start, receiver: context.members.id(index), endpoint: endpoint)
  }

  /// Schedules the next comparison of member lists. It is dropped if another member turns out to have the same list
  /// before.
  ///
  /// One comparison may not be enough, because the other member may have missed the same update. After a split, members
  /// must also hear that they are considered dead before they can refute it. While newcomers arrive, comparisons are
  /// rare, because the update about them is on its way.
  mutating func paceComparison(in context: inout EngineContext) {
    pace(
      isComparing: context.isComparing, isPatient: context.areNewcomersArriving,
      members: context.members.livingCount, lateness: context.patience, at: context.now, random: &context.random)
    if context.isComparing { context.timers.set(.compare, at: nextAllowed) }
  }

  /// Compares member lists with a random member, unless other members turn out to have the same list. While newcomers
  /// arrive, the comparison may be put off until a moment after the last one.
  mutating func compareAgain(in context: inout EngineContext) {
    guard context.now >= heldUntil else {
      return context.timers.set(.compare, at: heldUntil + context.random.jitter(Self.shortestInterval))
    }
    guard context.phase == .admitted, !context.isDownloading, consecutiveMatches == 0, activeRepair == nil,
      isDue(isPatient: false, at: context.now)
    else { return }
    guard isDue(isPatient: context.areNewcomersArriving, at: context.now) else {
      context.timers.set(
        .compare, at: context.newcomersExpectedUntil + context.random.jitter(Self.shortestInterval))
      return
    }
    if let peer = drawPeer(in: &context) { compare(with: peer, in: &context) }
  }

  /// Handles a change of this member's member list, after which the lists of other members may differ. When many
  /// members join at the same time, some of them do not hear of each other. So this member compares lists soon after
  /// the first few have joined, and again when no more come.
  mutating func follow(_ change: MemberChange, in context: inout EngineContext) {
    guard change.altersView else { return }
    consecutiveMatches = 0
    if change.kind == .joined, !change.origin.source.bringsOldUpdates,
      context.members.newcomers.inRow == RecentJoiners.burst
    {
      compareSoon(in: &context)
    }
    if change.kind == .recovered, !change.wasLiving { lastReturned = context.members.id(change.index) }
  }

  /// Schedules a comparison of member lists in a moment, or when no more newcomers arrive. It is dropped if another
  /// member's list agrees by then.
  mutating func compareSoon(in context: inout EngineContext) {
    guard context.isComparing else { return }
    context.timers.set(
      .compare, at: context.now + RecentJoiners.arrivalTime + context.random.jitter(Self.shortestInterval))
  }

  /// Puts comparisons of member lists off until `end`, and plans one for then.
  mutating func hold(until end: Instant, in context: inout EngineContext) {
    if context.now >= heldUntil, end > context.now { compareSoon(in: &context) }
    heldUntil = max(heldUntil, end)
  }

  /// Returns a member to compare member lists with: a random one, or in half of the cases the last member that has come
  /// back after it was considered dead.
  private mutating func drawPeer(in context: inout EngineContext) -> SlotIndex? {
    if context.random.below(2) == 0, let returned = lastReturned, let index = context.members.find(returned),
      context.members.status(index).isLiving
    {
      return index
    }
    // Most comparisons stay in this member's region. The others find what the whole region has missed.
    return context.hasRegions && context.random.below(4) > 0
      ? context.randomNear() : context.members.randomLiving(&context.random)
  }

  /// Compares member lists with a member that was considered dead and has sent something, because two halves of a split
  /// may have met.
  mutating func metAgain(_ index: SlotIndex, in context: inout EngineContext) {
    guard context.isComparing, context.phase == .admitted, context.now >= nextReunion,
      activeRepair == nil
    else { return }
    nextReunion = context.now + .seconds(1)
    compare(with: index, in: &context)
  }
}
