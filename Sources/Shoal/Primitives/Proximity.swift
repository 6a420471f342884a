import ShoalCore

/// Orders members by how near they are: the own zone, the own region, and then other regions by their round trips.
struct Proximity {
  let origin: MemberLocation
  /// The estimated round trips to other regions. A region without one counts as the farthest.
  var roundTrips: [UInt32: Nanoseconds] = [:]

  /// The members that are nearest: all of one zone, of one region, or of regions that are equally far.
  func nearest(_ members: [Member]) -> [Member] {
    let best = members.lazy.map { rank(of: $0.location) }.min()
    return members.filter { rank(of: $0.location) == best }
  }

  /// A number that is lower for a nearer location. Regions that are equally far have equal ranks.
  func rank(of location: MemberLocation) -> Nanoseconds {
    let distance = Distance(from: origin, to: location)
    guard distance == .otherRegion else { return Nanoseconds(distance.rawValue) }
    return roundTrips[location.region].map { $0 + Nanoseconds(distance.rawValue) } ?? .max
  }
}

extension Engine {
  var proximity: Proximity { Proximity(origin: myself.location, roundTrips: regionRoundTrips) }
}
