import ShoalCore

/// A few messengers in virtual time, over connections that are made and cut in memory. Everything follows from one seed.
///
/// It replaces engine, driver and network. Messengers are told which members are alive, and all connections count as authenticated.
final class MessagingWorld {
  let configuration: MessagingConfiguration
  var random: PRNG
  private(set) var clock = Instant(nanoseconds: 1)
  private(set) var nodes: [MessagingNode] = []
  var ledger = MessagingLedger()
  /// Connections that were closed because both sides had dialled.
  private(set) var crossedDials = 0
  /// Pairs of members between which nothing travels, with the index of the dialler or sender first.
  private var isCut: Set<[Int]> = []
  private var links: [MessagingLink] = []
  private var linkOf: [StreamID: Int] = [:]
  private var actions = ActionQueue()
  private var nextStream: UInt64 = 1
  /// The longest time that a message, or half of a handshake, is under way.
  var slowest = Nanoseconds.milliseconds(3)
  /// Whether applications read their messages. If not, the messages wait for `readAgain()`.
  var applicationsRead = true

  init(seed: UInt64, nodes count: Int, configuration: MessagingConfiguration = .init()) {
    self.configuration = configuration
    random = PRNG(seed: seed)
    for _ in 0..<count { start() }
  }

  // MARK: Time

  func after(_ span: Nanoseconds, _ action: @escaping () -> Void) { actions.add(action, at: clock + span) }

  func run(for span: Nanoseconds) {
    let end = clock + span
    while let (instant, action) = actions.popFirst(by: end) {
      clock = instant
      action()
    }
    clock = end
  }

  private func trip() -> Nanoseconds { 10_000 + random.jitter(slowest) }

  // MARK: Processes

  @discardableResult
  func start(asClient isClient: Bool = false, configuration own: MessagingConfiguration? = nil) -> MessagingNode {
    let id = NodeID(drawnFrom: &random)
    let node = MessagingNode(
      index: nodes.count, id: id, configuration: own ?? configuration, seed: random.next(), isClient: isClient)
    for other in nodes where other.isAlive {
      node.living.insert(other.id)
      other.living.insert(id)
    }
    nodes.append(node)
    return node
  }

  /// Ends a process. Each of the others learns of it at a time of its own, within 3 seconds.
  func kill(_ node: MessagingNode) {
    node.isAlive = false
    ledger.processEnded(node.id)
    for link in links where link.isOpen && link.includes(node.index) { breakLink(link) }
    for other in nodes where other.isAlive {
      after(random.jitter(.seconds(3))) { self.holdGone(node, at: other) }
    }
  }

  func holdGone(_ subject: MessagingNode, at observer: MessagingNode) {
    guard observer.isAlive, observer.living.remove(subject.id) != nil else { return }
    ledger.heldGone(subject.id, at: observer.id)
    act(observer) { messenger, now, outbox in messenger.peerGone(subject.id, now: now, into: &outbox) }
  }

  /// Tells a member that another one has left, which still runs for now.
  func bidFarewell(_ subject: MessagingNode, at observer: MessagingNode) {
    observer.living.remove(subject.id)
    ledger.heldGone(subject.id, at: observer.id)
    act(observer) { messenger, now, outbox in messenger.peerLeft(subject.id, now: now, into: &outbox) }
  }

  func holdLiving(_ subject: MessagingNode, at observer: MessagingNode) {
    guard observer.isAlive, subject.isAlive, observer.living.insert(subject.id).inserted else { return }
    act(observer) { messenger, now, _ in messenger.peerReturned(subject.id, now: now) }
  }

  // MARK: Messages

  /// Sends one message. Returns the refusal, or nil if the message was accepted.
  @discardableResult
  func send(
    from sender: MessagingNode, to receiver: MessagingNode, bytes: Int, lane: MessageLane = .messages,
    isPressing: Bool = false
  ) -> SendRefusal? {
    let message = sender.draft(bytes: bytes, random: &random)
    var refusal: SendRefusal?
    act(sender) { messenger, _, _ in
      do throws(SendRefusal) {
        guard sender.living.contains(receiver.id) else { throw .notMember }
        try messenger.send(message, to: receiver.id, lane: lane, isPressing: isPressing)
        ledger.sent(message, from: sender.id, to: receiver.id, lane: lane)
      } catch { refusal = error }
    }
    return refusal
  }

