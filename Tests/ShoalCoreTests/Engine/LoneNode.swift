import ShoalCore

/// The engine of one member. The test controls its clock, and sees what it sends.
struct LoneNode: ~Copyable {
  var engine: Engine
  private(set) var now: Now
  private(set) var transmits: [(receiver: NodeID, bytes: [UInt8])] = []
  private(set) var frames: [[UInt8]] = []
  private(set) var actions: [Outbox.StreamAction] = []
  private(set) var events: [EngineEvent] = []
  private(set) var pingResults: [PingResult] = []
  /// The states that the engine has asked to write down.
  private(set) var written: [(version: UInt64, content: DurableVoteState)] = []
  private(set) var handovers: [StreamHandover] = []
  private(set) var warnings: [OperatorWarning] = []
  private var outbox = Outbox()
  private var nextStream: UInt64 = 2

  /// Founds a cluster of its own.
  init(
    name: String, seed: UInt64, endpoint: Endpoint = Endpoint(v4: 0x0A00_0001, port: 1),
    followsSeenAddress: Bool = false,
    configuration: CoreConfiguration = .lan, seeds: [SeedAddress] = [], formerPeers: [Endpoint] = [],
    memory: DurableVoteState? = nil,
    now: Now = Now(monotonic: Instant(nanoseconds: 1), wallMilliseconds: 1_000)
  ) {
    self.now = now
    let identity = LocalMemberInfo(
      id: NodeID(high: seed << 8 | 1, low: seed), name: name, endpoint: endpoint,
      followsSeenAddress: followsSeenAddress, salt: seed)
    engine = Engine(identity: identity, configuration: configuration, randomSeed: seed, memory: memory, now: now)
    engine.perform(.join(seeds: seeds, formerPeers: formerPeers), now: now, into: &outbox)
    take()
  }

  var isCoordinator: Bool { engine.isCoordinator(at: now.monotonic) }
  var coordinationState: CoordinationState { engine.coordinationState(at: now.monotonic) }

  mutating func perform(_ command: NodeCommand) {
    engine.perform(command, now: now, into: &outbox)
    take()
  }

  /// - Returns: the reason for a refusal, or nil if the operation was carried out.
  @discardableResult
  mutating func perform(_ operation: ShoalCore.OperatorRequest) -> OperationRefusal? {
    defer { take() }
    do throws(OperationRefusal) {
      try engine.perform(operation, now: now, into: &outbox)
      return nil
    } catch { return error }
  }

  mutating func setOpenTokens(_ count: Int) {
    engine.setOpenTokens(count, now: now, into: &outbox)
    take()
  }

  mutating func receive(_ bytes: [UInt8], from sender: NodeID) {
    engine.receive(bytes.rawSpan, from: sender, now: now, into: &outbox)
    take()
  }

  mutating func receive(_ type: DatagramType, carrying updates: [MembershipUpdate], from sender: NodeID) {
    receive(WireSamples.datagram(type, carrying: updates), from: sender)
  }

  /// Pings a member to measure a round trip.
  mutating func measure(_ peer: NodeID, token: UInt64, timeout: Nanoseconds) {
    engine.measure(peer, token: token, timeout: timeout, now: now, into: &outbox)
    take()
  }

  /// Acknowledges a ping in the name of its receiver. The ack reports the engine's own view, or another, old one.
  mutating func acknowledge(_ ping: [UInt8], from sender: NodeID, agrees: Bool = true) throws {
    var reader = ByteReader(ping.rawSpan)
    let sequence = try DatagramHeader(from: &reader).sequence
    var ack: [UInt8] = []
    DatagramHeader(
      type: .ack, sequence: sequence, age: agrees ? 0 : 255,
      fingerprint: agrees ? engine.fingerprint : ~engine.fingerprint, coordinationFingerprint: 0, target: .unknown
    ).write(to: &ack)
    receive(ack, from: sender)
  }

  /// Pings this member as a newcomer does, and answers the ping by which its address is checked.
  mutating func answerCheck(as newcomer: NodeID) throws {
    receive(.ping, carrying: [], from: newcomer)
    guard let ping = transmits.last(where: { $0.receiver == newcomer })?.bytes else { return }
    try acknowledge(ping, from: newcomer)
  }

  /// Makes a member known.
  mutating func meet(_ record: MemberRecord) { receive(.gossip, carrying: [.alive(record)], from: record.id) }

  /// Opens a stream from `peer`, delivers one frame on it, and closes it again.
  mutating func receiveFrame(_ bytes: [UInt8], from peer: NodeID) {
    let id = openStream(from: peer)
    deliver(bytes, on: id)
    engine.streamClosed(id, failure: .closedByPeer, now: now, into: &outbox)
    take()
  }

