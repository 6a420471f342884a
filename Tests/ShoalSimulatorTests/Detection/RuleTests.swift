import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// Scenarios for the rules of detection and joining that no other test needs. Each fails without its rule, which a
/// planted bug switches off.
@Suite struct RuleTests {
  private static let one = Nodes.named(["node-1"])

  private func formed(_ count: Int = 12, seed: UInt64 = 1) -> World {
    let world = World(seed: seed, checks: .off)
    world.startFormed(count)
    world.run(for: .seconds(5))
    return world
  }

  @Test(
    "at 60 % loss, final probes prevent all deaths, and second opinions and local health spare many suspicions",
    .enabled(if: isOptimised))
  func heavyLoss() {
    let worlds = (1...4).map { formed(seed: $0) }
    for world in worlds {
      world.begin(.loss(.all, percent: 60))
      world.run(for: .seconds(200))
    }
    // Of about 9,600 probes, 1,900 raise a suspicion. Without local health 2,300 do, and without second opinions 3,000.
    #expect(worlds.flatMap(\.nodes).reduce(0) { $0 + $1.engine.counters.suspicionsRaised } < 2_100)
    #expect(worlds.allSatisfy { $0.faults.deaths == 0 })
  }

  @Test("outages of less than a second are never told to the cluster")
  func blips() {
    let world = formed()
    world.begin(.flap(.touching(Self.one), down: .milliseconds(900), up: .milliseconds(2_300)))
    world.run(for: .seconds(60))
    #expect(world.faults.suspicions == 0)
  }

  @Test("a member that hears others, but reaches none, accuses none")
  func mute() {
    let world = formed()
    world.begin(.cut(.from(Self.one, to: .everyone)))
    var accused: Set<String> = []
    world.onEvent = { _, _, event in if case .suspected(let member) = event { accused.insert(member.name) } }
    world.run(for: .seconds(28))
    #expect(accused == ["node-1"])
  }

  @Test("a silent machine is suspected little more than a period later, and dead after three seconds", arguments: 1...8)
  func quickly(seed: UInt64) {
    let world = formed(seed: seed)
    world.crash("node-1", .power)
    #expect(world.run(until: { $0.everyone(holds: "node-1", as: .dead) }, limit: .milliseconds(3_200)) != nil)
  }

  @Test(
    "members that crash while most others have just gone are found sooner by random probes", .enabled(if: isOptimised))
  func changingViews() throws {
    var total = Duration.zero
    for seed in 1...40 as ClosedRange<UInt64> {
      let world = formed(60, seed: seed)
      for number in 10..<60 { world.leave("node-\(number)") }
      world.run(for: .milliseconds(200))
      world.crash("node-1")
      total += try #require(world.run(until: { $0.status(of: "node-1", at: "node-0") == .dead }, limit: .seconds(20)))
    }
    // The mean is 0.68 s, and 1.02 s without the random probes.
    #expect(total / 40 < .milliseconds(850))
  }

  @Test("joiners whose requests arrive at different times are admitted in few cohorts", .enabled(if: isOptimised))
  func cohorts() {
    var conditions = NetworkConditions.lan
    conditions.jitter = .milliseconds(40)
    let world = World(seed: 1, network: conditions, checks: .off)
    world.start(1)
    world.run(for: .seconds(1))
    var moments: Set<Duration> = []
    world.onEvent = { world, name, event in if name == "node-0", case .joined = event { moments.insert(world.now) } }
    for number in 0..<200 { world.join("late-\(number)", through: ["node-0"]) }
    #expect(world.run(until: { $0.isOneView && $0.admittedCount == 201 }, limit: .seconds(10)) != nil)
    #expect(moments.count <= 4)
  }
}
