import ShoalCore

/// The latest publications to the topics that a member's clients follow.
///
/// ```
/// dropped │ oldest ────────────────────── last │ ◀─ publications
///               ▲ one client     ▲ another client
/// ```
/// All clients read the same log, each from the position that it has reached. So a client that does not read costs no
/// memory. When the log is full, the oldest publications are dropped, and clients that had yet to read them are told.
struct RecentPublicationBuffer {
  private struct Followed {
    var clients: Set<NodeID> = []
    /// Position of the topic's last publication that was dropped.
    var dropped: UInt64 = 0
  }

  private struct Item {
    let news: TopicPollResponse.News
    /// The only client that gets the item; nil if all clients that follow the topic get it.
    let client: NodeID?

    /// The item as a client reads it. Each client learns of a gap in one way only: as an update, or by `missed`.
    func news(for query: TopicPollRequest) -> TopicPollResponse.News? {
      switch news {
      case .published(let publication, let missed, let previous):
        query.readsGaps
          ? .published(publication, missed: 0, previous: previous) : .published(publication, missed: missed)
      case .gap, .failed, .earlier: query.readsGaps ? news : nil
      case .orderBroken: news
      }
    }

    /// Upper limit for the length of the item in an answer, in bytes. Beside the payload, names and numbers take less
    /// than 1 KiB.
    var byteCount: Int {
      switch news {
      case .published(let publication, _, _): publication.payload.count + 1_024
      case .orderBroken, .failed: 32
      case .gap, .earlier: 512
      }
    }
  }

  /// Capacity of the log in bytes, for all clients together. The last publication is kept even if it is larger.
  static let byteLimit = 16 << 20
  /// Length of an answer in bytes, beyond which no more publications are added to it.
  static let pageBytes = 262_144
  /// Most items that are looked at for one answer, so that the event loop does not have to wait for long.
  private static let scanLimit = 4_096

  private var topics: [Topic: Followed] = [:]
  /// The keys of `topics` that are filters.
  private var filters: [Topic] = []
  /// For each client, its topics, each with the position after which the client gets publications.
  private var followers: [NodeID: [Topic: UInt64]] = [:]
  private var items = Fifo<Item>()
  private var byteCount = 0
  /// Position of the last item. Positions begin above 0, the position of clients that have read nothing.
  private(set) var last: UInt64 = 1
  /// Rises when a topic gets its first follower, or loses its last.
  private(set) var revision: UInt64 = 0

  /// Position of the last item that was dropped.
  private var dropped: UInt64 { last - UInt64(items.count) }

  /// Topics of which the member gets publications only while it subscribes to them.
  var orderedTopics: Set<Topic> { Set(topics.keys.filter { $0.order == .causal || $0.order == .total }) }

  func isFollowed(_ topic: Topic) -> Bool { !subscriptions(to: topic).isEmpty }

  /// The followed topics and filters that get the publications to a topic.
  private func subscriptions(to topic: Topic) -> [Topic] {
    filters.filter { $0.matches(topic) } + (topics[topic] == nil ? [] : [topic])
  }

  // MARK: Clients that come and go

  /// Notes that a client follows exactly these topics.
  mutating func follow(_ wanted: Set<Topic>, by client: NodeID) {
    var followed = followers[client] ?? [:]
    guard followed.count != wanted.count || !wanted.allSatisfy({ followed[$0] != nil }) else { return }
    for topic in followed.keys where !wanted.contains(topic) {
      followed[topic] = nil
      topics[topic]?.clients.remove(client)
      guard topics[topic]?.clients.isEmpty == true else { continue }
      topics[topic] = nil
      revision += 1
    }
    for topic in wanted where followed[topic] == nil {
      followed[topic] = last
      if topics[topic] == nil { revision += 1 }
      topics[topic, default: Followed()].clients.insert(client)
    }
    followers[client] = followed.isEmpty ? nil : followed
    filters = topics.keys.filter(\.isFilter)
    guard topics.isEmpty else { return }
    items = Fifo()
    byteCount = 0
  }

  // MARK: Writing and reading

  /// Adds a publication, or a report of a broken order, if any client follows its topic.
  ///
  /// - Parameter client: the only client that gets the item. Default nil: all clients that follow the topic.
  /// - Returns: the clients that get the item.
  mutating func append(_ news: TopicPollResponse.News, for client: NodeID? = nil) -> Set<NodeID> {
    let readers: Set<NodeID> = client.map { followers[$0] == nil ? [] : [$0] } ?? self.readers(of: news)
    guard !readers.isEmpty else { return [] }
    let item = Item(news: news, client: client)
    last += 1
    items.append(item)
    byteCount += item.byteCount
    while byteCount > Self.byteLimit, items.count > 1, let oldest = items.popFirst() {
      byteCount -= oldest.byteCount
      let position = dropped
      switch oldest.news {
      case .published(let publication, _, _):
        for topic in subscriptions(to: publication.topic) { topics[topic]?.dropped = position }
      case .orderBroken: for topic in topics.keys where topic.order == .total { topics[topic]?.dropped = position }
      case .failed: for topic in topics.keys where topic.order != .total { topics[topic]?.dropped = position }
      case .earlier: break
      case .gap(let gap): for topic in topics.keys where gap.affects(topic) { topics[topic]?.dropped = position }
      }
    }
    return readers
  }

