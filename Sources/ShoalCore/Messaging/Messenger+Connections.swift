/// Opening and losing the connections of a session, and agreeing with the peer on what has arrived.
///
/// ```
///             ┌── dial failed, closed: waits, then dials again ◀──┐
/// nothing ─▶ dialling ─▶ greeting (hello sent) ─▶ open ───────────┤
///     └──────── hello came from the peer, answered ──▶ open ──────┘
/// ```
extension Messenger {
  /// Handles a connection that this node has dialled. The peer has been authenticated.
  ///
  /// - Parameter helper: the member that relays the connection; nil for a direct one, which replaces a relayed one.
  package mutating func opened(
    _ stream: StreamID, peer: NodeID, via helper: NodeID? = nil, now: Instant, into outbox: inout Outbox
  ) {
    let slot = place(of: peer)
    guard let session = sessions[slot] else { return }
    sessions[slot]?.isDialling = false
    if helper == nil, session.connection?.helper != nil, !session.isGone { disconnect(slot, fault: nil, into: &outbox) }
    // The stream is not needed any more: the peer is gone, or a connection that the peer has dialled is in use.
    guard !isStopped, !session.isGone, session.connection == nil else {
      outbox.close(stream, fault: session.connection == nil ? nil : .duplicate)
      return
    }
    sessions[slot]?.connection = PeerMessageSession.Connection(stream: stream, isOurs: true, via: helper, now: now)
    slotByStream[stream] = slot
    sayHello(slot, isAnswer: false, into: &outbox)
    mark(slot)
  }

  package mutating func dialFailed(_ peer: NodeID, now: Instant, into outbox: inout Outbox) {
    let slot = place(of: peer)
    guard sessions[slot]?.isDialling == true else { return }
    sessions[slot]?.isDialling = false
    counters.channelsFailed += 1
    connectionLost(slot, now: now, into: &outbox)
  }

  /// Handles a connection that a peer has made. `frame` holds its `ChannelHello`.
  ///
  /// - Parameter isClient: whether the peer is a client, which cannot be dialled.
  package mutating func accepted(
    _ stream: StreamID, peer: NodeID, hello frame: RawSpan, isClient: Bool = false, via helper: NodeID? = nil,
    now: Instant,
    into outbox: inout Outbox
  ) {
    let hello: ChannelHello
    do throws(WireError) {
      var reader = ByteReader(frame)
      hello = try ChannelHello(from: &reader)
      guard !hello.isAnswer else { throw .malformed }
    } catch {
      refuse(stream, ChannelFault(error), into: &outbox)
      // A client without a session here causes no later event, so report now that it is gone.
      if isClient, generation(of: peer) == nil { outbox.messages.append(.clientGone(peer)) }
      return
    }
    if isClient, slotByPeer[peer] == nil { outbox.messages.append(.clientCame(peer)) }
    let slot = place(of: peer)
    guard let session = sessions[slot] else { return }
    if isClient {
      session.isWithClient = true
      mark(slot)
    }
    guard !isStopped, !session.isGone else {
      refuse(stream, .notMember, into: &outbox)
      return
    }
    switch session.verdict(on: hello, from: peer, at: identity) {
    case .take: take(stream, hello: hello, via: helper, slot: slot, now: now, into: &outbox)
    case .park:
      if let older = session.standby { forget(older.stream, fault: .duplicate, into: &outbox) }
      sessions[slot]?.standby = (stream, hello, helper)
      slotByStream[stream] = slot
    case .refuse: refuse(stream, .duplicate, into: &outbox)
    }
    mark(slot)
  }

  /// Handles the end of a stream that this side did not close.
  package mutating func closed(_ stream: StreamID, now: Instant, into outbox: inout Outbox) {
    guard let slot = slotByStream.removeValue(forKey: stream), let session = sessions[slot] else { return }
    if session.standby?.stream == stream {
      sessions[slot]?.standby = nil
      return
    }
    guard session.connection?.stream == stream else { return }
    dropConnection(slot)
    counters.channelsFailed += 1
    connectionLost(slot, now: now, into: &outbox)
  }

  /// Notes whether a stream takes more data at the moment.
  package mutating func writable(_ stream: StreamID, _ isWritable: Bool) {
    guard let slot = slotByStream[stream], let session = sessions[slot], let connection = session.connection,
      connection.stream == stream, connection.isWritable != isWritable
    else { return }
    session.connection?.isWritable = isWritable
    if isWritable { mark(slot) }
  }

  // MARK: Agreeing with the peer on what has arrived

