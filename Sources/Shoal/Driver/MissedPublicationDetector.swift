import ShoalCore

/// Notices that other members may have considered this one dead, and have sent it no publications meanwhile.
struct MissedPublicationDetector {
  /// How long after a stall the accusations about it arrive.
  private static let accusationTime = Nanoseconds.seconds(5)

  /// Whether this has ever happened.
  private(set) var wasAbsent = false
  private var refutations: UInt64 = 0
  private var stalledUntil: Instant?

  /// Notes that this process has not run for longer than a probe interval.
  mutating func noteStall(at now: Instant) { stalledUntil = now }

  /// Returns whether this member has just come back. After a stall, it refutes the suspicion that it reads first, and
  /// may never hear of its death.
  mutating func hasReturned(refutations: UInt64, hasRefutedDeath: Bool, at now: @autoclosure () -> Instant) -> Bool {
    let hasRefuted = exchange(&self.refutations, with: refutations) != refutations
    guard hasRefutedDeath || hasRefuted && stalledUntil.take().map({ now().since($0) < Self.accusationTime }) == true
    else { return false }
    wasAbsent = true
    return true
  }
}
