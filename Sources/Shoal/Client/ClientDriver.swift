import Logging
import NIOCore
import ShoalCore
import ShoalSecurity
import ShoalStore
import Synchronization

/// Runs the protocol state machine of a client, its `Node`, on one event loop, as `EngineDriver` does for a member. A
/// client only dials connections: it accepts none, and uses no datagrams.
///
/// Everything except `read` runs on that event loop, so no locks are needed.
final class ClientDriver: StreamDriver, NIOScheduledCallbackHandler, @unchecked Sendable {
  let eventLoop: any EventLoop
  let nodeID: NodeID
  let keys: NodeKeys
  let configuration: MeshClientConfiguration
  let logger: Logger
  var transport = TransportCounters()
  let compressor: FrameCompressor?
  var streams: [StreamID: StreamConnection] = [:]
  var closing: [StreamID: StreamConnection] = [:]
  private(set) var isClosed = false
  let handlers: HandlerRegistry
  let gate: MessageGate
  /// The link through which `MessageGate` reaches this driver.
  private let reference: DriverReference
  let tracing: MessageTracing
  private(set) lazy var messages = MessageDriver(driver: self)
  let failedCalls = FailedCalls()
  let follower = TopicFollower()

  /// The partitions of the key space with their owners, as members have told them last.
  let placements = PlacementBoard(PlacementConfiguration())
  let partitionNews = PartitionNews()
  let unreadableEntries = UnreadableEntries()
  private var complaints = Complaints()

  private let node: Mutex<Node<ClientEngine>>
  private var outbox = Outbox()
  private var isRunning = false
  /// How many times in a row the engine's output is carried out before other work on the event loop runs.
  private static let roundLimit = 4
  private var knownHome: NodeID?
  private var timer: NIOScheduledCallback?
  private var timerDeadline: Instant?
  /// The task that waits in `start`. It gets nil once a member has accepted the client, or the reasons why none did.
  private var starter: CheckedContinuation<[JoinFailure]?, Never>?
  /// Tasks that wait in `refresh` for the list of members.
  private var refreshers: [CheckedContinuation<Void, Never>] = []

  init(configuration: MeshClientConfiguration, keyring: Keyring, eventLoop: any EventLoop) {
    self.configuration = configuration
    handlers = HandlerRegistry(configuration.handlers, topicLimit: TopicQuery.topicLimit)
    keys = NodeKeys(keyring, store: nil)
    self.eventLoop = eventLoop
    nodeID = .random()
    tracing = MessageTracing(tracer: configuration.tracer)
    var logger = RelayedLogHandler.relaying(configuration.logger)
    logger[metadataKey: "client"] = "\(nodeID.short)"
    self.logger = logger
    compressor = configuration.compression.map(FrameCompressor.init)
    var messaging = configuration.messaging
    messaging.offersCompression = compressor != nil
    node = Mutex(
      Node(
        ClientEngine(
          identity: nodeID, configuration: configuration.client, messaging: configuration.messaging,
          randomSeed: Sodium.randomUInt64()),
        identity: nodeID, configuration: messaging, randomSeed: Sodium.randomUInt64(), isClient: true))
    let reference = DriverReference()
    self.reference = reference
    gate = MessageGate(configuration.messaging, randomSeed: Sodium.randomUInt64()) {
      eventLoop.execute { reference.driver?.messages.takeIntake() }
    }
    reference.connect(to: self)
  }

  // MARK: Methods that any task can call

  func read<Value: Sendable>(_ body: (borrowing ClientEngine) -> Value) -> Value { node.withLock { body($0.engine) } }

  /// Searches for a member that accepts this client, and returns nil when it is found. If no member accepts the client,
  /// returns the reasons, and the search continues.
  func start(seeds: [SeedAddress]) async -> [JoinFailure]? {
    Task { await followTopics() }
    return await withCheckedContinuation { continuation in
      eventLoop.execute { [self] in
        starter = continuation
        messages.takeIntake()
        step { node, now, outbox in node.engine.start(seeds: seeds, now: now.monotonic, into: &outbox) }
      }
    }
  }

