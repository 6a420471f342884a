/// Sends membership updates down broadcast trees, in which each hop is acknowledged.
extension Dissemination {
  // MARK: Sending updates down a broadcast tree

  /// Sends updates to all members, by a new broadcast tree.
  ///
  /// - Parameter bornAt: when the updates arose; nil for fields that are no updates.
  mutating func startTree(_ fields: RawSpan, bornAt: Instant?, in context: inout EngineContext) {
    let isByZones =
      context.members.locations.zones.count > 1 && context.uses(.regions)
      && context.now >= ignoresZonesUntil
    startTree(fields, bornAt: bornAt, in: isByZones ? .everywhere : nil, in: &context)
  }

  /// Tells the members of some zones whether a region answers.
  mutating func tell(
    _ report: RegionReachabilityReport, to scope: TreeScope, in context: inout EngineContext
  ) {
    guard context.phase == .admitted, treeAllowance.take(at: context.now)
    else { return }
    var fields: [UInt8] = []
    report.write(to: &fields)
    startTree(fields.rawSpan, bornAt: nil, in: scope, in: &context)
  }

  private mutating func startTree(
    _ fields: RawSpan, bornAt: Instant?, in scope: TreeScope?, in context: inout EngineContext
  ) {
    context.counters.treesStarted += 1
    pacing.noteTree(at: context.now)
    let own = RingRange.position(of: context.members.me.id)
    let parcel = tree.hold(fields, bornAt: bornAt)
    forward(
      parcel, to: scope == nil ? RingRange(from: own, to: own) : TreeScope.allMembers, of: scope,
      in: &context)
    tree.release(parcel)
  }

  /// Sends updates to the first receiver of a part of the tree, and waits for its acknowledgement.
  mutating func begin(
    _ part: TreeForward, to head: SlotIndex, in context: inout EngineContext
  ) {
    var forward = part
    let sequence = context.drawSequence()
    if !context.members.newcomers.contains(head, at: context.now) || tree.isFull {
      forward.noteSend(at: context.now)
      tree.add(forward, sequence: sequence)
      send(forward, sequence: sequence, to: head, in: &context)
    } else {
      // The receiver has just joined. It does not know this member yet and could not acknowledge, so send the updates
      // to it a moment later.
      tree.add(forward, sequence: sequence)
      context.timers.set(.treeForward, key: UInt64(sequence), at: context.now + RingBroadcastTree.newcomerDelay)
    }
  }

  /// Hands updates to the member that gathers them for a busy cluster.
  mutating func handOver(_ piece: UpdateBatch.Piece, to root: SlotIndex, in context: inout EngineContext) {
    let own = RingRange.position(of: context.members.me.id)
    let parcel = tree.hold(piece.news.rawSpan, bornAt: piece.bornAt)
    var forward = TreeForward(
      head: context.members.id(root), range: RingRange(from: own, to: own), members: 1, parcel: parcel)
    forward.noteSend(at: context.now)
    let sequence = context.drawSequence()
    tree.add(forward, sequence: sequence)
    send(forward, sequence: sequence, to: root, in: &context)
    tree.release(parcel)
  }

  private mutating func send(
    _ forward: TreeForward, sequence: UInt32, to head: SlotIndex,
    in context: inout EngineContext
  ) {
    guard let endpoint = context.members.endpoint(head) else { return }
    let region = context.farRegion(of: head)
    for _ in 0..<copies(of: forward, to: region, in: context) {
      context.counters.treeForwardsSent += 1
      let start = context.outbox.bytes.count
      DatagramHeader(
        tree: .tree, sequence: sequence + forward.attempt, range: forward.range, members: UInt64(forward.members)
      ).write(to: &context.outbox.bytes)
      if !forward.isLeaf { forward.scope?.write(to: &context.outbox.bytes) }
      if let bornAt = tree.parcels.bornAt(forward.parcel) {
        UpdateAge.write(context.now.since(bornAt), as: FieldTag.age, to: &context.outbox.bytes)
      }
      context.outbox.bytes.append(contentsOf: tree.parcels[forward.parcel])
      context.endDatagram(from: start, receiver: forward.head, endpoint: endpoint)
    }
    let patience = context.patience
    // If this process is delayed itself, wait long for acknowledgements, since it also reads them late. Otherwise limit
    // the wait, because one receiver that answers late says little about the others.
    let longest = patience > 0 ? RingBroadcastTree.longestTimeout : RingBroadcastTree.longestTimelyTimeout
    let usual = forwardRoundTrip.isSampled ? forwardRoundTrip.timeout(ceiling: longest) : 0
    let timeout = max(RingBroadcastTree.shortestTimeout, context.roundTripTimeout(to: region), usual)
    let wait = RingBroadcastTree.wait(afterSends: forward.sends, timeout: timeout)
    let gathering = forward.isHandover ? gatheringTime(afterSends: forward.sends, in: context) : 0
    context.timers.set(.treeForward, key: UInt64(sequence), at: context.now + wait + gathering + patience)
  }

