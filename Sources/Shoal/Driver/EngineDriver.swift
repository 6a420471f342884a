import Logging
import NIOCore
import ShoalCore
import ShoalSecurity

/// Runs a member on its `NodeLoop`: adds datagrams, the disk and events to what a client has too.
///
/// All methods run on the event loop unless they say otherwise. Constants can be read from any thread.
final class EngineDriver: @unchecked Sendable {
  let loop: NodeLoop<Engine>
  let datagrams: DatagramEncryptionLayer
  let publisher: EventPublisher
  let identity: LocalMemberInfo
  let configuration: MeshConfiguration
  let executor: LoopExecutor
  /// The tasks that wait for answers to pings over UDP.
  let pings = PingWaiters()
  let tokens = FencingTokenIssuer()
  let unresponsiveMembers = UnresponsiveMembers()
  /// Watches this member for measurements; nil in production.
  let observer: (any DriverObserver)?
  let log: MembershipEventLogger
  let outcome: JoinOutcome
  /// Writes the state that survives restarts; nil without a state file.
  private(set) var files: MemberFiles?
  /// Nil before the start and after the stop.
  private(set) var layers: MemberFeatureLayers?
  /// Repeats the health check; nil without one.
  var healthChecks: Task<Void, Never>?
  /// Set after a stall, until the waiting datagrams have been read. Meanwhile the engine does not advance.
  var stallRecovery: StallRecovery?
  var addressWatch = LocalAddressMonitor()
  /// Limits how often a rejected datagram or connection is traced to a member.
  var rejectionChecks = TokenBucket(perSecond: 10, burst: 10)
  /// Figures about suspicions and timers, for monitoring.
  var times = ObservedTimes()
  /// What this member has seen lately, for `shoal incident`.
  var observations = ObservationLog()
  /// The revision of the engine's list of suspects from which `unresponsiveMembers` was last updated.
  var suspectsRevision: UInt64 = 0
  /// The sum of the revisions of suspects and doubts, when readers were last woken for them.
  var doubtsRevision: UInt64 = 0

  /// Time after which `Mesh.start` returns although the first round of asking seeds is not over. systemd gives up after
  /// 90 s.
  private static let startPatience = TimeAmount.seconds(30)

  /// Reads the member's files, and creates its state machine.
  ///
  /// - Parameters:
  ///   - components: the state machines beside membership.
  ///   - records: keeps the records of one of them on disk.
  /// - Throws: `MeshError` when the files cannot be used.
  init(
    _ configuration: MeshConfiguration, identity: LocalMemberInfo, trust: NodeTrust?, port: any TransportPort,
    reporter: Reporter,
    components: [any Component], records: (any ComponentRecordStorage)?, observer: (any DriverObserver)?
  ) throws(MeshError) {
    let (runtime, keyring, clusterID) = (reporter.runtime, try configuration.keyring(), configuration.clusterID)
    var (identity, stateFile, drain) = (identity, StateFile?.none, DrainNote?.none)
    var (components, logs) = (components, [String: WriteAheadLogFile]())
    var states: [String: PersistedComponentData]?
    if let path = configuration.stateFile {
      let file = try StateFile(
        path: path, cluster: clusterID, name: configuration.name, isDisposable: configuration.isDisposable,
        on: runtime.disk)
      stateFile = file
      drain = try DrainNote.load(of: configuration.name, beside: file.path, from: runtime.disk)
      identity.isDrained = drain != nil
      identity.neverHadMap = identity.lacksPlacement && !MemberFiles.mayHaveHadMap(file, on: runtime.disk)
      states = try MemberFiles.load(&components, beside: file.path, records: records, from: runtime.disk)
      logs = try MemberFiles.restoreLogs(of: &components, beside: file.path, from: runtime.disk)
    }
    var messaging = configuration.messaging
    messaging.offersCompression = configuration.compression != nil
    let pairs = trust.map { PairwisePeerKeys($0.current) }
    let engine = Engine(
      identity: identity, configuration: configuration.settings, randomSeed: runtime.randomNumber(),
      memory: stateFile?.memory, proofs: pairs, election: components.electionName, now: runtime.now)
    let keys = NodeKeyring(keyring, store: configuration.persistKeys, trust: trust, reporter: reporter)
    loop = NodeLoop(
      Node(
        engine, identity: identity.id, configuration: messaging, randomSeed: runtime.randomNumber(),
        components: components, states: states),
      connections: PeerConnectionManager(
        port, nodeID: identity.id, clusterID: clusterID, keys: keys, compression: configuration.compression,
        reporter: reporter),
      messages: MessageDriver(
        nodeID: identity.id, messaging, handlers: HandlerRegistry(configuration.handlers),
        tracing: MessageTracing(tracer: configuration.tracer), keys: keys, reporter: reporter),
      seeds: SeedFinder(clusterID: clusterID, keys: keys, discovery: configuration.discovery, reporter: reporter))
    datagrams = DatagramEncryptionLayer(
      port, identity: identity, clusterID: clusterID, keyring: keyring, pairs: pairs, reporter: reporter)
    publisher = EventPublisher(startedAt: runtime.now.wallMilliseconds, poolRule: configuration.poolRule)
    publisher.publish([]) { $0.drain = drain }
    executor = LoopExecutor(reporter.eventLoop, afterwards: runtime.executor)
    log = MembershipEventLogger(reporter, name: identity.name, tracer: configuration.tracer)
    outcome = JoinOutcome(promise: reporter.eventLoop.makePromise())
    (self.configuration, self.identity, self.observer) = (configuration, identity, observer)
    files = stateFile.map { MemberFiles($0, records: records, logs: logs, owner: self) }
  }