  /// Sends one-way messages of these sizes as one batch. Returns the refusal, or nil if the batch was accepted.
  @discardableResult
  func send(from sender: MessagingNode, to receiver: MessagingNode, batch sizes: [Int], name: String = "")
    -> SendRefusal?
  {
    var packer = MessagePacker()
    packer.follow(Message(.send, number: 0, correlation: CorrelationID(high: 0, low: 0), name: name, payload: []))
    let messages = sizes.map { sender.draft(bytes: $0, random: &random) }.map {
      Message(.send, number: $0.number, correlation: $0.correlation, name: name, payload: $0.payload)
    }
    for message in messages { packer.append(message.payload, number: message.number, correlation: message.correlation) }
    guard let batch = packer.take() else { return nil }
    var refusal: SendRefusal?
    act(sender) { messenger, _, _ in
      do throws(SendRefusal) {
        try messenger.send(batch, to: receiver.id, lane: .messages)
        for message in messages { ledger.sent(message, from: sender.id, to: receiver.id, lane: .messages) }
        sender.batches[batch.number] = (batch.cost, messages.map(\.number))
      } catch { refusal = error }
    }
    return refusal
  }

  /// Makes one call into a messenger and carries out what it wants.
  func act(_ node: MessagingNode, _ body: (inout Messenger, Instant, inout Outbox) -> Void) {
    guard node.isAlive else { return }
    body(&node.messenger, clock, &node.outbox)
    node.messenger.flush(now: clock, into: &node.outbox)
    carryOut(node)
  }

  private func carryOut(_ node: MessagingNode) {
    let events = node.outbox.messages
    var written: Set<StreamID> = []
    for peer in node.outbox.dials { dial(peer, by: node) }
    node.outbox.dials = []
    for action in node.outbox.streamActions {
      switch action {
      case .write(let stream, let range):
        written.insert(stream)
        let frame = node.outbox.withBytes(range) { span in unsafe span.withUnsafeBytes { unsafe Array($0) } }
        write(frame, on: stream, by: node)
      case .close(let stream): close(stream, by: node)
      case .dial, .resolve: break
      }
    }
    node.outbox.removeAll()
    for event in events { handle(event, at: node) }
    ledger.stepEnded(at: node.id)
    for stream in written.sorted(by: { $0.raw < $1.raw }) {
      after(random.jitter(100_000)) { [self] in
        act(node) { messenger, _, _ in messenger.writable(stream, true) }
      }
    }
    scheduleWake(node)
  }

  private func handle(_ event: MessengerEvent, at node: MessagingNode) {
    switch event {
    case .received(let batch, let origin) where batch.isBatch:
      node.batchesReceived += 1
      for message in batch.unpacked { handle(.received(message, from: origin), at: node) }
    case .received(let message, let origin):
      node.held += message.payload.count
      node.mostHeld = max(node.mostHeld, node.held)
      ledger.received(message, from: origin, at: node.id)
      consume(message.payload.count, from: origin, at: node)
    case .finished(let number, let cost, let peer, let outcome):
      let numbers = node.batches[number].flatMap { $0.cost == cost ? $0.numbers : nil } ?? [number]
      for number in numbers { ledger.finished(number, from: node.id, to: peer, outcome) }
    case .broken(let peer, let generation, _): ledger.broken(peer, generation: generation, at: node.id)
    case .closed(_, let fault): crossedDials += fault == .duplicate ? 1 : 0
    case .refused: node.refusals += 1
    case .clientCame: break
    case .clientGone(let peer):
      node.clientsGone += 1
      node.living.remove(peer)
    case .silent(let peer): node.silent.insert(peer)
    case .silenceEnded(let peer): node.silent.remove(peer)
    }
  }

