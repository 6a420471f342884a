/// Sending publications, as their publisher or as a relay.
extension Broadcaster {
  /// Sends a publication to members: directly when they are few, otherwise through relays.
  mutating func serve(
    _ targets: [BroadcastTarget], in id: UInt64, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    guard !targets.isEmpty else { return }
    for (child, rest) in InFlightBroadcast.arcs(of: targets, fanOut: settings.fanOut) {
      let branch = InFlightBroadcast.Branch(child: child, rest: rest, checkAt: now + settings.patience)
      inFlight[id]?.branches.append(branch)
      send(branch, in: id, into: &outbox)
    }
    if targets.count > settings.fanOut { timers.set(.patience, key: id, at: now + settings.patience) }
  }

  private mutating func send(_ branch: InFlightBroadcast.Branch, in id: UInt64, into outbox: inout BroadcastOutbox) {
    guard let publication = inFlight[id]?.publication else { return }
    let number = takeMessageNumber()
    let envelope = PublicationEnvelope(publication, first: branch.child.first, targets: branch.rest)
    inFlight.noteBranch(number, of: id)
    if let position = position(of: branch.child.id, in: id) { inFlight[id]?.branches[position].message = number }
    outbox.actions.append(
      .send(
        Message(
          .publication, number: number, correlation: publication.correlation, name: publication.name,
          context: publication.context, payload: envelope.payload()), to: branch.child.id, lane: .broadcasts))
  }

  /// Returns the position in `branches` of `child`, which gets the publication directly; nil if its outcome is known.
  private func position(of child: NodeID, in id: UInt64) -> Int? {
    inFlight[id]?.branches.lastIndex { $0.child.id == child && !$0.isChildSettled }
  }

  // MARK: Messages that have arrived, failed or been refused

