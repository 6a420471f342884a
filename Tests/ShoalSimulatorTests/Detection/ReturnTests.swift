import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// Members that come back after a cut, and what a member without any company declares.
@Suite struct ReturnTests {
  private func formed(_ count: Int, seed: UInt64 = 1, configuration: CoreConfiguration = .lan) -> World {
    let world = World(seed: seed, configuration: configuration)
    world.start(count)
    world.run(for: .seconds(15))
    return world
  }

  /// Cuts `node-3` off, and returns the time from the end of the cut until all members hold it alive.
  private func cut(for seconds: Int, in world: World) throws -> Duration {
    let fault = try #require(world.begin(.cut(.touching(.named(["node-3"])))))
    world.run(for: .seconds(seconds))
    try #require(world.status(of: "node-3", at: "node-0") == .dead)
    world.end(fault)
    return try #require(world.run(until: { $0.everyone(holds: "node-3", as: .alive) }, limit: .seconds(400)))
  }

  @Test("after its first cut, a member is back in all views within 1.5 s", arguments: [4, 10, 30], 1...4)
  func first(seconds: Int, seed: UInt64) throws {
    let world = formed(seed.isMultiple(of: 2) ? 5 : 30, seed: seed)
    #expect(try cut(for: seconds, in: world) <= .milliseconds(1_500))
    #expect(world.verify().isEmpty, "\(world.violations)")
  }

  @Test("a member that fails again soon waits longer each time, and not at all after some calm minutes")
  func damping() throws {
    let world = formed(5)
    var waits: [Int64] = []
    for calm in [0, 10, 10, 200, 70] {
      world.run(for: .seconds(calm))
      waits.append(try cut(for: 6, in: world).components.seconds)
    }
    #expect(zip(waits, [0, 25, 50, 0, 0]).allSatisfy { abs($0 - $1) <= 1 }, "\(waits)")
  }

  @Test("a member whose packets are held up for 33 s declares no death", arguments: 1...3)
  func blocked(seed: UInt64) {
    let world = formed(12, seed: seed)
    world.schedule([.from(world.now, for: .seconds(33), .blockIO(.named(["node-3"])))])
    var dead: Set<String> = []
    world.onEvent = { _, _, event in if case .died(let member) = event { dead.insert(member.name) } }
    world.run(for: .seconds(50))
    #expect(dead == ["node-3"] && world.isOneView)
  }

  @Test(
    "when a network partition heals, classic SWIM declares no member of the large side dead there", arguments: 1...5)
  func classic(seed: UInt64) {
    let world = formed(7, seed: seed, configuration: .classic)
    let small = ["node-0", "node-3", "node-4"]
    world.split(small)
    world.run(for: .seconds(60))
    var dead: Set<String> = []
    world.onEvent = { _, node, event in
      if case .died(let member) = event, !small.contains(node), !small.contains(member.name) {
        dead.insert(member.name)
      }
    }
    world.heal()
    #expect(world.run(until: \.isOneView, limit: .seconds(120)) != nil)
    #expect(dead == [])
  }
}
