import Shoal
import Synchronization

/// Limits that a caller has set for its calls to actors.
struct ActorCallLimits: Sendable {
  @TaskLocal static var current: ActorCallLimits?

  var timeout: Duration
  var mayRunTwice: Bool
}

/// One call of an actor's method: whether its caller still waits, and what it has changed. The changes decide whether
/// the call can be dropped, or made again on another member.
final class ActorCallContext: Sendable {
  @TaskLocal static var current: ActorCallContext?

  private struct State {
    var caller: CheckedContinuation<ActorCallOutcome, Never>?
    var task: Task<Void, Never>?
    /// Why the caller no longer waits; nil while it does.
    var abandonment: ActorCallError.Code?
    /// Streams that end when the caller gives up or the actor stops, each under a number of its own.
    var watchers: [Int: AsyncStream<Never>.Continuation] = [:]
    var lastWatcher = 0
    var (hasBegun, hasEnded, isCancelled) = (false, false, false)
    /// Whether the method has begun a change in a store or a call, which may still fail.
    var hasBegunChange = false
    var hasEffects = false
    var obstacle: String?
  }

  /// The number of the oldest partition map under which this method, or a method that waits for it, has begun.
  ///
  /// An instance that has stopped under a later map may still take calls of this chain; see
  /// `ActorInstance.beginCall(of:)`. Calls of newer chains always wait for the new instance.
  let chain: MapNumber
  /// The instance on which the method runs; nil for an actor without a key.
  let instance: ActorInstance?
  /// Whether the instance had stopped before it took this call.
  let isLate: Bool
  private let identity: ActorIdentity
  private let deadline: MeshClock.Instant?
  private let clock: MeshClock
  private let state = Mutex(State())

  init(
    _ identity: ActorIdentity, on instance: ActorInstance?, chain: MapNumber, isLate: Bool = false,
    deadline: MeshClock.Instant? = nil, clock: MeshClock
  ) {
    (self.identity, self.instance, self.chain, self.isLate) = (identity, instance, chain, isLate)
    (self.deadline, self.clock) = (deadline, clock)
  }

  // MARK: The caller

  /// Calls `start`, and waits until `finish` is called, the caller gives up, or its task is cancelled.
  func outcome(of start: () -> Void) async -> ActorCallOutcome {
    await withTaskCancellationHandler {
      await withCheckedContinuation { caller in
        state.withLock { $0.caller = caller }
        if Task.isCancelled { abandon(.cancelled) }
        start()
      }
    } onCancel: {
      abandon(.cancelled)
    }
  }

  /// Ends the wait of the caller. A method that has begun goes on.
  func abandon(_ code: ActorCallError.Code) {
    let (caller, hasBegun) = state.withLock { state in
      state.abandonment = code
      return (state.caller.take(), state.hasBegun)
    }
    let reason = code == .timedOut ? "has not answered in time" : "was called by a task that is cancelled"
    caller?.resume(returning: .failed(ActorCallError(code, "\(identity) \(reason)", mayHaveRun: hasBegun)))
    endWaits()
  }

  /// Whether the caller has given up. The deadline counts too, because the message of a remote caller can be lost.
  var isAbandoned: Bool { state.withLock { $0.abandonment != nil } || deadline.map { clock.now >= $0 } ?? false }

  /// Waits until the caller has given up, `endWaits` is called, or the present task is cancelled.
  ///
  /// - Parameter isOver: tells whether the reason for `endWaits` has come about already.
  func waitUntilAbandoned(or isOver: () -> Bool) async {
    let (end, watcher) = AsyncStream.makeStream(of: Never.self)
    let number = state.withLock { state in
      state.lastWatcher += 1
      state.watchers[state.lastWatcher] = watcher
      return state.lastWatcher
    }
    defer { state.withLock { $0.watchers[number] = nil } }
    guard !isAbandoned, !isOver() else { return }
    guard let deadline else {
      for await _ in end {}
      return
    }
    await clock.limit(to: deadline - clock.now) { for await _ in end {} }
  }

  func endWaits() { for watcher in state.withLock({ $0.watchers.valuesInOrder }) { watcher.finish() } }

  // MARK: The method's task

  func attach(_ task: Task<Void, Never>) {
    let isCancelled = state.withLock { state in
      if !state.hasEnded { state.task = task }
      return state.isCancelled
    }
    if isCancelled { task.cancel() }
  }

  func cancelTask() {
    let task = state.withLock { state in
      state.isCancelled = true
      return state.task
    }
    task?.cancel()
  }

  /// Notes that the method begins. Returns false when it must not, because the caller has given up.
  func begin() -> Bool {
    guard deadline.map({ clock.now < $0 }) ?? true else { return false }
    return state.withLock { state in
      state.hasBegun = state.abandonment == nil
      return state.hasBegun
    }
  }

  func finish(_ outcome: ActorCallOutcome) {
    let caller = state.withLock { state in
      (state.hasEnded, state.task) = (true, nil)
      return state.caller.take()
    }
    caller?.resume(returning: outcome)
  }

  /// The context of the method that runs in the present task; nil in a task that has outlived its method.
  static var running: ActorCallContext? { current.flatMap { $0.state.withLock(\.hasEnded) ? nil : $0 } }

  // MARK: Changes

  /// Notes that the method begins a change in a store, or a call. It is never dropped after that.
  func beginChange() { state.withLock { $0.hasBegunChange = true } }
  var hasBegunChange: Bool { state.withLock(\.hasBegunChange) }

  /// Notes that the call has changed something, or may have. It is then not made again on another member.
  func noteEffect() { state.withLock { $0.hasEffects = true } }
  var hasEffects: Bool { state.withLock(\.hasEffects) }

  /// Notes why the call cannot go on here, although another instance may be able to make it.
  func noteObstacle(_ reason: String) { state.withLock { $0.obstacle = reason } }

  /// Why a change in a store has failed, so that the call must be made again on another member. Nil when all changes
  /// have succeeded, and when one has: the call would then take effect twice.
  var obstacle: String? { state.withLock { $0.hasEffects ? nil : $0.obstacle } }

  /// Makes a change in a store. If an actor's call makes the change, this notes whether something has changed, or why
  /// the call should be made on another member.
  static func noting<Answer>(
    _ change: () async throws(StoreError) -> Answer
  ) async throws(StoreError) -> Answer {
    current?.beginChange()
    do throws(StoreError) {
      let answer = try await change()
      current?.noteEffect()
      return answer
    } catch {
      if error.mayBeApplied {
        current?.noteEffect()
      } else if error.mayPass {
        current?.noteObstacle(error.message)
      }
      throw error
    }
  }
}

extension StoreError {
  /// Whether the store was certainly not changed, but the same change may succeed on another member or a moment later.
  var mayPass: Bool { [.conditionFailed, .noOwner, .tooFewCopies, .stopped].contains(code) }
}
