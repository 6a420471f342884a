import Logging
import NIOCore
import NIOPosix
import ShoalCore
import ShoalSecurity
import ShoalStore
import Synchronization

/// Runs the protocol state machine of a member, its `Node`, on one event loop: passes it received data and the time,
/// and carries out its output.
///
/// All methods run on that event loop unless they say otherwise, so the driver needs no locks for itself. Only the
/// `Node` is also read from other threads. It changes under a lock, which is never held while waiting.
final class EngineDriver: StreamDriver, SocketOwner, StateOwner, LoopTimerOwner, @unchecked Sendable {
  let eventLoop: any EventLoop
  let publisher: Publisher
  let identity: LocalIdentity
  let configuration: MeshConfiguration
  let keys: NodeKeys
  var logger: Logger

  /// The member's protocol state machine. It changes only inside `change`, which takes a lock.
  private(set) var node: Node<Engine>
  private let nodeLock = Mutex<Void>(())
  var engine: Engine { _read { yield node.engine } }
  var sealed: SealedDatagram
  var outbox = Outbox()
  var transport = TransportCounters()
  let compressor: FrameCompressor?
  /// Figures about suspicions and timers, for monitoring.
  private var times = ObservedTimes()
  var streams: [StreamID: StreamConnection] = [:]
  /// Connections that the engine no longer uses, but that still have data to send.
  var closing: [StreamID: StreamConnection] = [:]
  /// Inbound connections that have not authenticated yet.
  var strangers = Strangers()
  var nextInbound: UInt64 = 2

  /// Passes messages between any task and the event loop.
  let gate: MessageGate
  let handlers: HandlerRegistry
  let executor: LoopExecutor
  let firstRelease = FirstReleaseMembers()
  private(set) lazy var messages = MessageDriver(driver: self)

  /// How many times in a row the engine's output is carried out before other work on the event loop runs.
  private static let roundLimit = 4

  /// The link through which `MessageGate` reaches this driver.
  private let reference: DriverReference

  let tracing: MessageTracing
  /// The tasks that wait for answers to pings over UDP.
  let pings = PingDesk()

  /// The partitions of the key space with their owners, and calls to stores, for use from any task.
  let placements: PlacementBoard
  let unreadableEntries = UnreadableEntries()
  let clientWatches = ClientWatches()
  let tokens = TokenDesk()
  let responsiveness = Responsiveness()
  /// The revision of the engine's list of suspects from which `responsiveness` was last updated.
  private var suspectsRevision: UInt64 = 0
  /// Writes the state that survives restarts; nil without a state file.
  private var stateWriter: StateWriter<CoordinationMemory>?
  private var componentFiles: ComponentFiles?
  /// The files with entries that stores have set aside; nil without a state file or without stores.
  let setAsideFiles: SetAsideFiles?
  /// The checks that run while the disk or the service fails; nil while both are well.
  var selfWatch: SelfWatch?

  /// Watches this member for measurements; nil in production.
  let observer: (any DriverObserver)?
  var faults = PlayedFaults()

  private(set) var datagramChannel: (any Channel)? {
    didSet { datagramSender = datagramChannel.flatMap { DatagramSender($0, family: boundEndpoint.family) } }
  }
  private(set) var datagramSender: DatagramSender?
  private(set) var serverChannel: (any Channel)?
  /// By multicast group, the sockets that answer processes which search the network for members.
  var beacons: [Endpoint: any Channel] = [:]
  /// The address on which both sockets listen.
  let boundEndpoint: Endpoint
  /// Connects the sockets to this driver, including sockets that are opened again.
  private(set) var holder: SocketHolder?
  var addressWatch = AddressWatch()
  var complaints = Complaints()
  /// Limits how often a rejected datagram or connection is traced to a member.
  var rejectionChecks = TokenBucket(perSecond: 10, burst: 10)
  var localProxy = LocalProxy()
  var memberNews = MemberNews()
  /// Whether a log line that sums up events about many members is scheduled.
  var isSummingUp = false
  private var saltGuard: SaltGuard
  private let timers: LoopTimers
  /// The number that identifies this member in `timers`; nil before the first deadline.
  private var timerNumber: Int?
  /// The deadline for which this member's timer was last set.
  private var timerDeadline: Instant?
  /// The overdue deadline that has already led to a new salt for encryption. One stall needs only one new salt.
  private var excusedDeadline: Instant?
  /// True while the driver performs the actions that the protocol engine has just returned, such as sends and writes.
  private(set) var isRunning = false
  /// Set after a stall, until the waiting datagrams have been read. Meanwhile the engine does not advance.
  var catchUp: CatchUp?
  private(set) var isClosed = false
  private let outcome: JoinOutcome

