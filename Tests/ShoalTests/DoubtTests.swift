import Shoal
import ShoalTesting
import Synchronization
import Testing

/// Member lists that rest on verdicts without a witness.
@Suite(.timeLimit(.minutes(20))) struct DoubtTests {
  private final class Lists: Sendable {
    let all = Mutex<[[String]]>([])
    var latest: [String]? { all.withLock { $0.last } }

    init(of mesh: Mesh, in cluster: TestCluster) {
      _ = cluster.task {
        for await members in mesh.trustedAvailableMembers() { self.all.withLock { $0.append(members.map(\.name)) } }
      }
    }
  }

  private static let names = (0..<4).map { "node-\($0)" }

  private func run(_ test: @escaping @Sendable (TestCluster, _ balancer: Mesh, Lists) async throws -> Void) async throws
  {
    try await withCluster(4) {
      $0.settings = .lan
    } test: { cluster in
      try await cluster.settle()
      try await cluster.run(for: .seconds(5))
      try await test(cluster, cluster[3], Lists(of: cluster[3], in: cluster))
    }
  }

  @Test(
    "behind a firewall, a member says that its list is doubtful, and keeps the trusted one", arguments: [true, false])
  func firewall(rejects: Bool) async throws {
    try await run { cluster, balancer, lists in
      let others = cluster.members(except: balancer.id)
      if rejects { cluster.reject([balancer], from: others) } else { cluster.partition([balancer], from: others) }
      for _ in 0..<500 {
        try await cluster.run(for: .milliseconds(100))
        try #require(balancer.isViewDoubtful || balancer.members.count(where: \.isAvailable) == 4)
      }
      #expect(balancer.members.count == 1 && balancer.trustedMembers.map(\.name) == Self.names)
      #expect(!others.contains { $0.isViewDoubtful })
      let finding = try #require(balancer.health.findings.first)
      #expect(finding.effect.contains("doubtful") && !finding.remedy.contains("evict"))
      cluster.heal()
      try await cluster.wait { cluster.isSettled && balancer.members.count == 4 && !balancer.isViewDoubtful }
      #expect(lists.all.withLock { $0.allSatisfy { $0 == Self.names } })
    }
  }

  @Test("health reports the doubt also if only workers seem dead")
  func workers() async throws {
    try await withCluster(4) {
      $0.settings = .lan
      $0.coordination.quorum = .voters(["node-0"])
      if $0.name != "node-0" { $0.coordination.role = .worker }
    } test: { cluster in
      try await cluster.run(for: .seconds(5))
      cluster.reject([cluster[0]], from: cluster.members(except: cluster[0].id))
      try await cluster.run(for: .seconds(50))
      #expect(cluster[0].members.count == 1 && cluster[0].health.findings.contains { $0.effect.contains("doubtful") })
    }
  }

  @Test("a worker that is cut off doubts its own network before it advises a recovery")
  func lostQuorum() async throws {
    try await withCluster(4) {
      $0.settings = .lan
      $0.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
      if $0.name == "node-3" { $0.coordination.role = .worker }
    } test: { cluster in
      try await cluster.run(for: .seconds(5))
      cluster.partition([cluster[3]], from: cluster.members(except: cluster[3].id))
      try await cluster.run(for: .seconds(50))
      let summary = cluster[3].health.summary
      #expect(summary.hasPrefix("Quorum lost") && summary.contains("first check the network of node-3"), "\(summary)")
    }
  }

  @Test("a confirmed failure leaves the trusted list", arguments: [true, false])
  func confirmed(isKilled: Bool) async throws {
    try await run { cluster, balancer, lists in
      if isKilled { await cluster.crash(cluster[0]) } else { await cluster.powerOff(cluster[0]) }
      try await cluster.run(for: .seconds(4))
      #expect(lists.latest == Array(Self.names[1...]) && !balancer.isViewDoubtful)
      #expect(balancer.health.findings.contains { $0.remedy.contains("evict") })
    }
  }

  @Test("a member that has really died meanwhile leaves the trusted list when another member agrees")
  func diedMeanwhile() async throws {
    try await run { cluster, balancer, lists in
      cluster.reject([balancer], from: cluster.members(except: balancer.id))
      try await cluster.wait { balancer.members.count == 1 }
      await cluster.crash(cluster[0])
      try await cluster.run(for: .seconds(10))
      #expect(lists.latest == Self.names)
      cluster.heal()
      try await cluster.wait { lists.latest == Array(Self.names[1...]) && !balancer.isViewDoubtful }
      #expect(lists.all.withLock { $0.allSatisfy { $0.count >= 3 } })
    }
  }

  @Test("with regions, the trusted list keeps them behind a firewall, and drops a lost region", arguments: 1...6)
  func regions(seed: UInt64) async throws {
    try await TestCluster.run(members: 6, seed: seed) { configuration in
      (configuration.placement, configuration.stateFile) = (nil, nil)
      configuration.tags["region"] = configuration.name < "node-3" ? "east" : "west"
    } test: { cluster in
      try await cluster.run(for: .seconds(5) + .milliseconds(seed * 300))
      let (balancer, lists) = (cluster[5], Lists(of: cluster[5], in: cluster))
      cluster.partition([balancer], from: cluster.members(except: balancer.id))
      try await cluster.run(for: .seconds(8))
      #expect(lists.all.withLock { $0.allSatisfy { $0.count == 6 } })
      cluster.heal()
      try await cluster.run(for: .seconds(10))
      lists.all.withLock { $0 = [] }
      for member in cluster.members(in: "east") { await cluster.powerOff(member) }
      try await cluster.run(for: .seconds(20))
      let counts = lists.all.withLock { $0.map(\.count) }
      #expect(counts.last == 3 && counts == counts.sorted(by: >))
    }
  }

  @Test("the last member doubts the deaths of the others until they are evicted")
  func last() async throws {
    try await run { cluster, balancer, lists in
      let others = cluster.members(except: balancer.id)
      for other in others { await cluster.crash(other) }
      try await cluster.run(for: .seconds(60))
      #expect(balancer.isViewDoubtful && lists.latest == Self.names)
      for other in others { try await balancer.evict(other.id) }
      try await cluster.wait { lists.latest == ["node-3"] && !balancer.isViewDoubtful }
    }
  }
}