  private func consume(_ bytes: Int, from origin: MessengerEvent.Origin, at node: MessagingNode) {
    guard applicationsRead else {
      node.untaken.append((bytes, origin))
      return
    }
    after(random.jitter(.milliseconds(2))) { [self] in
      node.held -= bytes
      act(node) { messenger, _, _ in messenger.consumed(cost: ChunkLimits.cost(of: bytes), from: origin) }
    }
  }

  /// Lets applications read again, beginning with the messages that wait.
  func readAgain() {
    applicationsRead = true
    for node in nodes {
      for (bytes, origin) in node.untaken { consume(bytes, from: origin, at: node) }
      node.untaken.removeAll()
    }
  }

  private func scheduleWake(_ node: MessagingNode) {
    guard let deadline = node.messenger.nextDeadline else { return }
    if let scheduled = node.wakeAt, scheduled <= deadline { return }
    node.wakeAt = deadline
    let instant = max(deadline, clock)
    actions.add(
      { [self] in
        guard node.wakeAt == deadline else { return }
        node.wakeAt = nil
        act(node) { messenger, now, outbox in messenger.advance(to: now, into: &outbox) }
      }, at: instant)
  }

  // MARK: Connections

  private func dial(_ peer: NodeID, by node: MessagingNode) {
    let stream = drawStream()
    guard let target = nodes.first(where: { $0.id == peer }) else { return }
    let link = MessagingLink(
      index: links.count, dialler: node.index, dialStream: stream, acceptor: target.index, acceptStream: drawStream())
    links.append(link)
    linkOf[stream] = link.index
    linkOf[link.acceptStream] = link.index
    let isBlocked = isCut.contains([node.index, target.index]) || isCut.contains([target.index, node.index])
    // A blocked dial fails only after a while.
    after(isBlocked ? .milliseconds(500) + random.jitter(.seconds(3)) : trip() + trip()) { [self] in
      guard !isBlocked, target.isAlive, node.living.contains(peer) else {
        link.isOpen = false
        act(node) { messenger, now, outbox in messenger.dialFailed(peer, now: now, into: &outbox) }
        return
      }
      act(node) { messenger, now, outbox in messenger.opened(stream, peer: peer, now: now, into: &outbox) }
    }
  }

  private func drawStream() -> StreamID {
    defer { nextStream += 1 }
    return StreamID(nextStream)
  }

  private func link(_ stream: StreamID) -> MessagingLink? { linkOf[stream].map { links[$0] } }

  private func write(_ frame: [UInt8], on stream: StreamID, by node: MessagingNode) {
    guard let link = link(stream), link.isOpen else { return }
    let isToDialler = stream == link.acceptStream
    deliver(.frame(frame), on: link, isToDialler: isToDialler)
  }

  private func close(_ stream: StreamID, by node: MessagingNode) {
    guard let link = link(stream) else { return }
    let isByDialler = stream == link.dialStream
    if isByDialler { link.diallerHears = false } else { link.acceptorHears = false }
    if link.isOpen { deliver(.end, on: link, isToDialler: !isByDialler) }
  }

  /// Sends a segment, which arrives after all earlier ones in its direction.
  private func deliver(_ segment: MessagingLink.Segment, on link: MessagingLink, isToDialler: Bool) {
    let arrival = max(link.lastArrival(isToDialler: isToDialler) + 1, clock + trip())
    link.setLastArrival(arrival, isToDialler: isToDialler)
    actions.add({ [self] in arrive(segment, on: link, isToDialler: isToDialler) }, at: arrival)
  }

