/// How the rules of election belong to the cluster, whatever members join it.
///
/// The rules in force are the settings of most candidates, as in earlier releases. With a quorum, a member whose
/// settings differ from those of most voters stands back: it sets its flag `notEligible`, and so is no candidate.
///
/// ```
/// a joiner with other settings  ─▶ is admitted with that flag ─▶ learns the rules, which stay as they are
/// a voter restarts with others  ─▶ keeps its vote             ─▶ they apply once most voters have them
/// most voters without a quorum  ─▶ all members forget the voters and the UID
/// ```
extension Coordination {
  /// Whether the cluster has had a coordinator under its quorum. From then on, only its voters can remove the quorum.
  private func isEstablished(in context: borrowing EngineContext) -> Bool {
    votes.knowsTerms && (votes.list != nil || context.cluster.uid != nil)
  }

  /// Whether this member may publish a new record by itself. That would also refute its death, which must wait until
  /// its connection is stable.
  func mayPublish(in context: borrowing EngineContext) -> Bool { mayCoordinate(in: context) && !role.isSuspended }

  // MARK: Admissions

  /// The voters that a joiner is told: none without a quorum, and an empty list before the first ones are chosen.
  func votersForJoiner(in context: borrowing EngineContext) -> VoterSet? {
    context.hasQuorum && context.settings.isCoordinating ? votes.list ?? VoterSet(names: []) : nil
  }

  /// Returns a joiner's record with the flag and the UID that the joiner would otherwise announce a moment later.
  func completed(_ wanted: MemberRecord, in context: borrowing EngineContext) -> MemberRecord {
    guard context.hasQuorum, context.settings.isCoordinating else { return wanted }
    let uid = votes.list != nil && wanted.cluster == nil ? context.cluster.uid : nil
    guard !wanted.predatesRoles else {
      // Earlier releases remove what they would not publish themselves.
      let keepsUID = context.settings.keepsClusterUID && wanted.rules == context.members.me.rules
      return wanted.with(cluster: keepsUID ? uid : nil)
    }
    let takesFlag = wanted.role == .member && standsBack(wanted, in: context)
    return (takesFlag ? wanted.with(flags: wanted.flags.union(.notEligible)) : wanted).with(cluster: uid)
  }

  /// Takes what the admitting member knows of the quorum. `acceptor` is nil if this member has founded the cluster.
  mutating func admitted(
    by acceptor: MemberRecord?, voters: VoterSet?, absentNames: [String], in context: inout EngineContext
  ) {
    guard context.settings.isCoordinating else { return }
    // Earlier releases also pass on the voters of a quorum that was removed.
    if let acceptor, voters != nil, !acceptor.predatesRoles || acceptor.cluster != nil { context.hasQuorum = true }
    guard context.hasQuorum else { return }
    if context.cluster.uid == nil, let uid = context.members.me.cluster { adopt(uid, in: &context) }
    // A cluster that this process has not found yet needs time to find it, before a first election.
    if !votes.knowsTerms { votes.abstain(until: context.now + CoordinatorLease.promise(context.settings.leaseTime)) }
    if let voters { learn(voters, from: .member, names: absentNames, in: &context) }
  }

  // MARK: Following the rules in force

  /// Finds the rules in force, and whether this member is a candidate under them. O(voters), unless the rules change.
  mutating func followRules(in context: inout EngineContext) {
    learnRules(in: &context)
    guard context.phase == .admitted, !context.isDownloading else { return }
    let candidatesHaveQuorum = context.members.table.coordination.hasCandidates ? context.rules.hasQuorum : nil
    if !isEstablished(in: context) {
      context.hasQuorum = candidatesHaveQuorum ?? context.hasQuorum
      if !context.hasQuorum { releaseLease(in: &context) }
    } else if candidatesHaveQuorum == false, haveVotersRemovedQuorum(in: context) {
      forgetQuorum(in: &context)
    }
    let me = context.members.me
    guard context.settings.profile.isEligible, me.role == .member, mayPublish(in: context),
      (context.cluster.isOutnumbered || standsBack(me, in: context)) != me.flags.contains(.notEligible)
    else { return }
    change(flags: me.flags.symmetricDifference(.notEligible), in: &context)
    learnRules(in: &context)
  }

  /// Keeps this member, which has coordination off, from being a candidate beside a member of a quorum.
  mutating func standBackWithoutCoordination(after change: MemberChange, in context: inout EngineContext) {
    let me = context.members.me
    guard CoordinatorCandidate.isEligible(me), context.members.isOccupied(change.index), mayPublish(in: context),
      context.members.record(change.index).hasQuorumSetting == true
    else { return }
    self.change(flags: me.flags.union(.notEligible), in: &context)
  }

  private mutating func learnRules(in context: inout EngineContext) {
    let ruling = context.members.table.coordination.ruling
    guard ruling != context.rules.hash, context.members.table.coordination.hasCandidates else { return }
    guard ruling != context.settings.coordinationRules else { return context.rules = ElectionRules(context.settings) }
    guard let index = context.members.living.first(where: { isCandidate(context.members.record($0), in: context) })
    else { return }
    context.rules = ElectionRules(of: context.members.record(index), else: context.settings.ranking)
    // A former process of this name may have granted the longer lease of these rules.
    if let lease = context.rules.profile?.leaseTime, lease > context.settings.leaseTime, votes.own.epoch == 0 {
      votes.abstain(until: context.now + CoordinatorLease.promise(lease))
    }
  }

