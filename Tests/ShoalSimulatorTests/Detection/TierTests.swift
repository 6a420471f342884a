import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// Three servers, and three tiers of workers that reach only the servers and their own tier.
@Suite(.enabled(if: isOptimised)) struct TierTests {
  private static let count = 63

  private static func walled(seed: UInt64, regions: Int = 1) -> World {
    var network = NetworkConditions.lan
    if regions > 1 { network.topology = Topology(regions: regions, latency: .milliseconds(20)) }
    let world = World(seed: seed, network: network, checks: .off)
    let tiers = (0..<3).map { stride(from: 3 + $0, to: count, by: 3).map { "node-\($0)" } }
    world.notEligible = Set(tiers.joined())
    world.start(count, seeds: 3)
    world.run(until: \.isOneView, limit: .seconds(60))
    world.run(for: .seconds(10))
    for tier in 0..<3 { world.begin(.cut(.between(.named(tiers[tier]), and: .named(tiers[(tier + 1) % 3])))) }
    return world
  }

  @Test("no worker is declared dead, and a real crash is found", arguments: 1...2, [1, 2, 4])
  func noFalseDeath(seed: UInt64, regions: Int) {
    let world = Self.walled(seed: seed, regions: regions)
    world.run(for: .seconds(120))
    #expect(world.faults.deaths == 0)
    world.crash("node-30", .power)
    #expect(world.run(until: { $0.everyone(holds: "node-30", as: .dead) }, limit: .seconds(15)) != nil)
    #expect(world.faults.falseDeaths == 0)
  }

  @Test("no worker is declared dead when two of the servers fail in turn", arguments: 1...3)
  func serversFail(seed: UInt64) {
    let world = Self.walled(seed: seed)
    for server in ["node-0", "node-1"] {
      world.run(for: .seconds(20))
      world.crash(server, .power)
    }
    world.run(for: .seconds(60))
    #expect(world.faults.falseDeaths == 0)
    #expect(world.everyone(holds: "node-0", as: .dead) && world.everyone(holds: "node-1", as: .dead))
  }

  @Test("the servers share the requests for help, one for each probe that needs it")
  func load() {
    let world = Self.walled(seed: 4)
    world.run(for: .seconds(20))
    let before = (0..<3).map { world.traffic(of: "node-\($0)").packets }
    world.run(for: .seconds(60))
    // Two thirds of 60 workers ask in a second, and each request costs a ping and an ack: 27 packets at each server.
    // Its own probes and the requests to random helpers come on top.
    for server in 0..<3 {
      let perSecond = (world.traffic(of: "node-\(server)").packets - before[server]) / 60
      #expect((27...45).contains(perSecond))
    }
  }
}
