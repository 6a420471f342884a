/// Sending publications, as their publisher or as a relay.
extension Broadcaster {
  /// Sends a publication to members: directly when they are few, otherwise through relays.
  mutating func serve(
    _ targets: [BroadcastTarget], in id: UInt64, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    guard !targets.isEmpty else { return }
    for (child, rest) in InFlightBroadcast.arcs(of: targets, fanOut: settings.fanOut) {
      let branch = InFlightBroadcast.Branch(child: child, rest: rest, checkAt: now + settings.patience)
      spreads[id]?.branches.append(branch)
      send(branch, in: id, into: &outbox)
    }
    if targets.count > settings.fanOut { timers.set(.patience, key: id, at: now + settings.patience) }
  }

  private mutating func send(_ branch: InFlightBroadcast.Branch, in id: UInt64, into outbox: inout BroadcastOutbox) {
    guard let publication = spreads[id]?.publication else { return }
    let number = takeMessageNumber()
    let envelope = PublicationEnvelope(publication, first: branch.child.first, targets: branch.rest)
    spreadOfBranch[number] = id
    if let position = position(of: branch.child.id, in: id) { spreads[id]?.branches[position].message = number }
    outbox.actions.append(
      .send(
        Message(
          .publication, number: number, correlation: publication.correlation, name: publication.name,
          context: publication.context, payload: envelope.payload()), to: branch.child.id, lane: .broadcasts))
  }

  /// Returns the position in `branches` of `child`, which gets the publication directly; nil if its outcome is known.
  private func position(of child: NodeID, in id: UInt64) -> Int? {
    spreads[id]?.branches.lastIndex { $0.child.id == child && !$0.isChildSettled }
  }

  // MARK: Messages that have arrived, failed or been refused

  /// Handles the news that one of the broadcaster's messages has arrived or failed.
  package mutating func finished(
    _ number: UInt64, to peer: NodeID, _ outcome: MessageOutcome, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    if answering[peer] == number {
      answering[peer] = nil
      if outcome == .delivered { resuming.remove(peer) } else if resuming.contains(peer) { answer(peer, into: &outbox) }
    }
    noteOrderRead(number, by: peer)
    retry(peer, into: &outbox)
    let isLatest = latestFinished(number, to: peer, isDelivered: outcome == .delivered)
    sendOwedLatest(to: peer, into: &outbox)
    if isLatest { return }
    guard let id = spreadOfBranch.removeValue(forKey: number), let position = position(of: number, in: id) else {
      if outcome != .delivered { orderNotTaken(by: peer, now: now, into: &outbox) }
      return
    }
    if outcome == .delivered {
      spreads[id]?.branches[position].checkAt = now + settings.patience
      acknowledge(peer, in: id, now: now)
    } else {
      fail(branch: position, in: id, .gone, now: now, into: &outbox)
    }
    settleIfDone(id, into: &outbox)
  }

  /// Handles a message that the messenger has refused to send.
  package mutating func refused(
    _ number: UInt64, to peer: NodeID, _ refusal: SendRefusal, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    if refusal == .tooLong { retry(peer, into: &outbox) }
    if latestFinished(number, to: peer, isDelivered: refusal != .full) { return }
    guard let id = spreadOfBranch.removeValue(forKey: number), let position = position(of: number, in: id),
      let spread = spreads[id]
    else {
      if answering[peer] == number { answering[peer] = nil }
      noteOrderRead(number, by: peer)
      orderNotTaken(by: peer, now: now, into: &outbox)
      if refusal == .notMember, isAskingForGaps { couldNotAsk(peer, into: &outbox) }
      return
    }
    if refusal == .full, spread.isOwn, !spread.isOrdered {
      // The messenger has no room for the publication. This member's own publications wait for room, except totally
      // ordered ones, which members ask for when they miss them. Relayed publications do not wait, so that members
      // never wait for each other in a circle.
      spreads[id]?.branches[position].message = 0
      blocked[peer, default: []].append(id)
      return
    }
    let rest = spreads[id]?.takeRest(ofBranch: position) ?? []
    fail(peer, in: id, .refused(refusal), now: now)
    serve(rest, in: id, now: now, into: &outbox)
    settleIfDone(id, into: &outbox)
  }

