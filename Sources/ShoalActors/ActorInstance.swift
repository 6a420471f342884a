import Distributed
import Shoal
import Synchronization

/// One instance of a keyed actor, from its start to its end.
///
/// ```
/// first call ─▶ starts ─▶ takes calls ─▶ stops: takes no new calls ─▶ running calls end ─▶ onDeactivate ─▶ released
///                 └─ fails: calls fail for a second, then the next one starts it again
/// ```
final class ActorInstance: Sendable {
  /// The instance that is being created. Its initialiser finds the actor's identity and state here.
  @TaskLocal static var starting: ActorInstance?
  /// Pause between two attempts to start an actor. Calls in between fail with the error of the first attempt.
  private static let startPause = Duration.seconds(1)

  private enum Stage {
    /// The task ends when the actor is ready for its first call, or has failed to start.
    case starting(Task<Void, Never>?)
    case running(any DistributedActor)
    indirect case failed(ActorCallError, MeshClock.Instant)
    case deactivating
  }

  /// Why and when an instance has stopped to take calls.
  private final class Stop: Sendable {
    let reason: DeactivationReason
    let time: MeshClock.Instant
    /// Calls of chains that are older than this map are still taken; see `ActorCallContext.chain`.
    let map: MapNumber

    init(_ reason: DeactivationReason, time: MeshClock.Instant, map: MapNumber) {
      (self.reason, self.time, self.map) = (reason, time, map)
    }
  }

  private struct State {
    var stage = Stage.starting(nil)
    var stop: Stop?
    var calls = 0
    /// Timer callbacks that run now. Unlike calls, they do not keep the actor from being idle.
    var callbacks = 0
    /// Calls to actors for which the methods of this instance wait; see `beginCall(of:)`.
    var waits = 0
    /// Calls that wait in `whileCallerWaits`.
    var polls: [Int: ActorCallContext] = [:]
    /// Whether a call has come since the last search for idle actors.
    var wasUsed = true
    var isNamed = false
    var actor: ObjectIdentifier?
    var loads: [@Sendable () async throws -> Void] = []
    var timers: [Int: Task<Void, Never>] = [:]
    /// The number of the latest timer or poll.
    var lastNumber = 0
  }

  let identity: ActorIdentity
  let mailbox: ActorMailbox
  private let system: MeshActorSystem
  private let type: HostedActorType
  private let state = Mutex(State())

  /// Creates an instance, and begins to start its actor.
  init(_ identity: ActorIdentity, of type: HostedActorType, in system: MeshActorSystem) {
    (self.identity, self.type, self.system) = (identity, type, system)
    mailbox = ActorMailbox(limit: type.options.mailboxLimit)
    state.withLock { $0.stage = .starting(system.runInBackground(self) { [self] in await start() }) }
  }

  // MARK: Starting

  private func start() async {
    do {
      let actor = try await activate()
      state.withLock { $0.stage = .running(actor) }
    } catch {
      let failure = startFailure(error)
      // The closures in `loads` refer to this instance, so keeping them would leak it.
      state.withLock { ($0.stage, $0.loads) = (.failed(failure, system.clock.now), []) }
      cancelTimers()
      if failure.mayPass { system.running.stop(self, .outdated) }
    }
    endIfQuiet()
  }

  /// Creates the actor once former instances have ended, loads the values that it keeps, and calls its hook.
  private func activate() async throws -> any DistributedActor {
    do throws(ActorCallError) {
      try await system.waitForHandover(of: identity, limit: type.options.handoverTimeout)
    } catch { throw NotYet(error: error) }
    let actor = try Self.$starting.withValue(self) { try type.make(identity.key, system) }
    let (isNamed, loads) = state.withLock { state in
      defer { (state.loads, state.actor) = ([], ObjectIdentifier(actor)) }
      return (state.isNamed, state.loads)
    }
    guard isNamed else {
      throw ActorCallError(.cannotStart, "host(_:_:) must create a new \(identity.type) for each key")
    }
    for load in loads { try await load() }
    // A member that does not know the key's new owner yet has learned it from the store.
    guard system.owns(identity.key) else { throw NotYet(error: .moved(identity)) }
    try await (actor as? any ActorLifecycle)?.runActivationHook()
    return actor
  }

  /// The actor cannot start here now, but the call can be repeated.
  private struct NotYet: Error {
    let error: ActorCallError
  }

  private func startFailure(_ error: any Error) -> ActorCallError {
    switch error {
    case let notYet as NotYet: notYet.error
    case let error as StoreError where error.mayPass:
      ActorCallError(.unavailable, "the state of \(identity) cannot be read now: \(error)")
    default: ActorCallError(.cannotStart, "\(identity) cannot start: \(error)")
    }
  }

  /// Waits until the actor has started. Call it only between `beginCall` and `endCall`.
  func actor() async throws(ActorCallError) -> any DistributedActor {
    while true {
      switch state.withLock(\.stage) {
      case .starting(let task): await task?.value
      case .running(let actor): return actor
      case .failed(let error, _): throw error
      case .deactivating: throw .moved(identity)
      }
    }
  }

  var hasFailed: Bool { state.withLock { if case .failed = $0.stage { true } else { false } } }

  /// Whether the start has failed long enough ago to try it again.
  var mayStartAgain: Bool {
    state.withLock {
      if case .failed(_, let time) = $0.stage { system.clock.now - time >= Self.startPause } else { false }
    }
  }

  func isInstance(of actor: any DistributedActor) -> Bool { state.withLock { $0.actor == ObjectIdentifier(actor) } }

  // MARK: Methods that the initialiser of an actor calls

