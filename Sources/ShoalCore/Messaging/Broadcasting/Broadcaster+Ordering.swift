/// Total order within the broadcaster: sends the messages of `TotalOrder`, and delivers ordered publications.
extension Broadcaster {
  /// Notes which coordinator numbers the totally ordered publications from now on; nil for none.
  package mutating func termChanged(_ reign: SequencerTerm?, now: Instant, into outbox: inout BroadcastOutbox) {
    order.follow(reign, now: now)
    carryOutOrder(now: now, into: &outbox)
  }

  /// Takes the answer to `askForMembers`: the other living members of this member's view.
  package mutating func membersKnown(_ members: [NodeID], now: Instant, into outbox: inout BroadcastOutbox) {
    order.membersKnown(members, now: now)
    carryOutOrder(now: now, into: &outbox)
  }

  /// Handles an event of the engine: members that come and go, and changes of the coordinator.
  package mutating func follow(_ event: EngineEvent, now: Instant, into outbox: inout BroadcastOutbox) {
    switch event {
    case .joined(let member): peerCame(member.id, isNew: true, now: now, into: &outbox)
    case .recovered(let member): peerCame(member.id, now: now, into: &outbox)
    case .died(let member), .left(let member): peerGone(member.id, now: now, into: &outbox)
    case .reaped(let member): peerForgotten(member.id)
    case .coordinatorChanged(let reign):
      termChanged(reign.map { SequencerTerm(epoch: $0.epoch, sequencer: $0.coordinator) }, now: now, into: &outbox)
    case .updated, .metadataChanged, .suspected, .admitted, .joinFailed, .isolated, .isolationEnded, .stopped: break
    }
  }

  /// Handles a member that has joined or come back.
  ///
  /// - Parameter isNew: whether the member is seen for the first time. Default false.
  package mutating func peerCame(
    _ peer: NodeID, isNew: Bool = false, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    inbound.remember(peer)
    takeParked(of: peer, now: now, into: &outbox)
    // A member that was only suspected has missed no publications, so the latest ones need not be repeated.
    let wasAbsent = numbers.isAbsent(peer)
    if numbers.came(peer) { answer(peer, into: &outbox) }
    if wasAbsent || isNew { sendLatest(ownLatest.kept.values, to: peer, into: &outbox) }
    order.memberCame(peer, now: now)
    carryOutOrder(now: now, into: &outbox)
  }

  /// Cancels a totally ordered publication that no task waits for any more. Returns false if a sequencer may have it
  /// already.
  package mutating func withdraw(message: UInt64, now: Instant, into outbox: inout BroadcastOutbox) -> Bool {
    let isWithdrawn = order.withdraw(message: message)
    carryOutOrder(now: now, into: &outbox)
    return isWithdrawn
  }

  /// Whether this member, as coordinator, numbers the publications of totally ordered topics.
  package var isSequencing: Bool { order.sequencer != nil }

  /// Notes this member's epoch as coordinator; nil while its lease does not hold, so that publications wait. While
  /// `isSequencing`, call this before every other call.
  package mutating func noteTerm(_ epoch: UInt64?) { order.mayGivePlaces = epoch == order.sequencer?.reign.epoch }

  /// False after a change of coordinator, until this member continues in the total order under the new one. Always true
  /// for members that never took part.
  package var isInPlace: Bool { order.isInPlace }

  /// Bytes of totally ordered publications that this member keeps.
  package var orderCost: Int { order.cost }

  mutating func publishOrdered(
    _ payload: [UInt8], message: UInt64, to topic: Topic, correlation: CorrelationID, context: MessageTraceContext,
    members: [NodeID], now: Instant, into outbox: inout BroadcastOutbox
  ) {
    let isTaken = order.publish(
      payload, message: message, to: topic, correlation: correlation, context: context, members: members, now: now)
    if !isTaken {
      outbox.events.append(
        .settled(
          message: message, payloadBytes: payload.count,
          BroadcastProgress(failed: members.map { ($0, .refused(.full)) })))
    }
    carryOutOrder(now: now, into: &outbox)
  }

  mutating func takeOrder(
    _ message: Message, from peer: NodeID, now: Instant, into outbox: inout BroadcastOutbox
  ) throws(WireError) {
    let (epoch, read) = try TotalOrderMessage.read(message)
    order.received(read, epoch: epoch, from: peer, now: now)
    carryOutOrder(now: now, into: &outbox)
  }

  /// Handles a publication that the sequencer has numbered.
  mutating func take(
    _ publication: Publication, _ stamp: TotalOrderStamp, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    let entry = TotalOrderPublication(
      number: stamp.number, publisher: stamp.publisher, publisherNumber: stamp.publisherNumber,
      message: publication.message, correlation: publication.correlation, topicName: publication.topic.name,
      context: publication.context, payload: publication.payload)
    order.arrived(
      entry, reign: SequencerTerm(epoch: stamp.epoch, sequencer: publication.key.publisher), stable: stamp.stable,
      now: now)
    carryOutOrder(now: now, into: &outbox)
  }

