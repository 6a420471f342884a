/// The attempts of a call that is repeated until its timeout. The pauses between them grow from 2 to 100 ms.
package struct RetryBackoff: Sendable {
  private static let longestPause = Duration.milliseconds(100)

  /// When the call times out.
  package let end: MeshClock.Instant
  private let clock: MeshClock
  private var pause = Duration.milliseconds(2)

  package init(timeout: Duration, clock: MeshClock) { (end, self.clock) = (clock.now + timeout, clock) }

  package var timeLeft: Duration { max(.zero, end - clock.now) }

  /// Waits until the next attempt may begin.
  ///
  /// - Returns: false when too little time is left for another attempt, or the task was cancelled.
  package mutating func next() async -> Bool {
    // The next attempt gets at least as much time as the pause before it.
    guard clock.now + pause * 2 < end, !Task.isCancelled else { return false }
    try? await clock.sleep(for: pause * clock.runtime.random(in: 0.5...1))
    pause = min(pause * 2, Self.longestPause)
    return !Task.isCancelled
  }
}
