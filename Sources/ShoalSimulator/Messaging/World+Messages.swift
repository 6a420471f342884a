import ShoalCore

/// Sends messages between simulated nodes, and passes what arrives to the user's code and to the checkers.
extension World {
  /// Sends bytes from the node called `name` to the living member that it knows as `other`. There, `onMessage` gets
  /// them.
  ///
  /// - Returns: false when the node does not run, knows no such member, or has no room for more.
  @discardableResult
  public func send(_ payload: [UInt8], from name: String, to other: String, inBulk: Bool = false) -> Bool {
    guard let (node, peer) = pair(name, other) else { return false }
    return send(payload, from: node, to: peer, lane: inBulk ? .bulk : .messages)
  }

  /// Sends a request from one node to another, where `onMessage` answers it.
  ///
  /// - Parameters:
  ///   - timeout: how long the requesting node waits.
  ///   - then: gets the answer between two steps of the world; nil when none came in time.
  public func request(
    _ payload: [UInt8], from name: String, to other: String, timeout: Duration = .seconds(5),
    then: @escaping (World, [UInt8]?) -> Void
  ) {
    guard let (node, peer) = pair(name, other) else {
      after(.zero) { then($0, nil) }
      return
    }
    let message = node.draft(.request, payload)
    let key = SimulatedPendingRequest.Key(asker: node.id, number: message.number)
    awaited[key] = SimulatedPendingRequest(then: then)
    after(timeout) { world in world.awaited.removeValue(forKey: key)?.then(world, nil) }
    _ = send(message, from: node, to: peer, lane: .messages)
  }

  /// Calls `body` with a node's component of this type, and carries out what the component asks for.
  ///
  /// - Returns: what `body` returns; nil when the node does not run, or `components` had none of this type when it was
  ///   started.
  @discardableResult
  public func withComponent<Kind: Component, Result>(
    _ type: Kind.Type, at name: String, _ body: (inout Kind, inout ComponentContext) -> Result
  ) -> Result? {
    guard let node = machineByName[name].flatMap({ process(on: $0) }), node.state == .running else { return nil }
    var result: Result?
    act(node) { core, now, _ in result = core.withComponent(type, now: now, body) }
    return result
  }

  private func pair(_ name: String, _ other: String) -> (SimulatedNode, NodeID)? {
    guard let node = machineByName[name].flatMap({ process(on: $0) }), node.state == .running,
      let peer = node.engine.livingMember(named: other)?.id, peer != node.id
    else { return nil }
    return (node, peer)
  }

  func send(_ payload: [UInt8], from node: SimulatedNode, to peer: NodeID, lane: MessageLane) -> Bool {
    send(node.draft(.send, payload), from: node, to: peer, lane: lane)
  }

  private func send(_ message: Message, from node: SimulatedNode, to peer: NodeID, lane: MessageLane) -> Bool {
    var isAccepted = true
    act(node) { core, now, outbox in
      core.perform(
        .send(message, to: peer, lane: lane, isPressing: message.number % 4 == 0), now: now, into: &outbox)
      if case .refused = outbox.messages.last { isAccepted = false }
      guard isAccepted else { return }
      faults.messagesSent += 1
      if checks == .all { messageChecker.sent(message, from: node.id, to: peer, lane: lane) }
    }
    return isAccepted
  }

  // MARK: What nodes report about messages

  /// Passes on what a node reports about messages and publications, and checks it.
  func carryOutMessages(of node: SimulatedNode) {
    takeMessages(of: node)
    if checks == .all { report(messageChecker.stepEnded(at: node.id), at: node) }
  }

  private func takeMessages(of node: SimulatedNode) {
    guard !outbox.messages.isEmpty || !outbox.publications.isEmpty || !outbox.events.isEmpty else { return }
    if checks == .all {
      for member in outbox.events.compactMap(\.goneMember) {
        messageChecker.heldGone(member.id, at: node.id)
        broadcastChecker.heldGone(member.id, at: node.id)
      }
    }
    for event in outbox.publications { take(event, at: node) }
    for event in outbox.messages { take(event, at: node) }
  }

  /// Stops the messaging of a node. For each message that still waits there, the node reports what became of it.
  func stopMessages(of node: SimulatedNode) {
    node.core.stop(now: node.now(at: clock), into: &outbox)
    // A session that never began has no end to report, so `stepEnded` is not called here.
    takeMessages(of: node)
    outbox.removeAll()
  }

