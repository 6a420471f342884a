import Foundation
import ShoalRaft
import ShoalTesting
import TestSupport
import Testing

// docs: begin
struct Bank: RaftStateMachine, Codable {
  struct Transfer: Codable {
    var from, to: String
    var amount: Int
  }

  static let name = "bank"
  var balances = ["alice": 100]

  mutating func apply(_ transfer: Transfer) -> Bool {
    guard transfer.amount > 0, balances[transfer.from, default: 0] >= transfer.amount else { return false }
    balances[transfer.from, default: 0] -= transfer.amount
    balances[transfer.to, default: 0] += transfer.amount
    return true
  }
}
// docs: end

/// Keeps all commands. The output is their number.
struct Journal: RaftStateMachine, Codable {
  static let name = "journal"
  var lines: [String] = []

  mutating func apply(_ line: String) -> Int {
    lines.append(line)
    return lines.count
  }
}

let threeVoters: Set<String> = ["node-0", "node-1", "node-2"]

extension TestCluster {
  fileprivate func journal(_ member: some TestMember) -> Raft<Journal> { self[member].raft(Journal.self) }
}

@Suite("Raft in complete members") struct RaftTests {
  /// Runs a test with node-0 as the leader.
  private func withJournal(
    members: Int = 3, _ change: @escaping @Sendable (inout MeshConfiguration) -> Void = { _ in },
    test: @escaping @Sendable (TestCluster) async throws -> Void
  ) async throws {
    let configure: @Sendable (inout MeshConfiguration) -> Void = {
      var raft = RaftConfiguration(initialVoters: threeVoters)
      raft.snapshotThreshold = 2_000
      ($0.components, $0.placement) = ([RaftGroup(Journal(), configuration: raft)], nil)
      change(&$0)
    }
    try await TestCluster.run(members: members, configure: configure) { cluster in
      try await cluster.journal(0).perform(.transferLeadership(to: "node-0"))
      try await cluster.run(for: .seconds(2))
      try await test(cluster)
    }
  }

  private func failure(_ body: () async throws -> some Any) async -> RaftError? {
    do { _ = try await body() } catch { return error as? RaftError }
    return nil
  }

  @Test("the example of the documentation runs")
  func example() async throws {
    let configure: @Sendable (inout MeshConfiguration) -> Void = { configuration in
      // docs: begin
      configuration.stateFile = "\(configuration.name).state"
      configuration.components = [RaftGroup(Bank(), initialVoters: ["node-0", "node-1", "node-2"])]
      // docs: end
    }
    try await TestCluster.run(members: 4, configure: configure) { cluster in
      let mesh = cluster[3]
      // docs: begin
      let bank = mesh.raft(Bank.self)
      let isPaid = try await bank.propose(Bank.Transfer(from: "alice", to: "bob", amount: 30))
      let balance = try await bank.read { $0.balances["bob"] }
      // docs: end
      #expect(isPaid && balance == 30)
      #expect(try await !bank.status().isVoter)
    }
  }

  @Test("a killed, leaving or drained leader is replaced before the election timeout", arguments: 0..<3)
  func failover(way: Int) async throws {
    try await withJournal { cluster throws in
      if way == 0 { await cluster.crash(0) }
      if way == 1 { _ = cluster.task { await cluster.leave(0) } }
      if way == 2 { try await cluster[0].drain() }
      for number in 1...100 {
        #expect(try await cluster.journal(1).propose("a", timeout: .milliseconds(way == 0 ? 700 : 50)) == number)
        try await cluster.run(for: .milliseconds(10))
      }
      #expect(try await cluster.journal(1).status().leader != "node-0")
    }
  }

  @Test("a cut-off leader answers no read, and its outcomes are true")
  func minority() async throws {
    try await withJournal { cluster throws in
      cluster.partition([0], from: [1, 2])
      #expect(await failure { try await cluster.journal(0).read(timeout: .seconds(1), \.lines) }?.code == .timedOut)
      #expect(await failure { try await cluster.journal(0).propose("a", timeout: .seconds(2)) }?.mayBeApplied == true)
      let error = await failure { try await cluster.journal(0).propose("b") }
      #expect(error?.mayBeApplied == false && error?.description.contains("has no leader") == true)
      try await cluster.journal(1).propose("c")
      let term = try await cluster.journal(1).status().term
      cluster.heal()
      #expect(try await cluster.journal(0).read(timeout: .seconds(60), \.lines) == ["c"])
      #expect(try await cluster.journal(1).status().term == term, "pre-vote keeps a returning voter from disturbing")
    }
  }

  @Test("a voter that was declared dead returns at once when its vote is needed")
  func neededVoter() async throws {
    try await withJournal { cluster throws in
      cluster.partition([2], from: [0, 1])
      try await cluster.run(for: .seconds(15))
      cluster.heal()
      await cluster.crash(0)
      #expect(try await cluster.journal(1).propose("a", timeout: .seconds(15)) == 1)
    }
  }

