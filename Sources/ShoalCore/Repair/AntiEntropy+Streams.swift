/// Repairs member lists over a stream: two members whose lists stay different fetch each other's, page by page.
extension AntiEntropy {
  /// Starts to repair the difference between this member's member list and that of another one.
  mutating func startRepair(with index: SlotIndex, in context: inout EngineContext) {
    guard !context.isComparing else {
      compare(with: index, in: &context)
      return
    }
    guard let endpoint = context.members.endpoint(index), context.streams.count < context.settings.streamLimit else {
      return
    }
    context.counters.repairsStarted += 1
    activeRepair = context.dialRepair(endpoint, peer: context.members.id(index))
  }

  /// Begins the exchange on a new stream.
  ///
  /// - Parameter isWithSeed: whether the peer is only known by a seed address, and may belong to another cluster. It is
  ///   then told this cluster's UID and this member's record first. Earlier releases accept no field behind a digest, so none is sent.
  mutating func beginRepair(_ id: StreamID, peer: NodeID, isWithSeed: Bool, in context: inout EngineContext) {
    let introduces = isWithSeed && (context.cluster.uid != nil || context.settings.remembers)
    guard !context.isComparing || introduces else {
      context.streams[id] = .comparing(peer: peer)
      let salt = UInt32(truncatingIfNeeded: context.random.next())
      let fine = BucketDigest.bits(forMembers: context.members.livingCount).map { bits in
        BucketDigest(bits: bits, salt: salt) { context.members.forEachLivingRecord($0) }
      }
      context.write(.digest(context.members.table.digest.compact(salt: salt)), on: id) { fine?.write(to: &$0) }
      return
    }
    context.streams[id] = .repairing(peer: peer, dialled: true, pulled: false, served: false, groups: nil)
    context.write(.repair, on: id) { [me = context.members.me, uid = context.cluster.uid] bytes in
      guard introduces else { return }
      bytes.writeField(me.endpoint)
      bytes.writeField(uid)
      bytes.writeField(FieldTag.update) { me.write(to: &$0) }
    }
    context.write(.pageRequest(cursor: 0), on: id)
  }

  /// Exchanges only the members in the groups (by NodeID) that differ, which the peer has named.
  mutating func repairGroups(
    _ set: DigestGroupBitmap, on id: StreamID, peer: NodeID, in context: inout EngineContext
  ) {
    context.streams[id] = .repairing(peer: peer, dialled: true, pulled: false, served: false, groups: set)
    context.write(.pageRequest(cursor: 0), on: id)
  }

  /// Exchanges member lists with a peer that has asked for it. If the peer has sent a digest (hashes of its list), only
  /// the buckets (groups of members) that differ are exchanged.
  mutating func serveRepair(
    _ id: StreamID, peer: NodeID, digest: CompactDigest? = nil, fine: BucketDigest? = nil,
    in context: inout EngineContext
  ) {
    guard context.phase == .admitted, context.streams.servedRepairs < Self.servingLimit else {
      context.drop(id)
      return
    }
    context.counters.repairsServed += 1
    let buckets = digest.map { context.members.table.digest.differences(from: $0) }
    let groups = fine?.differences(salt: digest?.salt ?? 0) { context.members.forEachLivingRecord($0) }
    context.streams[id] = .repairing(
      peer: peer, dialled: false, pulled: false, served: false, groups: groups ?? buckets.map(DigestGroupBitmap.init))
    if let buckets { context.write(.buckets(buckets), on: id) { groups?.write(to: &$0) } }
    context.write(.pageRequest(cursor: 0), on: id)
  }

  /// Notes that this member has received the last page of the peer's member list.
  mutating func repairPulled(_ id: StreamID, in context: inout EngineContext) {
    guard case .repairing(let peer, let dialled, _, let served, let groups) = context.streams[id] else { return }
    context.streams[id] = .repairing(peer: peer, dialled: dialled, pulled: true, served: served, groups: groups)
    context.write(.done, on: id)
    endRepairIfOver(id, in: &context)
  }

  /// Notes that the peer has received the last page of this member's member list.
  mutating func repairServed(_ id: StreamID, in context: inout EngineContext) {
    guard case .repairing(let peer, let dialled, let pulled, _, let groups) = context.streams[id] else { return }
    context.streams[id] = .repairing(peer: peer, dialled: dialled, pulled: pulled, served: true, groups: groups)
    endRepairIfOver(id, in: &context)
  }

  /// Closes the stream when both members have each other's list. Only the member that opened the stream does so, which
  /// tells its peer that the repair is over.
  private mutating func endRepairIfOver(_ id: StreamID, in context: inout EngineContext) {
    guard case .repairing(_, dialled: true, pulled: true, served: true, _) = context.streams[id] else { return }
    context.drop(id)
    repairEnded(id, in: &context)
  }

  /// Continues a repair of member lists on another connection: the peer has opened it on request, because this member
  /// could not.
  mutating func reversed(_ attempt: StreamID, on id: StreamID) {
    if activeRepair == attempt { activeRepair = id }
  }

  mutating func repairEnded(_ id: StreamID, in context: inout EngineContext) {
    guard activeRepair == id else { return }
    activeRepair = nil
    paceComparison(in: &context)
  }

  /// Writes one page of the list of living members, limited to some groups (by NodeID) unless `groups` is nil.
  /// `cursor` is where the page before ended. Returns where this page ends; 0 after the last one.
  @discardableResult
  func writePage(
    from cursor: UInt32, on id: StreamID, of groups: DigestGroupBitmap?, in context: inout EngineContext
  ) -> UInt32 {
    if cursor != 0 { context.streams.noteProgress(on: id) }
    let start = context.outbox.bytes.count
    let next = context.members.writePage(from: cursor, of: groups, to: &context.outbox.bytes)
    context.outbox.streamActions.append(.write(id, start..<context.outbox.bytes.count))
    return next
  }
}

extension EngineContext {
  /// Connects to a member in order to repair member lists. With `.unknown` as `peer`, connects to a seed that is not
  /// among the members.
  @discardableResult
  mutating func dialRepair(_ endpoint: Endpoint, peer: NodeID) -> StreamID {
    dial(peer, at: endpoint, for: .dialingRepair(peer: peer), patience: settings.joinTimeout)
  }
}
