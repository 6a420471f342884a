import Shoal
import ShoalTesting
import Synchronization
import Testing

/// A whole member that loses most of its packets, beside other faults.
@Suite(.timeLimit(.minutes(20))) struct LossyMemberTests {
  private struct Unwell: Error {}

  /// Runs a test with six members, from the moment at which the last one sees that the first drains.
  private func run(
    configure: @escaping @Sendable (inout MeshConfiguration) -> Void = { _ in },
    test: @escaping @Sendable (TestCluster, _ lossy: Mesh, _ observer: Mesh) async throws -> Void
  ) async throws {
    try await withCluster(6) { configuration in
      configuration.settings = .lan
      configure(&configuration)
    } test: { cluster in
      try await cluster.settle()
      try await cluster.run(for: .seconds(10))
      let (lossy, observer) = (cluster[0], cluster[5])
      Self.lose(0.8, from: lossy, in: cluster)
      try await cluster.wait { observer.member(lossy.id)?.flags.contains(.draining) == true }
      try await test(cluster, lossy, observer)
    }
  }

  private static func lose(_ share: Double, from member: Mesh, in cluster: TestCluster) {
    for other in cluster.members(except: member.id) { cluster.setLink(from: member, to: other, loss: share) }
  }

  /// Lets time pass, and returns whether the member has been draining all the time.
  private func staysDrained(_ member: Mesh, for seconds: Int, in cluster: TestCluster) async throws -> Bool {
    for _ in 0..<seconds * 10 {
      try await cluster.run(for: .milliseconds(100))
      if !member.myself.flags.contains(.draining) { return false }
    }
    return true
  }

  @Test("it is not picked, and the health of the others names it")
  func avoided() async throws {
    try await run { cluster, lossy, observer in
      #expect(observer.health.findings.contains { $0.cause == "Heavy packet loss on \(lossy.myself.name)." })
      #expect((0..<20).allSatisfy { _ in observer.pick().map { $0.id != lossy.id } == true })
      #expect(cluster.logCount(with: "heavy packet loss") == 1)
      Self.lose(0, from: lossy, in: cluster)
      try await cluster.wait { observer.member(lossy.id)?.isAvailable == true && observer.health.level == .well }
    }
  }

  @Test("with a quorum, another member takes over as coordinator")
  func quorum() async throws {
    try await run {
      $0.stateFile = "/state"
      $0.coordination.quorum = .expectedSize(3)
    } test: { cluster, lossy, observer in
      try await cluster.wait { cluster.members.contains { $0.id != lossy.id && $0.isCoordinator } }
      #expect(try await staysDrained(lossy, for: 30, in: cluster))
      #expect(!lossy.isCoordinator && observer.coordinator != nil)
    }
  }

  @Test("as coordinator, it drops no replica of a healthy member", arguments: 1...8)
  func replicas(seed: UInt64) async throws {
    try await TestCluster.run(members: 6, seed: seed) { configuration in
      configuration.coordination.quorum = .expectedSize(3)
      configuration.placement?.copies = 3
    } test: { cluster in
      try await cluster.run(for: .seconds(15))
      let lossy = try #require(cluster.members.first { $0.isCoordinator })
      let healthy = lossy.placement.map.partitions.map { $0.holders.count { $0 != lossy.id } }
      Self.lose(0.8, from: lossy, in: cluster)
      for _ in 0..<200 {
        try await cluster.run(for: .milliseconds(200))
        let counts = cluster[5].placement.map.partitions.map(\.holders.count)
        try #require(zip(counts, healthy).allSatisfy { $0 >= $1 })
      }
    }
  }

  @Test("with a failing health check as well, it drains until both have ended", arguments: [true, false])
  func healthCheck(endsLossFirst: Bool) async throws {
    let isWell = Mutex(true)
    try await run { configuration in
      guard configuration.name == "node-0" else { return }
      configuration.healthCheck = HealthCheck { if !isWell.withLock({ $0 }) { throw Unwell() } }
    } test: { cluster, lossy, observer in
      isWell.withLock { $0 = false }
      #expect(try await staysDrained(lossy, for: 30, in: cluster))
      if endsLossFirst { Self.lose(0, from: lossy, in: cluster) } else { isWell.withLock { $0 = true } }
      #expect(try await staysDrained(lossy, for: 60, in: cluster))
      Self.lose(0, from: lossy, in: cluster)
      isWell.withLock { $0 = true }
      try await cluster.wait { observer.member(lossy.id)?.isAvailable == true }
    }
  }

  @Test("it can leave, and its next process is available when the loss has ended")
  func restart() async throws {
    try await run { cluster, lossy, observer in
      await cluster.leave(lossy)
      try await cluster.wait { observer.member(lossy.id)?.status.isLiving == false }
      cluster.heal()
      let next = try await cluster.restart(lossy)
      try await cluster.wait { observer.member(next.id)?.isAvailable == true && observer.health.level == .well }
    }
  }

  @Test("a member that loses TCP finds that out, and no other member blames itself")
  func lostTCP() async throws {
    try await withStores(5) { cluster in
      cluster.blockTCP(of: cluster[2])
      try await cluster.run(for: .seconds(30))
      #expect(cluster.members.filter { $0.myself.impairments.contains(.tcp) }.map(\.id) == [cluster[2].id])
    }
  }

  @Test("an overloaded member that stalls most of the time does not take that for packet loss")
  func overload() async throws {
    try await withCluster(6) {
      $0.settings = .lan
    } test: { cluster in
      try await cluster.settle()
      let slow = cluster[3]
      for _ in 0..<100 {
        cluster.pause(slow)
        try await cluster.run(for: .milliseconds(800))
        cluster.resume(slow)
        try await cluster.run(for: .milliseconds(200))
      }
      #expect(cluster.logCount(with: "heavy packet loss") == 0 && cluster.members.count == 6)
    }
  }
}