  init(
    configuration: MeshConfiguration, keyring: Keyring, identity: LocalIdentity, boundEndpoint: Endpoint,
    eventLoop: any EventLoop, stateFile: StateFile?, states: [String: ComponentMemory]?, observer: (any DriverObserver)?
  ) {
    let now = SystemClock.now()
    self.configuration = configuration
    keys = NodeKeys(keyring, store: configuration.persistKeys)
    self.identity = identity
    self.boundEndpoint = boundEndpoint
    handlers = HandlerRegistry(configuration.handlers)
    self.eventLoop = eventLoop
    executor = LoopExecutor(eventLoop)
    self.observer = observer
    let placements = PlacementBoard(configuration.placement ?? PlacementConfiguration())
    self.placements = placements
    timers = .shared(by: eventLoop)
    tracing = MessageTracing(tracer: configuration.tracer)
    logger = RelayedLogHandler.relaying(configuration.logger)
    logger[metadataKey: "self"] = "\(identity.name)"
    compressor = configuration.compression.map(FrameCompressor.init)
    var messaging = configuration.messaging
    messaging.offersCompression = compressor != nil
    node = Node(
      Engine(
        identity: identity, configuration: configuration.settings, randomSeed: Sodium.randomUInt64(),
        memory: stateFile?.memory, now: now),
      identity: identity.id, configuration: messaging, randomSeed: Sodium.randomUInt64(),
      components: configuration.components
        + (configuration.placement.map { settings in
          var settings = settings
          settings.isOnDisk = configuration.entryStorage != nil
          return [PlacementComponent(settings, observer: placements)]
        } ?? []),
      states: states)
    sealed = SealedDatagram(
      identity: identity.id, clusterID: configuration.clusterID, keyring: keyring, salt: identity.salt)
    publisher = Publisher()
    setAsideFiles = configuration.placement?.hasStores == true ? stateFile.map { SetAsideFiles(beside: $0.path) } : nil
    saltGuard = SaltGuard(now: now)
    outcome = JoinOutcome(promise: eventLoop.makePromise())
    let reference = DriverReference()
    self.reference = reference
    gate = MessageGate(configuration.messaging, randomSeed: Sodium.randomUInt64()) {
      eventLoop.execute { reference.driver?.messages.takeIntake() }
    }
    reference.connect(to: self)
    guard let stateFile else { return }
    componentFiles = ComponentFiles(
      stateFile.path, storage: configuration.entryStorage, setAside: setAsideFiles, owner: self)
    stateWriter = StateWriter(
      owner: self, consequence: "this node neither votes nor coordinates until its state can be kept",
      save: stateFile.save
    ) { [unowned self] version in
      step { node, now, outbox in node.engine.perform(.memoryKept(version), now: now, into: &outbox) }
    } release: {
      stateFile.release()
    }
  }

  // MARK: Starting and stopping the member

  /// Starts to read the sockets, and to ask the seeds for admission. The future returns the outcome of the first round
  /// of asking.
  func start(
    _ binding: SocketBinding, holder: SocketHolder, seeds: [SeedAddress]
  ) -> EventLoopFuture<JoinOutcome.Result> {
    eventLoop.preconditionInEventLoop()
    self.holder = holder
    datagramChannel = binding.datagrams
    serverChannel = binding.server
    // This also logs failures of placement and stores that happened before the start.
    placements.connect(to: self)
    watch(binding.datagrams, of: .datagrams)
    watch(binding.server, of: .server)
    binding.startReading()
    messages.takeIntake()
    let join = Command.join(seeds: seeds, formerPeers: configuration.formerPeers)
    step { node, now, outbox in node.engine.perform(join, now: now, into: &outbox) }
    // The search for seeds may wait for a silent name server, but the caller of `Mesh.start` should not.
    eventLoop.assumeIsolated().scheduleTask(in: Self.startPatience) { [outcome] in outcome.roundEnded() }
    return outcome.promise.futureResult
  }

  /// Time after which `Mesh.start` returns although the first round of asking seeds is not over. systemd gives up after
  /// 90 s.
  private static let startPatience = TimeAmount.seconds(30)

  func replace(_ kind: SocketKind, by channel: any Channel) {
    switch kind {
    case .server: serverChannel = channel
    case .datagrams: datagramChannel = channel
    }
  }

