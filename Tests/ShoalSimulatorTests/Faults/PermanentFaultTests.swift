import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// Faults that are not repaired: the cluster works whenever a majority is connected.
struct PermanentFaultTests {
  private static func cluster(_ count: Int, quorum: Quorum = .none) -> World {
    let world = World(seed: 9)
    world.configuration.coordination.quorum = quorum
    for number in 0..<count {
      world.join("node-\(number)", through: ["node-0"])
      world.run(for: .milliseconds(300))
    }
    world.run(for: .seconds(10))
    return world
  }

  @Test(
    "there is a coordinator, and every key takes writes from every member", .enabled(if: isOptimised),
    arguments: 0..<UInt64(PermanentFault.allCases.count))
  func invariant(seed: UInt64) {
    let violations = PermanentFaultScenario(seed: seed).check().violations
    #expect(violations == [], "shoal-bench campaign --seeds 1 --seed \(seed) --lasting")
  }

  @Test(
    "90 members converge within 5 s after each of four network partitions", .enabled(if: isOptimised),
    arguments: [30, 4])
  func partitionsInARow(smallerSide: Int) {
    let world = World(seed: 9, checks: .off)
    let names = world.start(90)
    world.run(for: .seconds(20))
    for _ in 0..<4 {
      world.split(names.suffix(smallerSide))
      world.run(for: .seconds(10))
      world.heal()
      #expect(world.run(until: \.isOneView, limit: .seconds(5)) != nil)
      world.run(for: .seconds(20))
    }
  }

  @Test("a coordinator that reaches one of four other voters lets the next member coordinate")
  func stepsAside() {
    let world = Self.cluster(5, quorum: .expectedSize(5))
    world.begin(.cut(.between("node-0", and: .named(["node-2", "node-3", "node-4"]))))
    #expect(world.run(until: { $0.coordinators == ["node-1"] && $0.hasOneCoordinator }, limit: .seconds(8)) != nil)
    let epoch = world.coordinator(at: "node-2")?.epoch
    world.run(for: .seconds(60))
    #expect(world.coordinator(at: "node-2")?.epoch == epoch && world.verify() == [])
  }

  @Test("without a quorum, a successor that reaches one member gets its view confirmed through that member")
  func confirmsThroughHelper() {
    let world = Self.cluster(6)
    world.begin(.cut(.between("node-1", and: .named(["node-3", "node-4", "node-5"]))))
    world.leave("node-0")
    #expect(world.run(until: { $0.coordinators == ["node-1"] }, limit: .seconds(5)) != nil)
  }

  @Test("every member learns of a broken link, and relaying ends when the link is back")
  func relayEnds() {
    let world = Self.cluster(3)
    func state() -> [Int] {
      [
        world.node(named: "node-0")?.engine.relayCount ?? -1,
        world.members(at: "node-0").count(where: \.hasBrokenLink),
      ]
    }
    world.begin(.cut(.between("node-1", and: "node-2")))
    world.send([1], from: "node-1", to: "node-2")
    #expect(world.run(until: { _ in state() == [1, 2] }, limit: .seconds(8)) != nil)
    world.heal()
    #expect(world.run(until: { _ in state() == [0, 0] }, limit: .seconds(8)) != nil)
  }

  @Test("members that join while there is no coordinator form no second quorum")
  func secondQuorum() {
    let world = Self.cluster(3, quorum: .expectedSize(3))
    for name in ["node-1", "node-2"] { world.crash(name) }
    world.run(for: .seconds(20))
    for number in 0..<3 { world.join("late-\(number)", through: ["node-0"]) }
    world.run(for: .seconds(5))
    world.crash("node-0")
    world.run(for: .seconds(30))
    #expect(world.admittedCount == 3 && world.coordinators == [])
  }

  @Test("a first member without seeds is found within two seconds of its restart", arguments: [true, false])
  func founderRestarts(isGraceful: Bool) {
    let world = Self.cluster(3)
    world.run(for: .seconds(60))
    if isGraceful { world.leave("node-0") } else { world.crash("node-0") }
    world.run(for: .seconds(20))
    world.restart("node-0")
    #expect(world.run(until: { $0.isOneView && $0.admittedCount == 3 }, limit: .seconds(2)) != nil)
  }

  @Test(
    "after a graceful stop of all members, any two of the three voters elect a coordinator",
    arguments: [[0, 1], [0, 2], [1, 2]], [0, 200])
  func stopOfAll(voters: [Int], gapMilliseconds: Int) {
    let world = Self.cluster(5, quorum: .expectedSize(3))
    for number in 0..<5 {
      world.leave("node-\(number)")
      world.run(for: .milliseconds(gapMilliseconds))
    }
    world.run(for: .seconds(15))
    #expect(world.admittedCount == 0)
    for number in voters {
      world.join("node-\(number)", through: ["node-\(voters[0])"])
      world.run(for: .seconds(1))
    }
    #expect(world.run(until: \.hasOneCoordinator, limit: .seconds(10)) != nil)
  }
}
