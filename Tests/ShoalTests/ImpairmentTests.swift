import Shoal
import ShoalCore
import ShoalTesting
import Synchronization
import Testing

/// What a cluster does about members whose service or disk fails.
@Suite struct ImpairmentTests {
  /// The services of a cluster's members.
  final class Services: Sendable {
    private struct Failure: Error, CustomStringConvertible { let description = "the database is down" }

    private let failing = Mutex<Set<String>>([])

    func fail(_ numbers: some Sequence<Int>) { failing.withLock { $0 = Set(numbers.map { "node-\($0)" }) } }

    func addCheck(to configuration: inout MeshConfiguration, startsUnavailable: Bool = false) {
      configuration.healthCheck = HealthCheck(startsUnavailable: startsUnavailable) {
        [self, name = configuration.name] in
        if failing.withLock({ $0.contains(name) }) { throw Failure() }
      }
    }
  }

  private let services = Services()

  private func withServers(
    _ count: Int, copies: Int = 3, configure: @escaping @Sendable (inout MeshConfiguration) -> Void = { _ in },
    test: @escaping @Sendable (TestCluster) async throws -> Void
  ) async throws {
    try await TestCluster.run(members: count) { configuration in
      configuration.coordination.quorum = .expectedSize(3)
      configuration.placement?.copies = copies
      services.addCheck(to: &configuration)
      configure(&configuration)
    } test: { cluster in
      try await cluster.run(for: .seconds(15))
      try await test(cluster)
    }
  }

  private static func replicas(at mesh: Mesh) -> [Set<NodeID>] { mesh.placement.map.partitions.map { Set($0.holders) } }
  private static func picks(_ pick: () -> Member?) -> Set<String> { Set((0..<30).compactMap { _ in pick()?.name }) }

  @Test("when most checks fail, replicas and votes stay, health says why, and a crash loses nothing", arguments: 3...5)
  func sharedDependency(count: Int) async throws {
    try await withServers(5) {
      $0.entryStorage = nil
    } test: { cluster in
      for number in 0..<100 { try await cluster[0].store("s", of: Int.self).set("\(number)", number) }
      let (replicas, seats) = (Self.replicas(at: cluster[0]), cluster[0].seats)
      services.fail(0..<count)
      try await cluster.run(for: .seconds(60))
      #expect(Self.replicas(at: cluster[0]) == replicas && cluster[0].seats == seats)
      #expect(cluster.members.allSatisfy { $0.health.summary.hasPrefix("Most members fail their health check") })
      let coordinator = try #require(cluster.members.first { $0.isCoordinator })
      #expect(coordinator.myself.isAvailable == (count < 5))
      #expect(Self.picks { cluster[0].pick() } == Set((count < 5 ? count..<5 : 1..<5).map { "node-\($0)" }))
      #expect((cluster[0].unreadiness == nil) == (count == 5))
      try await cluster.restart(coordinator)
      services.fail([])
      try await cluster.wait { cluster.members.allSatisfy { $0.health.level == .well } }
      #expect(try await cluster[0].store("s", of: Int.self).entries().count == 100)
    }
  }

  enum Role: CaseIterable { case notEligible, observer, withoutQuorum, onlyEligible }

  @Test(
    "an unhealthy member gets no calls whatever its role, and the cluster keeps a coordinator", arguments: Role.allCases
  )
  func roles(role: Role) async throws {
    try await TestCluster.run(members: 4) { configuration in
      configuration.placement = nil
      services.addCheck(to: &configuration)
      switch (role, configuration.name == "node-3") {
      case (.notEligible, true), (.onlyEligible, false): configuration.coordination.isEligible = false
      case (.observer, true): configuration.role = .observer
      case (.withoutQuorum, false): configuration.coordination.quorum = .expectedSize(3)
      default: break
      }
    } test: { cluster in
      let client = try await cluster.connectClient(through: [3])
      services.fail([3])
      try await cluster.run(for: .seconds(30))
      #expect(Self.picks { cluster[0].pick() } == ["node-1", "node-2"])
      #expect(Self.picks { client.pick() } == ["node-0", "node-1", "node-2"])
      #expect(cluster[0].coordinator?.name == (role == .onlyEligible ? "node-3" : "node-0"))
      // Earlier releases know only this flag.
      #expect(cluster[3].myself.flags.contains(.draining) == (role != .onlyEligible))
      #expect(cluster[0].health.level == .well && cluster[0].health.summary.contains("is unhealthy at node-3."))
      #expect(cluster[3].unreadiness != nil && !cluster[3].drainProgress.isDraining)
    }
  }

