extension Engine {
  package var phase: NodePhase { context.phase }
  /// Whether this member has heard no other for several probe periods, and therefore assumes that it is cut off itself.
  package var isIsolated: Bool { context.isIsolated }
  /// When the driver must call `advance(to:)` next; nil when no timer is set.
  package var nextDeadline: Instant? { context.timers.nextDeadline }
  package var counters: EngineCounters { context.counters }
  package var fingerprint: UInt64 { context.members.fingerprint }
  package var livingCount: Int { context.members.livingCount }
  /// The memory of the member table in bytes. The members' records are not counted, because several engines in one
  /// process may share them.
  package var tableByteCount: Int { context.members.table.byteCount }
  /// The memory, in bytes, of the rings (sorted lists) that order the members for probes and for broadcast trees.
  package var ringByteCount: Int {
    detector.ring.byteCount + (context.members.ring?.byteCount ?? 0) + context.members.locations.byteCount
  }
  package var localHealthScore: Int { detector.health.score }

  /// Whether other members have the same member list as this one. Each ping and ack carries a hash of its sender's
  /// list. The latest ones must all have matched: as many as there are other members, at most four. A member that is
  /// alone in its cluster is always converged.
  package var isConverged: Bool {
    context.phase == .admitted && !context.isIsolated
      && antiEntropy.consecutiveMatches >= min(max(0, livingCount - 1), 4)
  }

  /// Whether all seeds that this process has asked for admission have failed or refused, and it now waits before it
  /// asks them again.
  package var isBetweenJoinRounds: Bool {
    context.phase == .joining && !seeds.isInRound(context) || joiner.isWaitingForList
  }

  package var myself: Member {
    if let myIndex = context.members.myIndex { context.members.member(myIndex) } else { Member(context.members.me) }
  }

  /// Returns all living members, or, with `living` false, all dead and left ones that are still remembered. O(N).
  package func members(living: Bool) -> [Member] {
    var members: [Member] = []
    forEachMember { if $0.status.isLiving == living { members.append($0) } }
    return members
  }

  /// A number that rises whenever `members(living:)` may return something else.
  package var membersRevision: UInt64 { context.members.table.revision }

  /// The living member of this name; the most senior one while there are several.
  package func livingMember(named name: String) -> Member? {
    let holder = context.members.table.livingHolder(ofName: StableHash.hash(of: name)).map {
      context.members.member($0)
    }
    if holder?.name == name { return holder }
    // Outside of ASCII, equal strings may have different bytes, so all names are compared.
    guard holder != nil || !name.utf8.allSatisfy({ $0 < 0x80 }) else { return nil }
    var found: Member?
    forEachMember { member in
      guard member.status.isLiving, member.name == name else { return }
      if found.map({ member.seniority < $0.seniority }) ?? true { found = member }
    }
    return found
  }

  /// Visits every known member, dead and left ones included. O(N); not for hot paths.
  package func forEachMember(_ body: (Member) -> Void) {
    for position in 0..<context.members.table.slotCount where context.members.isOccupied(SlotIndex(position)) {
      body(context.members.member(SlotIndex(position)))
    }
  }

  /// The NodeIDs of all members, living or not, in no particular order. O(members).
  package var knownIDs: [NodeID] {
    (0..<context.members.table.slotCount).compactMap {
      context.members.isOccupied(SlotIndex($0)) ? context.members.id(SlotIndex($0)) : nil
    }
  }

  /// Whether a process is a member, or a remembered former member.
  package func knows(_ id: NodeID) -> Bool { context.members.find(id) != nil }

  /// Whether this process searches for its cluster, and no member has answered in a whole round.
  package var findsNoMember: Bool { context.phase == .joining && seeds.findsNoMember }

  package func hasSeed(_ address: SeedAddress) -> Bool { seeds.addresses.contains(address) }

  /// The member with which a stream repairs the member list; nil for streams with another purpose.
  package func repairPeer(on stream: StreamID) -> NodeID? {
    switch context.streams[stream] {
    case .comparing(let peer), .repairing(let peer, _, _, _, _): peer
    default: nil
    }
  }

  package func member(_ id: NodeID) -> Member? {
    context.members.find(id).map { context.members.member($0) }
  }

  /// Whether this member suspects another one, even if it has not told the cluster yet.
  package func suspects(_ id: NodeID) -> Bool {
    detector.suspects(id, in: context)
  }

