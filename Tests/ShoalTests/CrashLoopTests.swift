import Shoal
import ShoalCore
import ShoalTesting
import TestSupport
import Testing

/// A member with entries in memory that crashes again and again, at any moment of its return.
@Suite(.timeLimit(.minutes(20))) struct CrashLoopTests {
  private static let keys = (0..<64).map { "key-\($0)" }

  /// The names of each partition's replicas.
  private static func replicas(in cluster: TestCluster) -> [Set<String?>] {
    cluster[0].placement.map.partitions.map { Set($0.holders.map { cluster[0].member($0)?.name }) }
  }

  @Test(
    "ten quick restarts of a member give its partitions to no other member, and lose no entry",
    arguments: randomSeeds("SHOAL_CRASH_SEEDS", count: 8))
  func restarts(seed: UInt64) async throws {
    let repeating = Comment(rawValue: "SHOAL_CRASH_SEEDS=\(seed) make test ONLY=CrashLoopTests")
    try await TestCluster.run(members: 5, seed: seed) { configuration in
      configuration.settings = .local
      configuration.coordination.quorum = .expectedSize(3)
      configuration.entryStorage = nil
      configuration.placement?.partitions = 32
      configuration.placement?.copies = 3
    } test: { cluster in
      for key in Self.keys { try await cluster[0].store("numbers", of: UInt64.self).set(key, seed) }
      try await cluster.run(for: .seconds(2))
      try await cluster.settle()
      let before = Self.replicas(in: cluster)
      var random = PRNG(seed: seed)
      for _ in 0..<10 {
        await cluster.crash(4)
        try await cluster.run(for: .milliseconds(random.below(1 << random.below(11))))
        try await cluster.restart(4)
        try await cluster.run(for: .milliseconds(random.below(1 << random.below(11))))
      }
      try await cluster.run(for: .seconds(2))
      try await cluster.settle()
      #expect(Self.replicas(in: cluster) == before, repeating)
      for key in Self.keys {
        #expect(try await cluster[4].store("numbers", of: UInt64.self).get(key)?.value == seed, repeating)
      }
    }
  }
}
