import Shoal
import ShoalCore
import ShoalTesting
import Testing

/// Choosing a member for a request.
@Suite(.timeLimit(.minutes(20))) struct PickTests {
  /// Runs a test with a member that asks, three servers, and a last member with another role.
  private func run(
    answer: @escaping @Sendable (String, String) async throws -> String,
    test: @escaping @Sendable (TestCluster) async throws -> Void
  ) async throws {
    try await withCluster(5) { configuration in
      let name = configuration.name
      configuration.tags = ["role": name == "node-4" ? "other" : "server", "weight": name == "node-3" ? "3" : "1"]
      configuration.handlers.onRequest(String.self) { text, _ in try await answer(name, text) }
    } test: {
      try await test($0)
    }
  }

  @Test("members take turns, are drawn by weight, or stay with a key, and only those with the right tags")
  func rules() async throws {
    try await run { name, _ in
      name
    } test: { cluster in
      func picks(_ rule: PickRule, _ count: Int) -> [String: Int] {
        var picks: [String: Int] = [:]
        for _ in 0..<count { picks[cluster[0].pick(rule, tagged: ["role": "server"])?.name ?? "none", default: 0] += 1 }
        return picks
      }
      #expect(picks(.roundRobin, 30) == ["node-1": 10, "node-2": 10, "node-3": 10])
      let weighted = picks(.weighted, 5_000)
      #expect((2_700...3_300).contains(weighted["node-3"] ?? 0) && weighted.count == 3)
      #expect(picks(.hash("user:7"), 30).count == 1)
      #expect(Set((0..<100).map { cluster[0].pick(.hash("user:\($0)"))?.name }).count == 4)
      #expect(picks(.custom { $0.last }, 3) == ["node-3": 3])
      #expect(cluster[0].pick(tagged: ["role": "none"]) == nil)
    }
  }

  private func server(_ number: Int, status: MemberStatus = .alive, weight: Int = 1) -> Member {
    var random = PRNG(seed: UInt64(number))
    return Member(
      name: "server-\(number)", id: NodeID(high: random.next(), low: random.next()), endpoint: Endpoint(v4: 1, port: 1),
      status: status, tags: ["zone": "\(number % 3)", "weight": "\(weight)"])
  }

  @Test("a pool that follows changes chooses as a new pool does")
  func changes() {
    var (random, members) = (PRNG(seed: 1), (0..<400).map { server($0) })
    let pools = CandidatePools()
    for round in 0..<60 {
      let (number, isAlive) = (random.below(members.count), random.below(3) > 0)
      members[number] = server(number, status: isAlive ? .alive : .dead, weight: random.below(2))
      pools.follow([.updated(members[number])])
      let (list, fresh) = (MemberLists.sorted(members), CandidatePools())
      for rule in [PickRule.roundRobin, .hash("user:\(round)")] {
        #expect(
          pools.pick(rule, tagged: [:], among: list, turn: number)
            == fresh.pick(rule, tagged: [:], among: list, turn: number))
      }
      for _ in 0..<20 {
        let (weighted, near) = (
          pools.pick(.weighted, tagged: [:], among: list, turn: 0),
          pools.pick(.nearest, tagged: [:], among: list, turn: 0)
        )
        #expect(weighted?.tags["weight"] == "1" && near?.zone == list[0].zone)
        #expect([weighted, near].allSatisfy { $0.map { $0.isAvailable && list.contains($0) } == true })
      }
    }
  }

  @Test("strings are spread evenly, and a newcomer moves few of them", arguments: [10, 256, 600])
  func hashing(count: Int) {
    let (list, pools) = (MemberLists.sorted((0..<count).map { server($0) }), CandidatePools())
    func owners() -> [NodeID?] {
      (0..<3_000).map { pools.pick(.hash("user:\($0)"), tagged: [:], among: list, turn: 0)?.id }
    }
    let before = owners()
    #expect(Dictionary(grouping: before) { $0 }.values.allSatisfy { $0.count < 2 * 3_000 / count + 10 })
    if count <= 256 {
      let hash = StableHash.hash(of: "user:0")
      #expect(before[0] == list.map(\.id).max { StableHash.combine(hash, $0.low) < StableHash.combine(hash, $1.low) })
    }
    pools.follow([.joined(server(count))])
    #expect(zip(before, owners()).count { $0 != $1 } < 3 * 3_000 / count + 10)
  }

  @Test("a member that keeps others waiting gets less, and one that has just failed a request gets none")
  func loads() async throws {
    let gate = AsyncStream<Void>.makeStream()
    try await run { name, text in
      if name == "node-1", text == "wait" { for await _ in gate.stream { break } }
      return name
    } test: { cluster in
      let (asker, slow) = (cluster[0], cluster[1].id)
      async let waiting = asker.request("wait", to: slow, expecting: String.self, timeout: .seconds(60))
      try await cluster.wait {
        let picks = (0..<300).compactMap { _ in asker.pick(.leastLoaded, tagged: ["role": "server"])?.id }
        return !picks.contains(slow)
      }
      gate.continuation.yield()
      #expect(try await waiting == "node-1")

      await cluster.crash(2)
      _ = try? await asker.request("now", to: cluster[2].id, expecting: String.self, timeout: .milliseconds(200))
      #expect((0..<100).allSatisfy { _ in asker.pick(.roundRobin, tagged: ["role": "server"])?.id != cluster[2].id })
    }
  }
}
