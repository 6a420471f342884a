import ShoalActors
import ShoalTesting
import TestSupport
import Testing

/// Whole members with stores, requests, a lock, jobs, a limit, actors, topics and readers of events, under random faults.
@Suite struct NodeCampaignTests {
  private static let seeds = randomSeeds("SHOAL_NODE_SEEDS", count: 5)

  /// Plays two minutes of faults, and returns the timeline. Every fourth seed plays graceful leaves alone, and odd seeds
  /// play faults of links and of processes at the same time. Every fifth seed has three regions.
  ///
  /// - Parameter issuer: gives all processes identities. Bans and expiries are then drawn between the other faults.
  @discardableResult
  static func play(seed: UInt64, issuer: Issuer? = nil) async throws -> [String] {
    let (workload, members, topics) = (Workload(), MemberObservers(), TopicObservers())
    let isRolling = seed.isMultiple(of: 4) && issuer == nil
    let topology = seed.isMultiple(of: 5) ? Topology(regions: 3, latency: .milliseconds(10)) : nil
    let configure: @Sendable (inout MeshConfiguration) -> Void = { configuration in
      workload.configure(&configuration)
      issuer?.configure(&configuration)
    }
    let service: @Sendable (Mesh) async throws -> Void = { mesh in
      async let events: Void = members.observe(mesh)
      async let publications: Void = topics.observe(mesh)
      try await workload.serve(mesh)
      _ = await (events, publications)
    }
    return try await TestCluster.run(
      members: 5, topology: topology, seed: seed, configure: configure, service: service
    ) { cluster in
      let start = cluster.clock.now - cluster.elapsed
      let client = try await cluster.connectClient { $0.identity = issuer?.configuration("client", role: .client) }
      async let calls: Void = workload.serve(client)
      cluster.task { await members.observe(client) }
      cluster.task { await topics.observe(client) }
      if let issuer {
        try await IdentityFaults(cluster: cluster, issuer: issuer).play(rounds: 4)
      } else if seed.isMultiple(of: 2) {
        try await cluster.injectFaults(isRolling ? [.leave] : TestCluster.Fault.allCases, for: .seconds(120))
      } else {
        async let links: Void = cluster.injectFaults(
          [.partition, .brokenLink, .oneWayCut, .slowLinks], for: .seconds(120))
        try await cluster.injectFaults([.pause, .crash, .powerLoss, .leave], for: .seconds(120))
        try await links
      }
      try await cluster.settle()
      workload.log.note { $0.isOver = true }
      await calls
      // Calls under way end, and jobs that were cut off run again.
      try await cluster.run(for: .seconds(20))
      await topics.finish(at: cluster.members)
      try await cluster.run(for: .seconds(10))
      let actors = MeshActorSystem(client)
      for key in Workload.keys {
        let ids = try await actors.actor(Ledger.self, key).all()
        workload.log.note { $0.ledgers[key] = ids }
      }
      let judge = Judge(records: workload.log.records, start: start)
      let violations =
        judge.violations + members.violations
        + topics.violations(running: Set(cluster.members.map(\.id) + [client.id]), since: start)
        + (isRolling ? judge.failedClientCalls + topics.alarms : [])
      try #require(violations.isEmpty, "\(violations.prefix(5).joined(separator: "\n"))")
      // A campaign in which little succeeds would prove nothing.
      for kind in CallLog.Kind.allCases {
        try #require(judge.records.calls.count { $0.kind == kind && $0.number != nil } > 20, "\(kind)")
      }
      try #require(Set(judge.records.lockActs.map(\.token)).count > 5)
      try #require(members.comparisons > 50 && topics.receivedCount > 500)
      try #require(cluster.isRepeatable)
      return cluster.timeline + judge.records.calls.map { "\($0.kind) \($0.caller) \($0.begin - start) \($0.outcome)" }
    }
  }

  @Test(
    "the documented guarantees hold under leaves, restarts, pauses and faults of links",
    .enabled(if: isOptimised || chosenSeeds("SHOAL_NODE_SEEDS") != nil), arguments: seeds)
  func guarantees(seed: UInt64) async {
    do { try await Self.play(seed: seed) } catch {
      Issue.record(error, "SHOAL_NODE_SEEDS=\(seed) make test ONLY=NodeCampaignTests/guarantees")
    }
  }

  @Test(
    "seeds in which a subscriber once lost publications unnoticed, or a leave cut a call off",
    .enabled(if: LongSearch.isOn, "needs SHOAL_LONG_SEARCH"),
    arguments: [9, 39, 53, 100, 880_034, 881_159, 881_253] as [UInt64])
  func found(seed: UInt64) async throws { try await Self.play(seed: seed) }

  @Test(
    "with identities, the guarantees also hold under bans and expiries", .enabled(if: isOptimised),
    arguments: randomSeeds("SHOAL_NODE_SEEDS", count: 2))
  func identities(seed: UInt64) async {
    do { try await Self.play(seed: seed, issuer: try Issuer()) } catch {
      Issue.record(error, "SHOAL_NODE_SEEDS=\(seed) make test ONLY=NodeCampaignTests/identities")
    }
  }

  @Test(
    "the same seed gives the same run, also beside itself, and another seed gives another run",
    .enabled(if: isOptimised))
  func repeatable() async throws {
    let seed = Self.seeds.lowerBound
    async let first = Self.play(seed: seed)
    async let second = Self.play(seed: seed)
    async let other = Self.play(seed: seed + 1)
    let runs = try await [first, second, other]
    let difference = zip(runs[0], runs[1]).first { $0 != $1 }
    #expect(difference == nil && runs[0].count == runs[1].count, "\(String(describing: difference))")
    #expect(runs[0].prefix(50) != runs[2].prefix(50))
  }
}
