/// Puts the publications of other members in order, and hands them to the application as fast as it handles them.
///
/// ```
/// arrival ─▶ deferred ─▶ the publisher's ReorderBuffer ─▶ the topic's CausalDeliveryBuffer ─▶ application
/// ```
struct InboundPublications {
  private let identity: NodeID
  /// The limit of `waitingCost` and of `unhandledCost`.
  private let limit: Int
  private(set) var counters = BroadcastCounters()

  private var series: [NodeID: ReorderBuffer] = [:]
  /// Publishers that are no longer members, but whose last publication number is still kept.
  private var forgotten: Set<NodeID> = []
  private var forgottenInOrder = Fifo<NodeID>()
  private var causal: [Topic: CausalDeliveryBuffer] = [:]
  private var subscribed: Set<Topic> = []
  /// The topics in `causal` that only a filter subscribes to, oldest first.
  private var filteredCausal: [Topic] = []
  /// Last publication of each other member in topics of order `.latest`, for new subscribers.
  private(set) var latest: RetainedPublications
  private(set) var isAskingForGaps = false
  /// Failed attempts to ask each unknown publisher for missing publications.
  private var unknown: [NodeID: Int] = [:]
  /// Bytes of received publications that wait because others, which must be delivered first, are missing.
  private(set) var waitingCost = 0
  /// Bytes of publications that the application has yet to handle, without those that still count against their
  /// sender's flow-control window. Beyond the limit, new arrivals wait.
  private(set) var unhandledCost = 0
  private var deferred = Fifo<InboundPublication>()

  init(identity: NodeID, configuration: MessagingConfiguration) {
    (self.identity, limit) = (identity, configuration.reorderLimit)
    latest = RetainedPublications(limit: configuration.latestLimit)
  }

  /// Whether the application keeps up with its publications.
  var hasRoom: Bool { unhandledCost <= limit }

  func knows(_ publisher: NodeID) -> Bool { series[publisher] != nil }

  /// The publications that the next one of this member in a topic depends on.
  func dependencies(in topic: Topic) -> [Publication.Dependency] {
    topic.order == .causal ? causal[topic]?.dependencies ?? [] : []
  }

  // MARK: Subscriptions

  /// Keeps causal order for these topics only. Returns the topics with a new subscriber.
  mutating func subscribe(to topics: Set<Topic>, gained: Set<Topic>) -> Set<Topic> {
    let filters = topics.filter(\.isFilter)
    for (topic, order) in causal where !topics.contains(topic) && !filters.contains(where: { $0.matches(topic) }) {
      waitingCost -= order.cost
      causal[topic] = nil
    }
    for topic in topics where topic.order == .causal && !topic.isFilter && causal[topic] == nil {
      causal[topic] = CausalDeliveryBuffer()
    }
    filteredCausal.removeAll { causal[$0] == nil || topics.contains($0) }
    filteredCausal += Set(causal.keys).subtracting(topics).subtracting(filteredCausal).sorted { $0.name < $1.name }
    return topics.subtracting(exchange(&subscribed, with: topics)).union(gained.intersection(topics))
  }

  /// Starts the order of a causal topic at its first publication that matches a filter. Returns whether the topic has a
  /// subscriber.
  private mutating func followCausal(_ topic: Topic) -> Bool {
    if causal[topic] != nil { return true }
    guard subscribed.contains(where: { $0.matches(topic) }) else { return false }
    if filteredCausal.count >= BroadcastSettings.filteredCausalLimit,
      let idle = filteredCausal.firstIndex(where: { causal[$0]?.isWaiting == false })
    {
      causal[filteredCausal.remove(at: idle)] = nil
    }
    causal[topic] = CausalDeliveryBuffer()
    filteredCausal.append(topic)
    return true
  }

  // MARK: Arrivals

  mutating func take(
    _ arrival: InboundPublication, now: Instant, timers: inout TimerTable<BroadcastTimer>,
    into outbox: inout BroadcastOutbox
  ) {
    if hasRoom { sort(arrival, now: now, timers: &timers, into: &outbox) } else { deferred.append(arrival) }
  }

  /// Frees the memory of publications that the application has handled, and takes the arrivals that waited for it.
  mutating func handled(
    cost: Int, now: Instant, timers: inout TimerTable<BroadcastTimer>, into outbox: inout BroadcastOutbox
  ) {
    unhandledCost -= cost
    while hasRoom, let arrival = deferred.popFirst() { sort(arrival, now: now, timers: &timers, into: &outbox) }
  }

