import ShoalCore

/// The topics in which each member has published. If that member fails, its last publications may be lost, and no
/// later one reveals the gap.
struct TopicsByPublisher {
  /// The topic of the empty publication with which a member that leaves ends its publications.
  static let end = Topic("shoal/end")
  /// Most topics that are remembered for one publisher. Beyond it, the publisher's failure affects all topics.
  private static let topicLimit = 64

  /// For each publisher, the number of its last publication in each topic.
  private var topics: [NodeID: [Topic: UInt64]] = [:]
  /// The publishers whose `end` has arrived, so that nothing of theirs is missing unnoticed.
  private var finished: Set<NodeID> = []
  /// The dead members, by name. They may still publish on the other side of a network partition.
  private var dead: [String: NodeID] = [:]
  /// The number of this member's last publication outside of total order.
  private var ownNumber: UInt64 = 0

  /// Notes a publication that this member is about to make. If it comes back as an echo, it is noted then.
  mutating func noteOwn(_ message: Message, to topic: Topic, by publisher: NodeID) {
    guard topic.order != .total else { return }
    ownNumber += 1
    if message.context[Publication.echoField] == nil { _ = note(ownNumber, of: publisher, in: topic) }
  }

  /// Notes a publication, and returns the number of its publisher's previous one in its topic; 0 if that is unknown.
  mutating func note(_ publication: Publication) -> UInt64 {
    note(publication.key.number, of: publication.key.publisher, in: publication.topic)
  }

  private mutating func note(_ number: UInt64, of publisher: NodeID, in topic: Topic) -> UInt64 {
    guard topic.order != .total, !topic.isInternal else {
      if topic == Self.end { finished.insert(publisher) }
      return 0
    }
    guard topics[publisher]?.count ?? 0 <= Self.topicLimit else { return 0 }
    let previous = topics[publisher, default: [:]].updateValue(number, forKey: topic) ?? 0
    guard previous >= number else { return previous }
    topics[publisher]?[topic] = previous
    return 0
  }

  /// The last publication of each publisher to these topics and filters, sorted.
  func lastNumbers(in subscriptions: Set<Topic>) -> [(series: PublisherTopicKey, number: UInt64)] {
    topics.flatMap { publisher, numbers in
      numbers.filter { topic, _ in subscriptions.contains { $0.matches(topic) } }.map {
        (series: PublisherTopicKey(topic: $0.key, publisher: publisher), number: $0.value)
      }
    }.sorted { ($0.series.publisher, $0.number) < ($1.series.publisher, $1.number) }
  }

  /// Follows an event of the engine. Returns a publisher whose last publications may be lost, with the gaps.
  ///
  /// - Parameter hasDelivered: whether a member that has left without `end` has delivered its publications, as this
  ///   member has to itself.
  mutating func follow(_ event: EngineEvent, hasDelivered: (Member) -> Bool) -> (
    publisher: NodeID, gaps: [TopicGap]
  )? {
    switch event {
    case .died(let member):
      dead[member.name] = member.id
      return finished.contains(member.id) ? nil : (member.id, gaps(of: member.id))
    case .left(let member):
      defer { forget(member) }
      return finished.contains(member.id) || hasDelivered(member) ? nil : (member.id, gaps(of: member.id))
    case .joined(let member), .recovered(let member):
      // A process has certainly stopped publishing when another one has its name.
      guard !dead.isEmpty, let former = dead.removeValue(forKey: member.name), former != member.id else { return nil }
      return (former, gaps(of: former))
    case .reaped(let member):
      forget(member)
      return nil
    case .updated, .metadataChanged, .suspected, .admitted, .joinFailed, .isolated, .isolationEnded,
      .coordinatorChanged,
      .stopped:
      return nil
    }
  }

  private mutating func forget(_ member: Member) {
    topics[member.id] = nil
    finished.remove(member.id)
    if dead[member.name] == member.id { dead[member.name] = nil }
  }

  /// Clients find their own gaps, because they may have heard the publisher through another member.
  private func gaps(of publisher: NodeID) -> [TopicGap] {
    guard let used = topics[publisher]?.keys else { return [] }
    let affected: [Topic?] = used.count > Self.topicLimit ? [nil] : used.sorted { $0.name < $1.name }
    return affected.map { TopicGap(topic: $0, isForClients: false) }
  }
}
