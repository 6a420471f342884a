import Shoal
import ShoalRaft
import ShoalTesting
import Synchronization
import Testing

/// Two releases of a state machine: the second adds a command, and an optional field inside an array.
private struct Shop: RaftStateMachine, Codable {
  enum Command: Codable { case add(String) }
  struct Item: Codable { var name: String }

  static let name = "shop"
  var items: [Item] = []

  mutating func apply(_ command: Command) -> Int {
    if case .add(let name) = command { items.append(Item(name: name)) }
    return items.count
  }
}

private protocol Release { static var version: Int { get } }
private enum Undeclared: Release { static let version = 0 }
private enum Declared: Release { static let version = 2 }

private struct NextShop<Kind: Release>: RaftStateMachine, Codable {
  enum Command: Codable { case add(String), price(Int) }
  struct Item: Codable {
    var name: String
    var price: Int?
  }

  static var name: String { "shop" }
  static var machineVersion: Int { Kind.version }
  static func machineVersion(for command: Command) -> Int { if case .price = command { Kind.version } else { 0 } }

  var items: [Item] = []

  mutating func apply(_ command: Command) -> Int {
    switch command {
    case .add(let name): items.append(Item(name: name))
    case .price(let price): items[0].price = price
    }
    return items.count
  }
}

/// Adds to its total what the member has, so it is not deterministic.
private struct Skewed: RaftStateMachine, Codable {
  static let name = "skewed"
  var total = 0
  var skew = 0

  private enum CodingKeys: CodingKey { case total }

  mutating func apply(_ amount: Int) -> Int {
    total += amount + exchange(&skew, with: 0)
    return total
  }

  mutating func restore(_ snapshot: [UInt8]) throws {
    total = try JSONMessageSerializer().decode(Self.self, from: snapshot).total
  }
}

@Suite("Raft through deploys, rollbacks and replaced machines") struct RaftOperationTests {
  private static func running(
    _ machine: some RaftStateMachine, snapshotThreshold: Int = 4 << 20
  ) -> @Sendable (inout MeshConfiguration) -> Void {
    {
      var raft = RaftConfiguration(initialVoters: threeVoters)
      raft.snapshotThreshold = snapshotThreshold
      ($0.components, $0.placement) = ([RaftGroup(machine, configuration: raft)], nil)
    }
  }

  private static func waitUntilHealthy(_ cluster: TestCluster) async throws {
    try await cluster.wait { cluster.isSettled && cluster.members.allSatisfy { $0.health.level == .well } }
  }

  private static func metric(_ name: String, at mesh: Mesh) -> Double? {
    mesh.metrics.first { $0.name == "shoal_raft_\(name)" }?.value
  }

