import Foundation
import Shoal
import ShoalActors
import ShoalCRDT
import ShoalCore
import ShoalRaft
import ShoalRecipes
import ShoalTesting
import Synchronization
import TestSupport
import Testing

/// Whole members with two releases of an application, through deploys, canaries, rollbacks, replaced machines, and a
/// backup that is restored into a new cluster.
@Suite struct ReleaseCampaignTests {
  private static let seeds = randomSeeds("SHOAL_RELEASE_SEEDS", count: 6)

  @Test("nothing that was acknowledged is lost, and no field that only the new release knows", arguments: seeds)
  func guarantees(seed: UInt64) async {
    let path = FileManager.default.temporaryDirectory.appending(path: "backup-\(UUID())").path
    defer { try? FileManager.default.removeItem(atPath: path) }
    do {
      let scenario = ReleaseScenario(seed: seed, backupPath: path)
      try await scenario.restore(scenario.operate())
    } catch { Issue.record(error, "SHOAL_RELEASE_SEEDS=\(seed) make test ONLY=ReleaseCampaignTests") }
  }
}

/// What an operator does to one cluster. Even seeds use the new Raft command, and so cannot roll a full deploy back.
/// Every third seed has five members, every fifth has three regions, and in every fourth the machines crash.
private final class ReleaseScenario: Sendable {
  private enum Operation: CaseIterable { case deploy, canary, rollback, replacement }

  /// What is saved beside the backup file, and the writes from before the backup.
  struct Backup {
    let writes: [ReleaseWorkload.Write]
    let machine: [UInt8]
    let map: [UInt8]
  }

  private struct Violations: Error, CustomStringConvertible {
    let description: String
  }

  private let seed: UInt64
  private let backupPath: String
  private let workload: ReleaseWorkload
  private let systems = Mutex<[String: MeshActorSystem]>([:])

  private var count: Int { seed % 3 == 0 ? 5 : 3 }
  private var hasCrashes: Bool { seed % 4 == 3 }

  init(seed: UInt64, backupPath: String) {
    (self.seed, self.backupPath, workload) = (seed, backupPath, ReleaseWorkload(usesNewCommand: seed % 2 == 0))
  }

  private func configure(_ configuration: inout MeshConfiguration, with machine: some RaftStateMachine) {
    var raft = RaftConfiguration(initialVoters: Set((0..<count).map(\.testMemberName)))
    raft.snapshotThreshold = 1_000
    configuration.components = [RaftGroup(machine, configuration: raft)]
    configuration.coordination.quorum = .expectedSize(count)
    configuration.placement?.copies = 3
    DurableTopics.register(in: &configuration.handlers)
  }

  func operate() async throws -> Backup {
    let topology = seed % 5 == 0 ? Topology(regions: 3, latency: .milliseconds(20)) : nil
    return try await TestCluster.run(members: count, topology: topology, seed: seed, timeLimit: .seconds(3_600)) {
      [self] in
      workload.isUpgraded($0.name)
        ? configure(&$0, with: ItemMachine<NewItem>()) : configure(&$0, with: ItemMachine<OldItem>())
    } service: { [self] mesh in
      let (actors, name) = (try MeshActorSystem(mesh), mesh.myself.name)
      systems.withLock { $0[name] = actors }
      guard workload.isUpgraded(name) else { return try await workload.serve(OldItem.self, on: mesh, actors: actors) }
      try await workload.serve(NewItem.self, on: mesh, actors: actors)
    } test: { [self] cluster in
      var random = PRNG(seed: seed)
      try await waitUntilHealthy(cluster)
      for _ in 0..<1 + random.below(3) { try await play(in: cluster, &random) }
      let (writes, mesh) = (workload.records.withLock(\.writes), cluster[random.below(count)])
      let backup =
        try await workload.isUpgraded(mesh.myself.name)
        ? backUp(NewItem.self, writes, at: mesh) : backUp(OldItem.self, writes, at: mesh)
      for _ in 0..<1 + random.below(3) { try await play(in: cluster, &random) }
      try await play(.deploy, in: cluster, &random)
      try await cluster.run(for: .seconds(10))
      workload.records.withLock { $0.isOver = true }
      try await cluster.run(for: .seconds(40))
      try await check(workload.records.withLock(\.writes), in: cluster)
      try checkDeliveries()
      return backup
    }
  }

