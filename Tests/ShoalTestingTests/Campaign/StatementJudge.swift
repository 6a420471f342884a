import Shoal
import ShoalRecipes
import ShoalTesting
import Synchronization

/// Something that Shoal has said about a cluster, and that was not true.
struct BrokenStatement: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }
}

/// Tests what Shoal says about a fleet by acting on it.
final class StatementJudge: @unchecked Sendable {
  private let fleet: Fleet
  /// The number of keys whose writes were acknowledged.
  private var written = 0
  private var highestToken: UInt64 = 0
  private var cluster: TestCluster { fleet.cluster }

  init(_ fleet: Fleet) { self.fleet = fleet }

  /// Follows the remedies until the cluster is healthy, and then tests one statement more.
  func judge() async throws {
    let summary = try await heal()
    try await expectService("healthy")
    try expectVotesAtServers()
    try await expectShares()
    switch fleet.draw(0...2) {
    case 0: try await crashAsManyAsTolerated(by: summary)
    case 1: try await restartIfSafe(fleet.pick(fleet.running))
    default: return
    }
    try await heal()
  }

  // MARK: Remedies

  /// The members that an operator asks. One with coordination off has no opinion on the coordinator.
  private var asked: [Int] { fleet.running.filter { fleet.machines[$0].worker != .coordinationOff } }

  /// Follows remedies until all members are healthy, and returns what one of them says then.
  @discardableResult
  private func heal() async throws -> String {
    var latest = ""
    // Crashes take a moment to detect.
    try await cluster.run(for: .seconds(8))
    if asked.isEmpty { try await fleet.start(fleet.servers) }
    for _ in 0..<60 {
      var sick: (mesh: Mesh, health: ClusterHealth)?
      for number in asked where sick == nil {
        let health = await cluster[number].askedHealth()
        if health.level != .well { sick = (cluster[number], health) }
      }
      guard let (mesh, health) = sick else {
        if fleet.running.allSatisfy({ cluster[$0].members.count == fleet.running.count }) {
          return await cluster[fleet.pick(asked)].askedHealth().summary
        }
        latest = "members that are healthy do not see each other"
        try await cluster.run(for: .seconds(3))
        continue
      }
      latest = "\(mesh.myself.name): \(health.summary)"
      for finding in health.findings { try await follow(finding, at: mesh) }
      try await cluster.run(for: .seconds(3))
    }
    throw BrokenStatement("the remedies do not lead to health; \(latest)")
  }

  /// Does what a remedy says, to the members that its finding names. Other remedies say to wait, or to look.
  private func follow(_ finding: ClusterHealth.Finding, at mesh: Mesh) async throws {
    let text = finding.cause + finding.remedy
    let named = Set(text.matches(of: /node-(\d+)/).compactMap { Int($0.1) }).sorted()
    let stopped = named.filter { !fleet.machines[$0].isRunning }
    if finding.remedy.hasPrefix("Restart them with the cluster's settings") {
      let differing = named.filter { fleet.machines[$0].isRunning }
      for number in differing where fleet.machines[number].worker == .otherRules {
        fleet.machines[number].worker = .diskless
      }
      for number in differing {
        fleet.machines[number].copies = nil
        try await fleet.leave([number])
        try await fleet.start([number])
      }
    } else if text.contains("all other members are down: start them") || text.contains("has not joined") {
      try await fleet.start(fleet.servers.filter { !fleet.machines[$0].isRunning })
    } else if finding.remedy.contains(/^Start|[Rr]estart (it|them),|"shoal evict NAME" for each member that is gone/) {
      try await fleet.start(stopped.filter { !fleet.machines[$0].isGone })
      for number in stopped where fleet.machines[number].isGone && finding.remedy.contains("shoal evict") {
        if let member = mesh.latestMember(named: "node-\(number)") { try? await mesh.evict(member.id) }
      }
    }
  }

  // MARK: Statements

