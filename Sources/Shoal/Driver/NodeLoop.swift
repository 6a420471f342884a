import NIOCore
import ShoalCore
import ShoalSecurity
import Synchronization

/// What a member and a client do differently while their `NodeLoop` runs. Confined to the event loop.
protocol NodeLoopDelegate: LoopTimerOwner {
  /// Called before the state machine gets input.
  ///
  /// - Parameter deadline: when the timer is due.
  func willStep(at now: Now, deadline: Instant?)
  /// Carries out the output that comes before writes to streams, such as datagrams. Must not change the outbox, which
  /// is `inout` only to spare a copy.
  func send(_ outbox: inout Outbox, wasEngineCalled: Bool)
  /// Looks up the addresses of a seed, and passes them to the engine.
  func resolve(_ id: DNSLookupID, host: String, port: UInt16)
  /// Publishes and logs what the engine has found out. Called after each round of output in which the engine may have
  /// changed or warnings have come up, mostly with nothing.
  func report(_ events: [EngineEvent], _ warnings: [OperatorWarning], addressQuery: Endpoint?)
  /// Returns the commands about messages that are meant for the state machine.
  func admit(_ commands: [MessageCommand]) -> [MessageCommand]
  /// Called at the end of each round of output.
  func didStep(wasEngineCalled: Bool)
  /// Called after the last round of output, before the timer is set. Returns false to leave the timer as it is.
  func endTurn(wasEngineCalled: Bool) -> Bool

  func cipher(for peer: NodeID) -> NoiseCipher.Function
  func distance(to peer: NodeID) -> Distance?
  func keysChanged(to keyring: Keyring)
  func trustChanged(to trust: NodeTrustConfiguration)
  /// Whether every living member has an identity.
  var haveAllIdentities: Bool { get }
  func lacksIdentity(_ peer: NodeID) -> Bool
  func banned(_ reason: String)
  func relayProved(_ id: StreamID, origin: NodeID, hello: [UInt8])
  func streamConnected(_ connection: StreamConnection)
  func streamOpened(_ connection: StreamConnection, peer: NodeID)
  func streamFailed(_ connection: StreamConnection, _ failure: StreamFailure)
}

/// The defaults are those of a client, which sends no datagrams and probes no member.
extension NodeLoopDelegate {
  func willStep(at now: Now, deadline: Instant?) {}
  func endTurn(wasEngineCalled: Bool) -> Bool { true }
  /// Returns the cipher that every member supports.
  func cipher(for peer: NodeID) -> NoiseCipher.Function { .chaChaPoly }
  func distance(to peer: NodeID) -> Distance? { nil }
  func keysChanged(to keyring: Keyring) {}
  func trustChanged(to trust: NodeTrustConfiguration) {}
  var haveAllIdentities: Bool { true }
  func lacksIdentity(_ peer: NodeID) -> Bool { false }
  func banned(_ reason: String) {}
  func relayProved(_ id: StreamID, origin: NodeID, hello: [UInt8]) {}
  func streamConnected(_ connection: StreamConnection) {}
  func streamFailed(_ connection: StreamConnection, _ failure: StreamFailure) {}
}

/// Runs the protocol state machine of a member or client, its `Node`, on one event loop.
///
/// ```
/// frames, commands, timer ─▶ step ─▶ Node ─▶ outbox ─▶ carry out ─▶ connections, messages, owner ─▶ set the timer
/// ```
/// A round of output looks at membership only if the engine was called.
///
/// All methods except `read` run on that event loop. The `Node` changes under a lock, which is never held while
/// waiting.
final class NodeLoop<Membership: NodeEngine & SendableMetatype & ~Copyable>: @unchecked Sendable {
  let reporter: Reporter
  let connections: PeerConnectionManager
  let messages: MessageDriver
  let seeds: SeedFinder
  private(set) var node: Node<Membership>
  /// The deadline for which the timer was last set; nil when nothing is due.
  private(set) var deadline: Instant?
  private(set) var isClosed = false
  private let lock = Mutex<Void>(())
  private var outbox = Outbox()
  /// Nil before `start` and after `close`. Not a weak reference, which would slow down every retain and release.
  private var owner: (any NodeLoopDelegate)?
  private var timer: LoopTimer?
  /// True while the output of the `Node` is carried out.
  private var isRunning = false
  /// True while output waits for the end of the event loop's reads.
  private var isGathering = false
  /// Whether `change` was called since the last round of output.
  private var mayHaveCalledEngine = true
  private var closed: EventLoopFuture<Void>?
  /// The tasks that watch this process's identity.
  private var watchers: [Task<Void, Never>] = []