  private func play(_ operation: Operation? = nil, in cluster: TestCluster, _ random: inout PRNG) async throws {
    var members = Array(0..<count)
    random.shuffle(&members)
    let (new, old) = (members.filter(isUpgraded), members.filter { !isUpgraded($0) })
    let restarts: [(member: Int, isNew: Bool, keepsDisk: Bool)] =
      switch operation ?? Operation.allCases[random.below(4)] {
      case .deploy: old.map { ($0, true, true) }
      case .canary: old.prefix(1).map { ($0, true, true) }
      case .rollback: workload.usesNewCommand && old.isEmpty ? [] : new.map { ($0, false, true) }
      case .replacement: members.prefix(1 + random.below(count)).map { ($0, isUpgraded($0), false) }
      }
    for (member, isNew, keepsDisk) in restarts {
      if hasCrashes, random.below(2) == 0 { await cluster.crash(member) } else { await cluster.leave(member) }
      workload.records.withLock {
        if isNew { $0.upgraded.insert(member.testMemberName) } else { $0.upgraded.remove(member.testMemberName) }
      }
      try await cluster.restart(member, keepingDisk: keepsDisk)
      try await waitUntilHealthy(cluster)
    }
    try await cluster.run(for: .milliseconds(random.below(15_000)))
  }

  private func isUpgraded(_ member: Int) -> Bool { workload.isUpgraded(member.testMemberName) }

  /// The old release reports the entries that it cannot decode for as long as it runs.
  private func waitUntilHealthy(_ cluster: TestCluster) async throws {
    try await cluster.wait(within: .seconds(180)) {
      cluster.isSettled && cluster.members.flatMap(\.health.findings).allSatisfy { $0.cause.contains("cannot decode") }
    }
  }

  private func backUp<Item: ReleaseItem>(_ type: Item.Type, _ writes: [ReleaseWorkload.Write], at mesh: Mesh)
    async throws -> Backup
  {
    try await mesh.backup(to: backupPath)
    return Backup(
      writes: writes, machine: try await mesh.raft(ItemMachine<Item>.self).read { $0 }.snapshot(),
      map: try await ReleaseWorkload.map(of: type, on: mesh).backup())
  }

  /// Restores the backup into a new cluster, and restarts a member of it with the usual empty state machine.
  func restore(_ backup: Backup) async throws {
    var machine = ItemMachine<NewItem>()
    try machine.restore(backup.machine)
    let saved = Mutex(machine)
    try await TestCluster.run(members: count, seed: seed) { [self] in
      configure(&$0, with: saved.withLock(\.self))
    } service: { [self] mesh in
      let actors = try MeshActorSystem(mesh)
      NewCart.host(in: actors)
      systems.withLock { $0[mesh.myself.name] = actors }
      _ = ReleaseWorkload.map(of: NewItem.self, on: mesh)
    } test: { [self] cluster in
      try await waitUntilHealthy(cluster)
      try await cluster[0].restore(from: backupPath)
      try await ReleaseWorkload.map(of: NewItem.self, on: cluster[1]).restore(backup.map)
      saved.withLock { $0 = ItemMachine() }
      await cluster.leave(1)
      try await cluster.restart(1, keepingDisk: seed % 2 == 0)
      try await waitUntilHealthy(cluster)
      try await check(backup.writes, in: cluster)
    }
  }

  private func check(_ writes: [ReleaseWorkload.Write], in cluster: TestCluster) async throws {
    var violations = cluster.isRepeatable ? [] : ["the run is not repeatable"]
    for mesh in cluster.members {
      let actors = try #require(systems.withLock { $0[mesh.myself.name] })
      violations += try await workload.violations(of: writes, at: mesh, actors: actors)
    }
    guard violations.isEmpty else { throw Violations(description: violations.prefix(8).joined(separator: "\n")) }
  }

  private func checkDeliveries() throws {
    let records = workload.records.withLock(\.self)
    let acknowledged = records.writes.enumerated().filter { $1.hasAnnotated != nil }
    try #require(Set(acknowledged.filter { $1.layer == .topic }.map(\.offset)).isSubset(of: records.deliveries))
    // Only a crash may repeat a task.
    try #require(hasCrashes || Set(records.deliveries).count == records.deliveries.count)
    // A campaign in which little succeeds would prove nothing.
    for layer in ReleaseWorkload.Layer.allCases {
      try #require(acknowledged.count { $1.layer == layer } > 10, "\(layer)")
    }
  }
}
