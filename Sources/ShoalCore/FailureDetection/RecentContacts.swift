/// The other members from which this one has received something lately. They show whether this member is cut off, and
/// how many members of a small cluster can confirm a suspicion.
struct RecentContacts {
  private struct Voice {
    var id: NodeID
    var at: Instant
  }

  /// How many of the members heard lately are remembered. At most three are needed to confirm a suspicion. More are
  /// remembered, because the suspect may be among them.
  private static let limit = 6
  private var voices: [Voice] = []
  private var next = 0
  private(set) var last: Instant

  init(now: Instant) {
    last = now
    voices.reserveCapacity(Self.limit)
  }

  mutating func heard(_ id: NodeID, at now: Instant) {
    last = now
    if let position = voices.firstIndex(where: { $0.id == id }) {
      voices[position].at = now
    } else if voices.count < Self.limit {
      voices.append(Voice(id: id, at: now))
    } else {
      // Replace the remembered members in turn. It does not matter which of them are remembered, only how many.
      voices[next] = Voice(id: id, at: now)
      next = (next + 1) % Self.limit
    }
  }

  /// Returns how many members, apart from the suspected one, were heard within `span`; at most `limit`.
  func others(than subject: NodeID, within span: Nanoseconds, now: Instant) -> Int {
    voices.reduce(0) { $0 + ($1.id != subject && now.since($1.at) <= span ? 1 : 0) }
  }

  func silence(at now: Instant) -> Nanoseconds { now.since(last) }

  /// Lets the silence begin anew.
  mutating func restart(at now: Instant) { last = now }

  /// Makes up for a stall of this process: the other members were not silent meanwhile, but this process did not
  /// listen.
  mutating func excuse(_ stall: Nanoseconds, now: Instant) {
    last = min(now, last + stall)
    for position in voices.indices { voices[position].at = min(now, voices[position].at + stall) }
  }
}
