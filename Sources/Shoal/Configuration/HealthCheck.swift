import Synchronization

/// Checks regularly whether the service that embeds a member is healthy. While the service is unhealthy, the member is
/// not `isAvailable`: other members coordinate, own its keys and get its work.
///
/// ```swift
/// configuration.healthCheck = HealthCheck { try await database.ping() }
/// ```
public struct HealthCheck: Sendable {
  /// Checks the service. It throws when the service is unhealthy, and the error says why.
  public var check: @Sendable () async throws -> Void
  /// The pause between two checks. Default 2 s.
  public var interval: Duration
  /// The timeout of one check. When it passes, the service counts as unhealthy. Default 2 s.
  public var timeout: Duration
  /// How many checks in a row must fail before the member steps aside, that is, stops being `isAvailable`. Default 3.
  public var failuresToStepAside: Int
  /// How many checks in a row must succeed before the member is available again. Default nil: the checks of ten
  /// seconds, whatever their `interval`.
  public var successesToReturn: Int?

  /// - Parameter check: checks the service, and throws when it is unhealthy.
  public init(
    interval: Duration = .seconds(2), timeout: Duration = .seconds(2), failuresToStepAside: Int = 3,
    _ check: @escaping @Sendable () async throws -> Void
  ) {
    self.check = check
    self.interval = interval
    self.timeout = timeout
    self.failuresToStepAside = failuresToStepAside
  }

  /// Runs one check at a time. A service that hangs is not checked again until it has answered.
  private final class Questions: Sendable {
    private struct State {
      /// The number of the current check, so that a timeout ends only its own check.
      var number = 0
      var isOpen = false
      var waiter: CheckedContinuation<String?, Never>?
    }

    private let state = Mutex(State())

    /// Runs a check. Returns why the service is unhealthy; nil when it is healthy.
    func ask(_ health: HealthCheck, on runtime: any NodeRuntime) async -> String? {
      guard state.withLock({ !$0.isOpen }) else { return "the health check has not returned yet" }
      return await withCheckedContinuation { continuation in
        let number = state.withLock { state in
          state = State(number: state.number + 1, isOpen: true, waiter: continuation)
          return state.number
        }
        let timeout = runtime.task {
          guard (try? await runtime.clock.sleep(for: health.timeout)) != nil else { return }
          self.answer("the health check timed out after \(health.timeout)", to: number, isOver: false)
        }
        runtime.task {
          let reason: String?
          do {
            try await health.check()
            reason = nil
          } catch { reason = "\(error)" }
          timeout.cancel()
          self.answer(reason, to: number, isOver: true)
        }
      }
    }

    private func answer(_ reason: String?, to number: Int, isOver: Bool) {
      state.withLock { state -> CheckedContinuation<String?, Never>? in
        guard state.number == number else { return nil }
        if isOver { state.isOpen = false }
        defer { state.waiter = nil }
        return state.waiter
      }?.resume(returning: reason)
    }
  }

  /// Repeats the check until `note` returns false, because the member has stopped.
  ///
  /// - Parameter note: gets the reason why the service is unhealthy, or nil when it is healthy. Returns whether to
  ///   continue.
  func run(on runtime: any NodeRuntime, _ note: @escaping @Sendable (String?) -> Bool) {
    let questions = Questions()
    runtime.task {
      var (failures, successes) = (0, 0)
      while true {
        let reason = await questions.ask(self, on: runtime)
        (failures, successes) = reason == nil ? (0, successes + 1) : (failures + 1, 0)
        let isUndecided = reason == nil ? successes < successesToReturn ?? 0 : failures < failuresToStepAside
        guard isUndecided || note(reason) else { return }
        try? await runtime.clock.sleep(for: interval)
      }
    }
  }
}
