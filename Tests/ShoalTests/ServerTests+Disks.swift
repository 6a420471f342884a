import Shoal
import ShoalTesting
import Testing

/// What servers say and do when disks are lost. The histories check the promises; these tests check the remedies.
extension ServerTests {
  /// Crashes node-1 and node-2, and starts node-1 with an empty disk.
  private static func loseDiskBesideCrash(in cluster: TestCluster) async throws {
    try await cluster[0].store("s", of: Int.self).set("k", 1)
    for number in 1...2 { await cluster.crash(number) }
    try await cluster.restart(1, keepingDisk: false)
    try await cluster.run(for: .seconds(20))
  }

  @Test(
    "a voter with an empty disk makes up no majority, also after a restart, until the absent one is back",
    arguments: [Quorum.expectedSize(3), .voters(Set(servers))])
  func blankVoter(quorum: Quorum) async throws {
    try await TestCluster.run(members: 3) {
      $0.coordination.quorum = quorum
      $0.placement?.copies = 3
    } test: { cluster in
      try await Self.loseDiskBesideCrash(in: cluster)
      try await cluster.restart(1)
      try await cluster.run(for: .seconds(20))
      for mesh in cluster.members {
        #expect(mesh.coordinator == nil && mesh.health.level == .failing)
        #expect(mesh.health.summary.hasPrefix("Quorum lost. 1 of 3 voters is down: node-2. node-1 has an empty"))
      }
      try await cluster.restart(2)
      try await cluster.settle()
      #expect(try await cluster[1].store("s", of: Int.self).get("k")?.value == 1 && cluster[1].health.level == .well)
    }
  }

  @Test("an operator can go on with a voter that has lost its disk, and is told of a possible loss")
  func recoverBlankVoter() async throws {
    try await TestCluster.run(members: 3, configure: Self.server) { cluster in
      try await Self.loseDiskBesideCrash(in: cluster)
      try await cluster[1].acceptDataLoss()
      try await cluster.settle()
      #expect(try await cluster[1].store("s", of: Int.self).get("k")?.value == 1)
      #expect(cluster[0].health.findings.contains { $0.cause.contains("partitions have restarted") })
    }
  }

  @Test(
    "new servers bring the first stores to a cluster whose voters have become workers",
    arguments: [2, 3], Array(stride(from: 0, to: 6000, by: 200)))
  func firstStores(workerCount: Int, millisecondsApart: Int) async throws {
    try await TestCluster.run(members: 3) {
      ($0.coordination.quorum, $0.placement) = (.expectedSize(3), nil)
    } test: { cluster in
      try await cluster.wait { cluster.members.allSatisfy { $0.health.level == .well } }
      if workerCount == 2 { await cluster.crash(0) }
      for number in 3 - workerCount..<3 {
        try await cluster.restart(number) {
          Self.declared(&$0)
          $0.coordination.quorum = .none
          $0.seeds = Self.seeds([number == 2 ? 1 : 2])
        }
      }
      for _ in 3...5 {
        try await cluster.addMember {
          var placement = PlacementConfiguration()
          (placement.copies, placement.partitions, placement.storeMemoryLimit) = (3, 4, 1 << 24)
          ($0.placement, $0.coordination.role, $0.seeds) = (placement, .server, Self.seeds([1]))
        }
        try await cluster.run(for: .milliseconds(millisecondsApart))
      }
      try await cluster.run(for: .seconds(60))
      try await cluster[3].store("s", of: Int.self).set("k", 1)
      #expect(cluster[3].placement.map.unacknowledgedLosses == [])
    }
  }

  /// Crashes the server 0, restarts the voters 2 and 1 as workers, and adds the servers 3 and 4.
  private static func expectWaitOfNewServers(in cluster: TestCluster) async throws {
    await cluster.crash(0)
    for number in [2, 1] {
      try await cluster.run(for: .seconds(5))
      try await cluster.restart(number) {
        declared(&$0)
        $0.seeds = seeds([3 - number])
      }
    }
    for _ in 3...4 { try await cluster.addMember { $0.seeds = seeds([1]) } }
    try await cluster.run(for: .seconds(60))
    #expect(cluster[3].coordinator != nil && voters(at: cluster[3]) == servers)
    #expect(cluster[3].health.level == .failing && !cluster.timeline.contains { $0.contains("placement is disabled") })
    #expect(cluster[3].health.findings.contains { $0.remedy.contains("shoal recover") }, "\(cluster[3].health)")
  }

