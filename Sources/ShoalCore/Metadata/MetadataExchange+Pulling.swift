/// Pulls other members' metadata: chooses a member to ask and a time, and checks the answer.
///
/// ```
/// new version ─▶ its turn, and memory is free ─▶ connect ─▶ request ─▶ chunks ─▶ the hash is right ─▶ metadataChanged
/// ```
/// After a failure, the pull is tried again later. If the hash is wrong, the owner of the metadata is asked next.
extension MetadataExchange {
  /// Plans a pull of metadata, or changes its time.
  mutating func want(_ pull: MetadataPull, in context: inout EngineContext) {
    pulls[pull.owner] = pull
    if let index = context.members.find(pull.owner) { armMetadata(index, at: pull.due, in: &context) }
  }

  /// Sets the timer for a member's metadata: to start a pull, or to publish this member's own.
  mutating func armMetadata(_ index: SlotIndex, at instant: Instant, in context: inout EngineContext) {
    context.timers.set(.metadata, key: UInt64(index.position), at: instant)
  }

  mutating func metadataDue(_ index: SlotIndex, in context: inout EngineContext) {
    guard context.members.isOccupied(index) else { return }
    if index == context.members.myIndex { publishMetadata(in: &context) }
    guard let pull = pulls[context.members.id(index)], pull.stream == nil, pull.due <= context.now else { return }
    pulls.enqueue(pull.owner)
    startPulls(in: &context)
  }

  /// Starts the pulls of metadata that are due, up to the limit of concurrent ones.
  mutating func startPulls(in context: inout EngineContext) {
    guard context.phase == .admitted else { return }
    while pulls.activeCount < MetadataLimits.pulls, let pull = pulls.popReady() {
      start(pull, in: &context)
    }
  }

  private mutating func start(_ pull: MetadataPull, in context: inout EngineContext) {
    var pull = pull
    guard makeRoom(for: pull, in: &context) else {
      context.counters.metadataOverLimit += 1
      pull.due = context.now + MetadataPull.roomWait
      want(pull, in: &context)
      return
    }
    guard let source = source(of: pull, in: &context), let endpoint = context.members.endpoint(source),
      context.streams.count < context.settings.streamLimit
    else {
      postpone(pull, in: &context)
      return
    }
    let holder = context.members.id(source)
    pull.stream = context.dial(
      holder, at: endpoint, for: .dialingMetadata(owner: pull.owner, peer: holder),
      patience: pull.patience(probeInterval: context.settings.probeInterval, longest: context.settings.joinTimeout))
    pulls[pull.owner] = pull
    context.counters.metadataPullsStarted += 1
  }

  /// Makes room for a new version of metadata, by forgetting that of dead members if necessary. The replaced version
  /// makes room as well. Returns whether the room is enough.
  private mutating func makeRoom(for pull: MetadataPull, in context: inout EngineContext) -> Bool {
    let needed = Int(pull.stamp.length) - store.byteCount(of: pull.owner) + pulls.expectedBytes
    let limit = context.settings.metadataByteLimit + store.byteCount(of: context.members.me.id) - needed
    guard store.byteCount > limit, context.now >= pulls.nextSweep else { return store.byteCount <= limit }
    pulls.nextSweep = context.now + MetadataPull.sweepInterval
    var position = 0
    while store.byteCount > limit, let owner = store.owner(at: position) {
      let isLiving = context.members.find(owner).map { context.members.status($0).isLiving } ?? false
      // `remove` moves the metadata of another owner to this position, so the loop looks at the position again.
      if isLiving || owner == context.members.me.id { position += 1 } else { store.remove(owner) }
    }
    return store.byteCount <= limit
  }

  private mutating func source(of pull: MetadataPull, in context: inout EngineContext) -> SlotIndex? {
    let owner = context.members.find(pull.owner)
    guard context.uses(.metadataFromHolders) else { return owner }
    switch pull.source {
    case .owner: return owner
    case .teller:
      if let teller = context.members.find(pull.teller), teller != context.members.myIndex,
        context.members.status(teller).isLiving
      {
        return teller
      }
      return holder(besides: owner, attempts: pull.attempts, in: &context)
    case .anybody: return holder(besides: owner, attempts: pull.attempts, in: &context)
    }
  }

