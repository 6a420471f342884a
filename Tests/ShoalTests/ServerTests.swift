import Foundation
import Logging
import Shoal
import ShoalTesting
import Synchronization
import TestSupport
import Testing

/// Clusters of a few servers and many workers.
@Suite struct ServerTests {
  typealias Settings = @Sendable (inout MeshConfiguration) -> Void

  static let server: Settings = {
    $0.coordination.quorum = .expectedSize(3)
    $0.placement?.copies = 3
  }
  static let disposable: Settings = {
    server(&$0)
    $0.coordination.leavesForGood = true
  }
  static let plain: Settings = { ($0.coordination.quorum, $0.placement, $0.stateFile) = (.none, nil, nil) }
  static let declared: Settings = { ($0.coordination.role, $0.placement) = (.worker, nil) }
  static let derived: Settings = { ($0.coordination.isEligible, $0.placement) = (false, nil) }
  static let servers = ["node-0", "node-1", "node-2"]

  static func seeds(_ numbers: some Sequence<Int>) -> [String] { numbers.map { "10.0.0.\($0 + 1):7946" } }
  static func voters(at mesh: Mesh) -> [String] { mesh.seats.compactMap(\.name) }

  // MARK: Growth

  @Test("new servers behind a firewall found no cluster", arguments: [false, true])
  func growth(joinsOnly: Bool) async throws {
    try await TestCluster.run(members: 6, configure: Self.server) { cluster in
      for number in 3..<6 { await cluster.leave(number) }
      cluster.reject(0..<3, from: 3..<6)
      for number in 3..<6 {
        try await cluster.restart(number, keepingDisk: false) {
          ($0.seeds, $0.membership.joinsOnly) = (Self.seeds(0..<6), joinsOnly)
        }
      }
      try await cluster.run(for: .seconds(joinsOnly ? 300 : 25))
      #expect((3..<6).allSatisfy { cluster[$0].phase == .joining })
      cluster.heal()
      try await cluster.settle()
    }
  }

  @Test("new servers that are half of their seeds found a cluster after foundingPatience", arguments: [0, 30])
  func foundingPatience(seconds: Int) async throws {
    try await TestCluster.run(members: 6, configure: Self.server) { cluster in
      for number in 0..<6 { await cluster.crash(number) }
      for number in 0..<3 {
        try await cluster.restart(number, keepingDisk: false) {
          ($0.seeds, $0.membership.foundingPatience) = (Self.seeds(0..<6), .seconds(seconds))
        }
      }
      try await cluster.run(for: .seconds(15))
      #expect((cluster[0].coordinator != nil) == (seconds == 0))
    }
  }

  @Test("the one server that may found a cluster does so, and servers that only join restart it from their disks")
  func joinsOnly() async throws {
    try await TestCluster.run(members: 4, configure: Self.server) { cluster in
      for keepsDisks in [false, true] {
        for number in 0..<4 { await cluster.crash(number) }
        for number in 0..<(keepsDisks ? 3 : 4) {
          try await cluster.restart(number, keepingDisk: keepsDisks) {
            ($0.seeds, $0.membership.joinsOnly) = (Self.seeds(0..<4), number != 3)
          }
        }
        try await cluster.wait { cluster.members.allSatisfy { $0.coordinator != nil } }
        try await cluster.run(for: .seconds(5))
      }
    }
  }

  @Test(
    "servers of a former cluster that most seeds refuse are not ready, and do not coordinate", arguments: [false, true])
  func leftovers(haveMetFirst: Bool) async throws {
    try await TestCluster.run(members: 5) {
      ($0.coordination.quorum, $0.placement) = (.voters(["node-2", "node-3", "node-4"]), nil)
    } test: { cluster in
      for number in 0..<5 { await cluster.crash(number) }
      if haveMetFirst { cluster.reject(0..<3, from: 3..<5) }
      for number in 0..<3 {
        try await cluster.restart(number, keepingDisk: false) {
          ($0.coordination.quorum, $0.seeds) = (.expectedSize(3), Self.seeds(0..<3))
        }
      }
      try await cluster.wait { cluster[0].coordinator != nil }
      for number in 3..<5 { try await cluster.restart(number) { $0.seeds = Self.seeds(0..<5) } }
      if haveMetFirst { try await cluster.wait { cluster[3].coordinator != nil } }
      cluster.heal()
      try await cluster.run(for: .seconds(20))
      for mesh in [cluster[3], cluster[4]] {
        #expect(mesh.unreadiness != nil && !mesh.isCoordinator && mesh.health.summary.contains("shoal detach"))
      }
      #expect(cluster[0].unreadiness == nil && cluster[0].coordinator != nil)
    }
  }

  // MARK: Workers are disposable