  /// Closes every socket and timer. When the future completes, no further work happens.
  func close(reason: MeshStopReason) -> EventLoopFuture<Void> {
    eventLoop.preconditionInEventLoop()
    let channels = [datagramChannel, serverChannel].compactMap { $0 } + beacons.values
    if !isClosed {
      isClosed = true
      executor.close()
      if let timerNumber { timers.remove(timerNumber) }
      timerNumber = nil
      reference.release()
      faults.release()
      change { $0.stop(now: SystemClock.now(), into: &outbox) }
      _ = messages.take(outbox.messages, outbox.publications)
      outbox.removeAll()
      messages.stop()
      pings.close()
      placements.finish()
      for connection in Array(streams.values) + Array(closing.values) { connection.abort() }
      streams.removeAll()
      closing.removeAll()
      strangers.removeAll()
      for channel in channels { channel.close(promise: nil) }
      publisher.publish(engine.phase == .stopped ? [] : [.stopped(reason)]) { $0.isStopped = true }
      publisher.finish()
      releaseHolder()
      outcome.settle(.stopped(reason))
    }
    let ends =
      channels.map(\.closeFuture) + (stateWriter.map { [$0.stop()] } ?? [])
      + (componentFiles?.stop() ?? [])
    return .andAllComplete(ends, on: eventLoop)
  }

  /// Releases what `close` would release, when the event loop has shut down and can run nothing.
  func abandon() {
    executor.close()
    reference.release()
    placements.finish()
    releaseHolder()
    if let timerNumber { timers.remove(timerNumber) }
    timerNumber = nil
  }

  /// Breaks the reference cycle between this driver and its `SocketHolder`.
  private func releaseHolder() {
    holder?.release()
    holder = nil
  }

  // MARK: Running the protocol state machine

  /// Runs `body` on the member's `Node`, and carries out the output. A call from within a step runs after that step.
  func step(_ body: @escaping (inout Node<Engine>, Now, inout Outbox) -> Void) {
    guard !isClosed, !faults.holds(body) else { return }
    guard !isRunning else {
      let deferred = UncheckedSendable(body)
      eventLoop.execute { self.step(deferred.value) }
      return
    }
    let now = SystemClock.now()
    renewSaltIfNeeded(now)
    change { body(&$0, now, &outbox) }
    carryOut()
  }

  @discardableResult
  func change<Result>(_ body: (inout Node<Engine>) -> Result) -> Result { nodeLock.withLock { _ in body(&node) } }

  /// Reads the state of this member's protocol engine. Call it from any thread.
  func read<Value: Sendable>(_ body: (borrowing Engine) -> Value) -> Value {
    nodeLock.withLock { _ in body(node.engine) }
  }

  /// The members that this one has reached only through helpers for several seconds. Call it from any thread.
  var brokenLinks: [NodeID] { nodeLock.withLock { _ in node.messenger.brokenLinks } }

  /// Counts a task that has begun or ended under a fencing token. Call it from any thread.
  func tokensChanged(by change: Int) {
    tokens.change(by: change)
    eventLoop.execute {
      self.step { [tokens = self.tokens] node, now, outbox in
        node.engine.setOpenTokens(tokens.open, now: now, into: &outbox)
      }
    }
  }

  /// Returns the living members, or those that died or left and are remembered, sorted by name. Call it from any
  /// thread.
  func members(living: Bool) -> [Member] {
    read { $0.members(living: living) }.map(judged).sorted { ($0.name, $0.id) < ($1.name, $1.id) }
  }

  /// Returns a known member, living or not. Call it from any thread.
  func member(_ id: NodeID) -> Member? { read { $0.member(id) }.map(judged) }

  /// Adds to a member's record whether the member answers at the moment.
  func judged(_ member: Member) -> Member {
    member.with(isResponsive: member.status == .alive && responsiveness.isResponsive(member.id))
  }

  /// Carries out all output of the `Node`, and what follows from it: sends, dials, writes, closes and publishes.
  func carryOut() {
    guard !isRunning else { return }
    for _ in 0..<Self.roundLimit {
      guard !isClosed, carryOutOnce() else { return schedule() }
    }
    schedule()
    // The engine's remaining output is carried out later, so that other work on the event loop runs first.
    eventLoop.assumeIsolated().execute { self.carryOut() }
  }

  /// Carries out the output that the engine has now, such as sends, dials and writes. Returns whether more has come up.
  private func carryOutOnce() -> Bool {
    isRunning = true
    change { $0.settle(now: SystemClock.now(), into: &outbox) }
    sendDatagrams()
    let written = performStreamActions()
    if let memory = outbox.memory { stateWriter?.write(memory.content, version: memory.version) }
    for state in outbox.states { componentFiles?.write(state) }
    for result in outbox.pingResults { pings.finish(result) }
    let (events, messages, publications) = (outbox.events, outbox.messages, outbox.publications)
    let (notices, addressQuery) = (outbox.notices, outbox.addressQuery)
    outbox.removeAll()
    let writable = flush(written)
    isRunning = false
    var changed: [NodeID] = []
    if engine.suspectsRevision != suspectsRevision {
      suspectsRevision = engine.suspectsRevision
      changed = responsiveness.noteSuspects(engine.suspects)
    }
    publish(events)
    tellResponsiveness(of: changed)
    for notice in notices { log(notice) }
    if let addressQuery { answerAddressQuery(towards: addressQuery) }
    observer?.stepped(events, engine)
    var commands: [MessageCommand] = []
    if !messages.isEmpty || !publications.isEmpty { commands = self.messages.take(messages, publications) }
    if !writable.isEmpty || !commands.isEmpty {
      change { node in
        for (id, isWritable) in writable { node.streamWritable(id, isWritable) }
        let now = SystemClock.now()
        for command in commands { node.perform(command, now: now, into: &outbox) }
      }
    }
    if engine.phase == .stopped { _ = close(reason: .shutdown) }
    return change { $0.hasMore(in: &outbox) }
  }

