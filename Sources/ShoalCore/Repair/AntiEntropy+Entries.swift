/// Exchange of entries (members with their records), once a digest has shown where the lists of two members differ. See
/// `AntiEntropy+Comparison`.
extension AntiEntropy {
  /// Answers another member's digest of its member list with the members that are known here where the lists differ.
  mutating func answerDigest(
    differingIn set: DigestBucketBitmap, sequence: UInt32, from index: SlotIndex,
    in context: inout EngineContext
  ) {
    // Records that are on their way to this member need no repair.
    guard context.phase == .admitted, !context.isDownloading, context.now >= heldUntil,
      let endpoint = context.members.endpoint(index), allowance.take(at: context.now)
    else { return }
    context.counters.repairsServed += 1
    let start = context.beginDatagram(.entries, sequence: sequence)
    if set.isEmpty {
      // No bucket (group of members) differs, so no entries are needed. The fingerprint in the header tells whether the
      // member lists really agree.
      AntiEntropyHeader.rest.write(to: &context.outbox.bytes)
    } else {
      AntiEntropyHeader.buckets(set).write(to: &context.outbox.bytes)
      if !writeAllEntries(in: set, limit: start + context.settings.datagramBytes, in: &context) {
        context.outbox.bytes.removeSubrange((start + DatagramHeader.byteCount)...)
        outline(set, in: &context).write(to: &context.outbox.bytes)
      }
    }
    context.endDatagram(from: start, receiver: context.members.id(index), endpoint: endpoint)
  }

  /// Returns a hash of each member in some buckets (groups by NodeID), or a request for a stream when the hashes do not
  /// fit in a datagram. While many members join, covers as many buckets as fit.
  private mutating func outline(_ set: DigestBucketBitmap, in context: inout EngineContext) -> AntiEntropyHeader {
    let headBytes = DatagramHeader.byteCount + 1 + DigestBucketBitmap.byteCount + MemberHashes.headBytes
    let limit = (context.settings.datagramBytes - headBytes) / MemberHashes.bytesPerMember
    let salt = UInt32(truncatingIfNeeded: context.random.next())
    // Begin at a random bucket (group of members), so that each gets its turn when not all fit in a datagram.
    let first = context.random.below(MemberListDigest.bucketCount)
    var told = DigestBucketBitmap()
    var hashes: [UInt32] = []
    for step in 0..<MemberListDigest.bucketCount {
      let bucket = (first + step) % MemberListDigest.bucketCount
      guard set.contains(bucket) else { continue }
      let end = hashes.count
      appendHashes(in: bucket, salt: salt, to: &hashes, in: &context)
      if hashes.count > limit { hashes.removeSubrange(end...) } else { told.insert(bucket) }
    }
    // Newcomers explain small differences alone. If much more differs than fits in a datagram, a stream is needed.
    let isEnough = told == set || isMassJoin(in: context) && told.count * MemberHashes.smallestShare >= set.count
    return isEnough ? .outlines(told, MemberHashes(salt: salt, of: hashes)) : .byStream
  }

  /// Whether many newcomers arrive at a large cluster. All member lists differ then, and a stream for each difference
  /// would keep the cluster busy. Members exchange what fits in a datagram, and the rest when the newcomers have
  /// arrived.
  private func isMassJoin(in context: borrowing EngineContext) -> Bool {
    context.members.livingCount > Self.fewMembers && context.members.newcomers.inRow >= RecentJoiners.burst
      && context.areNewcomersArriving
  }

  private mutating func appendHashes(
    in bucket: Int, salt: UInt32, to hashes: inout [UInt32], in context: inout EngineContext
  ) {
    context.forEachMember(inBucket: bucket) { hashes.append(MemberHashes.hash(of: $1.members.record($0), salt: salt)) }
  }

