/// When and how a marker reached this member. A marker is a number in a member's record, by which operators trace
/// gossip.
package struct MarkerArrival: Sendable {
  /// The member that has spread the marker.
  let origin: NodeID
  let marker: UInt64
  package let time: Instant
  /// The member that passed the marker on to this one; `.unknown` when it came with the member list at a join.
  package let teller: NodeID
  package let source: UpdateSource
}

/// The markers that reached this member last.
struct MarkerArrivals {
  /// Capacity. When it is full, the oldest arrival is dropped.
  static let limit = 32

  private var arrivals: [MarkerArrival] = []

  /// Records an arrival if the newer version of a record has a new marker.
  mutating func note(_ newer: Record, after older: Record, from origin: UpdateOrigin, at now: Instant) {
    let marker = newer.marker
    guard marker > 0, marker > older.marker else { return }
    if arrivals.count == Self.limit { arrivals.removeFirst() }
    arrivals.append(
      MarkerArrival(origin: newer.id, marker: marker, time: now, teller: origin.teller, source: origin.source))
  }

  /// The arrival of a marker, or of a later marker that has overtaken it; nil when none is remembered.
  func arrival(of marker: UInt64, from origin: NodeID) -> MarkerArrival? {
    arrivals.first { $0.origin == origin && $0.marker >= marker }
  }
}
