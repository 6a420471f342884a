/// Publications of processes that this member does not know as members.
///
/// A publication may arrive before the news that its publisher has joined, so it waits for that news. Its sender counts
/// it as delivered, and never sends it again. After a moment it gives its room in the sender's window back, because
/// unknown publishers must not take room that members need.
extension Broadcaster {
  /// Keeps a publication of an unknown publisher until the publisher is known. For `unknownPublisherWait`,
  /// it takes up a part of its sender's flow-control window.
  mutating func hold(_ envelope: PublicationEnvelope, cost: Int, from origin: MessengerEvent.Origin, now: Instant) {
    awaitingPublisher.append(ParkedPublication(envelope: envelope, cost: cost, origin: origin, heldAt: now))
    timers.set(.unknownPublishers, at: now + Self.unknownPublisherWait)
  }

  /// Handles the waiting publications of a process that has become a member.
  mutating func takeHeld(of publisher: NodeID, now: Instant, into outbox: inout BroadcastOutbox) {
    guard !awaitingPublisher.isEmpty || !parked.isEmpty else { return }
    let late = parked.take(of: publisher)
    if let dropped = late.dropped {
      open(publisher, first: dropped.first)
      skip(publisher, past: dropped.last, into: &outbox)
    }
    for one in late.kept { take(one.envelope, cost: 0, from: one.origin, now: now, into: &outbox) }
    let held = awaitingPublisher.filter { $0.publisher == publisher }
    awaitingPublisher.removeAll { $0.publisher == publisher }
    for one in held { take(one.envelope, cost: one.cost, from: one.origin, now: now, into: &outbox) }
  }

  /// Frees the senders' windows of publications that have waited for `unknownPublisherWait`.
  mutating func parkUnknown(now: Instant, into outbox: inout BroadcastOutbox) {
    while let first = awaitingPublisher.first, now.since(first.heldAt) >= Self.unknownPublisherWait {
      parked.append(awaitingPublisher.removeFirst())
      counters.ofUnknownPublishers += 1
      outbox.actions.append(.consumed(cost: first.cost, from: first.origin))
    }
  }

  private static let unknownPublisherWait = Nanoseconds.seconds(5)
}

/// Publications whose publishers have been unknown for more than a moment.
struct ParkedPublications {
  /// The first number that was meant for this member, and the latest dropped number of a publisher.
  typealias Dropped = (publisher: NodeID, first: UInt64, last: UInt64)

  /// Capacity in bytes. Beyond it, the oldest publication is dropped, and later reported as missed.
  private static let byteLimit = 1 << 20
  /// Most publishers for which a dropped publication is remembered. Beyond it, the oldest is forgotten.
  private static let publisherLimit = 1_024

  private var kept: [ParkedPublication] = []
  private var cost = 0
  private var dropped: [Dropped] = []

  var isEmpty: Bool { kept.isEmpty && dropped.isEmpty }

  mutating func append(_ publication: ParkedPublication) {
    kept.append(publication)
    cost += publication.cost
    while cost > Self.byteLimit {
      let oldest = kept.removeFirst()
      cost -= oldest.cost
      // Publications in total order have numbers of their own, and their gaps are fetched.
      guard oldest.envelope.publication.stamp == nil else { continue }
      dropped.removeAll { $0.publisher == oldest.publisher }
      if dropped.count == Self.publisherLimit { dropped.removeFirst() }
      dropped.append((oldest.publisher, oldest.envelope.first, oldest.envelope.publication.key.number))
    }
  }

  mutating func take(of publisher: NodeID) -> (kept: [ParkedPublication], dropped: Dropped?) {
    let taken = (kept.filter { $0.publisher == publisher }, dropped.first { $0.publisher == publisher })
    kept.removeAll { $0.publisher == publisher }
    dropped.removeAll { $0.publisher == publisher }
    cost -= taken.0.reduce(0) { $0 + $1.cost }
    return taken
  }
}

/// Waiting publication of an unknown publisher.
struct ParkedPublication {
  let envelope: PublicationEnvelope
  let cost: Int
  let origin: MessengerEvent.Origin
  let heldAt: Instant

  var publisher: NodeID { envelope.publication.key.publisher }
}
