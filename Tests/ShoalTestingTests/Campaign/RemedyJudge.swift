import Shoal
import ShoalTesting
import Synchronization

/// Lets one cause hit some or all servers at once, and checks that Shoal's remedies do no more harm than the cause.
struct RemedyJudge {
  enum Cause: CaseIterable { case service, disk, packetLoss, tcp }
  enum Extent: CaseIterable { case one, half, allButOne, all }

  private let fleet: Fleet
  private let cause: Cause
  private let extent: Extent
  private let servers: [Int]
  private let hit: [Int]
  private var cluster: TestCluster { fleet.cluster }

  init(_ fleet: Fleet) {
    (self.fleet, servers) = (fleet, fleet.runningServers)
    (cause, extent) = (fleet.pick(Cause.allCases + [.service]), fleet.pick(Extent.allCases))
    let count =
      switch extent {
      case .one: 1
      case .half: servers.count / 2
      case .allButOne: servers.count - 1
      case .all: servers.count
      }
    hit = fleet.shuffled(servers).prefix(count) + (extent == .all ? fleet.running.filter(fleet.workers.contains) : [])
  }

  /// Plays the outage, and ends it.
  func judge() async throws {
    let first = cluster[servers[0]]
    try await cluster.wait(within: .seconds(90)) { !fleet.hasStores || first.placement.isComplete }
    let (floors, voters) = (replicaFloors(at: first), first.seats.count { $0.name != nil })
    // A failing disk shows at the next write.
    let writer = cluster.task { [cluster, hasStores = fleet.hasStores] in
      guard hasStores else { return }
      for number in 0... {
        _ = try? await first.store("load", of: Int.self).set("\(number % 64)", number)
        try await cluster.clock.sleep(for: .milliseconds(300))
      }
    }
    defer { writer.cancel() }
    set(isFailing: true)
    for _ in 0..<4 * fleet.draw(15...50) {
      try await cluster.run(for: .milliseconds(250))
      for server in servers { try expect(replicas: floors, voters: voters, at: cluster[server]) }
    }
    if cause == .service {
      try await expectService()
      if fleet.toss() { await fleet.crash([fleet.pick(servers)]) }
    }
    set(isFailing: false)
  }

  private func set(isFailing: Bool) {
    for number in hit {
      switch cause {
      case .service: fleet.setService(of: number, isFailing: isFailing)
      case .disk: cluster.setDisk(of: number, isFailing: isFailing)
      case .packetLoss:
        for other in fleet.running where other != number { cluster.setLink(from: number, to: other, loss: 0.8) }
      case .tcp: cluster.blockTCP(of: number)
      }
    }
    if !isFailing { cluster.heal() }
  }

  private func broken(_ text: String) -> BrokenStatement {
    BrokenStatement("with \(cause) failing at \(hit) of \(servers), \(text)")
  }

  /// For each partition, the number of replicas that the cause itself leaves. A member whose disk or network fails stops
  /// answering, with or without remedies.
  private func replicaFloors(at mesh: Mesh) -> [Int] {
    let lost = Set(cause == .service ? [] : hit.map { cluster[$0].id })
    return (fleet.hasStores ? mesh.placement.map.partitions : []).map { $0.holders.count { !lost.contains($0) } }
  }

  private func expect(replicas floors: [Int], voters: Int, at mesh: Mesh) throws {
    for (partition, floor) in zip(mesh.placement.map.partitions, floors) where partition.holders.count < floor {
      let (holders, away) = (
        partition.holders.compactMap { mesh.member($0)?.name }, partition.away.compactMap { mesh.member($0)?.name }
      )
      throw broken("the remedies leave the replicas \(holders), with \(away) absent, instead of \(floor)")
    }
    // The vote of a member that is declared dead is free for a moment, until its successor has it.
    let deaths = hit.count { mesh.member(cluster[$0].id)?.status.isLiving != true }
    guard mesh.seats.count(where: { $0.name != nil }) >= voters - min(deaths, 1) else {
      throw broken("the remedies leave the voters \(mesh.seats)")
    }
  }

  /// Expects that calls reach healthy servers, or any if none is, and that the cluster works and names the outage.
  private func expectService() async throws {
    let healthy = Set(servers.filter { !hit.contains($0) }.map { cluster[$0].id })
    for caller in fleet.running.map({ cluster[$0] }) {
      let picked = (0..<servers.count).map { _ in caller.pick(tagged: ["role": "server"])?.id }
      let isRight =
        healthy == [caller.id]
        ? picked.allSatisfy { $0 == nil }
        : picked.allSatisfy { id in
          id.map { healthy.isEmpty || healthy.contains($0) } ?? false
        }
      guard isRight else { throw broken("\(caller.myself.name) picks \(picked)") }
    }
    let coordinators = fleet.running.filter { cluster[$0].isCoordinator }
    // Without stores, a worker that has the quorum setting may coordinate too.
    guard coordinators.count == 1, servers.contains(coordinators[0]) || !fleet.hasStores,
      healthy.isEmpty || !hit.contains(coordinators[0])
    else { throw broken("the coordinators are \(coordinators)") }
    let mesh = cluster[fleet.pick(servers)]
    guard mesh.health.summary.contains("shared dependency") == (hit.count > 1 && 2 * hit.count > fleet.running.count)
    else {
      throw broken("health says: \(mesh.health.summary)")
    }
    if fleet.hasStores { try await mesh.store("load", of: Int.self).set("outage", 1) }
  }
}
