import ShoalCore

/// Records which publications a client has got. Leaves out those that another member sends a second time, and tells the
/// application where some may be missing.
struct TopicProgress {
  private let client: String
  /// The number of each publisher's last publication. When this table is full, it is kept as `earlier`, and a new one
  /// begins.
  private var latest: [TopicSeries: UInt64] = [:]
  /// The table that was `latest` before the present one.
  private var earlier: [TopicSeries: UInt64] = [:]
  /// Position of the last totally ordered publication; nil while any position may come next.
  private var place: TopicPosition?

  /// How many publishers are remembered at least, so that a repeated publication is noticed. A publication of a
  /// forgotten publisher can be delivered a second time.
  private static let seriesLimit = 10_000

  init(client: NodeID) { self.client = client.description }

  /// Forgets what the client got in topics that have a new subscriber, because it gets their latest values again.
  mutating func restart(_ topics: Set<Topic>) {
    let repeated = topics.filter { $0.order == .latest }
    guard !repeated.isEmpty else { return }
    latest = latest.filter { series, _ in !repeated.contains { $0.matches(series.topic) } }
    earlier = earlier.filter { series, _ in !repeated.contains { $0.matches(series.topic) } }
  }

  /// Returns the publications in a member's answer that the application has not got yet.
  ///
  /// - Parameters:
  ///   - topics: the topics that the client follows.
  ///   - newTopics: the topics for which this is the first answer, so that nothing can be missing.
  mutating func take(_ page: TopicPage, topics: Set<Topic>, newTopics: Set<Topic>) -> [TopicPage.News] {
    var news: [TopicPage.News] = []
    if page.isBroken {
      let known = topics.subtracting(newTopics)
      news += known.sorted { $0.name < $1.name }.map { .gap(TopicGap(topic: $0)) }
      if known.contains(where: { $0.order == .total }) {
        news.append(.orderBroken(place ?? TopicPosition(epoch: 0, number: 0)))
        place = nil
      }
    }
    for one in page.news {
      switch one {
      case .orderBroken:
        news.append(one)
        place = nil
      case .gap: news.append(one)
      case .published(let publication, let missed):
        // Members before release 0.5 report their gaps in this way.
        if missed > 0 { news.append(.gap(TopicGap(count: missed))) }
        guard !has(publication) else { continue }
        if let place, let position = publication.position, position.number <= place.number {
          // The answering member follows another order, from the other side of a network partition.
          news.append(.orderBroken(place))
        }
        note(publication)
        // A publisher gets its own publications back only in topics with a total order.
        guard publication.topic.order == .total || publication.client != client else { continue }
        news.append(.published(publication, missed: 0))
      }
    }
    return news
  }

  /// Whether the client has got a publication, or a later one of its topic and publisher.
  func has(_ publication: Publication) -> Bool {
    let series = TopicSeries(publication)
    let isSeen = latest[series] ?? earlier[series] ?? 0 >= publication.key.number
    guard let position = publication.position else { return isSeen }
    guard let place, position.number <= place.number else { return false }
    return isSeen || position.epoch <= place.epoch
  }

  private mutating func note(_ publication: Publication) {
    place = publication.position ?? place
    if latest.count >= Self.seriesLimit { (latest, earlier) = ([:], latest) }
    latest[TopicSeries(publication)] = publication.key.number
  }
}
