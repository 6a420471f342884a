/// Handles what arrives on streams (TCP connections), by the purpose of each stream.
extension Engine {
  /// Takes over a connection that is ready for use in both directions. `peer` is authenticated.
  ///
  /// - Parameter path: the two ends of an inbound stream, where they are known.
  package mutating func streamOpened(
    _ id: StreamID, peer: NodeID, inbound: Bool, path: StreamEndpoints? = nil, now: Now,
    into outbox: inout Outbox
  ) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    guard context.phase != .stopped, context.phase != .idle else {
      context.outbox.streamActions.append(.close(id))
      return
    }
    context.counters.streamsOpened += 1
    if doubtsStreams, isLivingPeer(peer) { noteWorkingStream() }
    if inbound {
      guard context.streams.count < context.settings.streamLimit, peer != context.members.me.id else {
        if peer != context.members.me.id { context.counters.rejectedOverLimit += 1 }
        context.outbox.streamActions.append(.close(id))
        return
      }
      context.streams[id] = .accepted(peer: peer)
      context.timers.set(.stream, key: id.raw, at: context.deadline(after: context.settings.joinTimeout))
      if let path { context.streams.note(path, of: id) }
      return
    }
    if channelRelay.opened(id, in: &context) { return }
    reverseRoutes.remove(peer)
    dialled(id, peer: peer)
  }

  /// Begins the exchange for which a stream was made. The connection was made by this member, or by the peer at this
  /// member's request.
  mutating func dialled(_ id: StreamID, peer: NodeID) {
    switch context.streams[id] {
    case .dialing(let seed):
      if seeds.opened(id, seed: seed, peer: peer, in: &context) { foundCluster() } else { askChosenSeed() }
    case .dialingSource: joiner.request(on: id, from: peer, in: &context)
    case .dialingFeed: dissemination.feed.subscribe(on: id, peer: peer, in: &context)
    case .dialingRepair(let expected):
      // The process at a seed's address may turn out to be a known living member. Then the two member lists need no
      // comparison, unless this member has no list yet.
      let isFound = expected == .unknown && context.members.isLiving(peer) && !joiner.isWaitingForList
      guard expected == .unknown || expected == peer, peer != context.members.me.id, !isFound else {
        seeds.dialEnded(id, hasAnswered: true)
        context.drop(id)
        antiEntropy.repairEnded(id, in: &context)
        return
      }
      // The source of a waiting joiner may have joined another cluster meanwhile, as a seed node may.
      antiEntropy.beginRepair(id, peer: peer, isWithSeed: expected == .unknown || joiner.isWaitingForList, in: &context)
    case .probing: detector.probeStreamOpened(id, in: &context)
    case .dialingMetadata(let owner, let source):
      metadata.requestMetadata(of: owner, from: source, on: id, in: &context)
    case .dialingChannel: channelOpened(id, peer: peer)
    case .dialingTunnel:
      context.useTunnel(id, to: peer)
      acceptor.dialled(peer, isPortOpen: true, isReady: true, in: &context)
    case .answeringRequest(let request, _): requestAnswered(id, request, peer: peer)
    case .standby, .asking, .pulling, .comparing, .repairing, .accepted, .applying, .awaitingList, .feeding,
      .serving, .pullingMetadata, .servingMetadata, .awaitingMetadata, .client, .tunnel, .overtaken, nil:
      context.drop(id)
    }
  }

  package mutating func streamReceived(
    _ id: StreamID, frame: RawSpan, now: Now, into outbox: inout Outbox
  ) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    guard !channelRelay.received(frame, on: id, in: &context), let role = context.streams[id] else { return }
    do throws(WireError) {
      var reader = ByteReader(frame)
      let header = try FrameHeader(from: &reader)
      if case .channel = header, case .accepted(let peer) = role {
        channelAccepted(id, peer: peer, hello: frame)
        return
      }
      if case .relayed(let origin) = header, case .accepted(let helper) = role, isLivingPeer(helper),
        context.proofs?.isRequired != true
      {
        channelAccepted(id, peer: origin, hello: frame.extracting(last: reader.remaining), via: helper)
        return
      }
      if case .channel = header, case .client(let peer) = role {
        clientEntered(id, peer: peer, hello: frame)
        return
      }
      if case .datagram = header, role.takesDatagrams {
        // A process whose admission was lost is probed by many members, but answers only the member that checks it.
        guard context.phase != .joining || joiner.checker?.id == role.peer else { return }
        context.noteTunnelled(on: id, from: role.peer)
        receive(frame.extracting(1...), from: role.peer, by: .stream)
        return
      }
      try handle(header, role: role, on: id, reader: &reader)
    } catch {
      context.counters.rejectedMalformedFrame += 1
      // The fields before the malformed one may have changed the purpose of the stream, so look it up again.
      let role = context.streams[id] ?? role
      context.drop(id)
      ended(id, role: role, failure: .reset)
    }
  }

  /// Reports that the remote kernel has accepted a dialled connection. Whether a process answers there is not known
  /// yet.
  package mutating func streamConnected(_ id: StreamID, now: Now, into outbox: inout Outbox) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    switch context.streams[id] {
    case .dialingTunnel(let peer): acceptor.dialled(peer, isPortOpen: true, in: &context)
    case .probing: detector.streamConnected(id)
    case .dialing(let seed): seeds.connected(id, seed: seed, in: &context)
    case .dialingSource: joiner.connected(id)
    case .overtaken(let peer):
      reverseRoutes.remove(peer)
      context.drop(id)
    default: break
    }
  }

  /// Whether a connection is being made in order to probe a member.
  package func isProbing(on id: StreamID) -> Bool { if case .probing = context.streams[id] { true } else { false } }

  /// Handles the end of a stream, or a failed attempt to connect.
  package mutating func streamClosed(
    _ id: StreamID, failure: StreamFailure, now: Now, into outbox: inout Outbox
  ) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    guard !channelRelay.closed(id, in: &context), let role = context.streams[id] else { return }
    // This member could not connect to the other one. Ask that one to connect to this member instead.
    if role.isReversible, failure.mayBeFirewall, requestDial(for: id) {
      context.timers.set(.stream, key: id.raw, at: context.now + Self.dialRequestPatience)
      return
    }
    context.streams[id] = nil
    if failure != .closedByPeer { context.counters.streamsFailed += 1 }
    ended(id, role: role, failure: failure)
  }

  /// Ends a stream that has exceeded its time limit. A TCP connection that carries datagrams stays while it is used,
  /// and so does the transfer of a long member list while it advances.
  mutating func streamExpired(_ id: StreamID) {
    guard let role = context.streams[id] else { return }
    if case .tunnel(let peer) = role { return context.tunnelDue(id, peer: peer) }
    if case .feeding = role { return dissemination.feed.linkDue(id, in: &context) }
    // A joiner that wants to leave waits only briefly for its admission.
    if !isLeavingEarly, let end = joiner.deadline(of: id, timeout: context.settings.joinTimeout), context.now < end {
      return context.timers.set(.stream, key: id.raw, at: end)
    }
    if context.streams.extend(id) {
      return context.timers.set(.stream, key: id.raw, at: context.now + context.settings.joinTimeout)
    }
    context.counters.streamsFailed += 1
    context.drop(id)
    ended(id, role: role, failure: .timedOut)
  }

  private mutating func handle(
    _ header: FrameHeader, role: StreamRole, on id: StreamID, reader: inout ByteReader
  ) throws(WireError) {
    switch (header, role) {
    case (.hello(let versions), .accepted(let peer)):
      try admit(id, peer: peer, versions: versions, reader: &reader)
    case (.check, .asking(_, let peer)): try joiner.checkAnnounced(by: peer, reader: &reader, in: &context)
    case (.reversed(let request), .accepted(let peer)):
      reversed(request, on: id, by: peer)
    case (.relay(let target), .accepted(let peer)): channelRelay.serve(id, of: peer, to: target, in: &context)
    case (.admitted, .asking(let seed, let peer)): try seedAdmitted(id, seed: seed, peer: peer, reader: &reader)
    case (.refused(let refusal), .asking(let seed, let peer)):
      seedRefused(id, seed: seed, peer: peer, refusal: refusal, fields: try FrameFields(from: reader))
    case (.refused(let refusal), .repairing):
      let cluster = try FrameFields(from: reader).cluster
      let endpoint = seeds.dialEnded(id, hasAnswered: true)
      if context.reportIfForeign(cluster, at: endpoint) {
        if let endpoint { seeds.watch.note(cluster, at: endpoint) }
      } else if refusal == .nameTaken {
        context.report(ForeignClusterContact(endpoint: endpoint, cluster: nil, time: context.now))
      }
      if joiner.isWaitingForList, let endpoint, let cluster, let ours = context.cluster.uid, cluster != ours {
        let cause = JoinFailure.Cause.otherCluster(theirs: cluster, ours: ours, isClient: false)
        context.outbox.events.append(.joinFailed(JoinFailure(seed: endpoint.description, cause: cause)))
      }
      context.drop(id)
      antiEntropy.repairEnded(id, in: &context)
    case (.subscribe(let wanted), .accepted(let peer)), (.subscribe(let wanted), .serving(let peer)):
      try subscribed(wanted, on: id, peer: peer, reader: &reader)
    case (.feed, .feeding(let peer)), (.feed, .pulling(let peer)), (.feed, .serving(let peer)):
      try takeFeed(&reader, on: id, from: peer)
    case (.pageRequest(let cursor), .serving): servePage(from: cursor, on: id)
    case (.pageRequest, .repairing) where joiner.isWaitingForList && farewell != nil:
      // This process is about to leave. Its record could spread to members that its goodbye does not reach.
      context.write(.page(next: 0), on: id)
    case (.pageRequest(let cursor), .repairing(_, _, _, _, let groups)):
      antiEntropy.writePage(from: cursor, on: id, of: groups, in: &context)
    case (.page(let next), .pulling(let peer)): try takePage(&reader, next: next, on: id, from: peer)
    case (.repair, .accepted(let peer)):
      let fields = try FrameFields(from: reader)
      guard !context.refuseIfForeign(fields.cluster, at: fields.endpoint, on: id) else { return }
      if case .alive(let caller)? = try reader.nextUpdate(), caller.id == peer, refuseIfTwin(caller, on: id) { return }
      antiEntropy.serveRepair(id, peer: peer, in: &context)
    case (.digest(let digest), .accepted(let peer)):
      let fine = reader.isAtEnd ? nil : try BucketDigest(from: &reader)
      antiEntropy.serveRepair(id, peer: peer, digest: digest, fine: fine, in: &context)
    case (.buckets(let set), .comparing(let peer)):
      let groups = reader.isAtEnd ? DigestGroupBitmap(set) : try DigestGroupBitmap(from: &reader)
      antiEntropy.repairGroups(groups, on: id, peer: peer, in: &context)
    case (.page(let next), .repairing):
      try takeUpdates(&reader, on: id, from: UpdateOrigin(source: .repair, teller: role.peer))
      if next != 0 {
        context.streams.noteProgress(on: id)
        context.write(.pageRequest(cursor: next), on: id)
      } else {
        antiEntropy.repairPulled(id, in: &context)
        if joiner.isWaitingForList { joinEnded() }
      }
    case (.updates, .pulling), (.updates, .repairing), (.updates, .serving), (.updates, .feeding):
      try takeUpdates(&reader, on: id, from: UpdateOrigin(source: .repair, teller: role.peer))
    case (.updates, .awaitingList): context.drop(id)
    case (.metadataRequest(let request), .accepted), (.metadataRequest(let request), .servingMetadata):
      metadata.serveMetadata(request, to: role.peer, on: id, in: &context)
    case (.metadataChunk(let head), .pullingMetadata(let owner, let peer)):
      try metadata.takeChunk(head, of: owner, from: peer, on: id, reader: &reader, in: &context)
    case (.metadataAbsent, .pullingMetadata(let owner, _)):
      context.drop(id)
      metadata.pullFailed(owner, on: id, in: &context)
    case (.client(let versions), .accepted(let peer)):
      admitClient(id, peer: peer, versions: versions, cluster: try FrameFields(from: reader).cluster)
    case (.done, .repairing): antiEntropy.repairServed(id, in: &context)
    default: throw .malformed
    }
  }

  /// Applies the updates of a received frame. If the peer reports members as alive that this member knows as dead or
  /// left, tells the peer so.
  mutating func takeUpdates(
    _ reader: inout ByteReader, on id: StreamID, from origin: UpdateOrigin
  ) throws(WireError) {
    var contradicted: [SlotIndex] = []
    var evicted: [MembershipUpdate.Claim] = []
    while let update = try reader.nextReceivedUpdate() {
      let isContradicted = try merge(update, from: origin)
      guard context.phase != .stopped else { return }
      guard isContradicted else { continue }
      if let index = context.members.find(update.claim.id) {
        contradicted.append(index)
      } else {
        evicted.append(update.claim)
      }
    }
    guard !contradicted.isEmpty || !evicted.isEmpty else { return }
    let start = context.outbox.bytes.count
    FrameHeader.updates.write(to: &context.outbox.bytes)
    for index in contradicted where context.outbox.bytes.count - start < Members.pageBytes {
      context.outbox.bytes.writeField(FieldTag.update) { context.members.writeUpdate(about: index, to: &$0) }
    }
    for claim in evicted where context.outbox.bytes.count - start < Members.pageBytes {
      context.outbox.bytes.writeField(FieldTag.update) { Self.writeEviction(of: claim.id, claim.incarnation, to: &$0) }
    }
    context.outbox.streamActions.append(.write(id, start..<context.outbox.bytes.count))
  }

  private mutating func ended(
    _ id: StreamID, role: StreamRole, failure: StreamFailure
  ) {
    guard context.phase != .stopped else { return }
    switch role {
    case .dialing(let seed), .standby(let seed, _): seedFailed(seed, failure: failure)
    case .asking(let seed, _):
      seeds.noteUndecidedSeed()
      seedFailed(seed, failure: failure)
    case .pulling, .dialingSource: if joiner.failed(id, in: &context) { downloadFailed() }
    case .applying: acceptor.remove(id)
    case .dialingRepair, .comparing, .repairing:
      seeds.dialEnded(id, hasAnswered: false)
      antiEntropy.repairEnded(id, in: &context)
    case .probing:
      if failure == .wrongPeer, let target = detector.target(probedOn: id) {
        seeds.isReplaced(target, inMassJoin: dissemination.feed.hasJoined, in: &context)
      }
      detector.probeStreamClosed(id, failure: failure, in: &context)
    case .dialingMetadata(let owner, _), .pullingMetadata(let owner, _):
      metadata.pullFailed(owner, on: id, in: &context)
    case .dialingChannel(let peer): channelFailed(to: peer, failure)
    case .tunnel: context.tunnels.remove(id)
    case .overtaken(let peer):
      if failure.mayBeFirewall, reverseRoutes[peer] != nil, let index = context.members.find(peer) {
        context.outbox.warnings.append(.connectionsBlocked(context.members.member(index)))
      }
    // If the connection timed out, the newcomer's port may still be open, because a busy process accepts connections
    // but answers late.
    case .dialingTunnel(let peer): if failure != .timedOut { acceptor.dialled(peer, isPortOpen: false, in: &context) }
    case .answeringRequest(_, let peer): detector.streams.noteTrouble(with: peer, at: context.now)
    case .feeding(let peer): feedEnded(with: peer)
    case .accepted, .awaitingList, .dialingFeed, .serving, .servingMetadata, .awaitingMetadata, .client: break
    }
  }
}
