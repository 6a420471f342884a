/// What a member knows of its quorum's votes: the list of voters, and its own vote.
///
/// Every list of voters gets here through `VoterListRule`, by `take` or with a granted request.
///
/// A vote belongs to a name. So a member whose state file began empty may have the vote of a former process, which may
/// still run behind a network partition. Its grants are marked as *blank*, and count only as `Turnout` allows, until
/// one of these happens:
///
/// - The member learns a list of voters without its name, so it inherits no vote.
/// - Another member asks it to vote in the cluster's first election, before which no vote was given.
/// - It wins or renews a lease that a majority has granted. It abstains for one lease after its start, so that majority
///   has voted since then.
struct Votes {
  /// This member's own vote, with the latest list of voters.
  private(set) var own: VoteState
  private(set) var names: VoterNames
  /// Whether this member knows that its quorum has elected a coordinator. If so, a list of voters exists already, and a
  /// claim with a new first list is refused.
  private(set) var knowsTerms: Bool
  /// The quorum that this member has seen removed: its UID, and its highest epoch. Records may name it for a while.
  private(set) var removedQuorum: (cluster: ClusterUID?, epoch: UInt64)?
  /// Whether this member's state file may lack votes that were given under its name. Always false without a state file,
  /// because such a member forgets its votes at each restart.
  private(set) var isBlank: Bool
  /// Whether the timer waits for the end of this member's grant to another member.
  private var isGrantWatched = false

  /// - Parameters:
  ///   - memory: the coordination state from before a restart; nil when there is none.
  ///   - hasQuorum: whether a quorum is configured now.
  ///   - remembers: whether this member has a state file.
  init(memory: DurableVoteState?, hasQuorum: Bool, remembers: Bool, abstainsUntil: Instant) {
    isBlank = remembers && (memory?.isBlank ?? true)
    own = VoteState(memory: memory, hasQuorum: hasQuorum, abstainsUntil: abstainsUntil)
    names = VoterNames(all: memory?.voterNames ?? [])
    knowsTerms = memory.map { $0.hasQuorum && hasQuorum && ($0.followedEpoch > 0 || $0.cluster != nil) } ?? false
  }

  /// The latest list of voters that this member knows; nil while it knows none.
  var list: VoterSet? { own.seats }

  /// Whether this member has a vote in a cluster that has had a coordinator, and that vote is blank.
  var hasBlankVote: Bool { isBlank && knowsTerms && list != nil }

  // MARK: The list of voters

  /// Takes a list of voters if the rule accepts it. Returns whether the list has changed.
  ///
  /// - Parameter name: the hash of this member's name.
  mutating func take(_ offered: VoterSet, from source: VoterListRule.Source, by rule: VoterListRule, as name: UInt64)
    -> Bool
  {
    guard own.take(offered, from: source, by: rule) else { return false }
    if !offered.contains(name) { isBlank = false }
    return true
  }

  /// Keeps the names of the present voters, also those that another member has told.
  mutating func updateNames(told: [String] = [], in context: borrowing EngineContext) {
    names.update(for: list, told: told, in: context)
  }

  mutating func noteElection() { knowsTerms = true }

  /// Drops a list that is not the cluster's.
  mutating func forgetList() { own.forgetVoters() }

  /// Drops the quorum, which its voters have removed.
  mutating func forgetQuorum(of cluster: ClusterUID?, highestEpoch: UInt64) {
    removedQuorum = (cluster, highestEpoch)
    own.forgetVoters()
    knowsTerms = false
  }

  // MARK: This member's own vote

  /// Votes for a member that wants to coordinate. Returns whether the vote must be saved to disk before it is sent.
  mutating func grant(_ request: LeaseRequest, to claimant: NodeID, now: Instant) -> Bool {
    let isAccepted = isBlank && request.isHeld
    if isAccepted { isBlank = false }
    return own.grant(request, to: claimant, now: now) || isAccepted
  }

  /// Notes that this member has won an election, in which its vote has counted only as `Turnout` allows.
  /// Returns whether that must be saved to disk.
  mutating func noteVictory() -> Bool { exchange(&isBlank, with: false) }

  /// Notes that this member takes part in its cluster's first election. Returns whether that must be saved to disk.
  mutating func noteFirstElection() -> Bool { !knowsTerms && exchange(&isBlank, with: false) }

  mutating func release(_ epoch: UInt64, by claimant: NodeID) { own.release(epoch, by: claimant) }

  mutating func abstain(until end: Instant) { own.abstain(until: end) }

  /// Makes `noticeExpiry` report the end of the present grant.
  mutating func watchGrant() { isGrantWatched = true }

  /// The end of the grant that is watched; nil if there is none.
  var watchedExpiry: Instant? { isGrantWatched ? own.until : nil }

  /// Returns true once, when the watched grant has run out.
  mutating func noticeExpiry(at now: Instant) -> Bool {
    guard isGrantWatched, now >= own.until else { return false }
    isGrantWatched = false
    return true
  }
}
