import Distributed
import Shoal
import Synchronization

/// The keyed actors that run in this process.
///
/// ```
/// first call ─▶ starts ─▶ takes calls ─▶ idle, moved or outdated: takes no more calls ─▶ running calls end ─▶ released
///                 └─ fails: calls fail for a second, then the next one starts it again
/// ```
final class RunningActors: Sendable {
  /// Pause between two attempts to start an actor. Calls in between fail with the error of the first attempt.
  private static let startPause = Duration.seconds(1)

  enum Stage {
    /// The task ends when the actor is ready for its first call.
    case starting(Task<any DistributedActor, any Error>)
    case running(any DistributedActor)
    /// The actor has failed to start, with this error and at this time.
    indirect case failed(any Error, MeshClock.Instant)

    fileprivate func isOver(by clock: MeshClock) -> Bool {
      if case .failed(_, let time) = self { clock.now - time >= RunningActors.startPause } else { false }
    }
  }

  private struct Entry {
    let instance: ActorInstance
    var stage: Stage
  }

  private let entries = Mutex<[ActorIdentity: Entry]>([:])

  /// Begins a call to an actor, which keeps the actor from being idle until `ActorInstance.endCall()`. Starts the actor
  /// unless it runs.
  ///
  /// - Returns: nil when this process does not host the actor's type.
  func begin(_ identity: ActorIdentity, in system: MeshActorSystem) -> (ActorInstance, Stage)? {
    entries.withLock { entries in
      if let entry = entries[identity], !entry.stage.isOver(by: system.clock) {
        entry.instance.beginCall()
        return (entry.instance, entry.stage)
      }
      guard let make = system.maker(of: identity.type) else { return nil }
      let instance = ActorInstance(identity, in: system)
      let stage = Stage.starting(
        Task.detached(executorPreference: system.clock.runtime.executor) { try await instance.start(make) })
      instance.beginCall()
      entries[identity] = Entry(instance: instance, stage: stage)
      return (instance, stage)
    }
  }

  /// Begins a call to an actor as `begin` does, but only if the actor has started.
  func join(_ identity: ActorIdentity) -> (ActorInstance, any DistributedActor)? {
    entries.withLock { entries in
      guard let entry = entries[identity], case .running(let actor) = entry.stage else { return nil }
      entry.instance.beginCall()
      return (entry.instance, actor)
    }
  }

  /// Records how the start of an actor has ended.
  func note(_ stage: Stage, of instance: ActorInstance) {
    entries.withLock { entries in
      guard let entry = entries[instance.identity], entry.instance === instance, case .starting = entry.stage
      else { return }
      entries[instance.identity]?.stage = stage
    }
  }

  /// Lets no further calls reach this instance of an actor. The next call starts a new instance.
  ///
  /// - Parameter condition: tells whether to stop the instance. By default, it is always stopped.
  func stop(_ instance: ActorInstance, if condition: (ActorInstance) -> Bool = { _ in true }) {
    let removed = entries.withLock { entries in
      guard entries[instance.identity]?.instance === instance, condition(instance) else { return nil as Entry? }
      return entries.removeValue(forKey: instance.identity)
    }
    // The actor is released outside of the lock, because its deinitialiser may take long.
    _ = removed
  }

  /// Stops all actors that fulfil a condition. Their running calls go on. Actors that could not start are left out, so
  /// that the pause before the next attempt is kept.
  func stopAll(where condition: (ActorIdentity) -> Bool = { _ in true }) {
    let entries = entries.withLock { Array($0.values) }
    for entry in entries where condition(entry.instance.identity) {
      if case .failed = entry.stage { continue }
      stop(entry.instance)
    }
  }

  /// Stops the actors that have had no call since the last search for idle actors.
  func stopIdle() {
    for instance in instances where !instance.takeUse() { stop(instance) { $0.isIdle } }
  }