  /// Fetches the list of all members from the home member, through which the client learns about the cluster. Returns
  /// when the list has arrived, or when there is no home.
  func refresh() async {
    await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
      eventLoop.execute { [self] in
        refreshers.append(continuation)
        step { node, _, _ in node.engine.refresh() }
        settleWaiters()
      }
    }
  }

  /// Says goodbye to all connected members, and closes every connection and timer. Nothing runs after this has
  /// returned.
  func close() async {
    follower.close()
    try? await eventLoop.flatSubmit { [self] in
      guard !isClosed else { return eventLoop.makeSucceededVoidFuture() }
      perform(messages.goodbyes(to: node.withLock { $0.messenger.connectedPeers }))
      step { node, now, outbox in
        node.engine.stop(into: &outbox)
        node.stop(now: now, into: &outbox)
      }
      isClosed = true
      timer?.cancel()
      timer = nil
      reference.release()
      messages.stop()
      placements.finish()
      settleWaiters()
      for id in Array(streams.keys) { closeAfterWrites(id) }
      return .andAllComplete(closing.values.compactMap(\.closeFuture), on: eventLoop)
    }.get()
  }

  // MARK: Running the protocol engine

  private func step(_ body: @escaping (inout Node<ClientEngine>, Now, inout Outbox) -> Void) {
    guard !isClosed else { return }
    guard !isRunning else {
      let deferred = UncheckedSendable(body)
      eventLoop.execute { self.step(deferred.value) }
      return
    }
    node.withLock { body(&$0, SystemClock.now(), &outbox) }
    carryOut()
  }

  private func carryOut() {
    guard !isRunning else { return }
    for _ in 0..<Self.roundLimit {
      guard !isClosed, carryOutOnce() else { return }
    }
    // The engine's remaining output is carried out later, so that other work on the event loop runs first.
    eventLoop.execute { self.carryOut() }
  }

  /// Carries out the output that the engine has now, such as dials, writes and closes. Returns whether more has come
  /// up.
  private func carryOutOnce() -> Bool {
    isRunning = true
    node.withLock { $0.settle(now: SystemClock.now(), into: &outbox) }
    var written: [StreamID] = []
    for action in outbox.streamActions {
      if case .write(let id, _) = action, written.last != id { written.append(id) }
      perform(action)
    }
    for case .joinFailed(let failure) in outbox.events {
      logger.warning("this client reaches no member at a seed", metadata: ["reason": "\(failure.explanation)"])
    }
    messages.take(outbox.handovers)
    let (events, publications) = (outbox.messages, outbox.publications)
    outbox.removeAll()
    let writable = flush(written)
    isRunning = false
    var commands = messages.take(events, publications)
    commands.removeAll { follower.takes($0) }
    let isMore = node.withLock { node in
      for (id, isWritable) in writable { node.streamWritable(id, isWritable) }
      let now = SystemClock.now()
      for command in commands { node.perform(command, now: now, into: &outbox) }
      return node.hasWork || !outbox.isEmpty
    }
    noteHome()
    askHome()
    settleWaiters()
    schedule()
    return isMore
  }

  private func perform(_ action: Outbox.StreamAction) {
    switch action {
    case .dial(let id, let endpoint, let expected):
      transport.streamsDialled += 1
      connect(id, endpoint, expected: expected)
    case .write(let id, let range): outbox.withBytes(range) { streams[id]?.write($0) }
    case .close(let id): close(id)
    case .resolve(let id, let host, let port):
      lookUp(host, port: port).whenComplete { result in
        if case .failure(let reason) = result {
          self.logger.warning(
            "seed lookup returned no addresses", metadata: ["seed": "\(host)", "reason": "\(reason)"])
        }
        self.step { node, now, outbox in
          node.engine.resolved(id, endpoints: (try? result.get()) ?? [], now: now.monotonic, into: &outbox)
        }
      }
    }
  }

  func complain(_ message: Logger.Message, _ metadata: Logger.Metadata, cause: String?) {
    guard complaints.admit(cause ?? "\(message)", at: SystemClock.now().monotonic) != nil else { return }
    logger.warning(message, metadata: metadata)
  }

  private func noteHome() {
    let home = read { $0.home }
    guard home != knownHome else { return }
    knownHome = home
    if let home {
      logger.info("a member has let this client in", metadata: ["node": "\(home.short)"])
    } else {
      logger.info("the member that told of the others does not answer; looking for another one")
    }
  }

  /// Asks the home member, which tells this client about the others, for the list of members, if the engine wants it.
  private func askHome() {
    guard let (query, home, patience) = node.withLock({ $0.engine.takeQuery() }) else { return }
    // The request travels in the flow of replies, because busy handlers cannot delay that flow.
    let draft = MessageGate.Draft(
      kind: .request, peer: home, lane: .replies, name: Message.membersName, payload: query.bytes)
    Task { [self] in
      let answer = try? await gate.ask(draft, timeout: .nanoseconds(Int64(clamping: patience)))
      eventLoop.execute { [self] in
        step { node, now, outbox in
          if let answer {
            node.engine.answered(answer.rawSpan, from: home, now: now.monotonic, into: &outbox)
          } else {
            node.engine.unanswered(by: home, now: now.monotonic, into: &outbox)
          }
        }
      }
    }
  }

  private func settleWaiters() {
    let (phase, isBetweenSearches, isRefreshing, failures) = read {
      ($0.phase, $0.isBetweenSearches, $0.isRefreshing, $0.failures)
    }
    if let starter, phase == .connected || phase == .stopped || isBetweenSearches {
      self.starter = nil
      starter.resume(returning: phase == .connected ? nil : failures)
    }
    if !isRefreshing || phase == .stopped {
      for refresher in refreshers { refresher.resume() }
      refreshers = []
    }
  }

  // MARK: Timer of the protocol engine

  private func schedule() {
    guard !isClosed, let deadline = Instant.earlier(node.withLock { $0.nextDeadline }, messages.nextDeadline)
    else { return }
    if timer != nil, timerDeadline == deadline { return }
    timer?.cancel()
    timerDeadline = deadline
    let wait = deadline.since(SystemClock.now().monotonic)
    // Scheduling throws only when the event loop has shut down, and this client with it.
    timer = try? eventLoop.scheduleCallback(in: .nanoseconds(Int64(clamping: wait)), handler: self)
  }

  func handleScheduledCallback(eventLoop: some EventLoop) {
    // Another callback may be scheduled already, because the event loop cannot cancel a callback that is about to run.
    timer?.cancel()
    timer = nil
    step { node, now, outbox in node.advance(to: now, into: &outbox) }
    messages.advance(to: SystemClock.now().monotonic)
  }

  // MARK: Events of connections

  /// Does nothing, because a client accepts no connections.
  func streamArrived(_ id: StreamID, from endpoint: Endpoint?) {}

  func streamConnected(_ id: StreamID) {}

  func streamOpened(_ connection: StreamConnection, peer: NodeID) {
    let id = connection.id
    step { node, _, outbox in node.engine.streamOpened(id, peer: peer, into: &outbox) }
  }

  func streamReceived(_ id: StreamID, frame: RawSpan) {
    guard !isClosed else { return }
    node.withLock { $0.streamReceived(id, frame: frame, now: SystemClock.now(), into: &outbox) }
  }

  func streamsRead() { carryOut() }

  func streamWritable(_ id: StreamID, _ isWritable: Bool) {
    node.withLock { $0.streamWritable(id, isWritable) }
    carryOut()
  }

  func streamEnded(_ id: StreamID, failure: StreamFailure) {
    streams[id] = nil
    step { node, now, outbox in node.streamClosed(id, failure: failure, now: now, into: &outbox) }
  }
}

