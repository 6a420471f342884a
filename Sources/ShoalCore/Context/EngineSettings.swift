/// The configuration as the engine uses it: spans of time in nanoseconds, converted once.
struct EngineSettings {
  let features: Features
  let probeInterval: Nanoseconds
  let probeTimeout: Nanoseconds
  let indirectProbeCount: Int
  /// The shortest time from the suspicion of a member to the declaration of its death. Stalls of this process extend
  /// that time to at most twice its length.
  let toleratedFreeze: Nanoseconds
  /// The time from the suspicion of a member to the declaration of its death, when its kernel accepts connections but
  /// its process does not answer.
  let toleratedPause: Nanoseconds
  /// Nil for the default policy, which needs no call.
  let suspicionPolicy: AnySuspicionPolicy?
  /// How long a member that was cut off and declared dead must hear others without a gap before it refutes its death.
  let returnProof: Nanoseconds
  /// How long a member that hears no other member waits before its last call to the others.
  let isolationPatience: Nanoseconds
  /// How long another region may be silent before its members are declared dead.
  let crossRegionTimeout: Nanoseconds
  let gossipInterval: Nanoseconds
  let gossipFanout: Int
  let retransmitMultiplier: Int
  let datagramBytes: Int
  let joinTimeout: Nanoseconds
  let joinRetryInterval: Nanoseconds
  let joinRetryLimit: Nanoseconds
  /// How long a process searches before it founds a cluster alone, if its seeds do not answer; nil when it searches for
  /// ever.
  let foundsAloneAfter: Nanoseconds?
  let foundingPatience: Nanoseconds
  /// Whether this process never founds a new cluster.
  let joinsOnly: Bool
  let tombstoneLifetime: Nanoseconds
  let tombstoneLimit: Int
  let memberLimit: Int
  let metadataByteLimit: Int
  /// The largest number of clients that may have sessions on this member. Further clients are refused.
  let clientLimit: Int
  /// Whether this member takes part in coordination, if only as an observer that follows the coordinator.
  let isCoordinating: Bool
  let ranking: CoordinatorRanking
  /// This member's settings for elections, as its record tells them.
  let profile: ElectionProfile
  /// Whether this member is no server and has no data, so that it may follow its seeds into another cluster.
  let isDisposable: Bool
  /// The name of the plugged-in election strategy; nil for the built-in rule.
  let election: String?
  /// How long the member list must have been unchanged before this member claims to coordinate.
  let coordinationSettleTime: Nanoseconds
  let coordinationSettleLimit: Nanoseconds
  let quorum: Quorum
  /// The hashes of the configured voters' names; nil when no voters are configured.
  let voters: [UInt64]?
  let leaseTime: Nanoseconds
  let voterTimeout: Nanoseconds
  let acceptsAnySpare: Bool
  /// The hash of all configured rules for choosing the coordinator; 0 for the default rules.
  let coordinationRules: UInt64
  /// Whether this member saves its coordination state, such as its votes, so that it survives a restart.
  let remembers: Bool

  /// The time between the announcement that a member is suspected and the declaration of its death. It is enough for
  /// the member's refutation to reach all others.
  let publicPhase = Nanoseconds.seconds(1)
  /// Wait before a suspected member is probed again, while the cluster has not been told of the suspicion. It grows by
  /// half each time, up to `longestRecheck`.
  let firstRecheck = Nanoseconds.milliseconds(250)
  let longestRecheck = Nanoseconds.seconds(1)
  /// Wait before a suspect is probed again, when its final probe did not decide whether it is dead.
  let finalProbeInterval = Nanoseconds.milliseconds(200)
  /// Delay between the final probes of a suspect by different members, so that they do not all probe it at once.
  let finalProbeStagger = Nanoseconds.milliseconds(60)
  /// Extra wait before a member that has not probed a suspect itself declares it dead; up to a third more at random.
  /// The members that have probed the suspect decide first.
  let bystanderPatience = Nanoseconds.milliseconds(1_500)
  /// Wait between two pings to dead members, which find out whether these have come back. Used only without the feature
  /// `.digestRepair`. With that feature, `ReconnectSchedule` determines the wait.
  let healInterval = Nanoseconds.seconds(5)
  /// The number of members that a leaving member tells directly that it leaves. These members tell the others.
  let farewellFanout = 16
  /// The largest number of streams (TCP connections) that this member keeps open. Further inbound ones are closed.
  let streamLimit = 4_096