  /// The instances of all actors. The list is a copy, so that calls need not wait while it is searched.
  private var instances: [ActorInstance] { entries.withLock { $0.values.map(\.instance) } }

  /// Numbers of actors that run, and of those with a call under way, by type.
  var counts: [String: (running: Int, busy: Int)] {
    var counts: [String: (running: Int, busy: Int)] = [:]
    for entry in entries.withLock({ Array($0.values) }) {
      if case .failed = entry.stage { continue }
      counts[entry.instance.identity.type, default: (0, 0)].running += 1
      if entry.instance.isBusy { counts[entry.instance.identity.type, default: (0, 0)].busy += 1 }
    }
    return counts
  }
}

/// One instance of a keyed actor, from its start to its end.
final class ActorInstance: Sendable {
  /// The instance that is being created. Its initialiser finds the actor's identity and state here.
  @TaskLocal static var starting: ActorInstance?

  let identity: ActorIdentity
  private let system: MeshActorSystem
  private let isNamed = Atomic(false)
  private let callCount = Atomic(0)
  /// Whether a call has come since the last search for idle actors.
  private let wasUsed = Atomic(true)
  /// Whether the actor makes changes in stores. Each of its calls then needs a `CallContext`.
  private let hasStores = Atomic(false)
  private let loads = Mutex<[@Sendable () async throws -> Void]>([])

  init(_ identity: ActorIdentity, in system: MeshActorSystem) {
    self.identity = identity
    self.system = system
  }

  /// Creates the actor, and loads the values that it keeps.
  func start(_ make: MeshActorSystem.Maker) async throws -> any DistributedActor {
    // The closures in `loads` refer to this instance, so keeping them would leak it.
    defer { loads.withLock { $0 = [] } }
    await system.waitForHandOver(of: identity.key)
    let actor = try Self.$starting.withValue(self) { try make(identity.key, system) }
    guard isNamed.load(ordering: .relaxed) else {
      throw ActorCallError(.cannotStart, "host(_:_:) must create a new \(identity.type) for each key")
    }
    if actor is any RemindedActor { hasStores.store(true, ordering: .relaxed) }
    for load in loads.withLock({ $0 }) { try await load() }
    try await system.confirmOwner(of: identity)
    return actor
  }

  // MARK: Running calls

  func beginCall() {
    callCount.add(1, ordering: .relaxed)
    wasUsed.store(true, ordering: .relaxed)
  }

  func endCall() { callCount.subtract(1, ordering: .relaxed) }

  var isBusy: Bool { callCount.load(ordering: .relaxed) > 0 }
  var isIdle: Bool { !isBusy && !wasUsed.load(ordering: .relaxed) }

  /// An empty record of what a new call of the actor changes in stores; nil for an actor that changes nothing there.
  var newContext: CallContext? { hasStores.load(ordering: .relaxed) ? CallContext() : nil }

  /// Returns whether the actor has been called since this method was last used.
  func takeUse() -> Bool { wasUsed.exchange(false, ordering: .relaxed) }

  // MARK: Methods that the initialiser of an actor calls

  /// Returns the identity of the actor that starts; nil for other actors that its initialiser creates.
  func takeIdentity(for type: String) -> ActorIdentity? {
    guard type == identity.type, !isNamed.exchange(true, ordering: .relaxed) else { return nil }
    return identity
  }

  /// Adds work that has to be done before the actor's first call, such as loading a value from a store.
  func add(_ load: @escaping @Sendable () async throws -> Void) { loads.withLock { $0.append(load) } }

  /// Returns the place in a store where the actor keeps a value; nil in a client, which runs no keyed actors.
  func place(named name: String) -> StatePlace? {
    guard let store = system.stateStore(named: "\(identity.type).\(name)") else { return nil }
    hasStores.store(true, ordering: .relaxed)
    return StatePlace(store: store, key: identity.key, coder: system.coder) { [self] in system.running.stop(self) }
  }
}
