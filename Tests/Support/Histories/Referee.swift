import Shoal
import ShoalStore
import ShoalTesting
import Synchronization

package protocol PlayableHistory: Sendable, CustomStringConvertible {
  /// Plays the history on whole members in virtual time.
  ///
  /// - Returns: the first promise that was broken, if any, and the faults and logs up to then.
  func play() async -> (breach: Breach?, timeline: [String])
}

extension PlayableHistory {
  /// The command that plays this history alone, and prints its timeline.
  package var command: String { "make histories ARGS=\(self)" }
}

/// Reads the text of any kind of history; nil if it is none.
package func history(_ text: String) -> (any PlayableHistory)? { History(text) ?? WebHistory(text) }

extension History: PlayableHistory {
  package func play() async -> (breach: Breach?, timeline: [String]) {
    do {
      return try await TestCluster.run(members: 3, seed: seed, configure: Machines.founding(start)) { cluster in
        do {
          try await Referee(try await Machines(cluster, start: start), self).judge()
          return (nil, cluster.timeline)
        } catch {
          return (error as? Breach ?? Breach(.playable, "\(error)"), cluster.timeline)
        }
      }
    } catch { return (Breach(.playable, "\(error)"), []) }
  }
}

/// Plays a history, and holds Shoal to its promises by what applications and operators see.
struct Referee {
  /// The time after a step within which a majority of the servers must accept writes to all keys.
  private static let serviceTime = Duration.seconds(45)
  /// The time that a cluster gets after a step, unless it is healthy sooner. Replicas wait 30 s for absent members.
  private static let settlingTime = Duration.seconds(35)
  /// The time within which each member has written to all partitions of a cluster that works.
  private static let roundTime = Duration.seconds(3)

  private let machines: Machines
  private let history: History
  private var cluster: TestCluster { machines.cluster }
  private var ledger: Ledger { machines.ledger }
  private var site: Site { machines.site }
  private var meshes: [Mesh] { machines.running.compactMap(ledger.mesh) }
  private var servers: [Int] { machines.running.filter { site.machines[$0].keepsData } }

  init(_ machines: Machines, _ history: History) { (self.machines, self.history) = (machines, history) }

  func judge() async throws {
    cluster.task { try await watchCoordinators() }
    guard try await holds(within: Self.serviceTime, { cluster.isSettled && servers.allSatisfy(isServing) }) else {
      throw Breach(.playable, "the first cluster does not settle: \(reports)")
    }
    try await expectFirstClaim()
    for (number, step) in history.steps.enumerated() {
      if history.pace == .settled {
        try await actAndSettle(step, on: await claim(about: step))
      } else if number == history.steps.count - 1 {
        try await actAndSettle(step, on: nil)
      } else {
        try await machines.perform(step)
        try await cluster.run(for: .milliseconds(history.seed >> (8 * UInt64(number % 8)) & 0xFF) * 2)
      }
    }
    try await actOnLastClaim()
    if let sharedLock = ledger.state.withLock({ $0.sharedLock }), !site.mayLoseWrites {
      throw Breach(.oneLockHolder, sharedLock)
    }
    // Servers that only join cannot start a cluster that none of their disks remembers.
    guard machines.remembersCluster else { return }
    try await machines.startAll()
    try await expectRecovery()
    try await expectAllWrites()
  }

  /// Makes sure that the checks of the lock and of the margin can fail.
  private func expectFirstClaim() async throws {
    guard ledger.state.withLock({ $0.wasLockTaken }) else { throw Breach(.playable, "no member takes the lock") }
    guard history.start != .tieBreaker else { return }
    guard await claim(about: Step(act: .pause, machine: "a")) != nil else {
      throw Breach(.playable, "the first cluster claims to tolerate no failure: \(reports)")
    }
  }

  // MARK: Service after a step

  /// Something that Shoal has said, by which some servers must go on serving after a step.
  private struct Claim {
    let promise: Breach.Promise
    let words: String
    let servers: [Int]
  }

  private func actAndSettle(_ step: Step, on claim: Claim?) async throws {
    try await machines.perform(step)
    let start = cluster.elapsed
    // Health may not know of the step before a failed probe.
    try await cluster.run(for: .seconds(5))
    _ = try await holds(within: start + Self.settlingTime - cluster.elapsed) { isHealthy && isWhole }
    func holdsInTime(_ condition: () -> Bool) async throws -> Bool {
      try await holds(within: start + Self.serviceTime - cluster.elapsed, condition)
    }
    if let claim, try await !holdsInTime({ claim.servers.allSatisfy(isServing) }) {
      throw Breach(claim.promise, "\(claim.words) before \(step), and now \(reports)")
    }
    let isServed = try await holdsInTime {
      let hasCoordinator = site.majority.allSatisfy { ledger.mesh($0)?.coordinator != nil }
      return hasCoordinator && site.owingWrites.allSatisfy(isServing)
    }
    guard isServed else { throw Breach(.service, "after \(step), \(reports)") }
    if isHealthy, isWhole { machines.noteHealth() }
  }

