import ShoalCore

/// The round trips between the zones of a cluster: `GET /v1/rtt`.
package struct RoundTripMatrix: Codable, Sendable, Hashable {
  /// One zone of one region; a whole region when the cluster has too many zones.
  package struct Place: Codable, Sendable, Hashable {
    package var region: String?
    package var zone: String?
    /// The number of living members.
    package var members: Int
    /// The member that has measured from here; nil when none of those that were asked has answered.
    package var measuredBy: String?
    /// The round trip to each place of the matrix, in milliseconds; nil where no member has answered.
    package var milliseconds: [Double?]

    package var title: String {
      let names = [region, zone].compactMap(\.self)
      return names.isEmpty ? UnreachableRegion.unnamed : names.joined(separator: "/")
    }
  }

  /// The most places in a matrix. Beyond it, zones are merged into their regions, and then small regions are left out.
  static let limit = 24

  /// Sorted by region and zone.
  package var places: [Place]
  /// The number of regions that were left out.
  package var omitted: Int
  /// The regions that were declared dead as a whole. They are not among the places.
  package var lost: [String]
}

extension Mesh {
  /// How many members of a place are tried, both to measure from there and as targets.
  private static let delegates = 2
  /// Two pings in a row fit into the time that a member waits for the answer to a question.
  private static let pingTimeout = Duration.milliseconds(700)

  /// Has one member of each zone ping members of every zone over UDP. Takes four seconds at most.
  package func measureRoundTrips() async -> RoundTripMatrix {
    var generator = driver.runtime.generator
    let living = members.shuffled(using: &generator)
    let isByZone = Set(living.map(\.location)).count <= RoundTripMatrix.limit
    let all = Dictionary(grouping: living) { [$0.region ?? "", isByZone ? $0.zone ?? "" : ""] }
      .sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value)
    let least = all.map(\.count).sorted(by: >).prefix(RoundTripMatrix.limit).last ?? 0
    // In each place, this member comes first, and silent members last.
    let groups = all.filter { $0.count >= least }.prefix(RoundTripMatrix.limit).map { members in
      members.sorted { ($0.id == id ? 0 : $0.isSilent ? 2 : 1) < ($1.id == id ? 0 : $1.isSilent ? 2 : 1) }
    }
    let targets = groups.map { $0.prefix(Self.delegates + 1).map(\.id) }
    var places = groups.map { members in
      RoundTripMatrix.Place(
        region: members[0].region, zone: isByZone ? members[0].zone : nil, members: members.count,
        milliseconds: targets.map { _ in nil })
    }
    await withTaskGroup(of: (place: Int, name: String, times: [Double?])?.self) { group in
      for (place, members) in groups.enumerated() {
        group.addTask {
          for member in members.prefix(Self.delegates) {
            let times =
              member.id == self.id
              ? await self.roundTrips(to: targets) : await self.ask(.roundTrips(targets), of: member)
            if let times, times.count == targets.count { return (place, member.name, times) }
          }
          return nil
        }
      }
      for await case let row? in group {
        (places[row.place].measuredBy, places[row.place].milliseconds) = (row.name, row.times)
      }
    }
    return RoundTripMatrix(
      places: places, omitted: all.count - groups.count,
      lost: lostRegions.map { $0.theirs ?? UnreachableRegion.unnamed })
  }

  /// The shortest round trip from this member to each group of members, in milliseconds.
  func roundTrips(to groups: [[NodeID]]) async -> [Double?] {
    var shortest = [Double?](repeating: nil, count: min(groups.count, RoundTripMatrix.limit))
    await withTaskGroup(of: (place: Int, time: Double)?.self) { group in
      for place in shortest.indices {
        for peer in groups[place].filter({ $0 != id }).prefix(Self.delegates) {
          group.addTask {
            var times: [Duration] = []
            for _ in 0..<2 {
              if let time = try? await self.ping(peer, timeout: Self.pingTimeout) { times.append(time) }
            }
            return times.min().map { (place, $0 / .milliseconds(1)) }
          }
        }
      }
      for await case let answer? in group {
        shortest[answer.place] = min(shortest[answer.place] ?? .infinity, answer.time)
      }
    }
    return shortest
  }
}
