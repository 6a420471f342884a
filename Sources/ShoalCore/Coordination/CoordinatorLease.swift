/// A coordinator's lease, as the coordinator itself sees it: the time for which a majority of voters has promised to
/// vote for no other member.
///
/// Each vote counts from the moment of its request. So it runs out at the coordinator before it does at the voter. The
/// voter adds an eighth for clock drift, enough for two clocks whose rates are off by up to 5 % each.
struct CoordinatorLease {
  let epoch: UInt64
  let reason: ReignReason
  /// The voters that are asked for the lease. During a change of the voters, this is the new list.
  private(set) var seats: VoterSet
  /// The previous list of voters, until a majority has stored the new list, `seats`.
  private(set) var before: VoterSet?
  /// Whether `seats` is the first list of voters that the cluster has ever had. It names the configured voters, or the
  /// members that were admitted first.
  let isFirst: Bool
  private let leaseTime: Nanoseconds

  private var grants: [Grant] = []
  private var rounds: [Round] = []
  /// How many rounds of requests have begun.
  private var roundCount = 0
  /// When the lease ends; zero before a majority has granted it.
  private(set) var end = Instant.zero
  /// Whether a majority of voters has granted the lease, so that this member coordinates.
  var isHeld = false
  /// Whether the voters that granted the lease at first may have forgotten a decision, since most had lost their disks.
  private(set) var hasBlankMajority = false
  /// When the voters are asked again to grant or renew the lease.
  var nextRound = Instant.zero
  /// When this member gives up an attempt to get the lease. Without any vote, that is after all votes for a crashed
  /// coordinator have run out. After the first vote, which may be its own, it gives up half a lease later, so that
  /// other members get their turn.
  private(set) var giveUpAt: Instant

  private struct Grant {
    let name: UInt64
    /// When the latest lease request that this voter has granted was sent.
    var askedAt: Instant?
    /// Whether the voter has stored the present list of voters, `seats`.
    var holdsSeats = false
    /// Whether the voter has lost its state file. Once the lease is held, its grants count like any others.
    var isBlank = false
  }

  private struct Round {
    let sequence: UInt32
    let sentAt: Instant
    let change: UInt32
  }

  /// How many lease requests are remembered. The oldest is forgotten first. Answers to older requests come too late to
  /// count.
  private static let roundLimit = 16
  /// How many rounds at the beginning of an attempt ask every voter.
  private static let eagerRounds = 5
  private static let retriesPerRenewal = 4
  /// Returns how long a voter is bound to its vote. That is longer than the coordinator relies on the vote.
  static func promise(_ leaseTime: Nanoseconds) -> Nanoseconds { leaseTime + leaseTime / 8 }
  /// Returns the time between two renewals of a lease.
  static func renewal(_ leaseTime: Nanoseconds) -> Nanoseconds { leaseTime / 5 }
  /// Returns the time between two requests for a lease that is not granted yet.
  static func retry(_ leaseTime: Nanoseconds) -> Nanoseconds { renewal(leaseTime) / UInt64(retriesPerRenewal) }

  init(
    epoch: UInt64, reason: ReignReason, seats: VoterSet, isFirst: Bool, leaseTime: Nanoseconds, now: Instant
  ) {
    self.epoch = epoch
    self.reason = reason
    self.seats = seats
    self.isFirst = isFirst
    self.leaseTime = leaseTime
    giveUpAt = now + Self.promise(leaseTime) + leaseTime / 2
    grants = seats.names.map { Grant(name: $0) }
  }

  /// Whether the current round also asks voters that answer neither directly nor through a helper. Each attempt asks
  /// them in its first rounds, in case packets were lost, and then only as often as a lease is renewed.
  var asksSilentVoters: Bool { isHeld || roundCount <= Self.eagerRounds || roundCount % Self.retriesPerRenewal == 0 }

  var request: LeaseRequest {
    LeaseRequest(
      epoch: epoch, isFirst: isFirst && !isHeld, isHeld: isHeld && before == nil, leaseTime: leaseTime, seats: seats)
  }

