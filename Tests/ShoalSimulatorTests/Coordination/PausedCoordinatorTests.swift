import ShoalCore
import ShoalSimulator
import Testing

/// With a quorum, a paused coordinator is replaced when its lease has run out.
@Suite struct PausedCoordinatorTests {
  /// Starts members one after the other, so that their seniority follows their numbers.
  private func formed(_ count: Int, voters: [Int]?, seed: UInt64) throws -> World {
    var configuration = CoreConfiguration.lan
    configuration.coordination.quorum = voters.map { .voters(Set($0.map { "node-\($0)" })) } ?? .none
    let world = World(seed: seed, configuration: configuration)
    world.start(1)
    for number in 1..<count {
      world.run(for: .milliseconds(100))
      world.join("node-\(number)", through: ["node-0"])
    }
    world.run(for: .seconds(10) + .milliseconds(137 * seed))
    try #require(world.coordinators == ["node-0"])
    return world
  }

  private func follow(_ name: String, besides paused: [String], in world: World) -> Bool {
    world.admitted.allSatisfy { paused.contains($0) || world.coordinator(at: $0)?.name == name }
  }

  @Test(
    "the next candidate takes over within 4 s, with or without a vote, and the paused one stays a member",
    arguments: [(3, [0, 1, 2]), (20, [0, 1, 2, 3, 4]), (20, [0, 7, 8]), (20, [6, 7, 8])], 1...3)
  func failover(cluster: (members: Int, voters: [Int]), seed: UInt64) throws {
    let world = try formed(cluster.members, voters: cluster.voters, seed: seed)
    world.pause("node-0")
    let time = try #require(world.run(until: { follow("node-1", besides: ["node-0"], in: $0) }, limit: .seconds(4)))
    let term = try #require(world.coordinator(at: "node-2"))
    #expect(term.reason == .leaseLost)
    world.run(for: .seconds(8) - time)
    #expect(world.coordinator(at: "node-2") == term)
    world.resume("node-0")
    #expect(world.run(until: { follow("node-0", besides: [], in: $0) }, limit: .seconds(2)) != nil)
    world.run(for: .seconds(15))
    #expect(world.faults.deaths == 0 && world.verify().isEmpty, "\(world.violations)")
  }

  @Test("a successor that is paused too, or that crashes, is passed over as well", arguments: [true, false], 1...3)
  func second(isPaused: Bool, seed: UInt64) throws {
    let world = try formed(9, voters: [0, 1, 2, 3, 4], seed: seed)
    world.pause("node-0")
    if isPaused {
      world.pause("node-1")
    } else {
      world.run(for: .seconds(3))
      world.crash("node-1")
    }
    #expect(world.run(until: { follow("node-2", besides: ["node-0", "node-1"], in: $0) }, limit: .seconds(4)) != nil)
    #expect(world.verify().isEmpty, "\(world.violations)")
  }

  @Test("a member that resumes does not wait for a successor that is paused in turn", arguments: 1...3)
  func inTurn(seed: UInt64) throws {
    let world = try formed(5, voters: [0, 1, 2, 3, 4], seed: seed)
    world.pause("node-0")
    world.run(for: .seconds(4))
    world.pause("node-1")
    world.resume("node-0")
    #expect(world.run(until: { follow("node-0", besides: ["node-1"], in: $0) }, limit: .seconds(4)) != nil)
    #expect(world.verify().isEmpty, "\(world.violations)")
  }

  @Test("a coordinator that gets no answers asks its voters five times in a lease, and no more often")
  func unanswered() throws {
    let world = try formed(3, voters: [0, 1, 2], seed: 1)
    let coordinator = try #require(world.node(named: "node-0"))
    let before = coordinator.engine.counters.leaseRequestsSent
    world.begin(.starve(.named(["node-0"])))
    _ = world.run(until: { $0.coordinators.isEmpty }, limit: .seconds(2))
    let sent = coordinator.engine.counters.leaseRequestsSent - before
    #expect(sent <= 2 * 5)
  }

  @Test(
    "a pause within the lease, or without a quorum, changes no term", arguments: [([0, 1, 2], 1_500), (nil, 8_000)])
  func tolerated(voters: [Int]?, milliseconds: Int) throws {
    let world = try formed(4, voters: voters, seed: 1)
    let term = world.coordinator(at: "node-3")
    for _ in 0..<10 {
      world.pause("node-0")
      world.run(for: .milliseconds(milliseconds))
      world.resume("node-0")
      world.run(for: .milliseconds(2_300))
    }
    #expect(world.coordinator(at: "node-3") == term)
  }
}