  /// Whether a member must be no candidate, although its settings may allow that.
  private func standsBack(_ record: MemberRecord, in context: borrowing EngineContext) -> Bool {
    guard context.hasQuorum else { return false }
    let (list, standsBackNow) = (seats(in: context), record.flags.contains(.notEligible))
    let hasVote = list?.contains(record.nameHash) ?? false
    // A voter that restarts without the setting counts for the quorum's removal. A worker that gets a vote does not.
    guard record.hasQuorumSetting != false else { return !hasVote || standsBackNow || !isEstablished(in: context) }
    guard isEstablished(in: context) else { return false }
    // A side of a network partition without a majority changes nothing.
    guard let list, list.livingCount(in: context) >= list.majority else {
      return standsBackNow || !hasVote && record.rules != context.rules.hash
    }
    let voters = list.livingRecords(in: context).filter { $0.hasQuorumSetting != false }
    let models = voters.filter { voters.count(where: $0.hasSettings(of:)) >= list.majority }
    let (model, ruling) = (models.first { $0.placementSettings != nil } ?? models.first, context.rules.hash)
    func isConformingCandidate(_ other: MemberRecord) -> Bool {
      CoordinatorCandidate.isEligible(other) && model?.hasSettings(of: other) ?? (other.rules == ruling)
    }
    // While the voters stand aside, a server without a vote may be the one with placement.
    if record.lacksPlacement, voters.contains(where: { !$0.lacksPlacement }),
      context.members.living.contains(where: { index in
        let other = context.members.record(index)
        return !other.lacksPlacement && isConformingCandidate(other)
      })
    {
      return true
    }
    guard let model else {
      // While the voters disagree, the rules in force stay.
      let isForeign = !voters.contains(where: record.hasSettings(of:)) && voters.contains(where: isConformingCandidate)
      return !hasVote && (isForeign || record.rules != ruling && context.members.table.coordination.hasCandidates)
    }
    // Other settings are better than no coordinator.
    return !record.hasSettings(of: model)
      && context.members.living.contains { isConformingCandidate(context.members.record($0)) }
  }

  private func haveVotersRemovedQuorum(in context: borrowing EngineContext) -> Bool {
    guard let list = votes.list,
      list.livingRecords(in: context).count(where: { $0.hasQuorumSetting == false }) >= list.majority
    else { return false }
    // Members with the setting stop standing back afterwards. If they were most candidates, they would form a quorum.
    let records = context.members.living.map { context.members.record($0) }
    return records.count { $0.hasQuorumSetting == false && CoordinatorCandidate.isEligible($0) }
      > records.count { $0.hasQuorumSetting == true && $0.role == .member && $0.profile?.isEligible == true }
  }

  private mutating func forgetQuorum(in context: inout EngineContext) {
    releaseLease(in: &context)
    if role.isCoordinator { role.suspend() }
    if context.members.me.reign != nil, mayCoordinate(in: context) { publishTerm(nil, in: &context) }
    votes.forgetQuorum(of: context.cluster.uid, highestEpoch: context.members.highestEpoch)
    context.cluster.uid = nil
    context.hasQuorum = false
    remember(in: &context)
  }

  /// Takes the voters and the UID from the coordinator that this member follows.
  mutating func learnQuorum(from coordinator: MemberRecord, claim: TermClaim, in context: inout EngineContext) {
    guard let seats = claim.seats, claim.epoch > votes.removedQuorum?.epoch ?? 0 else { return }
    context.hasQuorum = true
    learn(seats, from: .majority, in: &context)
    votes.noteTerm(claim.epoch, isVoter: seats.contains(context.members.me.nameHash))
    learnUID(from: coordinator, in: &context)
    votes.noteElection()
  }

  // MARK: Reports

  /// The living members whose policy, quorum or lease differs from the rules in force. Workers have none. O(members).
  func membersWithOtherRules(in context: borrowing EngineContext) -> [String] {
    guard context.settings.isCoordinating, context.members.table.coordination.hasCandidates else { return [] }
    let (ruling, list) = (context.members.table.coordination.ruling, seats(in: context))
    return context.members.living.map { context.members.record($0) }.filter { record in
      guard record.rules != ruling else { return false }
      return CoordinatorCandidate.isEligible(record) || record.hasQuorumSetting == true
        || list?.contains(record.nameHash) == true
    }.map(\.name).sorted()
  }

  /// The quorum in force; this member's setting while it knows of none.
  func quorum(in context: borrowing EngineContext) -> Quorum {
    let isOwn = context.settings.quorum != .none && context.rules.hash == context.settings.coordinationRules
    guard context.hasQuorum, !isOwn else { return context.settings.quorum }
    if context.rules.profile?.namesVoters == true, !votes.names.all.isEmpty { return .voters(Set(votes.names.all)) }
    let sizes = [context.rules.profile?.quorumSize, votes.list?.size].compactMap(\.self)
    return sizes.first { $0 > 0 }.map(Quorum.expectedSize) ?? context.settings.quorum
  }
}
