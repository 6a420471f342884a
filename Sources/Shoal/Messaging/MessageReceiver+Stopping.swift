import Logging
import ShoalCore
import Synchronization

/// Lets handlers finish when this member leaves, and cancels them when it stops.
extension MessageReceiver {
  /// Refuses new requests, and waits until the handlers have finished all earlier work, for at most `limit`. It does not
  /// wait for a handler or subscription that runs in `task`.
  func finish(within limit: Duration, for task: TaskIdentity) async {
    handlers.clientTopics.close()
    handlers.finishLoops(of: task)
    let isInRequest = state.withLock { state in
      state.isLeaving = true
      // The task of each queue is handling one batch of messages now. It must handle one more: the messages that wait
      // behind them.
      state.unfinished = state.queues.filter { state.batches[$0.key]?.task != task }.mapValues { _ in 1 }
      let own = state.requests.first { if case .running(let one) = $1 { TaskIdentity(one) == task } else { false } }
      return own.map { state.requests.removeValue(forKey: $0.key) } != nil
    }
    if isInRequest {
      logger.error("deadlock: a request handler awaits leave(), so its reply is never sent; call leave() in a new Task")
    }
    await gate.runtime.clock.limit(to: limit) { await self.waitUntilFinished() }
  }

  private func waitUntilFinished() async {
    let number = state.withLock { state in
      state.nextWaiter += 1
      return state.nextWaiter
    }
    await withTaskCancellationHandler {
      await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
        let waits = state.withLock { state in
          guard !state.isFinished, !Task.isCancelled else { return false }
          state.waiters[number] = continuation
          return true
        }
        if !waits { continuation.resume() }
      }
    } onCancel: {
      state.withLock { $0.waiters.removeValue(forKey: number) }?.resume()
    }
  }

  /// Notes that the current task, which may be a handler, asks for the stop. It is neither cancelled nor awaited.
  ///
  /// - Parameter end: until when running handlers of one-way messages and publications may go on; nil for no time.
  func expectStop(gracefullyUntil end: Instant?) {
    state.withLock { state in
      if !handlers.isStopped { state.stoppers.insert(.current) }
      state.graceEnd = end
    }
  }

  /// Cancels the handlers and drops waiting work, because this member has stopped.
  func stop() {
    handlers.stop()
    let (tasks, waiters) = state.withLock { state in
      func others(_ tasks: [Task<Void, Never>]) -> [Task<Void, Never>] {
        tasks.filter { !state.stoppers.contains(TaskIdentity($0)) }
      }
      let flows = others(state.tasks.sorted { "\($0.key)" < "\($1.key)" }.map(\.value))
      let requests = others(
        state.requests.valuesInOrder.compactMap { if case .running(let task) = $0 { task } else { nil } })
      state.remaining += flows + requests
      (state.queues, state.tasks, state.requests, state.unfinished, state.node) = ([:], [:], [:], [:], nil)
      return (requests + (state.graceEnd == nil ? flows : []), exchange(&state.waiters, with: [:]).valuesInOrder)
    }
    for task in tasks { task.cancel() }
    for waiter in waiters { waiter.resume() }
    buffers.removeAll()
  }

  /// After the stop, lets running handlers use the rest of a graceful stop's time. Then cancels and returns them.
  func cancelRemaining() async -> [Task<Void, Never>] {
    let (tasks, end) = state.withLock { ($0.remaining.filter { TaskIdentity($0) != .current }, $0.graceEnd) }
    await gate.runtime.wait(for: tasks, within: .nanoseconds(end?.since(gate.runtime.monotonic) ?? 0))
    for task in tasks { task.cancel() }
    return tasks
  }
}
