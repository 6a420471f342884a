import Logging
import NIOCore
import ShoalCore

/// Lets another member coordinate and own the keys while this member's disk fails or its service is unhealthy. Without
/// its disk, this member can neither vote nor agree on places of keys.
extension EngineDriver {
  /// Interval between checks while this member's disk or service fails.
  private static let lookInterval = TimeAmount.milliseconds(500)
  /// Checks in a row that must find disk and service well before this member may coordinate again. A failure that has
  /// just ended often returns.
  private static let soundLooks = 20

  func noteStateFailure(_ failure: String?, of consequence: String) {
    publisher.publish([]) { $0.stateFailures[consequence] = failure }
    if failure != nil, !isWatchingSelf { watchSelf() }
  }

  /// Records why this member's service is unhealthy; nil when it is healthy.
  ///
  /// - Returns: whether this member still runs.
  func noteServiceFailure(_ failure: String?) -> Bool {
    let (isStopped, before) = publisher.read { ($0.isStopped, $0.serviceFailure) }
    guard !isStopped, before != failure else { return !isStopped }
    publisher.publish([]) { $0.serviceFailure = failure }
    if let failure, before == nil { logger.error("the service is unhealthy: \(failure)") }
    if failure == nil { logger.notice("the service is healthy again") }
    eventLoop.execute { [self] in
      if failure != nil, !isWatchingSelf { watchSelf() }
    }
    return true
  }

  /// Checks disk and service again and again, until both have been well for long enough.
  ///
  /// - Parameter looksLeft: the number of checks that must still find disk and service well.
  private func watchSelf(looksLeft: Int = 0, in delay: TimeAmount = .zero) {
    isWatchingSelf = true
    eventLoop.assumeIsolated().scheduleTask(in: delay) { [self] in
      guard !loop.isClosed else { return }
      let (hasDiskFailed, hasServiceFailed) = publisher.read { (!$0.stateFailures.isEmpty, $0.serviceFailure != nil) }
      let isFailing = hasDiskFailed || hasServiceFailed
      if isFailing, !engine.isStandingAside {
        standAside(isFailing: true)
        if engine.isStandingAside {
          logger.warning("draining this member until it is healthy again")
        }
      }
      // With `successesToReturn`, the health check reports the end of a failure only after these successes.
      let waits = hasDiskFailed || hasServiceFailed && configuration.healthCheck?.successesToReturn == nil
      let looksLeft = waits ? Self.soundLooks : max(0, looksLeft - 1)
      guard !isFailing, looksLeft == 0 || !engine.isStandingAside else {
        return watchSelf(looksLeft: looksLeft, in: Self.lookInterval)
      }
      isWatchingSelf = false
      standAside(isFailing: false)
    }
  }

  private func standAside(isFailing: Bool) {
    step { node, now, outbox in node.engine.standAside(isFailing: isFailing, now: now, into: &outbox) }
  }
}