  /// Whether this member has the quorum setting, and so keeps its cluster's UID and voters through a restart.
  var keepsClusterUID: Bool { isCoordinating && quorum != .none }

  init(_ configuration: CoreConfiguration, of identity: LocalMemberInfo, remembers: Bool, election: String? = nil) {
    var configuration = configuration
    if configuration.coordination.role == .worker {
      (configuration.coordination.quorum, configuration.coordination.policy) = (.none, .oldest)
      (configuration.coordination.isEligible, configuration.membership.joinsOnly) = (false, true)
    }
    self.election = election
    let policy = configuration.detection.storedPolicy
    suspicionPolicy = policy.base is LifeguardPolicy ? nil : policy
    self.remembers = remembers
    features = configuration.features
    probeInterval = Nanoseconds(configuration.detection.probeInterval)
    probeTimeout = Nanoseconds(configuration.detection.probeTimeout)
    toleratedFreeze = Nanoseconds(configuration.detection.toleratedFreeze)
    toleratedPause = Nanoseconds(configuration.detection.toleratedPause)
    returnProof = Nanoseconds(configuration.detection.returnProof)
    isolationPatience = Nanoseconds(configuration.detection.isolationPatience)
    crossRegionTimeout = max(toleratedFreeze, Nanoseconds(configuration.detection.crossRegionTimeout))
    indirectProbeCount = configuration.detection.indirectProbeCount
    gossipInterval = Nanoseconds(configuration.gossip.interval)
    gossipFanout = configuration.gossip.fanout
    retransmitMultiplier = configuration.gossip.retransmitMultiplier
    datagramBytes = configuration.gossip.datagramBytes
    joinTimeout = Nanoseconds(configuration.membership.joinTimeout)
    joinRetryInterval = Nanoseconds(configuration.membership.joinRetryInterval)
    joinRetryLimit = Nanoseconds(configuration.membership.joinRetryLimit)
    foundsAloneAfter = configuration.membership.foundsAloneAfter.map { Nanoseconds($0) }
    foundingPatience = Nanoseconds(configuration.membership.foundingPatience)
    joinsOnly = configuration.membership.joinsOnly
    tombstoneLifetime = Nanoseconds(configuration.membership.tombstoneLifetime)
    tombstoneLimit = configuration.membership.tombstoneLimit
    memberLimit = configuration.membership.memberLimit
    metadataByteLimit = configuration.membership.metadataByteLimit
    clientLimit = configuration.messaging.clientLimit
    isCoordinating = configuration.coordination.isEnabled
    ranking = CoordinatorRanking(configuration.coordination.policy)
    coordinationSettleTime = Nanoseconds(configuration.coordination.settleTime)
    coordinationSettleLimit = coordinationSettleTime * UInt64(configuration.coordination.settleLimitFactor)
    quorum = configuration.coordination.quorum
    if case .voters(let names) = quorum { voters = VoterSet.hashes(of: names) } else { voters = nil }
    leaseTime = Nanoseconds(configuration.coordination.leaseTime)
    voterTimeout = Nanoseconds(configuration.coordination.voterTimeout)
    acceptsAnySpare = configuration.coordination.acceptsAnySpare
    let rulesHash =
      quorum == .none
      ? ranking.fingerprint
      : StableHash.combine(StableHash.combine(ranking.fingerprint, quorum.fingerprint), leaseTime)
    let areDefault = quorum == .none && configuration.coordination.policy == .oldest
    coordinationRules = areDefault ? 0 : rulesHash
    profile = ElectionProfile(
      role: configuration.coordination.role, hasStateFile: remembers,
      isEligible: configuration.coordination.isEligible && (isCoordinating || quorum == .none),
      namesVoters: voters != nil, leavesForGood: configuration.coordination.leavesForGood,
      quorumSize: isCoordinating ? quorum.seatCount : 0, leaseTime: leaseTime)
    let isServer = profile.role == .server || profile.quorumSize > 0 && profile.isEligible && identity.role == .member
    isDisposable = !isServer && !identity.holdsData
  }
}
