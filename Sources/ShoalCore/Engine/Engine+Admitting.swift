/// The steps by which this member admits others, where they involve several parts of the engine.
extension Engine {
  /// Reads the request of a process that wants to join, and begins to check its address. Refuses an invalid request.
  mutating func admit(
    _ id: StreamID, peer: NodeID, versions: WireVersionRange, reader: inout ByteReader
  ) throws(WireError) {
    guard let candidate = try JoinCandidate.read(on: id, peer: peer, versions: versions, reader: &reader, in: &context)
    else { return }
    if context.phase == .joining {
      // This process is searching for a cluster itself. The process that asks it may be one of its seeds, and searching
      // too. Then only one of the two may found a cluster.
      for endpoint in [candidate.record.endpoint, candidate.ownEndpoint] {
        seeds.asksUs(endpoint, defers: context.members.me.id < peer || candidate.joinsOnly)
      }
      if seeds.mustFound(in: context) { foundCluster() }
    }
    guard context.phase == .admitted else {
      return context.refuse(id, .notAdmitted) {
        [endpoint = context.members.me.endpoint, joinsOnly = context.joinsOnly] in
        $0.writeField(endpoint)
        $0.writeField(joinsOnly: joinsOnly)
      }
    }
    if let path = context.streams.path(of: id) { reached(at: path.local) }
    acceptor.add(candidate, in: &context)
  }

  /// Admits the candidates that have answered at their addresses, and announces them together.
  mutating func admitCohort() {
    guard context.phase == .admitted, !acceptor.prolongGathering(in: &context) else { return }
    let isFed = openFeed(for: acceptor.waiting)
    let room = isFed ? .max : dissemination.announcementRoom(in: &context)
    for candidate in acceptor.takeCohort(isFed: isFed, byteLimit: room, in: &context) where context.phase == .admitted {
      if let grant = acceptor.decide(on: candidate, in: &context) { admit(grant, isFed: isFed) }
      if !context.uses(.batchedAnnouncements) { dissemination.announce(in: &context) }
    }
    dissemination.announce(in: &context)
    if isFed { awaitFeed() }
  }

  /// Returns whether a cohort is announced by a feed. Opens a feed if the demand makes this a mass join.
  private mutating func openFeed(for cohort: [JoinCandidate]) -> Bool {
    guard let first = cohort.first else { return false }
    let demand = acceptor.candidates.count
    let isMass = demand >= RecentJoiners.burst
    let recent = context.areNewcomersArriving ? context.members.newcomers.inRow : 0
    return dissemination.openFeedIfWorthIt(
      forBytes: isMass ? (demand + recent) * first.record.updateBytes : 0,
      isCheap: isMass && demand + recent >= context.members.livingCount / 2, in: &context)
  }

  /// Admits a candidate that wants the name of another member, because that member has not answered a ping.
  mutating func nameHolderSilent(_ id: StreamID) {
    guard let grant = acceptor.nameHolderSilent(id, in: &context) else { return }
    admit(grant, isFed: openFeed(for: [grant.candidate]))
    dissemination.announce(in: &context)
  }

  private mutating func admit(_ grant: JoinAcceptor.Grant, isFed: Bool) {
    let (id, wanted) = (grant.candidate.stream, grant.candidate.record)
    guard !context.refuseIfForeign(wanted.cluster, at: wanted.endpoint, on: id) else { return }
    for former in grant.candidate.predecessors { bury(former, replacedBy: wanted) }
    let granted = coordination.completed(
      wanted.with(seniority: context.members.table.highestSeniority + 1, supersedes: .some(grant.supersedes)),
      in: context
    ).shortened()
    _ = merge(.alive(granted), from: UpdateOrigin(source: isFed ? .feed : .admission, teller: granted.id))
    guard let index = context.members.find(granted.id), context.members.incarnation(index) == granted.incarnation,
      context.members.status(index).isLiving
    else {
      // This member knows the newcomer under a newer incarnation, or as a member that has left for good. The newcomer
      // may ask again, with a higher incarnation.
      return context.refuse(id, .busy)
    }
    detector.heard(granted.id, in: &context)
    coordination.chooseFirstVotersAsFounder(in: &context)
    acceptor.tell(
      grant.candidate, granted: granted, voters: coordination.votersForJoiner(in: context),
      absentNames: coordination.votes.names.absent(in: context),
      feed: isFed ? dissemination.feed.startedAt : nil, in: &context)
  }

  /// Declares the former member at a newcomer's address dead. A member of the newcomer's name is superseded instead.
  private mutating func bury(_ id: NodeID, replacedBy newcomer: MemberRecord) {
    guard let former = context.members.find(id), context.members.status(former).isLiving,
      context.members.endpoint(former) == newcomer.endpoint, !context.members.record(former).hasName(of: newcomer)
    else { return }
    context.outbox.warnings.append(.addressTaken(context.members.member(former), by: newcomer.name))
    detector.declareDead(former, because: .addressTaken, in: &context)
    followChanges()
  }
}
