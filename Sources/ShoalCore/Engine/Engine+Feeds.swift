/// Serves the member list and the feed of a mass join to subscribers, and takes what arrives by a feed.
extension Engine {
  /// Handles a subscription. A joiner's request for the list waits while this member downloads the list itself.
  mutating func subscribed(
    _ wanted: FeedSubscription, on id: StreamID, peer: NodeID, reader: inout ByteReader
  ) throws(WireError) {
    guard context.isTalking || context.phase == .joining else { return context.drop(id) }
    guard wanted.contains(.list) else {
      guard context.isTalking, wanted.contains(.feed), isLivingPeer(peer),
        dissemination.feed.add(subscriber: id, isDownloading: false, at: context.now)
      else { return context.drop(id) }
      context.streams[id] = .feeding(peer: peer)
      return
    }
    guard case .alive(let joiner)? = try reader.nextUpdate(), joiner.id == peer, let acceptor = try reader.nextTarget()
    else { throw .malformed }
    context.streams[id] = .awaitingList(joiner: joiner, acceptor: acceptor.id, followsFeed: wanted.contains(.feed))
    // A joiner may be faster than the admission of its source.
    if context.phase != .joining, !context.isDownloading || self.joiner.isWaitingForList { serveList(on: id) }
  }

  /// Sends the first page of the member list to the joiners that have waited for it. If this member has no list, they
  /// are disconnected, and turn to their next source.
  mutating func serveWaitingJoiners() {
    for entry in context.streams.entries { if case .awaitingList = entry.role { serveList(on: entry.id) } }
  }

  private mutating func serveList(on id: StreamID) {
    guard case .awaitingList(let joiner, let acceptor, let followsFeed) = context.streams[id] else { return }
    // A list without the admitting member is of another cluster: this process has missed its own admission, and has
    // then joined a restarted seed node.
    guard !self.joiner.isWaitingForList, context.members.find(acceptor) != nil else { return context.drop(id) }
    guard !context.refuseIfForeign(joiner.cluster, at: joiner.endpoint, on: id) else { return }
    context.streams[id] = .serving(peer: joiner.id)
    if followsFeed, !dissemination.feed.add(subscriber: id, isDownloading: true, at: context.now) {
      return context.drop(id)
    }
    // If the admitting member has died before it announced the joiner, the others learn of the joiner from here.
    if context.members.find(joiner.id) == nil {
      _ = merge(.alive(joiner), from: UpdateOrigin(source: followsFeed ? .feed : .piggyback, teller: joiner.id))
    }
    guard context.phase != .stopped else { return }
    servePage(from: 0, on: id)
  }

  mutating func servePage(from cursor: UInt32, on id: StreamID) {
    if cursor == 0, let joiner = context.streams[id]?.peer { dissemination.beginCatchUp(of: joiner, in: &context) }
    let next = antiEntropy.writePage(from: cursor, on: id, of: nil, in: &context)
    dissemination.feed.served(on: id, nextSlot: next, in: &context)
  }

  /// Merges the records that have come by a link of a feed. They go on to the other links at the end of the call.
  mutating func takeFeed(_ reader: inout ByteReader, on id: StreamID, from peer: NodeID) throws(WireError) {
    guard dissemination.feed.isLink(id) else { throw .malformed }
    let records = reader.remaining / max(Self.shortRecordBytes, context.members.me.updateBytes)
    context.members.reserve(min(context.members.table.slotCount + records, context.settings.memberLimit))
    while context.phase != .stopped, let update = try reader.nextReceivedUpdate() {
      guard update.kind != .dead else { throw .malformed }
      _ = try merge(update, from: UpdateOrigin(source: .feed, teller: peer))
    }
    dissemination.feed.received(on: id)
    if context.members.isLiving(peer) { detector.heard(peer, in: &context) }
    awaitFeed()
  }

  /// Follows an invitation to a feed, which has come down a broadcast tree.
  mutating func invited(by sender: NodeID) {
    guard context.phase == .admitted, let index = context.members.find(sender) else { return }
    dissemination.feed.invited(by: index, in: &context)
    awaitFeed()
  }

  /// Probes a seed node whose feed breaks in the middle of a mass join. If it has restarted, the joiners that it has yet
  /// to admit form a second cluster with it, while the earlier ones would not probe it for seconds.
  mutating func feedEnded(with peer: NodeID) {
    guard context.phase == .admitted, dissemination.feed.hasJoined, dissemination.feed.isOpen(in: context),
      let index = context.members.find(peer), context.members.status(index) == .alive,
      let endpoint = context.members.endpoint(index), seeds.found.contains(endpoint)
    else { return }
    detector.probeNow(index, in: &context)
  }

  /// Puts comparisons of member lists off while records are on their way, and plans a comparison for the time after.
  mutating func awaitFeed() {
    antiEntropy.hold(until: dissemination.feed.expectedUntil(in: context), in: &context)
    detector.noteUnsettledJoin(in: context)
  }
}
