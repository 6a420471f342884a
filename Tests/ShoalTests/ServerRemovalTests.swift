import Shoal
import ShoalTesting
import TestSupport
import Testing

/// Servers that stop for good, beside workers that can take neither their partitions nor their votes.
@Suite struct ServerRemovalTests {
  @Test("servers that stop in turn do not wait for workers to take their partitions", arguments: 0..<3)
  func shutDown(kind: Int) async throws {
    try await TestCluster.run(members: 3, configure: ServerTests.server) { cluster in
      try await cluster.addMember(configure: [ServerTests.plain, ServerTests.declared, ServerTests.derived][kind])
      try await cluster[0].store("s", of: Int.self).set("k", 1)
      try await cluster.run(for: .seconds(15))
      for number in 0..<3 {
        let start = cluster.elapsed
        await cluster.leave(number)
        #expect(cluster.elapsed - start < .seconds(4), "node-\(number)")
      }
    }
  }

  @Test("workers in a store's home region do not stand for the servers that it needs")
  func region() async throws {
    try await TestCluster.run(members: 3) {
      ServerTests.server(&$0)
      $0.tags["region"] = $0.name == "node-2" ? "us" : "eu"
      $0.placement?.home = .bound(to: "eu")
    } test: { cluster in
      for _ in 0..<2 {
        try await cluster.addMember {
          ServerTests.declared(&$0)
          $0.tags["region"] = "eu"
        }
      }
      try await cluster[0].store("s", of: Int.self).set("k", 1)
      try await cluster.run(for: .seconds(15))
      #expect(await cluster[0].restartRisk(of: cluster[1].myself) != nil)
      await cluster.leave(1)
      try await cluster.run(for: .seconds(5))
      #expect(cluster[0].health.findings.contains { $0.level == .failing && $0.cause.contains("has only 1 member") })
    }
  }

  @Test("after an eviction, health asks for another server, and partitions wait no longer for the old one")
  func replacement() async throws {
    try await TestCluster.run(members: 3, configure: ServerTests.server) { cluster in
      let (store, old) = (cluster[0].store("s", of: Int.self), cluster[2].id)
      try await store.set("k", 1)
      await cluster.crash(2)
      try await cluster.wait { cluster[0].status(of: old) == .dead }
      #expect(cluster[0].health.summary.contains("Start it again"))
      try await cluster[0].evict(old)
      try await cluster.run(for: .seconds(1))
      #expect(cluster[0].health.findings.first?.remedy == "Start another server for each evicted voter.")
      try await cluster.addMember()
      try await cluster.wait(within: .seconds(18)) { cluster[0].health.level == .well }
      #expect(try await store.get("k")?.value == 1)
    }
  }
}
