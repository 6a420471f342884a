/// Exchange of messages between two processes, over any number of connections one after the other.
///
/// A session belongs to the peer's NodeID. It ends when this node considers the peer dead or gone, or when the peer
/// reports that a newer session has begun (a higher `generation`). The next session counts its chunks from 0. A session
/// uses one connection at a time.
///
/// The simulator checks the invariants of each `SendLane`, and these:
///
/// - Chunks are under way only in a session that has had an open connection.
/// - No connection is kept in reserve beside an open one.
///
/// It is a class because it is large, and is read several times for each message. Each read of a struct would copy it.
/// Only the messenger refers to it.
final class PeerMessageSession {
  let peer: NodeID
  /// Number of the session with the peer. It rises each time that a session ends, so that the peer notices the new
  /// one.
  var generation: UInt64
  /// Whether the session has had an open connection, so that messages may have been exchanged.
  var isEstablished = false
  /// Whether this node considers the peer dead or gone.
  var isGone = false
  /// Time until which a leaving peer may still answer requests; nil for other peers.
  var farewellEndsAt: Instant?
  /// Since when this node has waited for the peer to send anything; nil while it does not wait.
  var waitsSince: Instant?
  /// Whether the peer has sent nothing for `silenceTimeout` while this node waited for it.
  var isSilent = false
  /// Whether the peer is a client: it dials, and decides how long a connection is kept.
  var isWithClient = false
  /// When the peer, a client, lost its connection to this member; nil while it has one, and for peers that are members.
  var absentSince: Instant?
  /// Whether to connect even without messages to send: to tell the peer that a new session has begun, or to get
  /// messages that wait at the peer.
  var owesGreeting = false
  var peerLimit = PeerMessageSizeLimit()
  /// Whether the peer has said that it stops, and has acknowledged all that it has received.
  var hasPeerStopped = false

  var sending = PerLane { SendLane($0) }
  var receiving = PerLane { _ in ReceiveLane() }
  var turn = LaneTurn()

  var connection: Connection?
  /// Whether this node is dialling the peer.
  var isDialling = false
  /// Connection that the peer has made. It is used only if this node's own dial fails.
  var standby: (stream: StreamID, hello: ChannelHello, helper: NodeID?)?
  var route = SessionRoute()
  /// Number of the last connection that both sides have agreed on. An older number in the peer's hello reveals that
  /// both sides have dialled at once.
  var connections: UInt64 = 0
  /// Number of failed connections and dials since a message last made progress. The wait before the next dial grows
  /// with it.
  var attempts: UInt64 = 0
  var redialAt: Instant?

  /// When the session's earliest timer fires; nil if none is set.
  var wakeAt: Instant?
  var isDirty = false

  /// Connection that carries a session, from the moment that the encrypted stream to the peer is ready.
  struct Connection {
    let stream: StreamID
    /// Whether this node has dialled the connection.
    let isOurs: Bool
    /// The member that relays the connection; nil for a direct one.
    let helper: NodeID?
    /// Whether both sides have sent their hello, so that messages may follow.
    var isOpen = false
    var isWritable = true
    /// When the encrypted stream to the peer became ready.
    let since: Instant
    var lastHeard: Instant
    /// When a message was last sent or received on this connection.
    var lastUsed: Instant
    var pingedAt: Instant?
    /// Token of the peer's ping, which the answer has to repeat; nil if no ping waits for an answer.
    var owedPong: UInt64?
    /// Latest time at which to acknowledge received messages; nil if no acknowledgement is being delayed.
    var acknowledgeBy: Instant?
    var acknowledgesNow = false
    /// Whether this node has yet to announce its `messageLimit` on this connection.
    var owesLimit = true

    init(stream: StreamID, isOurs: Bool, via helper: NodeID?, now: Instant) {
      self.stream = stream
      self.isOurs = isOurs
      self.helper = helper
      since = now
      lastHeard = now
      lastUsed = now
    }
  }

  init(peer: NodeID, generation: UInt64) {
    self.peer = peer
    self.generation = generation
  }

  /// The invariant that this session breaks; nil if all hold.
  var brokenInvariant: String? {
    if isUnacknowledged, !isEstablished { return "a session has sent chunks without a connection" }
    if let connection, connection.isOpen, standby != nil { return "a session keeps a connection beside its open one" }
    return MessageLane.allCases.compactMap { sending[$0].brokenInvariant }.first
  }

