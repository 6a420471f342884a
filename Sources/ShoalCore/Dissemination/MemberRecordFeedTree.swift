/// Spreads many records at once over TCP, as in a mass join. For a few seconds, the members are linked in a tree of
/// connections. Each member passes the records that are new to it on to its other links, so it gets each about once.
///
/// ```
/// origin ── invitation ──▶ members      by a broadcast tree of datagrams
/// member ── subscribe ───▶ sender       of the invitation; a joiner subscribes where it downloads the member list
/// member ◀───── feed ────▶ member       records, in both directions, until the link is idle
/// ```
/// Nothing is repeated when a link breaks. The members behind it get the rest by anti-entropy.
struct MemberRecordFeedTree {
  private struct Link {
    let id: StreamID
    /// Whether this member has subscribed, so that the link leads towards the origin.
    let isUpstream: Bool
    /// How many entries of the log the link has been sent.
    var sent: Int
    /// How many entries of the log the peer gets with the member list. Of these, only the goodbyes are sent.
    var listed = 0
    /// The first slot that the peer has yet to download in pages; nil when it downloads no pages.
    var nextSlot: UInt32?
  }

  /// A link is closed when no record has come for this time.
  private static let idleTime = Nanoseconds.seconds(3)
  /// Further records enter a feed only this soon after the previous ones, well before its links close.
  private static let freshTime = Nanoseconds.milliseconds(1_500)
  /// How long a feed takes records after its invitation. A new invitation then replaces the links that have broken.
  private static let lifetime = Nanoseconds.seconds(10)
  /// Members accept further invitations for this time, so that feeds that have begun together are linked.
  private static let raceTime = Nanoseconds.seconds(2)
  /// How long after the latest records more are expected, so that comparisons of member lists wait. In a
  /// larger cluster, it is a millisecond for each member, up to `idleTime`.
  private static let quietTime = Nanoseconds.milliseconds(500)
  /// Most links of a member. Further subscribers are disconnected, and joiners then turn to their next source.
  private static let linkLimit = 64
  private static let upstreamLimit = 4
  /// Capacity of the log. A full log is emptied, and later subscribers get its records by anti-entropy.
  private static let logLimit = 16_384

  /// When this member began to take part in the feed; nil while there is none.
  private(set) var startedAt: Instant?
  /// Until when this member may add records.
  private var openUntil = Instant.zero
  private var activeAt = Instant.zero
  /// Whether this member has sent an invitation, so that it may add records without an upstream link.
  private var isOrigin = false
  /// Whether this member has joined the cluster by this feed.
  private(set) var hasJoined = false
  private var links: [Link] = []
  /// The members whose records or goodbyes have entered the feed here.
  private var log: [SlotIndex] = []
  /// The senders of invitations that are being dialled.
  private var dials: [StreamID] = []

  /// Whether records that this member adds now reach the others.
  func isOpen(in context: borrowing EngineContext) -> Bool {
    startedAt != nil && context.now < context.deadline(after: Self.freshTime, from: activeAt)
      && context.now < openUntil && (isOrigin || links.contains { $0.isUpstream })
  }

  /// The time until which more records are expected.
  func expectedUntil(in context: borrowing EngineContext) -> Instant {
    let quiet = min(Self.idleTime, max(Self.quietTime, .milliseconds(UInt64(context.members.livingCount))))
    return min(context.deadline(after: quiet, from: activeAt), (startedAt ?? .zero) + Self.lifetime)
  }

  // MARK: Beginning and ending

  mutating func begin(at now: Instant) {
    if startedAt == nil { (startedAt, openUntil) = (now, now + Self.lifetime) }
    activeAt = now
  }

  /// Notes that this member has invited all others.
  mutating func originate(at now: Instant) {
    begin(at: now)
    (openUntil, isOrigin) = (now + Self.lifetime, true)
  }

  /// Adds no further records until the next invitation, because a member has joined without a link.
  mutating func close() { openUntil = .zero }

  /// Subscribes at the member that has passed an invitation on, unless this member is linked already.
  mutating func invited(by sender: SlotIndex, in context: inout EngineContext) {
    let peer = context.members.id(sender)
    let upstream = links.filter(\.isUpstream).map(\.id) + dials
    let isRace = context.now < (startedAt ?? context.now) + Self.raceTime && !context.isDownloading
    begin(at: context.now)
    openUntil = context.now + Self.lifetime
    guard upstream.count < (isRace ? Self.upstreamLimit : 1), context.streams.count < context.settings.streamLimit,
      !(links.map(\.id) + dials).contains(where: { context.streams[$0]?.peer == peer })
    else { return }
    dials.append(
      context.dial(
        peer, at: context.members.record(sender).endpoint, for: .dialingFeed(peer: peer),
        patience: context.settings.joinTimeout))
  }

  /// Subscribes on a connection to the sender of an invitation.
  mutating func subscribe(on id: StreamID, peer: NodeID, in context: inout EngineContext) {
    guard startedAt != nil else { return context.drop(id) }
    dials.removeAll { $0 == id }
    context.streams[id] = .feeding(peer: peer)
    context.write(.subscribe(.feed), on: id)
    links.append(Link(id: id, isUpstream: true, sent: 0))
  }

