/// The usual round trip to the members that this one probes (Jacobson/Karels 1988).
///
/// srtt ← 7/8 srtt + 1/8 r; rttvar ← 3/4 rttvar + 1/4 |srtt − r|; timeout = srtt + 4 rttvar, clamped. Every attempt has
/// its own sequence number, so no sample is ambiguous (Karn and Partridge 1987).
package struct RoundTripEstimate: BitwiseCopyable, Sendable {
  /// The shortest timeout, so that the jitter of a busy scheduler does not count as silence.
  package static let floor = Nanoseconds.milliseconds(20)
  /// The timeout before the first round trip was measured.
  package static let initial = Nanoseconds.milliseconds(100)

  /// From this round trip on, a network counts as slow: the wait for a lost datagram costs more than a second copy.
  package static let slow = Nanoseconds.milliseconds(20)
  /// How long a network counts as lossy after a datagram was lost.
  package static let lossMemory = Nanoseconds.seconds(30)

  /// The timeout for another region before its first round trip was measured: enough for any two places on earth.
  static let farInitial = Nanoseconds.milliseconds(500)
  static let farCeiling = Nanoseconds.seconds(2)

  package private(set) var smoothed: Nanoseconds = 0
  private var variation: Nanoseconds = 0
  private var lossyUntil = Instant.zero

  /// Whether the round trip is to another region. It then varies little in proportion to its length.
  private let isFar: Bool

  package init(isFar: Bool = false) { self.isFar = isFar }

  package var isSampled: Bool { smoothed > 0 }
  package var isSlow: Bool { smoothed >= Self.slow }

  package func isLossy(at now: Instant) -> Bool { now < lossyUntil }

  /// Records that a datagram or its answer was lost: a peer has answered only a later attempt.
  package mutating func noteLoss(at now: Instant) { lossyUntil = now + Self.lossMemory }

  package mutating func sample(_ roundTrip: Nanoseconds) {
    // One minute is longer than any timeout in use, and keeps the sums below from overflowing.
    let sample = min(roundTrip, .seconds(60))
    guard smoothed > 0 else {
      smoothed = max(1, sample)
      variation = sample / (isFar ? 16 : 2)
      return
    }
    let deviation = smoothed > sample ? smoothed - sample : sample - smoothed
    variation = variation / 4 * 3 + deviation / 4
    smoothed = max(1, smoothed / 8 * 7 + sample / 8)
  }

  /// How long to wait for an answer before trying again: within `floor` and `ceiling`.
  package func timeout(ceiling: Nanoseconds) -> Nanoseconds {
    let margin = max(4 * variation, isFar ? smoothed / 4 : 0)
    let wanted = smoothed > 0 ? smoothed + margin : isFar ? Self.farInitial : Self.initial
    return min(max(wanted, Self.floor), max(ceiling, 1))
  }
}