  var reporter: Reporter { loop.reporter }
  var eventLoop: any EventLoop { reporter.eventLoop }
  var runtime: any NodeRuntime { reporter.runtime }
  var logger: Logger { reporter.logger }
  var messages: MessageDriver { loop.messages }
  var gate: MessageGate { messages.gate }
  var handlers: HandlerRegistry { messages.handlers }
  var keys: NodeKeyring { loop.connections.keys }
  var engine: Engine { _read { yield loop.node.engine } }

  // MARK: Starting and stopping the member

  /// Starts to read the network, and to ask the seeds for admission. The future returns the outcome of the first round
  /// of asking.
  ///
  /// - Parameter node: the member as handlers see it.
  func start(
    seeds: [SeedAddress], as node: any MessageHandlerNode, layers: MemberFeatureLayers
  ) -> EventLoopFuture<JoinOutcome.Result> {
    eventLoop.preconditionInEventLoop()
    self.layers = layers
    for layer in layers.configured { layer.start() }
    datagrams.port?.start(self)
    messages.serve(as: self, node: node)
    loop.start(for: self)
    if let drain = publisher.read({ $0.drain }) {
      logger.notice(
        "this member is still drained; undrain it to end that", metadata: ["reason": "\(drain.reason ?? "none")"])
    }
    let join = NodeCommand.join(seeds: seeds, formerPeers: configuration.formerPeers)
    step { node, now, outbox in node.engine.perform(join, now: now, into: &outbox) }
    // The search for seeds may wait for a silent name server, but the caller of `Mesh.start` should not.
    eventLoop.assumeIsolated().scheduleTask(in: Self.startPatience) { [outcome] in outcome.roundEnded() }
    return outcome.promise.futureResult
  }

  /// Closes every socket and timer. When the future completes, no further work happens.
  func close(reason: MeshStopReason) -> EventLoopFuture<Void> {
    eventLoop.preconditionInEventLoop()
    let wasClosed = loop.isClosed
    healthChecks.take()?.cancel()
    executor.close()
    let closed = loop.close(afterWrites: false)
    if !wasClosed {
      pings.close()
      log.stop()
      layers.take()?.stop()
      publisher.publish(engine.phase == .stopped ? [] : [.stopped(reason)]) { $0.isStopped = true }
      publisher.finish()
      outcome.settle(.stopped(reason))
    }
    return .andAllComplete([closed] + (files?.stop() ?? []), on: eventLoop)
  }

  /// Releases what `close` would release, when the event loop has shut down and can run nothing.
  func abandon() {
    healthChecks.take()?.cancel()
    executor.close()
    layers.take()?.stop()
    loop.abandon()
    datagrams.abandon()
  }

  // MARK: Running the protocol state machine

  func step(_ body: @escaping (inout Node<Engine>, Now, inout Outbox) -> Void) {
    loop.step(body)
  }

  /// Calls a component of this member, a state machine beside membership. Returns nil when the member has no component
  /// of that type.
  func withComponent<Kind: Component, Result>(
    _ type: Kind.Type, _ body: (inout Kind, inout ComponentContext) -> Result
  ) -> Result? {
    let now = runtime.now
    defer { loop.carryOut(at: now) }
    return loop.changeBesideEngine { node, _ in node.withComponent(type, now: now, body) }
  }

  // MARK: Methods that any thread can call

  /// Reads the state of this member's protocol engine.
  func read<Value: Sendable>(_ body: (borrowing Engine) -> Value) -> Value { loop.read { body($0.engine) } }

  /// The term that this member follows; nil after it has stopped.
  var coordinator: Reign? { publisher.read { $0.isStopped } ? nil : read { $0.coordinator } }

  /// The members that this one has reached only through helpers for several seconds.
  var brokenLinks: [NodeID] { loop.read { $0.messenger.brokenLinks } }

  /// Counts a task that has begun or ended under a fencing token.
  func tokensChanged(by change: Int) {
    tokens.change(by: change)
    eventLoop.execute {
      self.step { [tokens = self.tokens] node, now, outbox in
        node.engine.setOpenTokens(tokens.open, now: now, into: &outbox)
      }
    }
  }

  /// Returns the living members, or those that died or left and are remembered, sorted by name.
  func members(living: Bool) -> [Member] {
    let lists = publisher.memberLists
    if let kept = lists.members(living: living, revision: read { $0.membersRevision }) {
      return unresponsiveMembers.judge(kept)
    }
    let (members, revision) = read { ($0.members(living: living), $0.membersRevision) }
    return unresponsiveMembers.judge(lists.keep(members, living: living, revision: revision))
  }

  /// Returns a known member, living or not.
  func member(_ id: NodeID) -> Member? { read { $0.member(id) }.map(judged) }

  /// Adds to a member's record whether the member answers at the moment.
  func judged(_ member: Member) -> Member {
    member.with(isResponsive: member.status == .alive && unresponsiveMembers.isResponsive(member.id))
  }
}

extension EngineDriver: StateWriterDelegate {
  func memoryWritten(_ version: UInt64) {
    step { node, now, outbox in node.engine.perform(.memoryKept(version), now: now, into: &outbox) }
  }

  func componentWritten(_ version: UInt64, of name: String) {
    loop.changeBesideEngine { node, _ in node.written(version, of: name, now: runtime.now) }
    loop.carryOut()
  }
}
