import Shoal
import ShoalTesting
import Testing

/// The settings that must agree belong to the cluster.
extension ServerTests {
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
}
