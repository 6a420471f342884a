import Shoal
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