  /// Takes in the last value of a publisher, which the publisher has sent to this member alone. The caller frees `cost`
  /// if this returns false.
  ///
  /// - Returns: whether the value was handed to the application.
  mutating func takeLatest(
    _ envelope: PublicationEnvelope, cost: Int, from origin: MessengerEvent.Origin, into outbox: inout BroadcastOutbox
  ) -> Bool {
    let publication = envelope.publication
    guard publication.topic.order == .latest, publication.key.publisher == origin.peer, latest.keep(publication) else {
      return false
    }
    counters.received += 1
    outbox.events.append(.received(publication, missed: 0, cost: cost, from: origin))
    return true
  }

  /// Delivers a publication that needs no ordering here, such as this member's own.
  mutating func echo(_ publication: Publication, cost: Int? = nil, into outbox: inout BroadcastOutbox) {
    let cost = cost ?? ReorderBuffer.cost(of: publication)
    unhandledCost += cost
    outbox.events.append(.received(publication, missed: 0, cost: cost, from: nil))
  }

  /// Gives up a publication that is too long, so that the publisher's later ones do not wait for it.
  mutating func drop(_ envelope: PublicationEnvelope, into outbox: inout BroadcastOutbox) {
    let key = envelope.publication.key
    guard envelope.publication.stamp == nil, key.number < .max else { return }
    open(key.publisher, first: envelope.first)
    let isOnlyGap = series[key.publisher]?.next == key.number
    start(key.publisher, at: key.number + 1, lostTopic: isOnlyGap ? envelope.publication.topic : nil, into: &outbox)
  }

  // MARK: Putting publications in order

  private mutating func sort(
    _ arrival: InboundPublication, now: Instant, timers: inout TimerTable<BroadcastTimer>,
    into outbox: inout BroadcastOutbox
  ) {
    let publication = arrival.envelope.publication
    let publisher = publication.key.publisher
    var hold: FlowControlCredit? = arrival.hold
    guard
      IncarnationJumpLimit.isAcceptable(
        from: series[publisher]?.next ?? arrival.envelope.first, to: publication.key.number)
    else {
      counters.malformed += 1
      outbox.actions.append(.consumed(cost: arrival.hold.cost, from: arrival.hold.origin))
      return
    }
    if series[publisher] == nil, arrival.envelope.first > 1 { outbox.events.append(.lateStart(publisher: publisher)) }
    open(publisher, first: arrival.envelope.first)
    var ready: [ReorderBuffer.Next] = []
    let taken = withReorderBuffer(publisher, into: &outbox) {
      $0.take(publication, first: arrival.envelope.first, into: &ready)
    }
    if taken == .late { counters.duplicates += 1 }
    hand(over: ready, hold: &hold, into: &outbox)
    // Lets the sender continue while this publication waits, because the missing publications may come from that
    // sender.
    if let hold { outbox.actions.append(.consumed(cost: hold.cost, from: hold.origin)) }
    limitWaiting(of: publisher, into: &outbox)
    if !isAskingForGaps, waitingCost > 0 {
      isAskingForGaps = true
      timers.set(.gaps, at: now + BroadcastSettings.firstGapDelay)
    }
  }

  /// Starts to track the publications of a new publisher. Publishers over `publisherLimit` are ignored.
  mutating func open(_ publisher: NodeID, first: UInt64) {
    if series[publisher] == nil, series.count < BroadcastSettings.publisherLimit {
      series[publisher] = ReorderBuffer(first: first)
    }
  }

  /// Changes a publisher's `ReorderBuffer`, which puts its publications in order. Keeps `waitingCost`, the bytes of waiting
  /// publications, up to date, and reports the publications that were given up.
  @discardableResult
  private mutating func withReorderBuffer<Result>(
    _ publisher: NodeID, lostTopic: Topic? = nil, into outbox: inout BroadcastOutbox,
    _ body: (inout ReorderBuffer) -> Result
  ) -> Result? {
    guard var one = series[publisher] else { return nil }
    // The series is taken out of the dictionary while it changes. Otherwise it would be copied.
    series[publisher] = nil
    waitingCost -= one.earlyCost
    defer {
      let gap = one.takeGap()
      if gap > 0 { outbox.events.append(.gap(count: gap, topic: lostTopic)) }
      waitingCost += one.earlyCost
      series[publisher] = one
    }
    return body(&one)
  }

