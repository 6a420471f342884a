import Shoal
import ShoalTesting
import Synchronization
import Testing

/// Pools at members and clients, and what health and restart safety make of them. `WebHistory` plays their combinations.
@Suite(.timeLimit(.minutes(20))) struct PoolTests {
  private final class Follower: Sendable {
    let all = Mutex<[MemberPool]>([])
    var names: [String]? { all.withLock { $0.last?.members.map(\.name) } }
    var wasEmpty: Bool { all.withLock { $0.contains { $0.members.isEmpty } } }

    init(_ pools: MemberPools, in cluster: TestCluster) {
      _ = cluster.task { for await pool in pools { self.all.withLock { $0.append(pool) } } }
    }
  }

  private static let tags = ["role": "web"]
  private static let webs = ["node-3", "node-4"]

  /// Runs a test with three plain members and two web members. The first member and a client follow the pool.
  private func run(_ test: @escaping @Sendable (TestCluster, MeshClient, [Follower]) async throws -> Void) async throws
  {
    try await withCluster(5) { configuration in
      (configuration.settings, configuration.poolHoldTime) = (.lan, .seconds(60))
      if Self.webs.contains(configuration.name) { configuration.tags = Self.tags }
    } test: { cluster in
      let client = try await cluster.connectClient(through: [0]) { $0.poolHoldTime = .seconds(60) }
      let followers = [cluster[0].pools(tagged: Self.tags), client.pools(tagged: Self.tags)].map {
        Follower($0, in: cluster)
      }
      try await cluster.run(for: .seconds(20))
      try await test(cluster, client, followers)
    }
  }

  @Test("members and clients hold the last members, also if they first ask in the outage, until the time is over")
  func hold() async throws {
    try await run { cluster, _, followers in
      let late = try await cluster.connectClient("late", through: [1])
      await cluster.leave(3)
      await cluster.crash(4)
      try await cluster.run(for: .seconds(50))
      #expect(followers.allSatisfy { $0.names == Self.webs && !$0.wasEmpty })
      for pool in [cluster[1].pool(tagged: Self.tags), late.pool(tagged: Self.tags)] {
        #expect(pool.isHeld && pool.members.map(\.name) == Self.webs && !pool.members.contains(where: \.isAvailable))
      }
      #expect(cluster[0].pick(tagged: Self.tags) == nil, "the older calls hold nothing")
      try await cluster.run(for: .seconds(15))
      #expect(followers.allSatisfy { $0.names == [] })
    }
  }

  @Test("an eviction and a drain end the hold at members and clients")
  func operators() async throws {
    try await run { cluster, _, followers in
      await cluster.crash(3)
      try await cluster[4].drain()
      try await cluster.run(for: .seconds(5))
      #expect(followers.allSatisfy { $0.names == ["node-3"] })
      try await cluster[1].evict(cluster[3].id)
      try await cluster.run(for: .seconds(3))
      #expect(followers.allSatisfy { $0.names == [] })
    }
  }

  @Test("a member that left long before the others dropped out is not held", arguments: [true, false])
  func scaleDown(isDrained: Bool) async throws {
    struct Sick: Error {}
    try await run { cluster, _, followers in
      let sickAt = cluster.elapsed + .seconds(isDrained ? 1_000 : 25)
      try await cluster.restart(4) { $0.healthCheck = HealthCheck { if cluster.elapsed > sickAt { throw Sick() } } }
      await cluster.leave(3)
      try await cluster.run(for: .seconds(25))
      if isDrained { try await cluster[4].drain() }
      try await cluster.run(for: .seconds(15))
      #expect(followers.allSatisfy { $0.names == (isDrained ? [] : ["node-4"]) })
    }
  }

  @Test("a caller that has just started takes no survivor for a replacement")
  func youngCaller() async throws {
    try await run { cluster, _, _ in
      let member = try await cluster.addMember { $0.panicThreshold = 0.6 }
      let client = try await cluster.connectClient("young", through: [0]) { $0.panicThreshold = 0.6 }
      try await cluster.run(for: .seconds(2))
      await cluster.leave(3)
      try await cluster.run(for: .seconds(3))
      #expect(member.pool(tagged: Self.tags).isHeld && client.pool(tagged: Self.tags).isHeld)
    }
  }

  @Test("a member and a client that are cut off keep their pool beyond the hold time, and say so")
  func cutOff() async throws {
    try await run { cluster, client, followers in
      cluster.partition(["node-0"], from: ["node-1", "node-2", "node-3", "node-4", "client"])
      cluster.partition(["client"], from: (1...4).map { "node-\($0)" })
      try await cluster.run(for: .seconds(200))
      #expect(cluster[0].pool(tagged: Self.tags).isDoubtful && client.pool(tagged: Self.tags).isDoubtful)
      cluster.heal()
      try await cluster.wait { !cluster[0].isViewDoubtful && !client.pool(tagged: Self.tags).isDoubtful }
      try await cluster.run(for: .seconds(10))
      #expect(followers.allSatisfy { $0.names == Self.webs && !$0.wasEmpty })
    }
  }

  @Test("all callers rank alike, as pick(forKey:) does, and only changes give a new pool")
  func ranking() async throws {
    try await run { cluster, client, followers in
      for key in (0..<50).map({ "key-\($0)" }) {
        let rankings = (cluster.members.map { $0.pool() } + [client.pool()]).map { $0.owners(of: key).map(\.id) }
        #expect(Set(rankings).count == 1 && rankings[0].count == 5)
        #expect(rankings[0].first == cluster[0].pick(forKey: key)?.id)
      }
      try await cluster[1].updateTags { $0["load"] = "1" }
      try await cluster.run(for: .seconds(5))
      #expect(followers.allSatisfy { $0.all.withLock(\.count) == 1 })
    }
  }

  @Test("two load balancers that are cut off together doubt their verdicts", arguments: [5, 40], [true, false])
  func twoBalancers(size: Int, rejects: Bool) async throws {
    try await withCluster(size + 2) { configuration in
      configuration.settings = .lan
      configuration.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
      if !["node-0", "node-1", "node-2"].contains(configuration.name) { configuration.coordination.role = .worker }
    } test: { cluster in
      try await cluster.run(for: .seconds(15))
      let (balancers, others) = ([size, size + 1], Array(0..<size))
      let counts = Mutex<Set<Int>>([])
      for balancer in balancers {
        _ = cluster.task(on: balancer) { mesh in
          for await list in mesh.trustedAvailableMembers() { counts.withLock { _ = $0.insert(list.count) } }
        }
      }
      if rejects { cluster.reject(balancers, from: others) } else { cluster.partition(balancers, from: others) }
      try await cluster.run(for: .seconds(90))
      #expect(balancers.allSatisfy { cluster[$0].isViewDoubtful } && !others.contains { cluster[$0].isViewDoubtful })
      #expect(cluster[size].health.findings.contains { $0.remedy.contains("no voter confirms this") })
      cluster.heal()
      try await cluster.wait { cluster.isSettled && !balancers.contains { cluster[$0].isViewDoubtful } }
      #expect(counts.withLock { $0 } == [size + 2])
    }
  }

  @Test("the crash of a voter and a worker leaves no doubt", arguments: [true, false])
  func noFalseDoubt(hasWorkers: Bool) async throws {
    try await withCluster(30) { configuration in
      configuration.settings = .lan
      configuration.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
      let isVoter = ["node-0", "node-1", "node-2"].contains(configuration.name)
      if hasWorkers, !isVoter { configuration.coordination.role = .worker }
    } test: { cluster in
      try await cluster.run(for: .seconds(15))
      for victim in [1, 20] { await cluster.powerOff(victim) }
      try await cluster.run(for: .seconds(5))
      #expect(cluster.members.allSatisfy { !$0.isViewDoubtful && $0.pool().members.count == 28 })
    }
  }

  @Test("changing tags do not block a restart, but an unnoticed change of members does")
  func changingTags() async throws {
    try await withCluster(30) {
      $0.settings = .lan
    } service: { mesh in
      for load in 0... {
        try await mesh.clock.sleep(for: .seconds(2))
        _ = try? await mesh.updateTags { $0["load"] = "\(load)" }
      }
    } test: { cluster in
      try await cluster.run(for: .seconds(10))
      for _ in 0..<20 {
        try await cluster.run(for: .milliseconds(700))
        #expect(await cluster[0].restartRisk(of: cluster[5].myself) == nil)
      }
      cluster.partition([cluster[0]], from: cluster.members(except: cluster[0].id))
      try await cluster.wait { !cluster[0].isConverged }
      #expect(await cluster[0].restartRisk(of: cluster[5].myself) == "membership has not converged")
    }
  }

  @Test("metrics count each role")
  func metrics() async throws {
    try await run { cluster, _, _ in
      await cluster.crash(3)
      try await cluster.run(for: .seconds(5))
      let pools = cluster[0].metrics.filter { $0.labels["role"] == "web" }.map { "\($0.name) \(Int($0.value))" }
      #expect(pools == ["shoal_pool_members 2", "shoal_pool_available 1", "shoal_pool_held 0"])
    }
  }

  @Test("a hold time out of range is refused", arguments: [Duration.seconds(-1), .seconds(86_401)])
  func invalid(time: Duration) {
    var (member, client) = (MeshConfiguration(name: "a", key: nil), MeshClientConfiguration())
    (member.insecure, member.poolHoldTime, client.poolHoldTime) = (true, time, time)
    #expect(throws: MeshError.self) { try member.validate() }
    #expect(throws: MeshError.self) { try client.validate() }
  }
}
