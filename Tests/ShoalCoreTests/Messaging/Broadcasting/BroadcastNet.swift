import ShoalCore

/// Broadcasters that hand each other messages in memory, one at a time, in an order that the test may change.
struct BroadcastNet {
  struct Letter {
    let from: Int
    let to: Int
    let message: Message
    /// The number of the letter among those of its kind between these two, from 0.
    let position: Int
  }

  struct Received {
    let publication: Publication
    let missed: UInt64

    var number: UInt64? { publication.position?.number }
  }

  struct Settled {
    let message: UInt64
    let progress: BroadcastProgress
  }

  let ids: [NodeID]
  private let nodes: [Node]
  private var letters: [Letter] = []
  private var counts: [[Int]: Int] = [:]
  private(set) var received: [[Received]]
  private(set) var settled: [[Settled]]
  /// The positions at which members have lost their place in total order.
  private(set) var broken: [[TopicPosition]]
  private(set) var mostOrdered = 0
  private var isAlive: [Bool]
  private var gone: Set<Int> = []
  private var now = Instant(nanoseconds: 1)
  private var nextMessage: UInt64 = 2
  /// The members that each coordinator holds alive.
  private var views: [Int: [Int]] = [:]
  /// How often the clock may still advance in a run. Without this limit, a run would never end, because unanswered messages are repeated forever.
  private var patience = 0
  private(set) var mostWaiting = 0
  private var sent: [Int]
  /// The most publications that one node has sent.
  var mostSent: Int { sent.max() ?? 0 }
  /// The members that got the first publication from its publisher.
  private(set) var firstReceivers: [Int] = []
  /// Limit of publications under way from one member. Further ones are refused.
  var hasRoomFor = Int.max
  /// Whether applications finish publications at once. If not, they wait for `handleAll()`.
  var handles = true
  /// Publishers that receivers do not know as members.
  var unknown: Set<NodeID> = []
  private var unhandled: [(node: Int, cost: Int)] = []

  private final class Node {
    var broadcaster: Broadcaster
    var outbox = BroadcastOutbox()

    init(_ id: NodeID, _ configuration: MessagingConfiguration) {
      broadcaster = Broadcaster(identity: id, configuration: configuration)
      broadcaster.subscribe(to: [Topic("talk", order: .causal)], now: .zero, into: &outbox)
    }
  }

  init(
    _ count: Int, fanOut: Int = 32, reorderLimit: Int = 1 << 20, orderLimit: Int = 1 << 20, latestLimit: Int = 1 << 20
  ) {
    var configuration = MessagingConfiguration()
    configuration.broadcastFanOut = fanOut
    configuration.reorderLimit = reorderLimit
    configuration.orderLimit = orderLimit
    configuration.latestLimit = latestLimit
    ids = (0..<count).map { NodeID(high: UInt64($0) + 1, low: 7) }
    nodes = ids.map { Node($0, configuration) }
    received = ids.map { _ in [] }
    settled = ids.map { _ in [] }
    broken = ids.map { _ in [] }
    isAlive = ids.map { _ in true }
    sent = ids.map { _ in 0 }
  }

  // MARK: Acting

  mutating func subscribe(_ index: Int, to topics: Set<Topic>) {
    act(index) { broadcaster, now, outbox in broadcaster.subscribe(to: topics, now: now, into: &outbox) }
  }

  mutating func publish(_ payload: [UInt8], by publisher: Int, to topic: Topic, without: Set<Int> = []) {
    let members = ids.indices.filter { $0 != publisher && !without.contains($0) }.map { ids[$0] }
    let number = nextMessage
    nextMessage += 2
    let before = letters.count
    act(publisher) { broadcaster, now, outbox in
      broadcaster.publish(
        payload, message: number, to: topic, correlation: CorrelationID(high: 0, low: number), members: members,
        now: now, into: &outbox)
    }
    if firstReceivers.isEmpty { firstReceivers = letters[before...].map(\.to) }
  }

  /// The messages that a member sends because of `body`. They are not delivered.
  func messages(of index: Int, _ body: (inout Broadcaster, inout BroadcastOutbox) -> Void) -> [Message] {
    var outbox = BroadcastOutbox()
    body(&nodes[index].broadcaster, &outbox)
    return outbox.actions.compactMap { if case .send(let message, _, _) = $0 { message } else { nil } }
  }