  /// The members that do not answer this one: those that it suspects, even if it has not told the cluster yet, and the
  /// members of regions that it cannot reach.
  package var suspects: [NodeID] {
    var silent = detector.suspicions.subjects
    for cut in detector.unreachableRegions.entries where !cut.isBypassed {
      context.members.locations.forEachMember(ofRegion: cut.region) {
        if detector.suspicions[context.members.id($0)] == nil { silent.append(context.members.id($0)) }
      }
    }
    return silent
  }

  /// A version number that rises when the list `suspects` changes.
  package var suspectsRevision: UInt64 { detector.suspicions.revision + detector.unreachableRegions.revision }

  /// The members that are silent or dead by a verdict that is not confirmed; see `Doubts`.
  package var doubted: [NodeID] { detector.doubted(in: context) }

  /// The members whose verdict is too new to be trusted, but is not in doubt either; see `VoterReach`.
  package var pendingVerdicts: [NodeID] { detector.pendingVerdicts(in: context) }

  /// Whether only a voter can confirm a verdict, because most voters have stopped answering this member.
  package var isCutFromVoters: Bool { detector.voterReach.cutSince != nil }

  /// When this member began to suspect another one or lost its region, or else when that member got its present status; nil for an unknown
  /// member.
  package func statusStart(of id: NodeID, at now: Now) -> Instant? {
    guard let index = context.members.find(id) else { return nil }
    guard context.members.status(index).isLiving else { return context.members.table.buriedAt(index) }
    if let suspicion = detector.suspicions[id] { return suspicion.startedAt }
    if let region = context.farRegion(of: index), let cut = detector.unreachableRegions[region] { return cut.since }
    let milliseconds = now.wallMilliseconds - min(context.members.table.statusSince(index), now.wallMilliseconds)
    let age = min(milliseconds, now.monotonic.nanoseconds / .milliseconds(1))
    return Instant(nanoseconds: now.monotonic.nanoseconds - .milliseconds(age))
  }

  /// A version number that rises when a verdict is confirmed, or comes into doubt.
  package var doubtsRevision: UInt64 { detector.doubts.revision + detector.voterReach.revision }

  /// The other regions that have not answered this member's probes.
  package var regionCuts: [UnreachableRegion] {
    detector.unreachableRegions.entries.filter(\.isConfirmed).map { detector.summary(of: $0, in: context) }.filter {
      $0.memberCount > 0
    }
  }

  /// How far a known member is from this one.
  package func distance(to id: NodeID) -> Distance? {
    guard let index = context.members.find(id) else { return nil }
    if context.members.locations.zones.isEmpty { return .sameZone }
    return Distance(from: context.members.myLocation, to: context.members.record(index).location)
  }

  /// The estimated round trip to each other region, by its hash. Regions that were not measured yet are missing.
  package var regionRoundTrips: [UInt32: Nanoseconds] {
    var times: [UInt32: Nanoseconds] = [:]
    for region in context.members.locations.regions where context.roundTrip(to: region.id).isSampled {
      times[region.id] = context.roundTrip(to: region.id).smoothed
    }
    return times
  }

  /// How many accusations this member has refuted.
  package var refutationCount: UInt64 { context.counters.refutationsSent }

  /// If this member has won its election with too low an epoch: that epoch, and the lowest usable one.
  package var lowEpoch: (epoch: UInt64, lowest: UInt64)? { coordination.lowEpoch(in: context) }

  /// Whether others declared this member dead, and it must show a stable connection before it refutes that.
  package var isProvingLinks: Bool { context.isProvingLinks }

  /// Returns why this member considers a member alive, suspected, dead or left; nil for an unknown process.
  package func explanation(_ id: NodeID) -> Explanation? {
    guard let index = context.members.find(id) else { return nil }
    let suspectedAt = context.members.table.suspectedAt(index)
    return Explanation(
      member: context.members.member(index),
      evidence: detector.suspicions[id]?.evidence ?? context.members.evidence(index),
      statusSince: context.members.table.statusSince(index), suspectedAt: suspectedAt == 0 ? nil : suspectedAt,
      decidedHere: context.members.status(index) == .dead ? context.members.table.isDecidedHere(index) : nil,
      isSuspectedHere: detector.suspicions[id] != nil, cut: cut(of: index),
      detour: detector.indirectRoutes[id].map { .init(helper: $0.helper, since: $0.since) },
      connectsItselfSince: reverseRoutes[id]?.since)
  }

