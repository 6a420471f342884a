/// Spreads membership updates to all members: by acknowledged broadcast trees, by gossip, and piggybacked on other
/// datagrams.
///
/// ```
/// arose here ──▶ a tree of its own, while the cluster's budget of trees has room (`UpdatePacing`)
///            ──▶ otherwise handed to one member, which sends many updates in one tree
/// many records at once ──▶ a `MemberRecordFeedTree` over TCP
/// came by tree ──▶ passed on to this member's part     came otherwise ──▶ piggybacked on pings and acks
/// ```
///
/// Between two inputs of an admitted member these invariants hold, and the simulator checks them:
///
/// - A batch with updates has a timer, so it is sent. The acknowledgements of handovers wait only for a batch that is due.
/// - Each unacknowledged send of a tree has a timer, so it is repeated or given up.
/// - The bytes of a tree's updates are kept exactly as long as a send of them is unacknowledged.
struct Dissemination {
  var tree = TreeTable()
  /// Membership updates that wait until this member starts its next broadcast tree.
  var news = UpdateBatch()
  var batchDue: Instant?
  /// Whether `news` has an update that does not wait for room in the budget.
  var isUrgent = false
  /// Whether `news` has updates that other members have handed over.
  var hasGathered = false
  /// The datagrams that have handed updates over. They are acknowledged once the updates are on their way, so that the
  /// senders repeat them if this member crashes.
  var handovers: [(sender: NodeID, sequence: UInt32)] = []
  /// The bytes of refutations in the latest gathered batches, and until when further batches are added.
  var gatheredRefutations = (bytes: 0, until: Instant.zero)
  /// Newcomers that this member has admitted, and will announce to the cluster together.
  var announcements = UpdateBatch()
  var feed = MemberRecordFeedTree()
  var isGossipArmed = false

  var early = EarlyUpdates()
  var catchUps: [CatchUp] = []
  /// Until this time, broadcast trees ignore zones, because members may differ on where a member is after its move.
  var ignoresZonesUntil = Instant.zero

  var pacing = UpdatePacing()
  var repeatBudget = RetransmitBudget()
  /// Limits the broadcast trees that this member starts besides its paced batches.
  var treeAllowance = TokenBucket(perSecond: RingBroadcastTree.treesPerSecond, burst: RingBroadcastTree.treeBurst)
  /// The member that gathers all updates of a busy cluster at present.
  var root: AggregatorAssignment?
  /// The usual time until updates of broadcast trees are acknowledged. Acknowledgements that arrive after the updates
  /// were sent again count as well.
  var forwardRoundTrip = RoundTripEstimate()

  mutating func stop() {
    tree.removeAll()
    feed = MemberRecordFeedTree()
    early = EarlyUpdates()
    catchUps = []
  }

  /// The invariant that the dissemination breaks; nil if all hold.
  func brokenInvariant(in context: borrowing EngineContext) -> String? {
    let isBatchDue = batchDue != nil && !context.timers.keys(of: .news).isEmpty
    if !news.isEmpty, !isBatchDue { return "a batch of updates has no timer" }
    if !handovers.isEmpty, !isBatchDue { return "the acknowledgement of a handover waits for no batch" }
    let timed = context.timers.keys(of: .treeForward).compactMap { tree[UInt32(truncatingIfNeeded: $0)] }
    if timed.count != tree.count { return "an unacknowledged send of a broadcast tree has no timer" }
    let usedBuffers = Set(timed.map(\.parcel))
    return usedBuffers.count == tree.parcels.count ? nil : "its buffers of updates are not those of its sends"
  }

  /// Passes a change of the member list on to other members, if needed. Changes that came by a broadcast tree spread
  /// without help; changes that begin at this member need a new tree.
  mutating func follow(_ change: MemberChange, in context: inout EngineContext) {
    let index = change.index
    noteForCatchUp(change, in: &context)
    if change.hasChangedZone { noteMove(change, in: &context) }
    measure(change, in: &context)
    if change.kind == .joined, change.origin.source == .admission || change.origin.source == .tree { feed.close() }
    if change.kind == .left {
      // A joiner ignores the goodbye of a member that it does not know yet, and may then find that member in a page.
      if context.members.table.leaveReason(index) != .superseded { feed.append(index, at: nil) }
    } else if change.origin.source == .feed || change.origin.source == .page {
      feed.append(index, at: context.now)
    } else if change.origin.source == .repair, change.kind == .joined {
      // The members behind a broken link have all missed these records, so one repair serves them all.
      feed.append(index, at: nil)
    }
    guard change.kind != .completed, change.origin.source != .page, change.origin.source != .regionLost else { return }
    guard context.isUsingTrees, change.kind != .repeated else {
      context.queueUpdate(index, sends: context.isUsingTrees ? DisseminationQueue.followUpSends : 0)
      armGossip(in: &context)
      return
    }
    let isRareStatusChange = change.isStatusChange && pacing.noteStatusChange(at: context.now)
    switch change.origin.source {
    case .here where !isRareStatusChange && isVerdictOfOthers(index, in: context), .piggyback, .repair:
      context.queueUpdate(index, sends: DisseminationQueue.followUpSends)
    case .here:
      originate(change, isUrgent: isRareStatusChange, in: &context)
      if index == context.members.myIndex { context.queueUpdate(index, sends: DisseminationQueue.followUpSends) }
    case .admission: announcements.append(index, from: context.members.table, bornAt: context.now)
    case .gossip: gossipPlainly(index, in: &context)
    case .tree, .handover, .page, .feed, .regionLost: break
    }
  }

  /// Makes sure that a member which moves to another zone misses no update. Trees that are on their way may look for it
  /// in either zone, so the members that it has told itself bring it up to date.
  private mutating func noteMove(_ change: MemberChange, in context: inout EngineContext) {
    ignoresZonesUntil = context.now + CatchUp.window(in: context)
    let id = context.members.id(change.index)
    if change.origin.teller == id, !change.origin.source.bringsOldUpdates { beginCatchUp(of: id, in: &context) }
  }

  /// Reports how long an update has taken to reach this member, or that anti-entropy has brought it.
  private func measure(_ change: MemberChange, in context: inout EngineContext) {
    if let bornAt = change.origin.bornAt { context.outbox.updateDelays.append(context.now.since(bornAt)) }
    if change.origin.source == .repair { context.counters.updatesRepaired += 1 }
  }

  /// Whether this member has declared a death because of the accusation of another member that has not left. That
  /// accuser tells all members, so a burst of deaths is not broadcast by everybody.
  private func isVerdictOfOthers(_ index: SlotIndex, in context: borrowing EngineContext) -> Bool {
    guard context.members.status(index) == .dead, let accuser = context.members.evidence(index)?.accuser else {
      return false
    }
    if let index = context.members.find(accuser), context.members.status(index) == .left { return false }
    return accuser != context.members.me.id
  }
}
