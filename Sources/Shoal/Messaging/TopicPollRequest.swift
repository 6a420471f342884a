import ShoalCore

/// A client's request for what was published to its topics.
///
/// ```
/// client ── TopicPollRequest: topics, position ───▶ member
///        ◀─ TopicPollResponse: items, next position ── member     as soon as there is an update, or after a second
/// ```
///
/// | bytes | field |
/// |---|---|
/// | 1 | 1 if the member only keeps publications for this client; plus 2 if the client reads gaps |
/// | varint | position |
/// | varint | length of the longest answer that the client takes |
/// | varint, (1, varint + n) × | topics, each with its order and its name; 128 is added to the order of a new topic, and 64 to that of a filter |
struct TopicPollRequest: Sendable, Equatable {
  /// Most topics that one client can follow. Further subscriptions are refused.
  static let topicLimit = 100
  private static let newTopicBit: UInt8 = 0x80
  private static let filterBit: UInt8 = 0x40

  /// Whether the member only keeps publications, because the client gets them from another member at the moment.
  var isReserve = false
  /// Whether the client reads gaps, failed publishers, `previous`, and the update of a reserve. Clients before release 0.5 do not.
  var readsGaps = true
  /// Position of the last publication that the client has got from this member; 0 for none.
  var position: UInt64 = 0
  /// Length of the longest answer that the client takes, in bytes.
  var longest = Int.max
  var topics: Set<Topic>
  /// Topics for which the client has had no answer yet, from any member.
  var newTopics: Set<Topic> = []

  var bytes: [UInt8] {
    var bytes: [UInt8] = [(isReserve ? 1 : 0) | (readsGaps ? 2 : 0)]
    bytes.writeVarint(position)
    bytes.writeVarint(UInt64(longest))
    bytes.writeVarint(UInt64(topics.count))
    for topic in topics {
      bytes.write(
        topic.order.rawValue | (newTopics.contains(topic) ? Self.newTopicBit : 0)
          | (topic.isFilter ? Self.filterBit : 0))
      bytes.writeString(topic.name)
    }
    return bytes
  }
}

extension TopicPollRequest {
  init(_ bytes: [UInt8]) throws(WireError) {
    var reader = ByteReader(bytes.rawSpan)
    let flags = try reader.readUInt8()
    (isReserve, readsGaps) = (flags & 1 != 0, flags & 2 != 0)
    position = try reader.readVarint()
    longest = Int(clamping: try reader.readVarint())
    let count = try reader.readVarint()
    guard count <= UInt64(Self.topicLimit) else { throw .malformed }
    topics = []
    for _ in 0..<count {
      let tag = try reader.readUInt8()
      guard let order = TopicOrder(rawValue: tag & ~(Self.newTopicBit | Self.filterBit)) else { throw .unknownType }
      let name = try reader.readString(limit: Message.nameLimit)
      let topic = tag & Self.filterBit == 0 ? Topic(name, order: order) : Topic(matching: name, order: order)
      guard topic != .everybody else { throw .malformed }
      topics.insert(topic)
      if tag & Self.newTopicBit != 0 { newTopics.insert(topic) }
    }
  }
}

/// A member's answer to a `TopicPollRequest`.
///
/// | bytes | field |
/// |---|---|
/// | 1 | 1 if something is missing before the update; plus 2 if the member has more updates |
/// | varint | position |
/// | (1, …) × | news: 1, a number for `missed`, and a publication; or 2, and a position in total order; or 3, the count of a gap, and 0 or its topic; or 4, a number for `previous`, and a publication; or 5, and a failed publisher; or 6, and topic, publisher and number of an earlier publication |
///
/// A member that only keeps publications answers with the last one of each topic and publisher, without its payload.
struct TopicPollResponse: Sendable {
  enum News: Sendable {
    /// A publication, and how many of the same publisher the member has missed just before it.
    /// `previous` numbers the publisher's previous publication in the topic, as the member has got it; 0 if unknown.
    case published(Publication, missed: UInt64, previous: UInt64 = 0)
    /// The member has lost its place in total order. It had everything up to this position.
    case orderBroken(TopicPosition)
    /// The member has lost publications, or may have.
    case gap(TopicGap)
    /// A member has failed, so that its last publications may be lost.
    case failed(publisher: NodeID)
    /// The last publication of a series that the member had got before it began to keep publications for the client.
    case earlier(PublisherTopicKey, number: UInt64)
  }

  /// Position of the last publication in this answer, for the client's next query.
  var position: UInt64
  /// Whether publications after the position in the query may be missing, because the member dropped them or never kept
  /// them.
  var isBroken = false
  /// Whether the member has more publications for the client than this answer holds.
  var hasMore = false
  var news: [News] = []

  var bytes: [UInt8] {
    var bytes: [UInt8] = [(isBroken ? 1 : 0) | (hasMore ? 2 : 0)]
    bytes.writeVarint(position)
    for one in news {
      switch one {
      case .published(let publication, let missed, let previous):
        bytes.write(UInt8(previous > 0 ? 4 : 1))
        bytes.writeVarint(previous > 0 ? previous : missed)
        publication.write(to: &bytes)
      case .orderBroken(let position):
        bytes.write(UInt8(2))
        bytes.writeVarint(position.epoch)
        bytes.writeVarint(position.number)
      case .failed(let publisher):
        bytes.write(UInt8(5))
        bytes.write(publisher)
      case .earlier(let series, let number):
        bytes.write(UInt8(6))
        bytes.write(series.topic.order.rawValue)
        bytes.writeString(series.topic.name)
        bytes.write(series.publisher)
        bytes.writeVarint(number)
      case .gap(let gap):
        bytes.write(UInt8(3))
        bytes.writeVarint(gap.count)
        bytes.write(gap.topic?.order.rawValue ?? 0)
        if let topic = gap.topic { bytes.writeString(topic.name) }
      }
    }
    return bytes
  }
}

extension TopicPollResponse {
  /// This page, after as many items of `News.earlier` as fit into a length in bytes.
  func beginning(with earlier: [News], within limit: Int) -> TopicPollResponse {
    guard !earlier.isEmpty else { return self }
    var page = self
    page.news = earlier.prefix(max(0, limit - bytes.count) / 512) + news
    return page
  }

  init(_ bytes: [UInt8]) throws(WireError) {
    var reader = ByteReader(bytes.rawSpan)
    let flags = try reader.readUInt8()
    (isBroken, hasMore) = (flags & 1 != 0, flags & 2 != 0)
    position = try reader.readVarint()
    while !reader.isAtEnd {
      switch try reader.readUInt8() {
      case 1:
        let missed = try reader.readVarint()
        news.append(.published(try Publication(from: &reader), missed: missed))
      case 2: news.append(.orderBroken(TopicPosition(epoch: try reader.readVarint(), number: try reader.readVarint())))
      case 3:
        var gap = TopicGap(count: try reader.readVarint())
        if let order = TopicOrder(rawValue: try reader.readUInt8()) {
          gap.topic = Topic(try reader.readString(limit: Message.nameLimit), order: order)
        }
        news.append(.gap(gap))
      case 4:
        let previous = try reader.readVarint()
        news.append(.published(try Publication(from: &reader), missed: 0, previous: previous))
      case 5: news.append(.failed(publisher: try reader.readNodeID()))
      case 6:
        let series = PublisherTopicKey(topic: try Topic(from: &reader), publisher: try reader.readNodeID())
        news.append(.earlier(series, number: try reader.readVarint()))
      default: throw .unknownType
      }
    }
  }
}
