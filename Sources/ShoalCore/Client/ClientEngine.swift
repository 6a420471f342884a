/// Client: a process that talks to members without being a member. It is a state machine like `Engine`: the driver
/// reports what happened and when.
///
/// One member, the client's *home*, lists the other members. The client connects to each other member only when it has
/// a message for that member.
///
/// ```
/// searching ── a member lets it in ──▶ pulling the members ──▶ connected ──┐ asks again every `refreshInterval`
///     ▲  └─ none does: waits, tries again          │              │    ◀───┘
///     └────────────── home does not answer ────────┴──────────────┘
/// ```
/// - **Searching**: the client dials all seeds and some of the known members at once. The first member that lets the
///   client in is home.
/// - **A member that home does not list any more** is gone: messages that wait for it end.
/// - **Without a home for `clientTimeout`**, all members count as gone, so that nothing waits for ever.
///
/// The driver reports what has happened: `resolved`, `streamOpened`, `streamReceived`, `streamClosed`, `answered`,
/// `unanswered`. It passes on commands: `start`, `openChannel`, `refresh`, `stop`. When `nextDeadline` is reached, it
/// calls `advance(to:)`.
package struct ClientEngine {
  package enum Phase: Sendable {
    case idle
    /// The client has no list of members yet.
    case searching
    case connected
    case stopped
  }

  /// Purpose of a connection: to list members, or to carry messages.
  private enum Purpose {
    case home(seed: String)
    case channel(NodeID)
  }

  private struct ClientStream {
    let id: StreamID
    let purpose: Purpose
    /// Member at the other end, once the connection has been authenticated.
    var peer: NodeID?
  }

  private enum ClientTimer: BitwiseCopyable {
    case stream
    case search
    case batch
    case refresh
    case homeless
  }

  package let identity: NodeID
  package private(set) var phase = Phase.idle
  /// Member that lists all members for the client; nil while there is none.
  package private(set) var home: NodeID?
  /// Reasons why no member has let the client in, from the latest search for a member.
  package private(set) var failures: [JoinFailure] = []
  /// Whether the last search for a member has failed, and the next has yet to begin.
  package private(set) var isBetweenSearches = false
  private var memberList = ClientMemberList()
  private var seeds: [SeedAddress] = []
  private var resolving: [(id: DNSLookupID, seed: String)] = []
  private var queue = DialQueue()
  /// The UID of the client's cluster, once a member has told it. Members of other clusters refuse the client then.
  private var cluster: ClusterUID?
  /// Whether the cluster keeps its UID when all members restart.
  private var isClusterLasting = false
  private var streams: [ClientStream] = []
  private var timers = TimerTable<ClientTimer>()
  private var random: PRNG
  private var nextStream: UInt64 = 1
  private var nextResolve: UInt64 = 1
  private var nextSearch: Instant?
  private var nextRefresh: Instant?
  private var homelessSince: Instant?
  private var backoff: Nanoseconds
  /// Request for the list of members that is not answered yet.
  private var query: MemberListPageRequest?
  private var pendingQuery: MemberListPageRequest?
  /// Whether to bring the list of members up to date again, once the pending request is answered.
  private var isStale = false

  private let answerTimeout: Nanoseconds
  private let refreshInterval: Nanoseconds
  private let retryInterval: Nanoseconds
  private let retryLimit: Nanoseconds
  private let clientTimeout: Nanoseconds

  package init(
    identity: NodeID, configuration: ClientConfiguration, messaging: MessagingConfiguration, randomSeed: UInt64
  ) {
    self.identity = identity
    random = PRNG(seed: randomSeed)
    answerTimeout = Nanoseconds(configuration.answerTimeout)
    refreshInterval = Nanoseconds(configuration.refreshInterval)
    retryInterval = Nanoseconds(configuration.retryInterval)
    retryLimit = Nanoseconds(configuration.retryLimit)
    clientTimeout = Nanoseconds(messaging.clientTimeout)
    backoff = retryInterval
  }

  // MARK: State of the client, and its next request

  package var nextDeadline: Instant? { timers.nextDeadline }
  /// Members in the latest list that the client has received, sorted by NodeID.
  package var members: [Member] { memberList.members }

  /// Rises with each change of `members`.
  package var membersRevision: UInt64 { memberList.revision }

  /// Whether the client waits for the list of members.
  package var isRefreshing: Bool { query != nil }

  package func member(_ id: NodeID) -> Member? { memberList.member(id) }

  /// Whether messages may be sent to a process.
  package func canSend(to peer: NodeID) -> Bool { phase != .stopped && (peer == home || member(peer) != nil) }

  /// Returns the request for the list of members that the driver must send now, and the member that gets it. Nil when
  /// there is none. Afterwards, the driver reports the answer with `answered`, or its absence with `unanswered`.
  package mutating func takeQuery() -> (query: MemberListPageRequest, home: NodeID, patience: Nanoseconds)? {
    guard let home, let pending = pendingQuery else { return nil }
    pendingQuery = nil
    return (pending, home, answerTimeout)
  }

  // MARK: Commands to the client

  package mutating func start(seeds: [SeedAddress], now: Instant, into outbox: inout Outbox) {
    guard case .idle = phase else { return }
    phase = .searching
    self.seeds = seeds
    becomeHomeless(now: now)
    search(now: now, into: &outbox)
  }

  /// Connects to a member, in order to exchange messages with it. `Outbox.handovers` gets the connection, or its
  /// failure.
  package mutating func openChannel(to peer: NodeID, now: Instant, into outbox: inout Outbox) {
    guard phase != .stopped, let member = member(peer) else {
      outbox.handovers.append(.failed(peer))
      return
    }
    dial(member.endpoint, expected: peer, for: .channel(peer), now: now, into: &outbox)
  }

  /// Brings the list of members up to date, including suspicions. That is done when `isRefreshing` is false.
  package mutating func refresh() {
    guard home != nil else { return }
    if query == nil {
      ask(MemberListPageRequest(cursor: 0, fingerprint: 0, position: memberList.position))
    } else {
      isStale = true
    }
  }

  package mutating func stop(into outbox: inout Outbox) {
    phase = .stopped
    home = nil
    for stream in streams { outbox.streamActions.append(.close(stream.id)) }
    streams = []
    timers.removeAll()
    pendingQuery = nil
  }

  // MARK: Searching for a member that lets the client in

  private mutating func becomeHomeless(now: Instant) {
    home = nil
    query = nil
    pendingQuery = nil
    isStale = false
    homelessSince = now
    timers.set(.homeless, at: now + clientTimeout)
  }

  private mutating func search(now: Instant, into outbox: inout Outbox) {
    isBetweenSearches = false
    failures = []
    queue.removeAll()
    for seed in seeds {
      switch seed {
      case .endpoint(let endpoint): seek(endpoint, named: seed.description, now: now, into: &outbox)
      case .host(let host, let port):
        let id = DNSLookupID(nextResolve)
        nextResolve += 1
        resolving.append((id, seed.description))
        outbox.streamActions.append(.resolve(id, host: host, port: port))
      }
    }
    for _ in 0..<min(memberList.members.count, DialQueue.batch) {
      let endpoint = memberList.members[random.below(memberList.members.count)].endpoint
      seek(endpoint, named: endpoint.description, now: now, into: &outbox)
    }
    endSearchIfOver(now: now)
  }

  private mutating func seek(_ endpoint: Endpoint, named seed: String, now: Instant, into outbox: inout Outbox) {
    guard queue.insert(endpoint) else { return }
    let wasEmpty = queue.isEmpty
    if !queue.postponeIfLate(DialledSeed(address: seed, endpoint: endpoint), now: now) {
      dial(endpoint, expected: .unknown, for: .home(seed: seed), now: now, into: &outbox)
    }
    if wasEmpty, let due = queue.due { timers.set(.batch, at: due) }
  }

  /// Dials further addresses of a long list.
  private mutating func dialBatch(now: Instant, into outbox: inout Outbox) {
    for seed in queue.nextBatch(thenAt: now + DialQueue.interval, random: &random) {
      dial(seed.endpoint, expected: .unknown, for: .home(seed: seed.address), now: now, into: &outbox)
    }
    if let due = queue.due { timers.set(.batch, at: due) }
    for stream in streams.dropLast(DialQueue.openLimit) where stream.peer == nil {
      if case .home = stream.purpose { drop(stream.id, into: &outbox) }
    }
  }

  /// Handles the result of looking up a seed's host name. Without endpoints, the look-up has failed.
  package mutating func resolved(
    _ id: DNSLookupID, endpoints: [Endpoint], now: Instant, into outbox: inout Outbox
  ) {
    guard let position = resolving.firstIndex(where: { $0.id == id }) else { return }
    let seed = resolving.remove(at: position).seed
    guard phase != .stopped, home == nil else { return }
    if endpoints.isEmpty { note(JoinFailure(seed: seed, cause: .unresolvable), into: &outbox) }
    for endpoint in endpoints { seek(endpoint, named: seed, now: now, into: &outbox) }
    endSearchIfOver(now: now)
  }

  private var isSearching: Bool {
    !resolving.isEmpty || !queue.isEmpty || streams.contains { if case .home = $0.purpose { true } else { false } }
  }

  private mutating func endSearchIfOver(now: Instant) {
    guard home == nil, phase != .stopped, !isSearching, !isBetweenSearches else { return }
    isBetweenSearches = true
    let due = now + backoff / 2 + random.jitter(backoff / 2 + 1)
    backoff = min(retryLimit, backoff * 2)
    nextSearch = due
    timers.set(.search, at: due)
  }

  private mutating func note(_ failure: JoinFailure, into outbox: inout Outbox) {
    // Of a long list, only the first silent addresses are reported.
    if failures.count >= DialQueue.batch, case .stream(let cause) = failure.cause, cause.mayBeFirewall { return }
    failures.insert(failure, at: failures.count < DialQueue.batch ? failures.count : 0)
    if failures.count > DialQueue.batch { failures.removeLast() }
    outbox.events.append(.joinFailed(failure))
  }

  // MARK: Connections to members

  private mutating func dial(
    _ endpoint: Endpoint, expected: NodeID, for purpose: Purpose, now: Instant, into outbox: inout Outbox
  ) {
    let id = StreamID(nextStream)
    nextStream += 2
    streams.append(ClientStream(id: id, purpose: purpose))
    timers.set(.stream, key: id.raw, at: now + answerTimeout)
    outbox.streamActions.append(.dial(id, endpoint, expected: expected))
  }

  /// Handles a new connection to a member. `peer` has been authenticated.
  package mutating func streamOpened(_ id: StreamID, peer: NodeID, into outbox: inout Outbox) {
    guard let position = streams.firstIndex(where: { $0.id == id }) else { return }
    streams[position].peer = peer
    let start = outbox.bytes.count
    FrameHeader.client(.current).write(to: &outbox.bytes)
    if let cluster { outbox.bytes.writeField(cluster) }
    outbox.streamActions.append(.write(id, start..<outbox.bytes.count))
  }

  /// Handles a member's answer to this client's request for admission: the member lets the client in, or refuses it.
  package mutating func streamReceived(_ id: StreamID, frame: RawSpan, now: Instant, into outbox: inout Outbox) {
    guard let stream = streams.first(where: { $0.id == id }), let peer = stream.peer else { return }
    do throws(WireError) {
      var reader = ByteReader(frame)
      switch try FrameHeader(from: &reader) {
      case .admitted:
        let fields = try FrameFields(from: reader)
        if cluster == nil { (cluster, isClusterLasting) = (fields.cluster, fields.namesCluster) }
        admitted(stream, by: peer, into: &outbox)
      case .refused(let refusal):
        var cause = JoinFailure.Cause.refused(refusal)
        if let theirs = try FrameFields(from: reader).cluster, let cluster {
          cause = .otherCluster(theirs: theirs, ours: cluster, isClient: true)
        }
        drop(id, into: &outbox)
        ended(stream, cause: cause, now: now, into: &outbox)
      default: throw .malformed
      }
    } catch {
      drop(id, into: &outbox)
      ended(stream, cause: .stream(.reset), now: now, into: &outbox)
    }
  }

  private mutating func admitted(_ stream: ClientStream, by peer: NodeID, into outbox: inout Outbox) {
    streams.removeAll { $0.id == stream.id }
    outbox.handovers.append(.opened(stream.id, peer))
    guard case .home = stream.purpose else { return }
    home = peer
    homelessSince = nil
    queue.dropWaiting()
    for other in streams {
      if case .home = other.purpose { drop(other.id, into: &outbox) }
    }
    ask(MemberListPageRequest(cursor: 0, fingerprint: 0))
  }

  /// Handles the end of a connection, or a failed dial.
  package mutating func streamClosed(
    _ id: StreamID, failure: StreamFailure, now: Instant, into outbox: inout Outbox
  ) {
    guard let stream = streams.first(where: { $0.id == id }) else { return }
    streams.removeAll { $0.id == id }
    ended(stream, cause: .stream(failure), now: now, into: &outbox)
  }

  private mutating func ended(
    _ stream: ClientStream, cause: JoinFailure.Cause, now: Instant, into outbox: inout Outbox
  ) {
    switch stream.purpose {
    case .channel(let peer):
      if case .refused(let refusal) = cause {
        outbox.handovers.append(.refused(peer, refusal))
      } else {
        outbox.handovers.append(.failed(peer))
      }
      // The connection to this member has ended. If the client has asked it for the list of members, the answer cannot
      // arrive any more.
      unanswered(by: peer, now: now, into: &outbox)
    case .home(let seed):
      guard home == nil else { return }
      note(JoinFailure(seed: seed, cause: cause), into: &outbox)
      endSearchIfOver(now: now)
    }
  }

  private mutating func drop(_ id: StreamID, into outbox: inout Outbox) {
    streams.removeAll { $0.id == id }
    outbox.streamActions.append(.close(id))
  }

  // MARK: Fetching the list of members

  private mutating func ask(_ next: MemberListPageRequest) {
    query = next
    pendingQuery = next
  }

  /// Handles an answer with the list of members. Answers count only from `home`, the member that the client asks at
  /// present.
  package mutating func answered(_ answer: RawSpan, from peer: NodeID, now: Instant, into outbox: inout Outbox) {
    guard phase != .stopped, peer == home, let query else { return }
    do throws(WireError) {
      switch try memberList.take(answer, to: query, from: peer) {
      case .more(let cursor): ask(MemberListPageRequest(cursor: cursor, fingerprint: 0))
      case .taken(let gone, let isLeaving, let isBehind):
        isStale = isStale || isBehind
        for id in gone where id != home { outbox.handovers.append(.gone(id)) }
        settle(now: now)
        // A member that is leaving answers no more queries, so look for another member that lists the members. The
        // leaving one stays in the list until then, because its last messages may still arrive.
        if isLeaving { unanswered(by: peer, now: now, into: &outbox) }
      }
    } catch {
      unanswered(by: peer, now: now, into: &outbox)
    }
  }

  private mutating func settle(now: Instant) {
    phase = .connected
    query = nil
    if cluster == nil, isClusterLasting { cluster = home.flatMap(member)?.record.cluster }
    backoff = retryInterval
    if isStale {
      isStale = false
      ask(MemberListPageRequest(cursor: 0, fingerprint: 0, position: memberList.position))
      return
    }
    nextRefresh = now + refreshInterval
    timers.set(.refresh, at: now + refreshInterval)
  }

  /// Handles a missing or malformed answer of `home`, the member that lists all members for the client. The client then
  /// looks for another member to do this.
  package mutating func unanswered(by peer: NodeID, now: Instant, into outbox: inout Outbox) {
    guard phase != .stopped, peer == home else { return }
    // This member is not in the client's list, so a later list could not show that it is gone. Report it now.
    if member(peer) == nil { outbox.handovers.append(.gone(peer)) }
    becomeHomeless(now: now)
    if phase == .connected {
      search(now: now, into: &outbox)
    } else {
      note(JoinFailure(seed: peer.short, cause: .stream(.timedOut)), into: &outbox)
      endSearchIfOver(now: now)
    }
  }

  // MARK: Handling timeouts

  /// Does all that is due at `now`, such as handling timeouts. A call that comes early or late does no harm.
  package mutating func advance(to now: Instant, into outbox: inout Outbox) {
    while let timer = timers.popDue(at: now) {
      switch timer.kind {
      case .stream:
        guard let stream = streams.first(where: { $0.id.raw == timer.key }) else { continue }
        drop(stream.id, into: &outbox)
        ended(stream, cause: .stream(.timedOut), now: now, into: &outbox)
      case .search:
        guard isBetweenSearches, nextSearch == timer.deadline else { continue }
        search(now: now, into: &outbox)
      case .batch: if queue.due == timer.deadline { dialBatch(now: now, into: &outbox) }
      case .refresh:
        guard home != nil, query == nil, nextRefresh == timer.deadline else { continue }
        ask(MemberListPageRequest(cursor: 0, fingerprint: memberList.fingerprint, position: memberList.position))
      case .homeless:
        guard let since = homelessSince, since + clientTimeout <= now else { continue }
        for id in memberList.removeAll() { outbox.handovers.append(.gone(id)) }
      }
    }
  }
}