  /// How long the gathering member may hold the acknowledgement of a handover back. The first send waits for its usual
  /// batch, and the repeat for its latest one.
  private func gatheringTime(afterSends sends: Int, in context: borrowing EngineContext) -> Nanoseconds {
    let usual = UpdatePacing.pause(datagrams: 1, gatherers: gathererCount(in: context))
    return sends == 1 ? usual : UpdatePacing.longestPause - usual
  }

  /// How many copies of a datagram go to the next member of a broadcast tree. Each loss delays a whole branch by a
  /// timeout. So a member sends two copies where timeouts are long and datagrams get lost, as QUIC does after a timeout
  /// (RFC 9002 §6.2.4). A delayed process sends one, since more datagrams would add to the overload.
  private func copies(
    of forward: TreeForward, to region: UInt32?, in context: borrowing EngineContext
  ) -> Int {
    let roundTrip = context.roundTrip(to: region)
    guard roundTrip.isSlow, context.patience == 0 else { return 1 }
    return forward.sends > 1 || roundTrip.isLossy(at: context.now) ? 2 : 1
  }

  // MARK: Repeating unacknowledged updates

  /// Resends updates that were not acknowledged: once to the same member, then to other members in its part of the
  /// ring. If this process is delayed, it resends them only to the first member, as long as that one is alive.
  mutating func forwardExpired(_ sequence: UInt32, in context: inout EngineContext) {
    guard context.phase == .admitted || context.phase == .leaving, var forward = tree[sequence] else { return }
    if forward.isHandover, !mayRepeatHandover(forward, in: context) {
      guard treeAllowance.take(at: context.now) else {
        context.timers.set(.treeForward, key: UInt64(sequence), at: context.now + RingBroadcastTree.treeInterval)
        return
      }
      let news = tree.parcels[forward.parcel]
      startTree(news.rawSpan, bornAt: tree.parcels.bornAt(forward.parcel), in: &context)
      tree.remove(sequence)
      return
    }
    var head = context.members.find(forward.head)
    // If this process is delayed, the receiver is probably delayed as well. So keep the receiver, because another one
    // would forward the updates to the same members a second time.
    let isGone = head.map { !context.members.status($0).isLiving } ?? true
    let isSilent = forward.sends >= RingBroadcastTree.sendsToOneHead && context.patience == 0
    if !forward.isLeaf, isGone || isSilent { head = nextHead(for: forward, in: &context) ?? head }
    let isRepeated = forward.sends > 0
    guard let head, context.members.status(head).isLiving,
      forward.sends < sendLimit(of: forward, to: head, in: context),
      !isRepeated || forward.isHandover || repeatBudget.take(at: context.now)
    else {
      context.counters.treeForwardsGivenUp += 1
      tree.remove(sequence)
      return
    }
    if isRepeated { context.counters.treeForwardsRepeated += 1 }
    forward.head = context.members.id(head)
    forward.noteSend(at: context.now)
    tree.update(forward, sequence: sequence)
    send(forward, sequence: sequence, to: head, in: &context)
  }

  /// Whether a handover is sent once more. Otherwise this member broadcasts the updates itself; it never gives them up.
  private func mayRepeatHandover(_ forward: TreeForward, in context: borrowing EngineContext) -> Bool {
    forward.sends < AggregatorAssignment.handoverLimit && context.members.isLiving(forward.head)
  }

  private func sendLimit(
    of forward: TreeForward, to head: SlotIndex, in context: borrowing EngineContext
  ) -> Int {
    guard forward.isLeaf else { return RingBroadcastTree.sendLimit }
    return context.members.status(head) == .alive ? RingBroadcastTree.leafSendLimit : RingBroadcastTree.suspectSendLimit
  }