  mutating func deliver(payload: [UInt8], kind: MessageKind, from: Int, to: Int) {
    let message = Message(kind, number: 1, correlation: CorrelationID(high: 0, low: 0), payload: payload)
    letters.append(Letter(from: from, to: to, message: message, position: 0))
  }

  /// Ends a process. The others do not know of it yet.
  mutating func kill(_ index: Int) { isAlive[index] = false }

  /// Tells all others that a member is gone.
  mutating func holdGone(_ index: Int) {
    gone.insert(index)
    for other in ids.indices where other != index && isAlive[other] {
      act(other) { [id = ids[index]] broadcaster, now, outbox in
        broadcaster.peerGone(id, now: now, into: &outbox)
      }
    }
    gone.remove(index)
  }

  /// Lets all others forget a member that they held gone, although it is alive.
  mutating func forget(_ index: Int) {
    for other in nodes.indices where other != index { nodes[other].broadcaster.peerForgotten(ids[index]) }
  }

  /// Tells some members that another one, which they held gone, is alive.
  mutating func holdLiving(_ index: Int, at others: [Int]) {
    for other in others {
      act(other) { [id = ids[index]] broadcaster, now, outbox in
        broadcaster.peerCame(id, isNew: true, now: now, into: &outbox)
      }
    }
  }

  /// Tells some members that another one is gone, although it is alive.
  mutating func holdGone(_ index: Int, at others: [Int]) {
    for other in others {
      act(other) { [id = ids[index]] broadcaster, now, outbox in broadcaster.peerGone(id, now: now, into: &outbox) }
    }
  }

  /// Notes the epoch of a member's own reign, or nil while the reign does not hold.
  mutating func noteTerm(_ epoch: UInt64?, at index: Int) { nodes[index].broadcaster.noteTerm(epoch) }

  /// Lets members follow a reign. Its coordinator holds exactly these members alive.
  mutating func follow(_ coordinator: Int, epoch: UInt64, by nodes: [Int]) {
    views[coordinator] = nodes
    let reign = SequencerTerm(epoch: epoch, sequencer: ids[coordinator])
    for index in nodes where isAlive[index] {
      act(index) { broadcaster, now, outbox in broadcaster.termChanged(reign, now: now, into: &outbox) }
    }
  }

  /// Withdraws a publication. Returns false if it already has a place in the order.
  mutating func withdraw(_ message: UInt64, by index: Int) -> Bool {
    var isWithdrawn = false
    act(index) { broadcaster, now, outbox in
      isWithdrawn = broadcaster.withdraw(message: message, now: now, into: &outbox)
    }
    return isWithdrawn
  }

  mutating func pass(_ span: Nanoseconds) {
    now = now + span
    for index in ids.indices where isAlive[index] {
      act(index) { broadcaster, now, outbox in broadcaster.advance(to: now, into: &outbox) }
    }
  }

  /// Delivers all messages that are under way, and those that follow from them.
  ///
  /// - Parameter passes: how often the clock may advance meanwhile, so that relays and members report.
  mutating func run(passes: Int = 40, where isDelivered: (Letter) -> Bool = { _ in true }) {
    patience = passes
    while true {
      guard let position = letters.firstIndex(where: isDelivered) else {
        guard advanceReports() else { return }
        continue
      }
      deliver(letters.remove(at: position))
    }
  }

  /// Delivers all messages, and gives members some seconds to repeat lost ones.
  mutating func settle(where isDelivered: (Letter) -> Bool = { _ in true }) {
    for _ in 0..<12 {
      run(passes: 2, where: isDelivered)
      pass(.milliseconds(300))
    }
    run(passes: 2, where: isDelivered)
  }

  /// Lets relays send their reports. The time for this does not exhaust the patience with any relay.
  private mutating func advanceReports() -> Bool {
    guard patience > 0 else { return false }
    patience -= 1
    let before = letters.count
    let soon = now + .milliseconds(150)
    guard ids.indices.contains(where: { isAlive[$0] && nodes[$0].broadcaster.nextDeadline ?? soon + 1 <= soon })
    else { return false }
    pass(.milliseconds(150))
    return letters.count > before
  }

  mutating func shuffle(seed: UInt64) {
    var random = PRNG(seed: seed)
    for position in letters.indices.reversed() { letters.swapAt(position, random.below(position + 1)) }
  }

  /// Swaps each letter with its neighbour.
  mutating func swapPairs() {
    for position in stride(from: 0, to: letters.count - 1, by: 2) { letters.swapAt(position, position + 1) }
  }

  mutating func repeatAll() { letters += letters }

