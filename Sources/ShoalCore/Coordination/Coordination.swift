/// What a member knows of the coordinator: which member should coordinate, which it follows, and the progress of its
/// own claim.
struct Coordination {
  /// The first living candidate in the policy's order. It depends on the member list alone.
  var favourite: Named?
  /// The member that should coordinate: the first living candidate that is not passed over.
  var named: Named?
  /// The candidates that this member has found paused, while they did not have its vote.
  var passedOver: [NodeID] = []
  var terms: TermHistory
  var partitions: PartitionSummaryPublisher

  var votes: Votes
  var role = ElectionRole()
  /// Whether this process has yet to follow a coordinator of its cluster. It may come from one with higher epochs.
  var isNewcomer = true
  var voterPlan = VoterPlanner()
  var mapHolders = MapHolders.unneeded
  var voterQueries = VoterDiscovery()
  var attempt = ClaimAttempt()
  var writes = PendingWrites()

  /// The number of fencing tokens that this member has issued as coordinator and not got back.
  private(set) var openTokens = 0
  var jobs = JobState.running
  var operators = PendingOperatorRequests()
  var routes = ElectionMessageRoutes()
  var elected = Elected()

  /// The inputs from which this member last chose the coordinator. While they are unchanged, it need not choose again.
  var settled = Inputs()
  /// The time for which the timer of all coordination steps is set; nil when it is not set.
  var due: Instant?
  /// When this member will tell the coordinator that its epoch is outdated; nil when the epoch is valid.
  var noticeDue: Instant?

  /// - Parameters:
  ///   - memory: the coordination state from before a restart; nil when there is none.
  ///   - hasQuorum: whether a quorum is configured now.
  ///   - remembers: whether this member has a state file.
  init(memory: DurableVoteState?, hasQuorum: Bool, remembers: Bool, abstainsUntil: Instant, wallMilliseconds: UInt64) {
    votes = Votes(memory: memory, hasQuorum: hasQuorum, remembers: remembers, abstainsUntil: abstainsUntil)
    partitions = PartitionSummaryPublisher(
      storesEpoch: hasQuorum ? memory?.storesEpoch : nil, mayHaveHadMap: memory?.mayHaveHadMap ?? false)
    terms = TermHistory(memory: memory, wallMilliseconds: wallMilliseconds)
  }

  mutating func tokensChanged(to count: Int) { openTokens = count }

  /// Notes by which way a datagram about coordination has come. `helper` is nil for the direct way.
  mutating func heard(_ sender: NodeID, via helper: NodeID?) { routes.heard(sender, via: helper) }

  /// The member that should coordinate, and its slot in the member table. Once the member is forgotten, another one may
  /// get the slot.
  struct Named: Equatable, BitwiseCopyable {
    let id: NodeID
    let index: SlotIndex
  }

  /// Everything on which the choice of the coordinator depends. While the inputs stay equal, there is nothing to do.
  struct Inputs: Equatable {
    var version: UInt64 = 0
    var phase = NodePhase.idle
    var isIsolated = false
    var isProvingLinks = false
    var isPullingTable = false
    var isHandoverOver = false
    var keepsTermForJobs = false
    var operations: UInt64 = 0
    var voterChanges: UInt32?
    var isOutnumbered = false
  }

  /// The coordinator that this member follows, with its epoch.
  var reign: Reign? { terms.current }

  var lease: CoordinatorLease? { role.lease }

  /// Members tell a coordinator that its epoch is outdated at random moments, so that only a few do so at once. The
  /// span of these moments grows by this time with each member of the cluster.
  static let noticeTimePerMember = Nanoseconds.milliseconds(10)
  static let shortestNoticeTime = Nanoseconds.milliseconds(200)
  static let longestNoticeTime = Nanoseconds.seconds(5)
}
