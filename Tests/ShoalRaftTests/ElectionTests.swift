import ShoalCore
import ShoalRaft
import ShoalSimulator
import ShoalTesting
import Synchronization
import TestSupport
import Testing

// docs: begin
/// Follows an outside lock service. The application sets `granted` through `mesh.withComponent`.
struct OutsideLock: Election {
  static let name = "outside-lock"
  var granted: Mandate?

  func mandate(for candidacy: Candidacy, in context: inout ComponentContext) -> Mandate? { granted }
  func follow(_ event: MeshEvent, in context: inout ComponentContext) {}
  func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext) {}
}
// docs: end

@Suite("Election strategies") struct ElectionTests {
  @Sendable private static func raft(_ configuration: inout MeshConfiguration) {
    (configuration.components, configuration.placement) = ([RaftElection(initialVoters: threeVoters)], nil)
  }

  @Test(
    "under faults, each epoch has one coordinator, and whileCoordinating runs in each", .enabled(if: isOptimised),
    arguments: 1...4)
  func faults(seed: UInt64) async throws {
    let tokens = Mutex<[FencingToken]>([])
    let service: @Sendable (Mesh) async throws -> Void = { mesh in
      try await mesh.whileCoordinating { token in tokens.withLock { $0.append(token) } }
    }
    try await TestCluster.run(members: 5, seed: seed, configure: Self.raft, service: service) { cluster in
      try await cluster.injectFaults(for: .seconds(240))
      try await cluster.settle(within: .seconds(400))
      try await cluster.run(for: .seconds(1))
      let all = tokens.withLock { $0 }
      #expect(all.count > 1 && all == all.sorted() && all.last?.epoch == cluster[4].coordinator?.epoch)
      #expect(Dictionary(grouping: all, by: \.epoch).values.allSatisfy { Set($0.map(\.coordinator)).count == 1 })
    }
  }

  @Test("a paused or cut-off coordinator gets no token after its lease", arguments: [true, false])
  func lease(isPaused: Bool) async throws {
    try await TestCluster.run(members: 4, configure: Self.raft) { cluster in
      let old = cluster[try #require(cluster[3].coordinator).name]
      let (token, others) = (try old.fencingToken(), cluster.members.filter { !$0.isCoordinator })
      if isPaused { cluster.pause(old) } else { cluster.partition([old], from: others) }
      try await cluster.run(for: .seconds(1))
      #expect(throws: MeshError.self) { try old.fencingToken() }
      try await cluster.wait(within: .seconds(5)) { cluster[3].coordinator?.epoch ?? 0 > token.epoch }
    }
  }

  @Test("a coordinator that leaves hands over first")
  func leave() async throws {
    try await TestCluster.run(members: 4, configure: Self.raft) { cluster in
      await cluster.leave(try #require(cluster[3].coordinator).name)
      #expect(cluster[3].coordinator?.reason == .left)
    }
  }

  @Test("operators can elect, step down, drain and change the voters, and total order follows")
  func operations() async throws {
    try await TestCluster.run(members: 4, configure: Self.raft) { cluster in
      let topic = Topic("ledger", order: .total)
      let seen = Mutex(0)
      cluster[3].handlers.onTopic(topic) { _ in seen.withLock { $0 += 1 } }
      #expect(try await cluster[3].elect().reason == .forced)
      for reason in [ReignReason.abdicated, .drained] {
        let old = cluster[try #require(cluster[3].coordinator).name]
        if reason == .drained { try await old.drain() } else { try await old.abdicate() }
        try await cluster.wait(within: .seconds(1)) { cluster[3].coordinator?.reason == reason }
        #expect(!old.isCoordinator)
        _ = try await cluster[0].publish([1], to: topic)
      }
      try await cluster.wait { seen.withLock { $0 } == 2 }
      let group = cluster[3].raft(CoordinatorEpochs.self)
      #expect(try await group.status().commitIndex == 0, "a member without a vote gets no log")
      try await group.perform(.addVoter("node-3"))
      try await group.perform(.transferLeadership(to: "node-3"))
      try await cluster.wait(within: .seconds(1)) { cluster[0].coordinator?.name == "node-3" }
      for name in threeVoters.sorted() { try await group.perform(.removeVoter(name)) }
      try await cluster[3].abdicate()
      #expect(!cluster[3].isCoordinator)
      try await cluster.wait(within: .seconds(10)) { cluster[3].isCoordinator }
    }
  }

  @Test(
    "members with different strategies refuse each other, and epochs rise when all change", arguments: [true, false])
  func mixed(beginsWithRaft: Bool) async throws {
    let usesRaft = Atomic(beginsWithRaft)
    let configure: @Sendable (inout MeshConfiguration) -> Void = {
      $0.placement = nil
      if usesRaft.load(ordering: .relaxed) { Self.raft(&$0) }
    }
    try await TestCluster.run(members: 3, configure: configure) { cluster in
      let epoch = try #require(cluster[0].coordinator?.epoch)
      usesRaft.store(!beginsWithRaft, ordering: .relaxed)
      let error = await #expect(throws: MeshError.self) { try await cluster.restart(2) }
      #expect(error?.code == .refused && error?.message.contains("by raft.election") == true)
      for member in 0..<2 { await cluster.crash(member) }
      for member in 0..<3 { _ = try await cluster.restart(member) }
      try await cluster.settle()
      #expect(cluster[0].coordinator?.epoch ?? 0 > epoch)
    }
  }

  @Test("two clusters with different strategies do not merge")
  func merge() async throws {
    let configure: @Sendable (inout MeshConfiguration) -> Void = {
      if $0.name == "node-3" { $0.seeds = [] } else { Self.raft(&$0) }
    }
    try await TestCluster.run(members: 3, configure: configure) { cluster in
      let outsider = try await cluster.addMember()
      await #expect(throws: MeshError.self) { try await outsider.join("\(cluster[0].endpoint)") }
      #expect(outsider.members.count == 1 && cluster[0].members.count == 3)
      #expect(cluster.timeline.contains { $0.contains("different election strategy") })
    }
  }

  @Test(
    "settings that cannot work are refused at the start", arguments: ["placement", "quorum", "stateFile", "several"])
  func combinations(word: String) throws {
    var configuration = MeshConfiguration(name: "a", key: try ClusterKey.generate())
    Self.raft(&configuration)
    configuration.stateFile = word == "stateFile" ? nil : "state"
    if word == "placement" { configuration.placement = PlacementConfiguration() }
    if word == "quorum" { configuration.coordination.quorum = .expectedSize(3) }
    if word == "several" { configuration.components.append(OutsideLock()) }
    #expect(#expect(throws: MeshError.self) { try configuration.validate() }?.message.contains(word) == true)
  }

  @Test("members follow the highest epoch that a strategy grants, and never an older or impossible one")
  func custom() {
    let world = World(seed: 1)
    world.components = [OutsideLock()]
    world.start(4)
    world.run(for: .seconds(5))
    #expect(world.coordinators == [])
    for (name, epoch, winner) in [(2, 1, 2), (1, 5, 1), (3, 4, 1), (0, UInt64.max, 1), (2, 6, 2)] {
      world.withComponent(OutsideLock.self, at: "node-\(name)") { lock, _ in lock.granted = Mandate(epoch: epoch) }
      world.run(for: .seconds(2))
      #expect(world.hasOneCoordinator && world.coordinators == ["node-\(winner)"])
    }
    #expect(world.verify().isEmpty)
  }
}
