/// Receiving publications of other members.
extension Broadcaster {
  /// The name of a `seriesStart` to a member that has come back, and has missed publications of the sender.
  private static let resumeName = "resume"

  /// Handles a message for the broadcaster, such as a publication.
  ///
  /// - Parameter isMember: whether a process is known as a member, living or not.
  package mutating func received(
    _ message: Message, from origin: MessengerEvent.Origin, isMember: (NodeID) -> Bool, now: Instant,
    into outbox: inout BroadcastOutbox
  ) {
    let cost = ChunkLimits.cost(of: message.payload.count)
    do throws(WireError) {
      switch message.kind {
      case .publication:
        let envelope = try PublicationEnvelope(of: message)
        let publisher = envelope.publication.key.publisher
        guard message.name != Message.tooLongName else {
          if publisher != identity, isMember(publisher) { drop(envelope, from: origin.peer, into: &outbox) }
          break
        }
        if publisher == identity || isMember(publisher) {
          take(envelope, cost: cost, from: origin, now: now, into: &outbox)
        } else {
          parked.hold(envelope, cost: cost, from: origin, now: now)
          timers.set(.unknownPublishers, at: now + ParkedPublications.windowTime)
        }
        return
      case .spreadReport: take(try RelayDeliveryReport(of: message), from: origin.peer, now: now, into: &outbox)
      case .seriesQuery: answer(origin.peer, into: &outbox)
      case .seriesStart:
        let payload = message.payload
        var reader = ByteReader(payload.rawSpan)
        let first = try reader.readVarint()
        guard reader.isAtEnd, first < .max else { throw .malformed }
        // Without an earlier publication of the sender, this member cannot count how many it has missed.
        if message.name == Self.resumeName, !inbound.knows(origin.peer) {
          outbox.events.append(.gap(count: 0, topic: nil))
        }
        inbound.start(origin.peer, at: first, into: &outbox)
      case .order: try takeOrder(message, from: origin.peer, now: now, into: &outbox)
      case .latest:
        if inbound.takeLatest(try PublicationEnvelope(of: message), cost: cost, from: origin, into: &outbox) { return }
      case .send, .request, .reply, .failure, .cancellation, .component: break
      }
    } catch {
      ownCounters.malformed += 1
    }
    outbox.actions.append(.consumed(cost: cost, from: origin))
  }

  mutating func take(
    _ envelope: PublicationEnvelope, cost: Int, from origin: MessengerEvent.Origin, now: Instant,
    into outbox: inout BroadcastOutbox
  ) {
    guard envelope.publication.key.publisher != identity else {
      outbox.actions.append(.consumed(cost: cost, from: origin))
      return
    }
    // Relay the publication first, so that other members do not wait for this member's application.
    if !envelope.targets.isEmpty { relay(envelope, from: origin.peer, now: now, into: &outbox) }
    if let stamp = envelope.publication.stamp {
      outbox.actions.append(.consumed(cost: cost, from: origin))
      take(envelope.publication, stamp, now: now, into: &outbox)
      return
    }
    let arrival = InboundPublication(
      envelope: envelope, hold: FlowControlCredit(key: envelope.publication.key, cost: cost, origin: origin))
    inbound.take(arrival, now: now, timers: &timers, into: &outbox)
  }

  /// Gives up a publication that is too long for this member, so that the publisher's later ones do not wait for it.
  private mutating func drop(_ envelope: PublicationEnvelope, from parent: NodeID, into outbox: inout BroadcastOutbox) {
    let key = envelope.publication.key
    if !envelope.targets.isEmpty, inFlight.id(of: key) == nil {
      let id = inFlight.begin(InFlightBroadcast(envelope.publication, parent: parent))
      inFlight[id]?.failed = envelope.targets.map { ($0.id, .refused(.tooLong)) }
      settleIfDone(id, into: &outbox)
    }
    inbound.drop(envelope, into: &outbox)
  }

  /// Frees the memory of publications that the application has handled, and delivers those that waited for free memory.
  package mutating func handled(cost: Int, now: Instant, into outbox: inout BroadcastOutbox) {
    inbound.handled(cost: cost, now: now, timers: &timers, into: &outbox)
    carryOutOrder(now: now, into: &outbox)
  }

  private mutating func relay(
    _ envelope: PublicationEnvelope, from parent: NodeID, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    ownCounters.relayed += 1
    let key = envelope.publication.key
    let others = envelope.targets.filter { $0.id != identity }
    if let id = inFlight.id(of: key) {
      inFlight[id]?.parent = parent
      let pending = Set(inFlight[id]?.pending ?? [])
      let more = others.filter { !pending.contains($0.id) }
      serve(more, in: id, now: now, into: &outbox)
      return
    }
    let id = inFlight.begin(InFlightBroadcast(envelope.publication, parent: parent))
    if inFlight.relayedBytes > settings.relayLimit {
      inFlight[id]?.failed = others.map { ($0.id, .refused(.full)) }
    } else {
      serve(others, in: id, now: now, into: &outbox)
    }
    settleIfDone(id, into: &outbox)
  }

  // MARK: Asking for missing publications

  mutating func askForGaps(now: Instant, into outbox: inout BroadcastOutbox) {
    guard let asked = inbound.awaitedPublishers() else { return }
    for peer in asked.sorted().prefix(BroadcastSettings.askedLimit) { say(.seriesQuery, to: peer, into: &outbox) }
    timers.set(.gaps, at: now + BroadcastSettings.gapDelay)
  }

  /// Tells a member from which number on it gets this member's publications. If it has got none yet, that is the next
  /// number.
  mutating func answer(_ peer: NodeID, into outbox: inout BroadcastOutbox) {
    guard let (first, isResuming) = numbers.answer(for: peer) else { return }
    var payload: [UInt8] = []
    payload.writeVarint(first)
    let message = say(.seriesStart, payload, named: isResuming ? Self.resumeName : "", to: peer, into: &outbox)
    numbers.noteAnswer(message, to: peer)
  }

  @discardableResult
  private mutating func say(
    _ kind: MessageKind, _ payload: [UInt8] = [], named name: String = "", to peer: NodeID,
    into outbox: inout BroadcastOutbox
  ) -> UInt64 {
    let number = takeMessageNumber()
    outbox.actions.append(
      .send(
        Message(kind, number: number, correlation: CorrelationID(high: 0, low: number), name: name, payload: payload),
        to: peer,
        lane: .replies))
    return number
  }

  // MARK: Publishers that come and go

  /// Handles the waiting publications of a process that has become a member.
  mutating func takeParked(of publisher: NodeID, now: Instant, into outbox: inout BroadcastOutbox) {
    guard !parked.isEmpty else { return }
    let late = parked.take(of: publisher)
    if let dropped = late.dropped {
      inbound.open(publisher, first: dropped.first)
      inbound.skip(publisher, past: dropped.last, into: &outbox)
    }
    for one in late.kept { take(one.envelope, cost: 0, from: one.origin, now: now, into: &outbox) }
    for one in parked.takeHeld(of: publisher) {
      take(one.envelope, cost: one.cost, from: one.origin, now: now, into: &outbox)
    }
  }

  /// Forgets a member that is gone.
  package mutating func peerForgotten(_ peer: NodeID) {
    numbers.forget(peer)
    let isSequenced = order.sequencer?.hasTaken(of: peer) == true
    if let dropped = inbound.forget(peer, isSequenced: isSequenced) { order.sequencer?.forget(dropped) }
  }
}
