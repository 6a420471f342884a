import ShoalCore
import Synchronization

/// The tasks that wait for answers to pings over UDP.
final class PingWaiters: Sendable {
  private typealias Answer = Result<Duration, MessageError>

  private struct Waiter {
    let peer: NodeID
    let timeout: Duration
    let continuation: CheckedContinuation<Answer, Never>
  }

  private struct State {
    var nextToken: UInt64 = 1
    var waiters: [UInt64: Waiter] = [:]
    var isClosed = false
  }

  private let state = Mutex(State())

  /// Waits for the answer to one ping.
  ///
  /// - Parameter send: makes the engine send the ping with this token. Exactly one result must follow, unless `close`
  ///   is called.
  func ping(
    _ peer: NodeID, timeout: Duration, send: (_ token: UInt64) -> Void
  ) async throws(MessageError) -> Duration {
    let token = state.withLock { state in
      defer { state.nextToken += 1 }
      return state.nextToken
    }
    let answer = await withTaskCancellationHandler {
      await withCheckedContinuation { (continuation: CheckedContinuation<Answer, Never>) in
        let isOpen = state.withLock { state in
          guard !state.isClosed else { return false }
          state.waiters[token] = Waiter(peer: peer, timeout: timeout, continuation: continuation)
          return true
        }
        guard isOpen else { return continuation.resume(returning: .failure(.stopped)) }
        send(token)
        // If the task was cancelled before it began to wait, that had no effect yet. So the wait is cancelled here.
        if Task.isCancelled { cancel(token) }
      }
    } onCancel: {
      cancel(token)
    }
    return try answer.get()
  }

  /// Ends a task's wait for the answer to its ping. The protocol engine is not told, and drops the ping when it is
  /// answered or overdue.
  private func cancel(_ token: UInt64) {
    state.withLock { $0.waiters.removeValue(forKey: token) }?.continuation.resume(returning: .failure(.cancelled))
  }

  func finish(_ result: PingResult) {
    guard let waiter = state.withLock({ $0.waiters.removeValue(forKey: result.token) }) else { return }
    let answer: Answer =
      switch result.outcome {
      case .answered(let span): .success(.nanoseconds(Int64(clamping: span)))
      case .unanswered: .failure(.timedOut(waiter.peer, waiter.timeout))
      case .notMember: .failure(.notMember(waiter.peer))
      case .tooMany: .failure(.tooManyPings)
      }
    waiter.continuation.resume(returning: answer)
  }

  /// Fails all waiting pings, because the member has stopped.
  func close() {
    let waiters = state.withLock { state in
      state.isClosed = true
      defer { state.waiters = [:] }
      return state.waiters.valuesInOrder
    }
    for waiter in waiters { waiter.continuation.resume(returning: .failure(.stopped)) }
  }
}
