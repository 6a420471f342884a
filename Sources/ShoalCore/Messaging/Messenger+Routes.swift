/// Moving sessions to a helper when the link to their peer is broken, and back; see `SessionRoute`.
extension Messenger {
  /// The peers that this node has reached only through helpers for several seconds.
  package var brokenLinks: [NodeID] { sessions.compactMap { $0?.route.isBroken == true ? $0?.peer : nil } }

  /// Whether a connection leads to a member, not to a client.
  func isWithMember(_ stream: StreamID) -> Bool { slotByStream[stream].flatMap { sessions[$0] }?.isWithClient == false }

  /// Handles the report that a helper may reach a peer which this node does not.
  package mutating func relayFound(
    to peer: NodeID, via helper: NodeID, isGuess: Bool, now: Instant, into outbox: inout Outbox
  ) {
    guard let slot = slotByPeer[peer], let session = sessions[slot], !session.isGone, !session.isWithClient else {
      return
    }
    if session.route.isChecking, session.waitsSince != nil {
      guard isGuess ? session.connection == nil : session.connection?.helper != helper else { return }
      session.route.move(to: helper)
      fail(slot, .silent, now: now, into: &outbox)
      (session.isDialling, session.redialAt) = (false, nil)
    } else if session.isEstablished, session.connection == nil, session.route.trialAt == nil {
      // An idle session connects as well, so that a broken link is reported before it is needed.
      session.owesGreeting = true
    }
    mark(slot)
  }

  /// Checks the way to a silent peer, and tries the direct way for a relayed session, when these are due.
  mutating func advanceRoute(of session: PeerMessageSession, now: Instant, into outbox: inout Outbox) {
    if let due = session.route.checkDeadline(waitsSince: session.waitsSince), due <= now {
      session.route.beginCheck(now: now)
      outbox.routeRequests.append(.check(session.peer))
    }
    guard let due = session.route.trialAt, due <= now else { return }
    let wasBroken = session.route.isBroken
    session.route.beginTrial(now: now)
    if !session.isDialling, !session.isGone { outbox.dials.append(session.peer) }
    if session.route.isBroken, !wasBroken { outbox.routeRequests.append(.report(hasBrokenLink: true)) }
  }

  /// Forgets that a session needed a helper.
  mutating func resetRoute(of session: PeerMessageSession, into outbox: inout Outbox) {
    let wasBroken = session.route.isBroken
    session.route = SessionRoute()
    if wasBroken { outbox.routeRequests.append(.report(hasBrokenLink: !brokenLinks.isEmpty)) }
  }
}