  private mutating func hand(
    over ready: [ReorderBuffer.Next], hold: inout FlowControlCredit?, into outbox: inout BroadcastOutbox
  ) {
    for next in ready {
      counters.missed &+= next.missed
      let topic = next.publication.topic
      guard topic.order != .latest || latest.keep(next.publication) else { continue }
      guard topic.order == .causal else {
        hand(over: next, hold: &hold, into: &outbox)
        continue
      }
      // Without a subscriber here, the publication is dropped.
      guard followCausal(topic) else { continue }
      waitingCost += ReorderBuffer.cost(of: next.publication)
      causal[topic]?.add(next)
    }
    releaseCausal(hold: &hold, into: &outbox)
  }

  private mutating func hand(
    over next: ReorderBuffer.Next, hold: inout FlowControlCredit?, into outbox: inout BroadcastOutbox
  ) {
    counters.received += 1
    if let direct = hold, direct.key == next.publication.key {
      hold = nil
      outbox.events.append(.received(next.publication, missed: next.missed, cost: direct.cost, from: direct.origin))
    } else {
      let cost = ReorderBuffer.cost(of: next.publication)
      unhandledCost += cost
      outbox.events.append(.received(next.publication, missed: next.missed, cost: cost, from: nil))
    }
  }

  private mutating func releaseCausal(hold: inout FlowControlCredit?, into outbox: inout BroadcastOutbox) {
    for topic in waitingTopics {
      var ready: [ReorderBuffer.Next] = []
      causal[topic]?.release(into: &ready) { [series, identity] in
        Self.isTaken($0, series: series, identity: identity)
      }
      handCausal(over: ready, hold: &hold, into: &outbox)
    }
  }

  private mutating func handCausal(
    over ready: [ReorderBuffer.Next], hold: inout FlowControlCredit?, into outbox: inout BroadcastOutbox
  ) {
    for next in ready {
      waitingCost -= ReorderBuffer.cost(of: next.publication)
      hand(over: next, hold: &hold, into: &outbox)
    }
  }

  private var waitingTopics: [Topic] {
    guard !causal.isEmpty else { return [] }
    return causal.filter { $0.value.isWaiting }.keys.sorted { $0.name < $1.name }
  }

  private static func isTaken(
    _ dependency: Publication.Dependency, series: [NodeID: ReorderBuffer], identity: NodeID
  ) -> Bool {
    dependency.publisher == identity || series[dependency.publisher].map { $0.next > dependency.number } ?? false
  }

  /// Limits the memory of publications that wait for missing ones. Beyond the limit, the missing publications are given
  /// up and reported as missed.
  private mutating func limitWaiting(of publisher: NodeID, into outbox: inout BroadcastOutbox) {
    while waitingCost > limit {
      if series[publisher]?.isWaiting == true {
        skipGap(of: publisher, into: &outbox)
      } else if let other = series.filter({ $0.value.isWaiting }).keys.min() {
        skipGap(of: other, into: &outbox)
      } else if let topic = waitingTopics.first {
        giveUpFirst(of: topic, into: &outbox)
      } else {
        return
      }
    }
  }

  private mutating func giveUpFirst(of topic: Topic, into outbox: inout BroadcastOutbox) {
    let before = waitingCost
    // Gives up the missing publications that the first waiting one depends on, because they must not be delivered after
    // it.
    for dependency in causal[topic]?.firstAwaited ?? [] {
      skip(dependency.publisher, past: dependency.number, into: &outbox)
    }
    guard waitingCost == before else { return }
    // Nothing was missing: two publications wait for each other, which only forged dependencies can cause. So the first
    // is delivered.
    var ready: [ReorderBuffer.Next] = []
    var hold: FlowControlCredit?
    causal[topic]?.releaseFirst(into: &ready)
    handCausal(over: ready, hold: &hold, into: &outbox)
    releaseCausal(hold: &hold, into: &outbox)
  }

  private mutating func skipGap(of publisher: NodeID, into outbox: inout BroadcastOutbox) {
    var ready: [ReorderBuffer.Next] = []
    var hold: FlowControlCredit?
    withReorderBuffer(publisher, into: &outbox) { $0.skipGap(into: &ready) }
    hand(over: ready, hold: &hold, into: &outbox)
  }

  // MARK: Missing publications