  /// Expects exactly one coordinator, a write, a lock, and all entries at each member with stores that is ready.
  private func expectService(_ statement: String) async throws {
    do {
      try await cluster.wait(within: .seconds(statement == "healthy" ? 1 : 60)) {
        let terms = Set(asked.map { cluster[$0].coordinator })
        return terms.count == 1 && fleet.running.count { cluster[$0].isCoordinator } == 1
          && fleet.running.contains { cluster[$0].isCoordinator && terms.contains(cluster[$0].coordinator) }
      }
      guard fleet.hasStores else { return }
      let writer = cluster[fleet.pick(fleet.runningServers)]
      for _ in 0..<4 {
        try await writer.store("s", of: Int.self).set("\(written)", written)
        written += 1
      }
      let token = try await ClusterLock("l", on: writer).withLock { $0 }
      guard token > highestToken else { throw BrokenStatement("the lock's token went back") }
      highestToken = token
      for number in fleet.runningServers where cluster[number].unreadiness == nil {
        let count = try await cluster[number].store("s", of: Int.self).entries().count
        guard count == written else {
          throw BrokenStatement("node-\(number) is ready, and reads \(count) of \(written)")
        }
      }
    } catch { throw BrokenStatement("\(statement), but no service: \(error)") }
  }

  private func expectVotesAtServers() throws {
    guard fleet.runningServers.count >= fleet.quorum.seatCount else { return }
    let voters = cluster[fleet.runningServers[0]].seats.compactMap(\.name)
    let machines = fleet.running.filter { voters.contains("node-\($0)") }.map { fleet.machines[$0] }
    let servers = machines.filter { $0.worker == nil }
    let spares = fleet.runningServers.filter { !voters.contains("node-\($0)") }.map { fleet.machines[$0] }
    // A tie-breaker has all that the servers have, except for eligibility. It is the only voter in its zone, or each
    // spare server would add to a fuller zone.
    let tieBreakers = machines.filter { machine in
      func others(in zone: String?) -> Int { machines.count { $0.zone == zone } - (zone == machine.zone ? 1 : 0) }
      let crowd = others(in: machine.zone)
      return machine.worker == .withQuorum && machine.hasStateFile && !fleet.hasStores && !fleet.declaresServers
        && (crowd == 0 || spares.allSatisfy { others(in: $0.zone) > crowd })
    }
    guard servers.count + tieBreakers.count == fleet.quorum.seatCount, servers.count >= fleet.quorum.majority else {
      throw BrokenStatement("the voters are \(voters), and the servers \(fleet.servers)")
    }
  }

  /// Expects that each server, also an idle one, gets partitions.
  private func expectShares() async throws {
    guard fleet.hasStores else { return }
    let ids = Set(fleet.runningServers.map { cluster[$0].id })
    try await cluster.wait(within: .seconds(90)) {
      let placement = cluster[fleet.runningServers[0]].placement
      return placement.isComplete && ids.isSubset(of: placement.map.partitions.flatMap(\.holders))
    }
  }

  private func crashAsManyAsTolerated(by summary: String) async throws {
    guard let count = summary.firstMatch(of: /tolerates (\d+) more/).flatMap({ Int($0.1) }) else { return }
    let voters = Set(cluster[fleet.runningServers[0]].seats.compactMap(\.name))
    let victims = Array(fleet.shuffled(fleet.running.filter { voters.contains("node-\($0)") }).prefix(count))
    await fleet.crash(victims)
    // An operator may drain a server before the crashes are noticed.
    let drained = fleet.runningServers.count > 1 && fleet.toss() ? cluster[fleet.pick(fleet.runningServers)] : nil
    try await drained?.drain()
    try await cluster.run(for: .seconds(10))
    try await expectService("tolerates \(count) more failures")
    try await drained?.undrain()
    try await fleet.start(victims)
  }

  private func restartIfSafe(_ number: Int) async throws {
    let asked = cluster[fleet.pick(asked)]
    guard await asked.restartRisk(of: cluster[number].myself) == nil else { return }
    if fleet.toss() { await fleet.crash([number]) } else { try await fleet.leave([number]) }
    try await fleet.start([number])
    try await cluster.wait { cluster[number].unreadiness == nil }
    try await expectService("node-\(number) is safe to restart")
  }
}
