import ShoalCore

/// Draws the regions and zones of random scenarios, and the faults that strike whole regions.
extension Scenario {
  /// Picks a topology for a third of all scenarios: one to four regions, equal or uneven, with up to three zones.
  ///
  /// - Parameter isNear: whether the timeouts are those for one machine, so that the regions must be near each other.
  static func drawTopology(seed: UInt64, isNear: Bool, nodes: Int) -> Topology? {
    var random = PRNG(seed: StableHash.combine(seed, 0x5245_4749_4F4E))
    guard random.below(3) == 0 else { return nil }
    let count = [1, 2, 2, 3, 3, 3, 4, 4][random.below(8)]
    let isUneven = random.below(2) == 0
    let regions = (0..<count).map { number in
      let members = !isUneven ? 1 : number == 0 ? nodes : 1 + random.below(3)
      return Topology.Region("region-\(number)", members: members, zones: 1 + random.below(3))
    }
    var topology = Topology(regions, latency: .zero)
    for (number, one) in regions.enumerated() {
      for other in regions[..<number] {
        topology.setLatency(.milliseconds(1 + random.below(isNear ? 5 : 110)), between: one.name, and: other.name)
      }
    }
    topology.lossPerMillion = [0, 0, 10_000, 20_000][random.below(4)]
    return topology
  }

  /// Picks up to two faults of whole regions: a cut uplink, or a cut between two regions in one or both directions.
  /// Each lasts up to 25 s, so that some end before `crossRegionTimeout` and some after it.
  static func drawRegionFaults(_ topology: Topology?, seed: UInt64, nodes: Int, length: Duration) -> [ScheduledFault] {
    guard let topology, topology.regions.count > 1 else { return [] }
    var random = PRNG(seed: StableHash.combine(seed, 0x5550_4C49_4E4B))
    let count = topology.regions.count
    func names(_ region: Int) -> [String] {
      (0..<nodes).filter { topology.place(of: $0).region == region }.map { "node-\($0)" }
    }
    return (0..<random.below(3)).map { _ in
      let first = random.below(count)
      let (one, other) = (names(first), names((first + 1 + random.below(count - 1)) % count))
      let fault: Fault =
        switch random.below(4) {
        case 0: .cut(.between(.named(one), and: .named(other)))
        case 1: .cut(.from(.named(one), to: .named(other)))
        default: .split([one])
        }
      return .from(length * random.below(1_000) / 1_000, for: .milliseconds(1 + random.below(25_000)), fault)
    }
  }
}

extension Topology {
  /// The topology in one line, for the options of a scenario.
  var summary: String {
    let names = regions.map {
      "\($0.name) (\($0.members) of \(regions.reduce(0) { $0 + $1.members }), \($0.zones) zones)"
    }
    let latencies = regionLatencies.map {
      ", \(SimulationClock.text($0.lowerBound)) to \(SimulationClock.text($0.upperBound)) apart"
    }
    return names.joined(separator: ", ") + (latencies ?? "") + ", loss \(lossPerMillion / 10_000) %"
  }
}
