/// The membership protocol of one member, as a state machine. The driver tells the engine what happened and when. The
/// engine answers what to send, and when the driver must call again.
///
/// The engine holds no clock, socket, logger or task. The same calls at the same times with the same seed give the same
/// bytes. `FailureDetector` probes and suspects members, `Dissemination` spreads updates, and `Coordination` elects.
///
/// - **Getters** read the state: `members`, `fingerprint`, `counters`, `nextDeadline`.
/// - **Receiving** calls report what has arrived: `receive`, `streamOpened`, `streamReceived`, `streamClosed`,
///   `resolved`.
/// - **Commands** of the user: `perform`.
/// - **Time**: the driver calls `advance(to:)` when `nextDeadline` is reached.
///
/// Every call but the getters may append to the outbox, which the driver then carries out and empties.
package struct Engine: ~Copyable {
  var context: EngineContext
  var detector: FailureDetector
  var dissemination = Dissemination()
  var antiEntropy: AntiEntropy
  var metadata: MetadataExchange
  var coordination: Coordination
  var condition: OwnCondition

  /// Searches for a cluster to join, and later for seeds that are not among the members.
  var seeds: SeedSearch
  var joiner = Joiner()
  var acceptor = JoinAcceptor()
  var channelRelay = ChannelRelay()
  var clients = ClientRegistry()

  /// The reason why this member is leaving, or will leave once it has the member list. Nil while it does not want to
  /// leave.
  var farewell: LeaveReason?
  /// An earlier admitted member with this member's name. If it answers a ping, this member leaves.
  var rival: NodeID?

  /// Members to which this member cannot connect, and which connect to it on request instead.
  var reverseRoutes = IndirectRoutes()
  /// Rate limit on the connections that this member opens at another member's request. Further requests are ignored.
  var dialRequestLimit = TokenBucket(perSecond: Engine.dialRequestsPerSecond, burst: Engine.dialRequestsPerSecond)
  /// Rate limit on the answers to members that report an evicted member as living. Further reports get no answer.
  var evictionAnswerLimit = TokenBucket(perSecond: Engine.evictionAnswersPerSecond, burst: Engine.evictionAnswerBurst)

  /// - Parameters:
  ///   - identity: name, address and other data of this member; validated by the caller.
  ///   - configuration: validated by the caller.
  ///   - randomSeed: decides the order of probes and the choice of helpers; it must be different for each member.
  ///   - interner: shares records between engines that run in one process. Default none.
  ///   - memory: the state of coordination saved before a restart, empty at a first start. Nil, the default, when none
  ///     is saved.
  ///   - proofs: the checks of a member that has an identity. Default none.
  ///   - election: the name of the election strategy. Default nil: the built-in rule.
  package init(
    identity: LocalMemberInfo, configuration: CoreConfiguration, randomSeed: UInt64,
    interner: MemberRecordInterner? = nil,
    memory: DurableVoteState? = nil, proofs: (any MemberAuthenticator)? = nil, election: String? = nil,
    now: Now
  ) {
    let settings = EngineSettings(configuration, of: identity, remembers: memory != nil, election: election)
    let instant = now.monotonic
    let metadataStamp = identity.metadata.isEmpty ? nil : MetadataStamp(version: 1, of: identity.metadata)
    var flags: MemberFlags = settings.profile.isEligible ? [] : .notEligible
    if identity.takesAES { flags.insert(.takesAES) }
    var firstCondition = identity.condition
    // Until this member knows the others, it assumes that they can do its work.
    firstCondition.standsAside = !firstCondition.impairments.isEmpty && !identity.isDrained
    if firstCondition.standsAside || identity.isDrained { flags.insert(.draining) }
    condition = OwnCondition(firstCondition.impairments)
    var me = MemberRecord(
      id: identity.id, incarnation: 1, seniority: 0, role: identity.role, versions: identity.versions,
      salt: identity.salt, endpoint: identity.endpoint, name: identity.name, tags: identity.tags, supersedes: nil,
      flags: flags, metadata: metadataStamp,
      rules: settings.coordinationRules, release: ShoalVersion.current)
    if identity.lacksPlacement { me = me.withoutPlacement() }
    if let placement = identity.placementSettings { me = me.with(placementSettings: placement) }
    if settings.coordinationRules != 0 || settings.profile.role != nil { me = me.with(profile: settings.profile) }
    if settings.ranking.policy != .oldest { me = me.with(policy: settings.ranking.policy.name) }
    if let election { me = me.with(election: election) }
    if let credential = identity.credential { me = me.with(credential: credential) }
    let cluster = settings.keepsClusterUID ? memory?.cluster : nil
    me = me.with(cluster: cluster)
    if let origin = memory?.origin { me = me.with(origin: origin) }
    me = me.with(condition: firstCondition)
    context = EngineContext(
      settings: settings, me: me.shortened(), followsSeenAddress: identity.followsSeenAddress, interner: interner,
      proofs: proofs, randomSeed: randomSeed, time: now)
    context.cluster.uid = cluster
    metadata = MetadataExchange(own: identity.metadata, stamp: metadataStamp, of: identity.id)
    detector = FailureDetector(
      region: settings.features.contains(.regions) ? me.location.region : nil,
      healthLimit: configuration.detection.localHealthLimit, now: instant)
    antiEntropy = AntiEntropy(
      quietTime: Nanoseconds(configuration.membership.repairQuietTime),
      patience: Nanoseconds(configuration.membership.repairPatience), now: instant)
    seeds = SeedSearch(retryInterval: settings.joinRetryInterval, retryLimit: settings.joinRetryLimit)
    coordination = Coordination(
      memory: memory, hasQuorum: settings.quorum != .none, remembers: settings.remembers,
      abstainsUntil: instant + CoordinatorLease.promise(max(settings.leaseTime, memory?.leaseTime ?? 0)),
      wallMilliseconds: now.wallMilliseconds)
    coordination.partitions.neverHadMap = identity.neverHadMap && settings.quorum == .none
    if let memory {
      context.members.remember(epoch: max(memory.highestEpoch, memory.grantedEpoch, memory.followedEpoch))
    }
  }

  // MARK: Begin and end of a call

  /// Begins a call of the engine by the driver. `end` completes it.
  mutating func begin(at now: Now, _ outbox: inout Outbox) {
    context.begin(at: now, lending: &outbox)
  }

  mutating func end(_ outbox: inout Outbox) {
    mergeEarlyUpdates()
    let hasVoteChanged = condition.noteBlankVote(hasBlankVote)
    if condition.takeCallBack(in: context) || hasVoteChanged { watchCondition() }
    followChanges()
    if context.hasQuorum, detector.suspicions.count > 0 || coordination.passesOverAny { passOverPaused() }
    coordination.settle(in: &context)
    followChanges()
    if !detector.unreachableRegions.reports.isEmpty {
      for (report, scope) in detector.unreachableRegions.reports { dissemination.tell(report, to: scope, in: &context) }
      detector.unreachableRegions.reports.removeAll()
    }
    dissemination.feed.flush(in: &context)
    context.end(returning: &outbox)
  }

  // MARK: Commands of the user

  package mutating func perform(_ command: NodeCommand, now: Now, into outbox: inout Outbox) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    let me = context.members.me
    switch command {
    case .join(let addresses, let formerPeers):
      guard context.phase == .idle else { return }
      context.phase = .joining
      seeds.begin(through: addresses, formerPeers: formerPeers, hasQuorum: context.settings.quorum != .none)
      if seeds.search(in: &context) { foundCluster() }
    case .addSeed(let address): if seeds.add(address, in: &context) { foundCluster() }
    case .removeSeed(let address): seeds.remove(address)
    case .found: if findsNoMember, !isLeavingEarly { foundCluster() }
    case .announceLeave: coordination.change(flags: me.flags.union(.leaving), in: &context)
    case .setJobFailure(let hasFailed):
      let flags = hasFailed ? me.flags.union(.hasFailedJob) : me.flags.subtracting(.hasFailedJob)
      if context.phase == .admitted { coordination.change(flags: flags, in: &context) }
    case .setImpairments(let impairments, let isPresent):
      if condition.set(impairments, isPresent: isPresent, at: context.now) { watchCondition() }
    case .leave: leave()
    case .renewSalt(let salt): context.publish(me.with(incarnation: me.incarnation + 1, salt: salt))
    case .setTags(let tags):
      if tags != me.tags { context.publish(me.with(incarnation: me.incarnation + 1, tags: tags), asChange: true) }
    case .setEndpoint(let endpoint): setEndpoint(endpoint)
    case .setMetadata(let bytes): metadata.setMetadata(bytes, in: &context)
    case .setCredential(let credential):
      guard credential != me.credential else { return }
      context.publish(me.with(incarnation: me.incarnation + 1).with(credential: credential), asChange: true)
    case .expel: stop(.left(.evicted))
    case .memoryKept(let version): coordination.memoryKept(version, in: &context)
    }
  }

  // MARK: Timers and stalls

  /// Handles all timers that are due. Safe to call early or late.
  package mutating func advance(to now: Now, into outbox: inout Outbox) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    while let timer = context.timers.popDue(at: context.now) {
      switch timer.kind {
      case .probe: beginPeriod()
      case .probeStep: detector.probeStep(sequence: UInt32(truncatingIfNeeded: timer.key), in: &context)
      case .pendingPing: pingExpired(sequence: UInt32(truncatingIfNeeded: timer.key))
      case .suspicion: detector.suspicionDue(SlotIndex(Int32(truncatingIfNeeded: timer.key)), in: &context)
      case .gossip: dissemination.gossip(in: &context)
      case .seeds:
        followSeeds()
        if seeds.searchIfDue(in: &context) { foundCluster() }
      case .stream: streamExpired(StreamID(timer.key))
      case .heal: antiEntropy.heal(in: &context)
      case .reap: reap()
      case .comeback: detector.comeBack(endsReign: coordination.role.isSuspended, in: &context)
      case .farewell: repeatFarewellOrStop()
      case .redial: seeds.redial(StreamID(timer.key), in: &context)
      case .joiner where timer.key == Joiner.giveUpKey: giveUpList()
      case .joiner where timer.key == Joiner.hurryKey:
        if context.isDownloading, !joiner.isWaitingForList { downloadFailed() }
      case .joiner: if joiner.timerDue(key: timer.key, in: &context) { downloadFailed() }
      case .compare: antiEntropy.compareAgain(in: &context)
      case .metadata: metadata.metadataDue(SlotIndex(Int32(truncatingIfNeeded: timer.key)), in: &context)
      case .news: dissemination.batchTimerFired(in: &context)
      case .catchUp: dissemination.sendCatchUps(in: &context)
      case .ringChange: detector.planProbeByNewRing(in: &context)
      case .treeForward: dissemination.forwardExpired(UInt32(truncatingIfNeeded: timer.key), in: &context)
      case .coordination:
        coordination.coordinationDue(in: &context)
        if coordination.watchGrantExpiry(in: &context) { probeCandidate() }
      case .standIn: detector.standIn(for: SlotIndex(Int32(truncatingIfNeeded: timer.key)), in: &context)
      case .check: acceptor.checkDue(StreamID(timer.key), in: &context)
      case .checkRound: acceptor.beginRoundOfChecks(in: &context)
      case .cohort: admitCohort()
      case .sweep: detector.sweepDue(in: &context)
      case .cut: detector.cutDue(UInt32(truncatingIfNeeded: timer.key), in: &context)
      case .dialRequest: requestDial(for: StreamID(timer.key))
      }
      followChanges()
    }
  }

  /// Begins a protocol period: ends the probes of the last one, does the regular checks, and probes the next member.
  private mutating func beginPeriod() {
    guard context.phase == .admitted else { return }
    detector.voterReach.advance(quorum: context.hasQuorum ? coordination.votes.list : nil, in: context)
    guard isReadyToProbe else {
      if joiner.isWaitingForList { _ = seeds.searchIfDue(in: &context) }
      return detector.skipPeriod(in: &context)
    }
    if dissemination.feed.startedAt == nil { acceptor.sources.endFeed() }
    if !context.uses(.adaptiveTimeout) { detector.concludePeriodic(in: &context) }
    runRegularChecks()
    detector.probePeriod(areViewsEqual: antiEntropy.consecutiveMatches > 0, in: &context)
  }

  /// A joiner probes once it has the member list. In a mass join, it also waits until its fellows have the list, and then
  /// for a period in which anti-entropy brings what a broken link has withheld.
  private var isReadyToProbe: Bool {
    guard !context.isDownloading else { return false }
    return !dissemination.feed.hasJoined || context.now >= antiEntropy.heldUntil + context.settings.probeInterval
  }

  /// Does the work besides probing that is due once in each period. It shares the timer of the probe, so that an idle
  /// member wakes only once.
  private mutating func runRegularChecks() {
    checkRival()
    detector.watchIsolation(in: &context)
    followChanges()
    watchAddress()
    followSeeds()
    watchVoters()
    watchRelays()
    watchLoss()
    watchStreams()
    watchCondition()
    coordination.watchPartitions(in: &context)
    if mayChangeRecord { coordination.publishPartitions(in: &context) }
    followChanges()
    context.members.expireNewcomers(now: context.now)
    if context.isComparing { antiEntropy.healByTurns(in: &context) }
    if seeds.searchIfDue(in: &context) { foundCluster() }
  }

  /// Tells the engine that this process did not run for `span`, or ran late by that time.
  ///
  /// The driver calls this first, then hands over the datagrams that have waited, and only then advances. Requests that
  /// are due to be repeated wait for the length of the stall, at most half a probe interval, because their answers may
  /// have arrived meanwhile. On an overloaded machine, broadcasts are repeated even later, so that there is time to
  /// read the answers.
  package mutating func stalled(by span: Nanoseconds, now: Now, into outbox: inout Outbox) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    guard context.uses(.stallGuard), context.phase == .admitted || context.phase == .joining else { return }
    context.counters.stallsNoticed += 1
    detector.excuse(span, in: &context)
    context.stallMeter.note(stall: span, now: context.now)
    let respite = min(span, context.settings.probeInterval / 2)
    context.timers.postpone(Self.patientTimers, dueBy: context.now, to: context.now + respite)
    context.timers.postpone([.treeForward], dueBy: context.now, to: context.now + max(respite, context.patience))
  }

  /// Timers that wait for answers: when they fire, a request is repeated, given up or started anew. After a stall of
  /// this process they are postponed.
  private static let patientTimers: [TimerKind] = [
    .probeStep, .pendingPing, .redial, .joiner, .check, .stream, .compare,
  ]

  /// Removes the earliest timers if they have no purpose any more, such as the timers of answered pings. Otherwise they
  /// would wake the process for nothing. After a burst, such as of short connections, removes all of these timers.
  package mutating func dropVoidTimers() {
    if context.timers.isCrowded { context.timers.replace(with: context.timers.all.filter { !isVoid($0) }) }
    while let timer = context.timers.first, isVoid(timer) { context.timers.removeFirst() }
  }

  private func isVoid(_ timer: TimerTable<TimerKind>.Timer) -> Bool {
    switch timer.kind {
    case .probeStep: !detector.isProbing(sequence: UInt32(truncatingIfNeeded: timer.key))
    case .pendingPing: !context.pings.contains(sequence: UInt32(truncatingIfNeeded: timer.key))
    case .treeForward: dissemination.tree[UInt32(truncatingIfNeeded: timer.key)] == nil
    case .stream, .redial: context.streams[StreamID(timer.key)] == nil
    case .check: acceptor.candidates[StreamID(timer.key)] == nil
    case .joiner: context.phase != .joining && !context.isDownloading
    case .dialRequest: context.streams[StreamID(timer.key)]?.isReversible != true
    case .cut: detector.unreachableRegions[UInt32(truncatingIfNeeded: timer.key)] == nil
    case .probe, .suspicion, .gossip, .seeds, .heal, .reap, .comeback, .farewell, .sweep, .compare, .metadata,
      .news, .coordination, .standIn, .checkRound, .cohort, .catchUp, .ringChange:
      false
    }
  }
}

/// Distinguishes a stall of this process from the ordinary lateness of its timers.
package enum StallGuard {
  /// Longest ordinary delay of a timer. A longer one means that the process did not run.
  package static let tolerance = Nanoseconds.milliseconds(50)
}
