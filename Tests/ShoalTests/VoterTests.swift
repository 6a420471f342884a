import Shoal
import ShoalTesting
import Testing

/// How votes move without an operator, and what health says about them.
@Suite struct VoterTests {
  private static let quorum: @Sendable (inout MeshConfiguration) -> Void = {
    $0.coordination.quorum = .expectedSize(3)
    $0.placement?.copies = 3
  }

  private static func voters(at mesh: Mesh) -> [String] { mesh.seats.filter(\.isPresent).compactMap(\.name) }

  @Test("a dead voter's vote moves within 30 s, also if the coordinator was that voter", arguments: [0, 2])
  func replaced(dead: Int) async throws {
    try await TestCluster.run(members: 4, configure: Self.quorum) { cluster in
      #expect(cluster[1].health.summary.hasSuffix("The cluster tolerates 1 more failure."))
      await cluster.powerOff(dead)
      try await cluster.wait(within: .seconds(30)) { Self.voters(at: cluster[1]).contains("node-3") }
      await cluster.powerOff(2 - dead)
      try await cluster.wait { cluster.members.contains(where: \.isCoordinator) }
    }
  }

  @Test("a member gets a dead voter's vote only after it has run for 10 s")
  func stable() async throws {
    try await TestCluster.run(members: 3, configure: Self.quorum) { cluster in
      await cluster.crash(2)
      try await cluster.run(for: .seconds(60))
      try await cluster.addMember()
      try await cluster.run(for: .seconds(9))
      #expect(Self.voters(at: cluster[0]) == ["node-0", "node-1"])
      try await cluster.wait(within: .seconds(4)) { Self.voters(at: cluster[0]).count == 3 }
    }
  }

  @Test("votes move to members with placement, and health names voters without it")
  func placement() async throws {
    try await TestCluster.run(members: 1, configure: Self.quorum) { cluster in
      for _ in 0..<2 { try await cluster.addMember { ($0.placement, $0.coordination.isEligible) = (nil, false) } }
      try await cluster.wait {
        cluster[1].health.summary.contains("2 of 3 voters run without placement: node-1, node-2")
      }
      for _ in 0..<2 { try await cluster.addMember() }
      try await cluster.wait { Self.voters(at: cluster[0]) == ["node-0", "node-3", "node-4"] }
      try await cluster[0].store("s", of: Int.self).set("k", 1)
      try await cluster.wait { cluster[1].health.level == .well }
      await cluster.crash(4)
      #expect(await cluster[1].askedHealth().findings.isEmpty)
      try await cluster.wait {
        await cluster[1].askedHealth().findings.contains { $0.cause.contains("under-replicated") }
      }
    }
  }

