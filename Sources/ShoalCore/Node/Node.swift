/// The state machines of one process: membership, messages, broadcasts and components. They share one outbox (list of
/// actions to carry out) and one deadline.
///
/// ```
///            ┌────────── members, connections ──────────┐
/// driver ─▶ engine                                      ▼
///   ▲          ▲ ◀── dials ── messenger ◀─ messages ─▶ broadcaster, components
///   └── outbox ┴───────────────┴───────────────────────┘
/// ```
/// A driver provides sockets, time and a disk; the simulator provides virtual ones. After any number of calls to
/// `engine` or to the node itself, the driver calls `settle`. Then it carries out what is in the outbox, and empties
/// it.
package struct Node<Membership: NodeEngine & ~Copyable>: ~Copyable {
  package var engine: Membership
  /// Set when this node passes anything to the engine. Messages, broadcasts and components seldom do.
  private var wasEngineCalled = false
  package private(set) var messenger: Messenger
  package private(set) var broadcaster: Broadcaster
  private var broadcasts = BroadcastOutbox()
  private var components: ComponentHost
  private var peers = PeerList()

  /// - Parameters:
  ///   - identity: the engine's NodeID.
  ///   - randomSeed: seed for the waits before dialling again, and for the random numbers of components.
  ///   - isClient: whether this process is a client, not a member.
  ///   - states: what components had saved before a restart, by their names; nil without a state file.
  package init(
    _ engine: consuming Membership, identity: NodeID, configuration: MessagingConfiguration, randomSeed: UInt64,
    isClient: Bool = false, components: [any Component] = [], states: [String: PersistedComponentData]? = nil
  ) {
    self.engine = engine
    messenger = Messenger(
      identity: identity, configuration: configuration, randomSeed: randomSeed, isClient: isClient)
    broadcaster = Broadcaster(identity: identity, configuration: configuration)
    self.components = ComponentHost(
      components, at: identity, randomSeed: randomSeed, states: states, messageLimit: configuration.messageLimit)
  }

  /// When to call `advance(to:)` next, to handle a timeout; nil if nothing will be due.
  package var nextDeadline: Instant? {
    Instant.earlier(
      .earlier(engine.nextDeadline, messenger.nextDeadline), .earlier(broadcaster.nextDeadline, components.nextDeadline)
    )
  }

  /// Whether `settle` has something to do, even if the outbox is empty.
  package var hasWork: Bool {
    messenger.hasWork || !broadcasts.isEmpty || components.hasWork || components.isNew(engine.candidacy)
  }

  // MARK: Events of connections

  /// Passes a received frame to the messenger or the engine, whichever uses the connection.
  package mutating func streamReceived(
    _ id: StreamID, frame: RawSpan, now: Now, into outbox: inout Outbox
  ) {
    if messenger.uses(id) {
      if engine.doubtsStreams, messenger.isWithMember(id) { changeEngine { $0.noteWorkingStream() } }
      messenger.received(frame, on: id, now: now.monotonic, into: &outbox)
    } else {
      changeEngine { $0.streamReceived(id, frame: frame, now: now, into: &outbox) }
    }
  }

  /// Handles a failed dial, or the end of a connection that this node did not close.
  package mutating func streamClosed(
    _ id: StreamID, failure: StreamFailure, now: Now, into outbox: inout Outbox
  ) {
    if messenger.uses(id) {
      messenger.closed(id, now: now.monotonic, into: &outbox)
    } else {
      changeEngine { $0.streamClosed(id, failure: failure, now: now, into: &outbox) }
    }
  }

  /// Notes whether a connection takes more data at the moment. Called after each write of messages.
  package mutating func streamWritable(_ id: StreamID, _ isWritable: Bool) {
    if messenger.uses(id) {
      messenger.writable(id, isWritable)
    } else {
      changeEngine { $0.streamWritable(id, isWritable) }
    }
  }

  // MARK: Commands of the application

  package mutating func perform(_ command: MessageCommand, now: Now, into outbox: inout Outbox) {
    switch command {
    case .send(let message, let peer, let lane, let isPressing):
      do throws(SendRefusal) {
        guard engine.canSend(to: peer) else { throw .notMember }
        try messenger.send(message, to: peer, lane: lane, isPressing: isPressing)
      } catch {
        message.forEachOutcome { outbox.messages.append(.refused(number: $0, cost: $1, to: peer, error)) }
      }
    case .publish(let message, let topic):
      let instant = noteTerm(at: now)
      broadcaster.publish(
        message.payload, message: message.number, to: topic, name: message.name, correlation: message.correlation,
        context: message.context, members: livingPeers(), now: instant, into: &broadcasts)
    case .consumed(let cost, let origin): messenger.consumed(cost: cost, from: origin)
    case .publicationsHandled(let cost):
      broadcaster.handled(cost: cost, now: noteTerm(at: now), into: &broadcasts)
    case .subscribe(let topics, let gained):
      broadcaster.subscribe(to: topics, gained: gained, now: noteTerm(at: now), into: &broadcasts)
    case .endClient(let peer): messenger.clientGone(peer, now: now.monotonic, into: &outbox)
    }
  }

  /// Stops waiting for one of this member's publications.
  ///
  /// - Returns: the progress so far, and whether the publication was taken back before any member got it. Nil when its
  ///   outcome was reported or it never existed.
  package mutating func giveUp(publication message: UInt64, now: Now) -> (
    progress: BroadcastProgress, isTakenBack: Bool
  )? {
    guard let progress = broadcaster.progress(ofMessage: message) else { return nil }
    return (progress, broadcaster.withdraw(message: message, now: noteTerm(at: now), into: &broadcasts))
  }

  /// This node's component of a type, for reading; nil when the node has none.
  package func component<Kind: Component>(_ type: Kind.Type) -> Kind? { components.component(type) }

  /// Runs `body` with a component of this node and its context.
  ///
  /// - Returns: what `body` returns; nil when the node has no component of that type.
  package mutating func withComponent<Kind: Component, Result>(
    _ type: Kind.Type, now: Now, _ body: (inout Kind, inout ComponentContext) -> Result
  ) -> Result? {
    components.call(type, now: noteTerm(at: now), body)
  }

  /// Notes that the state of a component is on disk, up to this version.
  package mutating func written(_ version: UInt64, of component: String, now: Now) {
    components.written(version, of: component, now: noteTerm(at: now))
  }

  // MARK: Handling timeouts, and stopping

  /// Does all that is due at `now`, such as handling timeouts. A call that comes early or late does no harm.
  package mutating func advance(to now: Now, into outbox: inout Outbox) {
    changeEngine { $0.advance(to: now, into: &outbox) }
    messenger.advance(to: now.monotonic, into: &outbox)
    broadcaster.advance(to: noteTerm(at: now), into: &broadcasts)
    components.advance(to: noteTerm(at: now))
  }

  /// Ends all sessions: each waiting message gets its outcome, and nothing is sent any more. Waiting publications get
  /// no outcome.
  package mutating func stop(now: Now, into outbox: inout Outbox) {
    broadcaster.stop()
    components.stop()
    messenger.stop(now: now.monotonic, into: &outbox)
    _ = broadcasts.takeAll()
    _ = outbox.takeForNode()
  }

  // MARK: Passing events between the parts of the node

  /// Whether `settle` has to be called, or the outbox has actions to carry out. The outbox does not change; `inout`
  /// avoids a copy.
  package mutating func hasMore(in outbox: inout Outbox) -> Bool { hasWork || !outbox.isEmpty }

  /// Returns whether this node has passed anything to the engine since the last call. Direct calls of `engine` do not count.
  package mutating func takeEngineCall() -> Bool { exchange(&wasEngineCalled, with: false) }

  /// Passes events between the parts of the node until none is left, and writes waiting messages.
  package mutating func settle(now: Now, into outbox: inout Outbox) {
    if outbox.warnings.contains(.returnedFromDeath) {
      messenger.dropSilentConnections(now: now.monotonic, into: &outbox)
    }
    while outbox.hasOutput || hasWork {
      followEngine(now: now, into: &outbox)
      followMessages(now: now, into: &outbox)
      carryOutBroadcasts(now: now, into: &outbox)
      sendForComponents(now: now, into: &outbox)
      messenger.flush(now: now.monotonic, into: &outbox)
      while !outbox.routeRequests.isEmpty {
        let request = outbox.routeRequests.removeFirst()
        changeEngine { $0.perform(request, now: now, into: &outbox) }
      }
      let dials = outbox.dials
      guard !dials.isEmpty else { continue }
      outbox.dials.removeAll(keepingCapacity: true)
      for peer in dials { changeEngine { $0.openChannel(to: peer, now: now, into: &outbox) } }
    }
  }

  /// Tells messenger, broadcaster and components which members have come and gone. Gives the messenger its new
  /// connections.
  private mutating func followEngine(now: Now, into outbox: inout Outbox) {
    guard outbox.hasEngineOutput else { return }
    let instant = noteTerm(at: now)
    for event in outbox.newEvents { peers.follow(event) }
    while let event = outbox.nextEvent() {
      messenger.follow(event, now: instant, into: &outbox)
      broadcaster.follow(event, now: instant, into: &broadcasts)
      if !components.isEmpty { components.follow(event, peers: livingPeers(), seats: engine.seatHolders, now: instant) }
    }
    while let handover = outbox.nextHandover() {
      switch handover {
      case .opened(let id, let peer, let helper):
        messenger.opened(id, peer: peer, via: helper, now: instant, into: &outbox)
      case .failed(let peer): messenger.dialFailed(peer, now: instant, into: &outbox)
      case .accepted(let id, let peer, let hello, let isClient, let helper):
        // The peer's hello is copied, because the answer is written to the same buffer.
        let hello = Array(outbox.bytes[hello])
        messenger.accepted(
          id, peer: peer, hello: hello.rawSpan, isClient: isClient, via: helper, now: instant, into: &outbox)
      case .detour(let peer, let helper, let isGuess):
        messenger.relayFound(to: peer, via: helper, isGuess: isGuess, now: instant, into: &outbox)
      case .refused(let peer, _): messenger.peerRefused(peer, now: instant, into: &outbox)
      case .gone(let peer): messenger.peerUnlisted(peer, now: instant, into: &outbox)
      }
    }
  }

  /// Passes messages and outcomes to the components and the broadcaster, except those for the application.
  private mutating func followMessages(now: Now, into outbox: inout Outbox) {
    let events = outbox.takeForNode()
    guard !events.isEmpty else { return }
    let instant = noteTerm(at: now)
    for event in events {
      switch event {
      case .received(let message, let origin) where message.kind == .component:
        // Components trust the components of other members. Clients have no components, so messages from clients are
        // dropped here.
        if engine.takesBroadcasts(from: origin.peer) {
          components.received(message, from: origin.peer, now: instant)
        }
        messenger.consumed(cost: message.cost, from: origin)
      case .received(let message, let origin) where !engine.takesBroadcasts(from: origin.peer):
        broadcaster.ownCounters.ofUnknownPublishers += 1
        messenger.consumed(cost: message.cost, from: origin)
      case .received(let message, let origin):
        broadcaster.received(
          message, from: origin, isMember: { engine.knows($0) }, now: instant, into: &broadcasts)
      case .finished(let number, _, let peer, let outcome) where number >= ComponentHost.firstNumber:
        components.finished(number, to: peer, outcome, now: instant)
      case .finished(let number, _, let peer, let outcome):
        broadcaster.finished(number, to: peer, outcome, now: instant, into: &broadcasts)
      case .refused(let number, _, let peer, _) where number >= ComponentHost.firstNumber:
        components.finished(number, to: peer, .notDelivered, now: instant)
      case .refused(let number, _, let peer, let refusal):
        broadcaster.refused(number, to: peer, refusal, now: instant, into: &broadcasts)
      case .clientGone(let peer):
        changeEngine { $0.clientGone(peer) }
        outbox.leave(event)
      case .broken, .closed, .clientCame, .silent, .silenceEnded: break
      }
    }
    outbox.reuse(consume events)
  }

  private mutating func carryOutBroadcasts(now: Now, into outbox: inout Outbox) {
    guard !broadcasts.isEmpty else { return }
    let instant = noteTerm(at: now)
    let (actions, events) = broadcasts.takeAll()
    for action in actions {
      switch action {
      case .consumed(let cost, let origin): messenger.consumed(cost: cost, from: origin)
      case .askForMembers: broadcaster.membersKnown(livingPeers(), now: instant, into: &broadcasts)
      case .send(let message, let peer, let lane):
        do throws(SendRefusal) {
          guard engine.canSend(to: peer) else { throw .notMember }
          try messenger.send(message, to: peer, lane: lane, isPressing: lane == .broadcasts)
        } catch { broadcaster.refused(message.number, to: peer, error, now: instant, into: &broadcasts) }
      }
    }
    outbox.publications += events
  }

  private mutating func sendForComponents(now: Now, into outbox: inout Outbox) {
    guard !components.isEmpty else { return }
    for request in components.finishStep(engine.candidacy, now: now.monotonic, into: &outbox) {
      changeEngine { $0.perform(request, now: now, into: &outbox) }
    }
    outbox.states += components.takeStates(now: now.monotonic)
    for (message, peer, awaitsOutcome) in components.takeMessages() {
      let isPressing = awaitsOutcome || messenger.settings.acknowledgesLate
      do throws(SendRefusal) {
        guard engine.canSend(to: peer) else { throw .notMember }
        try messenger.send(message, to: peer, lane: .messages, isPressing: isPressing)
      } catch { components.finished(message.number, to: peer, .notDelivered, now: now.monotonic) }
    }
  }

  private mutating func changeEngine(_ body: (inout Membership) -> Void) {
    wasEngineCalled = true
    body(&engine)
  }

  private mutating func livingPeers() -> [NodeID] { peers.current(in: engine) }

  /// Tells components and the broadcaster whether this member is the coordinator now. Returns the monotonic time.
  private mutating func noteTerm(at now: Now) -> Instant {
    let instant = now.monotonic
    if !components.isEmpty {
      components.isCoordinating = engine.ownEpoch(at: instant) != nil
      if components.voterChanges != engine.voterChanges {
        components.follow(engine.seatHolders, after: engine.voterChanges, now: instant)
      }
      components.noteVotes(isOwnBlank: engine.hasBlankVote, isMajorityBlank: engine.isElectedByBlankMajority)
      components.networkProvenUntil = engine.networkProvenUntil
      components.wallMilliseconds = now.wallMilliseconds
    }
    if broadcaster.isSequencing { broadcaster.noteTerm(engine.ownEpoch(at: instant)) }
    return instant
  }
}
