/// What a member knows of its quorum's votes: the list of voters, and its own vote.
///
/// Every list of voters gets here through `VoterListRule`, by `take` or with a granted request.
///
/// The list has names, but a vote counts for one state file only. A member whose file began empty may have the name of a
/// former process, which may still run behind a network partition. Its grants are marked as *blank*, and count only as
/// `Turnout` allows, until one of these happens:
///
/// - The member learns a list of voters without its name, so it inherits no vote.
/// - Another member asks it to vote in the cluster's first election, before which no vote was given.
/// - The holder of a lease has transferred the vote to it; see `VoteTransfers`.
///
/// Its grants are blank again when its name is added to the list, and when its vote is transferred to another file. So
/// each voter whose grants count has heard of the transfers before its own.
struct Votes {
  private enum Standing {
    case counts
    /// This member has found its name added to the list. The transfer has most likely ended, and the next request or
    /// answer tells that. So only its grants are blank, and nobody refrains from an election.
    case new
    /// The state file may lack votes that were given under this member's name.
    case blank
  }

  /// This member's own vote, with the latest list of voters.
  private(set) var own: VoteState
  private(set) var names: VoterNames
  /// Whether this member knows that its quorum has elected a coordinator. If so, a list of voters exists already, and a
  /// claim with a new first list is refused.
  private(set) var knowsTerms: Bool
  /// The quorum that this member has seen removed: its UID, and its highest epoch. Records may name it for a while.
  private(set) var removedQuorum: (cluster: ClusterUID?, epoch: UInt64)?
  /// Always `counts` without a state file, because such a member forgets its votes at each restart.
  private var standing: Standing
  private(set) var owners: VoteOwners
  /// Whether this process has accepted a vote that another state file may have had.
  private(set) var hasInheritedVote = false
  /// Whether this member has a state file.
  private let remembers: Bool
  /// The epoch of the latest followed coordinator, if its list of voters lacks this member; otherwise 0.
  private var leftOutInEpoch: UInt64 = 0
  /// Whether the timer waits for the end of this member's grant to another member.
  private var isGrantWatched = false

  /// - Parameters:
  ///   - memory: the coordination state from before a restart; nil when there is none.
  ///   - hasQuorum: whether a quorum is configured now.
  ///   - remembers: whether this member has a state file.
  init(memory: DurableVoteState?, hasQuorum: Bool, remembers: Bool, abstainsUntil: Instant) {
    standing = remembers && (memory?.isBlank ?? true) ? .blank : .counts
    own = VoteState(memory: memory, hasQuorum: hasQuorum, abstainsUntil: abstainsUntil)
    self.remembers = remembers
    owners = memory?.owners ?? VoteOwners()
    names = VoterNames(all: memory?.voterNames ?? [])
    knowsTerms = memory.map { $0.hasQuorum && hasQuorum && ($0.followedEpoch > 0 || $0.cluster != nil) } ?? false
  }

  /// The latest list of voters that this member knows; nil while it knows none.
  var list: VoterSet? { own.seats }

  var grantsAsBlank: Bool { standing != .counts }

  /// Whether this member has a vote in a cluster that has had a coordinator, and that vote is blank.
  var hasBlankVote: Bool {
    // This member may keep a list that has never reached a majority, while a later coordinator goes on without it.
    let isLeftOut = leftOutInEpoch > own.epoch
    return standing == .blank && knowsTerms && list != nil && !isLeftOut
  }

  // MARK: The list of voters

  /// Takes a list of voters if the rule accepts it. Returns whether the list has changed.
  ///
  /// - Parameter name: the hash of this member's name.
  mutating func take(_ offered: VoterSet, from source: VoterListRule.Source, by rule: VoterListRule, as name: UInt64)
    -> Bool
  {
    let former = list
    guard own.take(offered, from: source, by: rule) else { return false }
    noteChange(from: former, to: offered, as: name)
    return true
  }

  private mutating func noteChange(from former: VoterSet?, to next: VoterSet, as name: UInt64) {
    if !next.contains(name) {
      standing = .counts
      owners.remove(name)
    } else if former?.contains(name) == false, remembers, next.names.count > 1 {
      standing = .new
    }
  }

  /// Keeps the names of the present voters, also those that another member has told.
  mutating func updateNames(told: [String] = [], in context: borrowing EngineContext) {
    names.update(for: list, told: told, in: context)
  }

  /// Notes whether the coordinator that this member follows counts it among the voters.
  mutating func noteTerm(_ epoch: UInt64, isVoter: Bool) { leftOutInEpoch = isVoter ? 0 : epoch }

  mutating func noteElection() { knowsTerms = true }

  /// Drops a list that is not the cluster's.
  mutating func forgetList() {
    own.forgetVoters()
    owners = VoteOwners()
  }

  /// Drops the quorum, which its voters have removed.
  mutating func forgetQuorum(of cluster: ClusterUID?, highestEpoch: UInt64) {
    removedQuorum = (cluster, highestEpoch)
    forgetList()
    knowsTerms = false
  }

  // MARK: This member's own vote

  /// Votes for a member that wants to coordinate. Returns whether the vote must be saved to disk before it is sent.
  ///
  /// - Parameter me: this member's record.
  mutating func grant(_ request: LeaseRequest, to claimant: NodeID, as me: MemberRecord, now: Instant) -> Bool {
    let (wasBlank, formerOwner) = (grantsAsBlank, owners[me.nameHash])
    noteChange(from: list, to: request.seats, as: me.nameHash)
    let mayInherit = standing == .blank
    let hasNews = owners.merge(request.owners ?? VoteOwners(), for: request.seats)
    if request.owners == nil {
      // A coordinator that transfers no votes counts each grant, so waiting would protect nothing.
      if request.isHeld { standing = .counts }
    } else if let owner = owners[me.nameHash], owner != formerOwner {
      standing = remembers && owner.origin != me.origin ? .blank : .counts
    }
    if mayInherit, standing == .counts { hasInheritedVote = true }
    if claimant != me.id, request.owners != nil { noteOwners(owners, as: me) }
    return own.grant(request, to: claimant, now: now) || hasNews || grantsAsBlank != wasBlank
  }

  /// Makes a new vote blank if another voter has not heard of its transfer either.
  mutating func noteOwners(_ known: VoteOwners, as me: MemberRecord) {
    if standing == .new, known[me.nameHash] == nil { standing = .blank }
  }

  /// Notes that this member takes part in its cluster's first election. Returns whether that must be saved to disk.
  mutating func noteFirstElection() -> Bool { !knowsTerms && exchange(&standing, with: .counts) != .counts }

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