  /// Returns the hashes in a peer's answer that stand for members unknown here.
  private mutating func unknown(
    of outlines: MemberHashes, in set: DigestBucketBitmap, in context: inout EngineContext
  ) -> MemberHashes {
    var hashes: [UInt32] = []
    for bucket in 0..<MemberListDigest.bucketCount where set.contains(bucket) {
      appendHashes(in: bucket, salt: outlines.salt, to: &hashes, in: &context)
    }
    return outlines.subtracting(MemberHashes(salt: outlines.salt, of: hashes))
  }

  /// Answers a peer's list of members with the members that the peer lacks.
  ///
  /// - Parameters:
  ///   - offered: the members that the peer reports as living.
  ///   - contradicted: the offered members that are dead here, or have left.
  mutating func answerEntries(
    _ head: AntiEntropyHeader, offered: [MembershipUpdate.Claim], contradicted: [SlotIndex], sequence: UInt32,
    from sender: NodeID,
    in context: inout EngineContext
  ) {
    guard let index = context.members.find(sender) else { return }
    if head.isAnswer {
      guard comparison == Comparison(peer: sender, sequence: sequence) else { return }
      comparison = nil
    }
    switch head {
    case .rest: reply(.rest, to: index, about: contradicted, nil, sequence: sequence, in: &context)
    case .buckets(let set):
      reply(
        .rest, to: index, about: contradicted, .besides(offered, in: set), sequence: sequence, in: &context)
    case .outlines(let set, let outlines):
      let unknown = unknown(of: outlines, in: set, in: &context)
      guard unknown.hashes.count <= Self.wantedLimit(in: context) || isMassJoin(in: context) else {
        startStreamRepair(with: index, in: &context)
        return
      }
      reply(
        unknown.hashes.isEmpty ? .rest : .wanted(set, unknown.prefix(MemberHashes.wantedLimit)), to: index,
        about: contradicted, .notAmong(outlines, in: set), sequence: sequence, in: &context)
    case .wanted(let set, let wanted):
      guard allowance.take(at: context.now) else { return }
      reply(.rest, to: index, about: contradicted, .among(wanted, in: set), sequence: sequence, in: &context)
    case .byStream: startStreamRepair(with: index, in: &context)
    }
  }

  /// The most members that are requested in a datagram; more need a stream. Where records are long, as with identities,
  /// fewer fit in the answer. This member's own record stands for the others.
  private static func wantedLimit(in context: borrowing EngineContext) -> Int {
    let length = context.members.me.body.count
    guard length >= longRecordBytes else { return MemberHashes.wantedLimit }
    return min(MemberHashes.wantedLimit, context.settings.datagramBytes / (length + 24))
  }

  /// Length from which a record counts as long, in bytes. A coordinator's record with a few voters is shorter.
  private static let longRecordBytes = 192

  /// Sends the members that the peer lacks, if any, in one datagram. If they do not fit, and this member began the
  /// comparison of lists, it opens a stream for them. Otherwise the rest waits for another comparison.
  private mutating func reply(
    _ head: AntiEntropyHeader, to peer: SlotIndex, about contradicted: [SlotIndex], _ choice: EntryChoice?,
    sequence: UInt32, in context: inout EngineContext
  ) {
    guard let endpoint = context.members.endpoint(peer) else { return }
    let start = context.beginDatagram(.entries, sequence: sequence)
    let limit = start + context.settings.datagramBytes
    head.write(to: &context.outbox.bytes)
    let emptyEnd = context.outbox.bytes.count
    var fits = true
    for index in contradicted {
      let end = context.outbox.bytes.count
      context.outbox.bytes.writeField(FieldTag.update) { context.members.writeUpdate(about: index, to: &$0) }
      fits = context.outbox.bytes.cut(to: end, beyond: limit) && fits
    }
    if let choice { fits = writeEntries(choice, limit: limit, in: &context) && fits }
    if !fits, choice?.isOfComparer == true, !isMassJoin(in: context) {
      context.outbox.bytes.removeSubrange(start...)
      startStreamRepair(with: peer, in: &context)
    } else if context.outbox.bytes.count > emptyEnd || head != .rest {
      context.endDatagram(from: start, receiver: context.members.id(peer), endpoint: endpoint)
    } else {
      context.outbox.bytes.removeSubrange(start...)
    }
  }

