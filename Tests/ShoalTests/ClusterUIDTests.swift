import Shoal
import ShoalTesting
import Testing

/// The UID by which clusters with a quorum stay apart.
@Suite struct ClusterUIDTests {
  private static func withQuorum(
    _ count: Int, _ quorum: Quorum = .expectedSize(3), hasDisk: Bool = true,
    test: @escaping @Sendable (TestCluster) async throws -> Void
  ) async throws {
    try await withCluster(
      count, configure: { ($0.coordination.quorum, $0.stateFile) = (quorum, hasDisk ? "state" : nil) }, test: test)
  }

  /// Replaces all members by a new cluster at the same addresses.
  private static func refound(_ cluster: TestCluster) async throws {
    for number in 0..<3 { await cluster.crash(number) }
    for number in 0..<3 { try await cluster.restart(number, keepingDisk: false) { $0.seeds = ["10.0.0.1:7946"] } }
    try await cluster.settle()
  }

  @Test(
    "all members have one UID from the first term on, and keep it when all of them restart",
    arguments: [Quorum.expectedSize(3), .expectedSize(1), .voters(["node-1", "node-2", "node-3"])])
  func kept(quorum: Quorum) async throws {
    try await Self.withQuorum(4, quorum) { cluster in
      let uid = try #require(cluster[0].clusterUID)
      #expect(cluster.members.allSatisfy { $0.clusterUID == uid })
      #expect(try await cluster.addMember().clusterUID == uid)
      try await cluster.run(for: .seconds(1))
      for number in 0..<5 { await cluster.powerOff(number) }
      for number in (0..<5).reversed() { #expect(try await cluster.restart(number).clusterUID == uid) }
      try await cluster.settle()
    }
  }

  @Test("clusters without a quorum have no UID, and merge")
  func withoutQuorum() async throws {
    try await Self.withQuorum(2, .none) { cluster in
      let other = try await cluster.addMember { $0.seeds = [] }
      try await other.join("10.0.0.1:7946")
      try await cluster.settle()
      #expect(cluster.members.allSatisfy { $0.clusterUID == nil })
    }
  }

  @Test("a join of two clusters is refused before they exchange a record, and both report it")
  func join() async throws {
    try await Self.withQuorum(1, .expectedSize(1)) { cluster in
      let other = try await cluster.addMember { $0.seeds = [] }
      try await cluster.wait { other.isCoordinator }
      let error = await #expect(throws: MeshError.self) { try await other.join("10.0.0.1:7946") }
      #expect(error?.code == .wrongCluster && error?.message.contains("shoal detach") == true)
      for mesh in cluster.members {
        #expect(mesh.members.count == 1 && mesh.departed.isEmpty)
        #expect(mesh.health.summary.contains("contacted by another cluster"))
        #expect(cluster.logCount(with: "\(mesh.myself.name): warning", "rejected a node of another cluster") == 1)
      }
      try await cluster.wait(within: .seconds(100)) { cluster.members.allSatisfy { $0.health.level == .well } }
    }
  }

  @Test("a member that returns to a new cluster at the old addresses stays outside, and says what to do")
  func returning() async throws {
    try await Self.withQuorum(4) { cluster in
      await cluster.leave(3)
      try await Self.refound(cluster)
      let old = try await cluster.restart(3) { $0.membership.foundsAloneAfter = .seconds(1) }
      try await cluster.run(for: .seconds(20))
      #expect(old.phase == .joining && cluster[0].members.count == 3)
      #expect(old.health.summary.contains("shoal detach"))
    }
  }

  @Test(
    "a client follows a new cluster at the old addresses only if the old one had no disks", arguments: [false, true])
  func client(hasDisk: Bool) async throws {
    try await Self.withQuorum(3, hasDisk: hasDisk) { cluster in
      let client = try await cluster.connectClient()
      try await Self.refound(cluster)
      try await cluster.run(for: .seconds(60))
      let isInside = client.home.map { home in cluster.members.contains { $0.id == home.id } } ?? false
      #expect(isInside == !hasDisk)
      #expect((cluster.logCount(with: "client: warning", "belongs to the cluster") > 0) == hasDisk)
    }
  }
}
