import ShoalCore
import ShoalStore
import Synchronization

extension HelpedProcess {
  /// How long a look-up waits until any member has answered.
  private static var lookUpTimeout: Duration { .seconds(2) }
  /// How long a look-up waits for one member. Then another member is asked.
  private static var lookUpPatience: Duration { .seconds(1) }

  /// Asks a member for the map of partitions, unless that was done a moment ago.
  ///
  /// - Returns: whether the cluster has stores.
  @discardableResult
  func learnPlacement() async throws(MeshError) -> Bool {
    guard !placements.isFinished else { throw MeshError(.stopped, stopReason) }
    let span = clientSettings.refreshInterval
    return try await partitionMapAge.renew(for: span) { await self.askForPlacement() }.get()
  }

  /// Does what `learnPlacement` does, and returns whether it has succeeded by a deadline.
  func learnPlacement(until end: MeshClock.Instant) async -> Bool {
    let timeLeft = end - clock.now
    guard timeLeft < Self.lookUpTimeout, !partitionMapAge.isFresh else { return (try? await learnPlacement()) != nil }
    return (try? await runtime.attempt(within: timeLeft) { try await self.learnPlacement() }) != nil
  }

  /// Does what `learnPlacement` does, without waiting for the answer.
  func learnPlacementSoon() {
    guard !placements.isFinished else { return }
    _ = partitionMapAge.begin(for: clientSettings.refreshInterval) { await self.askForPlacement() }
  }

  private func askForPlacement() async -> PartitionMapCacheAge.Outcome {
    let known = placements.map.version
    do throws(MessageError) {
      let answer = try await ask(
        ClientRequest.placement, Array(known.description.utf8), timeout: Self.lookUpTimeout,
        patience: Self.lookUpPatience
      ) { answer, _ in try? PartitionMapResponse(answer) }
      guard let answer else {
        return .failure(MeshError(.unreachable, "the partition map has not arrived yet; try again"))
      }
      if let map = answer.map, map.version > known { _ = placements.publish(map, moves: [], at: nodeID) }
      return .success(answer.hasStores)
    } catch {
      return .failure(
        error.code == .stopped
          ? MeshError(.stopped, stopReason) : MeshError(.operationRefused, error.message))
    }
  }
}

/// Remembers when a client last learned the map of partitions, so that one question to a member serves many look-ups.
final class PartitionMapCacheAge: Sendable {
  /// Whether the cluster has stores, or why no member has answered.
  typealias Outcome = Result<Bool, MeshError>

  private struct State {
    /// The last answer; nil when a member has to be asked again.
    var answer: (hasStores: Bool, freshUntil: MeshClock.Instant)?
    /// The question that is under way. All look-ups wait for its answer.
    var question: Task<Outcome, Never>?
  }

  private let state = Mutex(State())
  private let clock: MeshClock

  init(clock: MeshClock) { self.clock = clock }

  var isFresh: Bool { state.withLock { $0.answer.map { clock.now < $0.freshUntil } ?? false } }

  func forget() { state.withLock { $0.answer = nil } }

  /// Returns the last answer while it is fresh. Otherwise calls `ask`, or waits for a call that is under way.
  ///
  /// - Parameter span: how long an answer stays fresh.
  func renew(for span: Duration, _ ask: @escaping @Sendable () async -> Outcome) async -> Outcome {
    let (hasStores, question) = begin(for: span, ask)
    return await question?.value ?? .success(hasStores)
  }

  /// Returns the last answer while it is fresh, and otherwise the task that calls `ask`.
  func begin(
    for span: Duration, _ ask: @escaping @Sendable () async -> Outcome
  ) -> (hasStores: Bool, question: Task<Outcome, Never>?) {
    state.withLock { state -> (Bool, Task<Outcome, Never>?) in
      if let answer = state.answer, clock.now < answer.freshUntil { return (answer.hasStores, nil) }
      let question = state.question ?? clock.runtime.task { [self] in settle(await ask(), for: span) }
      state.question = question
      return (false, question)
    }
  }

  private func settle(_ outcome: Outcome, for span: Duration) -> Outcome {
    state.withLock { state in
      state.question = nil
      state.answer = (try? outcome.get()).map { ($0, clock.now + span) }
    }
    return outcome
  }
}
