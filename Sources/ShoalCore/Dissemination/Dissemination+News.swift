/// Spreads membership updates: gathers them, then sends them down a broadcast tree, through one gathering member, or by
/// gossip.
extension Dissemination {
  /// Queues an update about a member for gossip, and sets the gossip timer.
  mutating func gossipPlainly(_ index: SlotIndex, in context: inout EngineContext) {
    context.queueUpdate(index)
    armGossip(in: &context)
  }

  mutating func armGossip(in context: inout EngineContext) {
    guard !isGossipArmed, context.settings.gossipFanout > 0 else { return }
    isGossipArmed = true
    context.timers.set(.gossip, at: context.now + context.random.jitter(context.settings.gossipInterval))
  }

  /// Sends queued updates to a few random members in gossip datagrams, and repeats this once per interval while there
  /// are any.
  mutating func gossip(in context: inout EngineContext) {
    isGossipArmed = false
    guard context.phase == .admitted || context.phase == .leaving, !context.queue.isEmpty else { return }
    gossipNow(fanout: context.settings.gossipFanout, in: &context)
    guard !context.queue.isEmpty else { return }
    isGossipArmed = true
    context.timers.set(.gossip, at: context.now + context.settings.gossipInterval)
  }

  /// Tells as many members as possible that this one leaves, without waiting for the gossip interval.
  mutating func sayFarewell(in context: inout EngineContext) {
    if context.isUsingTrees {
      flushBatch(in: &context)
    } else {
      gossipNow(fanout: context.settings.farewellFanout, in: &context)
    }
  }

  mutating func gossipNow(fanout: Int, in context: inout EngineContext) {
    for _ in 0..<min(fanout, context.members.livingCount) {
      guard !context.queue.isEmpty, let receiver = context.members.randomLiving(&context.random) else { return }
      context.send(.gossip, sequence: 0, to: receiver)
    }
  }

  /// Adds an update that began at this member to the next batch for all members. The batch is sent very soon, or a
  /// little later if this member gathers the updates of a busy cluster.
  mutating func originate(_ change: MemberChange, in context: inout EngineContext) {
    guard !news.isFull else {
      gossipPlainly(change.index, in: &context)
      return
    }
    // In a busy cluster, a claim can overtake earlier changes of its record, so the whole record is sent.
    let isClaim =
      change.older.map { $0.reign == nil && (context.members.me.reign?.reason ?? .first) != .first } ?? false
    if isClaim { hasClaim = true }
    // The first coordinator is chosen in the middle of a mass join, where a broadcast tree would miss the latest joiners.
    if let older = change.older, older.reign != context.members.me.reign, feed.isOpen(in: context) {
      feed.append(change.index, at: context.now)
    }
    if let older = change.older, !(isClaim && isBusy(in: &context)) {
      news.append(change.index, from: older, to: context.members.me)
    } else {
      news.append(change.index, from: context.members.table)
    }
    let isRoot = !hasClaim && isBusy(in: &context) && currentRoot(in: &context) == context.members.myIndex
    armBatch(isRoot: isRoot, in: &context)
  }

  /// Puts an update into the next batch for all members, because another member has handed it over for this purpose.
  /// This member may know the update already. When the batch is full, the update is dropped, and spreads later by
  /// comparisons of member lists.
  mutating func gather(_ field: borrowing ReceivedField, about subject: NodeID, in context: inout EngineContext) {
    guard !news.isFull else { return }
    news.append(field, about: context.members.find(subject))
    armBatch(isRoot: true, in: &context)
  }

  private mutating func armBatch(isRoot: Bool, in context: inout EngineContext) {
    let due = context.now + (isRoot ? AggregatorAssignment.gatherTime : RingBroadcastTree.gatherTime)
    if let batchDue, batchDue <= due { return }
    batchDue = due
    context.timers.set(.news, at: due)
  }

