/// Sends one member's publications to all members, and puts the publications of others in order. It is a state machine
/// beside the messenger, which carries its messages.
///
/// ```
/// publisher ── up to fan-out members directly, or ──▶ relay ──▶ its share of the members
///           ◀── reports which of them have it ─────── relay ◀── acknowledgements
/// ```
/// - **Receivers** are the members in the publisher's view, and no others. Each envelope names the members that its
///   receiver relays to.
/// - **Reliability**: when a relay dies, falls silent or cannot reach a member, the members that it served get the
///   publication another way. In the end the publisher itself sends it to them, while it considers them alive.
///   Duplicates are dropped by number.
/// - **Order**: each publisher numbers its publications, and a receiver puts them in order, whatever path each has
///   taken. A receiver is told from which number on it gets publications. When one is missing, the receiver asks for
///   that number again, because the missing one may never come. What it missed while others considered it gone is
///   reported as missed.
///
/// - **Perform**: `publish`, `subscribe`, `handled`. **Receive**: `received`, `finished`, `refused`, `peerGone`,
///   `peerForgotten`, `peerCame`. **Advance** at `nextDeadline`.
package struct Broadcaster: ~Copyable {
  let identity: NodeID
  let settings: BroadcastSettings
  package internal(set) var counters = BroadcastCounters()

  /// Number of this member's next publication, from 1.
  var nextPublication: UInt64 = 1
  /// Number of the broadcaster's next message. It is always odd, because the application's messages have even numbers.
  private var nextMessage: UInt64 = 1

  /// Publications that this member is sending or relaying, each under a number that only this member uses.
  var spreads: [UInt64: InFlightBroadcast] = [:]
  private var nextSpread: UInt64 = 1
  // For each publication that is being sent or relayed, its number in `spreads`. Never iterated, because a dictionary's
  // order differs from run to run.
  var spreadOf: [Publication.Key: UInt64] = [:]
  /// For each message by which the application has published, the number of the publication in `spreads`.
  private var spreadOfMessage: [UInt64: UInt64] = [:]
  /// For each message that carries a publication to a member, the number of the publication in `spreads`.
  var spreadOfBranch: [UInt64: UInt64] = [:]
  /// For each receiver, the publications that wait because the messenger has no room, by their numbers in `spreads`.
  var blocked: [NodeID: [UInt64]] = [:]
  /// Payload bytes of the publications that this member relays.
  var relayedBytes = 0
  /// For each other member, the number of the first publication that it gets from this one since it joined or came
  /// back.
  var firstOf: [NodeID: UInt64] = [:]

  var series: [NodeID: ReorderBuffer] = [:]
  /// Publishers that are no longer members, but whose last publication number is still kept.
  var forgotten: Set<NodeID> = []
  var forgottenInOrder = Fifo<NodeID>()
  var causal: [Topic: CausalOrder] = [:]
  private var subscribed: Set<Topic> = []
  /// The topics in `causal` that only a filter subscribes to, oldest first.
  private var filteredCausal: [Topic] = []
  var timers = TimerTable<BroadcastTimer>()
  var isAskingForGaps = false
  /// Members that have asked for the number of the first publication that they get from this one, with the message
  /// number of the answer on its way. Only one answer is sent at a time, so that a member that does not read costs no
  /// more memory.
  var answering: [NodeID: UInt64] = [:]
  /// Failed attempts to ask each unknown publisher for missing publications.
  var unknown: [NodeID: Int] = [:]
  /// Bytes of received publications that wait because others, which must be delivered first, are missing.
  package internal(set) var waitingCost = 0
  /// Bytes of publications that the application has yet to handle, without those that still count against their
  /// sender's flow-control window. Beyond the limit, new arrivals wait.
  package internal(set) var unhandledCost = 0
  var deferred = Fifo<InboundPublication>()
  /// Last publication of each other member in topics of order `.latest`, for new subscribers here. `ownLatest` has
  /// those of this member, for members that join.
  var latest: LatestValues
  var ownLatest: LatestValues
  /// Members that have died or left, and are still remembered, each with the number of the first publication of this
  /// member that it may lack.
  var absent: [NodeID: UInt64] = [:]
  /// Number of this member's last publication to a topic of the application; 0 for none.
  var lastOfApplication: UInt64 = 0
  /// Members that have come back, and are being told that they have missed publications.
  var resuming: Set<NodeID> = []
  /// Topics of the `latest` messages on their way, by message number. Such a message repeats the last publication for a
  /// member that has joined or come back.
  var latestOnTheWay: [UInt64: Topic] = [:]
  /// For each member, the topics whose last publication has to be sent to it again, because it was not delivered.
  var owedLatest: [NodeID: Set<Topic>] = [:]
  /// Publications of unknown publishers, held for a few seconds each.
  var awaitingPublisher: [ParkedPublication] = []
  var parked = ParkedPublications()

  var order: TotalOrder
  /// Number of the next publication that this member sends as sequencer. The separate range leaves no gaps in
  /// `nextPublication`.
  var nextOrdered: UInt64 = 1 << 63
  /// How many messages about total order each peer has yet to acknowledge. The numbers of the messages are in
  /// `orderMessages`. Never iterated, because a dictionary's order differs from run to run.
  var orderUnread: [NodeID: Int] = [:]
  var orderMessages: Set<UInt64> = []

  package init(identity: NodeID, configuration: MessagingConfiguration) {
    self.identity = identity
    settings = BroadcastSettings(configuration)
    order = TotalOrder(identity: identity, settings: OrderSettings(configuration))
    latest = LatestValues(limit: configuration.latestLimit)
    ownLatest = LatestValues(limit: configuration.latestLimit)
  }

  /// When to call `advance(to:)` next, such as to ask for missing publications; nil if nothing will be due.
  package var nextDeadline: Instant? { .earlier(timers.nextDeadline, order.nextDeadline) }
  /// Number of this member's next publication. Publications to totally ordered topics are numbered separately.
  package var nextNumber: UInt64 { nextPublication }
  /// Number of publications that this member is sending or relaying.
  package var spreadCount: Int { spreads.count }
  mutating func takeMessageNumber() -> UInt64 {
    defer { nextMessage += 2 }
    return nextMessage
  }

  // MARK: Publishing and subscribing

  /// Publishes bytes to members.
  ///
  /// - Parameters:
  ///   - message: number of the publication among the application's messages.
  ///   - members: the receivers, without this member, sorted by NodeID.
  package mutating func publish(
    _ payload: [UInt8], message: UInt64, to topic: Topic, name: String = "", correlation: CorrelationID,
    context: MessageContext = MessageContext(), members: [NodeID], now: Instant, into outbox: inout BroadcastOutbox
  ) {
    counters.published += 1
    if topic.order == .total {
      publishOrdered(
        payload, message: message, to: topic, correlation: correlation, context: context, members: members, now: now,
        into: &outbox)
      return
    }
    let number = nextPublication
    nextPublication += 1
    if !topic.isInternal { lastOfApplication = number }
    let publication = Publication(
      key: .init(publisher: identity, number: number), message: message, correlation: correlation, topic: topic,
      name: name, context: context,
      dependencies: topic.order == .causal ? causal[topic]?.dependencies ?? [] : [], payload: payload)
    if topic.order == .latest { _ = ownLatest.keep(publication) }
    if context[Publication.echoField] != nil { echo(publication, into: &outbox) }
    let targets = ring(of: members).map { id in
      let first = firstOf[id] ?? number
      firstOf[id] = first
      return BroadcastTarget(id: id, first: first)
    }
    let id = begin(InFlightBroadcast(publication, parent: nil))
    serve(targets, in: id, now: now, into: &outbox)
    settleIfDone(id, into: &outbox)
  }

  /// The members sorted by NodeID, starting after this member and wrapping around, so that publishers use different
  /// relays.
  func ring(of members: [NodeID]) -> ArraySlice<NodeID> {
    let start = members.firstIndex { $0 > identity } ?? 0
    return members[start...] + members[..<start]
  }

  /// Progress of one of this member's publications; nil when its outcome was reported or it never existed.
  package func progress(ofMessage message: UInt64) -> BroadcastProgress? {
    if let recipients = order.submissions.recipients(ofMessage: message) {
      return BroadcastProgress(pending: recipients)
    }
    guard let spread = spreadOfMessage[message].flatMap({ spreads[$0] }) else { return nil }
    return BroadcastProgress(acknowledged: spread.acknowledged, failed: spread.failed, pending: spread.pending)
  }

  /// Takes the topics that the application subscribes to. Causal order is kept for these topics only, and total order
  /// only while one of them needs it.
  ///
  /// - Parameter gained: topics with a new subscriber, which gets the latest values as well.
  package mutating func subscribe(
    to topics: Set<Topic>, gained: Set<Topic> = [], now: Instant, into outbox: inout BroadcastOutbox
  ) {
    order.subscribe(topics.contains { $0.order == .total }, now: now)
    carryOutOrder(now: now, into: &outbox)
    let filters = topics.filter(\.isFilter)
    for (topic, order) in causal where !topics.contains(topic) && !filters.contains(where: { $0.matches(topic) }) {
      waitingCost -= order.cost
      causal[topic] = nil
    }
    for topic in topics where topic.order == .causal && !topic.isFilter && causal[topic] == nil {
      causal[topic] = CausalOrder()
    }
    filteredCausal.removeAll { causal[$0] == nil || topics.contains($0) }
    filteredCausal += Set(causal.keys).subtracting(topics).subtracting(filteredCausal).sorted { $0.name < $1.name }
    let new = topics.subtracting(subscribed).union(gained.intersection(topics))
    handLatest(of: new, into: &outbox)
    subscribed = topics
  }

  /// Whether a causal topic has a subscriber. The first publication that matches a filter starts the topic's order.
  mutating func followsCausal(_ topic: Topic) -> Bool {
    if causal[topic] != nil { return true }
    guard subscribed.contains(where: { $0.matches(topic) }) else { return false }
    if filteredCausal.count >= BroadcastSettings.filteredCausalLimit,
      let idle = filteredCausal.firstIndex(where: { causal[$0]?.isWaiting == false })
    {
      causal[filteredCausal.remove(at: idle)] = nil
    }
    causal[topic] = CausalOrder()
    filteredCausal.append(topic)
    return true
  }

  /// Stops the broadcaster. Publications on their way get no outcome.
  package mutating func stop() {
    spreads = [:]
    spreadOf = [:]
    spreadOfMessage = [:]
    spreadOfBranch = [:]
    blocked = [:]
    timers.removeAll()
    order = TotalOrder(identity: identity, settings: order.settings)
  }

  mutating func begin(_ spread: InFlightBroadcast) -> UInt64 {
    let id = nextSpread
    nextSpread += 1
    spreads[id] = spread
    spreadOf[spread.publication.key] = id
    if spread.isOwn {
      if spread.isOrdered { return id }
      spreadOfMessage[spread.publication.message] = id
    } else {
      relayedBytes += spread.publication.payload.count
    }
    return id
  }

  mutating func end(_ id: UInt64) {
    guard let spread = spreads.removeValue(forKey: id) else { return }
    spreadOf[spread.publication.key] = nil
    if spread.isOwn {
      if spread.isOrdered { return }
      spreadOfMessage[spread.publication.message] = nil
    } else {
      relayedBytes -= spread.publication.payload.count
    }
  }
}

