/// Publications of processes that this member does not know as members.
///
/// A publication may arrive before the update that its publisher has joined, so it waits for that update. Its sender
/// counts it as delivered, and never sends it again. After a moment it gives its room in the sender's window back,
/// because unknown publishers must not take room that members need.
struct ParkedPublications {
  /// How long a publication takes up a part of its sender's flow-control window.
  static let windowTime = Nanoseconds.seconds(5)

  /// The first number that was meant for this member, and the latest dropped number of a publisher.
  typealias Dropped = (publisher: NodeID, first: UInt64, last: UInt64)

  /// Capacity in bytes. Beyond it, the oldest publication is dropped, and later reported as missed.
  private static let byteLimit = 1 << 20
  /// Most publishers for which a dropped publication is remembered. Beyond it, the oldest is forgotten.
  private static let publisherLimit = 1_024

  /// The publications that still count against their senders' windows.
  private var held: [ParkedPublication] = []
  private var kept: [ParkedPublication] = []
  private var cost = 0
  private var dropped: [Dropped] = []

  var isEmpty: Bool { held.isEmpty && kept.isEmpty && dropped.isEmpty }

  mutating func hold(_ envelope: PublicationEnvelope, cost: Int, from origin: MessengerEvent.Origin, now: Instant) {
    held.append(ParkedPublication(envelope: envelope, cost: cost, origin: origin, heldAt: now))
  }

  /// Frees the senders' windows of publications that have waited for `windowTime`, and returns their number.
  mutating func freeWindows(now: Instant, into outbox: inout BroadcastOutbox) -> UInt64 {
    var count: UInt64 = 0
    while let first = held.first, now.since(first.heldAt) >= Self.windowTime {
      append(held.removeFirst())
      count += 1
      outbox.actions.append(.consumed(cost: first.cost, from: first.origin))
    }
    return count
  }

  mutating func takeHeld(of publisher: NodeID) -> [ParkedPublication] {
    defer { held.removeAll { $0.publisher == publisher } }
    return held.filter { $0.publisher == publisher }
  }

  private mutating func append(_ publication: ParkedPublication) {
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
