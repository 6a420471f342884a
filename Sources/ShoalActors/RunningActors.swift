import Distributed
import Shoal
import Synchronization

/// The instances of keyed actors in this process.
final class RunningActors: Sendable {
  private struct State {
    /// The instances that take calls.
    var current: [ActorIdentity: ActorInstance] = [:]
    /// Instances that have stopped, and whose calls or hooks have not ended yet.
    var stopped: [ActorIdentity: [ActorInstance]] = [:]
  }

  private let state = Mutex(State())

  /// Begins a call to an actor, which keeps the actor from being idle until `ActorInstance.endCall()`. Starts the actor
  /// unless it runs.
  ///
  /// - Returns: nil when this process does not host the actor's type.
  func begin(_ identity: ActorIdentity, in system: MeshActorSystem) -> ActorInstance? {
    state.withLock { state in
      if let instance = state.current[identity], !instance.mayStartAgain {
        instance.beginCall()
        return instance
      }
      guard let type = system.hostedType(named: identity.type) else { return nil }
      let instance = ActorInstance(identity, of: type, in: system)
      instance.beginCall()
      state.current[identity] = instance
      return instance
    }
  }

  /// Begins a call to an instance that has stopped, if its running calls may depend on a call of this chain.
  func beginAtStopped(_ identity: ActorIdentity, chain: MapNumber) -> ActorInstance? {
    stopped(identity).first { $0.beginCall(of: chain) }
  }

  /// The instances of an actor that have stopped, and not ended yet.
  func stopped(_ identity: ActorIdentity) -> [ActorInstance] {
    state.withLock { $0.stopped.isEmpty ? [] : $0.stopped[identity] ?? [] }
  }

  /// The instances of all actors that have stopped, and not ended yet.
  var allStopped: [ActorInstance] { state.withLock { $0.stopped.values.flatMap(\.self) } }
  var isEmpty: Bool { state.withLock { $0.stopped.isEmpty && $0.current.values.allSatisfy(\.hasFailed) } }

  /// Returns the instance to which an actor belongs, if it still takes calls.
  func instance(of actor: any DistributedActor, _ identity: ActorIdentity) -> ActorInstance? {
    state.withLock { $0.current[identity] }.flatMap { $0.isInstance(of: actor) ? $0 : nil }
  }

  /// Lets no new calls reach this instance of an actor. Its running calls go on.
  ///
  /// - Parameters:
  ///   - map: the number of the partition map in which the actor's key has moved. Default: the key has not moved.
  ///   - condition: tells whether to stop the instance. By default, it is always stopped.
  func stop(
    _ instance: ActorInstance, _ reason: DeactivationReason, under map: MapNumber = .max,
    if condition: (ActorInstance) -> Bool = { _ in true }
  ) {
    let hasStopped = state.withLock { state in
      guard state.current[instance.identity] === instance, condition(instance) else { return false }
      instance.noteStop(reason, under: map)
      state.current[instance.identity] = nil
      state.stopped[instance.identity, default: []].append(instance)
      return true
    }
    // The actor is released outside of the lock, because its deinitialiser may take long.
    if hasStopped { instance.windDown() }
  }

  /// Removes an instance that has ended.
  func forget(_ instance: ActorInstance) {
    state.withLock { state in
      let rest = state.stopped[instance.identity]?.filter { $0 !== instance } ?? []
      state.stopped[instance.identity] = rest.isEmpty ? nil : rest
    }
  }

  /// Stops all actors that fulfil a condition. Actors that could not start are left out, so that the pause before the
  /// next attempt is kept.
  func stopAll(
    _ reason: DeactivationReason, under map: MapNumber = .max, where condition: (ActorIdentity) -> Bool = { _ in true }
  ) {
    for instance in instances(where: { condition($0.identity) && !$0.hasFailed }) { stop(instance, reason, under: map) }
  }

  /// Stops the actors that have had no call since the last search for idle actors.
  func stopIdle() {
    for instance in instances(where: { $0.takeIdleness() }) { stop(instance, .idle) { $0.takeIdleness() } }
  }

  /// Returns the instances that take calls and fulfil a condition. They are sorted, so that their hooks run in the same
  /// order in each run of a test.
  private func instances(where condition: (ActorInstance) -> Bool) -> [ActorInstance] {
    // The list is a copy, so that calls need not wait while it is searched.
    state.withLock { Array($0.current.values) }.filter(condition)
      .sorted { ($0.identity.key, $0.identity.type) < ($1.identity.key, $1.identity.type) }
  }

  /// Numbers of actors that run, and of those with a call under way, by type.
  var counts: [String: (running: Int, busy: Int)] {
    var counts: [String: (running: Int, busy: Int)] = [:]
    for instance in state.withLock({ Array($0.current.values) }) where !instance.hasFailed {
      counts[instance.identity.type, default: (0, 0)].running += 1
      if instance.isBusy { counts[instance.identity.type, default: (0, 0)].busy += 1 }
    }
    return counts
  }
}
