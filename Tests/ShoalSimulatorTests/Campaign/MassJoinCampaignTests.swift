import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// Random faults in the middle of a mass join. They hit the seed nodes and the joiners that pass the member list on.
@Suite struct MassJoinCampaignTests {
  @Test(
    "after faults during a mass join, every running process is a member, and all have one view",
    arguments: randomSeeds("SHOAL_JOIN_SEEDS", count: 24))
  func campaign(seed: UInt64) {
    var random = PRNG(seed: seed)
    var conditions = NetworkConditions.lossy(percent: [0, 0, 1, 5][random.below(4)])
    conditions.latency = [.microseconds(200), .milliseconds(5), .milliseconds(40)][random.below(3)]
    if random.below(4) == 0 { conditions.topology = Topology(regions: 3, latency: .milliseconds(30)) }
    let world = World(seed: seed, network: conditions)
    let members = world.start([1, 1, 3, 20][random.below(4)])
    _ = world.run(until: { $0.isOneView && $0.admittedCount == members.count }, limit: .seconds(60))
    let seeds = Array(members.prefix(1 + random.below(3)))
    let joiners = (0..<20 + random.below(60)).map { "late-\($0)" }
    for name in joiners { world.join(name, through: seeds) }

    var played: [Fault] = []
    for _ in 0...random.below(3) {
      // The fault comes while joiners are checked, download the list, or wait for the feed.
      let known = members.count + random.below(joiners.count)
      _ = world.run(until: { $0.admittedCount >= known || random.below(300) == 0 }, limit: .seconds(2))
      let fault = Self.drawFault(in: world, seeds: seeds, joiners: joiners, random: &random)
      world.schedule([.from(world.now, for: .milliseconds(100 + random.below(6_000)), fault)])
      played.append(fault)
    }
    world.run(for: .seconds(7))
    world.healEverything()
    for name in seeds where !world.admitted.contains(name) {
      // `restart` refuses a process that has crashed while it was leaving.
      if !world.restart(name) { world.join(name, through: seeds) }
    }

    func isDone(_ world: World) -> Bool {
      world.isOneView && world.admittedCount == world.nodes.count { $0.state == .running }
    }
    let command: Comment = "\(played): SHOAL_JOIN_SEEDS=\(seed) make test ONLY=MassJoinCampaignTests"
    #expect(world.run(until: isDone, limit: .seconds(90)) != nil, command)
    #expect(world.nodes.count { $0.state == .stopped } <= world.faults.leaves, command)
    #expect(world.verify().map(\.description) == [], command)
  }

  @Test(
    "seeds that once failed pass",
    arguments: [
      // Members that left were reported as dead, after a source of the member list had died.
      2_673, 7_701_751, 7_701_943, 8_800_456, 8_801_055, 8_804_631, 9_900_955, 9_901_531, 9_904_448,
      // A seed node kept a timer for each short connection.
      8_800_274,
      // The request of a process that had died meanwhile superseded its successor.
      8_805_790,
    ])
  func regressions(seed: UInt64) { campaign(seed: seed) }

  private static func drawFault(in world: World, seeds: [String], joiners: [String], random: inout PRNG) -> Fault {
    // The earliest joiners are at the top of the tree.
    let admitted = world.members(at: seeds[0]).filter { joiners.contains($0.name) }.sorted {
      $0.seniority < $1.seniority
    }
    let names =
      switch random.below(4) {
      case 0: [seeds[random.below(seeds.count)]]
      case 1 where !admitted.isEmpty: [admitted[0].name]
      case 2 where !admitted.isEmpty: admitted.prefix(2 + random.below(4)).map(\.name)
      default: joiners.filter { _ in random.below(4) == 0 }
      }
    let (nodes, links) = (Nodes.named(names), Links.touching(.named(names)))
    let faults: [Fault] = [
      .crash(nodes), .cutPower(nodes), .restart(nodes, .stale), .leave(nodes), .pause(nodes), .freeze(nodes),
      .cut(links),
      .refuseStreams(links), .resetStreams(links), .stallStreams(links), .halfOpenStreams(links),
      .sizeLimit(links, bytes: 0),
    ]
    return faults[random.below(faults.count)]
  }
}
