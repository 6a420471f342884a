/// What an owner knows of one follower when it decides on an answer.
package protocol FollowerEvidence {
  /// Whether the partition map lists the follower's replica as complete. Otherwise the replica is still being made.
  var isComplete: Bool { get }
  /// Whether the follower counts for answers: its replica is complete, or the map may list it so at any moment.
  var isInSync: Bool { get }
  /// The follower has every write up to this version; nil before it has confirmed that it has all entries.
  var have: UInt64? { get }
  /// The latest round of reads from which the follower has confirmed a patch.
  var confirmedRound: UInt64 { get }
  /// Until when the follower accepts no other owner.
  var leaseEnd: Duration { get }
  /// Whether the follower, as the next owner, would first ask the other replicas for writes that it lacks.
  var isPrepared: Bool { get }
}

/// Decides whether the owner of a partition may send an answer. Each answer of an owner that has seen or changed an
/// entry passes this rule, except a read of the nearest replica.
///
/// - **Permission.** With a quorum, no answer leaves unless this member has the coordinator's `OwnerPermit`.
/// - **Durability.** An answer leaves only when the next owner is sure to find the writes that the answer depends on.
///   A caller can waive this with `Need.ownerOnly`.
/// - **Freshness.** A read leaves only when no other member can have become the owner before the read began.
package struct AnswerRule {
  /// What one answer depends on.
  package struct Need {
    /// The latest write that the answer acknowledges or shows; 0 for none.
    package let version: UInt64
    /// Whether the answer tells the present state of an entry.
    package let isReading: Bool
    /// For a read by majority: the first round whose patches were made after the read began.
    package var round: UInt64?

    package init(version: UInt64, isReading: Bool, round: UInt64? = nil) {
      self.version = version
      self.isReading = isReading
      self.round = round
    }

    /// The need of an answer that acknowledges the write with this version.
    static func write(_ version: UInt64) -> Need { Need(version: version, isReading: false) }
    /// The need of an answer that shows writes up to this version.
    static func read(_ version: UInt64) -> Need { Need(version: version, isReading: true) }
    /// The need of an answer that depends on no write, such as a refusal.
    static var nothing: Need { write(0) }
    /// The need of an answer to a write whose caller accepts that a failover loses it. It waits for no replica or disk.
    static var ownerOnly: Need { nothing }
  }

  package enum Readiness {
    /// The answer may leave.
    case ready
    /// The answer waits for the coordinator's permission, or for replicas to confirm a write.
    case waits
    /// The read waits until followers confirm anew that this member is their owner.
    case needsFreshness
  }

  private let isPermitted: Bool
  /// The next owner is sure to find every write up to this version.
  private var durableVersion: UInt64
  /// Whether every follower in sync still accepts no other owner. One is not enough: any of them may be the next owner.
  private let holdsLease: Bool
  /// The latest round of reads in which enough followers have accepted this member as their owner.
  private var confirmedRound: UInt64 = 0

  /// Makes the rule for answers that wait for all replicas.
  ///
  /// - Parameter settled: the highest result of `versionOnAll` so far.
  package init(followers: [some FollowerEvidence], settled: UInt64, isPermitted: Bool, at now: Duration) {
    self.isPermitted = isPermitted
    durableVersion = settled
    holdsLease = followers.allSatisfy { !$0.isInSync || $0.leaseEnd > now }
  }

  /// Widens the rule to answers for which a majority of the replicas is enough.
  ///
  /// - Parameters:
  ///   - lag: how many complete replicas may lack an acknowledged write; nil while none may.
  ///   - ownVersion: the latest write that the owner has, on disk if it keeps entries there.
  ///   - ownRound: the latest round of reads.
  package func allowing(
    lag: Int?, among followers: [some FollowerEvidence], ownVersion: UInt64, ownRound: UInt64
  ) -> AnswerRule {
    let inSync = followers.filter(\.isInSync)
    var rule = self
    // A follower that is not prepared would serve as the next owner without the writes that it lacks.
    if let lag, inSync.allSatisfy(\.isPrepared) {
      let onMajority = Self.reached(by: inSync, own: ownVersion, lag: lag) { $0.have ?? 0 }
      rule.durableVersion = max(durableVersion, onMajority)
      rule.confirmedRound = Self.reached(by: inSync, own: ownRound, lag: lag) { $0.confirmedRound }
    } else {
      rule.confirmedRound = Self.reached(by: inSync, own: ownRound, lag: 0) { $0.confirmedRound }
    }
    return rule
  }

  package func readiness(of need: Need) -> Readiness {
    guard isPermitted else { return .waits }
    guard need.version <= durableVersion else { return .waits }
    guard need.isReading else { return .ready }
    if holdsLease { return .ready }
    if let round = need.round, round <= confirmedRound { return .ready }
    return .needsFreshness
  }

  /// The latest write that the owner and all followers in sync have; nil while one of them has confirmed nothing.
  ///
  /// - Parameter own: the latest write that the owner has, on disk if it keeps entries there.
  package static func versionOnAll(_ followers: [some FollowerEvidence], own: UInt64) -> UInt64? {
    var version = own
    for follower in followers where follower.isInSync {
      guard let have = follower.have else { return nil }
      version = min(version, have)
    }
    return version
  }

  /// The highest value that all replicas have reached, except for `lag` complete ones. A replica that is still being
  /// made is never excepted, because the next owner may hear from it alone.
  private static func reached<Follower: FollowerEvidence>(
    by followers: [Follower], own: UInt64, lag: Int, value: (Follower) -> UInt64
  ) -> UInt64 {
    let complete = (followers.filter(\.isComplete).map(value) + [own]).sorted()
    let byEnough = complete[min(lag, complete.count - 1)]
    return followers.filter { !$0.isComplete }.reduce(byEnough) { min($0, value($1)) }
  }
}
