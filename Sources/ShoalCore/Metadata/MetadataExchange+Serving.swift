extension MetadataExchange {
  // MARK: This member's own metadata

  /// Sets this member's metadata, and publishes it once this member is admitted. Metadata that is too long is counted,
  /// and changes nothing.
  mutating func setMetadata(_ bytes: [UInt8], in context: inout EngineContext) {
    guard bytes.count <= MetadataLimits.bytes else {
      context.counters.rejectedOverLimit += 1
      return
    }
    let held = store.bytes(of: context.members.me.id) ?? []
    guard bytes != held else { return }
    let version = (store.stamp(of: context.members.me.id)?.version ?? 0) + 1
    store.keep(bytes, as: MetadataStamp(version: version, of: bytes), of: context.members.me.id)
    publishMetadata(in: &context)
  }

  /// Publishes the newest version of this member's metadata, unless its record names that version already.
  mutating func publishMetadata(in context: inout EngineContext) {
    guard context.phase == .admitted, let myIndex = context.members.myIndex,
      let stamp = store.stamp(of: context.members.me.id),
      context.members.me.metadata != stamp
    else { return }
    let me = context.members.me
    context.publish(me.with(incarnation: me.incarnation + 1, metadata: stamp), asChange: true)
    context.outbox.events.append(.metadataChanged(context.members.member(myIndex)))
  }

  // MARK: Reacting to changes of members

  /// Reacts to a change of a member: pulls new metadata, and ends pulls that are no longer wanted.
  mutating func follow(_ change: MemberChange, in context: inout EngineContext) {
    switch change.kind {
    case .joined, .updated, .completed, .recovered: learn(of: change.index, from: change.origin.teller, in: &context)
    case .died, .left: ownerGone(change.index, in: &context)
    case .suspected, .repeated: break
    }
  }

  private mutating func learn(of index: SlotIndex, from teller: NodeID, in context: inout EngineContext) {
    let record = context.members.record(index)
    guard let stamp = record.metadata, index != context.members.myIndex else { return }
    guard store.stamp(of: record.id) != stamp, pulls[record.id]?.stamp != stamp else { return }
    endPull(of: record.id, in: &context)
    startPulls(in: &context)
    guard stamp.length > 0 else {
      store.keep([], as: stamp, of: record.id)
      context.outbox.events.append(.metadataChanged(context.members.member(index)))
      return
    }
    guard stamp.length <= MetadataLimits.bytes else {
      context.counters.metadataTooLong += 1
      return
    }
    let teller = context.uses(.metadataFromHolders) ? teller : .unknown
    let wait = teller == .unknown ? context.random.jitter(MetadataPull.startJitter) : 0
    want(MetadataPull(owner: record.id, stamp: stamp, teller: teller, due: context.now + wait), in: &context)
  }

  /// Ends the pull of metadata whose owner has died or left. A dead owner's metadata is kept while there is room, in
  /// case the owner comes back.
  private mutating func ownerGone(_ index: SlotIndex, in context: inout EngineContext) {
    guard context.members.record(index).metadata != nil else { return }
    endPull(of: context.members.id(index), in: &context)
    if context.members.status(index) == .left { store.remove(context.members.id(index)) }
    startPulls(in: &context)
  }

  /// Ends the pull of metadata that is no longer wanted. Members that wait here for the metadata ask elsewhere.
  private mutating func endPull(of owner: NodeID, in context: inout EngineContext) {
    guard let pull = pulls[owner] else { return }
    pulls[owner] = nil
    if let stream = pull.stream { context.drop(stream) }
    dismissWaiting(for: owner, in: &context)
  }

  // MARK: Sending metadata to other members

  /// Answers a request for metadata: with a chunk, once this member has the version, or with a refusal.
  mutating func serveMetadata(
    _ request: MetadataRequest, to peer: NodeID, on id: StreamID, in context: inout EngineContext
  ) {
    let isNew = if case .accepted = context.streams[id] { true } else { false }
    let load = context.streams.servedMetadata
    guard !isNew || load.all < MetadataLimits.served else {
      refuseMetadata(on: id, in: &context)
      return
    }
    if store.stamp(of: request.owner)?.version == request.version {
      context.streams[id] = .servingMetadata(peer: peer)
      writeChunk(of: request.owner, from: Int(request.offset), on: id, in: &context)
    } else if request.mayWait, load.waiting < MetadataLimits.waiting, let pull = pulls[request.owner],
      pull.stream != nil, pull.stamp.version == request.version
    {
      context.streams[id] = .awaitingMetadata(peer: peer, owner: request.owner)
    } else {
      refuseMetadata(on: id, in: &context)
    }
  }

  private mutating func refuseMetadata(on id: StreamID, in context: inout EngineContext) {
    context.write(.metadataAbsent, on: id)
    context.drop(id)
  }

  private mutating func writeChunk(
    of owner: NodeID, from offset: Int, on id: StreamID, in context: inout EngineContext
  ) {
    guard let stamp = store.stamp(of: owner), let bytes = store.bytes(of: owner), offset < bytes.count else {
      refuseMetadata(on: id, in: &context)
      return
    }
    context.counters.metadataChunksSent += 1
    let head = MetadataChunk(version: stamp.version, length: stamp.length, offset: UInt32(offset))
    context.write(.metadataChunk(head), on: id) {
      $0.append(contentsOf: bytes[offset..<min(bytes.count, offset + MetadataLimits.chunkBytes)])
    }
  }

  /// Sends metadata that has just arrived to the members that wait for it.
  mutating func serveWaiting(for owner: NodeID, in context: inout EngineContext) {
    for (id, peer) in context.streams.waiting(for: owner) {
      context.streams[id] = .servingMetadata(peer: peer)
      writeChunk(of: owner, from: 0, on: id, in: &context)
    }
  }

  /// Tells the members that wait here for metadata that it will not arrive, so that they ask other members.
  mutating func dismissWaiting(for owner: NodeID, in context: inout EngineContext) {
    for (id, _) in context.streams.waiting(for: owner) { refuseMetadata(on: id, in: &context) }
  }
}
