/// The steps of joining a cluster that involve several parts of the engine: this process enters a cluster, or admits
/// others.
extension Engine {
  // MARK: This process joins or founds a cluster

  /// Takes the result of looking up the host name of a seed. If `endpoints` is nil, the look-up has failed, and a later
  /// one may still find the seed.
  package mutating func resolved(_ id: ResolveID, endpoints: [Endpoint]?, now: Now, into outbox: inout Outbox) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    if seeds.resolved(id, endpoints: endpoints, in: &context) { foundCluster() }
  }

  /// Founds a new cluster, with this process as its first member.
  mutating func foundCluster() {
    // Use an incarnation above all that seeds may have granted to this process in earlier attempts to join. Then no
    // member knows a different record with this incarnation.
    enter(as: context.members.me.with(incarnation: seeds.asked + 1, seniority: 1))
    coordination.admitted(with: nil, in: &context)
    context.outbox.events.append(.admitted(myself, founded: true))
    seeds.close(except: nil, in: &context)
    seeds.admitted(in: &context)
    endRoundIfOver()
  }

  mutating func endRoundIfOver() { if seeds.endRound(in: &context) { foundCluster() } }

  /// Enters the cluster after a seed has admitted this process. The received frame holds this process's record as the
  /// seed has admitted it, and the seed's own record.
  mutating func seedAdmitted(_ id: StreamID, seed: DialledSeed, peer: NodeID, reader: inout ByteReader)
    throws(WireError)
  {
    guard case .alive(let granted)? = try reader.nextUpdate(), granted.id == context.members.me.id,
      granted.incarnation == context.members.me.incarnation, granted.seniority > 0,
      Jump.isAcceptable(from: 0, to: granted.seniority), granted.name == context.members.me.name
    else { throw .malformed }
    guard context.phase == .joining else { return context.drop(id) }
    guard !context.cluster.isForeign(granted.cluster) else { throw .malformed }
    let voters = try FrameFields(from: reader).voters
    if context.settings.election != nil {
      // Seeds of earlier releases admit a process whatever its election strategy is.
      var rest = reader
      while let update = try rest.nextUpdate() {
        if case .alive(let record) = update, record.id == peer, record.election == nil {
          return stop(because: seed, electsBy: nil)
        }
      }
    }
    let own = context.members.me.with(
      incarnation: granted.incarnation, seniority: granted.seniority, endpoint: granted.endpoint,
      supersedes: .some(granted.supersedes)
    ).with(cluster: granted.cluster)
    enter(as: granted)
    coordination.admitted(with: voters, in: &context)
    // A seed with an earlier version of Shoal leaves out the fields of this member's record that it does not know, so
    // publish them again.
    if !own.hasWords(of: granted) { context.publish(own.with(incarnation: granted.incarnation + 1)) }
    if let older = granted.supersedes { context.members.noteSuperseded(older) }
    seeds.close(except: id, in: &context)
    context.streams[id] = .pulling(peer: peer)
    context.pullingTable = id
    while let update = try reader.nextReceivedUpdate() {
      _ = try merge(update, from: NewsOrigin(source: .page))
    }
    if context.uses(.batchedAnnouncements) {
      context.timers.set(.pull, key: id.raw, at: context.now + AdmissionDesk.pullDelay)
    } else {
      pullTable(id)
    }
  }

  /// Starts to download the member list from the member that has admitted this process.
  mutating func pullTable(_ id: StreamID) {
    if case .pulling = context.streams[id] { context.write(.pageRequest(cursor: 0), on: id) }
  }

  /// Makes room for the whole member list, if this page tells its length. Growing step by step would rebuild the
  /// look-ups twenty times.
  mutating func makeRoom(forPagesAfter page: ByteReader) throws(WireError) {
    var reader = page
    guard let field = try reader.nextField(), field.tag == FieldTag.memberCount else { return }
    var content = ByteReader(field.bytes)
    context.members.reserve(min(Int(clamping: try content.readVarint()), context.settings.memberLimit))
  }

  /// Completes this process's join when all pages of the member list have arrived, or the stream has ended. If the
  /// stream has ended early, a comparison of member lists brings the missing members.
  mutating func joinEnded(_ id: StreamID) {
    context.pullingTable = nil
    context.outbox.events.append(.admitted(myself, founded: false))
    seeds.admitted(in: &context)
    endRoundIfOver()
    antiEntropy.compareSoon(in: &context)
    leaveIfPostponed()
  }

  /// Handles a seed's refusal to admit this process. A final refusal, such as for a wrong version, stops this process.
  /// After any other refusal, this process asks the next seed.
  mutating func seedRefused(_ id: StreamID, seed: DialledSeed, peer: NodeID, refusal: Refusal, fields: FrameFields) {
    if refusal == .invalidRecord, let name = fields.election {
      return stop(because: seed, electsBy: name.isEmpty ? nil : name)
    }
    if let theirs = fields.cluster, let ours = context.cluster.uid, context.reportsForeign(theirs, at: seed.endpoint) {
      report(.otherCluster(theirs: theirs, ours: ours, isClient: false), of: seed)
      seeds.isForeign(seed.endpoint)
      context.drop(id)
      return askNextSeed()
    }
    if refusal != .notAdmitted { seeds.noteRefusal() }
    if refusal == .nameTaken, fields.holderOrigin == context.members.me.origin {
      context.outbox.notices.append(.copiedState)
    }
    let cause: JoinFailure.Cause =
      if refusal == .unreachable, let endpoint = fields.endpoint { .notReached(endpoint) } else { .refused(refusal) }
    report(cause, of: seed)
    guard !refusal.isFinal else { return stop(.refused(refusal)) }
    seeds.refused(id, seed: seed, peer: peer, refusal: refusal, at: fields.endpoint, in: &context)
    askNextSeed()
  }

  private mutating func report(_ cause: JoinFailure.Cause, of seed: DialledSeed) {
    guard seeds.isWorthReporting(cause, at: seed.endpoint) else { return }
    context.outbox.events.append(.joinFailed(JoinFailure(seed: seed.address, cause: cause)))
  }

  /// Stops this process, because a seed has another election strategy; nil stands for the built-in rule.
  mutating func stop(because seed: DialledSeed, electsBy election: String?) {
    let cause = JoinFailure.Cause.otherElection(theirs: election, ours: context.settings.election)
    context.outbox.events.append(.joinFailed(JoinFailure(seed: seed.address, cause: cause)))
    stop(.refused(.invalidRecord))
  }

  /// Asks the next seed after a connection has failed before admission.
  mutating func seedFailed(_ seed: DialledSeed, failure: StreamFailure) {
    if context.phase == .joining {
      report(.stream(failure), of: seed)
      seeds.failed(seed, failure, in: &context)
    }
    askNextSeed()
  }

  /// Gives up on a member that does not answer, and tries the next one. A seed had redirected this process to that
  /// member.
  mutating func targetSilent(_ id: StreamID) {
    guard case .dialing(let seed) = context.streams[id] else { return }
    context.drop(id)
    seedFailed(seed, failure: .timedOut)
  }

  mutating func askNextSeed() {
    guard !isLeavingEarly else { return leaveIfPostponed() }
    if seeds.askNext(in: &context) { foundCluster() }
  }

  // MARK: Other processes join through this member

  /// Reads the request of a process that wants to join. Refuses it when it is invalid, else queues the process for the
  /// next batch.
  mutating func admit(
    _ id: StreamID, peer: NodeID, versions: WireVersionRange, reader: inout ByteReader
  ) throws(WireError) {
    guard let newcomer = try desk.newcomer(id, peer: peer, versions: versions, reader: &reader, in: &context) else {
      return
    }
    if context.phase == .joining {
      // This process is searching for a cluster itself. The process that asks it may be one of its seeds, and searching
      // too. Then only one of the two may found a cluster.
      for endpoint in [newcomer.record.endpoint, newcomer.ownEndpoint] {
        seeds.asksUs(endpoint, defers: context.members.me.id < peer)
      }
      if seeds.resolving.isEmpty, seeds.leaveFoundingToUs { foundCluster() }
    }
    guard context.phase == .admitted else {
      return context.refuse(id, .notAdmitted) { [endpoint = context.members.me.endpoint] in $0.writeField(endpoint) }
    }
    if let path = context.streams.path(of: id) { reached(at: path.local) }
    desk.add(newcomer, on: id, detector, &dissemination, in: &context)
  }

  /// Admits the newcomers that have answered at their addresses.
  mutating func admitChecked() {
    guard context.phase == .admitted else { return }
    for id in context.streams.checkedNewcomers {
      if let grant = desk.decide(on: id, in: &context) { admit(grant, on: id) }
    }
    dissemination.announce(in: &context)
  }

  /// Admits a newcomer that wants the name of another member, because that member has not answered a ping.
  mutating func nameHolderSilent(_ id: StreamID) {
    guard let grant = desk.nameHolderSilent(id, in: &context) else { return }
    admit(grant, on: id)
    dissemination.announce(in: &context)
  }

  private mutating func admit(_ grant: AdmissionDesk.Grant, on id: StreamID) {
    guard !context.refusesForeign(grant.newcomer.cluster, at: grant.newcomer.endpoint, on: id) else { return }
    buryAtAddress(of: grant.newcomer)
    // A UID in the first record saves the newcomer a second announcement. Earlier releases would remove it again.
    let takesUID =
      context.settings.keepsClusterUID && coordination.vote.seats != nil && grant.newcomer.cluster == nil
      && grant.newcomer.rules == context.members.me.rules && !grant.newcomer.predatesClusterUID
    let granted = grant.newcomer.with(
      seniority: context.members.table.highestSeniority + 1, supersedes: .some(grant.supersedes)
    ).with(cluster: takesUID ? context.cluster.uid : nil)
    _ = merge(.alive(granted), from: NewsOrigin(source: .admission, teller: granted.id))
    guard let index = context.members.find(granted.id), context.members.incarnation(index) == granted.incarnation,
      context.members.status(index).isLiving
    else {
      // This member knows the newcomer under a newer incarnation, or as a member that has left for good. The newcomer
      // may ask again, with a higher incarnation.
      return context.refuse(id, .busy)
    }
    coordination.chooseFirstVotersAsFounder(in: &context)
    desk.tell(granted, grant.version, voters: coordination.vote.seats, on: id, in: &context)
  }

  /// Declares the former member at a newcomer's address dead. No two members share an address, and the newcomer has
  /// answered there.
  private mutating func buryAtAddress(of newcomer: Record) {
    guard let former = context.otherMember(atAddressOf: newcomer) else { return }
    context.outbox.notices.append(.addressTaken(context.members.member(former), by: newcomer.name))
    context.die(
      former, incarnation: context.members.incarnation(former),
      evidence: Evidence(accuser: context.members.me.id, paths: [.direct, .refused]), isDecidedHere: false, from: .here)
    followChanges()
  }
}
