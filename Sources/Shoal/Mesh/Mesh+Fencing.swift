import Logging
import NIOCore
import ServiceLifecycle
import ShoalCore

/// Work that only the coordinator may do, guarded by fencing tokens. `docs/guides/COORDINATION.md` says what they guarantee.
/// With a quorum, no other member coordinates at the moment when a token is issued. Without a quorum, tokens only have
/// an order.
extension Mesh {
  /// Returns a fencing token for one action of this member as coordinator. With a quorum, this checks the lease at this
  /// very moment, by a clock that also runs during suspend.
  ///
  /// - Throws: `MeshError` with code `.notCoordinating` when this member does not coordinate, or no longer does.
  public func fencingToken() throws(MeshError) -> FencingToken {
    let now = driver.runtime.monotonic
    guard phase != .stopped, let epoch = driver.read({ $0.isEndingTerm ? nil : $0.ownEpoch(at: now) }) else {
      throw MeshError(
        .notCoordinating,
        "\(driver.identity.name) is not the coordinator (state: \(coordinationState.rawValue)), so it cannot issue fencing tokens"
      )
    }
    return driver.tokens.draw(epoch: epoch, coordinator: driver.identity.id)
  }

  /// Runs `body` while this member coordinates, once in each of its terms, and cancels `body` when the term ends.
  ///
  /// ```swift
  /// try await mesh.whileCoordinating { token in
  ///   while !Task.isCancelled { try await runNextJob(epoch: token.epoch) }
  /// }
  /// ```
  /// A body that ignores its cancellation continues after the term. Get a fresh `fencingToken()` before each action
  /// that must not happen after the term. A body that throws `.notCoordinating`, because it gets no token, runs again
  /// in the next term, or in this one if the lease is renewed after all. An expired lease alone does not end the term,
  /// so it cancels nothing.
  ///
  /// Any other error ends the job on this member, which stays the coordinator. The error is logged, and `health` reports
  /// it until the job is started again from the same line. `whileCoordinating(retryAfter:upTo:_:)` runs a failed job again instead.
  ///
  /// Returns when this member has stopped. In a service of swift-service-lifecycle, it also cancels `body` and returns
  /// as soon as graceful shutdown begins, with or without `cancelWhenGracefulShutdown` around it.
  ///
  /// Before the next term begins, the coordinator cancels `body`, and waits for it:
  ///
  /// | the term ends because | the wait is at most |
  /// |---|---|
  /// | the member leaves | half of the timeout of `leave`, so 5 s by default |
  /// | the member steps down, or the policy chooses another | 5 s, in which it issues no fencing tokens |
  /// | its lease is lost, two coordinators meet after a network partition, it is drained with a timeout of 0, or an operator runs `shoal elect` | none |
  ///
  /// If `body` runs beyond the wait, the member logs a warning, and the job overlaps with its successor's. Fencing
  /// tokens protect your resource then.
  ///
  /// - Parameters:
  ///   - file: identifies the job, together with `line`. Leave both at their defaults.
  ///   - line: the line of the call.
  ///   - body: gets the first fencing token of the term. After it has returned, it runs again only in the next term.
  /// - Throws: what `body` throws, unless its term has ended; `CancellationError` when the surrounding task is
  ///   cancelled without a graceful shutdown.
  public func whileCoordinating(
    file: StaticString = #fileID, line: UInt = #line, _ body: @escaping @Sendable (FencingToken) async throws -> Void
  ) async throws {
    let failure = await untilGracefulShutdown { () -> (any Error)? in
      do {
        try await self.asJob { try await self.followTerms(body, as: .once("\(file):\(line)"), backoff: nil) }
      } catch { return error }
      return nil
    }
    do {
      if let failure { throw failure }
    } catch is CancellationError where Task.isShuttingDownGracefully {
      // The task was cancelled by a graceful shutdown, which is not a failure, so no error is thrown.
    }
  }

