/// Repairs differences between the member lists of two members: compares the lists, exchanges what one side lacks, and
/// pings dead members that may be back.
///
/// When two lists differ, an update is usually under way, and gossip will deliver it. Repair is for what gossip has missed:
/// both sides have been quiet for a while and still disagree, or no peer has agreed for long.
struct AntiEntropy {
  let quietTime: Nanoseconds
  let patience: Nanoseconds
  /// When a peer last had the same member list as this member, by its fingerprint.
  var lastMatch: Instant
  /// How many pings and acks in a row came from members with the same member list as this one, since that list last
  /// changed.
  var consecutiveMatches = 0
  /// The stream over which this member is repairing a difference between member lists; nil when there is none. Counts
  /// only repairs that it has started, one at a time.
  var activeRepair: StreamID?
  /// The earliest time at which this member compares its member list with another member's again.
  private(set) var nextAllowed: Instant
  /// While newcomers arrive, this member also waits until this time before it compares member lists again.
  private var patientUntil = Instant.zero
  /// Until this time, records are expected by a feed, and this member begins no comparison.
  var heldUntil = Instant.zero

  /// The member that was the last to come back after this one had considered it dead; nil when none has. After a split,
  /// it knows what this member has missed.
  var lastReturned: NodeID?
  /// The comparison of member lists that this member has begun and whose answer has not arrived; nil when there is
  /// none.
  var comparison: Comparison?
  /// The earliest time for another comparison of member lists with a member that was considered dead and has sent
  /// something.
  var nextReunion = Instant.zero
  /// When this member last had its turn at pinging a dead member.
  var lastHealTurn = Instant.zero
  /// Limits how many comparisons of member lists that other members begin are answered per second.
  var allowance = TokenBucket(perSecond: UInt64(servingLimit), burst: UInt64(servingLimit))

  /// The most repairs over streams that other members may run with this one at once, and the most comparisons of theirs
  /// that it answers per second. Further requests are dropped, and the peers try again.
  static let servingLimit = 16

  struct Comparison: Equatable {
    let peer: NodeID
    let sequence: UInt32
  }

  /// The wait between two comparisons of member lists, and up to as much again at random. Doubles while no other member
  /// agrees.
  private var interval = shortestInterval
  static let shortestInterval = Nanoseconds.milliseconds(250)
  static let longestInterval = Nanoseconds.milliseconds(500)
  /// While newcomers arrive, this member waits for `patience` between two comparisons of member lists, but at most for
  /// this time. Large clusters wait longer: `patiencePerMember` for each member, up to `longestPatience`, since all
  /// members compare.
  static let longestUsualPatience = Nanoseconds.seconds(2)
  static let patiencePerMember = Nanoseconds.milliseconds(2)
  static let longestPatience = Nanoseconds.seconds(10)
  /// In clusters up to this size, differences between member lists that are too large for a datagram are repaired over
  /// streams, even while many newcomers arrive.
  static let fewMembers = 1_000

  init(quietTime: Nanoseconds, patience: Nanoseconds, now: Instant) {
    self.quietTime = quietTime
    self.patience = patience
    lastMatch = now
    nextAllowed = now
  }

  /// Sets when this member may compare its member list with another member's again.
  ///
  /// - Parameter lateness: by how much this member runs late. On an overloaded machine, comparisons would only find
  ///   updates that are on their way.
  mutating func pace(
    isComparing: Bool, isPatient: Bool, members: Int, lateness: Nanoseconds, at now: Instant, random: inout PRNG
  ) {
    let wait = isComparing ? interval : Nanoseconds.seconds(1)
    nextAllowed = now + wait + random.jitter(wait)
    if isPatient {
      let usual = max(
        min(patience, Self.longestUsualPatience),
        min(UInt64(members) * Self.patiencePerMember, Self.longestPatience))
      let longest = usual + lateness
      patientUntil = now + longest + random.jitter(longest)
    } else {
      interval = min(Self.longestInterval, 2 * interval)
    }
  }

  /// Whether this member may compare its member list with another member's again.
  func isDue(isPatient: Bool, at now: Instant) -> Bool {
    now >= max(nextAllowed, heldUntil) && (!isPatient || now >= patientUntil)
  }

  /// Notes whether the sender of a datagram has the same member list as this member. True when the two should repair
  /// the difference.
  ///
  /// - Parameter lastChange: when this member's member list last changed.
  mutating func observe(
    agrees: Bool, peerAge: UInt8, lastChange: Instant, isPatient: Bool, now: Instant
  ) -> Bool {
    if agrees {
      lastMatch = now
      interval = Self.shortestInterval
      if consecutiveMatches < Int.max { consecutiveMatches += 1 }
      return false
    }
    consecutiveMatches = 0
    guard activeRepair == nil, isDue(isPatient: isPatient, at: now) else { return false }
    let isQuiet = now.since(lastChange) >= quietTime && UInt64(peerAge) * .milliseconds(100) >= quietTime
    return isQuiet || now.since(lastMatch) >= patience
  }
}
