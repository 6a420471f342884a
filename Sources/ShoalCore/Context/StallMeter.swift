/// Measures the delays of a process that stalls again and again, as on an overloaded machine. Such a process also reads
/// answers late, and must wait longer for them.
///
/// A single stall says nothing about the next answer. When stalls follow each other closely, the latest one tells how
/// long an answer may lie unread, here or at a peer on the same machine. An earlier, longer stall counts half as much
/// after each new one.
package struct StallMeter: BitwiseCopyable, Sendable {
  private var span: Nanoseconds = 0
  /// The time until which another stall counts as part of the same series of stalls.
  private var isRecentUntil = Instant.zero
  private var appliesUntil = Instant.zero

  /// Longest stall that load alone causes. A longer stall counts as this long.
  private static let limit = Nanoseconds.seconds(5)
  /// A stall within this time after the last one always belongs to its series. While many processes join, a machine
  /// with many members stalls about once a second.
  private static let shortestMemory = Nanoseconds.seconds(3)

  package init() {}

  package mutating func note(stall: Nanoseconds, now: Instant) {
    let stall = min(stall, Self.limit)
    let isAgain = now <= isRecentUntil
    span = now <= appliesUntil ? max(span / 2, stall) : stall
    isRecentUntil = now + max(4 * stall, Self.shortestMemory)
    if isAgain { appliesUntil = now + 4 * span }
  }

  /// How much longer to wait for an answer because this process stalls again and again; 0 when it does not.
  package func patience(at now: Instant) -> Nanoseconds { now <= appliesUntil ? 2 * span : 0 }
}
