import ShoalCore
import Synchronization

/// Repeats a `HealthCheck`, and applies its thresholds.
final class HealthChecker: Sendable {
  /// How long checks must pass before a member returns, unless `successesToReturn` is set.
  private static let probation = Duration.seconds(10)
  /// Checks that ignore their cancellation lengthen the pause by one `interval` each, up to this factor.
  private static let slowestPace = 30
  /// Most characters of a check's error that are kept.
  private static let failureLimit = 500

  private let health: HealthCheck
  private let runtime: any NodeRuntime
  /// The number of checks that have not returned.
  private let running = Atomic(0)

  init(_ health: HealthCheck, on runtime: any NodeRuntime) { (self.health, self.runtime) = (health, runtime) }

  /// Checks until the task is cancelled.
  ///
  /// - Parameter note: gets the error of each check, or nil, and the impairment that the service has now.
  func run(_ note: (_ failure: String?, Impairments) -> Void) async {
    let clock = runtime.clock
    var impairment = health.firstCondition.impairments
    var (failures, successes, firstSuccess) = (0, 0, clock.now)
    while true {
      let failure = await checkOnce()
      guard !Task.isCancelled else { return }
      (failures, successes) = failure == nil ? (0, successes + 1) : (failures + 1, 0)
      if successes == 1 { firstSuccess = clock.now }
      if failure == nil {
        let hasRecovered =
          health.successesToReturn.map { successes >= $0 } ?? (clock.now - firstSuccess >= Self.probation)
        if hasRecovered || impairment == .starting { impairment = [] }
      } else if impairment.isEmpty, failures >= health.failuresToStepAside {
        impairment = .service
      }
      note(failure.map { String($0.prefix(Self.failureLimit)) }, impairment)
      let pace = failure == nil ? 1 : min(max(1, running.load(ordering: .relaxed)), Self.slowestPace)
      for _ in 0..<pace {
        guard (try? await clock.sleep(for: max(health.interval, .milliseconds(1)))) != nil else { return }
      }
    }
  }

  /// Returns why the check has failed; nil if it has passed. Does not wait for a check that it has cancelled.
  private func checkOnce() async -> String? {
    let (results, result) = AsyncStream.makeStream(of: String?.self)
    running.add(1, ordering: .relaxed)
    let check = runtime.task { [self] in
      var failure: String?
      do { try await health.check() } catch { failure = "\(error)" }
      running.subtract(1, ordering: .relaxed)
      result.yield(failure)
    }
    let timer = runtime.task { [self] in
      guard (try? await runtime.clock.sleep(for: health.timeout)) != nil else { return }
      result.yield("the health check timed out after \(health.timeout)")
    }
    defer { for task in [check, timer] { task.cancel() } }
    for await failure in results { return failure }
    return nil
  }
}