  @Test("an unhealthy member coordinates again when the last healthy one dies")
  func lastCandidate() async throws {
    try await withServers(3) { cluster in
      services.fail([0, 1])
      try await cluster.wait { cluster[2].isCoordinator }
      // A drain of the only healthy member must wait for its handover, although the others stand aside now.
      #expect(cluster[2].members.filter { $0.id != cluster[2].id }.canElect(with: nil))
      await cluster.crash(2)
      try await cluster.wait(within: .seconds(10)) { cluster[0].isCoordinator }
      try await cluster[1].store("s").set("k", [1])
    }
  }

  @Test("while all voters are unhealthy, a spare server coordinates, and no member without placement")
  func spareServer() async throws {
    try await withServers(5) {
      if $0.name == "node-3" { $0.placement = nil }
    } test: { cluster in
      services.fail(0..<3)
      try await cluster.run(for: .seconds(30))
      #expect(cluster[4].isCoordinator)
    }
  }

  @Test("an unhealthy member owns no keys, and keeps its replicas unless they are the only ones", arguments: 1...3)
  func ownership(copies: Int) async throws {
    try await withServers(4, copies: copies) { cluster in
      for number in 0..<50 { try await cluster[1].store("s", of: Int.self).set("\(number)", number) }
      let replicas = Self.replicas(at: cluster[1])
      func ownedCount() -> Int { cluster[1].placement.map.partitions.count { $0.owner == cluster[0].id } }
      services.fail([0])
      try await cluster.run(for: .seconds(30))
      #expect(ownedCount() == 0 && (Self.replicas(at: cluster[1]) == replicas) == (copies > 1))
      let version = cluster[1].placement.map.version
      try await cluster.run(for: .seconds(30))
      #expect(cluster[1].placement.map.version == version)
      services.fail([])
      try await cluster.wait { ownedCount() == 4 }
      #expect(try await cluster[0].store("s", of: Int.self).entries().count == 50)
    }
  }

  @Test("a failed check of another process, as at an agent, changes neither owners nor voters")
  func otherProcess() async throws {
    try await withServers(4) {
      $0.healthCheck?.isForOtherProcess = true
    } test: { cluster in
      let (holders, seats) = (cluster[1].placement.map.partitions.map(\.holders), cluster[1].seats)
      services.fail([0])
      try await cluster.run(for: .seconds(60))
      #expect(cluster[1].member(cluster[0].id)?.impairments == .service)
      #expect(cluster[1].placement.map.partitions.map(\.holders) == holders && cluster[1].seats == seats)
    }
  }