  // MARK: Receiving updates from a broadcast tree

  /// Drops a datagram of a broadcast tree that was received before, and acknowledges it again. Returns false for a new
  /// datagram, which it remembers.
  mutating func dropIfRepeated(_ header: DatagramHeader, from sender: NodeID, in context: inout EngineContext) -> Bool {
    guard answersFor(header, in: context) else { return false }
    let exchange = DatagramAttemptNumbering.number(of: header.sequence)
    let isNew = tree.note(exchange, from: sender)
    guard !isNew else { return false }
    let isWaiting = handovers.contains {
      $0.sender == sender && DatagramAttemptNumbering.number(of: $0.sequence) == exchange
    }
    if !isWaiting { acknowledge(header.sequence, to: sender, in: &context) }
    return true
  }

  /// Ends the repeats of updates to a part of a broadcast tree, because a member there has acknowledged them.
  mutating func acknowledged(_ sequence: UInt32, from region: UInt32?, in context: inout EngineContext) {
    let exchange = DatagramAttemptNumbering.number(of: sequence)
    guard let forward = tree[exchange], forward.sends > 0 else { return }
    repeatBudget.earn()
    defer { tree.remove(exchange) }
    // The acknowledgement of a handover has waited for a batch, so it says nothing about the network.
    guard !forward.isHandover else { return }
    if sequence != exchange { context.noteLoss(to: region) }
    if let sentAt = forward.sentAt(attempt: sequence - exchange) {
      let time = context.now.since(sentAt)
      if region == nil { forwardRoundTrip.sample(time) }
      // Updates that were sent several times were late or lost, so the time until their ack says nothing about the
      // round trip of a ping.
      if forward.sends == 1 { context.sample(roundTrip: time, to: region) }
    }
  }

  /// Acknowledges updates from a broadcast tree, and forwards them to this member's part of the ring.
  ///
  /// The sender may have chosen this member because another one did not acknowledge in time. If this member knows the
  /// updates already, that other member is forwarding them and only answers late. Then this member does not forward
  /// them a second time.
  mutating func passOn(
    _ fields: RawSpan, header: DatagramHeader, bornAt: Instant?, from sender: NodeID, in context: inout EngineContext
  ) {
    guard answersFor(header, in: context) else { return }
    // Releases before 0.7 send no age, and would take a late acknowledgement for a slow network.
    if header.range.isWhole, hasGathered, bornAt != nil, handovers.count < AggregatorAssignment.unacknowledgedLimit {
      return handovers.append((sender, header.sequence))
    }
    acknowledge(header.sequence, to: sender, in: &context)
    guard !header.range.isWhole else { return }
    let scope = TreeScope(beginning: fields)
    let aged = fields.extracting((scope == nil ? 0 : TreeScope.fieldBytes)...)
    let updates = aged.extracting(UpdateAge.length(beginning: aged)...)
    let isUpdate = tree.noteUpdate(updates, at: context.now)
    if isUpdate { pacing.noteTree(at: context.now) }
    let isReplacement = Int(DatagramAttemptNumbering.attempt(of: header.sequence)) >= RingBroadcastTree.sendsToOneHead
    // A member that has just moved may get updates for its former zone. It forwards them once only, so that they cannot
    // circle among such members.
    let isStray = scope?.contains(context.members.myLocation) == false
    guard header.members > 1, isUpdate || !isReplacement && !isStray else { return }
    let parcel = tree.hold(updates, bornAt: bornAt)
    forward(parcel, to: header.range, of: scope, in: &context)
    tree.release(parcel)
  }

  /// Whether this member may acknowledge updates that it should forward. A newcomer without the member list cannot
  /// forward them, so the sender must try another member.
  private func answersFor(_ header: DatagramHeader, in context: borrowing EngineContext) -> Bool {
    !context.isDownloading || header.members <= 1 && !header.range.isWhole
  }

  mutating func acknowledge(_ sequence: UInt32, to sender: NodeID, in context: inout EngineContext) {
    guard let index = context.members.find(sender), let endpoint = context.members.endpoint(index) else {
      context.counters.rejectedUnknownSender += 1
      return
    }
    let start = context.outbox.bytes.count
    DatagramHeader(tree: .treeAck, sequence: sequence).write(to: &context.outbox.bytes)
    context.endDatagram(from: start, receiver: sender, endpoint: endpoint)
  }
}