  /// Whether messages or a hello wait for a connection.
  var needsConnection: Bool {
    !isGone && (owesGreeting || peerLimit.isAwaited || sending.contains { !$0.isEmpty })
  }

  /// Whether this node waits for the peer to connect or to acknowledge.
  private var isWaiting: Bool {
    !isGone && !isWithClient && (connection?.isOpen == true ? isUnacknowledged : needsConnection)
  }

  /// Notes since when this node has waited for the peer to connect or to acknowledge; nil if it does not wait.
  func noteWaiting(now: Instant) { waitsSince = isWaiting ? waitsSince ?? now : nil }

  var isUnacknowledged: Bool { sending.contains { $0.isUnacknowledged } }
  /// Numbers of this node's requests that the peer has not answered. Until then, the connection is not closed as
  /// unused: a member could not dial a client to deliver the reply.
  var awaitedReplies: Set<SerialNumber> = []
  /// Bytes of the application's waiting messages. Replies and broadcasts have their own limits.
  var outboxCost: Int { sending[.messages].cost + sending[.bulk].cost }
  /// Whether messages or replies are on their way, in either direction.
  var isBusy: Bool {
    !awaitedReplies.isEmpty || peerLimit.isAwaited || sending.contains { !$0.isEmpty }
      || receiving.contains { $0.isAssembling }
  }

  func hello(isAnswer: Bool, share: Int) -> ChannelHello {
    func position(_ lane: MessageLane) -> ChannelHello.Position {
      .init(expected: receiving[lane].expected, window: UInt64(receiving[lane].window(share: share)))
    }
    return ChannelHello(
      isAnswer: isAnswer, generation: generation, connection: connections, messages: position(.messages),
      bulk: position(.bulk), replies: position(.replies), broadcasts: position(.broadcasts))
  }

  /// When the session next has to act, such as to ping or to dial; nil for never.
  func deadline(_ settings: MessagingSettings) -> Instant? {
    .earlier(
      .earlier(.earlier(connectionDeadline(settings), silenceDeadline(settings)), farewellEndsAt),
      .earlier(route.checkDeadline(waitsSince: waitsSince), route.trialAt))
  }

  /// When a peer that this node waits for counts as silent.
  func silenceDeadline(_ settings: MessagingSettings) -> Instant? {
    isSilent ? nil : waitsSince.map { $0 + settings.silenceTimeout }
  }

  private func connectionDeadline(_ settings: MessagingSettings) -> Instant? {
    guard let connection else {
      return isWithClient ? absenceDeadline(settings) : needsConnection && !isDialling ? redialAt : nil
    }
    guard connection.isOpen else { return connection.since + settings.keepAliveTimeout }
    var first = pingDeadline(connection, settings)
    if connection.lastUsed + settings.idleTimeout < first { first = min(first, idleDeadline(connection, settings)) }
    if let acknowledgeBy = connection.acknowledgeBy, connection.isWritable { first = min(first, acknowledgeBy) }
    return first
  }

  /// Notes since when a client has had no connection.
  func noteAbsence(now: Instant) {
    guard isWithClient, connection == nil else {
      absentSince = nil
      return
    }
    if absentSince == nil { absentSince = now }
  }

  /// When a client without a connection counts as gone, so that its session ends.
  func absenceDeadline(_ settings: MessagingSettings) -> Instant? { absentSince.map { $0 + settings.clientTimeout } }

  /// When to ping the peer, or to close the connection because a ping was not answered.
  func pingDeadline(_ connection: Connection, _ settings: MessagingSettings) -> Instant {
    if let pingedAt = connection.pingedAt { return pingedAt + settings.keepAliveTimeout }
    let interval = isUnacknowledged ? settings.keepAliveBusyInterval : settings.keepAliveInterval
    return connection.lastHeard + interval
  }

  /// When to close an unused connection. The side that dialled it closes first, so that both do not close it at once. A
  /// member never closes a client's idle connection.
  func idleDeadline(_ connection: Connection, _ settings: MessagingSettings) -> Instant {
    if isBusy || isWithClient { return Instant(nanoseconds: .max) }
    return connection.lastUsed + (connection.isOurs ? 1 : 2) * settings.idleTimeout
  }
}