  @Test(
    "writes go on without a failing disk, which is replaced if possible; when most fail, no replica moves",
    arguments: [(5, 1, 3), (3, 1, 2), (5, 4, 3)])
  func disks(count: Int, failing: Int, replicas: Int) async throws {
    try await withServers(count) { cluster in
      let last = cluster[count - 1]
      for number in 0..<failing { cluster.setDisk(of: number, isFailing: true) }
      for number in 0..<32 { cluster.task { _ = try await last.store("s", of: Int.self).set("\(number)", number) } }
      try await cluster.run(for: .seconds(40))
      #expect(Self.replicas(at: last).allSatisfy { $0.count == replicas })
      #expect(
        last.health.findings.contains {
          $0.cause.hasPrefix(failing == 1 ? "The disk is failing on node-0" : "Most members")
        })
      if failing == 1 { for number in 0..<32 { try await last.store("s", of: Int.self).set("\(number)", number) } }
      for number in 0..<failing { cluster.setDisk(of: number, isFailing: false) }
      try await cluster.wait { last.health.level == .well && Self.replicas(at: last).allSatisfy { $0.count == 3 } }
    }
  }

  @Test("below the panic threshold, unhealthy members with the wanted tags get calls, but drained ones do not")
  func panic() async throws {
    try await withCluster(6) { configuration in
      (configuration.panicThreshold, configuration.tags["role"]) = (
        0.5, configuration.name == "node-0" ? "proxy" : "web"
      )
      services.addCheck(to: &configuration)
    } test: { cluster in
      let client = try await cluster.connectClient { $0.panicThreshold = 0.5 }
      try await cluster[5].drain()
      for (failing, serving) in [([1, 2], [3, 4]), ([1, 2, 3], [1, 2, 3, 4]), ([1], [2, 3, 4])] {
        services.fail(failing)
        try await cluster.run(for: .seconds(30))
        let (names, web) = (Set(serving.map { "node-\($0)" }), ["role": "web"])
        #expect(
          Self.picks { cluster[0].pick(tagged: web) } == names && Self.picks { client.pick(tagged: web) } == names)
        #expect(Set((0..<100).compactMap { cluster[4].pick(forKey: "\($0)", tagged: web)?.name }) == names)
        #expect(await cluster[0].availableMembers(tagged: web).first { _ in true }?.map(\.name) == names.sorted())
      }
    }
  }

  @Test("a panic threshold that is no share is refused", arguments: [-0.1, 50, Double.nan])
  func invalidThreshold(share: Double) {
    var configuration = MeshConfiguration(name: "a", key: nil)
    (configuration.insecure, configuration.panicThreshold) = (true, share)
    #expect(throws: MeshError.self) { try configuration.validate() }
  }

  @Test("members that start unavailable form a cluster, and get calls only after a check has passed")
  func startsUnavailable() async throws {
    services.fail(0..<4)
    try await withServers(3) {
      services.addCheck(to: &$0, startsUnavailable: true)
    } test: { cluster in
      try await cluster[0].store("s").set("k", [1])
      #expect(cluster[0].pick() == nil && cluster[0].unreadiness != nil)
      #expect(cluster[0].health.summary.contains("has not passed its health check yet: the database is down"))
      services.fail([3])
      try await cluster.wait(within: .seconds(3)) { cluster[0].members.allSatisfy(\.isAvailable) }
      let first = cluster.task { await cluster[0].events.compactMap(\.member).first { $0.name == "node-3" } }
      try await cluster.addMember()
      #expect(try await first.value.map { $0.impairments == .starting && $0.flags.contains(.draining) } == true)
    }
  }

  @Test("a hung check is cancelled, and the next one runs even if it ignores that", arguments: [true, false])
  func hungCheck(obeys: Bool) async throws {
    let counts = Mutex((begun: 0, cancelled: 0))
    let stuck = Mutex<[CheckedContinuation<Void, Never>]>([])
    try await withCluster(1) { cluster in
      let member = try await cluster.addMember { configuration in
        configuration.healthCheck = HealthCheck {
          let number = counts.withLock { counts in
            defer { counts.begun += 1 }
            return counts.begun
          }
          guard number < 4 || number == 20 else { return }
          await withTaskCancellationHandler {
            if obeys {
              try? await cluster.clock.sleep(for: .seconds(3_600))
            } else {
              await withCheckedContinuation { continuation in stuck.withLock { $0.append(continuation) } }
            }
          } onCancel: {
            counts.withLock { $0.cancelled += 1 }
          }
        }
      }
      try await cluster.wait { !member.myself.isAvailable }
      try await cluster.wait { member.myself.isAvailable }
      try await cluster.wait { counts.withLock { $0 == (21, 4) } }
      await member.shutdown()
      try await cluster.wait(within: .seconds(1)) { counts.withLock { $0.cancelled == 5 } }
      try await cluster.run(for: .seconds(10))
      #expect(counts.withLock { $0.begun } == 21)
      for continuation in stuck.withLock(\.self) { continuation.resume() }
    }
  }

  @Test("an operator's drain moves the data of an unhealthy member, and each ends by itself")
  func besideDrain() async throws {
    try await withServers(4) { cluster in
      services.fail([0])
      try await cluster.wait { !cluster[0].myself.isAvailable }
      try await cluster[0].drain()
      try await cluster.wait { Self.replicas(at: cluster[1]).allSatisfy { !$0.contains(cluster[0].id) } }
      try await cluster[0].undrain()
      #expect(!cluster[0].myself.isAvailable && !cluster[0].myself.isDrained)
      try await cluster[0].drain()
      services.fail([])
      try await cluster.run(for: .seconds(30))
      #expect(cluster[0].myself.isDrained && cluster[0].myself.impairments.isEmpty)
    }
  }

  @Test("a drain persists through crashes with its reason, until an undrain; a plain one ends at a restart")
  func persistentDrain() async throws {
    try await withServers(4) { cluster in
      try await cluster[1].drain(cluster[0].myself, timeout: .zero, reason: "new disk", persists: true)
      try await cluster[0].drain()
      try await cluster[3].drain(reason: "a look")
      for number in [0, 3] { try await cluster.restart(number) }
      try await cluster.wait { cluster[1].members.filter(\.isDrained).map(\.id) == [cluster[0].id] }
      try await cluster.wait { cluster[1].health.summary.contains("node-0 is drained.") }
      #expect(await cluster[1].facts(of: cluster[0].myself)?.drain?.reason == "new disk")
      cluster.setDisk(of: 0, isFailing: true)
      let error = await #expect(throws: MeshError.self) { try await cluster[0].undrain() }
      #expect(error?.code == .diskFailed)
      cluster.setDisk(of: 0, isFailing: false)
      try await cluster[0].undrain()
      #expect(try await cluster.restart(0).myself.isAvailable)
      let diskless = try await cluster.addMember { $0.stateFile = nil }
      await #expect(throws: MeshError.self) { try await diskless.drain(persists: true) }
      #expect(diskless.myself.isAvailable)
    }
  }
}
