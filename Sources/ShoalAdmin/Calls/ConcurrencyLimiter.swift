#if Tools
import DequeModule
import Synchronization

/// Counts what a server handles at a time, such as calls or connections. Beyond a limit, callers wait in a queue or are
/// refused.
///
/// A *slow* caller may hold its place for as long as its client likes. Slow callers leave a quarter of the places, and
/// of the queue, to the others.
package final class ConcurrencyLimiter: Sendable {
  /// A place within the limit. It becomes free when this object is deallocated.
  package final class Place: Sendable {
    private let limiter: ConcurrencyLimiter
    private let isSlow: Bool

    fileprivate init(in limiter: ConcurrencyLimiter, isSlow: Bool) { (self.limiter, self.isSlow) = (limiter, isSlow) }

    deinit { limiter.leave(isSlow: isSlow) }
  }

  /// The bounds of the queue. Beyond any of them, a caller is refused.
  package struct QueueLimits: Sendable {
    package let callers: Int
    /// Memory that all waiting callers hold.
    package let bytes: Int
    package let wait: Duration

    package init(callers: Int, bytes: Int, wait: Duration) {
      (self.callers, self.bytes, self.wait) = (callers, bytes, wait)
    }
  }

  private struct Waiter {
    let number: UInt64
    let bytes: Int
    let isSlow: Bool
    let deadline: ContinuousClock.Instant
    /// Resumes with whether the caller has got a place.
    let continuation: CheckedContinuation<Bool, Never>
  }

  private struct State {
    /// The number of taken places. Callers wait only while none is free for them.
    var count = 0
    var slowCount = 0
    var waiters: Deque<Waiter> = []
    var waitingBytes = 0
    var isTimerRunning = false

    mutating func remove(at place: Int) -> Waiter {
      waitingBytes -= waiters[place].bytes
      return waiters.remove(at: place)
    }
  }

  package let limit: Int
  private let queue: QueueLimits
  private let state = Mutex(State())
  private let nextNumber = Atomic<UInt64>(0)

  package init(limit: Int, queue: QueueLimits = QueueLimits(callers: 0, bytes: 0, wait: .zero)) {
    (self.limit, self.queue) = (limit, queue)
  }

  /// The number of callers that wait for a place.
  package var waitingCount: Int { state.withLock { $0.waiters.count } }

  /// Whether all places are taken.
  package var isFull: Bool { state.withLock { $0.count >= limit } }

  /// Takes a place. Returns nil when the limit is reached.
  package func enter(isSlow: Bool = false) -> Place? {
    state.withLock { takePlace(in: &$0, isSlow: isSlow) } ? Place(in: self, isSlow: isSlow) : nil
  }

  /// Waits for a place, behind earlier callers. Returns nil beyond the bounds of the queue, and in a cancelled task.
  ///
  /// - Parameter bytes: the memory that the caller holds meanwhile.
  package func enter(waitingWith bytes: Int, isSlow: Bool = false) async -> Place? {
    let number = nextNumber.add(1, ordering: .relaxed).newValue
    let hasPlace = await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        append(
          Waiter(number: number, bytes: bytes, isSlow: isSlow, deadline: .now + queue.wait, continuation: continuation))
      }
    } onCancel: {
      let waiter = state.withLock { state in
        state.waiters.firstIndex { $0.number == number }.map { state.remove(at: $0) }
      }
      waiter?.continuation.resume(returning: false)
    }
    return hasPlace ? Place(in: self, isSlow: isSlow) : nil
  }

  private static func share(of whole: Int, isSlow: Bool) -> Int { isSlow ? whole - whole / 4 : whole }

  private func takePlace(in state: inout State, isSlow: Bool) -> Bool {
    guard state.count < limit, state.slowCount < Self.share(of: limit, isSlow: isSlow) else { return false }
    state.count += 1
    if isSlow { state.slowCount += 1 }
    return true
  }

  private func append(_ waiter: Waiter) {
    var needsTimer = false
    let hasPlace = state.withLock { state -> Bool? in
      guard !takePlace(in: &state, isSlow: waiter.isSlow) else { return true }
      guard !Task.isCancelled, state.waiters.count < Self.share(of: queue.callers, isSlow: waiter.isSlow),
        waiter.bytes <= Self.share(of: queue.bytes, isSlow: waiter.isSlow) - state.waitingBytes
      else { return false }
      state.waiters.append(waiter)
      state.waitingBytes += waiter.bytes
      needsTimer = !exchange(&state.isTimerRunning, with: true)
      return nil
    }
    if let hasPlace { waiter.continuation.resume(returning: hasPlace) }
    if needsTimer { Task.detached { await self.refuseLateWaiters() } }
  }

  /// Frees a place, and passes it on to the first waiting caller that may take it.
  private func leave(isSlow: Bool) {
    let next = state.withLock { state -> Waiter? in
      state.count -= 1
      if isSlow { state.slowCount -= 1 }
      for place in state.waiters.indices where takePlace(in: &state, isSlow: state.waiters[place].isSlow) {
        return state.remove(at: place)
      }
      return nil
    }
    next?.continuation.resume(returning: true)
  }

  /// Refuses each caller at its deadline, until the queue is empty.
  private func refuseLateWaiters() async {
    while true {
      let (late, next) = state.withLock { state in
        var late: [Waiter] = []
        while let first = state.waiters.first, first.deadline <= .now { late.append(state.remove(at: 0)) }
        state.isTimerRunning = !state.waiters.isEmpty
        return (late, state.waiters.first?.deadline)
      }
      for waiter in late { waiter.continuation.resume(returning: false) }
      guard let next else { return }
      try? await Task.sleep(until: next)
    }
  }
}
#endif
