import Logging
import NIOCore
import ShoalCore
import Synchronization

/// Keeps this member's entries in registries up to date; see `SeedProvider.announce`.
final class SeedAnnouncer: Sendable {
  private static let interval = Duration.seconds(30)
  private static let retryInterval = Duration.seconds(5)

  private let registries: [(name: String, provider: any SeedProvider)]
  /// Longest wait for a registry.
  private let patience: Duration
  private let reporter: Reporter
  /// Repeats the announcement until it is cancelled, and then returns the member as it was last announced.
  private let renewal = Mutex<Task<Member, Never>?>(nil)
  private var runtime: any NodeRuntime { reporter.runtime }

  init(_ discovery: SeedSettings, cluster: String, reporter: Reporter) {
    registries = discovery.registries(of: cluster)
    patience = discovery.providerPatience
    self.reporter = reporter
  }

  /// Announces this member once, and then goes on in the background.
  ///
  /// - Parameter myself: returns this member's present record; nil once it has stopped.
  func start(_ myself: @escaping @Sendable () -> Member?) async {
    guard !registries.isEmpty, let first = myself() else { return }
    let firstDue = await announce(first)
    let task = runtime.task { [self] in
      var (announced, due) = (first, firstDue)
      while (try? await runtime.clock.sleep(for: .seconds(1))) != nil, let member = myself() {
        let hasMoved = member.endpoint != announced.endpoint
        guard hasMoved || runtime.clock.now >= due else { continue }
        if hasMoved { await withdraw(announced) }
        (announced, due) = (member, await announce(member))
      }
      return announced
    }
    renewal.withLock { $0 = task }
  }

  /// Withdraws this member for good. Returns when that is done, or after `limit`.
  func stop(within limit: Duration) async {
    guard let task = renewal.withLock({ $0.take() }) else { return }
    task.cancel()
    // The wait has a task of its own, because the caller may be cancelled.
    await runtime.task { [self] in
      _ = try? await runtime.attempt(within: limit) { await self.withdraw(await task.value) }
    }.value
  }

  /// Returns when the next announcement is due.
  private func announce(_ member: Member) async -> MeshClock.Instant {
    let isDone = await tellAll("announce") { try await $0.announce(member) }
    return runtime.clock.now + (isDone ? Self.interval : Self.retryInterval)
  }

  private func withdraw(_ member: Member) async { _ = await tellAll("withdraw") { try await $0.withdraw(member) } }

  /// Calls all registries, and returns whether all have succeeded. Cancellation does not end the calls, so that a
  /// withdrawal never overtakes an announcement.
  private func tellAll(_ step: String, _ call: @escaping @Sendable (any SeedProvider) async throws -> Void) async
    -> Bool
  {
    var isDone = true
    let tasks = registries.map { registry in
      runtime.throwingTask { [runtime, patience] in
        try await runtime.attempt(within: patience) { try await call(registry.provider) }
      }
    }
    for (registry, task) in zip(registries, tasks) {
      guard case .failure(let error) = await task.result else { continue }
      isDone = false
      let details: Logger.Metadata = ["registry": "\(registry.name)", "step": "\(step)", "reason": "\(error)"]
      reporter.eventLoop.execute { [reporter] in
        reporter.complain(
          "could not update this member's registration for seed discovery; other members may not find it", details,
          cause: "\(step) \(registry.name)")
      }
    }
    return isDone
  }
}