  /// Loses letters together with their session. The senders are told.
  mutating func lose(where isLost: (Letter) -> Bool) {
    let lost = letters.filter(isLost)
    letters.removeAll(where: isLost)
    for letter in lost {
      act(letter.from) { [peer = ids[letter.to]] broadcaster, now, outbox in
        broadcaster.finished(letter.message.number, to: peer, .unknown, now: now, into: &outbox)
      }
    }
  }

  mutating func drop(where isDropped: (Letter) -> Bool) { letters.removeAll(where: isDropped) }

  mutating func handleAll() {
    let waiting = unhandled
    unhandled = []
    for (index, cost) in waiting {
      act(index) { broadcaster, now, outbox in broadcaster.handled(cost: cost, now: now, into: &outbox) }
    }
  }

  // MARK: Looking

  /// The first bytes of the totally ordered publications that a member has received.
  func order(at index: Int) -> [UInt8] {
    received[index].filter { $0.publication.topic.order == .total }.map { $0.publication.payload[0] }
  }

  func spreads(at index: Int) -> Int { nodes[index].broadcaster.inFlightCount }
  func malformed(at index: Int) -> UInt64 { nodes[index].broadcaster.counters.malformed }
  func unhandled(at index: Int) -> Int { nodes[index].broadcaster.unhandledCost }
  func pending(of index: Int, message: UInt64) -> [NodeID]? {
    nodes[index].broadcaster.progress(ofMessage: message)?.pending
  }

  // MARK: Carrying out

  private mutating func act(
    _ index: Int, _ body: (inout Broadcaster, Instant, inout BroadcastOutbox) -> Void
  ) {
    let node = nodes[index]
    body(&node.broadcaster, now, &node.outbox)
    mostWaiting = max(mostWaiting, node.broadcaster.waitingCost)
    mostOrdered = max(mostOrdered, node.broadcaster.orderCost)
    while !node.outbox.isEmpty {
      let (actions, events) = node.outbox.takeAll()
      for action in actions {
        switch action {
        case .send(let message, let peer, _): post(message, from: index, to: peer)
        case .askForMembers:
          let view = (views[index] ?? Array(ids.indices)).filter { $0 != index && isAlive[$0] }
          node.broadcaster.membersKnown(view.map { ids[$0] }, now: now, into: &node.outbox)
        case .consumed: break
        }
      }
      for event in events { note(event, at: index) }
    }
  }

  private mutating func post(_ message: Message, from index: Int, to peer: NodeID) {
    guard let to = ids.firstIndex(of: peer) else { return }
    guard !gone.contains(to) else {
      let node = nodes[index]
      node.broadcaster.refused(message.number, to: peer, .notMember, now: now, into: &node.outbox)
      return
    }
    let underWay = letters.count { $0.from == index && $0.message.kind == .publication }
    guard message.kind != .publication || underWay < hasRoomFor else {
      let node = nodes[index]
      node.broadcaster.refused(message.number, to: peer, .full, now: now, into: &node.outbox)
      return
    }
    if message.kind == .publication { sent[index] += 1 }
    let position = counts[[index, to, Int(message.kind.rawValue)], default: 0]
    counts[[index, to, Int(message.kind.rawValue)]] = position + 1
    letters.append(Letter(from: index, to: to, message: message, position: position))
  }

  private mutating func deliver(_ letter: Letter) {
    guard isAlive[letter.to] else { return }
    let origin = MessengerEvent.Origin(peer: ids[letter.from], generation: 0, lane: .broadcasts)
    act(letter.to) { [unknown] broadcaster, now, outbox in
      broadcaster.received(letter.message, from: origin, isMember: { !unknown.contains($0) }, now: now, into: &outbox)
    }
    guard isAlive[letter.from] else { return }
    act(letter.from) { [peer = ids[letter.to]] broadcaster, now, outbox in
      broadcaster.finished(letter.message.number, to: peer, .delivered, now: now, into: &outbox)
    }
  }

  private mutating func note(_ event: PubSubEvent, at index: Int) {
    switch event {
    case .received(let publication, let missed, let cost, let origin):
      received[index].append(Received(publication: publication, missed: missed))
      guard origin == nil else { return }
      unhandled.append((index, cost))
      if handles { handleAll() }
    case .settled(let message, _, let progress):
      settled[index].append(Settled(message: message, progress: progress))
    case .gap, .lateStart: break
    case .orderBroken(let position): broken[index].append(position)
    }
  }
}