  mutating func openStream(from peer: NodeID, path: StreamEndpoints? = nil) -> StreamID {
    let id = StreamID(nextStream)
    nextStream += 2
    engine.streamOpened(id, peer: peer, inbound: true, path: path, now: now, into: &outbox)
    take()
    return id
  }

  /// Opens the last stream that the engine has dialled.
  mutating func answerDial(as peer: NodeID) -> StreamID? {
    guard let last = dialled.last else { return nil }
    connect(last.id, to: peer)
    return last.id
  }

  /// Tells the engine that a stream that it dialled is open.
  mutating func connect(_ id: StreamID, to peer: NodeID) {
    engine.streamOpened(id, peer: peer, inbound: false, now: now, into: &outbox)
    take()
  }

  /// Tells the engine that the other machine has accepted a connection.
  mutating func reachPort(of id: StreamID) {
    engine.streamConnected(id, now: now, into: &outbox)
    take()
  }

  mutating func lose(_ id: StreamID) {
    engine.streamClosed(id, failure: .reset, now: now, into: &outbox)
    take()
  }

  /// Answers the look-ups that the engine has asked for.
  mutating func resolve(to endpoints: [Endpoint]?) {
    for id in lookups { engine.resolved(id, endpoints: endpoints, now: now, into: &outbox) }
    take()
  }

  /// The look-ups of names that the engine has asked for.
  var lookups: [DNSLookupID] {
    actions.compactMap { if case .resolve(let id, _, _) = $0 { id } else { nil } }
  }

  /// The streams that the engine has dialled, each with the peer that it expects.
  var dialled: [(id: StreamID, peer: NodeID)] {
    actions.compactMap { if case .dial(let id, _, let expected) = $0 { (id, expected) } else { nil } }
  }

  mutating func deliver(_ bytes: [UInt8], on id: StreamID) {
    engine.streamReceived(id, frame: bytes.rawSpan, now: now, into: &outbox)
    take()
  }

  /// Advances the clock, and wakes the engine at each deadline.
  mutating func advance(by span: Nanoseconds) {
    let end = now.monotonic + span
    while let deadline = engine.nextDeadline, deadline <= end {
      pass(deadline.since(now.monotonic))
      engine.advance(to: now, into: &outbox)
      take()
    }
    pass(end.since(now.monotonic))
  }

  private mutating func pass(_ span: Nanoseconds) {
    now.monotonic = now.monotonic + span
    let wall = (now.wallFraction + span).quotientAndRemainder(dividingBy: .milliseconds(1))
    now.wallMilliseconds += wall.quotient
    now.wallFraction = wall.remainder
  }

  /// Simulates a process that did not run. Deadlines pass, then the engine is told of the stall and continues.
  mutating func stall(for span: Nanoseconds) {
    pass(span)
    engine.stalled(by: span, now: now, into: &outbox)
    engine.advance(to: now, into: &outbox)
    take()
  }

  /// Advances the clock, and wakes the engine late at each deadline.
  mutating func advance(by span: Nanoseconds, lateBy lateness: Nanoseconds) {
    let end = now.monotonic + span
    while let deadline = engine.nextDeadline, deadline <= end {
      pass((deadline + lateness).since(now.monotonic))
      engine.stalled(by: lateness, now: now, into: &outbox)
      engine.advance(to: now, into: &outbox)
      take()
    }
  }

  /// Number of pings to a member since the last `clear()`.
  func pings(to id: NodeID) -> Int {
    transmits.count { transmit in
      var reader = ByteReader(transmit.bytes.rawSpan)
      return transmit.receiver == id && (try? DatagramHeader(from: &reader))?.type == .ping
    }
  }

  /// Forgets what was sent and published so far.
  mutating func clear() {
    transmits.removeAll()
    frames.removeAll()
    actions.removeAll()
    events.removeAll()
    pingResults.removeAll()
    handovers.removeAll()
  }

  private mutating func take() {
    for transmit in outbox.transmits { transmits.append((transmit.receiver, Array(outbox.bytes[transmit.range]))) }
    for action in outbox.streamActions {
      if case .write(_, let range) = action { frames.append(Array(outbox.bytes[range])) }
    }
    actions.append(contentsOf: outbox.streamActions)
    events.append(contentsOf: outbox.events)
    pingResults.append(contentsOf: outbox.pingResults)
    if let memory = outbox.memory { written.append(memory) }
    handovers.append(contentsOf: outbox.handovers)
    warnings.append(contentsOf: outbox.warnings)
    outbox.removeAll()
  }
}

extension MemberRecord {
  /// This record at another port.
  func at(endpointPort port: UInt16) -> MemberRecord {
    MemberRecord(
      id: id, incarnation: incarnation, seniority: seniority, role: role, versions: versions, salt: salt,
      endpoint: endpoint.with(port: port), name: name, tags: tags, supersedes: supersedes, metadata: metadata)
  }
}
