/// One node's message sessions with all its peers: a state machine without sockets or a clock, whose caller tells it
/// what has happened and when.
///
/// Between two living processes, the messages of a lane (one flow of messages) arrive in order, each once and
/// unchanged, over any number of connections. When that cannot be kept, both sides are told, and the sender learns the
/// outcome of each message.
///
/// ```
/// send ─▶ queue of the peer's session ─▶ chunks ─▶ frames ─▶ connection ┄┄▶ chunks ─▶ message ─▶ received
///           ◀────────────── finished ◀── cumulative acknowledgement ◀┄┄ everything below n is here
/// ```
/// - **Connections** are made when messages wait. While the peer is a member, a lost connection is made again after a
///   growing wait. Unacknowledged messages are sent again on it, and the receiver drops duplicates. When both sides
///   dial at once, they keep the connection that the lower NodeID dialled.
/// - **Broken links**: a session whose peer answers only through a third member moves to a connection through that
///   member, and back when the link works again.
/// - **Ends**: when the peer dies or leaves, its session ends. Messages that were never written whole end as
///   `notDelivered`, the others as `unknown`. The next session has a higher number (generation), which the first frame
///   of the next connection tells the peer. The peer then ends the old session too.
/// - **Clients** are not members and cannot be dialled. A member waits for them, and ends the session when they have
///   been gone for `clientTimeout`. A client ends an idle session, while members close only the idle connection.
/// - **Bounds**: limits apply to the sender's queue, to the bytes that a receiver accepts, and to incomplete messages.
///   They rest on totals that always equal the sums over all sessions, which the simulator checks.
///
/// - **Getters** read: `nextDeadline`, `counters`, and what is occupied, to compare with the bounds.
/// - **Perform**: `send`, `consumed`.
/// - **Receive**: `opened`, `accepted`, `received`, `closed`, `dialFailed`, `writable`, `peerGone`, `peerLeft`,
///   `peerReturned`, `peerForgotten`, `peerRefused`, `clientGone`, `relayFound`.
/// - **Advance**: `advance(to:)` when `nextDeadline` is reached.
/// - **Flush** after any number of these calls: only then is anything written or dialled, so that many small messages
///   share a frame.
package struct Messenger: ~Copyable {
  package let identity: NodeID
  let isClient: Bool
  let settings: MessagingSettings
  var random: PRNG
  package internal(set) var counters = MessagingCounters()

  // Sessions with peers. A session keeps its index, its slot, until it is forgotten. Free slots are nil.
  var sessions: [PeerMessageSession?] = []
  private var freeSlots: [Int] = []
  // Index in `sessions` for each peer. Never iterated, because a dictionary's order differs from run to run.
  private(set) var slotByPeer: [NodeID: Int] = [:]
  var slotByStream: [StreamID: Int] = [:]
  /// Indexes in `sessions` of the sessions that have changed, which the next `flush` has to visit.
  var dirty: [Int] = []
  private var timers = TimerTable<MessengerTimer>()

  /// Number (generation) of the first session with a new peer. It is above the numbers of all forgotten sessions,
  /// because their peers may remember them.
  private var generationFloor: UInt64 = 0
  /// Bytes of all messages that peers have yet to acknowledge, for each message lane, including overhead.
  var laneCosts = PerLane { _ in 0 }
  /// The part of `laneCosts` that the messages of components take.
  var componentCost = 0
  var openConnections = 0
  var assembly: ReassemblyMemoryBudget
  private(set) var isStopped = false

  /// - Parameter isClient: whether this process is a client, not a member.
  package init(
    identity: NodeID, configuration: MessagingConfiguration, randomSeed: UInt64, isClient: Bool = false
  ) {
    self.identity = identity
    self.isClient = isClient
    settings = MessagingSettings(configuration)
    random = PRNG(seed: randomSeed)
    assembly = ReassemblyMemoryBudget(limit: settings.assemblyLimit, messageLimit: settings.messageLimit)
  }

  // MARK: State for the driver and for tests

  /// When to call `advance(to:)` next, to handle a timeout; nil if nothing will be due.
  package var nextDeadline: Instant? { timers.nextDeadline }
  /// Number of sessions with peers, whether or not they have a connection at present.
  package var sessionCount: Int { sessions.count - freeSlots.count }
  package var connectionCount: Int { openConnections }

  /// The invariant that this messenger or a `PeerMessageSession` breaks; nil if all hold.
  package var brokenInvariant: String? {
    let sessions = sessions.compactMap(\.self)
    let open = sessions.compactMap(\.connection).count(where: \.isOpen)
    if open != openConnections { return "it has miscounted its open connections" }
    for lane in MessageLane.allCases {
      let cost = sessions.reduce(0) { $0 + $1.sending[lane].cost }
      if cost != laneCosts[lane] { return "it has miscounted the bytes that wait for its peers" }
    }
    return sessions.compactMap(\.brokenInvariant).first
  }
  package var connectedPeers: [NodeID] {
    sessions.compactMap { session in session.flatMap { $0.connection?.isOpen == true ? $0.peer : nil } }
  }
  /// Whether a connection belongs to one of the messenger's sessions.
  package func uses(_ stream: StreamID) -> Bool { slotByStream[stream] != nil }
  /// Whether `flush` has anything to send, or peers to dial.
  package var hasWork: Bool { !dirty.isEmpty }
  /// Bytes of all messages that peers have yet to acknowledge, over all lanes, including overhead.
  package var waitingCost: Int { MessageLane.allCases.reduce(0) { $0 + laneCosts[$1] } }
  /// Memory of partly received messages, in bytes.
  package var assemblingBytes: Int { assembly.used }

  package func generation(of peer: NodeID) -> UInt64? { slotByPeer[peer].flatMap { sessions[$0]?.generation } }

  // MARK: Sending messages, and freeing the space of handled ones

  /// Queues a message; `flush` sends it.
  ///
  /// - Parameters:
  ///   - isPressing: whether the peer is to acknowledge the message at once, because a task waits for the outcome.
  /// - Throws: when the message was not accepted. Nothing has changed then, and no outcome follows.
  package mutating func send(
    _ message: Message, to peer: NodeID, lane: MessageLane, isPressing: Bool = false
  ) throws(SendRefusal) {
    guard !isStopped else { throw refused(message, .stopped) }
    guard message.isBatch || message.payload.count <= settings.limit(of: message.kind) else {
      throw refused(message, .tooLong)
    }
    let slot = place(of: peer)
    guard let session = sessions[slot], !session.isGone else { throw refused(message, .notMember) }
    guard hasRoom(for: message, in: lane, of: session) else { throw refused(message, .full) }
    counters.messagesAccepted += UInt64(message.count)
    laneCosts[lane] += message.cost
    if message.kind == .component { componentCost += message.cost }
    session.sending[lane].append(message, isPressing: isPressing)
    switch message.kind {
    case .request: message.forEachOutcome { number, _ in session.awaitedReplies.insert(SerialNumber(number)) }
    case .cancellation: session.awaitedReplies.remove(SerialNumber(message.request))
    case .send, .reply, .failure, .publication, .spreadReport, .seriesQuery, .seriesStart, .order, .latest, .component:
      break
    }
    mark(slot)
  }

  private func hasRoom(for message: Message, in lane: MessageLane, of session: PeerMessageSession) -> Bool {
    let cost = message.cost
    var waiting: (forPeer: Int, inAll: Int)
    switch lane {
    case .messages, .bulk:
      waiting = (session.outboxCost, laneCosts[.messages] + laneCosts[.bulk])
      guard message.kind != .component else { break }
      // The application was told that its message is accepted, by a count that leaves out the messages of components.
      waiting = (waiting.forPeer - session.sending[.messages].componentCost, waiting.inAll - componentCost)
    case .broadcasts: waiting = (session.sending[.broadcasts].cost, laneCosts[.broadcasts])
    // Replies need no limit here, because the requests, publications and questions that cause them are limited.
    case .replies: return true
    }
    return (waiting.forPeer == 0 || waiting.forPeer + cost <= settings.outboxLimit)
      && (waiting.inAll == 0 || waiting.inAll + cost <= settings.outboxLimitInAll)
  }

  /// Frees the space of messages that the application has handled, so that their sender may send more.
  ///
  /// - Parameter cost: sum of `ChunkLimits.cost(of:)` over these messages.
  package mutating func consumed(cost: Int, from origin: MessengerEvent.Origin) {
    guard let slot = slotByPeer[origin.peer], let session = sessions[slot], session.generation == origin.generation
    else {
      return
    }
    session.receiving[origin.lane].release(cost)
    offerRoom(slot, lane: origin.lane)
  }

  private mutating func refused(_ message: Message, _ refusal: SendRefusal) -> SendRefusal {
    counters.messagesRefused += UInt64(message.count)
    return refusal
  }

  // MARK: Members and clients that come and go

  /// Ends the session with a peer that died, left or was replaced by a new process.
  package mutating func peerGone(_ peer: NodeID, now: Instant, into outbox: inout Outbox) {
    guard let slot = slotByPeer[peer], sessions[slot]?.isGone == false else { return }
    sessions[slot]?.isGone = true
    end(slot, .peerGone, now: now, into: &outbox)
    sessions[slot]?.isDialling = false
  }

  /// Handles a member that is leaving. It still answers what it has received, so an open connection is used until the
  /// member closes it, or for `farewellTime`. Then the session ends.
  package mutating func peerLeft(_ peer: NodeID, now: Instant, into outbox: inout Outbox) {
    guard let slot = slotByPeer[peer], let session = sessions[slot], !session.isGone else { return }
    guard session.connection?.isOpen == true else { return peerGone(peer, now: now, into: &outbox) }
    session.isGone = true
    session.farewellEndsAt = now + MessagingSettings.farewellTime
    mark(slot)
  }

  /// Handles a member that a client's list no longer has. The member may be leaving, and then still answers. So messages
  /// that are on their way get `unlistedTime` before the session is forgotten.
  package mutating func peerUnlisted(_ peer: NodeID, now: Instant, into outbox: inout Outbox) {
    guard let slot = slotByPeer[peer], let session = sessions[slot] else { return }
    guard session.connection?.isOpen == true, session.isBusy, !session.isSilent else {
      peerGone(peer, now: now, into: &outbox)
      return peerForgotten(peer, now: now, into: &outbox)
    }
    session.isGone = true
    session.farewellEndsAt = session.farewellEndsAt ?? now + MessagingSettings.unlistedTime
    mark(slot)
  }

  /// Ends the session with a peer that can give no more answers after its leave.
  mutating func endFarewell(_ slot: Int, now: Instant, into outbox: inout Outbox) {
    guard isClient, let peer = sessions[slot]?.peer else { return end(slot, .peerGone, now: now, into: &outbox) }
    peerForgotten(peer, now: now, into: &outbox)
  }

  /// Allows messages again to a peer that was gone and is back.
  package mutating func peerReturned(_ peer: NodeID, now: Instant) {
    guard let slot = slotByPeer[peer], sessions[slot]?.isGone == true else { return }
    sessions[slot]?.isGone = false
    sessions[slot]?.attempts = 0
    sessions[slot]?.redialAt = nil
    // Connects even without messages, because the peer may not know that the old session has ended here.
    if sessions[slot]?.connections != 0 { sessions[slot]?.owesGreeting = true }
    mark(slot)
  }

  /// Forgets the session with a peer that is gone.
  package mutating func peerForgotten(_ peer: NodeID, now: Instant, into outbox: inout Outbox) {
    guard let slot = slotByPeer[peer], let session = sessions[slot], session.isGone else { return }
    if session.farewellEndsAt != nil { end(slot, .peerGone, now: now, into: &outbox) }
    generationFloor = max(generationFloor, session.generation &+ 1)
    slotByPeer[peer] = nil
    sessions[slot] = nil
    freeSlots.append(slot)
  }

  /// For clients: the dialled member refuses this client. The messages that wait for that member get their outcome.
  package mutating func peerRefused(_ peer: NodeID, now: Instant, into outbox: inout Outbox) {
    guard let slot = slotByPeer[peer], sessions[slot]?.isDialling == true else { return }
    sessions[slot]?.isDialling = false
    sessions[slot]?.owesGreeting = false
    counters.channelsFailed += 1
    end(slot, .peerGone, now: now, into: &outbox)
  }

  /// For members: a client has said goodbye, was away for too long, or has become a member. Its session ends and is
  /// forgotten.
  package mutating func clientGone(_ peer: NodeID, now: Instant, into outbox: inout Outbox) {
    guard let slot = slotByPeer[peer], sessions[slot]?.isWithClient == true else { return }
    peerGone(peer, now: now, into: &outbox)
    peerForgotten(peer, now: now, into: &outbox)
    outbox.messages.append(.clientGone(peer))
  }

  /// Ends all sessions. After that, no message is sent or accepted.
  package mutating func stop(now: Instant, into outbox: inout Outbox) {
    guard !isStopped else { return }
    isStopped = true
    for slot in sessions.indices where sessions[slot] != nil { end(slot, .stopped, now: now, into: &outbox) }
    timers.removeAll()
  }

  // MARK: Handling timeouts, and sending what waits

  /// Does all that is due at `now`, such as handling timeouts. A call that comes early or late does no harm.
  package mutating func advance(to now: Instant, into outbox: inout Outbox) {
    while let timer = timers.popDue(at: now) {
      let slot = Int(truncatingIfNeeded: timer.key)
      // Only the session's earliest timer counts; others are outdated.
      guard sessions[slot] != nil, sessions[slot]?.wakeAt == timer.deadline else { continue }
      sessions[slot]?.wakeAt = nil
      expire(slot, now: now, into: &outbox)
      mark(slot)
    }
  }

  /// Sends messages and dials peers, for all sessions that have changed since the last `flush`.
  package mutating func flush(now: Instant, into outbox: inout Outbox) {
    offerReleasedMemory()
    // The indexes stay valid, because nothing in this loop appends to `dirty`.
    for position in dirty.indices {
      let slot = dirty[position]
      guard let session = sessions[slot] else { continue }
      session.isDirty = false
      guard !isStopped else { continue }
      session.noteAbsence(now: now)
      pump(session, slot, now: now, into: &outbox)
      if session.connection == nil { dialIfNeeded(session, now: now, into: &outbox) }
      session.noteWaiting(now: now)
      arm(session, slot)
    }
    dirty.removeAll(keepingCapacity: true)
  }

  mutating func mark(_ slot: Int) {
    guard let session = sessions[slot], !session.isDirty else { return }
    session.isDirty = true
    dirty.append(slot)
  }

  private mutating func arm(_ session: PeerMessageSession, _ slot: Int) {
    guard let deadline = session.deadline(settings) else { return }
    if let wakeAt = session.wakeAt, wakeAt <= deadline { return }
    session.wakeAt = deadline
    timers.set(.session, key: UInt64(slot), at: deadline)
  }

  // MARK: Finding the session with a peer

  /// Returns the index in `sessions` of the session with a peer. Creates the session if there is none.
  mutating func place(of peer: NodeID) -> Int {
    if let slot = slotByPeer[peer] { return slot }
    let session = PeerMessageSession(peer: peer, generation: generationFloor)
    let slot: Int
    if let free = freeSlots.popLast() {
      slot = free
      sessions[slot] = session
    } else {
      slot = sessions.count
      sessions.append(session)
    }
    slotByPeer[peer] = slot
    return slot
  }

  // MARK: Ending a session

  /// Ends a session: reports for each waiting message whether it may have arrived, and closes the connection. If the
  /// session was used, the next one gets a higher number (generation).
  ///
  /// - Parameter reason: nil when nothing was under way, so that no event is needed.
  mutating func end(_ slot: Int, _ reason: SessionEnd?, now: Instant, into outbox: inout Outbox) {
    guard let session = sessions[slot] else { return }
    for message in session.peerLimit.takeUndecided().flatMap(\.unpacked) {
      Self.finish(message, to: session.peer, .unknown, counters: &counters, into: &outbox)
    }
    for lane in MessageLane.allCases {
      laneCosts[lane] -= session.sending[lane].cost
      componentCost -= session.sending[lane].componentCost
      sessions[slot]?.sending[lane].endAll { [peer = session.peer] message, outcome in
        let outcome = outcome == .unknown && session.hasPeerStopped ? .notDelivered : outcome
        Self.finish(message, to: peer, outcome, counters: &counters, into: &outbox)
      }
      assembly.release(session.receiving[lane].assembling, slot: slot, lane: lane)
    }
    for lane in MessageLane.allCases { laneCosts[lane] += sessions[slot]?.sending[lane].cost ?? 0 }
    let wasUsed = session.isEstablished || session.connection != nil
    if session.isEstablished, let reason {
      counters.sessionsBroken += 1
      outbox.messages.append(.broken(session.peer, generation: session.generation, reason))
    }
    sessions[slot]?.receiving = PerLane { _ in ReceiveLane() }
    sessions[slot]?.isEstablished = false
    sessions[slot]?.farewellEndsAt = nil
    sessions[slot]?.waitsSince = nil
    if session.isSilent {
      session.isSilent = false
      outbox.messages.append(.silenceEnded(session.peer))
    }
    resetRoute(of: session, into: &outbox)
    if wasUsed { sessions[slot]?.generation = session.generation &+ 1 }
    disconnect(slot, fault: nil, into: &outbox)
    mark(slot)
  }

  static func finish(
    _ message: Message, to peer: NodeID, _ outcome: MessageOutcome, counters: inout MessagingCounters,
    into outbox: inout Outbox
  ) {
    switch outcome {
    case .delivered: counters.messagesDelivered += UInt64(message.count)
    case .notDelivered: counters.messagesNotDelivered += 1
    case .unknown: counters.messagesUnknown += 1
    }
    message.forEachOutcome { outbox.messages.append(.finished(number: $0, cost: $1, to: peer, outcome)) }
  }
}

