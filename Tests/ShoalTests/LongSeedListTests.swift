import Shoal
import ShoalTesting
import Synchronization
import Testing

/// One reachable seed node among many addresses that do not answer.
@Suite struct LongSeedListTests {
  private struct Registry: SeedProvider {
    let living: String
    let place: Int

    func addresses() -> [String] {
      var all = (0..<1_000).map { "10.9.\($0 / 250).\($0 % 250 + 1):7946" }
      all.insert(living, at: place)
      return all
    }
  }

  @Test(
    "a member joins through a seed anywhere in a registry, or in its settings", arguments: [0, 16, 1_000],
    [false, true])
  func member(place: Int, isRegistry: Bool) async throws {
    try await TestCluster.run(members: 1) { cluster in
      let (registry, begin) = (Registry(living: "\(cluster[0].endpoint)", place: place), cluster.elapsed)
      let joiner = try await cluster.addMember {
        ($0.seeds, $0.seedProviders) = isRegistry ? ([], [registry]) : (registry.addresses(), [])
      }
      #expect(joiner.phase == .admitted && cluster.elapsed - begin < .seconds(8))
    }
  }

  @Test(
    "a joiner with other seeds at the top of the list does not hide the member at its end",
    arguments: 1...6 as ClosedRange<UInt64>)
  func otherJoiner(seed: UInt64) async throws {
    try await TestCluster.run(members: 1, seed: seed) { cluster in
      let stuck = try await cluster.addMember { $0.seeds = ["10.8.0.1:7946"] }
      let seeds = ["\(stuck.endpoint)"] + Registry(living: "\(cluster[0].endpoint)", place: 1_000).addresses()
      let joiner = try await cluster.addMember { $0.seeds = seeds }
      try await cluster.wait(within: .seconds(20)) { joiner.phase == .admitted }
    }
  }

  @Test("a client connects through a member anywhere in its list", arguments: [0, 16, 1_000])
  func client(place: Int) async throws {
    try await TestCluster.run(members: 1) { cluster in
      let registry = Registry(living: "\(cluster[0].endpoint)", place: place)
      let client = try await cluster.connectClient(through: []) { $0.seedProviders = [registry] }
      #expect(client.home?.id == cluster[0].id)
    }
  }

  private final class CountingRegistry: SeedProvider {
    let calls = Atomic(0)

    func addresses() -> [String] {
      calls.add(1, ordering: .relaxed)
      return ["10.0.0.1:7946", "10.9.0.1:7946"]
    }
  }

  @Test("a dead address in a registry does not make members ask it more often")
  func pace() async throws {
    let registry = CountingRegistry()
    try await TestCluster.run(members: 1) {
      $0.coordination.quorum = .expectedSize(1)
    } test: { cluster in
      try await cluster.addMember { ($0.seeds, $0.seedProviders) = ([], [registry]) }
      try await cluster.run(for: .seconds(150))
    }
    #expect(registry.calls.load(ordering: .relaxed) <= 12)
  }

  @Test("a wrong key is named, although many silent addresses fail later")
  func wrongKey() async throws {
    try await TestCluster.run(members: 1) { cluster in
      let registry = Registry(living: "\(cluster[0].endpoint)", place: 500)
      let key = try ClusterKey(bytes: Array(repeating: 7, count: 32))
      let joiner = try await cluster.addMember { ($0.seeds, $0.key) = (registry.addresses(), key) }
      for _ in 0..<30 {
        #expect(joiner.joinFailure?.contains("has a different cluster key; use the same key (--key-file)") == true)
        try await cluster.run(for: .seconds(1))
      }
      #expect(cluster.logCount(with: "join attempt failed") < 40)
    }
  }
}
