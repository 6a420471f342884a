/// Sends membership updates down broadcast trees, in which each hop is acknowledged.
extension Dissemination {
  // MARK: Sending updates down a broadcast tree

  /// Sends updates to all members, by a new broadcast tree.
  mutating func startTree(_ fields: RawSpan, in context: inout Context) {
    context.counters.treesStarted += 1
    let own = RingRange.position(of: context.members.me.id)
    let parcel = tree.hold(fields)
    forward(parcel, to: RingRange(from: own, to: own), in: &context)
    tree.release(parcel)
  }

  /// Cuts a range of the hash ring into parts, and sends updates to one member of each. That member forwards the
  /// updates to the others in its part.
  private mutating func forward(_ parcel: ParcelID, to range: RingRange, in context: inout Context) {
    let (stretch, parts) = cut(range, in: &context)
    for part in parts {
      guard let head = pickHead(part.places, of: stretch, besides: nil, in: &context) else { continue }
      var forward = TreeForward(
        head: context.members.id(head), range: part.range, members: part.places.count, parcel: parcel)
      let sequence = context.drawSequence()
      if !context.members.newcomers.contains(head, at: context.now) || tree.isFull {
        forward.noteSend(at: context.now)
        tree.add(forward, sequence: sequence)
        send(forward, sequence: sequence, to: head, in: &context)
      } else {
        // The receiver has just joined. It does not know this member yet and could not acknowledge, so send the updates
        // to it a moment later.
        tree.add(forward, sequence: sequence)
        context.timers.set(.treeForward, key: UInt64(sequence), at: context.now + RangeTree.newcomerDelay)
      }
    }
  }

  private mutating func cut(_ range: RingRange, in context: inout Context) -> (
    stretch: RingStretch, parts: RangeTree.Parts
  ) {
    context.members.settleRing()
    let stretch = context.members.ring.stretch(range, in: context.members.table)
    let own = context.members.ring.offset(of: context.members.me.id, in: stretch, of: context.members.table)
    let parts = RangeTree.cut(range, count: stretch.count, own: own) {
      RingRange.position(of: context.members.id(context.members.ring.member($0, of: stretch)))
    }
    return (stretch, parts)
  }

  /// Chooses a random member that receives updates for its part of the ring and forwards them there. Prefers members
  /// that are not suspected and have been known for a moment.
  private mutating func pickHead(
    _ places: Range<Int>, of stretch: RingStretch, besides last: NodeID?, in context: inout Context
  ) -> SlotIndex? {
    guard !places.isEmpty else { return nil }
    let start = context.random.below(places.count)
    var pick: SlotIndex?
    for step in 0..<min(places.count, RangeTree.headCandidates) {
      let candidate = context.members.ring.member(places.lowerBound + (start + step) % places.count, of: stretch)
      guard places.count == 1 || context.members.id(candidate) != last, candidate != context.members.myIndex else {
        continue
      }
      if context.members.isSettled(candidate, at: context.now) { return candidate }
      pick = pick ?? candidate
    }
    return pick
  }

  /// Hands updates to the member that gathers them for a busy cluster.
  mutating func handOver(_ fields: RawSpan, to root: SlotIndex, in context: inout Context) {
    let own = RingRange.position(of: context.members.me.id)
    let parcel = tree.hold(fields)
    var forward = TreeForward(
      head: context.members.id(root), range: RingRange(from: own, to: own), members: 1, parcel: parcel)
    forward.noteSend(at: context.now)
    let sequence = context.drawSequence()
    tree.add(forward, sequence: sequence)
    send(forward, sequence: sequence, to: root, in: &context)
    tree.release(parcel)
  }

  private mutating func send(
    _ forward: TreeForward, sequence: UInt32, to head: SlotIndex, in context: inout Context
  ) {
    guard let endpoint = context.members.endpoint(head) else { return }
    for _ in 0..<copies(of: forward, in: context) {
      context.counters.treeForwardsSent += 1
      let start = context.outbox.bytes.count
      DatagramHeader(
        tree: .tree, sequence: sequence + forward.attempt, range: forward.range, members: UInt64(forward.members)
      ).write(to: &context.outbox.bytes)
      context.outbox.bytes.append(contentsOf: tree.parcels[forward.parcel])
      context.endDatagram(from: start, receiver: forward.head, endpoint: endpoint)
    }
    let patience = context.patience
    // If this process is delayed itself, wait long for acknowledgements, since it also reads them late. Otherwise limit
    // the wait, because one receiver that answers late says little about the others.
    let longest = patience > 0 ? RangeTree.longestTimeout : RangeTree.longestTimelyTimeout
    let usual = forwardRoundTrip.isSampled ? forwardRoundTrip.timeout(ceiling: longest) : 0
    let timeout = max(RangeTree.shortestTimeout, context.roundTripTimeout, usual)
    let wait = RangeTree.wait(afterSends: forward.sends, timeout: timeout)
    context.timers.set(.treeForward, key: UInt64(sequence), at: context.now + wait + patience)
  }

  /// How many copies of a datagram go to the next member of a broadcast tree. Each loss delays a whole branch by a
  /// timeout. So a member sends two copies where timeouts are long and datagrams get lost, as QUIC does after a timeout
  /// (RFC 9002 §6.2.4). A delayed process sends one, since more datagrams would add to the overload.
  private func copies(of forward: TreeForward, in context: borrowing Context) -> Int {
    guard context.roundTrip.isSlow, context.patience == 0 else { return 1 }
    return forward.sends > 1 || context.roundTrip.isLossy(at: context.now) ? 2 : 1
  }

