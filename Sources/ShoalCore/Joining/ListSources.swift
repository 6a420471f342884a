/// Chooses the members from which joiners download the member list, so that the admitting member seldom sends it.
///
/// ```
/// acceptor ─▶ joiner 0 ─▶ joiners 1…16 ─▶ joiners 17…272 ─▶ …      a mass join: one tree for each region
/// ```
/// A joiner only gets sources that were admitted before it, so joiners never wait for each other in a circle.
struct ListSources {
  /// Number of joiners that one joiner passes the list and the feed on to.
  private static let fanOut = 16
  /// Number of lists that the admitting member sends itself after a rest. From then on, it sends one list in a second
  /// for each 64 members, but at least one in a minute.
  private static let burst: UInt64 = 16
  /// From this number of members on, the list is worth fetching from the joiner's own region.
  private static let membersForOwnRegion = 256

  private var allowance = TokenBucket(every: .seconds(1), burst: burst)
  /// The start of the feed to which `trees` belong.
  private var feed: Instant?
  /// The joiners of each region in the order of their admission. For look-ups only, never iterated.
  private var trees: [UInt32: [NodeID]] = [:]
  /// The first joiner of all regions. It keeps their trees together if the admitting member dies.
  private var first: NodeID?

  /// Returns the sources to try in turn. None means that this member sends the list.
  ///
  /// - Parameter feed: the start of the feed that announces the joiner; nil if datagrams announce it.
  mutating func choose(for joiner: MemberRecord, feed: Instant?, in context: inout EngineContext)
    -> [RedirectTarget]
  {
    guard context.uses(.joinRedirect) else { return [] }
    if exchange(&self.feed, with: feed) != feed { (trees, first) = ([:], nil) }
    let region = context.hasRegions ? joiner.location.region : context.myRegion
    let root = first.flatMap { $0 == joiner.id ? nil : context.members.find($0) }
    if feed != nil {
      first = first ?? joiner.id
      let place = trees[region]?.count ?? 0
      trees[region, default: []].append(joiner.id)
      if place > 0 {
        // The spare source is a random one, so that the joiners below a failed one spread over the others. The
        // previous joiner comes last, and keeps all joiners connected if the first ones die.
        let places = [(place - 1) / Self.fanOut, context.random.below(place), place - 1]
        let fellows = places.compactMap { trees[region]?[$0] }
        let sources = usable(fellows.filter { $0 != joiner.id }.map { context.members.find($0) }, context)
        if !sources.isEmpty { return sources }
      }
    }
    let members = context.members.livingCount
    allowance.setInterval(.seconds(UInt64(min(60, max(1, members / 64)))))
    let isFar = region != context.myRegion && members >= Self.membersForOwnRegion
    if !isFar, let root, context.members.status(root) == .alive { return usable([root], context) }
    if !isFar, allowance.take(at: context.now) { return [] }
    var drawn: [SlotIndex?] = []
    for _ in 0..<16 where drawn.count < 2 {
      let index = isFar ? context.members.randomLiving(inRegion: region, &context.random) : context.randomNear()
      if let index, context.members.isSettled(index, at: context.now), context.members.id(index) != joiner.id,
        context.members.record(index).takesFeeds
      {
        drawn.append(index)
      }
    }
    return usable(drawn + [root], context)
  }

  /// Frees the memory of a mass join that is over.
  mutating func endFeed() { if feed.take() != nil { (trees, first) = ([:], nil) } }

  private func usable(_ candidates: [SlotIndex?], _ context: borrowing EngineContext) -> [RedirectTarget] {
    var sources: [RedirectTarget] = []
    for case let index? in candidates where context.members.status(index) == .alive {
      let source = RedirectTarget(id: context.members.id(index), endpoint: context.members.record(index).endpoint)
      if !sources.contains(source) { sources.append(source) }
    }
    return sources
  }
}
