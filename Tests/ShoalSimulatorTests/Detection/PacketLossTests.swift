import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// A member that loses most of its packets drains itself, and no other fault has that effect.
@Suite struct PacketLossTests {
  private func formed(_ count: Int, seed: UInt64) -> World {
    let world = World(seed: seed)
    world.start(count)
    world.run(until: \.isOneView, limit: .seconds(60))
    world.run(for: .seconds(10))
    return world
  }

  private func draining(in world: World, at observer: String) -> [String] {
    world.members(at: observer).filter { $0.flags.contains(.draining) }.map(\.name)
  }

  @Test(
    "a coordinator that loses 80 % is avoided within 30 s, and returns after the loss", .enabled(if: isOptimised),
    arguments: 1...4, [true, false])
  func lossy(seed: UInt64, isOutbound: Bool) {
    let world = formed(20, seed: seed)
    let links = isOutbound ? Links.from(.named(["node-0"])) : .from(.everyone, to: .named(["node-0"]))
    world.schedule([.from(world.now, for: .seconds(60), .loss(links, percent: 80))])
    world.run(for: .seconds(30))
    #expect(draining(in: world, at: "node-7") == ["node-0"], "seed \(seed)")
    world.run(for: .seconds(25))
    #expect(draining(in: world, at: "node-7") == ["node-0"], "seed \(seed)")
    #expect(world.coordinator(at: "node-7").map { $0.name != "node-0" } == true, "seed \(seed)")
    world.run(for: .seconds(30))
    #expect(draining(in: world, at: "node-7").isEmpty && world.isOneView, "seed \(seed)")
  }

  @Test("the end of the loss does not undo an operator's drain")
  func operatorsDrain() {
    let world = formed(20, seed: 1)
    world.schedule([.from(world.now, for: .seconds(40), .loss(.from(.named(["node-3"])), percent: 80))])
    world.run(for: .seconds(35))
    #expect(world.undrain("node-3") && world.drain("node-3"))
    world.run(for: .seconds(60))
    #expect(draining(in: world, at: "node-7") == ["node-3"])
  }

  @Test("a drain ends with the loss, although only one member still answers directly")
  func fewAnswers() {
    let world = formed(3, seed: 1)
    world.schedule([.from(world.now, for: .seconds(40), .loss(.from(.named(["node-2"])), percent: 80))])
    world.run(for: .seconds(40))
    #expect(draining(in: world, at: "node-2") == ["node-2"])
    world.schedule([.from(world.now, for: .seconds(60), .cut(.between(.named(["node-2"]), and: .named(["node-1"]))))])
    world.run(for: .seconds(30))
    #expect(draining(in: world, at: "node-0").isEmpty)
  }

  enum OtherFault: CaseIterable {
    case someLossEverywhere, aThirdLostEverywhere, heavyLossEverywhere, partition, brokenLinks, blockedDatagrams
  }

  @Test(
    "faults that are not one member's loss drain no member", .enabled(if: isOptimised), arguments: OtherFault.allCases,
    1...2)
  func otherFaults(kind: OtherFault, seed: UInt64) {
    let world = formed(20, seed: seed)
    let most = (5..<20).map { "node-\($0)" }
    let fault: Fault =
      switch kind {
      case .someLossEverywhere: .loss(.from(.everyone), percent: 25)
      case .aThirdLostEverywhere: .loss(.from(.everyone), percent: 33)
      case .heavyLossEverywhere: .loss(.from(.everyone), percent: 50)
      case .partition: .split([(0..<5).map { "node-\($0)" }, most])
      case .brokenLinks: .cut(.between(.named(["node-0"]), and: .named(most)))
      case .blockedDatagrams: .loss(.touching(.named(["node-0"])), percent: 100)
      }
    world.schedule([.from(world.now, for: .seconds(300), fault)])
    var drained: Set<String> = []
    for _ in 0..<300 {
      world.run(for: .seconds(1))
      drained.formUnion(world.nodes.filter { $0.engine.myself.flags.contains(.draining) }.map(\.name))
    }
    #expect(drained.isEmpty, "\(kind), seed \(seed)")
  }
}