  /// Returns the identity of the actor that starts; nil for other actors that its initialiser creates.
  func takeIdentity(for type: String) -> ActorIdentity? {
    state.withLock { state in
      guard type == identity.type, !state.isNamed else { return nil }
      state.isNamed = true
      return identity
    }
  }

  /// Adds work that has to be done before the actor's first call, such as loading a value from a store.
  func add(_ load: @escaping @Sendable () async throws -> Void) { state.withLock { $0.loads.append(load) } }

  /// Returns the store in which the actor keeps a value.
  func store<Value>(named name: String, default value: Value) -> Store<Value>? {
    system.mesh.map { Store(bytes: $0.store("\(identity.type).\(name)"), serializer: system.coder, defaults: value) }
  }

  /// Lets no further calls reach this instance, because another instance may have changed its state.
  func noteOutdated() { system.running.stop(self, .outdated) }

  // MARK: Running calls

  func beginCall() { state.withLock { ($0.calls, $0.wasUsed) = ($0.calls + 1, true) } }

  /// Begins a call although this instance has stopped, if its running calls may depend on the call.
  ///
  /// They can do so only while they wait for other actors. Calls that were taken in this way count as waiting only after
  /// a refusal, and newer chains are never taken. So the instance runs out of calls, even under a steady load.
  func beginCall(of chain: MapNumber) -> Bool {
    isHandingOver
      && state.withLock { state in
        guard let stop = state.stop, chain < stop.map, state.waits > 0, state.calls + state.callbacks > 0 else {
          return false
        }
        state.calls += 1
        return true
      }
  }

  func endCall() {
    let hasStopped = state.withLock { state in
      state.calls -= 1
      return state.stop != nil
    }
    if hasStopped { endIfQuiet() }
  }

  /// Changes the number of calls to actors for which this instance waits.
  func changeWaits(by number: Int) { state.withLock { $0.waits += number } }

  /// Notes a wait in `whileCallerWaits`, which ends when this instance stops. Returns its number for `removePoll`.
  func addPoll(of context: ActorCallContext) -> Int {
    state.withLock { state in
      state.lastNumber += 1
      state.polls[state.lastNumber] = context
      return state.lastNumber
    }
  }

  func removePoll(_ number: Int) { state.withLock { $0.polls[number] = nil } }

  var hasStopped: Bool { state.withLock { $0.stop != nil } }
  var isBusy: Bool { state.withLock { $0.calls > 0 } }

  /// Returns whether the actor has been without a call since this method was last used.
  func takeIdleness() -> Bool {
    state.withLock { state in
      defer { state.wasUsed = false }
      return !state.wasUsed && state.calls == 0
    }
  }

  // MARK: Timers

  /// Starts a task that is cancelled when this instance stops.
  func addTimer(_ body: @escaping @Sendable () async -> Void) -> Task<Void, Never>? {
    state.withLock { state in
      guard state.stop == nil else { return nil }
      state.lastNumber += 1
      let number = state.lastNumber
      state.timers[number] = system.clock.runtime.detachedTask { [self] in
        await body()
        self.state.withLock { $0.timers[number] = nil }
      }
      return state.timers[number]
    }
  }

  /// Runs the callback of a timer to its end, unless this instance has stopped.
  func runCallback(_ callback: @escaping @Sendable () async -> Void) async {
    guard (try? await actor()) != nil, !Task.isCancelled else { return }
    let chain = system.formerOwners.mapNumber
    let mayRun = state.withLock { state in
      if state.stop == nil { state.callbacks += 1 }
      return state.stop == nil
    }
    guard mayRun else { return }
    await system.runInBackground(self, chain: chain, callback).value
    state.withLock { $0.callbacks -= 1 }
    endIfQuiet()
  }

  private func cancelTimers() { for timer in state.withLock({ $0.timers.valuesInOrder }) { timer.cancel() } }

  // MARK: Stopping

  /// Records that this instance takes no new calls. Call `windDown` afterwards.
  func noteStop(_ reason: DeactivationReason, under map: MapNumber) {
    state.withLock { $0.stop = Stop(reason, time: system.clock.now, map: map) }
  }

  /// Ends the timers and the waits in `whileCallerWaits`, and the instance too once its calls have ended.
  func windDown() {
    cancelTimers()
    for poll in state.withLock({ $0.polls.valuesInOrder }) { poll.endWaits() }
    endIfQuiet()
  }

  /// Whether this instance has stopped, and the next one must still wait for it.
  var isHandingOver: Bool {
    guard let stop = state.withLock(\.stop), stop.reason != .outdated, !hasFailed else { return false }
    return system.clock.now - stop.time < type.options.handoverTimeout || system.isLeaving
  }

  private func endIfQuiet() {
    let end = state.withLock { state -> (actor: (any DistributedActor)?, reason: DeactivationReason)? in
      guard let stop = state.stop, state.calls + state.callbacks == 0 else { return nil }
      switch state.stage {
      case .starting, .deactivating: return nil
      case .failed: return (nil, stop.reason)
      case .running(let actor):
        state.stage = .deactivating
        return (actor, stop.reason)
      }
    }
    guard let (actor, reason) = end else { return }
    guard let actor = actor as? any ActorLifecycle else { return system.running.forget(self) }
    system.runInBackground(self) { [self] in
      await actor.runDeactivationHook(reason)
      system.running.forget(self)
    }
  }
}

/// A type of keyed actors that this process runs.
final class HostedActorType: Sendable {
  let options: ActorOptions
  let make: @Sendable (String, MeshActorSystem) throws -> any DistributedActor

  init(options: ActorOptions, make: @escaping @Sendable (String, MeshActorSystem) throws -> any DistributedActor) {
    (self.options, self.make) = (options, make)
  }
}
