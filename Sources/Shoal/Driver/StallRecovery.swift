package import ShoalCore

/// Lets a member that was stalled read the datagrams that wait in its sockets, before time passes for its engine.
/// Otherwise the engine would time out answers that have already arrived. The event loop reads the sockets in several
/// turns, which are short waits.
///
/// When many members share an overloaded loop, turns must get longer. The loop runs much of what is due before it
/// returns to its sockets, so during shorter turns it would read nothing.
package struct StallRecovery {
  /// The end of the current turn, a short wait in which the event loop reads the sockets of a stalled member.
  package private(set) var due = Instant.zero
  private var turn = Self.shortestTurn
  private var turnsLeft = Self.turns
  private let limit: Instant
  /// The number of datagrams that had been received when the current turn of reading the sockets began.
  private var seen: UInt64

  /// The largest number of turns in which a stalled member reads its sockets, before time passes for its engine. More
  /// turns follow only while the event loop is so late that it may not have read the sockets.
  package static let turns = 20
  /// Length of the first turn, a wait in which the event loop reads the sockets of a stalled member. It exceeds the
  /// usual lateness of the loop's timers.
  package static let shortestTurn = 2 * LoopTimers.resolution
  package static let longestTurn = Nanoseconds.milliseconds(100)
  /// Longest time that a member spends on reading its sockets after a stall of length `lag`, before time passes for its
  /// engine.
  package static func limit(after lag: Nanoseconds) -> Nanoseconds { longestTurn + min(lag, longestTurn * 2) }

  /// Begins to read the sockets of a member that was stalled.
  ///
  /// - Parameters:
  ///   - lag: the length of the stall.
  ///   - received: the number of datagrams that the member has received so far.
  package init(after lag: Nanoseconds, at now: Instant, received: UInt64) {
    limit = now + Self.limit(after: lag)
    seen = received
    begin(at: now)
  }

  /// Restarts the current wait for the event loop to read the sockets, after other work has delayed it.
  package mutating func begin(at now: Instant) { due = now + turn }

  /// Whether the stalled member has read everything that waited in its sockets, or the time limit has passed. Otherwise
  /// the next turn of reading begins.
  package mutating func isOver(at now: Instant, received: UInt64) -> Bool {
    let lateness = now.since(due)
    // The timer that ends this wait is so late that the event loop may not have read any socket.
    let isCrowded = lateness > turn
    let isDrained = received == seen || turnsLeft <= 1
    if isDrained && !isCrowded || now >= limit { return true }
    if isCrowded { turn = min(2 * lateness, Self.longestTurn) }
    turnsLeft = max(1, turnsLeft - 1)
    seen = received
    begin(at: now)
    return false
  }
}
