/// Decides whether a session's connections go directly to the peer, or through a helper.
///
/// ```
/// direct ── silent for 500 ms, and a probe is answered only through a helper ──▶ relayed
///    ▲                                                                              │ dials the peer every 2 s
///    └──────────────────────── a direct connection opens ───────────────────────────┘
/// ```
struct SessionRoute {
  /// Silence of a peer after which the way to it is checked. It doubles with each check, up to eight times this.
  private static let firstWait = Nanoseconds.milliseconds(500)
  /// Interval at which a relayed session tries the direct way.
  private static let trialInterval = Nanoseconds.seconds(2)
  /// Most unacknowledged bytes of one lane on a relayed connection, so that little waits at the helper.
  static let flightLimit = 256 << 10

  /// The helper for the next dial; nil to dial directly.
  private var helper: NodeID?
  /// Number of checks since the peer was last heard, and the earliest time for the next one.
  private var checks: UInt64 = 0
  private var nextCheck = Instant.zero
  /// Whether a check is under way, so that the session may move to a helper.
  private(set) var isChecking = false
  /// When the direct way is tried next; nil while the session is not relayed.
  private(set) var trialAt: Instant?
  private var trials = 0

  /// Whether the direct way has failed again after the session had moved to a helper.
  var isBroken: Bool { trials >= 2 }

  func checkDeadline(waitsSince: Instant?) -> Instant? { waitsSince.map { max($0 + Self.firstWait, nextCheck) } }

  mutating func beginCheck(now: Instant) {
    checks += 1
    nextCheck = now + Self.firstWait << min(checks, 3)
    isChecking = true
  }

  mutating func heard() { (checks, nextCheck, isChecking) = (0, .zero, false) }

  mutating func move(to helper: NodeID) { (self.helper, isChecking) = (helper, false) }

  mutating func takeHelper() -> NodeID? { helper.take() }

  mutating func relayed(now: Instant) { trialAt = trialAt ?? now + Self.trialInterval }

  mutating func beginTrial(now: Instant) {
    trials = min(trials + 1, 2)
    trialAt = now + Self.trialInterval
  }
}