  /// How many times in a row the output is carried out before other work on the event loop runs.
  private static var roundLimit: Int { 4 }

  init(
    _ node: consuming Node<Membership>, connections: PeerConnectionManager, messages: MessageDriver, seeds: SeedFinder
  ) {
    self.node = node
    self.connections = connections
    self.messages = messages
    self.seeds = seeds
    reporter = connections.reporter
  }

  // MARK: Starting and stopping

  func start(for owner: any NodeLoopDelegate) {
    self.owner = owner
    timer = reporter.runtime.timer(for: owner, on: reporter.eventLoop)
    connections.connect(to: self)
    messages.start(on: self)
    if let trust = connections.keys.trust { watch(trust) }
  }

  /// Reads the identity again every second, and closes the connections of peers whose certificates have expired. Each
  /// has its own task, since the application's loader may hang.
  private func watch(_ trust: NodeTrust) {
    let jobs: [@Sendable () -> Void] = [
      { [self] in
        trust.remindOfExpiry()
        reporter.eventLoop.execute { self.connections.dismissUntrusted() }
      },
      { [self] in
        guard let loaded = trust.reload(), !Task.isCancelled else { return }
        reporter.eventLoop.execute { [self] in
          trust.renew(loaded)
          owner?.trustChanged(to: trust.current)
        }
      },
    ]
    watchers = jobs.map { job in
      reporter.runtime.detachedTask { [clock = reporter.runtime.clock] in
        while (try? await clock.sleep(for: .seconds(1))) != nil { job() }
      }
    }
  }

  /// Closes the timer, the connections and the port, and ends all waiting tasks. When the future completes, no further
  /// work happens.
  ///
  /// - Parameter afterWrites: whether the connections send their written data first.
  func close(afterWrites: Bool) -> EventLoopFuture<Void> {
    if let closed { return closed }
    (isClosed, owner) = (true, nil)
    for watcher in watchers { watcher.cancel() }
    timer.take()?.remove()
    let promise = reporter.eventLoop.makePromise(of: Void.self)
    closed = promise.futureResult
    change { $0.stop(now: reporter.runtime.now, into: &$1) }
    _ = messages.take(outbox.messages, outbox.publications)
    outbox.removeAll()
    messages.stop()
    EventLoopFuture.andAllComplete([connections.stop(afterWrites: afterWrites)] + seeds.close(), promise: promise)
    return promise.futureResult
  }

  /// Releases what `close` would release, when the event loop has shut down and can run nothing.
  func abandon() {
    owner = nil
    for watcher in watchers { watcher.cancel() }
    timer.take()?.remove()
    connections.abandon()
    messages.stop()
  }

  // MARK: Running the state machine

  /// Reads the `Node`. Call it from any thread.
  func read<Value>(_ body: (borrowing Node<Membership>) -> Value) -> Value { lock.withLock { _ in body(node) } }

  /// Changes the `Node`. Its output waits for `carryOut()`.
  @discardableResult
  func change<Result>(_ body: (inout Node<Membership>, inout Outbox) -> Result) -> Result {
    mayHaveCalledEngine = true
    return changeBesideEngine(body)
  }

  /// Changes the `Node` like `change`, but `body` must not change what its `engine` reports.
  @discardableResult
  func changeBesideEngine<Result>(_ body: (inout Node<Membership>, inout Outbox) -> Result) -> Result {
    lock.withLock { _ in body(&node, &outbox) }
  }

  /// Runs `body` on the `Node`, and carries out the output. A call from within a step runs after that step.
  func step(_ body: @escaping (inout Node<Membership>, Now, inout Outbox) -> Void) {
    guard let owner else { return }
    guard !isRunning else {
      let deferred = UncheckedSendable(body)
      return reporter.eventLoop.execute { self.step(deferred.value) }
    }
    let now = reporter.runtime.now
    owner.willStep(at: now, deadline: deadline)
    change { body(&$0, now, &$1) }
    carryOut(at: now)
  }