  private func cut(of index: SlotIndex) -> UnreachableRegion? {
    guard let region = context.farRegion(of: index) else { return nil }
    if context.members.status(index).isLiving {
      return detector.unreachableRegions[region].map { detector.summary(of: $0, in: context) }
    }
    guard context.members.status(index) == .dead, context.members.evidence(index)?.paths.contains(.regionLost) == true
    else { return nil }
    return UnreachableRegion(
      ours: myself.region, theirs: context.members.member(index).region, memberCount: 1, isBypassed: false)
  }

  /// Returns the data needed to decrypt datagrams from the sender with this handle, a part of its NodeID. Nil for
  /// unknown senders.
  package func peer(handle: UInt64) -> DatagramSenderInfo? {
    if let index = context.members.table.find(handle: handle) {
      return DatagramSenderInfo(
        id: context.members.id(index), salt: context.members.table.salt(index),
        isLiving: context.members.status(index).isLiving,
        isNeverForgotten: context.members.record(index).seniority > context.members.table.highestReapedSeniority)
    }
    if let record = introducedRecord(handle: handle) { return DatagramSenderInfo(introduced: record) }
    return context.pings.hearsayRecord(handle: handle).map {
      DatagramSenderInfo(id: $0.id, salt: $0.salt, isLiving: true, isNeverForgotten: false)
    }
  }

  /// Returns the record of a process with which this one exchanges datagrams, by the first half of its NodeID.
  package func record(handle: UInt64) -> MemberRecord? {
    if let index = context.members.table.find(handle: handle) { return context.members.record(index) }
    return introducedRecord(handle: handle) ?? context.pings.hearsayRecord(handle: handle)
  }

  /// The number of dead members that are no longer listed, because more have died than `tombstoneLimit`.
  package var forgottenDeadCount: Int { context.members.droppedTombstones.count }

  /// The records of all living members.
  package var livingRecords: [MemberRecord] { context.members.living.map { context.members.record($0) } }

  /// Returns the record of the other side of an admission in progress.
  private func introducedRecord(handle: UInt64) -> MemberRecord? {
    if let candidate = acceptor.candidate(handle: handle) { return candidate.record }
    guard context.phase == .joining, let checker = joiner.checker, checker.id.handle == handle else { return nil }
    return checker
  }

  /// The address of some other living member; nil when there is none.
  package var anyPeer: Endpoint? {
    context.members.living.first { $0 != context.members.myIndex }.flatMap { context.members.endpoint($0) }
  }

  /// The newest metadata of a member that has arrived here. Empty when the member has none. Nil when none has arrived
  /// yet, or the member is unknown.
  package func metadata(of id: NodeID) -> [UInt8]? { metadata.bytes(of: id, in: context) }

  /// How many bytes of members' metadata this member stores, its own included.
  package var metadataByteCount: Int { metadata.store.byteCount }

  // MARK: The coordinator, epochs and the quorum

  /// The coordinator that this member follows, with its epoch; nil while it knows of none.
  package var coordinator: Reign? { coordination.reign }

  /// Whether this member is the coordinator at `now`. With a quorum, that can end without any event, because its lease
  /// runs out.
  package func isCoordinator(at now: Instant) -> Bool { coordination.isCoordinator(at: now, in: context) }

  /// The epoch under which this member coordinates; nil when it does not.
  package func ownEpoch(at now: Instant) -> UInt64? { isCoordinator(at: now) ? context.members.me.reign?.epoch : nil }

  /// The member that should coordinate according to this member's member list, whether or not it has claimed to.
  /// Members with equal lists agree on it.
  package var namedCoordinator: NodeID? { (coordination.favourite ?? coordination.named)?.id }

  /// A hash of all data that decides which member coordinates, including the rules for choosing it. Members with equal
  /// hashes choose the same one.
  package var coordinationFingerprint: UInt64 { context.members.coordinationFingerprint }

  /// The hash of the rules for choosing the coordinator that are in force in the cluster: those with which most
  /// eligible members were started.
  package var rulingRules: UInt64 { context.members.table.coordination.ruling }

