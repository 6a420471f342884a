/// Finds out which members are dead: probes all members, suspects silent ones, and declares them dead when there is
/// enough evidence.
///
/// ```
/// probe ── no answer ──▶ private suspicion ── still none ──▶ public suspicion ── last probe fails ──▶ dead
///                             │ an answer                        │ refuted by the suspect
///                             ▼                                  ▼
///                           over                               alive
/// ```
/// The detector reports accusations and deaths to the context, and learns from the context what other members have
/// reported. Between two inputs of an admitted member these invariants hold, and the simulator checks them:
///
/// - A suspicion concerns another member that is living.
/// - Each member with the status `suspect` has a public suspicion here, so it dies even if its accuser crashes.
/// - Each suspicion and each probe has a timer, so it ends.
struct FailureDetector {
  var probes = ProbeTable()
  var ring: ProbeRing
  /// The number of the probe period in which this member makes its next probe. Periods are counted from 1970 by the
  /// wall clock.
  var probeEpoch: UInt64 = 0
  var suspicions = SuspicionTable()
  var health: LocalHealth
  var networkProof = NetworkProof()
  var doubts = Doubts()
  var voterReach = VoterReach()
  /// Until this time, a refused connection does not shorten a suspicion. In a mass join, a leave reaches some members
  /// late, and the helpers of a probe may all be among them.
  private(set) var distrustsRefusalsUntil = Instant.zero
  var recentContacts: RecentContacts
  /// How many pings this isolated member has sent in its last call to all others; 0 before that call.
  var lastCallPings = 0
  var damping: FlapDamping
  var indirectRoutes = IndirectRoutes()
  var likelyHelpers = LikelyHelpers()
  var unreachableRegions = UnreachableRegions()
  var loss = PacketLossDetector()
  var streams = TCPOutageDetector()
  /// The latest search for further victims of a mass failure; nil when there was none lately.
  var sweep: ProbeSweep?
  var probeLatency = ProbeLatencyStats()
  /// Limits the probes that are made outside of the probe period; see `probeNow`.
  var extraProbes = TokenBucket(perSecond: 8, burst: 16)

  /// - Parameter region: the region whose members are probed in each period; nil for all members.
  init(region: UInt32?, healthLimit: Int, now: Instant) {
    ring = ProbeRing(region: region)
    health = LocalHealth(limit: healthLimit)
    recentContacts = RecentContacts(now: now)
    damping = FlapDamping(now: now)
  }

  /// Begins to probe other members, once this process is a member itself.
  mutating func begin(in context: inout EngineContext) {
    recentContacts = RecentContacts(now: context.now)
    damping = FlapDamping(now: context.now)
    settleRegion(in: &context)
    context.timers.set(.probe, at: context.now + context.random.jitter(context.settings.probeInterval))
  }

  /// Lets a probe period pass without a probe. Silence in that period does not count as isolation.
  mutating func skipPeriod(in context: inout EngineContext) {
    recentContacts.excuse(context.settings.probeInterval, now: context.now)
    context.timers.set(.probe, at: context.now + context.settings.probeInterval)
  }

  /// Makes the probe order anew if it is not that of this member's region.
  private mutating func settleRegion(in context: inout EngineContext) {
    let region = context.uses(.regions) ? context.myRegion : nil
    guard ring.region != region else { return }
    ring = ProbeRing(region: region)
    for index in context.members.living { ring.note(index, due: context.now, in: context.members.table) }
    unreachableRegions.removeAll()
    context.farRegions = RemoteRegions()
  }

  /// Takes over the probe order of a cluster that has formed already. Used by simulations.
  mutating func adopt(_ ring: ProbeRing) { self.ring = ring }

  /// Notes that member lists differ for a while, because of a mass join.
  mutating func noteUnsettledJoin(in context: borrowing EngineContext) {
    distrustsRefusalsUntil = context.now + context.unsettledTime
  }