enum MessengerTimer: UInt8, BitwiseCopyable {
  case session
}

/// Limits the memory of partly received messages, over all sessions.
///
/// When memory is short, only one message may continue. So at least one is always completed, and frees its memory.
struct ReassemblyMemoryBudget {
  private let softLimit: Int
  private(set) var used = 0
  private var holder: (slot: Int, lane: MessageLane)?
  /// Whether a partly received message was stopped for lack of memory. Then `hasRoomAgain` tells whether memory was
  /// freed since.
  private var isHoldingBack = false
  private(set) var hasRoomAgain = false

  init(limit: Int, messageLimit: Int) { softLimit = limit - messageLimit }

  mutating func add(_ bytes: Int) { used += bytes }

  mutating func release(_ bytes: Int, slot: Int, lane: MessageLane) {
    used -= bytes
    if let holder, holder == (slot, lane) { self.holder = nil }
    if isHoldingBack, used <= softLimit || holder == nil { hasRoomAgain = true }
  }

  /// Returns whether there is memory to receive more of a lane's incomplete message. When memory is short, the first
  /// lane that asks gets the rest.
  mutating func reserveMemory(_ slot: Int, _ lane: MessageLane) -> Bool {
    guard used > softLimit else { return true }
    guard let holder else {
      self.holder = (slot, lane)
      return true
    }
    if holder == (slot, lane) { return true }
    isHoldingBack = true
    return false
  }

  mutating func roomWasOffered() {
    hasRoomAgain = false
    isHoldingBack = false
  }
}