  /// Whether a majority of voters has stored the present list of voters, so that the list may change again.
  var isSettled: Bool { isHeld && before == nil }

  func lasts(at now: Instant) -> Bool { isHeld && now < end }

  /// Returns the time from the round of requests that has just begun to the next one. The first round after a stall is
  /// repeated soon, since its datagrams have a new salt, and voters ignore them.
  func roundInterval(at now: Instant) -> Nanoseconds {
    let hasStalled = rounds.dropLast().last.map { now.since($0.sentAt) > 2 * Self.renewal(leaseTime) } ?? false
    return isHeld && !hasStalled ? Self.renewal(leaseTime) : Self.retry(leaseTime)
  }

  /// Returns when the next step is due: the next request to the voters, or the end of the lease if that comes first.
  func deadline(after now: Instant) -> Instant { isHeld && end > now ? min(nextRound, end) : nextRound }

  /// Returns the number of votes for the lease that have not run out.
  func grantCount(at now: Instant) -> Int {
    grants.count { grant in grant.askedAt.map { $0 + leaseTime > now } ?? false }
  }

  mutating func beginRound(sequence: UInt32, now: Instant) {
    roundCount += 1
    if rounds.count == Self.roundLimit { rounds.removeFirst() }
    rounds.append(Round(sequence: sequence, sentAt: now, change: seats.change))
  }

  /// Records a voter's vote for the lease. Returns false when the vote answers no known request, or when the member is
  /// not on the list of voters.
  mutating func granted(by name: UInt64, isBlank: Bool, sequence: UInt32, now: Instant) -> Bool {
    guard let round = rounds.first(where: { $0.sequence == sequence }),
      let place = grants.firstIndex(where: { $0.name == name })
    else { return false }
    if grants.allSatisfy({ $0.askedAt == nil }) { giveUpAt = min(giveUpAt, now + leaseTime / 2) }
    grants[place].askedAt = max(grants[place].askedAt ?? .zero, round.sentAt)
    grants[place].isBlank = isBlank
    if !isHeld { hasBlankMajority = grants.count(where: \.isBlank) >= seats.majority }
    if round.change == seats.change { grants[place].holdsSeats = true }
    if before != nil, grants.count(where: { $0.holdsSeats && seats.contains($0.name) }) >= seats.majority {
      before = nil
    }
    let earliest = min(majorityAsked(of: seats), before.map { majorityAsked(of: $0) } ?? Instant(nanoseconds: .max))
    // A new voter has granted nothing yet. The lease under the previous list holds meanwhile, since majorities overlap.
    if earliest != .zero { end = max(end, earliest + leaseTime) }
    return true
  }

  /// Changes one name in the list of voters, changes the number of votes by one, or adds the cluster's UID.
  mutating func changeVoters(_ names: [UInt64], size: Int, adding cluster: ClusterUID? = nil) {
    before = seats
    seats = VoterSet(
      change: seats.change + 1, epoch: epoch, size: size, names: names, cluster: seats.cluster ?? cluster)
    grants.removeAll { grant in !names.contains(grant.name) && before?.contains(grant.name) != true }
    for place in grants.indices { grants[place].holdsSeats = false }
    for name in names where !grants.contains(where: { $0.name == name }) { grants.append(Grant(name: name)) }
  }

  /// Returns when the present lease began. That is the latest moment for which a majority of the list has granted
  /// requests sent at that moment or later. Zero without a majority.
  private func majorityAsked(of list: VoterSet) -> Instant {
    var latest = Instant.zero
    for grant in grants {
      guard let asked = grant.askedAt, asked > latest else { continue }
      func counts(_ other: Grant) -> Bool { list.contains(other.name) && other.askedAt.map { $0 >= asked } ?? false }
      let blank = isHeld ? 0 : grants.count { counts($0) && $0.isBlank }
      let turnout = Turnout(
        voters: list.names.count, majority: list.majority, present: grants.count(where: counts), blank: blank)
      if turnout.mayDecide { latest = asked }
    }
    return latest
  }
}