  @Test(
    "a saved state founds a new group, and reaches members that start with the usual one", arguments: [true, false])
  func restored(keepsDisk: Bool) async throws {
    let saved = try await TestCluster.run(members: 3, configure: Self.running(Journal())) { cluster in
      try await cluster[0].raft(Journal.self).propose("saved")
      return try await cluster[1].raft(Journal.self).read { $0 }.snapshot()
    }
    var journal = Journal()
    try journal.restore(saved)
    try await TestCluster.run(members: 3, configure: Self.running(journal)) { cluster in
      try await cluster[0].raft(Journal.self).propose("new")
      await cluster.leave(2)
      try await cluster.restart(2, keepingDisk: keepsDisk, configure: Self.running(Journal()))
      try await cluster.addMember(configure: Self.running(Journal()))
      for mesh in cluster.members { #expect(try await mesh.raft(Journal.self).read(\.lines) == ["saved", "new"]) }
    }
  }

  private struct CountingJournal: RaftStateMachine, Codable {
    static let name = "journal"
    var lines: [String] = []
    var count = 0

    mutating func apply(_ line: String) -> Int {
      lines.append(line)
      count += 1
      return count
    }
  }

  @Test("a release may add a required property while the group has only the founder's snapshot")
  func addedProperty() async throws {
    try await TestCluster.run(members: 3, configure: Self.running(Journal(lines: ["saved"]))) { cluster in
      try await cluster[0].raft(Journal.self).propose("new")
      try await cluster.restart(2, configure: Self.running(CountingJournal()))
      // The replica differs from the others, but cannot read their snapshot. So it keeps its state.
      try await cluster.wait { cluster.timeline.contains { $0.contains("cannot read the leader's snapshot") } }
      try await cluster.run(for: .seconds(30))
      #expect(cluster[2].health.summary.contains("differs from the majority, and cannot read its snapshot"))
      try await cluster.restart(2)
      let journal = try await cluster[2].raft(CountingJournal.self).read { $0 }
      #expect(journal.lines == ["saved", "new"] && journal.count == 1)
    }
  }

  @Test("a member that is rolled back passes the fields of the newer release on, through its own snapshots")
  func rollback() async throws {
    typealias Next = NextShop<Undeclared>
    try await TestCluster.run(members: 3, configure: Self.running(Next(), snapshotThreshold: 200)) { cluster in
      let shop = cluster[0].raft(Next.self)
      try await shop.propose(.add("tea"))
      try await shop.propose(.price(7))
      for number in 0..<20 { try await shop.propose(.add("\(number)")) }
      try await cluster.run(for: .seconds(2))
      try await cluster.restart(2, configure: Self.running(Shop(), snapshotThreshold: 200))
      let before = try await cluster[2].raft(Shop.self).status().snapshotIndex
      for number in 0..<100 { try await cluster[2].raft(Shop.self).propose(.add("more \(number)")) }
      try await cluster.run(for: .seconds(30))
      #expect(try await cluster[2].raft(Shop.self).status().snapshotIndex > before)
      #expect(Self.metric("divergences_total", at: cluster[2]) == 0)
      try await cluster.restart(2, configure: Self.running(Next()))
      #expect(try await cluster[2].raft(Next.self).readLocal { $0.items.first?.price } == 7)
    }
  }

  @Test("a canary's new command is refused until all replicas have its version; then the old release cannot run")
  func canary() async throws {
    typealias Next = NextShop<Declared>
    try await TestCluster.run(members: 4, configure: Self.running(Shop())) { cluster in
      try await cluster[0].raft(Shop.self).propose(.add("tea"))
      for member in 0..<4 {
        await cluster.leave(member)
        try await cluster.restart(member, configure: Self.running(Next(), snapshotThreshold: 1))
        try await Self.waitUntilHealthy(cluster)
        let shop = cluster[0].raft(Next.self)
        try await shop.perform(.transferLeadership(to: "node-0"))
        try await cluster.run(for: .seconds(2))
        try await shop.propose(.add("\(member)"))
        guard member < 3 else { break }
        let error = await #expect(throws: RaftError.self) { try await shop.propose(.price(7), id: shop.openSession()) }
        #expect(error?.code == .refused && error?.mayBeApplied == false)
        #expect(error?.description.contains("upgrade or start node-\(member + 1)") == true)
      }
      try await cluster[3].raft(Next.self).propose(.price(7))
      await cluster.crash(1)
      for price in 0..<20 { try await cluster[2].raft(Next.self).propose(.price(price)) }
      try await cluster.run(for: .seconds(2))
      let error = await #expect(throws: (any Error).self) {
        try await cluster.restart(2, configure: Self.running(Shop()))
      }
      #expect(String(describing: error).contains("needs machineVersion 2, but this program has 0"))
    }
  }