  @Test("workers that have replaced the disks of servers do not deny the stores after a restart")
  func workersWithNewDisks() async throws {
    try await TestCluster.run(members: 3, configure: Self.server) { cluster in
      try await cluster[0].store("s", of: Int.self).set("k", 1)
      for number in 1...2 {
        try await cluster.restart(number, keepingDisk: false, configure: Self.declared)
        try await cluster.run(for: .seconds(20))
      }
      try await Self.expectWaitOfNewServers(in: cluster)
    }
  }

  @Test("workers that have got empty disks during the wait of new servers do not deny the stores after a restart")
  func workersWithNewDisksDuringWait() async throws {
    try await TestCluster.run(members: 3, configure: Self.server) { cluster in
      try await cluster[0].store("s", of: Int.self).set("k", 1)
      try await Self.expectWaitOfNewServers(in: cluster)
      try await cluster.restart(0) {
        Self.declared(&$0)
        $0.seeds = Self.seeds([3])
      }
      for number in 1...2 {
        for keepsDisk in [false, true] {
          try await cluster.run(for: .seconds(20))
          try await cluster.restart(number, keepingDisk: keepsDisk)
        }
      }
      try await cluster.run(for: .seconds(60))
      #expect(cluster[3].health.level == .failing)
      for number in 0..<3 { try await cluster.restart(number) { $0.seeds = Self.seeds([3]) } }
      try await cluster.run(for: .seconds(60))
      #expect(try await cluster[3].store("s", of: Int.self).get("k")?.value == 1)
    }
  }

  @Test("old entries without a map are reported as a loss when the wait for the other voters ends")
  func oldEntriesWithoutMap() async throws {
    try await TestCluster.run(members: 3) {
      Self.server(&$0)
      $0.placement?.lostPartitionWait = .seconds(200)
    } test: { cluster in
      try await cluster[0].store("s", of: Int.self).set("k", 1)
      await cluster.crash(0)
      try await cluster.run(for: .seconds(20))
      try await cluster[1].store("s", of: Int.self).set("k", 2)
      try await Self.expectWaitOfNewServers(in: cluster)
      // The map lies beside the state file, so another path loses it, and keeps the entries.
      try await cluster.restart(0) { ($0.stateFile, $0.seeds) = ("other", Self.seeds([3])) }
      try await cluster.run(for: .seconds(200))
      #expect(try await cluster[3].store("s", of: Int.self).get("k")?.value == 1)
      #expect(cluster[3].placement.map.unacknowledgedLosses.count == 16)
    }
  }

  enum EndOfWait: CaseIterable { case voterReturns, operatorRecovers, timePasses }

