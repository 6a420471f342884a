#if Tools
import Foundation
import ShoalAdmin
import Synchronization

/// A cluster lock that this program has taken, and renews for a command.
///
/// ```
/// taken                         70 %       90 %      100 % of the lease, without a renewal
///   |------------------------------|----------|----------|
///   renewed every quarter       SIGTERM    SIGKILL    others can have the lock
/// ```
final class HeldLock: Sendable {
  /// The lock was lost, or could not be renewed in time.
  struct Lost: Error {}

  private struct State {
    /// When the holder has to stop. Each renewal moves this time.
    var end: ContinuousClock.Instant
    /// Whether the lock was lost, or the command was told to end because of the lease. Never becomes false again.
    var isLost = false
    /// The command, once it has started.
    var command: RunningChildProcess?
  }

  /// The variable by which the command learns its fencing token.
  static let variable = "SHOAL_TOKEN"
  /// Longest wait of one request. The agent allows a minute.
  private static let requestTime = Duration.seconds(50)

  private let agent: AdminOptions
  private let name: String
  private let lease: Duration
  private let token: UInt64
  private let state = Mutex(State(end: .now))

  private init(_ name: String, lease: Duration, token: UInt64, at agent: AdminOptions) {
    (self.name, self.lease, self.token, self.agent) = (name, lease, token, agent)
  }

  /// Waits for a lock, and renews it while `body` runs. Then releases the lock.
  ///
  /// - Parameter body: may throw `Lost` before it has started its command. The wait for the lock then goes on.
  /// - Returns: nil when others had the lock all the time.
  static func holding<Result>(
    _ name: String, for lock: LockArguments, at agent: AdminOptions, within wait: inout LockWait,
    _ body: (HeldLock) async throws -> Result
  ) async throws -> Result? {
    let (lease, holder) = (lock.duration, HeldLockReport.holder(running: lock.command))
    while true {
      // The first request does not wait, to learn whether there is an agent.
      let mayWait = wait.hasAnswer
      let report = try await wait.ask { wait in
        let span = mayWait ? min(requestTime, wait.rest ?? requestTime) : .zero
        return try await agent.ask("for a lock", timeout: span + .seconds(15)) { client in
          try await client.takeLock(name, lease: lease, wait: span, as: holder)
        }
      }
      guard let report else {
        if wait.isOver { return nil }
        continue
      }
      if let warning = report.warning { StandardError.say("Warning: \(warning)") }
      let held = HeldLock(name, lease: lease, token: report.token, at: agent)
      do {
        // It is not known when the lease began. A renewal begins a whole lease at a known time.
        guard try await wait.ask({ _ in try await held.renew() }) else { throw Lost() }
        return try await held.keep(during: body)
      } catch is Lost {
        guard wait.isOver else { continue }
        throw CommandFailure("The lock \(name) was lost before the command could begin.", status: .lockTaken)
      }
    }
  }

  /// Whether the lock was lost at any time, so that another holder may have run.
  var isLost: Bool { state.withLock { $0.isLost || $0.end <= .now } }

  /// Runs a command, and ends it when the lock is about to be lost. A command whose lock was lost never has status 0.
  ///
  /// - Throws: `Lost` when too little of the lease is left to begin; `CommandFailure` when the command cannot be run.
  func run(_ command: [String]) async throws -> LockedCommandOutcome {
    guard !isLost, timeLeft > lease / 5 else { throw Lost() }
    let started = try RunningChildProcess(.inPlace(command, variable: "\(Self.variable)=\(token)")) {
      self.timeLeft > .zero
    }
    state.withLock { $0.command = started }
    let stopping = Task { await stop(started) }
    var ending = await started.end()
    stopping.cancel()
    await stopping.value
    // The lock may have been lost since the last renewal. Without an answer, the lease vouches for it.
    if ending.status == 0, !isLost { _ = try? await renew() }
    // A supervisor may signal all processes at once, and the command may end before this program sees the signal.
    ending.interruption = ending.interruption ?? started.interruption
    if ending.status == 0, state.withLock({ $0.isLost }) {
      StandardError.say("The lock \(name) was lost while the command ran, so the command does not count as done.")
      ending.status = ExitStatus.lockTaken.rawValue
    }
    return ending
  }

  /// Makes a request that is valid only under the lock. Repeats it for up to a minute after passing errors, or
  /// until a signal tells this program to end.
  ///
  /// - Throws: `Lost` when the lock is lost before a request has succeeded; the request's last error.
  func ask<Answer>(_ deed: String, _ request: (AdminClient) async throws -> Answer) async throws -> Answer {
    var wait = LockWait(.seconds(60), forAgent: .seconds(60), status: .failure)
    var attempts = 0
    let answer: Answer? = try await wait.ask { _ in
      attempts += 1
      if attempts > 1, let signal = state.withLock({ $0.command })?.interruption {
        throw CommandFailure("Interrupted by signal \(signal) while trying \(deed).")
      }
      return isLost ? nil : try await agent.ask(deed, timeout: min(timeLeft, .seconds(15)), request)
    }
    guard let answer else { throw Lost() }
    return answer
  }

  // MARK: Helpers

  /// Time between two renewals, and longest wait for the answer to one.
  private var interval: Duration { min(lease / 4, .seconds(10)) }

  private var timeLeft: Duration { state.withLock { max(.zero, $0.end - .now) } }

  private func keep<Result>(during body: (HeldLock) async throws -> Result) async throws -> Result {
    let renewing = Task {
      var pause = interval
      while (try? await Task.sleep(for: pause)) != nil {
        let isHeld = try? await renew()
        guard isHeld != false else { return }
        pause = isHeld == nil ? min(lease / 20, interval) : interval
      }
    }
    let result: Swift.Result<Result, any Error>
    do { result = .success(try await body(self)) } catch { result = .failure(error) }
    renewing.cancel()
    await release()
    return try result.get()
  }

  /// Renews the lock.
  ///
  /// - Returns: false when the lock is lost.
  private func renew() async throws -> Bool {
    let asked = ContinuousClock.now
    let report = try await agent.ask("for a lock", timeout: interval) { client in
      try await client.prolongLock(name, token, lease: lease)
    }
    state.withLock { state in
      guard report == nil else { return state.end = max(state.end, asked + lease * 9 / 10) }
      // Other holders may have the lock already, so the command gets the shortest time to stop.
      (state.end, state.isLost) = (min(state.end, .now + min(lease / 5, .seconds(6))), true)
    }
    return report != nil
  }

  private func release() async {
    do {
      try await agent.ask("to release a lock", timeout: .seconds(5)) { try await $0.releaseLock(name, token) }
    } catch {
      // After any other error there is nothing to release, because the lock was lost before.
      guard (error as? AdminError)?.isTemporary == true else { return }
      StandardError.say(
        "The lock \(name) was not released, and expires within \(Int(lease / .seconds(1))) s: \(error)")
    }
  }

  /// Ends the command when the lock is about to be lost. Cancel the task when the command has ended.
  private func stop(_ command: RunningChildProcess) async {
    for (signal, margin) in [(SIGTERM, lease / 5), (SIGKILL, .zero)] {
      while case let rest = timeLeft - margin, rest > .zero {
        guard !Task.isCancelled else { return }
        try? await Task.sleep(for: min(rest, lease / 20, .seconds(1)))
      }
      state.withLock { $0.isLost = true }
      command.send(signal)
      if signal == SIGTERM {
        StandardError.say("The lock \(name) could not be renewed and is about to expire; stopping the command.")
      }
    }
  }
}
#endif
