import ShoalCore
import ShoalSimulator
import Testing

@Suite struct LivenessCheckerTests {
  private func formed() -> World {
    let world = World(seed: 1)
    world.start(4)
    world.run(until: \.isOneView, limit: .seconds(10))
    return world
  }

  @Test("a world in which all is well breaks nothing")
  func well() {
    #expect(LivenessChecker.check(formed()).isEmpty)
  }

  @Test("a crashed member that is still held living is found")
  func completeness() {
    let world = formed()
    world.crash("node-2")
    #expect(LivenessChecker.check(world).contains { $0.invariant == .completeness && $0.subject == "node-2" })
  }

  @Test("views that stay apart are found")
  func convergence() {
    let world = formed()
    world.split(["node-3"])
    world.run(for: .seconds(120))
    #expect(LivenessChecker.check(world).contains { $0.invariant == .convergence })
  }

  @Test("two voters of three must have a coordinator, unless one has lost its disk", arguments: [false, true])
  func voterWithoutDisk(isWiped: Bool) {
    let world = World(seed: 1)
    world.configuration.coordination.quorum = .expectedSize(3)
    for number in 0..<4 {
      world.join("node-\(number)", through: ["node-0"])
      world.run(for: .seconds(3))
    }
    // The vote that moves to the spare belongs to its present disk.
    world.leave("node-2")
    world.run(for: .seconds(30))
    #expect(world.seats(at: "node-0").contains(StableHash.hash(of: "node-3")))
    for name in ["node-1", "node-3"] { world.crash(name) }
    if isWiped { world.wipe("node-3") }
    world.run(for: .seconds(30))
    world.restart("node-3", .fresh)
    // A restarted voter abstains at first, so the election that is due has not happened yet.
    world.run(for: .seconds(1))
    #expect(isWiped || !world.hasRightCoordinator)
    world.run(for: .seconds(30))
    #expect(world.coordinatorsNow.isEmpty == isWiped && world.hasRightCoordinator)
    world.restart("node-1", .fresh)
    world.run(for: .seconds(30))
    #expect(world.coordinatorsNow.count == 1 && world.hasRightCoordinator)
  }

  @Test("a join that does not end is found")
  func joinsEnd() {
    let world = formed()
    world.join("lost", through: ["nowhere"])
    world.run(for: .seconds(60))
    #expect(LivenessChecker.check(world).contains { $0.invariant == .joinsEnd && $0.observer == "lost" })
  }
}
