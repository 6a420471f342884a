import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// Most members fail at once.
@Suite struct MassFailureTests {
  private func formed(_ count: Int, seed: UInt64 = 1, configuration: CoreConfiguration = .lan) -> World {
    let world = World(seed: seed, configuration: configuration)
    world.start(count)
    world.run(for: .seconds(15))
    return world
  }

  private func names(_ numbers: Range<Int>) -> [String] { numbers.map { "node-\($0)" } }

  @Test(
    "the survivors know of all deaths within seconds",
    arguments: [(3, 1, World.CrashKind.process, 3), (40, 1, .process, 3), (40, 4, .process, 4), (40, 4, .power, 12)],
    1...3)
  func survivors(failure: (members: Int, survivors: Int, kind: World.CrashKind, seconds: Int), seed: UInt64) {
    let world = formed(failure.members, seed: seed)
    for name in names(failure.survivors..<failure.members) { world.crash(name, failure.kind) }
    #expect(world.run(until: \.isOneView, limit: .seconds(failure.seconds)) != nil)
    #expect(world.members(at: "node-0").count == failure.survivors)
    #expect(world.verify().isEmpty, "\(world.violations)")
  }

  @Test("two survivors declare 18 killed members dead within two seconds", arguments: 6...14)
  func twoSurvivors(seed: UInt64) {
    let world = formed(20, seed: seed)
    for name in names(2..<20) { world.crash(name) }
    #expect(world.run(until: \.isOneView, limit: .seconds(2)) != nil)
  }

  @Test("killed members of other regions are found as well", arguments: [1, 2, 5], 1...3)
  func regions(survivors: Int, seed: UInt64) {
    var conditions = NetworkConditions.lan
    conditions.topology = Topology(regions: 3, latency: .milliseconds(40))
    let world = World(seed: seed, network: conditions)
    world.start(36)
    world.run(for: .seconds(15))
    for name in names(survivors..<36) { world.crash(name) }
    #expect(world.run(until: \.isOneView, limit: .seconds(8)) != nil)
    #expect(world.members(at: "node-0").count == survivors)
    #expect(world.verify().isEmpty, "\(world.violations)")
  }

  @Test("a firewall that rejects the packets between two regions for a few seconds costs no member")
  func rejectingUplink() {
    var conditions = NetworkConditions.lan
    conditions.topology = Topology(regions: 2, latency: .milliseconds(40))
    let world = World(seed: 1, network: conditions)
    world.start(20)
    world.run(for: .seconds(15))
    let links = Links.between(.named(world.nodes(in: "region-0")), and: .named(world.nodes(in: "region-1")))
    world.schedule([.refuseStreams(links), .sizeLimit(links, bytes: 0)].map { .from(world.now, for: .seconds(6), $0) })
    world.run(for: .seconds(20))
    #expect(world.faults.deaths == 0)
  }

  @Test("one killed member is no reason to probe all others")
  func single() {
    let world = formed(40)
    let before = world.traffic.packets
    world.crash("node-7")
    world.run(for: .seconds(2))
    #expect(world.isOneView)
    // Each member sends a ping and an ack in each period, and two datagrams for the broadcast.
    #expect(world.traffic.packets - before < 40 * 7 + 20)
  }

  @Test("a member whose own firewall rejects everything cannot make others bury anybody, and returns")
  func rejectingFirewall() {
    let world = formed(8)
    let others = Nodes.named(names(1..<8))
    // Its datagrams still get out, so that the others hear its verdicts.
    world.begin(.refuseStreams(.touching("node-0")))
    world.begin(.sizeLimit(.from(others, to: "node-0"), bytes: 0))
    for _ in 0..<100 {
      world.run(for: .milliseconds(100))
      #expect(world.members(at: "node-1").count { $0.name != "node-0" } == 7)
    }
    world.healEverything()
    #expect(world.run(until: { $0.isOneView && $0.members(at: "node-0").count == 8 }, limit: .seconds(60)) != nil)
  }

  @Test("members that only this one cannot reach stay, because the survivors vouch for them")
  func brokenLinks() {
    let world = formed(20)
    let links = Links.between("node-0", and: .named(names(5..<20)))
    world.begin(.refuseStreams(links))
    world.begin(.sizeLimit(links, bytes: 0))
    for _ in 0..<150 {
      world.run(for: .milliseconds(100))
      #expect(world.members(at: "node-0").count == 20)
    }
  }

  @Test("deaths beyond the limit on tombstones are counted until their members return or the tombstones would expire")
  func counted() throws {
    var configuration = CoreConfiguration.lan
    configuration.membership.tombstoneLimit = 16
    configuration.membership.tombstoneLifetime = .seconds(120)
    let world = formed(42, configuration: configuration)
    let node = try #require(world.node(named: "node-0"))
    func dead() -> Int { node.engine.footprint.tombstones + node.engine.forgottenDeadCount }
    for name in names(2..<42) { world.crash(name) }
    world.run(for: .seconds(10))
    #expect(dead() == 40)
    let forgotten = try #require(names(2..<42).first { world.status(of: $0, at: "node-0") == nil })
    world.restart(forgotten, .fresh)
    world.run(for: .seconds(5))
    #expect(dead() == 39)
    world.run(for: .seconds(120))
    #expect(dead() == 0)
  }
}
