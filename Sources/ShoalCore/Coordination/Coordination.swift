/// What a member knows of the coordinator: which member should coordinate, which it follows, and the progress of its
/// own claim.
struct Coordination {
  /// The member that should coordinate: the first living candidate in the policy's order.
  var named: Named?
  /// The coordinator that this member follows, with its epoch.
  var reign: Reign?
  /// The number of probe periods in a row in which there was no coordinator, although there was a member that should
  /// coordinate.
  var vacantPeriods = 0
  /// The highest epoch under which this member has followed a coordinator. It follows no older epoch.
  var highestFollowed: UInt64 = 0
  var history: CoordinatorLog
  /// The last coordinator that was followed, if this member may follow it again under its old epoch. It may do so after
  /// a restart. It may also do so with a quorum, because no other coordinator can have that epoch.
  var followedBefore: Reign?

  /// With a quorum: whether this member has ever followed a coordinator that the quorum elected. If so, a list of
  /// voters exists already, and a claim with a new first list is refused.
  var knowsReigns: Bool

  /// For how many probe periods this member has been next to choose the first voters, in place of the founder.
  var periodsAsSuccessor = 0
  var partitions: PartitionWatch

  /// This member's vote for a coordinator.
  var vote: Vote
  /// The lease that this member has as coordinator, or tries to get; nil otherwise.
  var lease: Lease?
  /// The voters that are not running, by the hashes of their names, each with the time since which it has been missing.
  var missingHolders: [UInt64: Instant] = [:]
  /// When this coordinator checks the list of voters again although no member has joined or left; nil while no voter is
  /// missing.
  var seatsDue: Instant?
  /// The earliest time at which this coordinator looks for members that would be better voters.
  var nextImprovement = Instant.zero
  /// Since when this coordinator has known of voters that have announced their leave; nil while there are none.
  var departuresSince: Instant?
  /// The number of the pending request to other members for the list of voters, and when it is repeated; nil when there
  /// is none.
  var seatsQuery: (sequence: UInt32, againAt: Instant)?
  /// The number of the latest question whether the cluster has had a coordinator before; nil when none was asked.
  var pastQuery: UInt32?
  /// The earliest time for the next attempt to get a lease.
  var nextAttempt = Instant.zero
  /// The version of the members' coordination data for which this coordinator last found that the list of voters needs
  /// no change. It looks again when that version rises, or at `seatsDue`.
  var seatsLookedAt: UInt64?

  /// The latest version of the coordination state that the driver was asked to save. Votes and claims are only sent
  /// once `keptVersion` has reached it.
  var memoryVersion: UInt64 = 0
  var keptVersion: UInt64 = 0
  var grantToRemember: PendingGrant?
  var claimToRemember: TermClaim?
  var isLeaseToRemember = false

  /// The number of fencing tokens that this member has issued as coordinator and not got back.
  private(set) var openTokens = 0
  var operators = OperatorState()
  var routes = CoordinationRoutes()
  var elected = Elected()

  /// Whether this member has stopped coordinating although its published record still says that it coordinates. A
  /// member that is cut off or declared dead must not publish a new record yet, because other members would then count
  /// it as alive again too early.
  var isSuspended = false

  /// The inputs from which this member last chose the coordinator. While they are unchanged, it need not choose again.
  var settled = Inputs()
  /// The hash of all members that may coordinate. It has not changed since `unchangedSince`.
  var fingerprint: UInt64 = 0
  var unchangedSince = Instant.zero
  /// The pending question to other members whether they have the same view of the cluster; nil when there is none.
  var query: CoordinationQuery?
  /// The time for which the timer of all coordination steps is set; nil when it is not set.
  var due: Instant?
  /// Until when this member still follows a coordinator that has stood down; nil in all other cases.
  var handoverDue: Instant?
  /// Whether the last coordinator has stood down, and no successor came in time. Then this member follows no
  /// coordinator.
  var isHandoverOver = false
  /// When this member will tell the coordinator that its epoch is outdated; nil when the epoch is valid.
  var noticeDue: Instant?

