import ShoalCore

/// Compares published messages with what members received, and with the delivery reports that publishers got.
///
/// Publications of one publisher must arrive in its order, each once and unchanged, and receivers must be told of gaps.
/// In causal topics, a publication must not arrive before those that its publisher had received. Each publisher must be
/// told truly which members have its publication.
package struct BroadcastChecker {
  private struct Entry {
    var account: PublicationOutcome
    /// What the publisher had received before it published to a causal topic: from each other publisher, the number of
    /// the latest publication.
    let causes: [NodeID: UInt64]
  }

  /// What one observer has received from one publisher, in any topic.
  private struct Received {
    var numbers: Set<UInt64> = []
    var lowest: UInt64 = .max
    var highest: UInt64 = 0
    /// The number of the first publication received, and how many earlier ones the receiver was told it had missed.
    private var first: (number: UInt64, missed: UInt64)?
    private var missedLater: UInt64 = 0

    /// Number of publications that the observer was told it had missed, to compare with the gaps between the numbers
    /// that it received. Those before the first received one count only if a lower number has arrived later.
    var missed: UInt64 { missedLater + (first.map { lowest < $0.number ? $0.missed : 0 } ?? 0) }

    mutating func note(_ number: UInt64, missed: UInt64) {
      if first == nil { first = (number, missed) } else { missedLater += missed }
      lowest = min(lowest, number)
      highest = max(highest, number)
    }
  }

  private struct Pair: Hashable {
    let observer: NodeID
    let publisher: NodeID
  }

  private struct Place: Hashable {
    let observer: NodeID
    let publisher: NodeID
    let topic: Topic
  }

  // No dictionary is iterated here, because its order differs from run to run. The arrays `keys` and `pairs` keep the
  // order of publishing.
  private var entries: [Publication.Key: Entry] = [:]
  private var keys: [Publication.Key] = []
  private var keyOfMessage: [NodeID: [UInt64: Publication.Key]] = [:]
  private var received: [Pair: Received] = [:]
  private var pairs: [Pair] = []
  private var last: [Place: UInt64] = [:]
  private var publishers: [Topic: [NodeID]] = [:]
  /// Members that once considered a publisher gone, and so may have skipped its publications.
  private var excused: Set<Pair> = []
  /// For each member, publisher and topic: the highest publication number that must not arrive any more, because a
  /// publication that depends on it has arrived.
  private var tooLate: [Place: UInt64] = [:]

  package init() {}

  package mutating func published(
    _ payload: [UInt8], message: UInt64, number: UInt64, to topic: Topic, members: [NodeID], by publisher: NodeID
  ) {
    let key = Publication.Key(publisher: publisher, number: number)
    var causes: [NodeID: UInt64] = [:]
    for other in publishers[topic] ?? [] where topic.order == .causal && other != publisher {
      causes[other] = last[Place(observer: publisher, publisher: other, topic: topic)]
    }
    if publishers[topic]?.contains(publisher) != true { publishers[topic, default: []].append(publisher) }
    entries[key] = Entry(account: PublicationOutcome(payload, to: topic, members: members), causes: causes)
    keys.append(key)
    keyOfMessage[publisher, default: [:]][message] = key
  }

  /// Records that a member has received a publication. Returns an error text if the publication should not have arrived
  /// in this way; otherwise nil.
  package mutating func received(_ publication: Publication, missed: UInt64, at observer: NodeID) -> String? {
    let key = publication.key
    let name = name(key)
    guard let entry = entries[key] else { return "it got \(name), which was never published" }
    let place = Place(observer: observer, publisher: key.publisher, topic: entry.account.topic)
    let before = last[place]
    last[place] = max(before ?? 0, key.number)
    let isNew = note(key, missed: missed, at: observer)
    if !entry.account.members.contains(observer) { return "it got \(name), which was not for it" }
    if let difference = entry.account.difference(from: publication) { return "it got \(name) \(difference)" }
    if !isNew { return "it got \(name) twice" }
    if let before, before > key.number { return "it got \(name) after \(before) of the same topic" }
    if let limit = tooLate[place], limit >= key.number {
      return "it got \(name) after a publication that depends on it"
    }
    for other in publishers[place.topic] ?? [] {
      guard let number = entry.causes[other], other != observer else { continue }
      let cause = Place(observer: observer, publisher: other, topic: place.topic)
      if last[cause] ?? 0 < number { tooLate[cause] = max(tooLate[cause] ?? 0, number) }
    }
    return nil
  }

  private mutating func note(_ key: Publication.Key, missed: UInt64, at observer: NodeID) -> Bool {
    let pair = Pair(observer: observer, publisher: key.publisher)
    if received[pair] == nil { pairs.append(pair) }
    var seen = received[pair] ?? Received()
    // Take the value out of the dictionary while it changes. Otherwise, the change would copy the whole set of numbers.
    received[pair] = nil
    defer { received[pair] = seen }
    seen.note(key.number, missed: missed)
    return seen.numbers.insert(key.number).inserted
  }

  package mutating func heldGone(_ publisher: NodeID, at observer: NodeID) {
    excused.insert(Pair(observer: observer, publisher: publisher))
  }

  package mutating func settled(_ message: UInt64, _ progress: BroadcastProgress, at publisher: NodeID)
    -> String?
  {
    guard let key = keyOfMessage[publisher]?[message] else {
      return "it was told what became of message \(message), which it has not published"
    }
    let name = name(key)
    return entries[key]?.account.settle(progress, name: name)
  }

  /// Returns errors that only show at the end of a run: missing or wrong delivery reports, and gaps that the receiver
  /// was not told of.
  package func close(running: Set<NodeID>) -> [(node: NodeID, sentence: String)] {
    var found: [(node: NodeID, sentence: String)] = []
    for key in keys where running.contains(key.publisher) {
      let sentences = entries[key]?.account.close(name: name(key)) { member in
        running.contains(member) && !hasTakenIn(key, at: member)
      }
      found += (sentences ?? []).map { (key.publisher, $0) }
    }
    for pair in pairs where running.contains(pair.observer) && running.contains(pair.publisher) {
      guard let received = received[pair] else { continue }
      let gaps = received.highest - received.lowest + 1 - UInt64(received.numbers.count)
      if gaps > received.missed {
        found.append(
          (
            pair.observer,
            "\(gaps) publications of \(pair.publisher.short) never came, and it was told of \(received.missed)"
          ))
      }
    }
    return found
  }

  /// Whether an observer has received a publication, or was allowed to skip it.
  private func hasTakenIn(_ key: Publication.Key, at observer: NodeID) -> Bool {
    let pair = Pair(observer: observer, publisher: key.publisher)
    if excused.contains(pair) { return true }
    guard let received = received[pair] else { return false }
    return received.numbers.contains(key.number) || (received.missed > 0 && key.number < received.highest)
  }

  private func name(_ key: Publication.Key) -> String { "publication \(key.number) of \(key.publisher.short)" }
}
