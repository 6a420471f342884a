import Shoal
import ShoalTesting
import Synchronization
import Testing

/// What an embedded service can ask and announce, and the warnings about set-ups that cannot work.
@Suite(.timeLimit(.minutes(20))) struct ServiceLifeTests {
  private struct NotWarm: Error {}

  @Test("a member is ready from its first passed check to its announcement, and works on after that")
  func readiness() async throws {
    let isWarm = Atomic(false)
    try await withCluster(3) { configuration in
      configuration.handlers.onRequest { message in message.bytes }
      guard configuration.name == "node-0" else { return }
      configuration.healthCheck = HealthCheck(startsUnavailable: true) {
        if !isWarm.load(ordering: .relaxed) { throw NotWarm() }
      }
    } test: { cluster in
      let (server, caller) = (cluster[0], cluster[1])
      let lonely = try await cluster.addMember { ($0.seeds, $0.membership.joinsOnly) = (["10.9.9.9:7946"], true) }
      #expect(!server.isReady && caller.isReady && !lonely.isReady)
      isWarm.store(true, ordering: .relaxed)
      try await cluster.wait { server.isReady && caller.pool().members.count == 3 }
      await server.announceLeave(notice: .seconds(1))
      #expect(!server.isReady && caller.pool().members.map(\.name) == ["node-1", "node-2"])
      #expect(try await server.request([1], to: caller.id) == [1])
      #expect(try await caller.request([2], to: server.id) == [2])
    }
  }

  @Test("a member with a job warns once if the coordinator has none", arguments: [true, false])
  func idleCoordinator(hasJob: Bool) async throws {
    try await withCluster(3) { _ in
    } service: { mesh in
      guard hasJob || mesh.myself.name == "node-2" else { return }
      await withDiscardingTaskGroup { group in
        for _ in 0..<2 { group.addTask { await mesh.whileCoordinating(retryAfter: .seconds(1)) { _ in } } }
      }
    } test: { cluster in
      try await cluster.run(for: .seconds(60))
      let warnings = cluster.timeline.filter { $0.contains("but the coordinator has none") }
      #expect(warnings.count == (hasJob ? 0 : 1) && warnings.allSatisfy { $0.contains("node-2: warning") })
    }
  }

  @Test("a data folder without storage for entries gets a warning", arguments: [true, false])
  func dataDirectory(hasStorage: Bool) async throws {
    try await withStores(1, copies: 1) { configuration in
      configuration.dataDirectory = "data"
      if !hasStorage { configuration.entryStorage = nil }
    } test: { cluster in
      #expect(cluster.timeline.contains { $0.contains("dataDirectory keeps no entries") } != hasStorage)
    }
  }
}
