import ShoalCore

/// Detects that this process may have been copied or rolled back, so that its salt must be replaced.
///
/// Two copies of one process would encrypt different packets under the same nonce. The signs of a copy are a
/// fork, a stall (a saved and resumed machine), or a drift between wall and monotonic time.
struct SaltReuseGuard {
  private static let tolerance = ProcessPauseDetector.tolerance

  private var process = ForkDetector.number
  private var offset: Int64
  /// The overdue deadline that has already led to a new salt. One stall needs only one new salt.
  private var excusedDeadline: Instant?

  init(now: Now) { offset = Self.offset(now) }

  /// Whether this process may have been copied or rolled back since the last call, so that it needs a new salt.
  ///
  /// - Parameter deadline: when the member's timer was due. A datagram may arrive before the overdue timer fires.
  mutating func demandsNewSalt(now: Now, deadline: Instant?, pauseDetector: ProcessPauseDetector) -> Bool {
    let overdue = pauseDetector.overdue(since: deadline, at: now.monotonic)
    let lateness = deadline == excusedDeadline ? 0 : overdue
    let current = (process: ForkDetector.number, offset: Self.offset(now))
    defer { (process, offset) = current }
    let isSuspect =
      current.process != process || lateness > Self.tolerance
      || (current.offset - offset).magnitude > Self.tolerance / 1_000_000
    if isSuspect { excusedDeadline = deadline }
    return isSuspect
  }

  /// Wall time minus monotonic time, in milliseconds.
  private static func offset(_ now: Now) -> Int64 {
    Int64(truncatingIfNeeded: now.wallMilliseconds) &- Int64(truncatingIfNeeded: now.monotonic.nanoseconds / 1_000_000)
  }
}