  /// Sends the gathered updates: down a broadcast tree, or in a busy cluster to the member that gathers them for all.
  mutating func flushBatch(in context: inout EngineContext) {
    guard context.phase == .admitted || context.phase == .leaving else { return }
    if context.phase == .admitted, let batchDue, batchDue > context.now { return }
    batchDue = nil
    let mayWait = !exchange(&hasClaim, with: false) && context.phase == .admitted
    let root = isBusy(in: &context) && mayWait ? currentRoot(in: &context) : nil
    if root != nil, root == context.members.myIndex { feedGatheredRecords(in: &context) }
    for piece in news.take(pieceBytes: pieceBytes(in: context)) {
      if let root, root != context.members.myIndex {
        handOver(piece.news.rawSpan, to: root, in: &context)
      } else {
        sendToAll(piece, in: &context)
      }
    }
  }

  /// Moves the gathered records of living members to a feed if they are many, as when a network partition heals.
  private mutating func feedGatheredRecords(in context: inout EngineContext) {
    guard isWorthFeed(news.bytes.count, in: context) else { return }
    var rest = news
    let records = rest.removeRecords(in: context.members.table)
    let bytes = news.bytes.count - rest.bytes.count
    guard isWorthFeed(bytes, in: context), opensFeed(forBytes: bytes, in: &context) else { return }
    news = rest
    for index in records { feed.append(index, at: context.now) }
  }

  /// How many bytes of announcements can be sent by broadcast trees now.
  mutating func announcementRoom(in context: inout EngineContext) -> Int {
    guard context.isUsingTrees else { return .max }
    return Int(treeAllowance.available(at: context.now)) * pieceBytes(in: context) * 3 / 4
  }

  /// Announces newcomers to all members, before the newcomers learn of their admission. Sends the announcements at
  /// once, even in a busy cluster, where one member gathers other updates. If an announcement waited at that member,
  /// another newcomer could download a member list that lacks it, and then miss the announcement as well.
  mutating func announce(in context: inout EngineContext) {
    for piece in announcements.take(pieceBytes: pieceBytes(in: context)) { sendToAll(piece, in: &context) }
  }

  private mutating func sendToAll(_ piece: UpdateBatch.Piece, in context: inout EngineContext) {
    if treeAllowance.take(at: context.now) {
      startTree(piece.news.rawSpan, in: &context)
    } else {
      for index in piece.indices where context.members.isOccupied(index) { gossipPlainly(index, in: &context) }
    }
  }

  /// How many bytes of updates fit in one datagram of a broadcast tree.
  private func pieceBytes(in context: borrowing EngineContext) -> Int {
    context.settings.datagramBytes - 24
      - (context.members.locations.zones.isEmpty ? 0 : TreeScope.fieldBytes)
  }

  // MARK: The member that gathers updates in a busy cluster

  /// Whether updates are so frequent in the cluster that one member should gather them and send them in batches.
  mutating func isBusy(in context: inout EngineContext) -> Bool {
    context.members.livingCount >= AggregatorAssignment.membersFrom && updateRate.isBusy(at: context.now)
  }

  /// The member that gathers updates for a busy cluster at present, one in each region. Searches all members once in
  /// ten seconds.
  private mutating func currentRoot(in context: inout EngineContext) -> SlotIndex? {
    let epoch = AggregatorAssignment.epoch(at: context.time)
    if let root, root.epoch == epoch, context.members.find(root.id) == root.index,
      context.members.status(root.index) == .alive
    {
      return root.index
    }
    var best: (weight: UInt64, index: SlotIndex)?
    for index in context.members.living
    where context.members.status(index) == .alive && context.farRegion(of: index) == nil {
      let weight = AggregatorAssignment.weight(of: context.members.id(index), epoch: epoch)
      if best.map({ weight > $0.weight }) ?? true { best = (weight, index) }
    }
    root = best.map { AggregatorAssignment(epoch: epoch, index: $0.index, id: context.members.id($0.index)) }
    return best?.index
  }
}