  mutating func stop() {
    probes.removeAll()
    suspicions.removeAll()
    unreachableRegions.removeAll()
    sweep = nil
  }

  /// Removes a member from the probe order before its slot is used for another one.
  mutating func forget(_ index: SlotIndex, in context: borrowing EngineContext) {
    ring.forget(index, in: context.members.table)
  }

  /// Updates the suspicions and the probe order after a change of the member list.
  mutating func follow(_ change: MemberChange, in context: inout EngineContext) {
    if change.hasMoved, change.index == context.members.myIndex { settleRegion(in: &context) }
    if change.hasMoved || !change.wasLiving { unreachableRegions.noteMembersChanged() }
    if change.hasMoved { noteRingChange(change.index, hasMoved: true, in: &context) }
    switch change.kind {
    case .joined: noteRingChange(change.index, in: &context)
    case .updated, .recovered:
      endMistakenSuspicion(of: context.members.id(change.index), now: context.now)
      if !change.wasLiving { noteRingChange(change.index, in: &context) }
    case .suspected:
      noteAccusation(change.index, in: &context)
      if !change.wasLiving { noteRingChange(change.index, in: &context) }
    case .died, .left:
      let subject = context.members.id(change.index)
      let isNew = change.before == .alive && suspicions[subject] == nil && change.origin.source != .here
      if change.kind == .died, isNew { voterReach.noteVerdict(on: subject, at: context.now) }
      suspicions[subject] = nil
      noteRingChange(change.index, in: &context)
    case .completed, .repeated: break
    }
  }

  /// Makes up for a stall of this process: during `span`, no other member was really silent.
  ///
  /// Probes that would have ended during the stall are dropped. The deadline of a suspicion moves, by at most
  /// `toleratedFreeze` in all.
  mutating func excuse(_ span: Nanoseconds, in context: inout EngineContext) {
    for position in probes.entries.indices where probes[position].verdictAt <= context.now {
      closeStream(of: probes[position], in: &context)
    }
    probes.removeAll(dueBy: context.now)
    let interval = context.settings.probeInterval
    probes.postponeVerdicts(by: min(span, interval / 2), limit: interval)
    recentContacts.excuse(span, now: context.now)
    unreachableRegions.excuse(span, now: context.now)
    // The timers of the suspicions need no change: when one fires, it is set again if the deadline has moved.
    for subject in suspicions.subjects { suspicions[subject]?.excuse(span, limit: context.settings.toleratedFreeze) }
  }

  /// The invariant that this detector breaks; nil if all hold.
  func brokenInvariant(in context: borrowing EngineContext) -> String? {
    let suspicionTimers = context.timers.lastDeadlines(of: .suspicion)
    for subject in suspicions.subjects {
      guard let index = context.members.find(subject), index != context.members.myIndex,
        context.members.status(index).isLiving
      else { return "it suspects a process that is not another living member" }
      // A timer that is due before the suspicion's next step does nothing.
      guard let due = suspicionTimers[UInt64(index.raw)], let step = suspicions[subject]?.scheduledAt, due >= step
      else {
        return "a suspicion has no timer"
      }
    }
    for index in context.members.living where context.members.status(index) == .suspect {
      guard let suspicion = suspicions[context.members.id(index)], suspicion.isPublic else {
        return "a suspect has no public suspicion, and may never be declared dead"
      }
    }
    let probeTimers = context.timers.keys(of: .probeStep)
    return probes.entries.allSatisfy { probeTimers.contains(UInt64($0.sequence)) } ? nil : "a probe has no timer"
  }

  func isProbing(sequence: UInt32) -> Bool { probes.position(answering: sequence) != nil }

  /// Whether a member is suspected, by the cluster or so far only by this member.
  func suspects(_ id: NodeID, in context: borrowing EngineContext) -> Bool {
    suspicions[id] != nil || context.members.find(id).map { context.members.status($0) == .suspect } == true
  }
}