  /// Dials, writes to and closes connections, as the engine asks. Returns those that were written to.
  private func performStreamActions() -> [StreamID] {
    var written: [StreamID] = []
    for action in outbox.streamActions {
      if case .write(let id, _) = action, written.last != id { written.append(id) }
      perform(action)
    }
    return written
  }

  private func publish(_ events: [Event]) {
    if !events.isEmpty {
      let now = SystemClock.now().monotonic
      for event in events { times.observe(event, at: now) }
    }
    publisher.publish(events.isEmpty ? [] : events.map { MeshEvent($0, judged: judged) }) { state in
      state.core = engine.counters
      state.messaging = node.messenger.counters
      state.broadcasting = node.broadcaster.counters
      state.security = sealed.counters
      state.transport = transport
      state.times = times.totals
      for event in events {
        switch event {
        case .joinFailed(let failure): state.joinFailure = failure.explanation
        case .admitted: state.joinFailure = nil
        default: break
        }
      }
    }
    for event in events {
      log(event)
      outcome.observe(event)
      if case .reaped(let member) = event { sealed.forget(member.id) }
      if case .admitted = event, let peer = engine.anyPeer { addressWatch.begin(from: SourceAddress.towards(peer)) }
    }
    if engine.isBetweenJoinRounds { outcome.roundEnded() }
  }

  // MARK: Timer of the protocol state machine

  func schedule() {
    guard catchUp == nil else { return }
    change { $0.engine.dropVoidTimers() }
    guard let deadline = Instant.earlier(node.nextDeadline, messages.nextDeadline) else {
      // No timer is set, so none can be late.
      timerDeadline = nil
      return
    }
    setTimer(deadline)
  }

  private func setTimer(_ deadline: Instant) {
    guard !isClosed else { return }
    let number = timerNumber ?? timers.add(self)
    timerNumber = number
    timerDeadline = deadline
    if timers.deadline(of: number) != deadline { timers.set(number, to: deadline) }
  }

  func cancelTimer() {
    if let timerNumber { timers.cancel(timerNumber) }
  }

  /// Advances the engine's time, unless the process was paused. After a pause, waiting datagrams are read first.
  func timerFired() {
    let now = SystemClock.now()
    let received = engine.counters.datagramsReceived
    if let timerDeadline { times.noteTimer(lag: now.monotonic.since(timerDeadline)) }
    if catchUp?.isOver(at: now.monotonic, received: received) == true {
      catchUp = nil
    } else if let catchUp {
      return setTimer(catchUp.due)
    } else if let lag = timerDeadline.map({ now.monotonic.since($0) }), lag > StallGuard.tolerance {
      transport.stalls += 1
      var catchUp = CatchUp(after: lag, at: now.monotonic, received: received)
      self.catchUp = catchUp
      step { node, now, outbox in node.engine.stalled(by: lag, now: now, into: &outbox) }
      catchUp.begin(at: SystemClock.now().monotonic)
      self.catchUp = catchUp
      return setTimer(catchUp.due)
    }
    step { node, now, outbox in node.advance(to: now, into: &outbox) }
    messages.advance(to: now.monotonic)
  }

  func renewSaltIfNeeded(_ now: Now) {
    // A datagram may arrive before the overdue timer fires, so the lateness is also checked here. Each stall leads to
    // at most one new salt.
    let overdue = ProcessActivity.shared.overdue(since: timerDeadline, at: now.monotonic)
    let lateness = timerDeadline == excusedDeadline ? 0 : overdue
    guard saltGuard.demandsNewSalt(now: now, lateness: lateness) else { return }
    excusedDeadline = timerDeadline
    let salt = Sodium.randomUInt64()
    transport.saltsDrawn += 1
    sealed.setSalt(salt)
    change { $0.engine.perform(.renewSalt(salt), now: now, into: &outbox) }
    logger.info("drew a new salt after a stall or a change of clock")
  }
}
