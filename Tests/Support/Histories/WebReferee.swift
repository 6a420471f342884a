import Shoal
import ShoalTesting

extension WebHistory: PlayableHistory {
  package func play() async -> (breach: Breach?, timeline: [String]) {
    let site = WebSite()
    do {
      return try await TestCluster.run(members: WebSite.machineCount, seed: seed) { configuration in
        site.configure(&configuration)
      } service: { mesh in
        await site.serve(mesh)
      } test: { cluster in
        do {
          try await WebReferee(site, in: cluster).judge(self)
          return (nil, cluster.timeline)
        } catch {
          return (error as? Breach ?? Breach(.playable, "\(error)"), cluster.timeline)
        }
      }
    } catch { return (Breach(.playable, "\(error)"), []) }
  }
}

/// Plays a `WebHistory`, and holds pools to their promises by what load balancers, shards and operators see.
///
/// Its state is confined to the cluster's thread.
private final class WebReferee: @unchecked Sendable {
  private static let stepTime = Duration.seconds(20)
  /// The time after the last step within which all views have settled. A member whose network fails again waits 30 s.
  private static let settlingTime = Duration.seconds(45)
  private static let watchInterval = Duration.milliseconds(500)

  private let site: WebSite
  private let cluster: TestCluster
  /// When each process of a web machine last ran, after its first check had passed.
  private var lastServed: [NodeID: Duration] = [:]
  private var firstBreach: Breach?

  /// The agents of the web machines that run.
  private var running: [Mesh] {
    site.webs.filter { $0.agent == .running }.map { cluster[$0.host] }.filter { $0.phase == .admitted }
  }
  private var undrained: [Member] { running.map(\.myself).filter { !$0.isDrained } }
  private var healthy: [Member] { undrained.filter(\.isAvailable) }

  init(_ site: WebSite, in cluster: TestCluster) { (self.site, self.cluster) = (site, cluster) }

  func judge(_ history: WebHistory) async throws {
    try await cluster.run(for: Self.stepTime)
    guard site.balancers.allSatisfy({ $0.backends?.count == 3 }) else {
      throw Breach(.playable, "backends are missing")
    }
    cluster.task { [self] in
      while true {
        for member in running.map(\.myself) where !member.impairments.contains(.starting) {
          lastServed[member.id] = cluster.elapsed
        }
        try await cluster.run(for: Self.watchInterval)
      }
    }
    try await cluster.run(for: Self.watchInterval)
    site.onList = { [weak self] balancer in self?.judgeList(of: balancer) }
    for (number, step) in history.steps.enumerated() {
      try await site.perform(step, in: cluster, isSettled: history.pace == .settled || number == 0)
      let haste = Duration.milliseconds(history.seed >> (8 * UInt64(number % 8)) & 0xFF) * 2
      try await cluster.run(for: history.pace == .settled ? Self.stepTime : haste)
    }
    try await cluster.run(for: Self.settlingTime)
    if let firstBreach { throw firstBreach }
    try expectRightBackends()
    try expectOwnedShards()
    try expectHealth()
    try await expectSafeRestarts()
  }

  private func judgeList(of balancer: WebSite.Balancer) {
    let backends = Set((balancer.backends ?? []).map(\.id))
    let oldest: Duration = cluster.elapsed - WebSite.holdTime + .seconds(2)
    let holdable = balancer.servedLast.subtracting(site.withdrawn).compactMap { lastServed[$0] }.filter { $0 > oldest }
    let place = "node-\(balancer.host) at \(cluster.elapsed)"
    if backends.isEmpty, !holdable.isEmpty {
      firstBreach = firstBreach ?? Breach(.poolNotEmpty, place)
    } else if !balancer.owed.isSubset(of: backends) {
      firstBreach = firstBreach ?? Breach(.poolBehindFirewall, place)
    }
  }

  private func expectRightBackends() throws {
    let gone = site.evicted.union(running.map(\.myself).filter(\.isDrained).map(\.id))
    for balancer in site.balancers where !balancer.isCut {
      let backends = balancer.backends ?? []
      let isRight =
        healthy.isEmpty ? gone.isDisjoint(with: backends.map(\.id)) : backends.map(\.id) == healthy.map(\.id)
      // A load balancer that was cut off, or has restarted, may learn of a death late.
      let isOverdue = backends.contains { member in
        let start = max(lastServed[member.id] ?? .zero, balancer.connectedAt)
        return cluster.elapsed > start + WebSite.holdTime + Self.stepTime
      }
      guard isRight, !isOverdue else {
        throw Breach(.rightBackends, "node-\(balancer.host) has \(backends.map { "\($0.name) (\($0.status))" })")
      }
    }
  }

  private func expectOwnedShards() throws {
    guard undrained.contains(where: { !$0.impairments.contains(.starting) }) else { return }
    for loop in 0..<2 {
      let taken = running.flatMap { site.taken[$0.id]?[loop] ?? [] }
      guard taken.sorted() == WebSite.shards.sorted() else {
        throw Breach(.ownedShards, "\(taken.count) of \(WebSite.shards.count) are taken in loop \(loop)")
      }
    }
  }

  private func expectHealth() throws {
    let health = cluster[0].health
    let failed = site.webs.filter { $0.agent == .crashed || $0.agent == .paused }
    let haveAllFailed = failed.count == site.webs.count && site.withdrawn.isEmpty
    let isDown = healthy.isEmpty && (!undrained.isEmpty || haveAllFailed)
    let mayBeDown = isDown || healthy.isEmpty && !failed.isEmpty
    let isReported = health.findings.contains { $0.cause.contains("role=web") }
    guard isDown ? health.level != .well : mayBeDown || !isReported else { throw Breach(.poolHealth, health.summary) }
  }

  private func expectSafeRestarts() async throws {
    for member in running.map(\.myself) {
      let isLastGood = healthy == [member] && undrained.count > 1
      let risk = await cluster[0].restartRisk(of: member)
      guard isLastGood == (risk != nil) else { throw Breach(.lastBackend, "\(member.name): \(risk ?? "safe")") }
    }
  }
}