  /// - Parameters:
  ///   - memory: the coordination state from before a restart; nil when there is none.
  ///   - hasQuorum: whether a quorum is configured now.
  init(memory: CoordinationMemory?, hasQuorum: Bool, abstainsUntil: Instant, wallMilliseconds: UInt64) {
    vote = Vote(memory: memory, abstainsUntil: abstainsUntil)
    partitions = PartitionWatch(storesEpoch: hasQuorum ? memory?.storesEpoch : nil)
    knowsReigns = memory.map { $0.hasQuorum && hasQuorum && ($0.followedEpoch > 0 || $0.cluster != nil) } ?? false
    followedBefore = memory?.history.last?.reign
    history = CoordinatorLog(memory?.history ?? [])
    history.end(for: .other, wallMilliseconds: wallMilliseconds)
    highestFollowed = memory?.followedEpoch ?? 0
  }

  mutating func tokensChanged(to count: Int) { openTokens = count }

  /// Notes by which way a datagram about coordination has come. `helper` is nil for the direct way.
  mutating func heard(_ sender: NodeID, via helper: NodeID?) { routes.heard(sender, via: helper) }

  /// This member's vote for another one, which is sent once it is saved to disk.
  struct PendingGrant {
    let claimant: NodeID
    var sequence: UInt32
  }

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
    var keepsReignWhileDrained = false
    var operations: UInt64 = 0
  }

  /// How long a member that should coordinate, but knows too few running voters, waits before it asks others for the
  /// list of voters again.
  static let seatsInterval = Nanoseconds.milliseconds(500)
  /// How long a voter that leaves keeps its vote. When all members are stopped together, the others announce that in
  /// this time, and the voters stay the same.
  static let departurePatience = Nanoseconds.seconds(1)
  static let seatsAskedLimit = 3

  /// How long members follow a coordinator that has stood down while there is no successor. They therefore see one
  /// change of the coordinator instead of two.
  static let handoverTime = Nanoseconds.seconds(2)

  /// Members tell a coordinator that its epoch is outdated at random moments, so that only a few do so at once. The
  /// span of these moments grows by this time with each member of the cluster.
  static let noticeTimePerMember = Nanoseconds.milliseconds(10)
  static let shortestNoticeTime = Nanoseconds.milliseconds(200)
  static let longestNoticeTime = Nanoseconds.seconds(5)
}

/// A question to a few members whether they have the same view of the cluster. It is repeated until most of them have
/// confirmed.
struct CoordinationQuery: BitwiseCopyable {
  /// The number of members that are asked at once whether they have the same view of the cluster.
  static let askedLimit = 8
  /// How often the same members are asked whether they have the same view of the cluster, before other members are
  /// asked.
  static let attemptLimit = 4
  static let shortestWait = Nanoseconds.milliseconds(50)
  static let longestWait = Nanoseconds.seconds(1)

  let sequence: UInt32
  private(set) var asked = NodeIDList<SixteenNodeIDs>()
  private var confirmations: UInt16 = 0
  var attempts = 0
  /// When the members that have not yet confirmed to have the same view of the cluster are asked again.
  var againAt = Instant.zero

  init(sequence: UInt32) { self.sequence = sequence }

  var isFull: Bool { asked.count >= Self.askedLimit }

  mutating func add(_ id: NodeID) {
    if !isFull { asked.append(id) }
  }

  var majority: Int { asked.count / 2 + 1 }
  var isConfirmed: Bool { confirmations.nonzeroBitCount >= majority }

  func isOpen(_ place: Int) -> Bool { confirmations & (1 << UInt16(place)) == 0 }

  /// Records a member's answer that it has the same view of the cluster. Returns false when the member was not asked,
  /// or has confirmed this before.
  mutating func confirm(by id: NodeID) -> Bool {
    guard let place = asked.firstIndex(of: id), isOpen(place) else { return false }
    confirmations |= 1 << UInt16(place)
    return true
  }

  /// Returns how long to wait for the answers of the asked members. The wait doubles with each attempt.
  static func wait(attempt: Int, roundTripTimeout: Nanoseconds) -> Nanoseconds {
    let first = max(shortestWait, 2 * min(roundTripTimeout, longestWait))
    return min(longestWait, first << UInt64(min(max(0, attempt), 8)))
  }
}
