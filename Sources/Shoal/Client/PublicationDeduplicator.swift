import ShoalCore

/// Records which publications a client has got. Leaves out those that another member sends a second time, and tells the
/// application where some may be missing.
struct PublicationDeduplicator {
  private let client: String
  /// The number of each publisher's last publication. When this table is full, it is kept as `earlier`, and a new one
  /// begins.
  private var latest: [PublisherTopicKey: UInt64] = [:]
  /// The table that was `latest` before the present one.
  private var earlier: [PublisherTopicKey: UInt64] = [:]
  /// The number of each publisher's last publication before the subscription began.
  private var beforeStart: [PublisherTopicKey: UInt64] = [:]
  /// The series of publishers that have failed. If one of them returns, its publications in between may be lost.
  private var doubtful: Set<PublisherTopicKey> = []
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
  mutating func take(_ page: TopicPollResponse, topics: Set<Topic>, newTopics: Set<Topic>) -> [TopicPollResponse.News] {
    var news: [TopicPollResponse.News] = []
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
      case .failed(let publisher): news += gaps(after: publisher)
      case .earlier(let series, let number) where newTopics.contains { $0.matches(series.topic) }:
        if beforeStart.count >= Self.seriesLimit { beforeStart = [:] }
        beforeStart[series] = number
      case .earlier(let series, let number):
        if lacks(number, of: series) { news.append(.gap(TopicGap(topic: series.topic))) }
      case .published(let publication, let missed, let previous):
        // Members before release 0.5 report their gaps in this way.
        if missed > 0 { news.append(.gap(TopicGap(count: missed))) }
        guard !has(publication) else { continue }
        if let place, let position = publication.position, position.number <= place.number {
          // The answering member follows another order, from the other side of a network partition.
          news.append(.orderBroken(place))
        }
        // After a change of members, the new one may have got a publication that the former one lacked.
        let series = PublisherTopicKey(publication)
        if doubtful.remove(series) != nil || lacks(previous, of: series) {
          news.append(.gap(TopicGap(topic: publication.topic)))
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
    let series = PublisherTopicKey(publication)
    let isSeen = latest[series] ?? earlier[series] ?? 0 >= publication.key.number
    guard let position = publication.position else { return isSeen }
    guard let place, position.number <= place.number else { return false }
    return isSeen || position.epoch <= place.epoch
  }

  /// Whether a publication was made after the subscription began, and the client has got neither it nor a later one.
  private func lacks(_ number: UInt64, of series: PublisherTopicKey) -> Bool {
    max(latest[series] ?? earlier[series] ?? 0, beforeStart[series] ?? 0) < number
  }

  /// Returns a gap for each topic in which the client has heard a publisher that has failed.
  private mutating func gaps(after publisher: NodeID) -> [TopicPollResponse.News] {
    let heard = Set(
      [latest.keys, earlier.keys].joined().filter { $0.publisher == publisher && $0.topic.order != .total })
    if doubtful.count >= Self.seriesLimit { doubtful = [] }
    doubtful.formUnion(heard)
    return heard.map(\.topic).sorted { $0.name < $1.name }.map { .gap(TopicGap(topic: $0)) }
  }

  private mutating func note(_ publication: Publication) {
    place = publication.position ?? place
    if latest.count >= Self.seriesLimit { (latest, earlier) = ([:], latest) }
    latest[PublisherTopicKey(publication)] = publication.key.number
  }
}
