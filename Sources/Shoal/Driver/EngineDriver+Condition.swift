import Logging
import NIOCore
import ShoalCore

/// Tells the engine when this member's disk or service fails, and keeps what operators ask about that.
extension EngineDriver {
  func noteStateFailure(_ failure: String?, of consequence: String) {
    publisher.publish([]) { $0.stateFailures[consequence] = failure }
    eventLoop.execute { [self] in set(.disk, isPresent: publisher.read { !$0.stateFailures.isEmpty }) }
  }

  /// Runs the health check until this member stops.
  func startHealthCheck() {
    guard let check = configuration.healthCheck, !loop.isClosed else { return }
    let checker = HealthChecker(check, on: runtime)
    healthChecks = runtime.task { [self] in
      var before = check.firstCondition.impairments
      // Whether the log has a failure from the service's present state.
      var hasLoggedFailure = false
      await checker.run { failure, impairment in
        note(failure)
        guard impairment != before else {
          guard let failure, !exchange(&hasLoggedFailure, with: true) else { return }
          return logger.warning("a health check has failed: \(failure)")
        }
        hasLoggedFailure = failure != nil
        let changed = impairment.union(exchange(&before, with: impairment))
        if let failure {
          logger.error("the service is unhealthy: \(failure)")
        } else {
          logger.notice(
            changed == .starting ? "the service has passed its first check" : "the service is healthy again")
        }
        eventLoop.execute { [self] in set(changed, isPresent: !impairment.isEmpty) }
      }
    }
  }

  private func note(_ failure: String?) {
    let now = runtime.now.wallMilliseconds
    publisher.publish([]) { state in
      state.check.runs += 1
      guard let failure else { return }
      state.check.failures += 1
      (state.check.lastFailure, state.check.lastFailureAt) = (failure, now)
    }
  }

  private func set(_ impairments: Impairments, isPresent: Bool) {
    guard !loop.isClosed else { return }
    step { node, now, outbox in
      node.engine.perform(.setImpairments(impairments, isPresent: isPresent), now: now, into: &outbox)
    }
  }

  /// Records the operator's note on this member's drain, and writes it if the drain persists or did so.
  func noteDrain(_ change: (DrainNote?) -> DrainNote?) {
    let before = publisher.read { $0.drain }
    let note = change(before)
    publisher.publish([]) { $0.drain = note }
    guard note?.persists == true || before?.persists == true else { return }
    publisher.publish([]) { $0.drainVersions.latest += 1 }
    files?.write(note, of: identity.name, version: publisher.read { $0.drainVersions.latest })
  }

  func drainWritten(_ version: UInt64) { publisher.publish([]) { $0.drainVersions.written = version } }
}
