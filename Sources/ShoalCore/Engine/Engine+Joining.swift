/// The steps by which this process joins or founds a cluster, where they involve several parts of the engine.
extension Engine {
  /// Takes the result of looking up the host name of a seed. If `endpoints` is nil, the look-up has failed, and a later
  /// one may still find the seed.
  package mutating func resolved(
    _ id: DNSLookupID, endpoints: [Endpoint]?, now: Now, into outbox: inout Outbox
  ) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    if seeds.resolved(id, endpoints: endpoints, in: &context) { foundCluster() }
  }

  /// Founds a new cluster, with this process as its first member.
  mutating func foundCluster() {
    // Use an incarnation above all that seeds may have granted to this process in earlier attempts to join. Then no
    // member knows a different record with this incarnation.
    enter(as: context.members.me.with(incarnation: joiner.asked + 1, seniority: 1))
    joiner.end(in: &context)
    coordination.admitted(by: nil, voters: nil, absentNames: [], in: &context)
    watchCondition()
    context.outbox.events.append(.admitted(myself, founded: true))
    seeds.close(except: nil, in: &context)
    seeds.admitted(in: &context)
    endRoundIfOver()
    serveWaitingJoiners()
  }

  mutating func endRoundIfOver() { if seeds.endRound(in: &context) { foundCluster() } }

  /// Enters the cluster after a seed has admitted this process. The received frame holds this process's record as the
  /// seed has admitted it, and the sources of the member list.
  mutating func seedAdmitted(_ id: StreamID, seed: DialledSeed, peer: NodeID, reader: inout ByteReader)
    throws(WireError)
  {
    guard case .alive(let granted)? = try reader.nextUpdate(), granted.id == context.members.me.id,
      granted.incarnation == context.members.me.incarnation, granted.seniority > 0,
      IncarnationJumpLimit.isAcceptable(from: 0, to: granted.seniority), granted.name == context.members.me.name
    else { throw .malformed }
    guard context.phase == .joining else { return context.drop(id) }
    guard !context.cluster.isForeign(granted.cluster) else { throw .malformed }
    let (fields, sources) = (try FrameFields(from: reader), try reader.targets(besides: granted))
    var acceptor = joiner.checker
    // A seed that is too old may send its record only here.
    if case .alive(let record)? = try reader.nextUpdate() { acceptor = record }
    guard let acceptor, acceptor.id == peer else { throw .malformed }
    guard !acceptor.isTooOld else {
      report(.refused(.noCommonVersion), of: seed)
      return stop(.refused(.noCommonVersion))
    }
    // Seeds of earlier releases admit a process whatever its election strategy is.
    guard context.settings.election == nil || acceptor.election != nil else {
      return stop(because: seed, electsBy: nil)
    }
    let own = context.members.me.with(
      incarnation: granted.incarnation, seniority: granted.seniority, endpoint: granted.endpoint,
      supersedes: .some(granted.supersedes),
      flags: context.members.me.flags.union(granted.flags.intersection(.notEligible))
    ).with(cluster: granted.cluster)
    enter(as: granted)
    coordination.admitted(by: acceptor, voters: fields.voters, absentNames: fields.voterNames, in: &context)
    // A seed with an earlier version of Shoal leaves out the fields of this member's record that it does not know, so
    // publish them again.
    if !own.hasWords(of: granted) { context.publish(own.with(incarnation: granted.incarnation + 1)) }
    if let older = granted.supersedes { context.members.noteSuperseded(older) }
    seeds.close(except: id, in: &context)
    joiner.admitted(
      on: id, by: RedirectTarget(id: peer, endpoint: acceptor.endpoint), sources: sources, followsFeed: fields.hasFeed,
      in: &context)
    if fields.hasFeed { dissemination.feed.begin(at: context.now) }
    leaveIfPostponed()
    _ = merge(.alive(acceptor), from: UpdateOrigin(source: .page))
  }

  /// Merges a page of the member list, and asks for the next one or completes the join.
  mutating func takePage(_ reader: inout ByteReader, next: UInt32, on id: StreamID, from peer: NodeID) throws(WireError)
  {
    let followsFeed = joiner.followsFeed
    if followsFeed, !dissemination.feed.isLink(id) { dissemination.feed.link(toSource: id, at: context.now) }
    try makeRoom(forPagesAfter: reader)
    context.outbox.events.reserveCapacity(context.outbox.events.count + reader.remaining / Self.shortRecordBytes)
    try takeUpdates(&reader, on: id, from: UpdateOrigin(source: .page))
    guard context.phase != .stopped else { return }
    dissemination.feed.received(on: id)
    if followsFeed { awaitFeed() }
    guard next == 0 else {
      context.streams.noteProgress(on: id)
      return context.write(.pageRequest(cursor: next), on: id)
    }
    if followsFeed { context.streams[id] = .feeding(peer: peer) }
    joinEnded(keeping: followsFeed ? id : nil)
  }

  /// The length of a short record in a page or a feed, to estimate the number of records in a frame.
  static let shortRecordBytes = 56

  /// Makes room for the whole member list, if this page tells its length. Growing step by step would rebuild the
  /// look-ups twenty times.
  private mutating func makeRoom(forPagesAfter page: ByteReader) throws(WireError) {
    var reader = page
    guard let field = try reader.nextField(), field.tag == FieldTag.memberCount else { return }
    var content = ByteReader(field.bytes)
    context.members.reserve(min(Int(clamping: try content.readVarint()), context.settings.memberLimit))
  }

  /// Handles a download that has ended without the whole member list. A joiner that went on alone would elect itself,
  /// so it looks for its seed nodes instead, for as long as a process without admission would.
  mutating func downloadFailed() {
    joiner.noteFailedDownload()
    if let farewell { joiner.sayGoodbye(for: farewell, in: &context) }
    guard !seeds.found.isEmpty else { return giveUpList() }
    // If the list has died with its first holders, the joiners put it together from their own records.
    for source in joiner.awaitList(in: &context) where farewell == nil {
      context.dialRepair(source.endpoint, peer: source.id)
    }
    if let patience = context.settings.foundsAloneAfter { joiner.giveUp(after: patience, in: &context) }
    serveWaitingJoiners()
    seeds.watch.hurry(for: SeedRedialTracker.departureTime, now: context.now)
    _ = seeds.search(in: &context)
  }

  /// Goes on without the member list, because this process wants to leave, or may found a cluster alone.
  mutating func giveUpList() {
    guard context.isDownloading else { return }
    guard let farewell else { return joinEnded() }
    joiner.end(in: &context)
    leave(for: farewell)
  }

  /// Completes this process's join when it has the member list, or no longer waits for it.
  mutating func joinEnded(keeping link: StreamID? = nil) {
    joiner.end(keeping: link, in: &context)
    joiner.noteJoined(amongMany: dissemination.feed.startedAt != nil, in: context)
    if context.now < joiner.unsettledUntil { detector.noteUnsettledJoin(in: context) }
    watchCondition()
    context.outbox.events.append(.admitted(myself, founded: false))
    seeds.admitted(in: &context)
    endRoundIfOver()
    antiEntropy.compareSoon(in: &context)
    serveWaitingJoiners()
    leaveIfPostponed()
  }

  /// Handles a seed's refusal to admit this process. A final refusal, such as for a wrong version, stops this process.
  /// After any other refusal, this process asks the next seed.
  mutating func seedRefused(_ id: StreamID, seed: DialledSeed, peer: NodeID, refusal: Refusal, fields: FrameFields) {
    if refusal == .invalidRecord, let name = fields.election {
      return stop(because: seed, electsBy: name.isEmpty ? nil : name)
    }
    if let theirs = fields.cluster, let ours = context.cluster.uid, context.reportIfForeign(theirs, at: seed.endpoint) {
      report(.otherCluster(theirs: theirs, ours: ours, isClient: false), of: seed)
      seeds.isForeign(seed.endpoint, of: theirs)
      context.drop(id)
      return askNextSeed()
    }
    if refusal != .notAdmitted { seeds.noteRefusal() }
    if refusal == .nameTaken, fields.holderOrigin == context.members.me.origin {
      context.outbox.warnings.append(.copiedState)
    }
    let cause: JoinFailure.Cause =
      if refusal == .unreachable, let endpoint = fields.endpoint { .notReached(endpoint) } else { .refused(refusal) }
    report(cause, of: seed)
    guard !refusal.isFinal else { return stop(.refused(refusal)) }
    seeds.refused(id, seed: seed, peer: peer, refusal: refusal, fields: fields, in: &context)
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

  mutating func askNextSeed() {
    guard !isLeavingEarly else { return leaveIfPostponed() }
    if seeds.askNext(in: &context) { foundCluster() } else { askChosenSeed() }
  }

  mutating func askChosenSeed() {
    if let id = context.streams.asked { joiner.ask(on: id, usesGuessedAddress: seeds.usesGuessedAddress, in: &context) }
  }
}
