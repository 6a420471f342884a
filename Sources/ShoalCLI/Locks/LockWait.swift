#if Tools
import Foundation
import ShoalAdmin

/// The time for which a command waits for a lock. Meanwhile it repeats requests that fail for a passing reason, as
/// while the agent restarts.
struct LockWait {
  /// When the wait ends; nil for a wait without limit.
  private let end: ContinuousClock.Instant?
  /// When to give up on an agent that has never answered; nil once it has.
  private var firstAnswerLimit: ContinuousClock.Instant?
  private let status: ExitStatus

  /// - Parameters:
  ///   - length: longest wait; nil for a wait without limit.
  ///   - patience: longest wait for the agent's first answer. The agent may not be installed, or its address be wrong.
  ///   - status: the exit status when the wait ends with an error, and the agent had answered before.
  init(_ length: Duration?, forAgent patience: Duration, status: ExitStatus = .lockTaken) {
    self.status = status
    end = length.map { .now + $0 }
    firstAnswerLimit = .now + patience
  }

  var hasAnswer: Bool { firstAnswerLimit == nil }
  /// The rest of the wait; nil for a wait without limit.
  var rest: Duration? { end.map { max(.zero, $0 - .now) } }
  var isOver: Bool { rest == .zero }

  /// Repeats a request until the agent answers it.
  ///
  /// - Throws: the request's last error, when it is no passing one or the wait has ended.
  mutating func ask<Answer>(_ request: (LockWait) async throws -> Answer) async throws -> Answer {
    var hasFailed = false
    while true {
      let asked = ContinuousClock.now
      do {
        let answer = try await request(self)
        firstAnswerLimit = nil
        return answer
      } catch {
        let failure = error as? AdminError
        // An agent that has just come back may not have written its new token yet, so any error gets a second try then.
        guard failure?.isTemporary == true || hasFailed else { throw error }
        hasFailed = failure?.isTemporary == true
        // An agent that is busy, paused, or cut off from its store is there, and worth waiting for.
        if hasFailed, !isOver, failure?.code == .refused || .now - asked > .seconds(1) { firstAnswerLimit = nil }
        if let firstAnswerLimit, .now >= firstAnswerLimit || isOver { throw error }
        if isOver { throw CommandFailure("\(error)", status: status) }
        // The pause varies, so that many waiters do not return at once.
        try await Task.sleep(for: min(rest ?? .seconds(1), .milliseconds(Int.random(in: 500...1_000))))
      }
    }
  }
}

extension AdminError {
  /// Whether the same request may work soon, when the agent is back or its store can be reached.
  var isTemporary: Bool { mayPass || [.noAgent, .notAnAgent, .notJoined].contains(code) }
}
#endif