  /// Returns the publishers to ask for missing publications; nil when nothing waits any more.
  mutating func awaitedPublishers() -> Set<NodeID>? {
    isAskingForGaps = waitingCost > 0
    guard isAskingForGaps else {
      unknown = [:]
      return nil
    }
    var asked = Set(series.filter { $0.value.isWaiting }.keys)
    for order in causal.values {
      asked.formUnion(order.awaited { [series, identity] in Self.isTaken($0, series: series, identity: identity) })
    }
    return asked
  }

  /// Handles a publisher that could not be asked for missing publications, because it is not a member here. It is gone,
  /// or very new.
  mutating func couldNotAsk(_ publisher: NodeID, into outbox: inout BroadcastOutbox) {
    guard series[publisher] == nil else { return giveUp(publisher, into: &outbox) }
    unknown[publisher, default: 0] += 1
    if unknown[publisher] ?? 0 > BroadcastSettings.unknownLimit {
      unknown[publisher] = nil
      giveUp(publisher, into: &outbox)
    }
  }

  /// - Parameter lostTopic: the topic of all publications that are given up, if it is known.
  mutating func start(
    _ publisher: NodeID, at first: UInt64, lostTopic: Topic? = nil, into outbox: inout BroadcastOutbox
  ) {
    guard IncarnationJumpLimit.isAcceptable(from: series[publisher]?.next ?? first, to: first) else {
      counters.malformed += 1
      return
    }
    var ready: [ReorderBuffer.Next] = []
    var hold: FlowControlCredit?
    if series[publisher] == nil, first > 1 { outbox.events.append(.lateStart(publisher: publisher)) }
    open(publisher, first: first)
    withReorderBuffer(publisher, lostTopic: lostTopic, into: &outbox) { $0.skip(to: first, into: &ready) }
    hand(over: ready, hold: &hold, into: &outbox)
  }

  /// Stops waiting for a publisher's publications up to `number`. Publications that still arrive are dropped as late.
  mutating func skip(_ publisher: NodeID, past number: UInt64, into outbox: inout BroadcastOutbox) {
    // Starts to track the publisher at publication `number`, which then counts as missed.
    open(publisher, first: number)
    start(publisher, at: number + 1, into: &outbox)
  }

  /// Handles a publisher that is gone: hands over what has arrived from it, and stops waiting for the rest.
  mutating func giveUp(_ publisher: NodeID, into outbox: inout BroadcastOutbox) {
    while series[publisher]?.isWaiting == true { skipGap(of: publisher, into: &outbox) }
    // Waiting publications may depend on missing ones of this publisher. The missing ones are given up, because they
    // must not be delivered after the waiting ones.
    for topic in waitingTopics {
      guard let number = causal[topic]?.lastAwaited(of: publisher) else { continue }
      open(publisher, first: number)
      if series[publisher]?.hasDelivered == false {
        // The missing publications may be older than this member, so they need not be a gap.
        var none: [ReorderBuffer.Next] = []
        series[publisher]?.skip(to: number + 1, into: &none)
        if series[publisher]?.takeGap() != 0 { outbox.events.append(.lateStart(publisher: publisher)) }
      }
      skip(publisher, past: number, into: &outbox)
    }
  }

  /// Forgets a publisher that is gone. The last number of up to `forgottenLimit` publishers is kept, to recognise
  /// duplicates from a publisher that was alive all the time and comes back.
  ///
  /// - Parameter isSequenced: whether this member, as sequencer, keeps a number of the publisher too.
  /// - Returns: the publisher whose number was dropped to make room.
  mutating func forget(_ peer: NodeID, isSequenced: Bool) -> NodeID? {
    for topic in causal.keys { causal[topic]?.forget(peer) }
    latest.forget(peer)
    guard knows(peer) || isSequenced, forgotten.insert(peer).inserted else { return nil }
    forgottenInOrder.append(peer)
    guard forgottenInOrder.count > BroadcastSettings.forgottenLimit, let oldest = forgottenInOrder.popFirst() else {
      return nil
    }
    forgotten.remove(oldest)
    series[oldest] = nil
    return oldest
  }

  /// Notes that a forgotten publisher is back.
  mutating func remember(_ publisher: NodeID) {
    guard forgotten.remove(publisher) != nil else { return }
    forgottenInOrder.removeAll { $0 == publisher }
  }
}

/// Received publication, with the part of its sender's flow-control window that it still takes.
struct InboundPublication {
  let envelope: PublicationEnvelope
  let hold: FlowControlCredit
}

/// Part of a sender's flow-control window that a publication takes until it is handled or has to wait.
struct FlowControlCredit {
  let key: Publication.Key
  let cost: Int
  let origin: MessengerEvent.Origin
}