  /// The form of `whileCoordinating(file:line:_:)` for programs that refer to the method without calling it.
  @_disfavoredOverload
  public func whileCoordinating(_ body: @escaping @Sendable (FencingToken) async throws -> Void) async throws {
    try await whileCoordinating(file: #fileID, line: #line, body)
  }

  /// Runs `body` once in each of this member's terms as coordinator, cancels it when the term ends, and runs it again after an error.
  ///
  /// ```swift
  /// await mesh.whileCoordinating(retryAfter: .seconds(1)) { token in try await runJobs(epoch: token.epoch) }
  /// ```
  /// Each error is logged. `health` reports it until `body` has returned, or has run again for 10 s. Returns when this
  /// member has stopped, when the task is cancelled, and when its service shuts down gracefully.
  ///
  /// - Parameters:
  ///   - delay: the wait after the first error; at least 10 ms. It doubles with each further error, and starts over in
  ///     a new term, and after a run that has lasted for `limit`.
  ///   - limit: the longest wait, unless `delay` is longer. Default 1 min.
  ///   - body: gets a new fencing token in each run.
  public func whileCoordinating(
    retryAfter delay: Duration, upTo limit: Duration = .seconds(60),
    _ body: @escaping @Sendable (FencingToken) async throws -> Void
  ) async {
    let first = max(delay, Self.lapseInterval)
    _ = await untilGracefulShutdown {
      try? await self.asJob {
        try await self.followTerms(body, as: .retried(.current), backoff: first...max(first, limit))
      }
    }
  }

  /// - Parameter backoff: the shortest and longest wait after an error of `body`; nil to throw the error.
  private func followTerms(
    _ body: @escaping @Sendable (FencingToken) async throws -> Void, as job: EventPublisher.Job,
    backoff: ClosedRange<Duration>?
  ) async throws {
    let events = driver.publisher.subscribe()
    clearJobFailure(of: job)
    defer { if backoff != nil { clearJobFailure(of: job) } }
    var done: UInt64 = 0
    var retry: (epoch: UInt64, delay: Duration)?
    while phase != .stopped {
      try Task.checkCancellation()
      if !driver.tokens.isLeaving, let token = try? fencingToken(), token.epoch > done {
        let begun = clock.now
        let isDone: Bool
        do { isDone = try await run(body, during: token, as: job) } catch  where !Task.isCancelled {
          guard let backoff else {
            driver.logger.error(
              "the coordinator's job failed and will not be retried; use whileCoordinating(retryAfter:) to retry it",
              metadata: ["error": "\(error)"])
            noteJobFailure(error, of: job)
            throw error
          }
          let previous = retry?.epoch == token.epoch && clock.now - begun < backoff.upperBound ? retry?.delay : nil
          let delay = previous.map { min($0, backoff.upperBound / 2) * 2 } ?? backoff.lowerBound
          retry = (token.epoch, delay)
          driver.logger.error(
            "the coordinator's job failed; retrying", metadata: ["error": "\(error)", "after": "\(delay)"])
          noteJobFailure(error, of: job)
          await clock.limit(to: delay) { await self.waitForEnd(of: token.epoch) }
          if !reigns(under: token.epoch) { clearJobFailure(of: job) }
          continue
        }
        if isDone {
          done = token.epoch
        } else {
          // This member may still coordinate, so look again soon: its lease may have been renewed, or `body` has asked
          // another member for a token.
          try await clock.sleep(for: Self.lapseInterval)
        }
      } else if let reign = coordinator, reign.coordinator == myself.id, reign.epoch > done {
        // This member's lease as coordinator has run out, but a late answer may still renew it. No event reports that,
        // so look again soon.
        try await clock.sleep(for: Self.lapseInterval)
      } else if await events.nextOfService() == nil {
        try Task.checkCancellation()
        return
      }
    }
  }

  private static var lapseInterval: Duration { .milliseconds(10) }
  /// How long a job must run after an error until it counts as healthy again.
  private static var recoveryTime: Duration { .seconds(10) }

  /// Runs the body of `whileCoordinating`. Returns true when it ended by itself, and false when this member's term
  /// ended, it leaves, or the body got no token.
  private func run(
    _ body: @escaping @Sendable (FencingToken) async throws -> Void, during token: FencingToken,
    as job: EventPublisher.Job
  ) async throws -> Bool {
    driver.tokensChanged(by: 1)
    defer { driver.tokensChanged(by: -1) }
    let (leave, end) = AsyncStream.makeStream(of: Never.self)
    return try await withThrowingTaskGroup(of: Bool.self) { group in
      group.addTask {
        guard self.driver.tokens.beginJob(endedBy: end) else { return false }
        defer { self.driver.tokens.endJob() }
        do { try await body(token) } catch let error as MeshError where error.code == .notCoordinating {
          return false
        } catch {
          guard self.reigns(under: token.epoch) else { return false }
          try Task.checkCancellation()
          throw error
        }
        return true
      }
      group.addTask {
        await self.clock.limit(to: Self.recoveryTime) { await self.waitForEnd(of: token.epoch) }
        if !Task.isCancelled { self.clearJobFailure(of: job) }
        await self.waitForEnd(of: token.epoch)
        return false
      }
      group.addTask {
        for await _ in leave {}
        return false
      }
      let isDone = try await group.next() ?? false
      group.cancelAll()
      // Waits for the cancelled `body` to end. An error that it throws now only says that it was cancelled, so it is
      // ignored.
      while !isDone, let result = await group.nextResult() { if case .success(true) = result { break } }
      try Task.checkCancellation()
      if isDone { clearJobFailure(of: job) }
      return isDone
    }
  }

  /// Cancels the jobs of this member, which leaves, and waits for them. Its term goes on meanwhile, so that no
  /// successor's job begins.
  func endJobs(within limit: Duration, except caller: TaskIdentity) async {
    let end = clock.now + limit
    driver.tokens.beginLeave()
    while driver.tokens.cancelJobs(except: caller), phase != .stopped {
      guard clock.now < end else {
        return driver.logger.warning(
          "leaving before the coordinator's job has ended; let the job react to its cancellation, or raise the timeout")
      }
      try? await clock.sleep(for: Self.lapseInterval)
    }
  }

  private func waitForEnd(of epoch: UInt64) async {
    let events = driver.publisher.subscribe()
    while reigns(under: epoch), await events.nextOfService() != nil {}
  }

  private func noteJobFailure(_ error: any Error, of job: EventPublisher.Job) {
    changeJobFailures { $0 = $0.filter { $0.job != job } + [.init(job: job, error: "\(error)")] }
  }

  private func clearJobFailure(of job: EventPublisher.Job) {
    changeJobFailures { $0.removeAll { $0.job == job } }
  }

  /// Changes the list of failed jobs, and tells the other members when it becomes empty or ceases to be.
  private func changeJobFailures(_ change: (inout [EventPublisher.JobFailure]) -> Void) {
    var isUpdate = false
    driver.publisher.publish([]) { state in
      let wasEmpty = state.jobFailures.isEmpty
      change(&state.jobFailures)
      isUpdate = wasEmpty != state.jobFailures.isEmpty
    }
    guard isUpdate else { return }
    driver.eventLoop.execute { [driver] in
      let hasFailed = driver.publisher.read { !$0.jobFailures.isEmpty }
      driver.step { node, now, outbox in node.engine.perform(.setJobFailure(hasFailed), now: now, into: &outbox) }
    }
  }

  /// Whether this member, as far as it knows, is still the coordinator of this epoch, even if its lease has lapsed.
  private func reigns(under epoch: UInt64) -> Bool { phase != .stopped && coordinator?.epoch == epoch }
}
