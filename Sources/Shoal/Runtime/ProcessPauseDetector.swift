package import ShoalCore
import Synchronization

/// Distinguishes a paused process from a member that only waited for its turn.
///
/// A saved and resumed machine runs nothing meanwhile, and may have been copied. So its members need new salts for
/// encryption. In a busy process, a timer may be equally late while other members run. Then nothing was copied, and new
/// salts would only add load.
package final class ProcessPauseDetector: Sendable {
  static let shared = ProcessPauseDetector()
  /// Longest pause or clock drift after which a member keeps its salt for encryption.
  static let tolerance = Nanoseconds.seconds(1)

  package init() {}

  private struct State {
    /// The last time at which any member of this process was active.
    var last: Instant?
    /// The start of the latest time span in which no member of this process ran. Spans of up to a second do not count,
    /// because they need no new salts for encryption.
    var gapStart = Instant.zero
    var gapEnd = Instant.zero
  }

  private let state = Mutex(State())

  /// Records that a member of this process is active. Returns how long its timer was overdue while no member of the
  /// process was active.
  package func overdue(since deadline: Instant?, at now: Instant) -> Nanoseconds {
    state.withLock { state in
      if let last = state.last, now.since(last) > Self.tolerance {
        state.gapStart = last
        state.gapEnd = now
      }
      state.last = now
      guard let deadline, now.since(deadline) > Self.tolerance else { return 0 }
      return state.gapEnd.since(max(deadline, state.gapStart))
    }
  }
}
