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
      sendBatch(in: &context)
      sendCatchUps(in: &context)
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

  // MARK: The batch of updates

  /// Adds an update that began at this member to the next batch for all members.
  ///
  /// - Parameter isUrgent: whether the update is sent at once, even if the budget of trees has no room.
  mutating func originate(_ change: MemberChange, isUrgent: Bool, in context: inout EngineContext) {
    let isTermChange = change.older.map { $0.reign != context.members.me.reign } ?? false
    // The first coordinator is chosen in the middle of a mass join, where a broadcast tree would miss the latest joiners.
    if isTermChange, feed.isOpen(in: context) { feed.append(change.index, at: context.now) }
    if isUrgent || isTermChange { self.isUrgent = true }
    let isWaiting = context.isDownloading || !pacing.hasRoom(at: context.now)
    // The whole record replaces earlier changes that still wait, so that a flood of them costs no more than one.
    let isReplacing = isWaiting && change.kind == .updated && news.remove(about: change.index)
    // A new term would overtake changes that wait at the gathering member, so it does not build on them.
    if let older = change.older, !isReplacing, !(isTermChange && isWaiting) {
      news.append(change.index, from: older, to: context.members.me, bornAt: context.now)
    } else {
      news.append(change.index, from: context.members.table, bornAt: context.now)
    }
    planBatch(in: &context)
  }

  /// Puts an update into the next batch for all members, because another member has handed it over for this purpose.
  /// This member may know the update already.
  ///
  /// - Parameter former: the subject's record before this member has merged the update; nil if it was not living.
  mutating func gather(
    _ field: borrowing ReceivedField, about subject: NodeID, former: MemberRecord?, bornAt: Instant?,
    in context: inout EngineContext
  ) {
    guard !context.isDownloading else { return }
    let index = context.members.find(subject)
    let isRefutation = index.map { Self.isRefutation(context.members.record($0), after: former) } ?? false
    news.append(
      field, about: index, isRefutation: field.tag == FieldTag.update && isRefutation, bornAt: bornAt ?? context.now)
    hasGathered = true
    planBatch(in: &context)
  }

  /// Whether a record brings its member back, or only raises its incarnation.
  private static func isRefutation(_ record: MemberRecord, after former: MemberRecord?) -> Bool {
    guard let former else { return true }
    return record.incarnation > former.incarnation && record.hasWords(of: former)
  }

  private mutating func planBatch(in context: inout EngineContext) {
    guard !news.isFull else { return sendBatch(in: &context) }
    guard !isUrgent else { return armBatch(at: context.now + UpdatePacing.gatherTime, in: &context) }
    armBatch(at: pacing.due(at: context.now, awaitsSecond: hasGathered && news.count == 1), in: &context)
  }

  private mutating func armBatch(at due: Instant, in context: inout EngineContext) {
    if let batchDue, batchDue <= due { return }
    batchDue = due
    context.timers.set(.news, at: due)
  }

  /// Sends the batch if its time has come. A joiner waits for the member list, or its tree would miss most members.
  mutating func batchTimerFired(in context: inout EngineContext) {
    guard context.phase == .admitted || context.phase == .leaving, let due = batchDue, due <= context.now else {
      return
    }
    batchDue = nil
    guard !context.isDownloading else {
      return armBatch(at: context.now + RingBroadcastTree.newcomerDelay, in: &context)
    }
    sendBatch(in: &context)
  }

  /// Sends the batch down a broadcast tree, or to the member that gathers updates while the budget has no room.
  private mutating func sendBatch(in context: inout EngineContext) {
    let isPaced = !pacing.hasRoom(at: context.now)
    // Gathered updates are never handed on, since two members may each take the other for the gathering one.
    let mayHandOver = isPaced && !isUrgent && !hasGathered && context.phase == .admitted
    let gatherer = mayHandOver ? otherGatherer(in: &context) : nil
    if isPaced, hasGathered { feedRefutations(in: &context) }
    (batchDue, isUrgent, hasGathered) = (nil, false, false)
    let pieces = news.take(pieceBytes: pieceBytes(in: context))
    pacing.noteBatch(datagrams: pieces.count, gatherers: gathererCount(in: context), at: context.now)
    for piece in pieces {
      if let gatherer {
        handOver(piece, to: gatherer, in: &context)
      } else {
        startTree(piece.news.rawSpan, bornAt: piece.bornAt, in: &context)
      }
    }
    for (sender, sequence) in handovers { acknowledge(sequence, to: sender, in: &context) }
    handovers.removeAll(keepingCapacity: true)
  }

  /// Moves the gathered refutations to a feed if the latest batches have many, as when a network partition heals. Other
  /// updates stay in the tree: a feed ends at each member that has a record already, and leaves the rest to anti-entropy.
  private mutating func feedRefutations(in context: inout EngineContext) {
    var rest = news
    let records = rest.removeRefutations(in: context.members.table)
    if context.now >= gatheredRefutations.until {
      gatheredRefutations = (0, context.now + UpdatePacing.longestPause + UpdatePacing.batchInterval)
    }
    gatheredRefutations.bytes += news.bytes.count - rest.bytes.count
    let bytes = gatheredRefutations.bytes
    guard !records.isEmpty, isWorthFeed(bytes, in: context), openFeedIfWorthIt(forBytes: bytes, in: &context) else {
      return
    }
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
      startTree(piece.news.rawSpan, bornAt: piece.bornAt, in: &context)
    } else {
      for index in piece.indices where context.members.isOccupied(index) { gossipPlainly(index, in: &context) }
    }
  }

  /// How many bytes of updates fit in one datagram of a broadcast tree.
  func pieceBytes(in context: borrowing EngineContext) -> Int {
    context.settings.datagramBytes - 24 - UpdateAge.fieldBytes
      - (context.members.locations.zones.isEmpty ? 0 : TreeScope.fieldBytes)
  }

  // MARK: The member that gathers updates in a busy cluster

  /// How many members gather updates at the same time: one in each region.
  func gathererCount(in context: borrowing EngineContext) -> Int {
    context.hasRegions ? context.members.locations.regions.count : 1
  }

  /// The member that gathers updates; nil when it is this one, or the cluster is too small to have one.
  private mutating func otherGatherer(in context: inout EngineContext) -> SlotIndex? {
    guard context.members.livingCount >= AggregatorAssignment.membersFrom else { return nil }
    let gatherer = currentRoot(in: &context)
    return gatherer == context.members.myIndex ? nil : gatherer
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
