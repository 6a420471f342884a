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

  private static let server: Settings = {
    $0.coordination.quorum = .expectedSize(3)
    $0.placement?.copies = 3
  }
  private static let plain: Settings = { ($0.coordination.quorum, $0.placement, $0.stateFile) = (.none, nil, nil) }
  private static let declared: Settings = { ($0.coordination.role, $0.placement) = (.worker, nil) }
  private static let derived: Settings = { ($0.coordination.isEligible, $0.placement) = (false, nil) }
  private static let servers = ["node-0", "node-1", "node-2"]

  private static func seeds(_ numbers: some Sequence<Int>) -> [String] { numbers.map { "10.0.0.\($0 + 1):7946" } }
  private static func voters(at mesh: Mesh) -> [String] { mesh.seats.compactMap(\.name) }

  // MARK: The rules belong to the cluster

  @Test("workers learn the quorum and the policy, and a network partition gives them no coordinator")
  func learned() async throws {
    try await TestCluster.run(members: 3) {
      Self.server(&$0)
      $0.coordination.policy = $0.name <= "node-2" ? .rendezvous(key: "a") : .oldest
    } test: { cluster in
      let term = cluster[0].coordinator
      for _ in 0..<5 { try await cluster.addMember(configure: Self.plain) }
      try await cluster.run(for: .seconds(20))
      #expect(cluster.members.allSatisfy { $0.coordinator == term && $0.health.level == .well })
      #expect(cluster[7].quorum == .expectedSize(3) && cluster[7].coordinatorPolicy == .rendezvous(key: "a"))
      #expect(Self.voters(at: cluster[7]) == Self.servers && cluster.logCount(with: "differ") == 0)
      cluster.partition(0..<3, from: 3..<8)
      try await cluster.run(for: .seconds(30))
      try await cluster.restart(7) {
        Self.plain(&$0)
        $0.seeds = Self.seeds([6])
      }
      try await cluster.run(for: .seconds(30))
      #expect(cluster.members.filter(\.isCoordinator).map(\.id) == [term?.coordinator])
      #expect(cluster[7].health.summary.contains("3 of 3 voters are down: node-0, node-1, node-2"))
    }
  }

  @Test("joiners with another lease change no rule, and health names them")
  func otherLease() async throws {
    try await TestCluster.run(members: 3, configure: Self.server) { cluster in
      let term = cluster[0].coordinator
      for _ in 0..<4 { try await cluster.addMember { $0.coordination.leaseTime = .seconds(9) } }
      try await cluster.run(for: .seconds(60))
      #expect(cluster[0].coordinator == term && Self.voters(at: cluster[0]) == Self.servers)
      #expect(cluster[0].health.summary.contains("lease of node-3, node-4, node-5, node-6 differs"))
    }
  }

  @Test(
    "the voters change the lease, however many eligible workers keep the old one", arguments: [3, 6], [false, true])
  func newLease(count: Int, hasPlacement: Bool) async throws {
    try await TestCluster.run(members: count) {
      Self.server(&$0)
      if !hasPlacement { $0.placement = nil }
    } test: { cluster in
      for _ in 0..<4 { try await cluster.addMember { ($0.placement, $0.stateFile) = (nil, nil) } }
      for number in 0..<count {
        await cluster.leave(number)
        try await cluster.run(for: .seconds(3))
        try await cluster.restart(number) { $0.coordination.leaseTime = .seconds(3) }
        try await cluster.run(for: .seconds(20))
        #expect(!hasPlacement || (0..<count).contains { cluster[$0].isCoordinator })
      }
      #expect((0..<count).contains { cluster[$0].isCoordinator })
      let workers = (count..<count + 4).map { "node-\($0)" }.joined(separator: ", ")
      #expect(cluster[0].health.summary.contains("lease of \(workers) differs"))
    }
  }

  @Test("joiners with other rules get no vote, although they would be better voters")
  func betterJoiners() async throws {
    try await TestCluster.run(members: 3) {
      $0.coordination.quorum = .expectedSize($0.name <= "node-2" ? 3 : 1)
      if $0.name <= "node-2" { $0.placement = nil }
    } test: { cluster in
      for _ in 0..<3 { try await cluster.addMember() }
      try await cluster.run(for: .seconds(60))
      #expect(Self.voters(at: cluster[0]) == Self.servers && cluster[0].isCoordinator)
    }
  }

  @Test("one voter of three does not change the settings", arguments: 0..<3, [false, true])
  func oddVoter(kind: Int, hasTieBreaker: Bool) async throws {
    try await TestCluster.run(members: hasTieBreaker ? 4 : 3) {
      $0.coordination.quorum = .voters(Set(Self.servers))
      $0.coordination.isEligible = !hasTieBreaker || $0.name != "node-2"
    } test: { cluster in
      await cluster.leave(1)
      try await cluster.restart(1) {
        if kind == 0 { $0.placement?.copies = 1 } else { $0.coordination.leaseTime = .seconds(2 + kind) }
      }
      try await cluster.run(for: .seconds(10))
      try await cluster[0].drain()
      try await cluster.run(for: .seconds(10))
      #expect(cluster[hasTieBreaker ? 3 : 2].isCoordinator)
      try await cluster[0].undrain()
      try await cluster.run(for: .seconds(10))
      #expect(!cluster[1].myself.isEligible && cluster[0].health.summary.contains("of node-1 differs"))
    }
  }

  @Test("joiners with other settings of placement change none, and health names them", arguments: 0..<3)
  func otherPlacement(kind: Int) async throws {
    let name = ["--copies", "--lost-partition-wait", "--shared-home"][kind]
    let change: Settings = {
      switch kind {
      case 0: $0.placement?.copies = 1
      case 1: $0.placement?.lostPartitionWait = nil
      default: $0.placement?.home = .preferred("eu")
      }
    }
    try await TestCluster.run(members: 3) {
      Self.server(&$0)
      $0.coordination.policy = .highestID
    } test: { cluster in
      let term = cluster[0].coordinator
      for _ in 0..<5 { try await cluster.addMember(configure: change) }
      try await cluster.run(for: .seconds(60))
      #expect(
        cluster[0].coordinator == term && cluster[0].placement.map.partitions.allSatisfy { $0.holders.count == 3 })
      #expect((3..<8).allSatisfy { !cluster[$0].myself.isEligible })
      #expect(cluster[1].health.summary.contains("\(name) of node-3, node-4, node-5, node-6, node-7 differs"))
      for number in 0..<3 {
        await cluster.leave(number)
        try await cluster.restart(number, configure: change)
        try await cluster.run(for: .seconds(20))
      }
      #expect(cluster.members.allSatisfy { $0.myself.isEligible && !$0.health.summary.contains("differs") })
    }
  }

  @Test("one server removes the quorum of servers that were replaced by members without the setting")
  func removedUnderNewNames() async throws {
    try await TestCluster.run(members: 3, configure: Self.server) { cluster in
      try await cluster[0].store("s", of: Int.self).set("k", 1)
      for number in 0..<3 {
        try await cluster.addMember { $0.coordination.quorum = .none }
        try await cluster.run(for: .seconds(5))
        await cluster.leave(number)
      }
      try await cluster.wait { cluster[3].health.summary.contains("Quorum lost") }
      try await cluster.addMember { $0.seeds = Self.seeds([3]) }.acceptDataLoss()
      await cluster.leave(6)
      try await cluster.restart(6) { $0.coordination.quorum = .none }
      try await cluster.wait { cluster.isSettled && cluster.members.allSatisfy { $0.quorum == .none } }
      #expect(try await cluster[3].store("s", of: Int.self).get("k")?.value == 1)
    }
  }

  @Test("a rolling restart removes the quorum, and adds it again", arguments: [3, 5], [false, true])
  func removed(count: Int, namesVoters: Bool) async throws {
    let quorum: Quorum = namesVoters ? .voters(Set(Self.servers)) : .expectedSize(3)
    try await TestCluster.run(members: count) {
      $0.coordination.quorum = quorum
    } test: { cluster in
      try await cluster[0].store("s", of: Int.self).set("k", 1)
      for next in [.none, quorum] {
        for number in 0..<count {
          await cluster.leave(number)
          try await cluster.restart(number) { $0.coordination.quorum = next }
          try await cluster.run(for: .seconds(5))
          try await cluster.settle()
        }
        try await cluster.wait { cluster.members.allSatisfy { $0.health.level == .well && $0.myself.isEligible } }
        #expect(cluster.members.allSatisfy { $0.quorum == next && $0.seats.count == next.seatCount })
        #expect(try await cluster[0].store("s", of: Int.self).get("k")?.value == 1)
      }
    }
  }

  @Test("workers that have restarted without their servers return to the quorum")
  func workersFirst() async throws {
    try await TestCluster.run(members: 3, configure: Self.server) { cluster in
      for number in 0..<3 { await cluster.crash(number) }
      for number in 3..<8 {
        try await cluster.addMember {
          Self.plain(&$0)
          $0.seeds = Self.seeds(number == 3 ? [] : [3])
        }
      }
      try await cluster.wait { cluster[3].isCoordinator }
      for number in 0..<3 { try await cluster.restart(number) { $0.seeds = Self.seeds([3]) } }
      try await cluster.wait { cluster.isSettled && cluster[0].isCoordinator }
      #expect(Self.voters(at: cluster[7]) == Self.servers)
    }
  }

  @Test("a named voter without the quorum setting, and workers with coordination off, do not outvote the quorum")
  func weakMembers() async throws {
    let quorum = Quorum.voters(Set(Self.servers))
    try await withCluster(1) {
      $0.coordination.quorum = $0.name == "node-0" || $0.name == "node-2" ? quorum : .none
    } test: { cluster in
      for _ in 1...3 { try await cluster.addMember() }
      for seed in [0, 4, 4, 4] {
        try await cluster.addMember { ($0.coordination.isEnabled, $0.seeds) = (false, Self.seeds([seed])) }
      }
      await cluster.crash(0)
      try await cluster.wait { cluster[3].coordinator?.name == "node-2" }
      #expect(
        cluster[3].quorum == quorum && cluster[2].health.findings.contains { $0.cause.contains("node-1 differs") })
    }
  }

  // MARK: Votes stay with servers

  @Test("a shutdown in turn leaves no vote with a worker, and costs the coordinator no lease")
  func shutdown() async throws {
    try await TestCluster.run(members: 4, configure: Self.server) { cluster in
      for _ in 0..<2 { try await cluster.addMember(configure: Self.derived) }
      for number in [1, 2, 0] { await cluster.leave(number) }
      #expect(Self.voters(at: cluster[4]) == ["node-3"] && cluster.logCount(with: "leaseLost") == 0)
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

  @Test("when all servers are replaced gracefully, the new ones have a coordinator", arguments: 1...3, [false, true])
  func replaced(early: Int, isTogether: Bool) async throws {
    try await withCluster(3 + early, configure: Self.server) { cluster in
      for group in isTogether ? [[0, 1, 2]] : [[0], [1], [2]] {
        for leave in group.map({ number in cluster.task { await cluster.leave(number) } }) { try await leave.value }
      }
      for _ in early..<3 { try await cluster.addMember() }
      try await cluster.wait { cluster.isSettled && Self.voters(at: cluster[3]) == ["node-3", "node-4", "node-5"] }
    }
  }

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
