import Shoal
import ShoalRecipes
import ShoalTesting
import Synchronization
import TestSupport
import Testing

/// `Mesh.acceptDataLoss()` after voters are gone for good, in virtual time.
@Suite(.timeLimit(.minutes(20))) struct LostQuorumTests {
  private static let keys = (0..<40).map { "key:\($0)" }
  private static let quorums: [Quorum] = [.expectedSize(3), .voters(["node-0", "node-1", "node-2"])]

  /// Runs a test with members that have state files, and three replicas of `keys`.
  private func run(
    _ count: Int, _ quorum: Quorum, test: @escaping @Sendable (TestCluster) async throws -> Void
  ) async throws {
    try await withStores(count, copies: 3) { configuration in
      (configuration.coordination.quorum, configuration.stateFile) = (quorum, "state")
    } test: { cluster in
      for key in Self.keys { try await cluster[0].store("s").set(key, [1]) }
      try await test(cluster)
    }
  }

  private func pointsToRecover(_ mesh: Mesh) -> Bool {
    mesh.health.findings.contains { $0.level == .failing && $0.remedy.contains("shoal recover") }
  }

  @Test(
    "the last of three voters goes on with all entries and higher tokens, and the quorum grows back",
    .enabled(if: isOptimised),
    arguments: quorums, [0, 2])
  func survivor(quorum: Quorum, number: Int) async throws {
    try await run(3, quorum) { cluster in
      let (survivor, lost) = (cluster[number], [0, 1, 2].filter { $0 != number })
      let token = try await ClusterLock("l", on: cluster[1]).withLock { $0 }
      let epoch = try #require(survivor.coordinator).epoch
      for number in lost { await cluster.powerOff(number) }
      try await cluster.wait { pointsToRecover(survivor) }
      try await survivor.acceptDataLoss()
      #expect(survivor.isCoordinator && survivor.coordinator?.epoch ?? 0 > epoch)
      #expect(try await survivor.store("s").entries().count == Self.keys.count)
      #expect(try await ClusterLock("l", on: survivor).withLock { $0 } > token)
      #expect(survivor.health.findings.contains { $0.cause == "The quorum has 1 of 3 voters." })

      // Named voters return with empty disks. With an expected size, members of any name take the votes.
      for number in lost {
        if quorum == .expectedSize(3) {
          try await cluster.addMember()
        } else {
          try await cluster.restart(number, keepingDisk: false)
        }
      }
      try await cluster.wait(within: .seconds(120)) { survivor.seats.count(where: \.isPresent) == 3 }
      try await survivor.placement.acknowledgeLosses()
      try await cluster.wait(within: .seconds(120)) { survivor.health.level == .well }
      await cluster.crash(number)
      #expect(try await cluster.members[0].store("s").entries().count == Self.keys.count)
    }
  }

  @Test(
    "members that have come under new names get the votes, at whichever member the operator asks",
    .enabled(if: isOptimised), arguments: [2, 4])
  func newNames(asked: Int) async throws {
    try await run(3, .expectedSize(3)) { cluster in
      for number in 0...1 { await cluster.crash(number) }
      for _ in 0...1 { try await cluster.addMember() }
      try await cluster.wait { pointsToRecover(cluster[asked]) }
      try await cluster.run(for: .seconds(10))
      let terms = cluster[2].reignHistory.count
      try await cluster[asked].acceptDataLoss()
      #expect(try await cluster[3].store("s").entries().count == Self.keys.count)
      try await cluster.wait { cluster.members.allSatisfy { $0.seats.count(where: \.isPresent) == 3 } }
      // The coordinator keeps its lease while the quorum grows.
      #expect(cluster.members.count(where: \.isCoordinator) == 1 && cluster[2].reignHistory.count == terms + 1)
    }
  }

  @Test("a voter that restarts alone can start the cluster again", arguments: quorums)
  func restartedAlone(quorum: Quorum) async throws {
    try await run(3, quorum) { cluster in
      for number in 0...2 { await cluster.powerOff(number) }
      let survivor = try await cluster.restart(2)
      try await cluster.wait { pointsToRecover(survivor) }
      try await survivor.acceptDataLoss()
      try await survivor.store("s").set("after", [1])
      #expect(survivor.isCoordinator && survivor.seats.count == 1)
    }
  }

  @Test("a survivor that has missed writes reports that entries may be lost, until an operator acknowledges it")
  func missedWrites() async throws {
    try await run(3, .expectedSize(3)) { cluster in
      let survivor = cluster[2]
      try await cluster[0].store("s").set("k", [1])
      cluster.partition([2], from: [0, 1])
      try await cluster.run(for: .seconds(15))
      try await cluster[0].store("s").set("k", [2])
      for number in 0...1 { await cluster.powerOff(number) }
      try await cluster.wait { pointsToRecover(survivor) }
      try await survivor.acceptDataLoss()
      func isLossReported() -> Bool {
        survivor.health.findings.contains {
          $0.effect == "Entries may be lost. Deleted keys may be back, and actors may have lost their state."
        }
      }
      #expect(try await survivor.store("s").get("k")?.value == [1])
      #expect(isLossReported())
      try await survivor.placement.acknowledgeLosses()
      try await cluster.run(for: .seconds(30))
      #expect(!isLossReported())
    }
  }

  @Test("a restarted voter that a running member refuses starts no cluster of its own")
  func refused() async throws {
    let advertised = Mutex<String?>(nil)
    try await withStores(3, copies: 3) { configuration in
      (configuration.coordination.quorum, configuration.stateFile) = (.expectedSize(3), "state")
      if let address = advertised.withLock({ $0 }) { configuration.advertise = address }
    } test: { cluster in
      advertised.withLock { $0 = "192.0.2.1:7946" }
      let restarted = try await cluster.restart(2)
      for _ in 0..<20 {
        await #expect(throws: MeshError.self) { try await restarted.acceptDataLoss() }
        #expect(!pointsToRecover(restarted))
        try await cluster.run(for: .seconds(3))
      }
    }
  }

  @Test("while a majority of the voters lives, nothing changes", arguments: quorums)
  func needless(quorum: Quorum) async throws {
    try await run(3, quorum) { cluster in
      await cluster.crash(2)
      try await cluster.wait { cluster[0].members.count == 2 }
      let reign = cluster[0].coordinator
      try await cluster[1].acceptDataLoss()
      #expect(cluster[0].coordinator == reign && cluster[0].seats.count == 3)
      #expect(try await cluster[1].store("s").entries().count == Self.keys.count)
    }
  }
}