  /// Carries out all output of the `Node`, and what follows from it: sends, dials, writes, closes and publishes.
  ///
  /// - Parameter now: the time, if the caller has just read it.
  #if compiler(>=6.3)
  @specialized(where Membership == Engine)
  #endif
  func carryOut(at now: Now? = nil) {
    guard !isRunning else { return }
    var (now, wasEngineCalled, hasMore) = (now, false, true)
    for _ in 0..<Self.roundLimit where hasMore {
      guard let owner else { return }
      let round = carryOutOnce(for: owner, at: now.take() ?? reporter.runtime.now)
      (wasEngineCalled, hasMore) = (wasEngineCalled || round.wasEngineCalled, round.hasMore)
    }
    if owner?.endTurn(wasEngineCalled: wasEngineCalled) == true { schedule() }
    // The remaining output is carried out later, so that other work on the event loop runs first.
    if hasMore { reporter.eventLoop.execute { self.carryOut() } }
  }

  /// Carries out the output that the `Node` has now. `hasMore` tells whether further output has come up.
  private func carryOutOnce(for owner: any NodeLoopDelegate, at now: Now) -> (wasEngineCalled: Bool, hasMore: Bool) {
    isRunning = true
    let wasEngineCalled = changeBesideEngine { node, outbox in
      node.settle(now: now, into: &outbox)
      return node.takeEngineCall() || mayHaveCalledEngine
    }
    mayHaveCalledEngine = false
    owner.send(&outbox, wasEngineCalled: wasEngineCalled)
    let written = performStreamActions(for: owner)
    var output = Output(taking: &outbox)
    let writable = written.isEmpty ? [] : connections.flush(written)
    isRunning = false
    if wasEngineCalled || !output.events.isEmpty || !output.warnings.isEmpty {
      owner.report(output.events, output.warnings, addressQuery: output.addressQuery)
    }
    let hasArrivals = !output.messages.isEmpty || !output.publications.isEmpty
    let commands = hasArrivals ? owner.admit(messages.take(output.messages, output.publications)) : []
    if hasArrivals || !writable.isEmpty {
      changeBesideEngine { node, outbox in
        outbox.reuse(exchange(&output.messages, with: []))
        for (id, isWritable) in writable { node.streamWritable(id, isWritable) }
        for command in commands { node.perform(command, now: now, into: &outbox) }
      }
    }
    owner.didStep(wasEngineCalled: wasEngineCalled)
    return (wasEngineCalled, changeBesideEngine { $0.hasMore(in: &$1) })
  }

  /// The output that is passed on after the outbox is emptied. Its receivers may then call the `Node`.
  private struct Output {
    let events: [EngineEvent]
    let warnings: [OperatorWarning]
    let addressQuery: Endpoint?
    var messages: [MessengerEvent]
    let publications: [PubSubEvent]

    init(taking outbox: inout Outbox) {
      (events, warnings, addressQuery) = (outbox.events, outbox.warnings, outbox.addressQuery)
      (messages, publications) = (outbox.messages, outbox.publications)
      outbox.removeAll()
    }
  }

  /// Dials, writes to and closes connections, as the engine asks. Returns those that were written to.
  private func performStreamActions(for owner: any NodeLoopDelegate) -> [StreamID] {
    var written: [StreamID] = []
    // A method of the outbox would copy all of it for each frame.
    let bytes = outbox.bytes
    for action in outbox.streamActions {
      switch action {
      case .dial(let id, let endpoint, let expected): connections.dial(id, endpoint, expected: expected)
      case .write(let id, let range):
        if written.last != id { written.append(id) }
        connections.write(bytes.rawSpan.extracting(range), to: id)
      case .close(let id): connections.close(id)
      case .resolve(let id, let host, let port): owner.resolve(id, host: host, port: port)
      }
    }
    return written
  }

  // MARK: The timer