  /// Accepts a connection that the peer has dialled, and answers its hello.
  private mutating func take(
    _ stream: StreamID, hello: ChannelHello, via helper: NodeID?, slot: Int, now: Instant,
    into outbox: inout Outbox
  ) {
    if let standby = sessions[slot]?.standby, standby.stream == stream {
      sessions[slot]?.standby = nil
      slotByStream[stream] = nil
    }
    if sessions[slot]?.connection != nil { disconnect(slot, fault: .duplicate, into: &outbox) }
    do throws(ChannelFault) {
      try agree(on: hello, slot: slot, now: now, into: &outbox)
    } catch {
      refuse(stream, error, into: &outbox)
      end(slot, .endedByPeer, now: now, into: &outbox)
      return
    }
    sessions[slot]?.connection = PeerMessageSession.Connection(stream: stream, isOurs: false, via: helper, now: now)
    slotByStream[stream] = slot
    let known = sessions[slot]?.connections ?? 0
    sessions[slot]?.connections = max(known, hello.connection) &+ 1
    sayHello(slot, isAnswer: true, into: &outbox)
    ready(slot, into: &outbox)
  }

  /// Handles the peer's answer to this node's hello, and opens the connection.
  mutating func answered(_ frame: RawSpan, slot: Int, now: Instant, into outbox: inout Outbox)
    throws(ChannelFault)
  {
    let hello: ChannelHello
    do throws(WireError) {
      var reader = ByteReader(frame)
      hello = try ChannelHello(from: &reader)
      guard hello.isAnswer else { throw .malformed }
    } catch { throw ChannelFault(error) }
    guard hello.generation >= sessions[slot]?.generation ?? 0,
      IncarnationJumpLimit.isAcceptable(from: sessions[slot]?.connections ?? 0, to: hello.connection)
    else { throw .contradiction }
    let connection = sessions[slot]?.connection
    // Take the new connection out of the session for now: `agree` may end the old session, which closes the connection
    // that it finds there.
    sessions[slot]?.connection = nil
    let agreed: Result<Void, ChannelFault>
    do throws(ChannelFault) {
      try agree(on: hello, slot: slot, now: now, into: &outbox)
      agreed = .success(())
    } catch { agreed = .failure(error) }
    sessions[slot]?.connection = connection
    try agreed.get()
    sessions[slot]?.connections = hello.connection
    ready(slot, into: &outbox)
  }

  /// Continues the session: sends everything that the peer lacks. If the peer's hello names a newer session (a higher
  /// generation), the old session ends first.
  private mutating func agree(
    on hello: ChannelHello, slot: Int, now: Instant, into outbox: inout Outbox
  ) throws(ChannelFault) {
    guard let session = sessions[slot] else { return }
    guard IncarnationJumpLimit.isAcceptable(from: session.generation, to: hello.generation),
      IncarnationJumpLimit.isAcceptable(from: session.connections, to: hello.connection)
    else { throw .contradiction }
    if hello.generation > session.generation {
      // A session that never had a connection has exchanged nothing, so it need not end.
      if session.isEstablished { end(slot, .endedByPeer, now: now, into: &outbox) }
      sessions[slot]?.generation = hello.generation
    }
    let isPeerBehind = hello.generation < session.generation
    for lane in MessageLane.allCases {
      // A peer that still has an older session begins the new one from chunk 0, whatever it has received before.
      let position = isPeerBehind ? ChannelHello.Position(expected: 0, window: hello[lane].window) : hello[lane]
      let before = sessions[slot]?.sending[lane].cost ?? 0
      try sessions[slot]?.sending[lane].resume(at: position) { message in
        if message.kind == .component { componentCost -= message.cost }
        session.peerLimit.acknowledged(message, by: session.peer, counters: &counters, into: &outbox)
      }
      laneCosts[lane] -= before - (sessions[slot]?.sending[lane].cost ?? 0)
    }
    sessions[slot]?.isEstablished = true
    sessions[slot]?.owesGreeting = false
    // The message lane whose turn it was begins a full turn on the new connection.
    sessions[slot]?.turn.isUnfinished = false
  }

  private mutating func sayHello(_ slot: Int, isAnswer: Bool, into outbox: inout Outbox) {
    guard let session = sessions[slot], let connection = session.connection else { return }
    let share = settings.share(connections: openConnections + 1)
    let start = outbox.bytes.count
    let hello = session.hello(isAnswer: isAnswer, share: share)
    hello.write(to: &outbox.bytes)
    outbox.streamActions.append(.write(connection.stream, start..<outbox.bytes.count))
    for lane in MessageLane.allCases { sessions[slot]?.receiving[lane].restart(window: Int(hello[lane].window)) }
  }

  /// Marks a session's connection as open for messages, because both sides have said hello.
  private mutating func ready(_ slot: Int, into outbox: inout Outbox) {
    sessions[slot]?.connection?.isOpen = true
    sessions[slot]?.redialAt = nil
    openConnections += 1
    counters.channelsOpened += 1
    mark(slot)
    guard let session = sessions[slot], let connection = session.connection else { return }
    // A peer that announces no limit shows that by its pong.
    if session.peerLimit.isAwaited { ping(slot, connection, now: connection.since, into: &outbox) }
    let flightLimit = connection.helper == nil ? .max : SessionRoute.flightLimit
    for lane in MessageLane.allCases { session.sending[lane].flightLimit = flightLimit }
    guard connection.helper == nil else {
      // Compression is not offered: the helper, which expands each frame, may not be able to.
      counters.channelsRelayed += 1
      return session.route.relayed(now: connection.since)
    }
    resetRoute(of: session, into: &outbox)
    guard settings.offersCompression else { return }
    let start = outbox.bytes.count
    outbox.bytes += CompressedFrame.offer
    outbox.streamActions.append(.write(connection.stream, start..<outbox.bytes.count))
  }

