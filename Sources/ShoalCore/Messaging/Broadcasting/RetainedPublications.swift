/// The last publication of each publisher in each topic of order `.latest`.
///
/// ```
/// publisher ── publication ─▶ all members          each keeps the last one
///           ── latest ──────▶ a member that joins or comes back
/// ```
/// The memory is limited in bytes. Beyond the limit, the oldest publication is dropped.
struct RetainedPublications {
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

/// A member's own last publications, and the members to which they are being repeated.
struct OwnRetainedPublications {
  private(set) var kept: RetainedPublications
  /// The topics of the `latest` messages on their way, by message number.
  private var onTheWay: [UInt64: Topic] = [:]
  /// For each member, the topics whose last publication was not delivered to it.
  private var owed: [NodeID: Set<Topic>] = [:]

  init(limit: Int) { kept = RetainedPublications(limit: limit) }

  mutating func keep(_ publication: Publication) { _ = kept.keep(publication) }

  mutating func sent(_ topic: Topic, as message: UInt64) { onTheWay[message] = topic }

  /// Handles the outcome of any message, and returns whether it was a `latest` message.
  mutating func finished(_ message: UInt64, to peer: NodeID, isOwed: Bool) -> Bool {
    guard let topic = onTheWay.removeValue(forKey: message) else { return false }
    if isOwed { owed[peer, default: []].insert(topic) }
    return true
  }

  /// Returns the publications that this peer lacks, or those of another peer if this one lacks none.
  mutating func takeOwed(preferring peer: NodeID) -> (peer: NodeID, publications: [Publication])? {
    guard let peer = owed[peer] != nil ? peer : owed.keys.min(), let topics = owed.removeValue(forKey: peer) else {
      return nil
    }
    return (peer, kept.values.filter { topics.contains($0.topic) })
  }

  mutating func gone(_ peer: NodeID) { owed[peer] = nil }
}

/// Topics of order `.latest`: a member that joins or comes back gets the last publication of each publisher.
extension Broadcaster {
  /// The last publication of each present member, this one included, in topics of order `.latest`.
  package func latestValues(in topics: Set<Topic>) -> [Publication] {
    ownLatest.kept.values(in: topics) + inbound.latest.values(in: topics).filter { !numbers.isAbsent($0.key.publisher) }
  }

  mutating func sendLatest(_ publications: [Publication], to peer: NodeID, into outbox: inout BroadcastOutbox) {
    for publication in publications {
      let number = takeMessageNumber()
      ownLatest.sent(publication.topic, as: number)
      let envelope = PublicationEnvelope(publication, first: publication.key.number, targets: [])
      outbox.actions.append(
        .send(
          Message(
            .latest, number: number, correlation: publication.correlation, name: publication.name,
            context: publication.context, payload: envelope.payload()), to: peer, lane: .broadcasts))
    }
  }

  /// Handles the outcome or refusal of a `latest` message. If it was not delivered, the last value is sent again, for
  /// as long as the receiver is a member.
  ///
  /// - Returns: whether the message was a `latest` message.
  mutating func latestFinished(_ number: UInt64, to peer: NodeID, isDelivered: Bool) -> Bool {
    ownLatest.finished(number, to: peer, isOwed: !isDelivered && !numbers.isAbsent(peer))
  }
}
