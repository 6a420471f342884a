import Shoal
import ShoalTesting
import Testing

/// What members without placement know about the partitions, and what they remember for the others.
@Suite struct WithoutPlacementTests {
  /// Runs a test with placement on the members 0 to 2, and without it on the members 3 and 4.
  private static func run(
    _ quorum: Quorum = .expectedSize(3), test: @escaping @Sendable (TestCluster) async throws -> Void
  ) async throws {
    try await TestCluster.run(members: 3) {
      $0.coordination.quorum = quorum
      $0.placement?.copies = 3
    } test: { cluster in
      for _ in 0..<2 { try await cluster.addMember { ($0.placement, $0.coordination.isEligible) = (nil, false) } }
      try await cluster[0].store("s", of: Int.self).set("k", 1)
      try await cluster.run(for: .seconds(3))
      #expect(cluster.members.allSatisfy { $0.health.level == .well && !$0.health.summary.contains("not know") })
      try await test(cluster)
    }
  }

  private static func reports(_ cause: String, at mesh: Mesh) -> Bool {
    mesh.health.findings.contains { $0.cause.contains(cause) }
  }

  @Test("health reports missing replicas until they are back, also after a failover", arguments: [0, 2])
  func missingReplica(dead: Int) async throws {
    try await Self.run { cluster in
      try await cluster.addMember()
      try await cluster.run(for: .seconds(10))
      #expect(cluster[3].health.level == .well)
      await cluster.crash(dead)
      try await cluster.wait { Self.reports("lack a replica", at: cluster[3]) }
      try await cluster.restart(dead)
      try await cluster.wait { cluster.members.allSatisfy { $0.health.level == .well } }
    }
  }

  @Test("health reports that the last member with placement has left")
  func allLeft() async throws {
    try await Self.run(.none) { cluster in
      for number in 0..<3 { await cluster.leave(number) }
      try await cluster.wait { Self.reports("No member with placement", at: cluster[3]) }
    }
  }

  @Test(
    "when all members with placement restart, every member reports a loss exactly if the disks are gone",
    arguments: [Quorum.expectedSize(3), .none], [false, true])
  func restarted(quorum: Quorum, keepsDisks: Bool) async throws {
    try await Self.run(quorum) { cluster in
      for _ in 0..<2 {
        for number in 0..<3 { await cluster.powerOff(number) }
        try await cluster.run(for: .seconds(20))
        for number in 0..<3 { try await cluster.restart(number, keepingDisk: keepsDisks) }
        try await cluster.run(for: .seconds(60))
        #expect(try await cluster[0].store("s", of: Int.self).get("k")?.value == (keepsDisks ? 1 : nil))
        #expect(
          cluster.members.map { Self.reports("have restarted", at: $0) } == Array(repeating: !keepsDisks, count: 5))
        try await cluster[1].placement.acknowledgeLosses()
        try await cluster.run(for: .seconds(10))
        #expect(cluster.members.allSatisfy { $0.health.level == .well })
      }
    }
  }

  @Test("a loss is reported although the members that remember the stores have restarted")
  func lateWitness() async throws {
    try await Self.run { cluster in
      for number in 0..<5 { await cluster.powerOff(number) }
      for number in 0..<3 { try await cluster.restart(number, keepingDisk: false) { $0.seeds = ["10.0.0.1:7946"] } }
      for number in 3..<5 { try await cluster.restart(number) }
      try await cluster.wait(within: .seconds(90)) {
        cluster.members.count { Self.reports("have restarted", at: $0) } == 5
      }
    }
  }

  @Test("a loss is reported although the coordinator that started the stores empty has stepped down")
  func handover() async throws {
    try await Self.run(.none) { cluster in
      cluster.partition(0..<3, from: 3..<5)
      for number in 0..<3 { await cluster.powerOff(number) }
      for number in 0..<3 { try await cluster.restart(number, keepingDisk: false) { $0.seeds = ["10.0.0.1:7946"] } }
      try await cluster[0].store("s", of: Int.self).set("new", 1)
      _ = try await cluster[0].abdicate()
      try await cluster.run(for: .seconds(5))
      cluster.heal()
      try await cluster.wait { cluster.members.allSatisfy { Self.reports("have restarted", at: $0) } }
    }
  }

  @Test("a member that started alone, joined, and coordinates later reports no loss")
  func merged() async throws {
    try await Self.run(.none) { cluster in
      let late = try await cluster.addMember { $0.seeds = [] }
      try await late.store("s", of: Int.self).set("late", 1)
      try await late.join("10.0.0.1:7946")
      for number in 0..<3 {
        try await cluster.run(for: .seconds(15))
        try await cluster[number].drain()
      }
      try await cluster.run(for: .seconds(15))
      #expect(late.isCoordinator && !cluster.members.contains { Self.reports("have restarted", at: $0) })
    }
  }

  @Test("a healed network partition without a quorum is no loss")
  func healed() async throws {
    try await Self.run(.none) { cluster in
      cluster.partition([0, 3], from: [1, 2, 4])
      try await cluster.run(for: .seconds(20))
      cluster.heal()
      try await cluster.run(for: .seconds(60))
      #expect(cluster.members.allSatisfy { $0.health.level == .well }, "\(cluster[0].health.summary)")
    }
  }

  @Test("placement that is added to a running cluster starts without a loss")
  func added() async throws {
    try await TestCluster.run(members: 3) {
      $0.placement = nil
    } test: { cluster in
      try await cluster.addMember {
        $0.placement = PlacementConfiguration()
        $0.placement?.storeMemoryLimit = 1 << 24
      }
      try await cluster.wait { Self.reports("coordinator node-0 runs without placement", at: cluster[1]) }
      for number in 0..<3 { try await cluster[number].drain() }
      try await cluster.run(for: .seconds(30))
      #expect(cluster[3].placement.isComplete && !cluster.members.contains { Self.reports("have restarted", at: $0) })
    }
  }
}
