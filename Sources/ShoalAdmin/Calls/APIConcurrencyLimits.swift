#if Tools
package import Logging
import Synchronization

/// Limits the calls that one server has under way. Calls that wait have budgets of their own, so they never take the
/// places of other calls, nor all connections. A burst of ordinary calls waits in a queue.
package final class APIConcurrencyLimits: Sendable {
  package enum Kind: String, Sendable, CaseIterable {
    /// Calls that end within seconds.
    case ordinary = "calls"
    /// Calls that wait for a lock, a job or the answer of another member.
    case waiting = "blocking requests for locks, jobs and replies"
    /// Calls that wait for updates, and need no token on loopback.
    case watching = "blocking queries"
  }

  /// Maximum number of open connections of a server: a quarter of the files that this process may open, from 256 to 4,096.
  package static var connectionLimit: Int { min(max(256, FileDescriptorLimit.limit / 4), 4_096) }

  /// Most bytes in the requests of queued calls. Beyond it, calls are refused.
  private static let queuedBytes = 64 << 20
  /// Longest time for which a call stays queued. Then it is refused.
  package static let queueTime = Duration.seconds(5)
  /// Shortest time between two warnings about refused calls.
  private static let warningInterval = Duration.seconds(60)

  private let limiters: [Kind: ConcurrencyLimiter]
  /// Places in which operators read all stores without waiting in the queue. Further such calls are ordinary ones.
  private let surveys = ConcurrencyLimiter(limit: 4)
  private let logger: Logger
  private let lastWarning = Mutex<ContinuousClock.Instant?>(nil)

  /// - Parameters:
  ///   - ordinary: maximum number of calls that do not wait.
  ///   - connections: maximum number of open connections. Waits may take five eighths of them, and the queue up to a
  ///     quarter. A sixteenth stays for renewals, probes and operators.
  package init(ordinary: Int, connections: Int, queueTime: Duration = queueTime, logger: Logger) {
    let callers = min(connections / 4, connections * 5 / 16 - ordinary)
    let queue = ConcurrencyLimiter.QueueLimits(callers: callers, bytes: Self.queuedBytes, wait: queueTime)
    limiters = [
      .ordinary: ConcurrencyLimiter(limit: ordinary, queue: queue),
      .waiting: ConcurrencyLimiter(limit: connections / 2),
      .watching: ConcurrencyLimiter(limit: connections / 8),
    ]
    self.logger = logger
  }

  /// The number of calls that wait in the queue.
  package var queuedCount: Int { limiters[.ordinary]?.waitingCount ?? 0 }

  /// Whether a further ordinary call would be queued or refused.
  package var isBusy: Bool { limiters[.ordinary]?.isFull ?? false }

  /// Takes a place without waiting. Returns nil if none is free.
  func freePlace(in kind: Kind) -> ConcurrencyLimiter.Place? { limiters[kind]?.enter() }

  /// Counts a call until the returned place is deallocated. Returns nil for an operation without a budget.
  ///
  /// - Parameters:
  ///   - bytes: the length of the request, which counts while the call is queued.
  ///   - isArriving: whether the call has to wait for the rest of its request.
  ///   - isWanted: whether the client still waits, after the call was queued.
  /// - Throws: `AdminFailure` when the budget is used up, and the call gets no place by waiting. `CancellationError` when
  ///   its client has given up meanwhile.
  package func admit(
    _ operation: ClientOperation, bytes: @autoclosure () -> Int, isArriving: Bool = false,
    isWanted: () -> Bool = { true }
  ) async throws -> ConcurrencyLimiter.Place? {
    guard let kind = operation.rule.budget, let limiter = limiters[kind] else { return nil }
    if operation == .surveyStores, let place = surveys.enter() { return place }
    let isSlow = isArriving && kind == .ordinary
    if let place = limiter.enter(isSlow: isSlow) { return place }
    let place = await limiter.enter(waitingWith: bytes(), isSlow: isSlow)
    guard isWanted(), !Task.isCancelled else { throw CancellationError() }
    if let place { return place }
    let isDue = lastWarning.withLock { last in
      guard last.map({ .now - $0 >= Self.warningInterval }) ?? true else { return false }
      last = .now
      return true
    }
    if isDue {
      logger.warning(
        "rejecting API requests: too many in flight",
        metadata: ["kind": "\(kind.rawValue)", "limit": "\(limiter.limit)"])
    }
    let queue = kind == .ordinary ? ", and the queue is full or too slow" : ""
    let load =
      isSlow
      ? "Too many calls or uploads are in flight"
      : "\(limiter.limit) \(kind.rawValue) are in flight, which is the limit"
    throw AdminFailure(.unavailable, "\(load)\(queue); retry, or use another agent.")
  }
}
#endif