  private func arrive(_ segment: MessagingLink.Segment, on link: MessagingLink, isToDialler: Bool) {
    guard link.isOpen, isToDialler ? link.diallerHears : link.acceptorHears else { return }
    let sender = isToDialler ? link.acceptor : link.dialler
    let receiver = isToDialler ? link.dialler : link.acceptor
    // The connection is half open now: it carries nothing, and neither side is told.
    if isCut.contains([sender, receiver]) { link.isSwallowing = true }
    guard !link.isSwallowing else { return }
    let node = nodes[receiver]
    let stream = isToDialler ? link.dialStream : link.acceptStream
    switch segment {
    case .end: ended(link, isDialler: isToDialler)
    case .frame(let frame):
      guard !isToDialler, !link.isAccepted else {
        act(node) { messenger, now, outbox in
          messenger.received(frame.rawSpan, on: stream, now: now, into: &outbox)
        }
        return
      }
      link.isAccepted = true
      let peer = nodes[link.dialler].id
      let isClient = nodes[link.dialler].isClient
      // In a real member, the engine admits clients. Other connections come from members only.
      if isClient { node.living.insert(peer) }
      guard node.living.contains(peer) else {
        close(stream, by: node)
        return
      }
      act(node) { messenger, now, outbox in
        messenger.accepted(
          stream, peer: peer, hello: frame.rawSpan, isClient: isClient, now: now, into: &outbox)
      }
    }
  }

  private func ended(_ link: MessagingLink, isDialler: Bool) {
    guard isDialler ? link.diallerHears : link.acceptorHears else { return }
    if isDialler { link.diallerHears = false } else { link.acceptorHears = false }
    let node = nodes[isDialler ? link.dialler : link.acceptor]
    let stream = isDialler ? link.dialStream : link.acceptStream
    act(node) { messenger, now, outbox in messenger.closed(stream, now: now, into: &outbox) }
  }

  // MARK: Faults

  var openLinks: [MessagingLink] { links.filter { $0.isOpen && ($0.diallerHears || $0.acceptorHears) } }

  /// A connection breaks: what is on its way is lost, and each side hears of it after a while.
  func breakLink(_ link: MessagingLink) {
    link.isSwallowing = true
    for isDialler in [true, false] {
      after(random.jitter(.milliseconds(50))) { [self] in
        ended(link, isDialler: isDialler)
        if !link.diallerHears, !link.acceptorHears { link.isOpen = false }
      }
    }
  }

  /// Breaks a connection without telling either side. Only silence shows it.
  func swallow(_ link: MessagingLink) {
    link.isSwallowing = true
  }

  /// Cuts the link between two members for a while, in one direction or both.
  func split(_ first: MessagingNode, _ second: MessagingNode, bothWays: Bool, for span: Nanoseconds) {
    let ways = bothWays ? [[first.index, second.index], [second.index, first.index]] : [[first.index, second.index]]
    for way in ways { isCut.insert(way) }
    after(span) { [self] in for way in ways { isCut.remove(way) } }
  }

  func falselyBury(_ subject: MessagingNode, at observer: MessagingNode, for span: Nanoseconds) {
    guard observer.living.contains(subject.id) else { return }
    holdGone(subject, at: observer)
    after(span) { [self] in holdLiving(subject, at: observer) }
  }

  /// Hands a messenger a frame on the connection that it has, as if the peer had sent it.
  func inject(_ frame: [UInt8], into node: MessagingNode) {
    guard let link = openLinks.last(where: { $0.includes(node.index) && $0.isAccepted }) else { return }
    let stream = link.dialler == node.index ? link.dialStream : link.acceptStream
    act(node) { messenger, now, outbox in messenger.received(frame.rawSpan, on: stream, now: now, into: &outbox) }
  }
}

/// A process with its messenger.
final class MessagingNode {
  let index: Int
  let id: NodeID
  let isClient: Bool
  /// Number of clients that this member was told are gone.
  var clientsGone = 0
  /// Number of this member's messages that their receivers have dropped.
  var refusals = 0
  var messenger: Messenger
  var outbox = Outbox()
  var isAlive = true
  /// The members that this one holds alive.
  var living: Set<NodeID> = []
  /// The peers that do not answer this member.
  var silent: Set<NodeID> = []
  var wakeAt: Instant?
  /// Bytes that the application has received and not finished.
  var held = 0
  var mostHeld = 0
  var untaken: [(Int, MessengerEvent.Origin)] = []
  private var nextNumber: UInt64 = 1

