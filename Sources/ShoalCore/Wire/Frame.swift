/// The frames that processes exchange over a stream. The transport keeps them apart.
///
/// ```
/// joiner ── hello ────────▶ member           my record, and the versions that I speak
/// joiner ◀──────── check ── member           I will ping the address in your record: answer
/// joiner ◀───── admitted ── member           your record as granted, and sources of the list; or: ◀── refused
/// joiner ── subscribe ────▶ source           send me the member list, and in a mass join later records too
/// joiner ◀───────── page ── source
/// joiner ── pageRequest ──▶ source           until a page says that it is the last
/// joiner ◀───── feed ─────▶ source           later records of a mass join
///
/// peer   ── repair ───────▶ peer             our fingerprints differ
///        ◀─ pageRequest ──▶                  each pulls the other's pages
///        ◀──── page ──────▶
///        ◀── updates ─────▶                  what a page contradicts, such as a member's death
///        ◀──── done ──────▶
///
/// peer   ── digest ───────▶ peer             or, cheaper: only what differs is exchanged; then as above
/// peer   ◀────── buckets ── peer
///
/// puller ── metadataRequest ──▶ holder       a member's metadata, in this version, from this byte on
///        ◀── metadataChunk ────              and so on until all of it is there, or: ◀── metadataAbsent
///
/// client ── client ───────▶ member           I am not a member, and want to send messages
/// client ◀───── admitted ── member           or: ◀── refused
/// client ── channel ──────▶ member           as between members
///
/// peer   ── datagram ─────▶ peer             no datagram gets through: they travel here, both ways
/// dialler ── reversed ────▶ peer             you asked me to dial: go on as if you had
/// dialler ── relay ───────▶ helper           connect me to this member; `channel` follows
/// helper  ── relayed ─────▶ peer             the frames on this connection are those of another member
/// ```
///
/// | type | name | body, then fields |
/// |---|---|---|
/// | 1 | hello | versions (1 + 1); field 1: the record wanted; 5: use the address that you see; 7: accepts checks |
/// | 2 | admitted | version chosen (1); field 1: the record granted, and before 0.5 that of the member; 2 each: a source; 15: cluster; 16: voters; 18: feed |
/// | 3 | refused | `Refusal` (1); field 6: an address; 14: the election strategy; 15: the other cluster; 17: the name's holder |
/// | 4 | pageRequest | cursor (4): 0 first, then what the last page said |
/// | 5 | page | next cursor (4), 0 when it was the last; field 1 each: updates |
/// | 6 | repair | to a seed: field 6: the sender's address; 15: its cluster |
/// | 7 | updates | field 1 each: updates |
/// | 8 | done | |
/// | 9 | digest | `CompactDigest` (516): our views differ, take this instead of a `repair`; a `BucketDigest` may follow |
/// | 10 | buckets | `DigestBucketBitmap` (32): pages from here on hold only these, or only the `DigestGroupBitmap` that follows |
/// | 11 | | used by releases before 0.5 |
/// | 12 | metadataRequest | owner (16), version (8), offset (4), flags (1): bit 0 may wait |
/// | 13 | metadataChunk | version (8), length of all (4), offset (4), then 1 to 32,768 bytes |
/// | 14 | metadataAbsent | ask elsewhere |
/// | 15 | channel | the rest of `ChannelHello`: from here on the stream belongs to the messenger |
/// | 16 | client | lowest and highest version (1 + 1); field 15: the client's cluster |
/// | 17 | check | field 1: the record of the member that checks |
/// | 18 | datagram | the rest is one datagram, as it is before sealing |
/// | 19 | reversed | the number of the `dialRequest` (4) |
/// | 20 | relay | the member to connect to (16) |
/// | 21 | relayed | the member that has asked (16), then its `channel` frame |
/// | 23 | subscribe | `FeedSubscription` (1); with the list, field 1: the joiner's record |
/// | 24 | feed | field 1 each: updates |
///
/// Type 22 never reaches the engine. Its body is a piece of a stream that the two ends of a relay encrypt themselves.
package enum FrameType: UInt8, Sendable, CaseIterable {
  case hello = 1
  case admitted = 2
  case refused = 3
  case pageRequest = 4
  case page = 5
  case repair = 6
  case updates = 7
  case done = 8
  case digest = 9
  case buckets = 10
  case metadataRequest = 12
  case metadataChunk = 13
  case metadataAbsent = 14
  case channel = 15
  case client = 16
  case check = 17
  case datagram = 18
  case reversed = 19
  case relay = 20
  case relayed = 21
  case subscribe = 23
  case feed = 24
}

