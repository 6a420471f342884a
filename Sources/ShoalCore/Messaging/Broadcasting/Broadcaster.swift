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
  /// The counters of this type. Those of `inbound` are added in `counters`.
  var ownCounters = BroadcastCounters()
  /// Number of the broadcaster's next message. It is always odd, because the application's messages have even numbers.
  private var nextMessage: UInt64 = 1
  var timers = TimerTable<BroadcastTimer>()

  var numbers = PublicationNumbers()
  var inFlight = InFlightBroadcasts()
  var ownLatest: OwnRetainedPublications
  var inbound: InboundPublications
  var parked = ParkedPublications()

  var order: TotalOrder
  var orderWindow = TotalOrderSendWindow()

  package init(identity: NodeID, configuration: MessagingConfiguration) {
    self.identity = identity
    settings = BroadcastSettings(configuration)
    order = TotalOrder(identity: identity, settings: TotalOrderSettings(configuration))
    inbound = InboundPublications(identity: identity, configuration: configuration)
    ownLatest = OwnRetainedPublications(limit: configuration.latestLimit)
  }

  package var counters: BroadcastCounters {
    var all = ownCounters
    all.received += inbound.counters.received
    all.malformed += inbound.counters.malformed
    (all.duplicates, all.missed) = (inbound.counters.duplicates, inbound.counters.missed)
    return all
  }
  package var waitingCost: Int { inbound.waitingCost }
  package var unhandledCost: Int { inbound.unhandledCost }
  /// When to call `advance(to:)` next, such as to ask for missing publications; nil if nothing will be due.
  package var nextDeadline: Instant? { .earlier(timers.nextDeadline, order.nextDeadline) }
  /// Number of this member's next publication. Publications to totally ordered topics are numbered separately.
  package var nextNumber: UInt64 { numbers.next }
  /// Number of publications that this member is sending or relaying.
  package var inFlightCount: Int { inFlight.count }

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
    context: MessageTraceContext = MessageTraceContext(), members: [NodeID], now: Instant,
    into outbox: inout BroadcastOutbox
  ) {
    ownCounters.published += 1
    if topic.order == .total {
      publishOrdered(
        payload, message: message, to: topic, correlation: correlation, context: context, members: members, now: now,
        into: &outbox)
      return
    }
    let number = numbers.take(for: topic)
    let publication = Publication(
      key: .init(publisher: identity, number: number), message: message, correlation: correlation, topic: topic,
      name: name, context: context,
      dependencies: inbound.dependencies(in: topic), payload: payload)
    if topic.order == .latest { ownLatest.keep(publication) }
    if context[Publication.echoField] != nil { inbound.echo(publication, into: &outbox) }
    let targets = ring(of: members).map { numbers.target($0, of: number) }
    let id = inFlight.begin(InFlightBroadcast(publication, parent: nil))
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
    guard let broadcast = inFlight.own(message: message) else { return nil }
    return BroadcastProgress(
      acknowledged: broadcast.acknowledged, failed: broadcast.failed, pending: broadcast.pending)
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
    for publication in latestValues(in: inbound.subscribe(to: topics, gained: gained)) {
      inbound.echo(publication, into: &outbox)
    }
  }

  /// Stops the broadcaster. Publications on their way get no outcome.
  package mutating func stop() {
    inFlight.removeAll()
    timers.removeAll()
    order = TotalOrder(identity: identity, settings: order.settings)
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
  /// Limit of failed attempts to ask an unknown publisher for missing publications. Then the publications are given up.
  static let unknownLimit = 8
  /// Number of causal topics whose vector clocks are kept for filters. Beyond it, the oldest clock is dropped, and an
  /// answer in its topic no longer waits for what this member had received before.
  static let filteredCausalLimit = 1_024

  init(_ configuration: MessagingConfiguration) {
    fanOut = configuration.broadcastFanOut
    patience = Nanoseconds(configuration.relayPatience)
    relayLimit = configuration.outboxLimitInAll
  }
}
