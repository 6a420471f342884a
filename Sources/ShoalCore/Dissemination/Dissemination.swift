/// Spreads membership updates to all members: by acknowledged broadcast trees, by gossip, and piggybacked on other
/// datagrams.
///
/// ```
/// arose here ──▶ gathered for half a millisecond ──▶ a tree of its own
///                               in a busy cluster ──▶ handed to one member, which sends much in one tree
/// many records at once ──▶ a `MemberRecordFeedTree` over TCP
/// came by tree ──▶ passed on to this member's part     came otherwise ──▶ piggybacked on pings and acks
/// ```
struct Dissemination {
  var tree = TreeTable()
  /// Membership updates that wait until this member starts its next broadcast tree.
  var news = UpdateBatch()
  var batchDue: Instant?
  /// Whether `news` has the claim of a coordinator's successor, which never waits at the member that gathers updates.
  var hasClaim = false
  /// Newcomers that this member has admitted, and will announce to the cluster together.
  var announcements = UpdateBatch()
  var feed = MemberRecordFeedTree()
  var isGossipArmed = false

  var updateRate = UpdateRate()
  var repeatBudget = RetransmitBudget()
  /// Limits how many broadcast trees this member starts.
  var treeAllowance = TokenBucket(perSecond: RingBroadcastTree.treesPerSecond, burst: RingBroadcastTree.treeBurst)
  /// The member that gathers all updates of a busy cluster at present.
  var root: AggregatorAssignment?
  /// The usual time until updates of broadcast trees are acknowledged. Acknowledgements that arrive after the updates
  /// were sent again count as well.
  var forwardRoundTrip = RoundTripEstimate()

  mutating func stop() {
    tree.removeAll()
    feed = MemberRecordFeedTree()
  }

  /// Passes a change of the member list on to other members, if needed. Changes that came by a broadcast tree spread
  /// without help; changes that begin at this member need a new tree.
  mutating func follow(_ change: MemberChange, in context: inout EngineContext) {
    let index = change.index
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
    updateRate.note(at: context.now)
    switch change.origin.source {
    case .here where isVerdictOfOthers(index, in: context), .piggyback, .repair:
      context.queueUpdate(index, sends: DisseminationQueue.followUpSends)
    case .here:
      originate(change, in: &context)
      if index == context.members.myIndex { context.queueUpdate(index, sends: DisseminationQueue.followUpSends) }
    case .admission: announcements.append(index, from: context.members.table)
    case .gossip: gossipPlainly(index, in: &context)
    case .tree, .handover, .page, .feed, .regionLost: break
    }
  }

  /// Whether this member has declared a death because of another member's accusation. That accuser declares it too, and
  /// tells all members.
  private func isVerdictOfOthers(_ index: SlotIndex, in context: borrowing EngineContext) -> Bool {
    context.members.status(index) == .dead && context.members.evidence(index)?.accuser != context.members.me.id
  }
}
