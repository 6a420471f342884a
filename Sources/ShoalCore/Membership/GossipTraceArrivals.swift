/// When and how a marker reached this member. A marker is a number in a member's record, by which operators trace
/// gossip.
package struct GossipTraceArrival: Sendable {
  /// The member that has spread the marker.
  let origin: NodeID
  let marker: UInt64
  package let time: Instant
  /// The member that passed the marker on to this one; `.unknown` when it came with the member list at a join.
  package let teller: NodeID
  package let source: UpdateSource
}

/// The markers that reached this member last.
struct GossipTraceArrivals {
  /// Capacity. When it is full, the oldest arrival is dropped.
  static let limit = 32

  private var arrivals: [GossipTraceArrival] = []

  /// Records an arrival if the newer version of a record has a new marker.
  mutating func note(_ newer: MemberRecord, after older: MemberRecord, from origin: UpdateOrigin, at now: Instant) {
    let marker = newer.marker
    guard marker > 0, marker > older.marker else { return }
    if arrivals.count == Self.limit { arrivals.removeFirst() }
    arrivals.append(
      GossipTraceArrival(origin: newer.id, marker: marker, time: now, teller: origin.teller, source: origin.source))
  }

  /// The arrival of a marker, or of a later marker that has overtaken it; nil when none is remembered.
  func arrival(of marker: UInt64, from origin: NodeID) -> GossipTraceArrival? {
    arrivals.first { $0.origin == origin && $0.marker >= marker }
  }
}