  /// Links a joiner to the source of its member list.
  mutating func link(toSource id: StreamID, at now: Instant) {
    begin(at: now)
    hasJoined = true
    links.append(Link(id: id, isUpstream: true, sent: log.count))
  }

  /// Adds a subscriber. A subscriber that downloads the list gets only goodbyes and later records. Returns false when there are too
  /// many subscribers.
  mutating func add(subscriber id: StreamID, isDownloading: Bool, at now: Instant) -> Bool {
    // The admitting member is the last source of its joiners, so only the limit on streams applies to it.
    guard links.count < Self.linkLimit || isOrigin && isDownloading else { return false }
    if startedAt == nil { begin(at: now) }
    links.append(
      Link(id: id, isUpstream: false, sent: 0, listed: isDownloading ? log.count : 0, nextSlot: isDownloading ? 0 : nil)
    )
    return true
  }

  /// Notes where the next page for a subscriber begins; 0 after the last page.
  mutating func served(on id: StreamID, nextSlot: UInt32, in context: inout EngineContext) {
    guard let place = links.firstIndex(where: { $0.id == id }), let peer = context.streams[id]?.peer else { return }
    links[place].nextSlot = nextSlot == 0 ? nil : nextSlot
    if nextSlot == 0 { context.streams[id] = .feeding(peer: peer) }
  }

  func isLink(_ id: StreamID) -> Bool { links.contains { $0.id == id } }

  /// Closes an idle link, or sets its timer again.
  func linkDue(_ id: StreamID, in context: inout EngineContext) {
    let end = context.deadline(after: Self.idleTime, from: activeAt)
    if context.now < end { context.timers.set(.stream, key: id.raw, at: end) } else { context.drop(id) }
  }

  // MARK: Passing records on

  /// Adds a member's record or goodbye. `now` is nil for an entry that does not keep the feed open.
  mutating func append(_ index: SlotIndex, at now: Instant?) {
    guard startedAt != nil else { return }
    log.append(index)
    activeAt = now ?? activeAt
  }

  /// Notes that the latest records have come by a link, which therefore does not get them back.
  mutating func received(on id: StreamID) {
    if let place = links.firstIndex(where: { $0.id == id }) { links[place].sent = log.count }
  }

  /// Sends the new records to all links. Ends the feed when it is idle and has no links.
  mutating func flush(in context: inout EngineContext) {
    guard startedAt != nil else { return }
    links.removeAll { context.streams[$0.id] == nil }
    dials.removeAll { context.streams[$0].map { if case .dialingFeed = $0 { false } else { true } } ?? true }
    for place in links.indices where links[place].sent < log.count {
      send(log[links[place].sent...], to: links[place], in: &context)
      links[place].sent = log.count
    }
    if log.count > Self.logLimit {
      log = []
      for place in links.indices { (links[place].sent, links[place].listed) = (0, 0) }
    }
    if links.isEmpty, context.now >= context.deadline(after: Self.idleTime, from: activeAt) {
      self = MemberRecordFeedTree()
    }
  }

  private func send(_ entries: ArraySlice<SlotIndex>, to link: Link, in context: inout EngineContext) {
    var rest = entries
    while !rest.isEmpty {
      let start = context.outbox.bytes.count
      FrameHeader.feed.write(to: &context.outbox.bytes)
      while context.outbox.bytes.count - start < Members.pageBytes, let index = rest.popFirst() {
        if context.members.isOccupied(index), context.members.status(index) == .left {
          context.outbox.bytes.writeField(FieldTag.update) { context.members.writeUpdate(about: index, to: &$0) }
        } else if rest.startIndex > link.listed, link.nextSlot.map({ index.position < $0 }) ?? true {
          context.members.writeEntry(index, to: &context.outbox.bytes)
        }
      }
      if context.outbox.bytes.count > start + 1 {
        context.outbox.streamActions.append(.write(link.id, start..<context.outbox.bytes.count))
      } else {
        context.outbox.bytes.removeLast()
      }
    }
  }
}

extension Dissemination {
  /// Records that would fill this many datagrams are worth a connection for each member.
  private static let datagramsForFeed = 8

  /// Returns whether records go by a feed: the open one, or a new one if they are many and all members can take part.
  ///
  /// - Parameter isCheap: whether the members to invite are so few that a feed pays for fewer bytes too.
  mutating func openFeedIfWorthIt(forBytes bytes: Int, isCheap: Bool = false, in context: inout EngineContext) -> Bool {
    guard context.uses([.rangeTree, .joinRedirect, .batchedAnnouncements]) else { return false }
    guard !feed.isOpen(in: context) else { return true }
    guard isCheap || isWorthFeed(bytes, in: context),
      context.members.living.allSatisfy({ context.members.record($0).takesFeeds }), treeAllowance.take(at: context.now)
    else { return false }
    feed.originate(at: context.now)
    guard context.members.livingCount > 1 else { return true }
    var fields: [UInt8] = []
    // The number tells this invitation from earlier ones, which members would take for repeats.
    fields.writeField(FieldTag.feed) { [number = context.random.next()] in $0.write(number) }
    startTree(fields.rawSpan, bornAt: nil, in: &context)
    return true
  }

  func isWorthFeed(_ bytes: Int, in context: borrowing EngineContext) -> Bool {
    bytes >= Self.datagramsForFeed * context.settings.datagramBytes
  }
}