  @Test(
    "new servers that former servers elect as workers wait for the absent voter, an operator or lostPartitionWait",
    arguments: EndOfWait.allCases)
  func newServersBesideWorkers(end: EndOfWait) async throws {
    try await TestCluster.run(members: 3) {
      Self.server(&$0)
      $0.placement?.lostPartitionWait = .seconds(200)
    } test: { cluster in
      try await cluster[0].store("s", of: Int.self).set("k", 1)
      try await cluster.restart(1, configure: Self.declared)
      try await cluster.run(for: .seconds(5))
      try await Self.expectWaitOfNewServers(in: cluster)
      switch end {
      case .voterReturns: for number in 0..<3 { try await cluster.restart(number) { $0.seeds = Self.seeds([3]) } }
      case .operatorRecovers: try await cluster[3].acceptDataLoss()
      case .timePasses: try await cluster.run(for: .seconds(140))
      }
      try await cluster.run(for: .seconds(60))
      #expect(try await cluster[3].store("s", of: Int.self).get("k")?.value == (end == .voterReturns ? 1 : nil))
      if end != .voterReturns { #expect(cluster[3].placement.map.unacknowledgedLosses.count == 16) }
    }
  }

  @Test("a disk that was replaced makes up no majority with a voter that has restarted since, and gets its vote back")
  func replacedDisk() async throws {
    try await TestCluster.run(members: 3) {
      ($0.coordination.quorum, $0.placement) = (.expectedSize(3), nil)
    } test: { cluster in
      await cluster.crash(2)
      let namesake = try await cluster.addMember { $0.name = "node-2" }
      try await cluster.run(for: .seconds(10))
      #expect(namesake.health.level == .well)
      await cluster.crash(1)
      cluster.partition([0, 3], from: [1, 2])
      for number in 1...2 { try await cluster.restart(number) { $0.seeds = Self.seeds(0..<3) } }
      try await cluster.run(for: .seconds(30))
      #expect(cluster[0].isCoordinator && cluster[1].coordinator == nil)
      #expect(cluster[1].health.summary.hasPrefix("Quorum lost. 1 of 3 voters is down: node-0."))
      await cluster.crash(3)
      cluster.heal()
      try await cluster.wait { (0..<3).allSatisfy { cluster[$0].health.level == .well } }
    }
  }

  @Test(
    "a disk that was replaced makes up no majority with a new voter that has not voted yet", arguments: [false, true])
  func replacedDiskBesideNewVoter(missesRequests: Bool) async throws {
    try await TestCluster.run(members: 3) {
      ($0.coordination.quorum, $0.placement) = (.expectedSize(3), nil)
    } test: { cluster in
      await cluster.crash(2)
      try await cluster.addMember { $0.name = "node-2" }
      try await cluster.run(for: .seconds(10))
      await cluster.leave(1)
      try await cluster.run(for: .seconds(5))
      let added = try await cluster.addMember { $0.seeds = Self.seeds([3]) }
      if missesRequests { cluster.cut(from: 0, to: 4) }
      try await cluster.wait { Self.voters(at: added).contains(added.myself.name) }
      cluster.partition([0, 3], from: [2, 4])
      try await cluster.run(for: .seconds(20))
      try await cluster.restart(2) { $0.seeds = Self.seeds([4]) }
      try await cluster.run(for: .seconds(30))
      #expect(cluster[0].isCoordinator && added.coordinator == nil)
      await cluster.crash(3)
      cluster.heal()
      try await cluster.wait { cluster.members.allSatisfy { $0.health.level == .well } }
    }
  }

  @Test("voters without state files vote again after a restart, although another voter is down")
  func withoutStateFiles() async throws {
    try await withCluster(3) {
      $0.coordination.quorum = .expectedSize(3)
    } test: { cluster in
      for number in 1...2 { await cluster.crash(number) }
      try await cluster.run(for: .seconds(10))
      try await cluster.restart(1, keepingDisk: false)
      try await cluster.wait { cluster[1].coordinator != nil }
    }
  }

  @Test("no other voter is safe to restart until a coordinator has accepted the vote of an empty disk")
  func safeBesideBlankVoter() async throws {
    try await TestCluster.run(members: 3) {
      ($0.coordination.quorum, $0.placement) = (.expectedSize(3), nil)
    } test: { cluster in
      try await cluster.restart(2, keepingDisk: false)
      try await cluster.run(for: .seconds(1))
      let risk = await cluster[0].restartRisk(of: cluster[1].myself)
      #expect(risk?.contains("node-2 has an empty disk") == true)
      #expect(cluster[0].health.level == .degraded)
      try await cluster.wait(within: .seconds(5)) { await cluster[0].restartRisk(of: cluster[1].myself) == nil }
    }
  }

  @Test("the second of three drained servers keeps its replicas, and says that no member can take them")
  func secondDrain() async throws {
    try await TestCluster.run(members: 3, configure: Self.server) { cluster in
      for number in 1...2 {
        try await cluster[number].drain()
        try await cluster.run(for: .seconds(10))
      }
      let handovers = (1...2).map { cluster[0].handover(of: cluster[$0].myself) }
      #expect(handovers.map(\.partitions) == [0, 16] && !handovers.contains(where: \.isPending))
      #expect(cluster[0].placement.map.copies == 2)
    }
  }
}