  /// Asks all members whether the cluster survives a step; nil if none says so.
  private func claim(about step: Step) async -> Claim? {
    guard [.stop, .kill, .pause, .wipe, .cut].contains(step.act), let index = site.index(of: step.machine),
      site.machines[index].process == .running, let target = ledger.mesh(index)?.myself
    else { return nil }
    let others = servers.filter { $0 != index && isServing($0) }
    for mesh in meshes where !others.isEmpty {
      let summary = await mesh.askedHealth().summary
      if summary.hasSuffix("The cluster tolerates 1 more failure.") {
        return Claim(promise: .margin, words: "\(mesh.myself.name) said \"\(summary)\"", servers: others)
      }
      if step.act == .stop || step.act == .kill, mesh.member(target.id)?.status.isLiving == true,
        await mesh.restartRisk(of: target) == nil
      {
        return Claim(promise: .safeRestart, words: "\(mesh.myself.name) saw no risk", servers: others)
      }
    }
    return nil
  }

  /// Kills one more member, if Shoal says that the cluster survives that. Shorter histories do so for each member.
  private func actOnLastClaim() async throws {
    let kills = site.possibleSteps.filter { $0.act == .kill }
    guard !kills.isEmpty else { return }
    let step = kills[Int(history.seed % UInt64(kills.count))]
    guard let claim = await claim(about: step) else { return }
    try await machines.perform(step)
    try await cluster.run(for: Self.roundTime)
    guard try await holds(within: Self.serviceTime, { claim.servers.allSatisfy(isServing) }) else {
      throw Breach(claim.promise, "\(claim.words) before a further \(step), and now \(reports)")
    }
  }

  // MARK: The end

  /// Expects all servers to serve again. After two lost disks, health may ask for an operator instead.
  private func expectRecovery() async throws {
    if try await recovers() { return }
    guard site.lostDisks > 1,
      let mesh = servers.compactMap(ledger.mesh).first(where: advisesRecovery)
    else { throw Breach(.service, "all have started again, and \(reports)") }
    do { try await mesh.acceptDataLoss() } catch { throw Breach(.service, "recover fails: \(error); \(reports)") }
    guard try await recovers() else { throw Breach(.service, "after recover, \(reports)") }
  }

  private func recovers() async throws -> Bool {
    let (start, names) = (cluster.elapsed, Set(site.machines.map(\.name)))
    return try await holds(within: Self.serviceTime * 2) {
      try await machines.restartStopped()
      let hasWritten = servers.allSatisfy { isServing($0) && ledger.hasWritten($0, since: start) }
      return hasWritten && meshes.count == names.count && isWhole
    }
  }

  private func expectAllWrites() async throws {
    guard let mesh = servers.first.flatMap(ledger.mesh) else { return }
    let (acknowledged, sharedLock) = ledger.state.withLock { ($0.acknowledged, $0.sharedLock) }
    let found = Set(try await mesh.store(Application.store, of: Int.self).entries().keys)
    let lost = acknowledged.filter { !found.contains($0) }
    let map = mesh.placement.map
    let restarted = Set(map.unacknowledgedLosses)
    let hasRecoveryFiles = meshes.contains { !$0.placement.setAsideFiles.isEmpty }
    let isEachReported = lost.allSatisfy { restarted.contains(map.partition(of: $0, inStore: Application.store)) }
    let loss = "\(lost.count) of \(acknowledged.count) writes are lost, and \(reports)"
    if !lost.isEmpty, !site.mayLoseWrites { throw Breach(.durability, loss) }
    if !lost.isEmpty, !meshes.contains(where: advisesRecovery) || !isEachReported && !hasRecoveryFiles {
      throw Breach(.reportedLoss, loss)
    }
    if let sharedLock, !site.mayLoseWrites || restarted.isEmpty { throw Breach(.oneLockHolder, sharedLock) }
    let mayReportLoss = site.mayLoseWrites || site.lostDisks > 1
    if !mayReportLoss, !restarted.isEmpty || hasRecoveryFiles { throw Breach(.noFalseAlarm, loss) }
    guard try await holds(within: Self.serviceTime, { meshes.allSatisfy { $0.health.level != .failing } }) else {
      throw Breach(.noFalseAlarm, "all serve, and \(reports)")
    }
  }

  // MARK: Watching

  private func watchCoordinators() async throws {
    while true {
      let names = cluster.members.filter(\.isCoordinator).map(\.myself.name)
      if names.count > 1 { return ledger.note(Breach(.oneCoordinator, "\(names) at \(cluster.elapsed)")) }
      try await cluster.clock.sleep(for: .milliseconds(100))
    }
  }

  /// Lets time pass until a condition holds, and returns whether it does. Throws what the watchers have found.
  private func holds(within limit: Duration, _ condition: () async throws -> Bool) async throws -> Bool {
    let end = cluster.elapsed + limit
    while true {
      let isTrue = try await condition()
      if let breach = ledger.state.withLock({ $0.breach }) { throw breach }
      if isTrue || cluster.elapsed >= end { return isTrue }
      try await cluster.run(for: .seconds(1))
    }
  }

  private func advisesRecovery(_ mesh: Mesh) -> Bool {
    mesh.health.findings.contains { $0.remedy.contains("shoal recover") }
  }

  private func isServing(_ index: Int) -> Bool { ledger.hasWritten(index, since: cluster.elapsed - Self.roundTime) }
  private var isHealthy: Bool { !meshes.isEmpty && meshes.allSatisfy { $0.health.level == .well } }
  /// Whether all members that run see each other, and no others.
  private var isWhole: Bool { meshes.allSatisfy { $0.members.count == meshes.count } }

  private var reports: String { meshes.map { "\($0.myself.name) says: \($0.health.summary)" }.joined(separator: " | ") }
}