  @Test("a replica that differs stops serving and is repaired, also the leader or a learner", arguments: [0, 1, 3])
  func repair(member: Int) async throws {
    let configure: @Sendable (inout MeshConfiguration) -> Void = {
      Self.running(Skewed(skew: $0.name == "node-\(member)" ? 1_000 : 0))(&$0)
    }
    try await TestCluster.run(members: 4, configure: configure) { cluster in
      try await cluster[2].raft(Skewed.self).perform(.transferLeadership(to: "node-0"))
      try await cluster[2].raft(Skewed.self).propose(1)
      #expect(try await cluster[member].raft(Skewed.self).read(\.total) == 1_001)
      try await cluster.wait { cluster[member].health.summary.contains("differs from the majority") }
      #expect(try await cluster[member].raft(Skewed.self).read(\.total) == 1)
      #expect(try await cluster[member].raft(Skewed.self).propose(1) == 2)
      try await cluster.run(for: .seconds(30))
      try await Self.waitUntilHealthy(cluster)
      #expect(cluster.members.map { Self.metric("divergences_total", at: $0) } == (0..<4).map { $0 == member ? 1 : 0 })
      try await cluster.restart(member, configure: Self.running(Skewed()))
      #expect(try await cluster[member].raft(Skewed.self).read(\.total) == 2)
    }
  }

  /// A machine whose JSON has its keys and values in one array.
  private struct Assignments: RaftStateMachine, Codable {
    enum CodingKeys: CodingKey { case workers }

    static let name = "assignments"
    var shift = 0
    var workers: [[Int]: Int] = [:]

    mutating func apply(_ count: Int) -> Int {
      for job in 0..<count { workers[[job]] = (job + shift) % count }
      return count
    }

    mutating func restore(_ snapshot: [UInt8]) throws {
      workers = try JSONMessageSerializer().decode(Self.self, from: snapshot).workers
    }
  }

  @Test("replicas notice that a dictionary's keys have swapped their values", arguments: [0, 1])
  func swappedValues(shift: Int) async throws {
    let configure: @Sendable (inout MeshConfiguration) -> Void = {
      Self.running(Assignments(shift: $0.name == "node-1" ? shift : 0))(&$0)
    }
    try await TestCluster.run(members: 3, configure: configure) { cluster in
      try await cluster[0].raft(Assignments.self).propose(30)
      try await cluster.run(for: .seconds(40))
      #expect(cluster.members.map { Self.metric("divergences_total", at: $0) } == [0, Double(shift), 0])
      #expect(try await cluster[1].raft(Assignments.self).read { $0.workers[[7]] } == 7)
    }
  }

  /// `Assignments` without a checksum of its pairs, as in Shoal 0.5.
  private struct OlderAssignments: RaftStateMachine {
    static let name = "assignments"
    var inner = Assignments()

    mutating func apply(_ count: Int) -> Int { inner.apply(count) }
    func snapshot() throws -> [UInt8] { try inner.snapshot() }
    mutating func restore(_ snapshot: [UInt8]) throws { try inner.restore(snapshot) }
  }

  @Test("a replica that does not compare pairs raises no alarm, and does not decide between others", arguments: [0, 1])
  func olderReplica(shift: Int) async throws {
    let configure: @Sendable (inout MeshConfiguration) -> Void = {
      guard $0.name != "node-1" else { return Self.running(OlderAssignments())(&$0) }
      Self.running(Assignments(shift: $0.name == "node-0" ? shift : 0))(&$0)
    }
    try await TestCluster.run(members: 3, configure: configure) { cluster in
      try await cluster[0].raft(Assignments.self).perform(.transferLeadership(to: "node-0"))
      try await cluster[0].raft(Assignments.self).propose(30)
      try await cluster.run(for: .seconds(40))
      #expect(cluster.members.map { Self.metric("divergences_total", at: $0) } == [0, 0, 0])
      #expect(cluster[2].health.summary.contains("no state has a majority") == (shift == 1))
    }
  }

  /// A machine that is a plain value until its first command.
  private struct Tallies: RaftStateMachine, Codable {
    final class Tally: Codable, Sendable {
      let count = Mutex(0)