  init(index: Int, id: NodeID, configuration: MessagingConfiguration, seed: UInt64, isClient: Bool) {
    self.index = index
    self.id = id
    self.isClient = isClient
    messenger = Messenger(identity: id, configuration: configuration, randomSeed: seed, isClient: isClient)
  }

  /// The kind of this member's messages, or nil for random kinds.
  var kind: MessageKind?

  func isSilent(_ other: MessagingNode) -> Bool { silent.contains(other.id) }

  /// A message with random bytes.
  /// The batches that this node has sent, by the numbers of their first messages.
  var batches: [UInt64: (cost: Int, numbers: [UInt64])] = [:]
  var batchesReceived = 0

  func draft(bytes: Int, random: inout PRNG) -> Message {
    defer { nextNumber += 1 }
    var payload: [UInt8] = []
    payload.reserveCapacity(bytes)
    while payload.count + 8 <= bytes { payload.write(random.next()) }
    while payload.count < bytes { payload.write(UInt8(truncatingIfNeeded: random.next())) }
    let drawn = MessageKind.allCases[random.below(MessageKind.allCases.count)]
    let kind = kind ?? drawn
    return Message(
      kind, number: nextNumber, correlation: CorrelationID(high: random.next(), low: random.next()),
      request: kind == .send || kind == .request || kind.isForComponents ? 0 : random.next() >> 20,
      timeoutMilliseconds: kind == .request ? UInt32(random.below(10_000)) : 0,
      name: kind == .send || kind == .request ? ["", "a", "a.long.name.Type"][random.below(3)] : "", payload: payload)
  }
}

/// One connection between two processes.
final class MessagingLink {
  enum Segment {
    case frame([UInt8])
    case end
  }

  let index: Int
  let dialler: Int
  let dialStream: StreamID
  let acceptor: Int
  let acceptStream: StreamID
  var isOpen = true
  /// Whether each side still holds it.
  var diallerHears = true
  var acceptorHears = true
  /// Whether the first frame has reached the acceptor.
  var isAccepted = false
  var isSwallowing = false
  private var lastToDialler = Instant.zero
  private var lastToAcceptor = Instant.zero

  init(index: Int, dialler: Int, dialStream: StreamID, acceptor: Int, acceptStream: StreamID) {
    self.index = index
    self.dialler = dialler
    self.dialStream = dialStream
    self.acceptor = acceptor
    self.acceptStream = acceptStream
  }

  func includes(_ node: Int) -> Bool { dialler == node || acceptor == node }

  func lastArrival(isToDialler: Bool) -> Instant { isToDialler ? lastToDialler : lastToAcceptor }

  func setLastArrival(_ instant: Instant, isToDialler: Bool) {
    if isToDialler { lastToDialler = instant } else { lastToAcceptor = instant }
  }
}

/// Future actions, the earliest first. Actions of the same instant run in the order in which they were added.
private struct ActionQueue {
  private var entries: [(instant: Instant, order: UInt64, action: () -> Void)] = []
  private var nextOrder: UInt64 = 0

  mutating func add(_ action: @escaping () -> Void, at instant: Instant) {
    entries.append((instant, nextOrder, action))
    nextOrder += 1
    var child = entries.count - 1
    while child > 0, precedes(child, (child - 1) / 2) {
      entries.swapAt(child, (child - 1) / 2)
      child = (child - 1) / 2
    }
  }

  mutating func popFirst(by limit: Instant) -> (Instant, () -> Void)? {
    guard let first = entries.first, first.instant <= limit else { return nil }
    entries.swapAt(0, entries.count - 1)
    entries.removeLast()
    var parent = 0
    while true {
      var least = parent
      for child in [2 * parent + 1, 2 * parent + 2] where child < entries.count && precedes(child, least) {
        least = child
      }
      guard least != parent else { return (first.instant, first.action) }
      entries.swapAt(parent, least)
      parent = least
    }
  }

  private func precedes(_ left: Int, _ right: Int) -> Bool {
    (entries[left].instant, entries[left].order) < (entries[right].instant, entries[right].order)
  }
}