  @Test("workers follow rebuilt servers, and do not join them to the old ones", arguments: 0..<3, [false, true])
  func rebuilt(kind: Int, restarts: Bool) async throws {
    let service = ListedSeeds(Self.seeds(0..<3))
    try await TestCluster.run(members: 3, configure: Self.server) { cluster in
      // The new servers elect first, so that the workers know higher epochs.
      for _ in 0..<3 { try await cluster.addMember { $0.seeds = Self.seeds([3]) } }
      try await cluster.wait { cluster[3].coordinator != nil }
      for _ in 0..<3 {
        try await cluster.addMember {
          [Self.plain, Self.declared, Self.derived][kind](&$0)
          ($0.seeds, $0.seedProviders) = ([], [service])
        }
      }
      _ = try await cluster[0].elect()
      try await cluster.run(for: .seconds(5))
      cluster.partition(0..<3, from: 3..<9)
      service.listed.withLock { $0 = Self.seeds(3..<6) }
      for number in 6..<9 where restarts { try await cluster.restart(number) }
      func isMoved() -> Bool {
        (3..<9).allSatisfy { cluster[$0].members.count == 6 && cluster[$0].coordinator == cluster[3].coordinator }
      }
      try await cluster.wait(until: isMoved)
      try await cluster.wait(within: .seconds(20)) { cluster[3].health.level == .well }
      #expect(!cluster[6].health.findings.contains { $0.cause.contains("died") })
      cluster.heal()
      try await cluster.run(for: .seconds(120))
      #expect(isMoved() && cluster[0].members.count == 3 && cluster[0].coordinator != nil)
      #expect(!cluster[3].health.findings.contains { $0.effect.contains("Entries may be lost") })
    }
  }

  @Test("a declared worker that has crashed does not degrade health")
  func crashedWorker() async throws {
    try await TestCluster.run(members: 3, configure: Self.server) { cluster in
      let worker = try await cluster.addMember(configure: Self.declared)
      #expect(cluster[0].member(worker.id)?.quorumRole == .worker)
      await cluster.powerOff(3)
      try await cluster.wait { cluster[0].status(of: worker.id) == .dead }
      #expect(cluster[0].health.level == .well && cluster[0].health.summary.contains("1 worker has died."))
    }
  }

  @Test("contradictory roles are refused")
  func invalid() {
    let mistakes: [Settings] = [
      { $0.coordination.role = .server },
      { ($0.coordination.role, $0.coordination.quorum, $0.role) = (.server, .expectedSize(3), .observer) },
      { ($0.coordination.role, $0.membership.foundsAloneAfter) = (.worker, .seconds(5)) },
      { ($0.membership.joinsOnly, $0.membership.foundsAloneAfter) = (true, .seconds(5)) },
    ]
    for mistake in mistakes {
      var configuration = MeshConfiguration(name: "a", key: nil)
      configuration.insecure = true
      mistake(&configuration)
      #expect(throws: MeshError.self) { try configuration.validate() }
    }
  }

  /// `SHOAL_WORKERS=1000 make test ONLY=ServerTests/fleet` plays a thousand workers.
  @Test("while all workers are replaced and the servers restart in turn, no vote moves and no write is lost")
  func fleet() async throws {
    let count = ProcessInfo.processInfo.environment["SHOAL_WORKERS"].flatMap { Int($0) } ?? (isOptimised ? 30 : 3)
    try await TestCluster.run(members: 3, timeLimit: .seconds(3_600), configure: Self.server) { cluster in
      func addWorkers(_ count: Int) async throws {
        let starts = (0..<count).map { number in
          cluster.task {
            try await cluster.addMember {
              [Self.plain, Self.declared, Self.derived][number % 3](&$0)
              ($0.seeds, $0.logger.logLevel) = (Self.seeds(0..<3), .error)
            }
          }
        }
        for start in starts { _ = try await start.value }
      }
      let writes = cluster.task {
        var acknowledged: [String] = []
        for number in 0... {
          let server = cluster[number % 3]
          #expect(server.phase != .admitted || [Self.servers, []].contains(Self.voters(at: server)))
          if (try? await server.store("s", of: Int.self).set("\(number)", number)) != nil {
            acknowledged.append("\(number)")
          }
          guard (try? await cluster.clock.sleep(for: .milliseconds(50))) != nil else { break }
        }
        return acknowledged
      }
      try await addWorkers(count)
      for server in 0..<3 {
        let old = (3 + server * count / 3)..<(3 + (server + 1) * count / 3)
        let ends = old.map { number in
          cluster.task { if number % 2 == 0 { await cluster.leave(number) } else { await cluster.crash(number) } }
        }
        await cluster.leave(server)
        try await addWorkers(old.count)
        try await cluster.restart(server) { $0.seeds = Self.seeds(0..<3) }
        for end in ends { try await end.value }
        try await cluster.wait(within: .seconds(120)) { cluster[server].placement.isComplete }
      }
      try await cluster.wait(within: .seconds(120)) { cluster[0].readEngine { $0.livingCount } == count + 3 }
      writes.cancel()
      let (acknowledged, kept) = (try await writes.value, try await cluster[0].store("s", of: Int.self).entries())
      #expect(acknowledged.count > 20 && acknowledged.allSatisfy { kept[$0] != nil })
      #expect(Self.voters(at: cluster[2 + 2 * count]) == Self.servers)
    }
  }
}

/// A DNS name whose addresses a test changes.
private final class ListedSeeds: SeedProvider {
  let listed: Mutex<[String]>

  init(_ addresses: [String]) { listed = Mutex(addresses) }

  func addresses() -> [String] { listed.withLock { $0 } }
}
