import ShoalCore

/// Records which publications a client has got. Leaves out those that another member sends a second time, and tells the
/// application where some may be missing.
struct TopicProgress {
  private struct Series: Hashable {
    let topic: Topic
    let publisher: NodeID
  }

  private let client: String
  /// The number of each publisher's last publication. When this table is full, it is kept as `earlier`, and a new one
  /// begins.
  private var latest: [Series: UInt64] = [:]
  /// The table that was `latest` before the present one.
  private var earlier: [Series: UInt64] = [:]
  /// Position of the last totally ordered publication; nil while any position may come next.
  private var place: TopicPosition?
  /// Topics in which publications may be missing before the next one.
  private var gaps: Set<Topic> = []

  /// How many publishers are remembered at least, so that a repeated publication is noticed. A publication of a
  /// forgotten publisher can be delivered a second time.
  private static let seriesLimit = 10_000

  init(client: NodeID) { self.client = client.description }

  /// Forgets what the client got in topics that have a new subscriber, because it gets their latest values again.
  mutating func restart(_ topics: Set<Topic>) {
    guard !topics.isEmpty else { return }
    let repeated = topics.filter { $0.order == .latest }
    latest = latest.filter { series, _ in !repeated.contains { $0.matches(series.topic) } }
    earlier = earlier.filter { series, _ in !repeated.contains { $0.matches(series.topic) } }
    gaps.subtract(topics)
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
      gaps.formUnion(known.filter { $0.order != .total })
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
      case .published(let publication, let missed):
        guard let before = countBefore(publication) else { continue }
        // A publisher gets its own publications back only in topics with a total order.
        guard publication.topic.order == .total || publication.client != client else { continue }
        // `missed` counts what the answering member has missed. The client may have got some of that from another
        // member.
        let missed = min(missed, before)
        let told = gaps.filter { $0.matches(publication.topic) }
        gaps.subtract(told)
        news.append(.published(publication, missed: told.isEmpty ? missed : max(missed, 1)))
      }
    }
    return news
  }

  /// Notes a publication.
  ///
  /// - Returns: how many publications of its publisher the client has missed in the topic before this one; nil if the
  ///   client has this publication already.
  private mutating func countBefore(_ publication: Publication) -> UInt64? {
    if let position = publication.position {
      guard place.map({ $0.number < position.number }) ?? true else { return nil }
      place = position
      return 0
    }
    let series = Series(topic: publication.topic, publisher: publication.key.publisher)
    let last = latest[series] ?? earlier[series] ?? 0
    guard last < publication.key.number else { return nil }
    if latest.count >= Self.seriesLimit { (latest, earlier) = ([:], latest) }
    latest[series] = publication.key.number
    return publication.key.number - last - 1
  }
}
