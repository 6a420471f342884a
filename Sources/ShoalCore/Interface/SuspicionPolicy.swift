/// Decides how long a member that has failed a probe may stay silent before it is declared dead.
///
/// A policy only sets the time. Probes, witnesses and refutation stay part of the protocol.
public protocol SuspicionPolicy: Sendable, Hashable {
  /// Returns the time from the start of a suspicion to the verdict. Called again when the evidence changes.
  ///
  /// The function must be pure and quick. Its result is limited to 100 ms to 10 min. While the evidence has no witness,
  /// a result below `evidence.defaultTimeout` has no effect.
  func timeout(for evidence: SuspicionEvidence) -> Duration
}

/// What a member knows about a suspect, as input for a `SuspicionPolicy`.
public struct SuspicionEvidence: Sendable {
  /// The suspect, with its name and tags.
  public var suspect: Member
  /// The timeout of `LifeguardPolicy` for this evidence.
  public var defaultTimeout: Duration
  /// The ways on which the suspect was probed, and what its machine did with connections.
  public var paths = Evidence.Paths.direct
  /// The number of other members that got no answer from the suspect either.
  public var witnesses = 0
  /// The number of living members, including the suspect.
  public var memberCount = 2
  /// The mean time until members answered this member's recent probes. Answers during a suspicion count too.
  public var meanAnswerTime = Duration.zero
  /// The standard deviation of the times in `meanAnswerTime`.
  public var answerTimeDeviation = Duration.zero

  /// Creates evidence without witnesses, for tests of a policy.
  public init(suspect: Member, defaultTimeout: Duration) {
    (self.suspect, self.defaultTimeout) = (suspect, defaultTimeout)
  }
}

/// The default policy: each witness shortens the timeout, down to `toleratedFreeze` (Lifeguard §IV.B). A paused process
/// gets `toleratedPause`.
public struct LifeguardPolicy: SuspicionPolicy {
  /// Creates the policy. It takes its times from `FailureDetectionConfiguration`.
  public init() {}

  /// Returns `evidence.defaultTimeout`.
  public func timeout(for evidence: SuspicionEvidence) -> Duration { evidence.defaultTimeout }
}

/// Phi accrual (Hayashibara et al. 2004): waits until an answer has become improbable, judged by recent answer times.
///
/// The timeout is short on a steady network, and grows when members answer late. A paused process gets at least
/// `toleratedPause`.
public struct PhiAccrualPolicy: SuspicionPolicy {
  /// The phi at which a suspect is given up. With 8, one living member in 10^8 would answer later.
  public var threshold: Double
  /// Silence that is tolerated in addition to what the answer times explain.
  public var acceptablePause: Duration
  /// The lowest standard deviation that is assumed, however steady the answers are.
  public var minimumDeviation: Duration

  /// Creates the policy. A threshold outside 1 to 100 acts as the nearer of the two.
  public init(
    threshold: Double = 8, acceptablePause: Duration = .milliseconds(500),
    minimumDeviation: Duration = .milliseconds(100)
  ) {
    (self.threshold, self.acceptablePause, self.minimumDeviation) = (threshold, acceptablePause, minimumDeviation)
  }

  /// Returns the silence at which phi has reached the threshold, for normally distributed answer times.
  public func timeout(for evidence: SuspicionEvidence) -> Duration {
    // The tail beyond z deviations is at most exp(−z²/2) / 2 (Chernoff). This solves it for 10^−phi.
    let (ln10, ln2) = (2.302_585_093, 0.693_147_181)
    let deviations = (2 * (min(100, max(1, threshold)) * ln10 - ln2)).squareRoot()
    let timeout =
      acceptablePause + evidence.meanAnswerTime + max(minimumDeviation, evidence.answerTimeDeviation) * deviations
    return evidence.paths.contains(.stalled) ? max(timeout, evidence.defaultTimeout) : timeout
  }
}

/// Any policy, in a form that lets the configuration be compared.
struct AnySuspicionPolicy: Sendable, Hashable {
  var base: any SuspicionPolicy = LifeguardPolicy()

  static func == (left: Self, right: Self) -> Bool { AnyHashable(left.base) == AnyHashable(right.base) }
  func hash(into hasher: inout Hasher) { hasher.combine(base) }

  func boundedTimeout(for evidence: SuspicionEvidence) -> Nanoseconds {
    let timeout = min(max(base.timeout(for: evidence), .milliseconds(100)), .seconds(600))
    return Nanoseconds(evidence.witnesses == 0 ? max(timeout, evidence.defaultTimeout) : timeout)
  }
}