enum BroadcastTimer: UInt8, BitwiseCopyable {
  /// Check whether a relay has been silent for too long.
  case patience
  /// As a relay, tell the member that has sent a publication which members have it.
  case report
  /// Ask publishers for missing publications.
  case gaps
  /// Drop publications whose publisher is still unknown.
  case unknownPublishers
}

/// The configuration as the broadcaster uses it.
struct BroadcastSettings {
  let fanOut: Int
  let patience: Nanoseconds
  let waitingLimit: Int
  let relayLimit: Int

  /// How long a relay collects acknowledgements of a publication before it reports them together.
  static let reportDelay = Nanoseconds.milliseconds(100)
  /// Wait before a publisher is first asked for a missing publication. `gapDelay` is the wait before it is asked again.
  static let firstGapDelay = Nanoseconds.milliseconds(250)
  static let gapDelay = Nanoseconds.milliseconds(1_000)
  /// Number of departed publishers whose last publication number is kept. Beyond it, the oldest is dropped.
  static let forgottenLimit = 4_096
  /// Number of publishers that are asked for missing publications at a time. Others are asked later.
  static let askedLimit = 64
  /// Limit of publishers whose publications this member puts in order. Beyond it, publications of further publishers
  /// are dropped.
  static let publisherLimit = 1 << 20
  /// Limit of unacknowledged messages about total order, per peer. Further ones are dropped, and those that matter are
  /// repeated later. So a peer that does not read costs no more memory.
  static let orderUnreadLimit = 64
  /// Limit of failed attempts to ask an unknown publisher for missing publications. Then the publications are given up.
  static let unknownLimit = 8
  /// Number of causal topics whose vector clocks are kept for filters. Beyond it, the oldest clock is dropped, and an
  /// answer in its topic no longer waits for what this member had received before.
  static let filteredCausalLimit = 1_024

  init(_ configuration: MessagingConfiguration) {
    fanOut = configuration.broadcastFanOut
    patience = Nanoseconds(configuration.relayPatience)
    waitingLimit = configuration.reorderLimit
    relayLimit = configuration.outboxLimitInAll
  }
}
