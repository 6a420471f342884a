import Shoal
import ShoalTesting
import Testing

/// Votes stay with servers.
extension ServerTests {
  @Test("a shutdown in turn leaves the quorum its size and no vote with a worker, and costs the coordinator no lease")
  func shutdown() async throws {
    try await TestCluster.run(members: 4, configure: Self.server) { cluster in
      for _ in 0..<2 { try await cluster.addMember(configure: Self.derived) }
      for number in [1, 2, 0] { await cluster.leave(number) }
      #expect(
        Self.voters(at: cluster[4]) == ["node-0", "node-2", "node-3"] && cluster.logCount(with: "leaseLost") == 0)
    }
  }

  @Test("votes wait for their servers, and the servers' disks alone restart the cluster", arguments: 0..<3)
  func votesWait(kind: Int) async throws {
    try await TestCluster.run(members: 3, configure: Self.server) { cluster in
      for _ in 0..<3 { try await cluster.addMember(configure: [Self.plain, Self.declared, Self.derived][kind]) }
      try await cluster[0].store("s", of: Int.self).set("k", 1)
      await cluster.crash(0)
      try await cluster.run(for: .seconds(40))
      try await cluster.restart(0)
      try await cluster.settle()
      for number in 0..<6 {
        #expect(Self.voters(at: cluster[5]) == Self.servers)
        await cluster.leave(number)
      }
      for number in 0..<2 { try await cluster.restart(number) }
      try await cluster.wait { cluster[0].health.summary.contains("1 of 3 voters is down: node-2") }
      try await cluster.restart(2)
      try await cluster.settle()
      #expect(try await cluster[0].store("s", of: Int.self).get("k")?.value == 1)
    }
  }

  @Test("a tie-breaker in a third zone keeps its vote beside spare servers, and a second one gets none")
  func tieBreaker() async throws {
    try await withCluster(1) {
      ($0.coordination.quorum, $0.tags["zone"]) = (.expectedSize(3), "a")
    } test: { cluster in
      for zone in ["a", "b", "b"] { try await cluster.addMember { $0.tags["zone"] = zone } }
      for zone in ["c", "d"] {
        try await cluster.addMember { ($0.tags["zone"], $0.coordination.isEligible) = (zone, false) }
      }
      try await cluster.run(for: .seconds(40))
      #expect(Self.voters(at: cluster[0]) == ["node-0", "node-2", "node-4"] && cluster[0].health.level == .well)
    }
  }

  @Test("servers that are shut down in turn do not leave the quorum to a newer tie-breaker")
  func shutdownBesideTieBreaker() async throws {
    try await TestCluster.run(members: 4) {
      ($0.coordination.quorum, $0.placement, $0.tags["zone"]) = (.expectedSize(3), nil, "a")
    } test: { cluster in
      try await cluster.addMember { ($0.tags["zone"], $0.coordination.isEligible) = ("b", false) }
      try await cluster.wait { cluster[0].seats.count == 3 && Self.voters(at: cluster[0]).contains("node-4") }
      for number in [3, 2, 1, 0, 4] { await cluster.leave(number) }
      for number in 0..<4 { try await cluster.restart(number) }
      try await cluster.wait { cluster[0].coordinator != nil }
    }
  }

  @Test("a tie-breaker gives its vote at once to a server in its zone")
  func tieBreakerYields() async throws {
    try await TestCluster.run(members: 3) {
      ($0.coordination.quorum, $0.coordination.isEligible) = (.expectedSize(3), $0.name != "node-2")
    } test: { cluster in
      try await cluster.run(for: .seconds(20))
      try await cluster.addMember()
      try await cluster.wait(within: .seconds(3)) { Self.voters(at: cluster[0]) == ["node-0", "node-1", "node-3"] }
    }
  }

  @Test("a vote does not move while the longer list would need members that have just started, and abstain")
  func moveBesideRestart() async throws {
    try await TestCluster.run(members: 3) {
      ($0.coordination.quorum, $0.coordination.leaseTime) = (.expectedSize(3), .seconds(5))
      ($0.placement, $0.tags["zone"]) = (nil, "a")
    } test: { cluster in
      await cluster.crash(1)
      try await cluster.run(for: .seconds(10))
      try await cluster.restart(1)
      try await cluster.addMember { $0.tags["zone"] = "b" }
      try await cluster.run(for: .seconds(4))
      #expect(Self.voters(at: cluster[0]) == Self.servers)
      try await cluster.wait { Self.voters(at: cluster[0]).contains("node-3") }
    }
  }

  @Test("a free vote goes to a server that has just joined, and not to an older member that may not coordinate")
  func newServer() async throws {
    try await TestCluster.run(members: 3) {
      ($0.coordination.quorum, $0.placement) = (.expectedSize(3), nil)
    } test: { cluster in
      try await cluster.addMember(configure: Self.derived)
      try await cluster.run(for: .seconds(20))
      try await cluster.addMember()
      await cluster.leave(1)
      try await cluster.run(for: .seconds(2))
      #expect(Self.voters(at: cluster[0]) == ["node-0", "node-2", "node-4"])
    }
  }

  @Test("a vote that moves costs no quorum if another voter has just crashed", arguments: [false, true], 0..<4)
  func moveBesideCrash(isForZone: Bool, step: Int) async throws {
    try await TestCluster.run(members: 3) {
      ($0.coordination.quorum, $0.placement, $0.tags["zone"]) = (.expectedSize(3), nil, "a")
    } test: { cluster in
      try await cluster.run(for: .seconds(20))
      try await cluster.addMember { $0.tags["zone"] = isForZone ? "b" : "a" }
      // A spare in a new zone gets a vote after 10 s.
      try await cluster.run(for: .milliseconds(9_000 + step / 2 * 700))
      await cluster.powerOff(1 + step % 2)
      if !isForZone { try await cluster[2 - step % 2].drain() }
      try await cluster.run(for: .seconds(10))
      #expect(cluster[0].isCoordinator && cluster[0].seats.count == 3)
    }
  }

  @Test("soon after a restart of all servers, writes wait for the successor of an owner that is known to be gone")
  func goneOwner() async throws {
    try await TestCluster.run(members: 3, configure: Self.server) { cluster in
      try await cluster[0].store("s", of: Int.self).set("k", 1)
      for number in 0..<3 { await cluster.crash(number) }
      for number in 0..<3 { try await cluster.restart(number) }
      try await cluster.settle()
      let gone = try #require((0..<3).first { cluster[$0].isCoordinator })
      let (id, writer) = (cluster[gone].id, cluster[(gone + 1) % 3])
      await cluster.crash(gone)
      try await cluster.wait { writer.status(of: id) == .dead }
      let writes = (0..<20).map { key in cluster.task { try await writer.store("s", of: Int.self).set("\(key)", key) } }
      for write in writes { _ = try await write.value }
    }
  }

  @Test("one server and two members that may not coordinate have a quorum, which tolerates no failure")
  func fewServers() async throws {
    try await withCluster(3) {
      ($0.coordination.quorum, $0.coordination.isEligible) = (.expectedSize(3), $0.name == "node-0")
    } test: { cluster in
      #expect(cluster[0].isCoordinator && cluster[1].health.summary.hasSuffix("tolerates no failure."))
    }
  }

  @Test("after a shutdown in turn, each member names the voters that are missing")
  func names() async throws {
    try await TestCluster.run(members: 5, configure: Self.server) { cluster in
      for number in 0..<5 { await cluster.leave(number) }
      for number in 0..<3 { try await cluster.restart(number) }
      try await cluster.run(for: .seconds(40))
      let causes = Set((0..<3).map { cluster[$0].health.findings.first?.cause ?? "" })
      #expect(causes.count == 1 && causes.allSatisfy { $0.contains("node-4") && !$0.contains("unknown") }, "\(causes)")
    }
  }

  @Test("when all servers leave for good, the new ones have a coordinator", arguments: 1...3, [false, true])
  func replaced(early: Int, isTogether: Bool) async throws {
    try await withCluster(3 + early, configure: Self.disposable) { cluster in
      for group in isTogether ? [[0, 1, 2]] : [[0], [1], [2]] {
        for leave in group.map({ number in cluster.task { await cluster.leave(number) } }) { try await leave.value }
      }
      try await cluster.wait { cluster[3].coordinator != nil }
      let isSmall = cluster[3].health.findings.contains { $0.cause == "The quorum has \(early) of 3 voters." }
      #expect(isSmall == (early < 3), "\(cluster[3].health.summary)")
      for _ in early..<3 { try await cluster.addMember() }
      try await cluster.wait { cluster.isSettled && Self.voters(at: cluster[3]) == ["node-3", "node-4", "node-5"] }
    }
  }

  @Test("servers that may leave for good keep their votes when they crash, and when all stop together")
  func staysWhole() async throws {
    try await TestCluster.run(members: 3, configure: Self.disposable) { cluster in
      await cluster.crash(2)
      try await cluster.run(for: .seconds(60))
      #expect(Self.voters(at: cluster[0]) == Self.servers)
      try await cluster.restart(2)
      try await cluster.settle()
      for leave in (0..<3).map({ number in cluster.task { await cluster.leave(number) } }) { try await leave.value }
      for number in 0..<2 { try await cluster.restart(number) }
      try await cluster.wait { cluster[0].coordinator != nil }
      #expect(Self.voters(at: cluster[0]) == Self.servers)
    }
  }

  @Test(
    "servers that leave for good behind a network partition give neither side a second coordinator",
    arguments: [[0], [0, 1], [1, 2]], [false, true])
  func leavesBehindCut(leavers: [Int], isCutFirst: Bool) async throws {
    try await TestCluster.run(members: 3, configure: Self.disposable) { cluster in
      let watcher = cluster.task {
        while cluster.members.count(where: \.isCoordinator) < 2 {
          try await cluster.clock.sleep(for: .milliseconds(50))
        }
        Issue.record("two members coordinate")
      }
      defer { watcher.cancel() }
      let others = (0..<3).filter { !leavers.contains($0) }
      if isCutFirst { cluster.partition(leavers, from: others) }
      let first = cluster.task { await cluster.leave(leavers[0]) }
      try await cluster.run(for: .milliseconds(5))
      if !isCutFirst { cluster.partition(leavers, from: others) }
      try await first.value
      try await cluster.run(for: .seconds(60))
      cluster.heal()
      try await cluster.addMember { $0.seeds = Self.seeds(0..<3) }
      let names = Self.servers.filter { $0 != "node-\(leavers[0])" } + ["node-3"]
      try await cluster.wait { cluster.isSettled && Self.voters(at: cluster[3]) == names }
    }
  }

  @Test("with acceptsAnySpare, members without state files take the votes of dead servers", arguments: [false, true])
  func anySpare(isAccepted: Bool) async throws {
    try await TestCluster.run(members: 3) {
      ($0.coordination.quorum, $0.coordination.acceptsAnySpare, $0.placement) = (.expectedSize(3), isAccepted, nil)
    } test: { cluster in
      for _ in 0..<2 { try await cluster.addMember { $0.stateFile = nil } }
      for number in [2, 1] {
        await cluster.crash(number)
        try await cluster.run(for: .seconds(35))
      }
      #expect(cluster[0].isCoordinator == isAccepted)
      for number in [2, 1] { try await cluster.restart(number) }
      try await cluster.wait { Self.voters(at: cluster[0]) == Self.servers }
    }
  }
}