  mutating func orderNotTaken(by peer: NodeID, now: Instant, into outbox: inout BroadcastOutbox) {
    order.notTaken(by: peer, now: now)
    carryOutOrder(now: now, into: &outbox)
  }

  // MARK: Carrying out the actions of `TotalOrder`

  /// Carries out the actions of `TotalOrder`, and delivers ordered publications as fast as the application handles
  /// them.
  mutating func carryOutOrder(now: Instant, into outbox: inout BroadcastOutbox) {
    repeat {
      while inbound.hasRoom, let (entry, reign) = order.takeNext() {
        handOver(entry, under: reign, into: &outbox)
      }
      let effects = order.takeEffects()
      guard !effects.isEmpty else { return }
      for effect in effects { carryOut(effect, now: now, into: &outbox) }
    } while true
  }

  private mutating func carryOut(_ effect: TotalOrderAction, now: Instant, into outbox: inout BroadcastOutbox) {
    switch effect {
    case .tell(let message, let epoch, let peer) where peer == identity:
      order.received(message, epoch: epoch, from: identity, now: now)
    case .tell(let message, let epoch, let peer):
      guard message.isBulky || orderWindow.hasRoom(at: peer) else { return }
      let number = takeMessageNumber()
      if !message.isBulky { orderWindow.sent(number, to: peer) }
      outbox.actions.append(
        .send(
          Message(
            .order, number: number, correlation: CorrelationID(high: 0, low: number),
            payload: message.payload(epoch: epoch)), to: peer, lane: message.isBulky ? .broadcasts : .replies))
    case .spread(let entry, let epoch, let stable, let members):
      spread(entry, epoch: epoch, stable: stable, to: members, now: now, into: &outbox)
    case .askForMembers: outbox.actions.append(.askForMembers)
    case .broken(let epoch, let number):
      ownCounters.ordersBroken += 1
      outbox.events.append(.orderBroken(TopicPosition(epoch: epoch, number: number)))
    case .settled(let settled):
      outbox.events.append(
        .settled(message: settled.message, payloadBytes: settled.payloadBytes, settled.progress))
    }
  }

  private mutating func spread(
    _ entry: TotalOrderPublication, epoch: UInt64, stable: UInt64, to members: [NodeID], now: Instant,
    into outbox: inout BroadcastOutbox
  ) {
    ownCounters.ordered += 1
    let number = numbers.takeOrdered()
    let publication = Publication(
      key: .init(publisher: identity, number: number), message: entry.message, correlation: entry.correlation,
      topic: entry.topic, name: "", context: entry.context, dependencies: [],
      stamp: TotalOrderStamp(
        epoch: epoch, number: entry.number, stable: stable, publisher: entry.publisher,
        publisherNumber: entry.publisherNumber), payload: entry.payload)
    let targets = ring(of: members).map { BroadcastTarget(id: $0, first: number) }
    let id = inFlight.begin(InFlightBroadcast(publication, parent: nil))
    serve(targets, in: id, now: now, into: &outbox)
    settleIfDone(id, into: &outbox)
  }

  private mutating func handOver(
    _ entry: TotalOrderPublication, under reign: SequencerTerm, into outbox: inout BroadcastOutbox
  ) {
    ownCounters.received += 1
    let publication = Publication(
      key: .init(publisher: entry.publisher, number: entry.publisherNumber), message: entry.message,
      correlation: entry.correlation, topic: entry.topic, name: "", context: entry.context, dependencies: [],
      place: TotalOrderPosition(reign: reign, number: entry.number), payload: entry.payload)
    inbound.echo(publication, cost: entry.cost, into: &outbox)
  }
}

/// Counts the messages about total order that each peer has yet to acknowledge.
struct TotalOrderSendWindow {
  /// Limit of unacknowledged messages about total order, per peer. Further ones are dropped, and those that matter are
  /// repeated later. So a peer that does not read costs no more memory.
  private static let limit = 64

  private var counts: [NodeID: Int] = [:]
  private var messages: Set<UInt64> = []

  func hasRoom(at peer: NodeID) -> Bool { counts[peer] ?? 0 < Self.limit }

  mutating func sent(_ message: UInt64, to peer: NodeID) {
    counts[peer, default: 0] += 1
    messages.insert(message)
  }

  /// Handles the outcome of any message.
  mutating func finished(_ message: UInt64, to peer: NodeID) {
    guard messages.remove(message) != nil else { return }
    let count = (counts[peer] ?? 0) - 1
    counts[peer] = count > 0 ? count : nil
  }
}