      init() {}
      init(from decoder: any Decoder) throws { try count.withLock { $0 = try Int(from: decoder) } }
      func encode(to encoder: any Encoder) throws { try count.withLock { $0 }.encode(to: encoder) }
    }

    static let name = "tallies"
    var tallies: [Tally?] = Array(repeating: nil, count: 8)

    mutating func apply(_ amount: Int) -> Int {
      let tally = tallies[7] ?? Tally()
      tallies[7] = tally
      return tally.count.withLock { count in
        count += amount
        return count
      }
    }
  }

  @Test("a machine that comes to hold class instances gets snapshots without later commands")
  func laterClasses() async throws {
    let configure: @Sendable (inout MeshConfiguration) -> Void = {
      Self.running(Tallies(), snapshotThreshold: 1_024)(&$0)
    }
    try await TestCluster.run(members: 3, configure: configure) { cluster in
      let group = cluster[0].raft(Tallies.self)
      let callers = (0..<20).map { _ in cluster.task { for _ in 0..<25 { try await group.propose(1) } } }
      for caller in callers { try await caller.value }
      #expect(try await !group.read { $0.hasValueSemantics })
      for member in 0..<3 { try await cluster.restart(member) }
      for mesh in cluster.members { #expect(try await mesh.raft(Tallies.self).propose(0) == 500) }
    }
  }

  @Test("each replica says once that a machine without a checksum is not compared")
  func uncompared() async throws {
    struct Raw: RaftStateMachine {
      static let name = "raw"
      func apply(_ command: Int) -> Int { command }
      func snapshot() -> [UInt8] { [0xFF] }
      func restore(_ snapshot: [UInt8]) {}
    }
    try await TestCluster.run(members: 3, configure: Self.running(Raw())) { cluster in
      for _ in 0..<3 {
        try await cluster[0].raft(Raw.self).propose(1)
        try await cluster.run(for: .seconds(15))
      }
      #expect(cluster.timeline.count { $0.contains("is not compared with the others") } == 3)
    }
  }

  @Test("replicas that all differ report that, and none is replaced")
  func dispute() async throws {
    let configure: @Sendable (inout MeshConfiguration) -> Void = {
      Self.running(Skewed(skew: Int($0.name.suffix(1)) ?? 0))(&$0)
    }
    try await TestCluster.run(members: 3, configure: configure) { cluster in
      try await cluster[0].raft(Skewed.self).propose(1)
      try await cluster.wait { cluster.members.allSatisfy { $0.health.summary.contains("no state has a majority") } }
      for member in 0..<3 { #expect(try await cluster[member].raft(Skewed.self).read(\.total) == member + 1) }
    }
  }

  @Test(
    "distant voters get empty disks in turn; an operator who waits for health or for safety keeps the group",
    arguments: [true, false])
  func replacedMachines(waitsForHealth: Bool) async throws {
    let regions = Topology(regions: 3, latency: .milliseconds(40))
    try await TestCluster.run(members: 3, topology: regions, configure: Self.running(Journal())) { cluster in
      try await cluster[0].raft(Journal.self).propose("a")
      for member in 0..<3 {
        await cluster.leave(member)
        try await cluster.restart(member, keepingDisk: false)
        #expect(cluster[member].health.level != .well)
        if waitsForHealth { try await Self.waitUntilHealthy(cluster) }
        let next = cluster[(member + 1) % 3]
        try await cluster.wait { next.members.count == 3 && next.restartRisks[next.id] == nil }
      }
      #expect(try await cluster[0].raft(Journal.self).read(\.lines) == ["a"])
    }
  }

  @Test("health and metrics follow the voters, also at a member that never calls the group")
  func health() async throws {
    try await TestCluster.run(members: 3, configure: Self.running(Journal())) { cluster in
      try await Self.waitUntilHealthy(cluster)
      #expect(Self.metric("voters_in_sync", at: cluster[0]) == 3 && cluster[0].restartRisks.isEmpty)
      await cluster.leave(2)
      try await cluster.run(for: .seconds(3))
      #expect(cluster[0].health.summary.hasPrefix("Voters of the Raft group journal are not in sync: node-2. One more"))
      #expect(Set(cluster[0].restartRisks.keys) == [cluster[0].id, cluster[1].id])
      await cluster.leave(1)
      try await cluster.run(for: .seconds(10))
      #expect(cluster[0].health.level == .failing && cluster[0].health.summary.contains("journal has no leader"))
      #expect(Self.metric("has_leader", at: cluster[0]) == 0)
    }
  }

  @Test("former voters with empty disks join the group as learners, and do not found a second one")
  func wipedFounders() async throws {
    try await TestCluster.run(members: 4, configure: Self.running(Journal())) { cluster in
      let journal = cluster[3].raft(Journal.self)
      try await journal.propose("a")
      try await journal.perform(.addVoter("node-3"))
      for member in 0..<3 { try await journal.perform(.removeVoter("node-\(member)")) }
      for member in 0..<3 { await cluster.crash(member) }
      for member in 0..<3 { try await cluster.restart(member, keepingDisk: false) }
      for mesh in cluster.members { #expect(try await mesh.raft(Journal.self).read(\.lines) == ["a"]) }
    }
  }

  @Test("a member that keeps proposing while it leaves gets no unknown outcome", arguments: 0..<3)
  func leave(member: Int) async throws {
    try await TestCluster.run(members: 3, configure: Self.running(Journal())) { cluster in
      let journal = cluster[member].raft(Journal.self)
      let proposing = cluster.task { () -> (count: Int, error: RaftError) in
        var count = 0
        while true { do throws(RaftError) { count = try await journal.propose("a") } catch { return (count, error) } }
      }
      try await cluster.run(for: .milliseconds(1_500))
      await cluster.leave(member)
      let (count, error) = try await proposing.value
      #expect(error.code == .stopped && !error.mayBeApplied)
      #expect(try await cluster[(member + 1) % 3].raft(Journal.self).read(\.lines.count) == count)
    }
  }

  @Test("only a Codable value without class instances is copied for snapshots")
  func valueSemantics() {
    final class Box: Codable, Sendable {}
    struct Boxes: RaftStateMachine, Codable {
      static let name = "boxes"
      var boxes = ["a": [Box()]]
      func apply(_ command: Int) -> Int { command }
    }
    #expect(Journal(lines: ["a"]).hasValueSemantics && !Boxes().hasValueSemantics)
  }

  @Test("a replica that differs is repaired also under a flood of commands, and when its link breaks meanwhile")
  func repairUnderFaults() async throws {
    let configure: @Sendable (inout MeshConfiguration) -> Void = {
      Self.running(Skewed(skew: $0.name == "node-1" ? 1_000_000 : 0))(&$0)
    }
    try await TestCluster.run(members: 3, configure: configure) { cluster in
      let group = cluster[0].raft(Skewed.self)
      try await group.perform(.transferLeadership(to: "node-0"))
      let flood = (0..<8).map { _ in
        cluster.task {
          while !Task.isCancelled {
            _ = try? await group.propose(1)
            try await cluster.run(for: .milliseconds(100))
          }
        }
      }
      try await cluster.wait { cluster[1].health.summary.contains("differs from the majority") }
      cluster.blockTCP(of: 1)
      #expect((try? await cluster[1].raft(Skewed.self).read(timeout: .seconds(5), \.total)) ?? 0 < 1_000_000)
      cluster.heal()
      try await cluster.wait { (try? await cluster[1].raft(Skewed.self).read(\.total)).map { $0 < 1_000_000 } == true }
      for task in flood { task.cancel() }
      try await Self.waitUntilHealthy(cluster)
      #expect(try await cluster[1].raft(Skewed.self).read(\.total) == group.read(\.total))
    }
  }
}
