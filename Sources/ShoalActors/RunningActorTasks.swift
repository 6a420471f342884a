import Shoal
import Synchronization

/// The methods, hooks and timer callbacks that run on the actors of this process, each in a task of its own. No caller
/// can cancel these tasks.
final class RunningActorTasks: Sendable {
  private struct State {
    var contexts: [Int: ActorCallContext] = [:]
    var lastNumber = 0
    /// When the callers in this process stop waiting, by the numbers of their contexts.
    var deadlines: [Int: MeshClock.Instant] = [:]
    /// The one timer of all deadlines. It may be set for a call that has ended.
    var timer: (deadline: MeshClock.Instant, task: Task<Void, Never>)?
  }

  private let state = Mutex(State())
  private let cost = Atomic(0)
  private let costLimit: Int
  private let clock: MeshClock

  /// - Parameter costLimit: bytes of calls from other processes at which all further ones are refused.
  init(costLimit: Int, clock: MeshClock) { (self.costLimit, self.clock) = (costLimit, clock) }

  var isEmpty: Bool { state.withLock { $0.contexts.isEmpty } }
  /// The share of the memory for calls from other processes that is in use.
  var load: Double { Double(cost.load(ordering: .relaxed)) / Double(costLimit) }

  /// Starts a task in which `context` is current, and passes its outcome to the caller that waits there.
  ///
  /// - Parameters:
  ///   - cost: the memory that the call takes up, in bytes.
  ///   - deadline: when the caller gets a timeout.
  ///   - isDetached: whether the task does without the task-local values of the present one.
  @discardableResult
  func start(
    _ context: ActorCallContext, cost: Int = 0, deadline: MeshClock.Instant? = nil, isDetached: Bool = false,
    _ body: @escaping @Sendable @concurrent () async -> ActorCallOutcome
  ) -> Task<Void, Never> {
    let number = state.withLock { state in
      state.lastNumber += 1
      state.contexts[state.lastNumber] = context
      if let deadline {
        state.deadlines[state.lastNumber] = deadline
        setTimer(to: deadline, in: &state)
      }
      return state.lastNumber
    }
    self.cost.add(cost, ordering: .relaxed)
    let work: @Sendable @concurrent () async -> Void = { [self] in
      let outcome = await ActorCallContext.$current.withValue(context) { await body() }
      self.cost.subtract(cost, ordering: .relaxed)
      state.withLock { ($0.contexts[number], $0.deadlines[number]) = (nil, nil) }
      context.finish(outcome)
    }
    let task = isDetached ? clock.runtime.detachedTask(work) : clock.runtime.task(work)
    context.attach(task)
    return task
  }

  /// Sets the timer, unless it is due earlier.
  private func setTimer(to deadline: MeshClock.Instant, in state: inout State) {
    if let timer = state.timer, timer.deadline <= deadline { return }
    state.timer?.task.cancel()
    let task = clock.runtime.detachedTask { [weak self, clock] in
      if (try? await clock.sleep(until: deadline)) != nil { self?.timeOutCalls(until: deadline) }
    }
    state.timer = (deadline, task)
  }

  private func timeOutCalls(until deadline: MeshClock.Instant) {
    let late = state.withLock { state in
      // An earlier deadline may have replaced this timer just as it fired.
      guard state.timer?.deadline == deadline else { return [ActorCallContext]() }
      state.timer = nil
      let now = max(deadline, clock.now)
      let numbers = state.deadlines.filter { $0.value <= now }.keys.sorted()
      for number in numbers { state.deadlines[number] = nil }
      if let next = state.deadlines.values.min() { setTimer(to: next, in: &state) }
      return numbers.compactMap { state.contexts[$0] }
    }
    for context in late { context.abandon(.timedOut) }
  }

  deinit { state.withLock { $0.timer?.task.cancel() } }

  /// Ends all waits in `whileCallerWaits`, because the member leaves.
  func endWaits() { for context in state.withLock({ $0.contexts.valuesInOrder }) { context.endWaits() } }

  /// Cancels all tasks, because the member has stopped.
  func cancelAll() { for context in state.withLock({ $0.contexts.valuesInOrder }) { context.cancelTask() } }
}
