import ShoalCore

/// Orders members by how near they are: the own zone, the own region, and then other regions by their round trips.
struct Nearness {
  let origin: Location
  /// The estimated round trips to other regions. A region without one counts as the farthest.
  var roundTrips: [UInt32: Nanoseconds] = [:]

  /// The members that are nearest: all of one zone, of one region, or of regions that are equally far.
  func nearest(_ members: [Member]) -> [Member] {
    let ranks = members.map { member -> Nanoseconds in
      let location = member.location
      let distance = Distance(from: origin, to: location)
      guard distance == .otherRegion else { return Nanoseconds(distance.rawValue) }
      return roundTrips[location.region].map { $0 + Nanoseconds(distance.rawValue) } ?? .max
    }
    let best = ranks.min()
    return zip(members, ranks).filter { $1 == best }.map(\.0)
  }
}

extension Engine {
  var nearness: Nearness { Nearness(origin: myself.location, roundTrips: regionRoundTrips) }
}