  /// Sends publications again that had to wait because the messenger was full: to this peer, and to another one.
  private mutating func retry(_ peer: NodeID, into outbox: inout BroadcastOutbox) {
    guard !blocked.isEmpty else { return }
    send(toBlocked: peer, into: &outbox)
    // Also tries one other peer, so that all peers get their turn as messages finish.
    if let other = blocked.keys.min() { send(toBlocked: other, into: &outbox) }
  }

  private mutating func send(toBlocked peer: NodeID, into outbox: inout BroadcastOutbox) {
    for id in blocked.removeValue(forKey: peer) ?? [] {
      guard let position = position(of: peer, in: id), let branch = spreads[id]?.branches[position],
        branch.message == 0
      else { continue }
      send(branch, in: id, into: &outbox)
    }
  }

  private func position(of message: UInt64, in id: UInt64) -> Int? {
    spreads[id]?.branches.firstIndex { $0.message == message }
  }

  /// Handles a session that ended before `child`, a direct receiver, had acknowledged the publication.
  private mutating func fail(
    branch position: Int, in id: UInt64, _ failure: BroadcastFailure, now: Instant,
    into outbox: inout BroadcastOutbox
  ) {
    guard let branch = spreads[id]?.branches[position], let isOwn = spreads[id]?.isOwn else { return }
    let rest = spreads[id]?.takeRest(ofBranch: position) ?? []
    if isOwn {
      // Sends the publication again. If the receiver is no longer a member, the messenger refuses it.
      if let position = self.position(of: branch.child.id, in: id) {
        spreads[id]?.branches[position].checkAt = now + settings.patience
        if let again = spreads[id]?.branches[position] { send(again, in: id, into: &outbox) }
      }
    } else {
      fail(branch.child.id, in: id, failure, now: now)
    }
    reroute(rest, in: id, now: now, into: &outbox)
  }

  private mutating func reroute(
    _ targets: [BroadcastTarget], in id: UInt64, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    guard !targets.isEmpty else { return }
    counters.rerouted += UInt64(targets.count)
    serve(targets, in: id, now: now, into: &outbox)
  }

  private mutating func acknowledge(_ member: NodeID, in id: UInt64, now: Instant) {
    guard spreads[id]?.settle(member) == true else { return }
    spreads[id]?.acknowledged.append(member)
    report(id, now: now)
  }

  private mutating func fail(_ member: NodeID, in id: UInt64, _ failure: BroadcastFailure, now: Instant) {
    guard spreads[id]?.settle(member) == true else { return }
    spreads[id]?.failed.append((member, failure))
    // The member never gets this publication. It is told to begin with a later one, so that it does not wait for this
    // one.
    if let spread = spreads[id], spread.isOwn, !spread.isOrdered, let first = firstOf[member] {
      firstOf[member] = max(first, spread.publication.key.number + 1)
    }
    report(id, now: now)
  }

  private mutating func report(_ id: UInt64, now: Instant) {
    guard spreads[id]?.isOwn == false, spreads[id]?.isReportDue == false else { return }
    spreads[id]?.isReportDue = true
    timers.set(.report, key: id, at: now + BroadcastSettings.reportDelay)
  }

  /// Reports the publication's outcome once every member has it or is gone.
  mutating func settleIfDone(_ id: UInt64, into outbox: inout BroadcastOutbox) {
    guard let spread = spreads[id], spread.isSettled else { return }
    if spread.isOwn {
      // There is no outcome to report in totally ordered topics: members tell the coordinator themselves what they
      // have.
      if spread.isOrdered { return end(id) }
      outbox.events.append(
        .settled(
          message: spread.publication.message, payloadBytes: spread.publication.payload.count,
          BroadcastProgress(acknowledged: spread.acknowledged, failed: spread.failed)))
    } else {
      writeReport(id, into: &outbox)
    }
    end(id)
  }

  private mutating func writeReport(_ id: UInt64, into outbox: inout BroadcastOutbox) {
    guard let spread = spreads[id], let parent = spread.parent else { return }
    spreads[id]?.isReportDue = false
    var report = RelayReport(spread.publication.key)
    report.acknowledged = spread.acknowledged
    report.failed = spread.failed.map { $0.id }
    guard !report.isEmpty else { return }
    spreads[id]?.acknowledged = []
    spreads[id]?.failed = []
    outbox.actions.append(
      .send(
        Message(
          .spreadReport, number: takeMessageNumber(), correlation: spread.publication.correlation,
          payload: report.payload()), to: parent, lane: .replies))
  }