  /// Returns a random member that may have a copy of the metadata, or its owner where there is hardly any other member.
  /// The first attempts stay in this member's region.
  private mutating func holder(besides owner: SlotIndex?, attempts: Int, in context: inout EngineContext)
    -> SlotIndex?
  {
    for _ in 0..<8 {
      let drawn = attempts < 3 ? context.randomNear() : context.members.randomLiving(&context.random)
      if let drawn, drawn != owner { return drawn }
    }
    return owner
  }

  /// Goes on to fetch metadata over a connection that the asked member has opened on request.
  mutating func reversed(_ owner: NodeID, on id: StreamID) { pulls[owner]?.stream = id }

  // MARK: Requests for metadata, and received chunks

  /// Requests the bytes of a member's metadata that have not arrived yet.
  mutating func requestMetadata(
    of owner: NodeID, from peer: NodeID, on id: StreamID, in context: inout EngineContext
  ) {
    guard let pull = pulls[owner], pull.stream == id else {
      context.drop(id)
      return
    }
    context.streams[id] = .pullingMetadata(owner: owner, peer: peer)
    // Only the member that told of this version may delay its answer until it has the bytes. It knew of the version
    // earlier than this member, so two members never wait for each other.
    let request = MetadataRequest(
      owner: owner, version: pull.stamp.version, offset: UInt32(pull.received.count), mayWait: pull.source == .teller)
    context.write(.metadataRequest(request), on: id)
  }

  /// Adds a received chunk to a member's metadata. After the last chunk, all bytes are checked against the hash.
  mutating func takeChunk(
    _ head: MetadataChunk, of owner: NodeID, from peer: NodeID, on id: StreamID, reader: inout ByteReader,
    in context: inout EngineContext
  ) throws(WireError) {
    guard let (stamp, received) = pulls.progress(of: owner, on: id) else {
      context.drop(id)
      return
    }
    let bytes = try reader.readSpan(reader.remaining)
    let count = received + bytes.byteCount
    guard head.version == stamp.version, head.length == stamp.length, Int(head.offset) == received,
      bytes.byteCount > 0, count <= Int(stamp.length)
    else { throw .malformed }
    pulls.append(bytes, to: owner)
    if count < Int(stamp.length) {
      requestMetadata(of: owner, from: peer, on: id, in: &context)
    } else {
      context.drop(id)
      pulled(owner, from: peer, in: &context)
    }
  }

  private mutating func pulled(_ owner: NodeID, from peer: NodeID, in context: inout EngineContext) {
    guard let pull = pulls[owner], let index = context.members.find(owner) else { return }
    guard pull.stamp.matches(pull.received) else {
      context.counters.metadataCorrupt += 1
      pulls[owner]?.asksOwner = true
      // A member whose own metadata does not match its record is not asked again at once.
      pullFailed(owner, isAtOnce: peer != owner, in: &context)
      return
    }
    context.counters.metadataPulled += 1
    pulls[owner] = nil
    store.keep(pull.received, as: pull.stamp, of: owner)
    context.outbox.events.append(.metadataChanged(context.members.member(index)))
    serveWaiting(for: owner, in: &context)
    startPulls(in: &context)
  }

  /// Handles a failed pull of metadata. Another attempt follows for as long as this version is wanted.
  mutating func pullFailed(
    _ owner: NodeID, on id: StreamID? = nil, isAtOnce: Bool = false, in context: inout EngineContext
  ) {
    guard var pull = pulls[owner], id == nil || pull.stream == id else { return }
    context.counters.metadataPullsFailed += 1
    pull.stream = nil
    pull.received = []
    postpone(pull, isAtOnce: isAtOnce, in: &context)
    if let index = context.members.find(owner), context.members.status(index).isLiving,
      pull.attempts >= MetadataPull.noticeAttempts
    {
      context.outbox.warnings.append(.metadataUnavailable(context.members.member(index), attempts: pull.attempts + 1))
    }
    dismissWaiting(for: owner, in: &context)
    startPulls(in: &context)
  }

  private mutating func postpone(_ pull: MetadataPull, isAtOnce: Bool = false, in context: inout EngineContext) {
    var pull = pull
    pull.attempts += 1
    let wait = MetadataPull.wait(afterAttempts: pull.attempts)
    pull.due = isAtOnce ? context.now : context.now + wait + context.random.jitter(wait / 2)
    want(pull, in: &context)
  }
}