/// A frame's fixed part. The updates behind it are read one by one.
package enum FrameHeader: Equatable, Sendable {
  case hello(WireVersionRange)
  case admitted(version: UInt8)
  case refused(Refusal)
  case pageRequest(cursor: UInt32)
  case page(next: UInt32)
  case repair
  case updates
  case done
  case digest(CompactDigest)
  case buckets(DigestBucketBitmap)
  case metadataRequest(MetadataRequest)
  case metadataChunk(MetadataChunk)
  case metadataAbsent
  case channel
  case client(WireVersionRange)
  case check
  case datagram
  case reversed(request: UInt32)
  case relay(to: NodeID)
  case relayed(from: NodeID)
  case subscribe(FeedSubscription)
  case feed

  package init(from reader: inout ByteReader) throws(WireError) {
    guard let type = FrameType(rawValue: try reader.readUInt8()) else { throw .unknownType }
    switch type {
    case .hello: self = .hello(try Self.versions(from: &reader))
    case .admitted: self = .admitted(version: try reader.readUInt8())
    case .refused:
      guard let refusal = Refusal(rawValue: try reader.readUInt8()) else { throw .malformed }
      self = .refused(refusal)
    case .pageRequest: self = .pageRequest(cursor: try reader.readUInt32())
    case .page: self = .page(next: try reader.readUInt32())
    case .repair: self = .repair
    case .updates: self = .updates
    case .done: self = .done
    case .digest: self = .digest(try CompactDigest(from: &reader))
    case .buckets: self = .buckets(try DigestBucketBitmap(from: &reader))
    case .metadataRequest: self = .metadataRequest(try MetadataRequest(from: &reader))
    case .metadataChunk: self = .metadataChunk(try MetadataChunk(from: &reader))
    case .metadataAbsent: self = .metadataAbsent
    case .channel: self = .channel
    case .client: self = .client(try Self.versions(from: &reader))
    case .check: self = .check
    case .datagram: self = .datagram
    case .reversed: self = .reversed(request: try reader.readUInt32())
    case .relay: self = .relay(to: try reader.readNodeID())
    case .relayed: self = .relayed(from: try reader.readNodeID())
    case .subscribe: self = .subscribe(FeedSubscription(rawValue: try reader.readUInt8()))
    case .feed: self = .feed
    }
  }

  private static func versions(from reader: inout ByteReader) throws(WireError) -> WireVersionRange {
    let range = WireVersionRange(lowest: try reader.readUInt8(), highest: try reader.readUInt8())
    guard range.lowest >= 1, range.lowest <= range.highest else { throw .malformed }
    return range
  }

  package func write(to bytes: inout [UInt8]) {
    switch self {
    case .hello(let range):
      bytes.write(FrameType.hello.rawValue)
      bytes.write(range.lowest)
      bytes.write(range.highest)
    case .admitted(let version):
      bytes.write(FrameType.admitted.rawValue)
      bytes.write(version)
    case .refused(let refusal):
      bytes.write(FrameType.refused.rawValue)
      bytes.write(refusal.rawValue)
    case .pageRequest(let cursor):
      bytes.write(FrameType.pageRequest.rawValue)
      bytes.write(cursor)
    case .page(let next):
      bytes.write(FrameType.page.rawValue)
      bytes.write(next)
    case .repair: bytes.write(FrameType.repair.rawValue)
    case .updates: bytes.write(FrameType.updates.rawValue)
    case .done: bytes.write(FrameType.done.rawValue)
    case .digest(let digest):
      bytes.write(FrameType.digest.rawValue)
      digest.write(to: &bytes)
    case .buckets(let set):
      bytes.write(FrameType.buckets.rawValue)
      set.write(to: &bytes)
    case .metadataRequest(let request):
      bytes.write(FrameType.metadataRequest.rawValue)
      request.write(to: &bytes)
    case .metadataChunk(let head):
      bytes.write(FrameType.metadataChunk.rawValue)
      head.write(to: &bytes)
    case .metadataAbsent: bytes.write(FrameType.metadataAbsent.rawValue)
    case .channel: bytes.write(FrameType.channel.rawValue)
    case .client(let range):
      bytes.write(FrameType.client.rawValue)
      bytes.write(range.lowest)
      bytes.write(range.highest)
    case .check: bytes.write(FrameType.check.rawValue)
    case .datagram: bytes.write(FrameType.datagram.rawValue)
    case .reversed(let request):
      bytes.write(FrameType.reversed.rawValue)
      bytes.write(request)
    case .relay(let target):
      bytes.write(FrameType.relay.rawValue)
      bytes.write(target)
    case .relayed(let origin):
      bytes.write(FrameType.relayed.rawValue)
      bytes.write(origin)
    case .subscribe(let wanted):
      bytes.write(FrameType.subscribe.rawValue)
      bytes.write(wanted.rawValue)
    case .feed: bytes.write(FrameType.feed.rawValue)
    }
  }
}

extension ByteReader {
  /// Reads the next update about a member among the fields, skipping fields of unknown tags; nil at the end.
  @_lifetime(self: copy self)
  package mutating func nextUpdate() throws(WireError) -> MembershipUpdate? {
    guard let received = try nextReceivedUpdate() else { return nil }
    return try received.decoded()
  }

  /// Reads the next update like `nextUpdate`, but decodes only its kind, member and incarnation.
  @_lifetime(copy self)
  package mutating func nextReceivedUpdate() throws(WireError) -> ReceivedUpdate? {
    while !isAtEnd {
      let tag = try readUInt8()
      let length = try readLength()
      let field = try readSpan(length)
      if tag == FieldTag.update, ReceivedUpdate.isKnown(field) { return try ReceivedUpdate(from: field) }
    }
    return nil
  }
}