/// Properties and methods that the code for messages and connections needs from every driver. Some have no effect in a
/// client.
extension ClientDriver {
  var clusterID: String { configuration.clusterID }
  var messaging: MessagingConfiguration { configuration.messaging }
  var receiver: (any ReceivingNode)? { nil }
  var isStandingStill: Bool { false }
  var systemFaults: (any SystemFaults)? { nil }
  var secureReader: SeedSource.SecureReader? { nil }

  /// Does nothing, because a client sends no datagrams.
  func seal(with keyring: Keyring) {}

  func perform(_ commands: [MessageCommand]) {
    // Commands about topics do not reach the engine, because members publish and subscribe for the client.
    let commands = commands.filter { !follower.takes($0) }
    step { node, now, outbox in for command in commands { node.perform(command, now: now, into: &outbox) } }
  }

  func giveUp(publication: UInt64) -> (progress: BroadcastProgress, isTakenBack: Bool)? { nil }

  /// Does nothing, because a client does not record which members are silent.
  func noteSilence(of peer: NodeID, _ isSilent: Bool) {}

  func rosterPage(for query: RosterQuery) -> [UInt8]? { nil }
  func answer(operators question: [UInt8]) async -> [UInt8]? { nil }
  func serve(_ request: MessageReceiver.Item) -> Bool { false }
  /// Returns the cipher that every member supports, because a client does not know which members support others.
  func cipher(for peer: NodeID) -> NoiseCipher.Function { .chaChaPoly }

  func close(_ id: StreamID) { closeAfterWrites(id) }
}
