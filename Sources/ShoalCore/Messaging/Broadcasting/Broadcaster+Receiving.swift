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
          hold(envelope, cost: cost, from: origin, now: now)
        }
        return
      case .spreadReport: take(try RelayReport(of: message), from: origin.peer, now: now, into: &outbox)
      case .seriesQuery: answer(origin.peer, into: &outbox)
      case .seriesStart:
        let payload = message.payload
        var reader = ByteReader(payload.rawSpan)
        let first = try reader.readVarint()
        guard reader.isAtEnd, first < .max else { throw .malformed }
        // Without an earlier publication of the sender, this member cannot count how many it has missed.
        if message.name == Self.resumeName, series[origin.peer] == nil {
          outbox.events.append(.gap(count: 0, topic: nil))
        }
        start(origin.peer, at: first, into: &outbox)
      case .order: try takeOrder(message, from: origin.peer, now: now, into: &outbox)
      case .latest:
        if takeLatest(try PublicationEnvelope(of: message), cost: cost, from: origin, into: &outbox) { return }
      case .send, .request, .reply, .failure, .cancellation, .component: break
      }
    } catch {
      counters.malformed += 1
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
      envelope: envelope, hold: WindowShare(key: envelope.publication.key, cost: cost, origin: origin))
    if unhandledCost > settings.waitingLimit {
      deferred.append(arrival)
    } else {
      sort(arrival, now: now, into: &outbox)
    }
  }

  /// Gives up a publication that is too long for this member, so that the publisher's later ones do not wait for it.
  private mutating func drop(_ envelope: PublicationEnvelope, from parent: NodeID, into outbox: inout BroadcastOutbox) {
    let key = envelope.publication.key
    if !envelope.targets.isEmpty, spreadOf[key] == nil {
      let id = begin(InFlightBroadcast(envelope.publication, parent: parent))
      spreads[id]?.failed = envelope.targets.map { ($0.id, .refused(.tooLong)) }
      settleIfDone(id, into: &outbox)
    }
    guard envelope.publication.stamp == nil, key.number < .max else { return }
    open(key.publisher, first: envelope.first)
    let isOnlyGap = series[key.publisher]?.next == key.number
    start(key.publisher, at: key.number + 1, lostTopic: isOnlyGap ? envelope.publication.topic : nil, into: &outbox)
  }

  /// Frees the memory of publications that the application has handled, and delivers those that waited for free memory.
  package mutating func handled(cost: Int, now: Instant, into outbox: inout BroadcastOutbox) {
    unhandledCost -= cost
    while unhandledCost <= settings.waitingLimit, let arrival = deferred.popFirst() {
      sort(arrival, now: now, into: &outbox)
    }
    carryOutOrder(now: now, into: &outbox)
  }

  private mutating func relay(
    _ envelope: PublicationEnvelope, from parent: NodeID, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    counters.relayed += 1
    let key = envelope.publication.key
    let others = envelope.targets.filter { $0.id != identity }
    if let id = spreadOf[key] {
      spreads[id]?.parent = parent
      let pending = Set(spreads[id]?.pending ?? [])
      let more = others.filter { !pending.contains($0.id) }
      serve(more, in: id, now: now, into: &outbox)
      return
    }
    let id = begin(InFlightBroadcast(envelope.publication, parent: parent))
    if relayedBytes > settings.relayLimit {
      spreads[id]?.failed = others.map { ($0.id, .refused(.full)) }
    } else {
      serve(others, in: id, now: now, into: &outbox)
    }
    settleIfDone(id, into: &outbox)
  }

  // MARK: Putting publications in order

  private mutating func sort(_ arrival: InboundPublication, now: Instant, into outbox: inout BroadcastOutbox) {
    let publication = arrival.envelope.publication
    let publisher = publication.key.publisher
    var hold: WindowShare? = arrival.hold
    guard
      IncrementLimit.isAcceptable(from: series[publisher]?.next ?? arrival.envelope.first, to: publication.key.number)
    else {
      counters.malformed += 1
      outbox.actions.append(.consumed(cost: arrival.hold.cost, from: arrival.hold.origin))
      return
    }
    if series[publisher] == nil, arrival.envelope.first > 1 { outbox.events.append(.lateStart(publisher: publisher)) }
    open(publisher, first: arrival.envelope.first)
    var ready: [ReorderBuffer.Next] = []
    let taken = inSeries(publisher, into: &outbox) { $0.take(publication, first: arrival.envelope.first, into: &ready) }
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
  private mutating func inSeries<Result>(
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
    over ready: [ReorderBuffer.Next], hold: inout WindowShare?, into outbox: inout BroadcastOutbox
  ) {
    for next in ready {
      counters.missed &+= next.missed
      let topic = next.publication.topic
      guard isNews(next.publication) else { continue }
      guard topic.order == .causal else {
        hand(over: next, hold: &hold, into: &outbox)
        continue
      }
      // Without a subscriber here, the publication is dropped.
      guard followsCausal(topic) else { continue }
      waitingCost += ReorderBuffer.cost(of: next.publication)
      causal[topic]?.add(next)
    }
    releaseCausal(hold: &hold, into: &outbox)
  }

  private mutating func hand(
    over next: ReorderBuffer.Next, hold: inout WindowShare?, into outbox: inout BroadcastOutbox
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

  private mutating func releaseCausal(hold: inout WindowShare?, into outbox: inout BroadcastOutbox) {
    for topic in waitingTopics {
      var ready: [ReorderBuffer.Next] = []
      causal[topic]?.release(into: &ready) { [series, identity] in
        Self.isTaken($0, series: series, identity: identity)
      }
      handCausal(over: ready, hold: &hold, into: &outbox)
    }
  }

  private mutating func handCausal(
    over ready: [ReorderBuffer.Next], hold: inout WindowShare?, into outbox: inout BroadcastOutbox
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
    while waitingCost > settings.waitingLimit {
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
    var hold: WindowShare?
    causal[topic]?.releaseFirst(into: &ready)
    handCausal(over: ready, hold: &hold, into: &outbox)
    releaseCausal(hold: &hold, into: &outbox)
  }

  private mutating func skipGap(of publisher: NodeID, into outbox: inout BroadcastOutbox) {
    var ready: [ReorderBuffer.Next] = []
    var hold: WindowShare?
    inSeries(publisher, into: &outbox) { $0.skipGap(into: &ready) }
    hand(over: ready, hold: &hold, into: &outbox)
  }

  // MARK: Asking for missing publications, or giving them up

  mutating func askForGaps(now: Instant, into outbox: inout BroadcastOutbox) {
    isAskingForGaps = waitingCost > 0
    guard isAskingForGaps else {
      unknown = [:]
      return
    }
    var asked = Set(series.filter { $0.value.isWaiting }.keys)
    for order in causal.values {
      asked.formUnion(
        order.awaited { [series, identity] in Self.isTaken($0, series: series, identity: identity) })
    }
    for peer in asked.sorted().prefix(BroadcastSettings.askedLimit) { say(.seriesQuery, to: peer, into: &outbox) }
    timers.set(.gaps, at: now + BroadcastSettings.gapDelay)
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

  /// Tells a member from which number on it gets this member's publications. If it has got none yet, that is the next
  /// number.
  mutating func answer(_ peer: NodeID, into outbox: inout BroadcastOutbox) {
    guard answering[peer] == nil else { return }
    var payload: [UInt8] = []
    payload.writeVarint(firstOf[peer] ?? nextPublication)
    answering[peer] = say(
      .seriesStart, payload, named: resuming.contains(peer) ? Self.resumeName : "", to: peer, into: &outbox)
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

  /// - Parameter lostTopic: the topic of all publications that are given up, if it is known.
  private mutating func start(
    _ publisher: NodeID, at first: UInt64, lostTopic: Topic? = nil, into outbox: inout BroadcastOutbox
  ) {
    guard IncrementLimit.isAcceptable(from: series[publisher]?.next ?? first, to: first) else {
      counters.malformed += 1
      return
    }
    var ready: [ReorderBuffer.Next] = []
    var hold: WindowShare?
    if series[publisher] == nil, first > 1 { outbox.events.append(.lateStart(publisher: publisher)) }
    open(publisher, first: first)
    inSeries(publisher, lostTopic: lostTopic, into: &outbox) { $0.skip(to: first, into: &ready) }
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
  package mutating func peerForgotten(_ peer: NodeID) {
    for topic in causal.keys { causal[topic]?.forget(peer) }
    latest.forget(peer)
    absent[peer] = nil
    let isKnown = series[peer] != nil || order.sequencer?.hasTaken(of: peer) == true
    guard isKnown, forgotten.insert(peer).inserted else { return }
    forgottenInOrder.append(peer)
    guard forgottenInOrder.count > BroadcastSettings.forgottenLimit, let oldest = forgottenInOrder.popFirst() else {
      return
    }
    forgotten.remove(oldest)
    series[oldest] = nil
    order.sequencer?.forget(oldest)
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
  let hold: WindowShare
}

/// Part of a sender's flow-control window that a publication takes until it is handled or has to wait.
struct WindowShare {
  let key: Publication.Key
  let cost: Int
  let origin: MessengerEvent.Origin
}
