import Distributed
import Shoal

/// A keyed actor with hooks for its activation and deactivation, and with timers that end when it stops.
///
/// ```swift
/// distributed actor Room: ActorLifecycle {
///   typealias ActorSystem = MeshActorSystem
///   private let saved = Persisted("score", default: 0)
///   private var score = 0
///
///   func onActivate() async throws {
///     score = saved.value
///     startTimer(after: .seconds(5), every: .seconds(5)) { room in try await room.save() }
///   }
///   func onDeactivate(_ reason: DeactivationReason) async throws { try await save() }
///   private func save() async throws { try await saved.update { $0 = score } }
/// }
/// ```
/// Actors without a key get no hooks, and their timers never fire.
public protocol ActorLifecycle: DistributedActor where ActorSystem == MeshActorSystem {
  /// Runs after the actor's `Persisted` values are loaded, and before its first call. Default: nothing.
  ///
  /// When it throws, calls fail with `.cannotStart` for a second, and `onDeactivate` does not run. Calls wait for this
  /// hook, so a call that leads back to its actor fails after 14 s.
  func onActivate() async throws

  /// Runs after the last call and timer callback of this instance have ended. Default: nothing.
  ///
  /// The next instance waits for this hook, so it can still update `Persisted` values, unless the reason is
  /// `.outdated`. A call that leads back to its actor fails after 14 s. The hook does not run when the process is
  /// killed. Errors are logged.
  func onDeactivate(_ reason: DeactivationReason) async throws
}

/// The reason why an instance of an actor has stopped.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum DeactivationReason: Sendable, Hashable {
  /// The actor has had no call for the `idleTime` of its actor system.
  case idle
  /// The actor has called `deactivate()`.
  case requested
  /// Another member owns the actor's key now.
  case moved
  /// The actor's member leaves the cluster gracefully.
  case leaving
  /// Another instance may already be running: an update has failed, or the member is cut off or has been shut down.
  case outdated
}

/// A timer of an actor. It keeps running when this value is dropped.
public struct ActorTimer: Sendable {
  fileprivate let task: Task<Void, Never>?

  /// Ends the timer. A callback that has begun runs to its end.
  public func cancel() { task?.cancel() }
}

extension ActorLifecycle {
  public func onActivate() async throws {}
  public func onDeactivate(_ reason: DeactivationReason) async throws {}

  /// Starts a timer that ends when this instance of the actor stops. Call it in `onActivate` or in a method, not in the
  /// initialiser. A timer is not stored, and does not keep the actor from being idle; for that, see `RemindedActor`.
  ///
  /// - Parameters:
  ///   - delay: time until the first callback.
  ///   - interval: time from the end of a callback to the next one. Default nil: the timer fires once.
  ///   - callback: runs on the actor, and to its end, as a method does. Errors are logged, and the timer goes on.
  @discardableResult
  public func startTimer(
    after delay: Duration, every interval: Duration? = nil,
    _ callback: @escaping @Sendable (isolated Self) async throws -> Void
  ) -> ActorTimer {
    let (clock, instance) = (actorSystem.clock, actorSystem.running.instance(of: self, id))
    return ActorTimer(
      task: instance?.addTimer { [self] in
        var pause: Duration? = delay
        while let next = pause, (try? await clock.sleep(for: next)) != nil, !Task.isCancelled {
          await instance?.runCallback { await self.logging("a timer of an actor has failed", callback) }
          pause = interval
        }
      })
  }

  /// Stops this instance of the actor once its running calls have ended. The next call starts a new instance.
  public func deactivate() {
    if let instance = actorSystem.running.instance(of: self, id) { actorSystem.running.stop(instance, .requested) }
  }

  nonisolated func runActivationHook() async throws {
    // Without a limit, hooks that wait for each other within one process would never end.
    try await actorSystem.withCalls { _ = try await whenLocal { try await $0.onActivate() } }
  }

  nonisolated func runDeactivationHook(_ reason: DeactivationReason) async {
    await logging("the deactivation hook of an actor has failed") { try await $0.onDeactivate(reason) }
  }

  /// Runs `body` on this actor, and logs its error.
  private nonisolated func logging(_ message: String, _ body: @Sendable (isolated Self) async throws -> Void) async {
    do { try await whenLocal(body) } catch {
      actorSystem.mesh?.complain(message, about: ("type", id.type), reason: "\(error)")
    }
  }
}
