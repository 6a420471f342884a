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
    if failure != nil, selfWatch == nil { watchSelf(SelfWatch(), in: .zero) }
  }

  /// Records why this member's service is unhealthy; nil when it is healthy.
  ///
  /// - Returns: whether this member still runs.
  func noteServiceFailure(_ failure: String?) -> Bool {
    let (isStopped, before) = publisher.read { ($0.isStopped, $0.serviceFailure) }
    guard !isStopped, before != failure else { return !isStopped }
    publisher.publish([]) { $0.serviceFailure = failure }
    if let failure, before == nil { logger.error("the service is sick: \(failure)") }
    if failure == nil { logger.notice("the service is well again") }
    eventLoop.execute { [self] in
      if failure != nil, selfWatch == nil { watchSelf(SelfWatch(), in: .zero) }
    }
    return true
  }

  /// Forgets that this member drained itself when its disk or service failed. An operator has drained or undrained the
  /// member since, and the end of the failure must not undo that.
  func forgetStandingAside() { selfWatch?.standsAside = false }

  private func watchSelf(_ watch: SelfWatch, in delay: TimeAmount = lookInterval) {
    selfWatch = watch
    eventLoop.assumeIsolated().scheduleTask(in: delay) { [self] in
      guard !loop.isClosed, var watch = selfWatch else { return }
      let isFailing = publisher.read { !$0.stateFailures.isEmpty || $0.serviceFailure != nil }
      watch.soundLooks = isFailing ? 0 : watch.soundLooks + 1
      if isFailing, !watch.standsAside, mayBeReplaced {
        logger.warning("another member coordinates, and owns keys, until this one is well again")
        watch.standsAside = perform(.drain(timeout: 0))
      }
      if watch.soundLooks < (watch.standsAside ? Self.soundLooks : 1) { return watchSelf(watch) }
      selfWatch = nil
      if watch.standsAside { _ = perform(.undrain) }
    }
  }

  /// Whether this member may coordinate, and another member could do so instead.
  private var mayBeReplaced: Bool {
    engine.myself.isEligible && engine.isAnotherEligible
  }

  /// Performs an operation on this member's protocol engine, such as draining the member. Returns whether it succeeded.
  private func perform(_ operation: ShoalCore.Operation) -> Bool {
    let now = runtime.now
    let isDone = loop.change { node, outbox in
      do throws(OperationRefusal) {
        try node.engine.perform(operation, now: now, into: &outbox)
        return true
      } catch { return false }
    }
    loop.carryOut()
    return isDone
  }
}

/// The state of the checks while the disk or the service fails.
struct SelfWatch {
  /// Whether this member has drained itself because its disk or its service has failed.
  var standsAside = false
  /// The number of checks in a row that found disk and service well.
  var soundLooks = 0
}