  // MARK: Repeating unacknowledged updates

  /// Resends updates that were not acknowledged: once to the same member, then to other members in its part of the
  /// ring. If this process is delayed, it resends them only to the first member, as long as that one is alive.
  mutating func forwardExpired(_ sequence: UInt32, in context: inout Context) {
    guard context.phase == .admitted || context.phase == .leaving, var forward = tree[sequence] else { return }
    if forward.range.isWhole, forward.sends >= EpochRoot.handoverLimit {
      guard treeAllowance.take(at: context.now) else {
        context.timers.set(.treeForward, key: UInt64(sequence), at: context.now + RangeTree.treeInterval)
        return
      }
      let news = tree.parcels[forward.parcel]
      startTree(news.rawSpan, in: &context)
      tree.remove(sequence)
      return
    }
    var head = context.members.find(forward.head)
    // If this process is delayed, the receiver is probably delayed as well. So keep the receiver, because another one
    // would forward the updates to the same members a second time.
    let isGone = head.map { !context.members.status($0).isLiving } ?? true
    let isSilent = forward.sends >= RangeTree.sendsToOneHead && context.patience == 0
    if !forward.isLeaf, isGone || isSilent { head = nextHead(for: forward, in: &context) ?? head }
    let isRepeated = forward.sends > 0
    guard let head, context.members.status(head).isLiving,
      forward.sends < sendLimit(of: forward, to: head, in: context),
      !isRepeated || repeatBudget.take(at: context.now)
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

  private mutating func nextHead(for forward: TreeForward, in context: inout Context) -> SlotIndex? {
    context.members.settleRing()
    let stretch = context.members.ring.stretch(forward.range, in: context.members.table)
    return pickHead(0..<stretch.count, of: stretch, besides: forward.head, in: &context)
  }

  private func sendLimit(of forward: TreeForward, to head: SlotIndex, in context: borrowing Context) -> Int {
    guard forward.isLeaf else { return RangeTree.sendLimit }
    return context.members.status(head) == .alive ? RangeTree.leafSendLimit : RangeTree.suspectSendLimit
  }

  // MARK: Receiving updates from a broadcast tree

  /// Handles acks, and updates of broadcast trees that were received before and only need another ack. Returns true
  /// when the datagram must be processed further.
  mutating func isFresh(
    _ header: DatagramHeader, from sender: NodeID, in context: inout Context
  ) -> Bool {
    guard header.type == .tree else {
      acknowledged(header.sequence, in: &context)
      return false
    }
    guard answersFor(header, in: context), !tree.note(Exchange.number(of: header.sequence), from: sender) else {
      return true
    }
    acknowledge(header.sequence, to: sender, in: &context)
    return false
  }

  /// Ends the repeats of updates to a part of a broadcast tree, because a member there has acknowledged them.
  private mutating func acknowledged(_ sequence: UInt32, in context: inout Context) {
    let exchange = Exchange.number(of: sequence)
    guard let forward = tree[exchange], forward.sends > 0 else { return }
    repeatBudget.earn()
    if sequence != exchange { context.roundTrip.noteLoss(at: context.now) }
    if let sentAt = forward.sentAt(attempt: sequence - exchange) {
      let time = context.now.since(sentAt)
      forwardRoundTrip.sample(time)
      // Updates that were sent several times were late or lost, so the time until their ack says nothing about the
      // round trip of a ping.
      if forward.sends == 1 { context.roundTrip.sample(time) }
    }
    tree.remove(exchange)
  }

  /// Acknowledges updates from a broadcast tree, and forwards them to this member's part of the ring.
  ///
  /// The sender may have chosen this member because another one did not acknowledge in time. If this member knows the
  /// updates already, that other member is forwarding them and only answers late. Then this member does not forward
  /// them a second time.
  mutating func passOn(
    _ fields: RawSpan, header: DatagramHeader, from sender: NodeID, in context: inout Context
  ) {
    guard answersFor(header, in: context) else { return }
    acknowledge(header.sequence, to: sender, in: &context)
    guard !header.range.isWhole else { return }
    let isNews = tree.noteNews(fields, at: context.now)
    let isReplacement = Int(Exchange.attempt(of: header.sequence)) >= RangeTree.sendsToOneHead
    guard header.members > 1, isNews || !isReplacement else { return }
    let parcel = tree.hold(fields)
    forward(parcel, to: header.range, in: &context)
    tree.release(parcel)
  }

  /// Whether this member may acknowledge updates that it should forward. A newcomer without the member list cannot
  /// forward them, so the sender must try another member.
  private func answersFor(_ header: DatagramHeader, in context: borrowing Context) -> Bool {
    header.members <= 1 || context.pullingTable == nil
  }

  private mutating func acknowledge(_ sequence: UInt32, to sender: NodeID, in context: inout Context) {
    guard let index = context.members.find(sender), let endpoint = context.members.endpoint(index) else {
      context.counters.rejectedUnknownSender += 1
      return
    }
    let start = context.outbox.bytes.count
    DatagramHeader(tree: .treeAck, sequence: sequence).write(to: &context.outbox.bytes)
    context.endDatagram(from: start, receiver: sender, endpoint: endpoint)
  }
}