  private func take(_ event: MessengerEvent, at node: SimulatedNode) {
    switch event {
    case .received(let batch, let origin) where batch.isBatch:
      for message in batch.unpacked { take(.received(message, from: origin), at: node) }
    case .received(let message, let origin):
      faults.messagesReceived += 1
      trace.add(UInt64(node.index))
      trace.add(origin.peer)
      trace.add(message.number)
      node.core.perform(
        .consumed(cost: ChunkLimits.cost(of: message.payload.count), from: origin), now: node.now(at: clock),
        into: &outbox)
      if checks == .all { report(messageChecker.received(message, from: origin, at: node.id), at: node) }
      if onMessage != nil || message.kind == .reply {
        unhandled.append(SimulatedArrivedMessage(message: message, sender: origin.peer, receiver: node.index))
      }
    case .finished(let number, _, let peer, let outcome):
      switch outcome {
      case .delivered: faults.messagesDelivered += 1
      case .notDelivered: faults.messagesNotDelivered += 1
      case .unknown: faults.messagesUnknown += 1
      }
      if checks == .all { report(messageChecker.finished(number, from: node.id, to: peer, outcome), at: node) }
    case .broken(let peer, let generation, _):
      faults.sessionsBroken += 1
      if checks == .all { report(messageChecker.broken(peer, generation: generation, at: node.id), at: node) }
    case .closed(_, let fault): faults.channelsCrossed += fault == .duplicate ? 1 : 0
    case .refused, .clientCame, .clientGone, .silent, .silenceEnded: break
    }
  }

  /// Hands a message to the user's code, and sends its answer back.
  func handle(_ arrived: SimulatedArrivedMessage) {
    let node = nodes[Int(arrived.receiver)]
    let message = arrived.message
    if message.kind == .reply {
      let key = SimulatedPendingRequest.Key(asker: node.id, number: message.request)
      awaited.removeValue(forKey: key)?.then(self, message.payload)
      return
    }
    let sender = nodeByID[arrived.sender].map { nodes[Int($0)].name } ?? arrived.sender.short
    let answer = onMessage?(
      self,
      NodeMessage(
        time: now, sender: sender, receiver: node.name, payload: message.payload, isRequest: message.kind == .request))
    guard message.kind == .request, let answer, node.state == .running else { return }
    _ = send(node.draft(.reply, request: message.number, answer), from: node, to: arrived.sender, lane: .replies)
  }

  private func report(_ sentence: String?, at node: SimulatedNode) {
    guard let sentence else { return }
    safety.report(InvariantViolation(invariant: .messagesArrive, sentence: sentence), at: node, about: nil, now: clock)
  }

  /// Returns what is wrong with messages and publications when the world has come to rest.
  func checkMessages(areAllHealed: Bool) -> [Violation] {
    let running = Set(nodes.filter(\.isAdmitted).map(\.id))
    func violation(_ invariant: Invariant, _ node: NodeID, _ sentence: String) -> Violation {
      let name = nodeByID[node].map { nodes[Int($0)].name } ?? node.short
      return Violation(invariant: invariant, time: now, observer: name, subject: nil, finding: sentence)
    }
    let messages = messageChecker.close(awaitingOutcomesOf: areAllHealed ? running : [])
    let publications = broadcastChecker.close(running: areAllHealed ? running : [])
    // Without a coordinator, totally ordered publications wait forever, so they are not checked. Real publishers have
    // deadlines.
    let orders = orderChecker.close(running: areAllHealed && !coordinatorsNow.isEmpty ? running : [])
    return messages.map { violation(.messagesArrive, $0.sender, $0.sentence) }
      + publications.map { violation(.publicationsArrive, $0.node, $0.sentence) }
      + orders.map { violation(.totalOrder, $0.node, $0.sentence) }
  }
}

/// A message as the user's code gets it in a simulated node.
public struct NodeMessage: Sendable, Hashable {
  /// When the node got the message, as virtual time since the simulated world began.
  public let time: Duration
  /// The name of the node that has sent the message.
  public let sender: String
  /// The name of the node that has received the message.
  public let receiver: String
  /// The bytes that were sent.
  public let payload: [UInt8]
  /// Whether the sender waits for an answer.
  public let isRequest: Bool
}

/// A message that has reached its node and waits for the user's code.
struct SimulatedArrivedMessage {
  let message: Message
  let sender: NodeID
  let receiver: Int32
}

/// A request whose answer has not come yet.
struct SimulatedPendingRequest {
  struct Key: Hashable {
    let asker: NodeID
    let number: UInt64
  }

  let then: (World, [UInt8]?) -> Void
}