  /// Whether this member was started with the rules for choosing the coordinator that are in force.
  package var followsRulingRules: Bool { context.settings.coordinationRules == rulingRules }

  /// The policy and the quorum in force, which this member may have learned from others.
  package var policy: CoordinatorPolicy { context.rules.ranking.policy }
  package var quorum: Quorum { coordination.quorum(in: context) }
  package var hasQuorum: Bool { context.hasQuorum }

  /// The names of the living members whose policy, quorum or lease differs from the rules in force. O(members).
  package var membersWithOtherRules: [String] { coordination.membersWithOtherRules(in: context) }

  /// The number of living members that have the quorum setting. O(members).
  package var serverCount: Int {
    context.members.living.count { context.members.record($0).mayVote(beside: context.members.me) }
  }

  /// Whether this member has the quorum setting, and its settings let it coordinate.
  package var isServer: Bool {
    context.settings.keepsClusterUID && context.settings.profile.isEligible && context.members.me.role == .member
  }

  package var hasVote: Bool { coordination.hasVote(in: context) }

  /// Whether most seeds refuse this member as foreign, so that it neither votes nor coordinates.
  package var isOutnumbered: Bool { context.cluster.isOutnumbered }

  /// The invariant of `ElectionRole` or `VoterListRule` that this member breaks; nil if all hold.
  package var brokenElectionInvariant: String? {
    if let seats = coordination.votes.list, !coordination.listRule(in: context).fitsCluster(seats) {
      return "its voters are not those of its cluster"
    }
    return coordination.role.brokenInvariant(claim: context.members.me.reign, hasQuorum: context.hasQuorum)
  }

  /// The invariant of `FailureDetector` that this member breaks; nil if all hold.
  package var brokenDetectionInvariant: String? {
    context.phase == .admitted ? detector.brokenInvariant(in: context) : nil
  }

  /// The invariant of `Dissemination` that this member breaks; nil if all hold.
  package var brokenDisseminationInvariant: String? {
    context.phase == .admitted ? dissemination.brokenInvariant(in: context) : nil
  }

  /// The highest epoch of any coordinator or candidate that this member has ever heard of.
  package var highestEpoch: UInt64 { context.members.highestEpoch }

  /// The latest coordinators that this member has followed, with their epochs, oldest first; at most 64.
  package var reignHistory: [PastReign] { coordination.terms.history.reigns }

  package func coordinationState(at now: Instant) -> CoordinationState { coordination.state(at: now, in: context) }

  /// The state of this member's lease: the number of votes in the quorum, how many this member has, and how long the
  /// lease still lasts. Nil while this member neither coordinates nor tries to.
  package func leaseState(at now: Instant) -> LeaseState? { coordination.leaseState(at: now) }

  /// The quorum's voters as this member knows them, by hashes of their names. Before the first coordinator, these are
  /// the configured voters, or nil.
  package var seats: VoterSet? { coordination.seats(in: context) }

  /// The UID of this member's cluster; nil without a quorum, and before the first election.
  package var clusterUID: ClusterUID? { context.cluster.uid }

  /// The processes of other clusters that this one has met lately.
  package func foreignContacts(at now: Instant) -> [ForeignClusterContact] {
    context.cluster.contacts.filter { now.since($0.time) < ClusterUIDGuard.memory }
  }

  /// The dead member without which the cluster cannot get its first voters.
  package var awaitedFounder: Member? { coordination.awaitedFounder(in: context).map { context.members.member($0) } }

  /// The quorum's voters with their names, sorted. Empty without a quorum.
  package var namedVoters: [Seat] { coordination.namedVoters(in: context) }

  /// The number of fencing tokens that this member has issued as coordinator and not got back.
  package var openTokens: Int { coordination.openTokens }

  /// Whether this member still coordinates only to let its jobs end, which must be cancelled.
  package var isEndingTerm: Bool { coordination.jobsDue != nil }

  /// Whether a member has a vote that another member takes over when the first one drains or leaves.
  package func hasVoteToHandOver(_ name: String) -> Bool {
    coordination.hasVoteToHandOver(StableHash.hash(of: name), in: context)
  }

  /// How much longer this draining member may stay coordinator because fencing tokens that it has issued are in use;
  /// nil when it is not draining, or no longer coordinates.
  package func drainTimeLeft(at now: Instant) -> Nanoseconds? { coordination.drainTimeLeft(at: now, in: context) }
}
