#if Tools
package import Logging
import Synchronization

/// Limits the calls that one server has under way. Calls that wait have budgets of their own, so they never take the
/// places of other calls, nor all connections.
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

  /// Shortest time between two warnings about refused calls.
  private static let warningInterval = Duration.seconds(60)

  private let limiters: [Kind: ConcurrencyLimiter]
  private let logger: Logger
  private let lastWarning = Mutex<ContinuousClock.Instant?>(nil)

  /// - Parameters:
  ///   - ordinary: maximum number of calls that do not wait.
  ///   - connections: maximum number of open connections. Waits may take five eighths of them.
  package init(ordinary: Int, connections: Int, logger: Logger) {
    limiters = [
      .ordinary: ConcurrencyLimiter(limit: ordinary), .waiting: ConcurrencyLimiter(limit: connections / 2),
      .watching: ConcurrencyLimiter(limit: connections / 8),
    ]
    self.logger = logger
  }

  /// Counts a call until the returned place is deallocated. Returns nil for an operation without a budget.
  ///
  /// - Throws: `AdminFailure` when the budget is used up.
  package func admit(_ operation: ClientOperation) throws(AdminFailure) -> ConcurrencyLimiter.Place? {
    guard let kind = operation.rule.budget, let limiter = limiters[kind] else { return nil }
    if let place = limiter.enter() { return place }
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
    throw AdminFailure(
      .unavailable,
      "\(limiter.limit) \(kind.rawValue) are in flight, which is the limit; retry, or use another agent.")
  }
}
#endif