  /// Writes the living members of some buckets (groups by NodeID) to the datagram; false when not all of them fit.
  private mutating func writeAllEntries(in set: DigestBucketBitmap, limit: Int, in context: inout EngineContext)
    -> Bool
  {
    var fits = true
    for bucket in 0..<MemberListDigest.bucketCount where fits && set.contains(bucket) {
      context.forEachMember(inBucket: bucket) { if fits { fits = writeEntry($0, limit: limit, in: &$1) } }
    }
    return fits
  }

  /// Writes the members that `choice` selects to the datagram, as many as fit; false when that is not all of them.
  private mutating func writeEntries(_ choice: EntryChoice, limit: Int, in context: inout EngineContext) -> Bool {
    var fits = true
    for bucket in 0..<MemberListDigest.bucketCount where choice.set.contains(bucket) {
      context.forEachMember(inBucket: bucket) { index, context in
        guard choice.includes(context.members.record(index)) else { return }
        fits = writeEntry(index, limit: limit, in: &context) && fits
      }
    }
    return fits
  }

  /// Writes a living member, and the accusation against it, if any. Writes nothing and returns false when that does not
  /// fit.
  private mutating func writeEntry(_ index: SlotIndex, limit: Int, in context: inout EngineContext)
    -> Bool
  {
    let end = context.outbox.bytes.count
    context.members.writeEntry(index, to: &context.outbox.bytes)
    return context.outbox.bytes.cut(to: end, beyond: limit)
  }

  /// Exchanges member lists over a stream, unless this member has begun such a repair already.
  mutating func startStreamRepair(with index: SlotIndex, in context: inout EngineContext) {
    guard activeRepair == nil, let endpoint = context.members.endpoint(index),
      context.streams.count < context.settings.streamLimit
    else { return }
    activeRepair = context.dialRepair(endpoint, peer: context.members.id(index))
  }
}

/// Selects which members of some buckets (groups by NodeID) are sent to a peer.
private enum EntryChoice {
  /// All members except those that the peer has listed with an equal or newer incarnation.
  case besides([MembershipUpdate.Claim], in: DigestBucketBitmap)
  case among(MemberHashes, in: DigestBucketBitmap)
  case notAmong(MemberHashes, in: DigestBucketBitmap)

  var set: DigestBucketBitmap {
    switch self {
    case .besides(_, let set), .among(_, let set), .notAmong(_, let set): set
    }
  }

  /// Whether the choice is made by the member that began the comparison of member lists.
  var isOfComparer: Bool { if case .among = self { false } else { true } }

  func includes(_ record: MemberRecord) -> Bool {
    switch self {
    case .besides(let offered, _): !offered.contains { $0.id == record.id && $0.incarnation >= record.incarnation }
    case .among(let outlines, _): outlines.contains(record)
    case .notAmong(let outlines, _): !outlines.contains(record)
    }
  }
}

extension [UInt8] {
  /// Removes the bytes behind `end` if the array is longer than `limit`; false when it was.
  fileprivate mutating func cut(to end: Int, beyond limit: Int) -> Bool {
    guard count > limit else { return true }
    removeSubrange(end...)
    return false
  }
}

extension EngineContext {
  /// Calls `body` with each living member of a bucket (a group by NodeID). `body` must not change the member list.
  fileprivate mutating func forEachMember(
    inBucket bucket: Int, _ body: (SlotIndex, inout EngineContext) -> Void
  ) {
    let zones = members.locations.zones.count
    for zone in 0..<max(1, zones) {
      let ring = members.settledRing(ofZone: zones == 0 ? nil : zone)
      let stretch = ring.stretch(MemberListDigest.range(of: bucket), in: members.table)
      for offset in 0..<stretch.count { body(ring.member(offset, of: stretch), &self) }
    }
  }
}
