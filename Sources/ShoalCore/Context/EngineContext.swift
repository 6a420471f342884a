/// State that all parts of the protocol engine share: members, settings, the current time, random numbers, timers,
/// counters, streams, and the outbox.
///
/// Each part is a struct with a state of its own, and gets the context as a parameter of each call. One random source
/// and one timer table serve all parts, so that a run can be repeated byte for byte.
struct EngineContext: ~Copyable {
  let settings: EngineSettings
  /// Whether this member learns its address from other members, rather than from its settings.
  let followsSeenAddress: Bool
  /// Lets engines in one process share equal member records; nil when records are not shared.
  let interner: MemberRecordInterner?
  /// Nil when this member has no identity.
  let proofs: (any MemberAuthenticator)?

  var members: Members
  /// Changes of the member list that the failure detector and the other parts of the engine have yet to handle.
  var changes = Fifo<MemberChange>()
  var traceArrivals = GossipTraceArrivals()
  var cluster = ClusterUIDGuard()
  /// The rules of election in force. While no member may coordinate, they stay as they were.
  var rules: ElectionRules
  /// Whether a coordinator of this member's cluster needs a quorum, whatever this member's own settings are.
  var hasQuorum: Bool

  // The state of this member in the cluster, in four properties. Each of them is changed by one part of the engine
  // only.
  var phase = NodePhase.idle
  /// Whether this member has received nothing from others for several probe periods, and considers itself cut off.
  var isIsolated = false
  /// The incarnation at which others declared this member dead. Set while this member waits to refute its death, until
  /// its connection has been stable for a while.
  var pendingReturn: UInt64?
  /// Whether this process is admitted, but still downloads the member list.
  var isDownloading = false

  /// The time at which the driver made the current call of the engine.
  private(set) var time: Now
  /// Datagrams, events and other output of the current call of the engine. The caller lends the buffer and gets it back
  /// filled.
  var outbox = Outbox()
  var random: PRNG
  var timers = TimerTable<TimerKind>()
  var counters = EngineCounters()

  /// The estimated round trip time of pings within this member's region.
  var homeRoundTrip = RoundTripEstimate()
  var farRegions = RemoteRegions()
  var stallMeter = StallMeter()
  private var nextSequence: UInt32

  /// Membership updates to piggyback on datagrams.
  var queue = DisseminationQueue()
  var streams = StreamTable()
  /// TCP connections that carry datagrams where UDP is blocked.
  var tunnels = Tunnels()
  /// Pings that wait for acks, except the probes of the failure detector.
  var pings = PendingPings()

  init(
    settings: EngineSettings, me: MemberRecord, followsSeenAddress: Bool, interner: MemberRecordInterner?,
    proofs: (any MemberAuthenticator)? = nil, randomSeed: UInt64, time: Now
  ) {
    self.settings = settings
    (rules, hasQuorum) = (ElectionRules(settings), settings.quorum != .none)
    self.followsSeenAddress = followsSeenAddress
    members = Members(me: me, now: time.monotonic)
    self.interner = interner
    self.proofs = proofs
    self.time = time
    random = PRNG(seed: randomSeed)
    nextSequence = UInt32(truncatingIfNeeded: random.next())
  }

  // MARK: Begin and end of a call of the engine

  mutating func begin(at time: Now, lending outbox: inout Outbox) {
    self.time = time
    swap(&self.outbox, &outbox)
  }

  mutating func end(returning outbox: inout Outbox) { swap(&self.outbox, &outbox) }

  // MARK: State of this member

  /// Whether others declared this member dead, and it must show a stable connection before it refutes that. False as
  /// soon as it has published a higher incarnation for another reason, because that refutes the death as well.
  var isProvingLinks: Bool { pendingReturn.map { $0 >= members.me.incarnation } ?? false }

  /// Whether this member exchanges messages: after its admission, and while it leaves, since it still answers then.
  var isTalking: Bool { phase == .admitted || phase == .leaving }

  /// Whether no two members can coordinate under one epoch.
  var hasUniqueEpochs: Bool { hasQuorum || settings.election != nil }

  /// Whether this process will not found a cluster. A server may still restart the cluster that it remembers.
  var joinsOnly: Bool { settings.joinsOnly && cluster.uid == nil }

  // MARK: Time and timeouts

  /// The present moment on the monotonic clock, for deadlines.
  var now: Instant { time.monotonic }

  /// Extra wait for answers while this process is delayed again and again, as on an overloaded machine. It is 0 to 4 s.
  var patience: Nanoseconds { min(stallMeter.patience(at: now), Self.longestPatience) }

  /// Returns when a wait for an answer ends that begins at `start`, by default now. Leases do not use this, because they
  /// must keep real time.
  func deadline(after wait: Nanoseconds, from start: Instant? = nil) -> Instant { (start ?? now) + wait + patience }

  /// Extra wait for the answer to a probe. If this process is delayed, it also reads answers late, and repeated pings
  /// would only add to its work.
  var probePatience: Nanoseconds { uses(.adaptiveTimeout) ? patience : 0 }

  private static let longestPatience = Nanoseconds.seconds(4)

  /// Returns the sequence number for a new request. Repeats of the request use the numbers that follow.
  mutating func drawSequence() -> UInt32 {
    nextSequence = DatagramAttemptNumbering.number(after: nextSequence)
    return nextSequence
  }

  // MARK: Features that are switched on

  func uses(_ feature: Features) -> Bool { settings.features.contains(feature) }

  var isUsingTrees: Bool { uses(.rangeTree) }
  var isComparing: Bool { uses(.digestRepair) }

  // MARK: Helpers, which relay between two other members

  /// Whether a helper and a target are two living members.
  func mayRelay(to target: SlotIndex, via helper: SlotIndex) -> Bool {
    helper != target && members.status(helper).isLiving && members.status(target).isLiving
  }

  /// Draws a member that may relay to the target; nil when eight draws find none.
  mutating func drawHelper(for target: SlotIndex) -> NodeID? {
    for _ in 0..<8 where members.livingCount >= 3 {
      if let helper = members.randomLiving(&random), mayRelay(to: target, via: helper) { return members.id(helper) }
    }
    return nil
  }

  // MARK: Streams (connections over TCP)

  /// Connects to a member for the purpose that `role` names.
  mutating func dial(
    _ peer: NodeID, at endpoint: Endpoint, for role: StreamRole, patience: Nanoseconds
  ) -> StreamID {
    let id = streams.drawID()
    streams[id] = role
    timers.set(.stream, key: id.raw, at: now + patience)
    if role.isReversible {
      let wait = max(StreamTable.dialRequestWait, 4 * roundTripTimeout(to: farRegion(of: peer)))
      timers.set(.dialRequest, key: id.raw, at: now + wait)
    }
    outbox.streamActions.append(.dial(id, endpoint, expected: peer))
    return id
  }

  /// Writes one frame to a stream: its header, then the bytes that `fields` appends.
  mutating func write(_ header: FrameHeader, on id: StreamID, fields: (inout [UInt8]) -> Void = { _ in }) {
    let start = outbox.bytes.count
    header.write(to: &outbox.bytes)
    fields(&outbox.bytes)
    outbox.streamActions.append(.write(id, start..<outbox.bytes.count))
  }

  mutating func drop(_ id: StreamID) {
    streams[id] = nil
    outbox.streamActions.append(.close(id))
  }
}
