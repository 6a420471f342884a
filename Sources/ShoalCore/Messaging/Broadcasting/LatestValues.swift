/// The last publication of each publisher in each topic of order `.latest`.
///
/// ```
/// publisher ── publication ─▶ all members          each keeps the last one
///           ── latest ──────▶ a member that joins or comes back
/// ```
/// The memory is limited in bytes. Beyond the limit, the oldest publication is dropped.
struct LatestValues {
  struct Key: Hashable {
    let topic: Topic
    let publisher: NodeID
  }

  private struct Entry {
    let publication: Publication
    /// Number of this entry in the queue `order`. Items of the queue with other numbers are outdated.
    let turn: UInt64
  }

  private let limit: Int
  // Last publication for each topic and publisher. Sorted before use, because a dictionary's order differs from run to
  // run.
  private var entries: [Key: Entry] = [:]
  /// Keys of `entries`, oldest publication first: it is dropped first when memory is full. Items of replaced
  /// publications are skipped.
  private var order = Fifo<(key: Key, turn: UInt64)>()
  private var nextTurn: UInt64 = 0
  private(set) var byteCount = 0

  init(limit: Int) { self.limit = limit }

  /// Keeps a publication. Returns false when this publication, or a later one of its publisher, is here already.
  mutating func keep(_ publication: Publication) -> Bool {
    let key = Key(topic: publication.topic, publisher: publication.key.publisher)
    if let known = entries[key] {
      guard known.publication.key.number < publication.key.number else { return false }
      byteCount -= Self.cost(of: known.publication)
    }
    entries[key] = Entry(publication: publication, turn: nextTurn)
    order.append((key, nextTurn))
    nextTurn += 1
    byteCount += Self.cost(of: publication)
    if order.count > 2 * entries.count + 16 { order.removeAll { entries[$0.key]?.turn != $0.turn } }
    while byteCount > limit, let oldest = order.popFirst() {
      if entries[oldest.key]?.turn == oldest.turn { remove(oldest.key) }
    }
    return true
  }

  /// All kept publications by number, which is the order of publishing for each publisher.
  var values: [Publication] { entries.values.map(\.publication).sorted { $0.key.number < $1.key.number } }

  /// Kept publications that these topics and filters subscribe to, by topic and publisher.
  func values(in subscriptions: Set<Topic>) -> [Publication] {
    let wanted = subscriptions.filter { $0.order == .latest }
    guard !wanted.isEmpty else { return [] }
    return entries.values.map(\.publication).filter { kept in wanted.contains { $0.matches(kept.topic) } }
      .sorted { ($0.topic.name, $0.key.publisher) < ($1.topic.name, $1.key.publisher) }
  }

  mutating func forget(_ publisher: NodeID) {
    for key in entries.keys.filter({ $0.publisher == publisher }) { remove(key) }
  }

  private mutating func remove(_ key: Key) {
    if let entry = entries.removeValue(forKey: key) { byteCount -= Self.cost(of: entry.publication) }
  }

  private static func cost(of publication: Publication) -> Int {
    ReorderBuffer.cost(of: publication) + publication.topic.name.utf8.count + publication.name.utf8.count
  }
}

/// Topics of order `.latest`: a member that joins or comes back gets the last publication of each publisher.
extension Broadcaster {
  /// Whether to deliver a publication. In a `.latest` topic, it is kept, unless a later one is here already.
  mutating func isNews(_ publication: Publication) -> Bool {
    publication.topic.order != .latest || latest.keep(publication)
  }

  /// Sends this member's last publication in each `.latest` topic to a member that has joined or come back.
  mutating func repeatLatest(for peer: NodeID, into outbox: inout BroadcastOutbox) {
    for publication in ownLatest.values { sendLatest(publication, to: peer, into: &outbox) }
  }

  private mutating func sendLatest(_ publication: Publication, to peer: NodeID, into outbox: inout BroadcastOutbox) {
    let number = takeMessageNumber()
    latestOnTheWay[number] = publication.topic
    let envelope = PublicationEnvelope(publication, first: publication.key.number, targets: [])
    outbox.actions.append(
      .send(
        Message(
          .latest, number: number, correlation: publication.correlation, name: publication.name,
          context: publication.context, payload: envelope.payload()), to: peer, lane: .broadcasts))
  }

  /// Handles the outcome or refusal of a `latest` message. If it was not delivered, the last value is sent again, for
  /// as long as the receiver is a member.
  ///
  /// - Returns: whether the message was a `latest` message.
  mutating func latestFinished(_ number: UInt64, to peer: NodeID, isDelivered: Bool) -> Bool {
    guard let topic = latestOnTheWay.removeValue(forKey: number) else { return false }
    if !isDelivered, absent[peer] == nil { owedLatest[peer, default: []].insert(topic) }
    return true
  }

  /// Sends last publications in `.latest` topics again that were not delivered: to this peer, or to another one if this
  /// peer lacks none.
  mutating func sendOwedLatest(to peer: NodeID, into outbox: inout BroadcastOutbox) {
    guard let peer = owedLatest[peer] != nil ? peer : owedLatest.keys.min(),
      let topics = owedLatest.removeValue(forKey: peer)
    else { return }
    for publication in ownLatest.values where topics.contains(publication.topic) {
      sendLatest(publication, to: peer, into: &outbox)
    }
  }

  /// Takes in the last value of a publisher, which the publisher has sent to this member alone. The caller frees `cost`
  /// if this returns false.
  ///
  /// - Returns: whether the value was handed to the application.
  mutating func takeLatest(
    _ envelope: PublicationEnvelope, cost: Int, from origin: MessengerEvent.Origin, into outbox: inout BroadcastOutbox
  ) -> Bool {
    let publication = envelope.publication
    guard publication.topic.order == .latest, publication.key.publisher == origin.peer, latest.keep(publication) else {
      return false
    }
    counters.received += 1
    outbox.events.append(.received(publication, missed: 0, cost: cost, from: origin))
    return true
  }

  /// Delivers the last publication of each present publisher, this member included, to the new subscribers of some topics.
  mutating func handLatest(of topics: Set<Topic>, into outbox: inout BroadcastOutbox) {
    for publication in latestValues(in: topics) { echo(publication, into: &outbox) }
  }
}