  // MARK: Lost connections, and dialling again

  /// Dials the peer if messages wait, unless there is a connection already, a dial, or a wait before the next dial.
  mutating func dialIfNeeded(_ session: PeerMessageSession, now: Instant, into outbox: inout Outbox) {
    guard session.needsConnection, session.connection == nil, !session.isDialling, !session.isWithClient,
      session.redialAt.map({ $0 <= now }) ?? true
    else { return }
    session.isDialling = true
    session.redialAt = nil
    counters.channelsDialled += 1
    if let helper = session.route.takeHelper() {
      outbox.routeRequests.append(.dial(session.peer, via: helper))
    } else {
      outbox.dials.append(session.peer)
    }
  }

  /// Handles a lost connection or a failed dial. Uses the connection that the peer has dialled meanwhile, if there is
  /// one. Otherwise, dials again later.
  mutating func connectionLost(_ slot: Int, now: Instant, into outbox: inout Outbox) {
    // The peer is leaving and has closed the connection, so no more answers will come.
    if sessions[slot]?.farewellEndsAt != nil { return endFarewell(slot, now: now, into: &outbox) }
    // Only the client can dial. It does so even without messages of its own, because the member may have some for it.
    if isClient, let session = sessions[slot], session.isEstablished { session.owesGreeting = true }
    if let standby = sessions[slot]?.standby {
      take(standby.stream, hello: standby.hello, via: standby.helper, slot: slot, now: now, into: &outbox)
    } else if let attempts = sessions[slot]?.attempts {
      let doubled = settings.redialInterval << min(attempts, 20)
      let wait = min(doubled, settings.redialLimit)
      sessions[slot]?.redialAt = now + wait / 2 + random.jitter(wait / 2)
      sessions[slot]?.attempts = attempts + 1
    }
    mark(slot)
  }

  /// Closes a connection because the peer is silent or has broken the protocol. The session continues on the next
  /// connection.
  mutating func fail(_ slot: Int, _ fault: ChannelFault, now: Instant, into outbox: inout Outbox) {
    guard let connection = sessions[slot]?.connection else { return }
    counters.count(fault)
    dropConnection(slot)
    forget(connection.stream, fault: fault, into: &outbox)
    connectionLost(slot, now: now, into: &outbox)
  }

  /// Closes all connections of a session.
  mutating func disconnect(_ slot: Int, fault: ChannelFault?, into outbox: inout Outbox) {
    if let connection = sessions[slot]?.connection {
      dropConnection(slot)
      forget(connection.stream, fault: fault, into: &outbox)
    }
    if let standby = sessions[slot]?.standby {
      sessions[slot]?.standby = nil
      forget(standby.stream, fault: fault, into: &outbox)
    }
  }

  private mutating func dropConnection(_ slot: Int) {
    if sessions[slot]?.connection?.isOpen == true { openConnections -= 1 }
    sessions[slot]?.connection = nil
  }

  private mutating func forget(_ stream: StreamID, fault: ChannelFault?, into outbox: inout Outbox) {
    slotByStream[stream] = nil
    outbox.close(stream, fault: fault)
  }

  mutating func refuse(_ stream: StreamID, _ fault: ChannelFault, into outbox: inout Outbox) {
    counters.count(fault)
    slotByStream[stream] = nil
    outbox.close(stream, fault: fault)
  }
}

extension PeerMessageSession {
  enum Verdict {
    /// Use the connection that the peer has just made, and close any other.
    case take
    /// Keep the connection that the peer has just made, in case this node's own dial fails.
    case park
    case refuse
  }

  /// Decides whether to use a connection that the peer has made, as this node may have another one or be dialling.
  ///
  /// When both sides dial at once, both keep the connection that the lower NodeID has dialled. An old connection number
  /// in the peer's hello reveals this case.
  func verdict(on hello: ChannelHello, from peer: NodeID, at identity: NodeID) -> Verdict {
    guard !isOutdated(hello) else { return .refuse }
    guard let connection else { return isDialling && identity < peer ? .park : .take }
    // The peer dials one connection at a time, so it has given up its previous connection.
    guard connection.isOurs else { return .take }
    guard connection.isOpen else { return identity < peer ? .park : .take }
    if hello.connection >= connections { return .take }
    return identity < peer ? .refuse : .take
  }

  /// Whether a hello was delayed, and the peer has acknowledged more on a later connection since.
  private func isOutdated(_ hello: ChannelHello) -> Bool {
    guard hello.generation <= generation, hello.connection < connections else { return false }
    return MessageLane.allCases.contains {
      sending[$0].isAcknowledged(from: hello.generation == generation ? hello[$0].expected : 0)
    }
  }
}