  /// Handles the report that one of the broadcaster's messages has arrived or failed.
  package mutating func finished(
    _ number: UInt64, to peer: NodeID, _ outcome: MessageOutcome, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    if numbers.answerEnded(number, to: peer, isDelivered: outcome == .delivered) { answer(peer, into: &outbox) }
    orderWindow.finished(number, to: peer)
    retry(peer, into: &outbox)
    let isLatest = latestFinished(number, to: peer, isDelivered: outcome == .delivered)
    if let owed = ownLatest.takeOwed(preferring: peer) { sendLatest(owed.publications, to: owed.peer, into: &outbox) }
    if isLatest { return }
    guard let id = inFlight.takeBranch(number), let position = position(of: number, in: id) else {
      if outcome != .delivered { orderNotTaken(by: peer, now: now, into: &outbox) }
      return
    }
    if outcome == .delivered {
      inFlight[id]?.branches[position].checkAt = now + settings.patience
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
    guard let id = inFlight.takeBranch(number), let position = position(of: number, in: id),
      let broadcast = inFlight[id]
    else {
      numbers.answerEnded(number, to: peer, isDelivered: false)
      orderWindow.finished(number, to: peer)
      orderNotTaken(by: peer, now: now, into: &outbox)
      if refusal == .notMember, inbound.isAskingForGaps { inbound.couldNotAsk(peer, into: &outbox) }
      return
    }
    if refusal == .full, broadcast.isOwn, !broadcast.isOrdered {
      // The messenger has no room for the publication. This member's own publications wait for room, except totally
      // ordered ones, which members ask for when they miss them. Relayed publications do not wait, so that members
      // never wait for each other in a circle.
      inFlight[id]?.branches[position].message = 0
      inFlight.block(id, at: peer)
      return
    }
    let rest = inFlight[id]?.takeRest(ofBranch: position) ?? []
    fail(peer, in: id, .refused(refusal), now: now)
    serve(rest, in: id, now: now, into: &outbox)
    settleIfDone(id, into: &outbox)
  }

  /// Sends publications again that had to wait because the messenger was full: to this peer, and to another one.
  private mutating func retry(_ peer: NodeID, into outbox: inout BroadcastOutbox) {
    send(toBlocked: peer, into: &outbox)
    // Also tries one other peer, so that all peers get their turn as messages finish.
    if let other = inFlight.firstBlockedPeer { send(toBlocked: other, into: &outbox) }
  }

  private mutating func send(toBlocked peer: NodeID, into outbox: inout BroadcastOutbox) {
    for id in inFlight.takeBlocked(at: peer) {
      guard let position = position(of: peer, in: id), let branch = inFlight[id]?.branches[position],
        branch.message == 0
      else { continue }
      send(branch, in: id, into: &outbox)
    }
  }

  private func position(of message: UInt64, in id: UInt64) -> Int? {
    inFlight[id]?.branches.firstIndex { $0.message == message }
  }

  /// Handles a session that ended before `child`, a direct receiver, had acknowledged the publication.
  private mutating func fail(
    branch position: Int, in id: UInt64, _ failure: BroadcastFailure, now: Instant,
    into outbox: inout BroadcastOutbox
  ) {
    guard let branch = inFlight[id]?.branches[position], let isOwn = inFlight[id]?.isOwn else { return }
    let rest = inFlight[id]?.takeRest(ofBranch: position) ?? []
    if isOwn {
      // Sends the publication again. If the receiver is no longer a member, the messenger refuses it.
      if let position = self.position(of: branch.child.id, in: id) {
        inFlight[id]?.branches[position].checkAt = now + settings.patience
        if let again = inFlight[id]?.branches[position] { send(again, in: id, into: &outbox) }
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
    ownCounters.rerouted += UInt64(targets.count)
    serve(targets, in: id, now: now, into: &outbox)
  }

  private mutating func acknowledge(_ member: NodeID, in id: UInt64, now: Instant) {
    guard inFlight[id]?.settle(member) == true else { return }
    inFlight[id]?.acknowledged.append(member)
    report(id, now: now)
  }

  private mutating func fail(_ member: NodeID, in id: UInt64, _ failure: BroadcastFailure, now: Instant) {
    guard inFlight[id]?.settle(member) == true else { return }
    inFlight[id]?.failed.append((member, failure))
    if let broadcast = inFlight[id], broadcast.isOwn, !broadcast.isOrdered {
      numbers.skip(broadcast.publication.key.number, for: member)
    }
    report(id, now: now)
  }

  private mutating func report(_ id: UInt64, now: Instant) {
    guard inFlight[id]?.isOwn == false, inFlight[id]?.isReportDue == false else { return }
    inFlight[id]?.isReportDue = true
    timers.set(.report, key: id, at: now + BroadcastSettings.reportDelay)
  }

  /// Reports the publication's outcome once every member has it or is gone.
  mutating func settleIfDone(_ id: UInt64, into outbox: inout BroadcastOutbox) {
    guard let broadcast = inFlight[id], broadcast.isSettled else { return }
    if broadcast.isOwn {
      // There is no outcome to report in totally ordered topics: members tell the coordinator themselves what they
      // have.
      if broadcast.isOrdered { return inFlight.end(id) }
      outbox.events.append(
        .settled(
          message: broadcast.publication.message, payloadBytes: broadcast.publication.payload.count,
          BroadcastProgress(acknowledged: broadcast.acknowledged, failed: broadcast.failed)))
    } else {
      writeReport(id, into: &outbox)
    }
    inFlight.end(id)
  }

  private mutating func writeReport(_ id: UInt64, into outbox: inout BroadcastOutbox) {
    guard let broadcast = inFlight[id], let parent = broadcast.parent else { return }
    inFlight[id]?.isReportDue = false
    var report = RelayDeliveryReport(broadcast.publication.key)
    report.acknowledged = broadcast.acknowledged
    report.failed = broadcast.failed.map { $0.id }
    guard !report.isEmpty else { return }
    inFlight[id]?.acknowledged = []
    inFlight[id]?.failed = []
    outbox.actions.append(
      .send(
        Message(
          .spreadReport, number: takeMessageNumber(), correlation: broadcast.publication.correlation,
          payload: report.payload()), to: parent, lane: .replies))
  }

  // MARK: Reports of relays about which members have a publication

  mutating func take(
    _ report: RelayDeliveryReport, from child: NodeID, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    guard let id = inFlight.id(of: report.key) else { return }
    if let settled = inFlight[id]?.settle(report.acknowledged), !settled.isEmpty {
      inFlight[id]?.acknowledged += settled
      self.report(id, now: now)
    }
    for member in report.failed where inFlight[id]?.isPending(member) == true {
      if inFlight[id]?.isOwn == true {
        // The publisher itself tries a member that a relay could not reach.
        serveDirectly(member, in: id, now: now, into: &outbox)
      } else {
        fail(member, in: id, .gone, now: now)
      }
    }
    for position in inFlight[id]?.branches.indices ?? 0..<0 where inFlight[id]?.branches[position].child.id == child {
      inFlight[id]?.branches[position].checkAt = now + settings.patience
    }
    settleIfDone(id, into: &outbox)
  }

  private mutating func serveDirectly(
    _ member: NodeID, in id: UInt64, now: Instant, into outbox: inout BroadcastOutbox
  ) {
    guard let branches = inFlight[id]?.branches else { return }
    for position in branches.indices {
      guard let place = branches[position].rest.firstIndex(where: { $0.id == member }) else { continue }
      let target = branches[position].rest[place]
      inFlight[id]?.branches[position].rest.remove(at: place)
      if inFlight[id]?.branches[position].isSettled == true { inFlight[id]?.branches.remove(at: position) }
      reroute([target], in: id, now: now, into: &outbox)
      return
    }
  }

  // MARK: Members that are gone, and relays that are silent

  /// Handles a member that is gone. It gets no more publications, and the members that it relays to get them another
  /// way.
  package mutating func peerGone(_ peer: NodeID, now: Instant, into outbox: inout BroadcastOutbox) {
    numbers.gone(peer)
    ownLatest.gone(peer)
    inFlight.takeBlocked(at: peer)
    for id in inFlight.ids {
      guard let broadcast = inFlight[id] else { continue }
      if broadcast.isOwn, broadcast.isPending(peer) {
        numbers.missed(broadcast.publication.key.number, by: peer)
      }
      for branch in broadcast.branches where branch.child.id == peer {
        guard let position = inFlight[id]?.branches.firstIndex(where: { $0.child.id == peer }) else { break }
        inFlight.takeBranch(branch.message)
        let rest = inFlight[id]?.takeRest(ofBranch: position) ?? []
        reroute(rest, in: id, now: now, into: &outbox)
      }
      fail(peer, in: id, .gone, now: now)
      settleIfDone(id, into: &outbox)
    }
    inbound.giveUp(peer, into: &outbox)
    order.memberGone(peer, now: now)
    carryOutOrder(now: now, into: &outbox)
  }

  package mutating func advance(to now: Instant, into outbox: inout BroadcastOutbox) {
    while let timer = timers.popDue(at: now) {
      switch timer.kind {
      case .patience: checkRelays(of: timer.key, now: now, into: &outbox)
      case .report: if inFlight[timer.key]?.isReportDue == true { writeReport(timer.key, into: &outbox) }
      case .gaps: askForGaps(now: now, into: &outbox)
      case .unknownPublishers: ownCounters.ofUnknownPublishers += parked.freeWindows(now: now, into: &outbox)
      }
    }
    order.advance(to: now)
    carryOutOrder(now: now, into: &outbox)
  }

  /// Finds relays that were silent for too long, and sends the publication another way to the members that they served.
  private mutating func checkRelays(of id: UInt64, now: Instant, into outbox: inout BroadcastOutbox) {
    guard let broadcast = inFlight[id] else { return }
    var silent: [BroadcastTarget] = []
    var next: Instant?
    for position in broadcast.branches.indices.reversed() where !broadcast.branches[position].rest.isEmpty {
      let checkAt = broadcast.branches[position].checkAt
      if checkAt <= now {
        silent += inFlight[id]?.takeRest(ofBranch: position) ?? []
      } else {
        next = min(next ?? checkAt, checkAt)
      }
    }
    if let next { timers.set(.patience, key: id, at: next) }
    reroute(silent, in: id, now: now, into: &outbox)
    settleIfDone(id, into: &outbox)
  }
}