  private func readers(of news: TopicPollResponse.News) -> Set<NodeID> {
    switch news {
    case .published(let publication, _, _):
      subscriptions(to: publication.topic).reduce(into: []) { $0.formUnion(topics[$1]?.clients ?? []) }
    case .orderBroken: topics.reduce(into: []) { if $1.key.order == .total { $0.formUnion($1.value.clients) } }
    case .failed: Set(followers.keys)
    case .earlier: []
    case .gap(let gap): topics.reduce(into: []) { if gap.affects($1.key) { $0.formUnion($1.value.clients) } }
    }
  }

  /// Returns the publications for a client after the position in its query.
  ///
  /// - Parameter longest: length of the longest answer that can be sent, in bytes. Longer publications count as
  ///   missing.
  func page(for query: TopicPollRequest, of client: NodeID, longest: Int) -> TopicPollResponse {
    let followed = followers[client] ?? [:]
    guard !query.isReserve else { return marks(for: query, of: client, longest: longest) }
    var page = TopicPollResponse(position: min(max(query.position, dropped), last))
    page.isBroken = query.topics.contains { topic in
      let (start, dropped) = (followed[topic] ?? last, topics[topic]?.dropped ?? 0)
      return query.newTopics.contains(topic)
        ? dropped > max(start, query.position) : max(start, dropped) > query.position
    }
    let first = dropped + 1
    var (byteCount, scanned) = (0, 0)
    while page.position < last, scanned < Self.scanLimit {
      let item = items[Int(page.position + 1 - first)]
      if isMeant(item, for: client, followed, at: page.position + 1), let news = item.news(for: query) {
        if item.byteCount > longest {
          page.isBroken = true
        } else if page.news.isEmpty || byteCount + item.byteCount <= min(longest, Self.pageBytes) {
          page.news.append(news)
          byteCount += item.byteCount
        } else {
          break
        }
      }
      page.position += 1
      scanned += 1
    }
    page.hasMore = page.position < last
    return page
  }

  /// Returns the last publication of each topic and publisher after the position in a query, without its payload. A
  /// client that has got these from another member needs nothing up to the position of the page.
  private func marks(for query: TopicPollRequest, of client: NodeID, longest: Int) -> TopicPollResponse {
    guard query.readsGaps, query.position > 0 else { return TopicPollResponse(position: last) }
    let (followed, first) = (followers[client] ?? [:], dropped + 1)
    let markLimit = max(1, min(longest, 4 * Self.pageBytes) / 1_024)
    var page = TopicPollResponse(position: min(max(query.position, dropped), last))
    var places: [PublisherTopicKey: Int] = [:]
    while page.position < last, page.news.count < markLimit {
      page.position += 1
      let item = items[Int(page.position - first)]
      guard case .published(let publication, _, _) = item.news, isMeant(item, for: client, followed, at: page.position)
      else { continue }
      let mark = TopicPollResponse.News.published(publication.withoutContent, missed: 0)
      if let place = places[PublisherTopicKey(publication)] {
        page.news[place] = mark
      } else {
        places[PublisherTopicKey(publication)] = page.news.count
        page.news.append(mark)
      }
    }
    return page
  }

  private func isMeant(_ item: Item, for client: NodeID, _ followed: [Topic: UInt64], at position: UInt64) -> Bool {
    if let only = item.client, only != client { return false }
    switch item.news {
    case .published(let publication, _, _):
      return followed[publication.topic] ?? .max < position
        || !filters.isEmpty && followed.contains { $0.value < position && $0.key.matches(publication.topic) }
    case .orderBroken: return followed.contains { $0.key.order == .total && $0.value < position }
    case .earlier: return false
    case .failed: return followed.contains { $0.value < position }
    case .gap(let gap): return followed.contains { gap.affects($0.key) && $0.value < position }
    }
  }
}

/// The publications of one publisher to one topic.
struct PublisherTopicKey: Hashable {
  let topic: Topic
  let publisher: NodeID
}

extension PublisherTopicKey {
  init(_ publication: Publication) { (topic, publisher) = (publication.topic, publication.key.publisher) }
}
