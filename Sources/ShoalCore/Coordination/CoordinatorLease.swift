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
  private var transfers: VoteTransfers
  /// Rises whenever the result of `hasVote` may have changed.
  private(set) var ownerChanges: UInt32 = 0
  /// How many rounds of requests have begun.
  private var roundCount = 0
  /// When the lease ends; zero before a majority has granted it.
  private(set) var end = Instant.zero
  /// Whether a majority of voters has granted the lease.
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
    /// The number of the latest round that this voter has granted; 0 for none.
    var round = 0
    /// The origin of the state file that has granted that round.
    var origin: UInt64?
    var isBlank = false
  }

  /// A voter's answer that grants the lease.
  struct Vote {
    let name: UInt64
    /// The origin of the voter's state file.
    let origin: UInt64
    let isBlank: Bool
    /// The owners of votes that the voter knows.
    let owners: VoteOwners
  }

  private struct Round {
    let number: Int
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
    epoch: UInt64, reason: ReignReason, seats: VoterSet, owners: VoteOwners, isFirst: Bool,
    leaseTime: Nanoseconds, now: Instant
  ) {
    transfers = VoteTransfers(owners)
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
    var request = LeaseRequest(
      epoch: epoch, isFirst: isFirst && !isHeld, isHeld: isSettled, leaseTime: leaseTime, seats: seats)
    if seats.cluster != nil { request.owners = transfers.owners }
    return request
  }

  /// Whether a change of the list or a transfer should go on as soon as this member has saved its own vote.
  func awaitsOwnVote(of name: UInt64) -> Bool {
    before != nil || !transfers.owners.isEmpty && grants.contains { $0.name == name && $0.round < roundCount }
  }

  var isTransferring: Bool { transfers.isPending }

  /// The voters whose votes have been taken from their owners, and are not being transferred.
  var votesWithoutOwner: [UInt64] { transfers.abandoned.filter(seats.contains) }

  /// Whether a process with the name of a voter has that vote, as far as the voters have told. A process whose grants
  /// count has it in any case, since the owners on record do not follow members of 0.6, nor those without a state file.
  func hasVote(_ voter: MemberRecord) -> Bool {
    transfers.owners[voter.nameHash].map { $0.origin == voter.origin } ?? true
      || grants.contains { $0.name == voter.nameHash && $0.origin == voter.origin && !$0.isBlank }
  }

  /// Whether a round of requests has a majority.
  func isGranted(sequence: UInt32) -> Bool {
    rounds.first { $0.sequence == sequence }.map { isGranted(round: $0.number) } ?? false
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
    rounds.append(Round(number: roundCount, sequence: sequence, sentAt: now, change: seats.change))
  }

  /// Records a voter's vote for the lease. Returns false when the vote answers no known request, when the member is not
  /// on the list of voters, or when the requests must be repeated with owners that the voter has told.
  mutating func granted(_ vote: Vote, sequence: UInt32, now: Instant) -> Bool {
    guard let round = rounds.first(where: { $0.sequence == sequence }),
      let place = grants.firstIndex(where: { $0.name == vote.name })
    else { return false }
    guard !transfers.learn(vote.owners, for: seats) else {
      // The voters that have granted so far could not know whether their votes are void.
      grants = grants.map { Grant(name: $0.name) }
      rounds = []
      ownerChanges &+= 1
      nextRound = now
      return false
    }
    if grants.allSatisfy({ $0.askedAt == nil }) { giveUpAt = min(giveUpAt, now + leaseTime / 2) }
    if round.number >= grants[place].round {
      grants[place].round = round.number
      grants[place].askedAt = round.sentAt
      if (grants[place].origin, grants[place].isBlank) != (vote.origin, vote.isBlank) { ownerChanges &+= 1 }
      (grants[place].origin, grants[place].isBlank) = (vote.origin, vote.isBlank)
    }
    if !isHeld { hasBlankMajority = grants.count(where: \.isBlank) >= seats.majority }
    if round.change == seats.change { grants[place].holdsSeats = true }
    if before != nil, mayDecide(seats, by: \.holdsSeats) { before = nil }
    let earliest = min(majorityAsked(of: seats), before.map { majorityAsked(of: $0) } ?? Instant(nanoseconds: .max))
    // A new voter has granted nothing yet. The lease under the previous list holds meanwhile, since majorities overlap.
    if earliest != .zero { end = max(end, earliest + leaseTime) }
    return true
  }

  /// Advances the transfers of votes, and begins those for blank voters. Requires `isHeld`.
  mutating func transferBlankVotes(now: Instant) {
    let lease = self
    if transfers.complete(where: lease.isGranted(round:)) { announceOwners(now: now) }
    for grant in grants where grant.isBlank && seats.contains(grant.name) {
      if let origin = grant.origin { transferVote(grant.name, to: origin, now: now) }
    }
  }

  /// Begins to give the vote of a name to one state file. The next round of requests is due at once if it has news.
  mutating func transferVote(_ name: UInt64, to origin: UInt64, now: Instant) {
    if transfers.begin(name, to: origin, among: seats, round: roundCount + 1) { announceOwners(now: now) }
  }

  private mutating func announceOwners(now: Instant) {
    ownerChanges &+= 1
    nextRound = now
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
      if mayDecide(list, by: { $0.askedAt.map { $0 >= asked } ?? false }) { latest = asked }
    }
    return latest
  }

  /// Whether a majority of the list, and during a change also of the previous one, has granted a round or a later one.
  private func isGranted(round: Int) -> Bool {
    func isGranted(by list: VoterSet) -> Bool { mayDecide(list, by: { $0.round >= round }) }
    return isGranted(by: seats) && before.map(isGranted) ?? true
  }

  /// Whether some grants are enough to decide for a list.
  private func mayDecide(_ list: VoterSet, by isIncluded: (Grant) -> Bool) -> Bool {
    func counts(_ grant: Grant) -> Bool { list.contains(grant.name) && isIncluded(grant) }
    let blank = grants.count { counts($0) && $0.isBlank }
    return list.turnout(present: grants.count(where: counts), blank: blank).mayDecide
  }
}