  /// Lets time pass for the `Node`, and for requests that wait for replies.
  func advance() {
    step { node, now, outbox in node.advance(to: now, into: &outbox) }
    messages.advance(to: reporter.runtime.monotonic)
  }

  func setTimer(_ deadline: Instant) {
    self.deadline = deadline
    timer?.set(to: deadline)
  }

  private func schedule() {
    if let next = Instant.earlier(node.nextDeadline, messages.nextDeadline) { setTimer(next) } else { deadline = nil }
  }
}

extension NodeLoop: ConnectionEventDelegate, MessageDriverHost where Membership: ~Copyable {
  func cipher(for peer: NodeID) -> NoiseCipher.Function { owner?.cipher(for: peer) ?? .chaChaPoly }
  func distance(to peer: NodeID) -> Distance? { owner?.distance(to: peer) }
  func adopt(_ later: Keyring) { if connections.keys.adopt(later) { owner?.keysChanged(to: later) } }
  func lacksIdentity(_ peer: NodeID) -> Bool { owner?.lacksIdentity(peer) ?? false }
  func banned(_ reason: String) { owner?.banned(reason) }
  func relayProved(_ id: StreamID, origin: NodeID, hello: [UInt8]) {
    owner?.relayProved(id, origin: origin, hello: hello)
  }
  func streamConnected(_ connection: StreamConnection) { owner?.streamConnected(connection) }
  func streamOpened(_ connection: StreamConnection, peer: NodeID) { owner?.streamOpened(connection, peer: peer) }

  func adopt(_ policy: TrustPolicy) {
    guard let owner, let trust = connections.keys.trust, trust.adopt(policy, mayRequire: owner.haveAllIdentities) else {
      return
    }
    owner.trustChanged(to: trust.current)
    connections.dismissUntrusted()
  }

  #if compiler(>=6.3)
  @specialized(where Membership == Engine)
  #endif
  func streamReceived(_ id: StreamID, frame: RawSpan) {
    guard let owner else { return }
    guard !isRunning else {
      let frame = unsafe frame.withUnsafeBytes { unsafe Array($0) }
      return step { node, now, outbox in node.streamReceived(id, frame: frame.rawSpan, now: now, into: &outbox) }
    }
    let now = reporter.runtime.now
    owner.willStep(at: now, deadline: deadline)
    changeBesideEngine { $0.streamReceived(id, frame: frame, now: now, into: &$1) }
  }

  /// With several peers, the output waits until the event loop has read all their connections. Messages to one peer
  /// then share a system call.
  #if compiler(>=6.3)
  @specialized(where Membership == Engine)
  #endif
  func streamsRead() {
    if node.messenger.connectionCount > 1 { carryOutSoon() } else { carryOut() }
  }

  /// Carries out the output after the work that waits on the event loop already.
  func carryOutSoon() {
    guard !isGathering else { return }
    isGathering = true
    reporter.eventLoop.execute {
      self.isGathering = false
      self.carryOut()
    }
  }

  func streamWritable(_ id: StreamID, _ isWritable: Bool) {
    lock.withLock { _ in node.streamWritable(id, isWritable) }
    carryOut()
  }

  func streamEnded(_ connection: StreamConnection, failure: StreamFailure) {
    // The last frames may have passed the connection from the engine to the messenger, which must then hear of its end.
    if isGathering { carryOut() }
    let id = connection.id
    owner?.streamFailed(connection, failure)
    step { node, now, outbox in node.streamClosed(id, failure: failure, now: now, into: &outbox) }
  }

  #if compiler(>=6.3)
  @specialized(where Membership == Engine)
  #endif
  func perform(_ commands: [MessageCommand]) {
    guard let owner else { return }
    guard !isRunning else { return reporter.eventLoop.execute { self.perform(commands) } }
    let (admitted, now) = (owner.admit(commands), reporter.runtime.now)
    owner.willStep(at: now, deadline: deadline)
    changeBesideEngine { node, outbox in for command in admitted { node.perform(command, now: now, into: &outbox) } }
    carryOut(at: now)
  }

  func giveUp(publication: UInt64) -> (progress: BroadcastProgress, isTakenBack: Bool)? {
    lock.withLock { _ in node.giveUp(publication: publication, now: reporter.runtime.now) }
  }
}