  @Test("calls work at both ends of a broken link")
  func brokenLink() async throws {
    try await withJournal { cluster throws in
      cluster.partition([0], from: [1])
      for number in 1...6 { #expect(try await cluster.journal(number % 3).propose("a") == number) }
    }
  }

  @Test("state and sessions outlast snapshots and a power cut of all, and reach a new learner in small messages")
  func durability() async throws {
    try await withJournal {
      $0.messaging.messageLimit = 2_048
    } test: { cluster in
      let id = try await cluster.journal(1).openSession()
      #expect(try await cluster.journal(1).propose("first", id: id) == 1)
      for _ in 2...100 { try await cluster.journal(2).propose(String(repeating: "x", count: 500)) }
      for member in 0..<3 { await cluster.powerOff(member) }
      for member in 0..<3 { _ = try await cluster.restart(member) }
      let learner = try await cluster.addMember().raft(Journal.self)
      let copy = try JSONDecoder().decode(RaftCommandID.self, from: JSONEncoder().encode(id))
      #expect(try await learner.propose("first", id: copy, timeout: .seconds(60)) == 1)
      #expect(try await learner.propose("second", id: id.next) == 101)
      #expect(await failure { try await learner.propose("first", id: id) }?.code == .sessionExpired)
      #expect(try await learner.status().snapshotIndex > 1)
    }
  }

  @Test("a command of a forgotten session is refused, not applied again", .enabled(if: isOptimised))
  func expiry() async throws {
    try await withJournal { cluster throws in
      let raft = cluster.journal(0)
      let id = try await raft.openSession()
      try await raft.propose("first", id: id)
      try await withThrowingDiscardingTaskGroup { group in
        for _ in 0..<4_096 { group.addTask { try await raft.propose("", id: raft.openSession()) } }
      }
      #expect(await failure { try await raft.propose("first", id: id) }?.code == .sessionExpired)
      #expect(try await raft.propose("new") == 4_098)
    }
  }

  @Test("an empty disk has no vote until it has caught up, so no acknowledged command is lost")
  func lostDisk() async throws {
    try await withJournal { cluster throws in
      await cluster.crash(2)
      try await cluster.journal(0).propose("a")
      await cluster.crash(0)
      _ = try await cluster.restart(1, keepingDisk: false)
      _ = try await cluster.restart(2)
      #expect(await failure { try await cluster.journal(2).read(timeout: .seconds(30), \.lines) }?.code == .timedOut)
      _ = try await cluster.restart(0)
      try await cluster.wait { try await cluster.journal(1).status().isVoter }
      try await cluster.run(for: .seconds(1))
      await cluster.crash(0)
      #expect(try await cluster.journal(1).read(\.lines) == ["a"])
    }
  }

  @Test("all voters are replaced one by one, and a newcomer still finds the leader")
  func replacement() async throws {
    try await withJournal(members: 6) { cluster in
      for number in 0..<3 {
        try await cluster.journal(5).perform(.addVoter("node-\(number + 3)"))
        try await cluster.journal(5).perform(.removeVoter("node-\(number)"))
        await cluster.leave(number)
        try await cluster.journal(4).propose("\(number)")
      }
      let newcomer = try await cluster.addMember().raft(Journal.self)
      #expect(try await newcomer.read(timeout: .seconds(60), \.lines) == ["0", "1", "2"])
      #expect(try await newcomer.status().voters == ["node-3", "node-4", "node-5"])
    }
  }

  @Test("the removal of a name without a vote succeeds, and is logged")
  func mistypedRemoval() async throws {
    try await withJournal { cluster in
      for name in ["node2", "node-2"] { try await cluster.journal(1).perform(.removeVoter(name)) }
      let warnings = cluster.timeline.filter { $0.contains("removeVoter names no known voter") }
      #expect(warnings.count == 1 && warnings.allSatisfy { $0.contains("node2") })
    }
  }

  @Test("impossible calls are refused, and change nothing")
  func refusals() async throws {
    try await withJournal(members: 4) { cluster in
      let raft = cluster.journal(1)
      await cluster.crash(2)
      try await cluster.run(for: .seconds(5))
      for change in [RaftChange.addVoter("typo"), .removeVoter("node-1"), .transferLeadership(to: "node-3")] {
        let error = await failure { try await raft.perform(change) }
        #expect(error?.code == .refused && error?.mayBeApplied == false, "\(change)")
      }
      #expect(await failure { try await raft.propose(String(repeating: "x", count: 1 << 20)) }?.code == .invalidCommand)
      #expect(await failure { try await cluster[1].raft(Bank.self).status() }?.code == .invalidConfiguration)
      #expect(await failure { try await cluster.journal(2).propose("a") }?.code == .stopped)
      #expect(try await Set(raft.status().voters) == threeVoters)
    }
  }

  @Test("under overload, exactly the accepted commands are applied", .enabled(if: isOptimised))
  func overload() async throws {
    try await withJournal { cluster throws in
      let errors = await withTaskGroup { group in
        for _ in 0..<5_000 { group.addTask { await failure { try await cluster.journal(1).propose("") } } }
        return await group.reduce(into: [RaftError]()) { if let error = $1 { $0.append(error) } }
      }
      #expect(!errors.isEmpty && errors.allSatisfy { $0.code == .overloaded && !$0.mayBeApplied })
      #expect(try await cluster.journal(2).read(\.lines.count) == 5_000 - errors.count)
    }
  }

  @Test("the last member with its disk has the state after a restart")
  func survivor() async throws {
    try await withJournal { cluster in
      try await cluster.journal(0).propose("a")
      try await cluster.run(for: .seconds(2))
      for member in 0..<3 { await cluster.crash(member) }
      for member in 0..<3 { _ = try await cluster.restart(member, keepingDisk: member == 1) }
      try await cluster.run(for: .seconds(10))
      #expect(try await cluster.journal(1).readLocal(\.lines) == ["a"])
    }
  }

  @Test("opposite changes each take effect at most once")
  func opposites() async throws {
    try await withJournal(members: 4) { cluster in
      let term = try await cluster.journal(0).status().term
      let calls = [(1, 2), (2, 1)].map { caller, target in
        cluster.task { try await cluster.journal(caller).perform(.transferLeadership(to: "node-\(target)")) }
      }
      for call in calls { _ = await call.result }
      #expect(try await cluster.journal(0).status().term == term + 1)
      let adding = cluster.task { try await cluster.journal(0).perform(.addVoter("node-3")) }
      try await cluster.wait { try await cluster.journal(3).status().isVoter }
      try await cluster.journal(1).perform(.removeVoter("node-3"))
      try await adding.value
      try await cluster.run(for: .seconds(2))
      #expect(try await cluster.journal(0).status().voters.count == 3)
    }
  }

  @Test("a command that is cancelled before a leader has got it is never applied")
  func cancellation() async throws {
    try await withJournal { cluster in
      for member in 0..<2 { await cluster.crash(member) }
      try await cluster.run(for: .seconds(3))
      let call = cluster.task { await failure { try await cluster.journal(2).propose("a", timeout: .seconds(100)) } }
      try await cluster.run(for: .seconds(1))
      call.cancel()
      #expect(try await call.value?.mayBeApplied == false)
      _ = try await cluster.restart(0)
      #expect(try await cluster.journal(2).propose("b") == 1)
    }
  }

  @Test("long commands wait for their turn, and none is dropped on the way")
  func longCommands() async throws {
    try await withJournal { cluster in
      let line = String(repeating: "x", count: 900_000)
      try await withThrowingDiscardingTaskGroup { group in
        for _ in 0..<16 { group.addTask { try await cluster.journal(1).propose(line, timeout: .milliseconds(900)) } }
      }
      #expect(try await cluster.journal(2).read(\.lines.count) == 16)
    }
  }

  private struct OlderJournal: RaftStateMachine, Codable {
    static let name = "journal"
    func apply(_ command: Int) -> Int { command }
  }

  @Test("a leader refuses a command that it cannot decode, and a follower halts")
  func olderProgram() async throws {
    try await withJournal {
      if $0.name == "node-2" { $0.components = [RaftGroup(OlderJournal(), initialVoters: threeVoters)] }
    } test: { cluster in
      let error = await failure { try await cluster[2].raft(OlderJournal.self).propose(1) }
      #expect(error?.code == .refused && error?.mayBeApplied == false)
      try await cluster.journal(0).propose("a")
      #expect(await failure { try await cluster[2].raft(OlderJournal.self).read { _ in 0 } }?.code == .halted)
      #expect(try await cluster.journal(1).propose("b") == 2)
      #expect(cluster.timeline.contains { $0.contains("has halted") })
      try await cluster.run(for: .seconds(2))
      #expect(cluster.members.map(\.health.level) == [.degraded, .degraded, .failing])
    }
  }

  @Test("two groups that were founded under one name stay apart")
  func twoGroups() async throws {
    try await withJournal(members: 4) {
      if $0.name == "node-3" { $0.components = [] }
    } test: { cluster in
      await cluster.crash(3)
      cluster.partition([3], from: [0, 1, 2])
      try await cluster.restart(3) {
        ($0.components, $0.seeds) = ([RaftGroup(Journal(), initialVoters: ["node-3"])], [])
      }
      try await cluster.journal(3).propose("other")
      await cluster.crash(3)
      cluster.heal()
      try await cluster.restart(3) { [seed = cluster[0].myself.endpoint] in
        ($0.components, $0.seeds) = ([RaftGroup(Journal(), initialVoters: ["node-3"])], ["\(seed)"])
      }
      try await cluster.settle()
      #expect(await failure { try await cluster.journal(0).perform(.addVoter("node-3")) }?.code == .timedOut)
      #expect(try await cluster.journal(3).read(\.lines) == ["other"])
      #expect(cluster.timeline.contains { $0.contains("belongs to another Raft group") })
    }
  }
}
