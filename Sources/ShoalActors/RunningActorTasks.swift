import Shoal
import Synchronization

/// The methods, hooks and timer callbacks that run on the actors of this process, each in a task of its own. No caller
/// can cancel these tasks.
final class RunningActorTasks: Sendable {
  private struct State {
    var contexts: [Int: ActorCallContext] = [:]
    var lastNumber = 0
  }

  private let state = Mutex(State())
  private let cost = Atomic(0)
  private let costLimit: Int
  private let runtime: any NodeRuntime

  /// - Parameter costLimit: bytes of calls from other processes at which all further ones are refused.
  init(costLimit: Int, runtime: any NodeRuntime) { (self.costLimit, self.runtime) = (costLimit, runtime) }

  var isEmpty: Bool { state.withLock { $0.contexts.isEmpty } }
  /// The share of the memory for calls from other processes that is in use.
  var load: Double { Double(cost.load(ordering: .relaxed)) / Double(costLimit) }

  /// Starts a task in which `context` is current, and passes its outcome to the caller that waits there.
  ///
  /// - Parameters:
  ///   - cost: the memory that the call takes up, in bytes.
  ///   - isDetached: whether the task does without the task-local values of the present one.
  @discardableResult
  func start(
    _ context: ActorCallContext, cost: Int = 0, isDetached: Bool = false,
    _ body: @escaping @Sendable @concurrent () async -> ActorCallOutcome
  ) -> Task<Void, Never> {
    let number = state.withLock { state in
      state.lastNumber += 1
      state.contexts[state.lastNumber] = context
      return state.lastNumber
    }
    self.cost.add(cost, ordering: .relaxed)
    let work: @Sendable @concurrent () async -> Void = { [self] in
      let outcome = await ActorCallContext.$current.withValue(context) { await body() }
      self.cost.subtract(cost, ordering: .relaxed)
      state.withLock { $0.contexts[number] = nil }
      context.finish(outcome)
    }
    let task = isDetached ? runtime.detachedTask(work) : runtime.task(work)
    context.attach(task)
    return task
  }

  /// Ends all waits in `whileCallerWaits`, because the member leaves.
  func endWaits() { for context in state.withLock({ $0.contexts.valuesInOrder }) { context.endWaits() } }

  /// Cancels all tasks, because the member has stopped.
  func cancelAll() { for context in state.withLock({ $0.contexts.valuesInOrder }) { context.cancelTask() } }
}