  // MARK: Reports of relays about which members have a publication

  mutating func take(
    _ report: RelayReport, from child: NodeID, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    guard let id = spreadOf[report.key] else { return }
    if let settled = spreads[id]?.settle(report.acknowledged), !settled.isEmpty {
      spreads[id]?.acknowledged += settled
      self.report(id, now: now)
    }
    for member in report.failed where spreads[id]?.isPending(member) == true {
      if spreads[id]?.isOwn == true {
        // The publisher itself tries a member that a relay could not reach.
        serveDirectly(member, in: id, now: now, into: &outbox)
      } else {
        fail(member, in: id, .gone, now: now)
      }
    }
    for position in spreads[id]?.branches.indices ?? 0..<0 where spreads[id]?.branches[position].child.id == child {
      spreads[id]?.branches[position].checkAt = now + settings.patience
    }
    settleIfDone(id, into: &outbox)
  }

  private mutating func serveDirectly(
    _ member: NodeID, in id: UInt64, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    guard let branches = spreads[id]?.branches else { return }
    for position in branches.indices {
      guard let place = branches[position].rest.firstIndex(where: { $0.id == member }) else { continue }
      let target = branches[position].rest[place]
      spreads[id]?.branches[position].rest.remove(at: place)
      if spreads[id]?.branches[position].isSettled == true { spreads[id]?.branches.remove(at: position) }
      reroute([target], in: id, now: now, into: &outbox)
      return
    }
  }

  // MARK: Members that are gone, and relays that are silent

  /// Handles a member that is gone. It gets no more publications, and the members that it relays to get them another
  /// way.
  package mutating func peerGone(_ peer: NodeID, now: Instant, into outbox: inout BroadcastOutbox) {
    // A member that was still to be told of missed publications is told after its next return.
    absent[peer] = resuming.remove(peer) != nil ? 1 : absent[peer] ?? nextPublication
    owedLatest[peer] = nil
    firstOf[peer] = nil
    blocked[peer] = nil
    answering[peer] = nil
    for id in spreads.keys.sorted() {
      guard let spread = spreads[id] else { continue }
      if spread.isOwn, spread.isPending(peer) {
        absent[peer] = min(absent[peer] ?? .max, spread.publication.key.number)
      }
      for branch in spread.branches where branch.child.id == peer {
        guard let position = spreads[id]?.branches.firstIndex(where: { $0.child.id == peer }) else { break }
        spreadOfBranch[branch.message] = nil
        let rest = spreads[id]?.takeRest(ofBranch: position) ?? []
        reroute(rest, in: id, now: now, into: &outbox)
      }
      fail(peer, in: id, .gone, now: now)
      settleIfDone(id, into: &outbox)
    }
    giveUp(peer, into: &outbox)
    order.memberGone(peer, now: now)
    carryOutOrder(now: now, into: &outbox)
  }

  package mutating func advance(to now: Instant, into outbox: inout BroadcastOutbox) {
    while let timer = timers.popDue(at: now) {
      switch timer.kind {
      case .patience: checkRelays(of: timer.key, now: now, into: &outbox)
      case .report: if spreads[timer.key]?.isReportDue == true { writeReport(timer.key, into: &outbox) }
      case .gaps: askForGaps(now: now, into: &outbox)
      case .unknownPublishers: parkUnknown(now: now, into: &outbox)
      }
    }
    order.advance(to: now)
    carryOutOrder(now: now, into: &outbox)
  }

  /// Finds relays that were silent for too long, and sends the publication another way to the members that they served.
  private mutating func checkRelays(of id: UInt64, now: Instant, into outbox: inout BroadcastOutbox) {
    guard let spread = spreads[id] else { return }
    var silent: [BroadcastTarget] = []
    var next: Instant?
    for position in spread.branches.indices.reversed() where !spread.branches[position].rest.isEmpty {
      let checkAt = spread.branches[position].checkAt
      if checkAt <= now {
        silent += spreads[id]?.takeRest(ofBranch: position) ?? []
      } else {
        next = min(next ?? checkAt, checkAt)
      }
    }
    if let next { timers.set(.patience, key: id, at: next) }
    reroute(silent, in: id, now: now, into: &outbox)
    settleIfDone(id, into: &outbox)
  }
}