  @Test("a member without a region gives its vote to one with a region, and health names it")
  func untagged() async throws {
    try await TestCluster.run(members: 1, configure: Self.quorum) { cluster in
      for region in ["eu", "eu", "us", "asia"] { try await cluster.addMember { $0.tags["region"] = region } }
      try await cluster.wait { Self.voters(at: cluster[1]).suffix(2) == ["node-3", "node-4"] }
      try await cluster.wait { cluster[1].health.summary.hasPrefix(#"The tag "region" is missing at node-0"#) }
      #expect(!Self.voters(at: cluster[1]).contains("node-0"))
    }
  }

  @Test(
    "health names regions whose names are nearly equal",
    arguments: [
      ("eu", "EU", true), ("us-east", "us_east", true), ("europe", "eurpe", true), ("europe", "euorpe", true),
      ("us-east-1", "us-east-2", false), ("region-a", "region-b", false), ("west", "westus", false),
      ("aps1", "apse1", false),
    ])
  func misspelt(one: String, other: String, isReported: Bool) async throws {
    try await withCluster(1) {
      $0.tags["region"] = one
    } test: { cluster in
      let second = try await cluster.addMember { $0.tags["region"] = other }
      #expect(second.health.findings.contains { $0.cause.contains("nearly equal") } == isReported)
    }
  }

  @Test("after a slow shutdown, the cluster returns with all entries in any order", arguments: [false, true])
  func slowShutdown(isReversed: Bool) async throws {
    try await TestCluster.run(members: 5, configure: Self.quorum) { cluster in
      for key in 0..<30 { try await cluster[0].store("s", of: Int.self).set("\(key)", key) }
      for number in 0..<5 {
        await cluster.leave(number)
        try await cluster.run(for: .seconds(40))
      }
      for number in isReversed ? (0..<5).reversed() : Array(0..<5) {
        try await cluster.restart(number)
        try await cluster.run(for: .seconds(20))
      }
      try await cluster.settle()
      for key in 0..<30 { #expect(try await cluster[0].store("s", of: Int.self).get("\(key)")?.value == key) }
      #expect(cluster[0].health.level == .well, "\(cluster[0].health.summary)")
    }
  }

  @Test(
    "if the founder fails before it has chosen voters, another member chooses them once it is evicted or restarted",
    arguments: [false, true])
  func founder(isSilent: Bool) async throws {
    try await TestCluster.run(members: 2, configure: Self.quorum) { cluster in
      let founder = cluster[0].id
      if isSilent { await cluster.powerOff(0) } else { await cluster.crash(0) }
      for _ in 0..<2 { try await cluster.addMember() }
      try await cluster.run(for: .seconds(60))
      #expect(cluster[1].coordinator == nil && cluster[1].health.summary.contains("shoal evict node-0"))
      if isSilent { try await cluster[1].evict(founder) } else { try await cluster.restart(0) }
      try await cluster.settle()
    }
  }

  @Test("a firewall that rejects the founder before there are voters gives only one side a coordinator")
  func rejectedFounder() async throws {
    try await TestCluster.run(members: 6) { cluster in
      for number in 0..<6 { await cluster.crash(number) }
      func start(_ number: Int, through seed: Int) async throws {
        try await cluster.restart(number, keepingDisk: false) {
          ($0.coordination.quorum, $0.seeds) = (.expectedSize(3), ["10.0.0.\(seed + 1):7946"])
        }
      }
      for number in 0..<2 { try await start(number, through: 0) }
      cluster.reject([0, 2, 3], from: [1, 4, 5])
      try await cluster.run(for: .seconds(10))
      for number in 2..<6 { try await start(number, through: number < 4 ? 0 : 1) }
      try await cluster.run(for: .seconds(30))
      #expect(cluster.members.filter(\.isCoordinator).map(\.myself.name) == ["node-0"])
      cluster.heal()
      try await cluster.settle()
    }
  }

  @Test(
    "a rolling restart adds a quorum", arguments: [Quorum.expectedSize(3), .voters(["node-0", "node-1", "node-2"])])
  func introduced(quorum: Quorum) async throws {
    try await TestCluster.run(members: 4) { cluster in
      for number in (0..<4).reversed() {
        await cluster.leave(number)
        try await cluster.restart(number) { $0.coordination.quorum = quorum }
        try await cluster.run(for: .seconds(10))
      }
      try await cluster.settle()
      #expect(cluster.members.allSatisfy { $0.clusterUID != nil && Self.voters(at: $0).count == 3 })
    }
  }

  @Test("no member drains for good when all of them lose TCP")
  func allLoseTCP() async throws {
    try await TestCluster.run(members: 4, configure: Self.quorum) { cluster in
      for number in 0..<4 { cluster.blockTCP(of: number) }
      try await cluster.run(for: .seconds(40))
      #expect(cluster.members.allSatisfy { !$0.myself.flags.contains(.draining) && $0.coordinator != nil })
      #expect(cluster[0].health.findings.contains { $0.cause.hasPrefix("TCP is failing on node-0, node-1") })
    }
  }
}
