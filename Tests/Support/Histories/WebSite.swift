import Shoal
import ShoalCore
import ShoalTesting

/// Carries out the steps of a `WebHistory`, and records what its load balancers and web machines see.
///
/// Its state is confined to the cluster's thread.
final class WebSite: @unchecked Sendable {
  struct Web {
    enum Agent { case running, paused, stopped, crashed }

    let host: Int
    var agent = Agent.running
    var isSick = false
    /// The IDs of all its processes so far.
    var processes: Set<NodeID> = []
  }

  struct Balancer {
    let host: Int
    var isCut = false
    var connectedAt = Duration.zero
    /// The latest backends of its present process; nil before the first.
    var backends: [Member]?
    /// The latest of those lists that was not empty.
    var servedLast: Set<NodeID> = []
    /// The backends that it must keep while it is cut off.
    var owed: Set<NodeID> = []
  }

  private struct Sick: Error {}

  static let tags = ["role": "web"]
  static let holdTime = Duration.seconds(120)
  static let shards = (0..<30).map { "shard-\($0)" }
  static let machineCount = 8

  private(set) var webs = [5, 6, 7].map { Web(host: $0) }
  private(set) var balancers = [3, 4].map { Balancer(host: $0) }
  /// The processes of the web machines that an operator has drained or evicted.
  private(set) var withdrawn: Set<NodeID> = []
  private(set) var evicted: Set<NodeID> = []
  /// The shards that each process has taken, by a pool and by `pick(forKey:)`.
  private(set) var taken: [NodeID: [[String]]] = [:]
  /// Runs after each new list of a load balancer.
  var onList: (Balancer) -> Void = { _ in }
  private var leaves: [Int: Task<Void, any Error>] = [:]

  func configure(_ configuration: inout MeshConfiguration) {
    let host = Int(configuration.name.dropFirst("node-".count)) ?? 0
    configuration.placement = nil
    configuration.coordination = CoordinationConfiguration()
    configuration.coordination.role = host < 3 ? .server : .worker
    if host < 3 { configuration.coordination.quorum = .expectedSize(3) }
    configuration.poolHoldTime = Self.holdTime
    guard let web = webs.firstIndex(where: { $0.host == host }) else { return }
    configuration.tags = Self.tags
    configuration.healthCheck = HealthCheck(startsUnavailable: true) { [self] in if webs[web].isSick { throw Sick() } }
    configuration.healthCheck?.isForOtherProcess = true
    configuration.healthCheck?.successesToReturn = 2
  }

  // MARK: The applications

  func serve(_ mesh: Mesh) async {
    let host = Int(mesh.myself.name.dropFirst("node-".count))
    if let index = balancers.firstIndex(where: { $0.host == host }) { await balance(index, on: mesh) }
    guard let index = webs.firstIndex(where: { $0.host == host }) else { return }
    webs[index].processes.insert(mesh.id)
    taken[mesh.id] = [[], []]
    await withDiscardingTaskGroup { group in
      group.addTask { [self] in
        for await pool in mesh.pools(tagged: Self.tags) {
          taken[mesh.id]?[0] = Self.shards.filter { pool.owner(of: $0)?.id == mesh.id }
        }
      }
      for await _ in mesh.availableMembers(tagged: Self.tags) {
        taken[mesh.id]?[1] = Self.shards.filter { mesh.pick(forKey: $0, tagged: Self.tags)?.id == mesh.id }
      }
    }
  }

  private func balance(_ index: Int, on mesh: Mesh) async {
    guard (try? await mesh.waitUntilAdmitted()) != nil else { return }
    for await pool in mesh.pools(tagged: Self.tags) {
      balancers[index].backends = pool.members
      if !pool.members.isEmpty { balancers[index].servedLast = Set(pool.members.map(\.id)) }
      onList(balancers[index])
    }
  }

  // MARK: Steps

  /// - Parameter isSettled: whether all members know of the previous steps.
  func perform(_ step: WebHistory.Step, in cluster: TestCluster, isSettled: Bool) async throws {
    switch step.act {
    case .cut, .reject:
      // A load balancer that is cut off already may now hear from the other one what has happened meanwhile.
      let unchanged = webs.filter { $0.agent == .running }.map { cluster[$0.host].myself }.filter(\.isAvailable)
      for index in balancers.indices {
        balancers[index].owed.formIntersection(Set(unchanged.map(\.id)).subtracting(withdrawn))
      }
      for index in step.target.indices(among: balancers.count) where !balancers[index].isCut {
        balancers[index].isCut = true
        let available = (balancers[index].backends ?? []).filter(\.isAvailable)
        balancers[index].owed = isSettled ? Set(available.map(\.id)) : []
      }
      let far = balancers.filter(\.isCut).map(\.host)
      let near = (0..<Self.machineCount).filter { !far.contains($0) }
      cluster.heal()
      if step.act == .cut { cluster.partition(far, from: near) } else { cluster.reject(far, from: near) }
    case .heal:
      cluster.heal()
      for index in balancers.indices where balancers[index].isCut {
        (balancers[index].isCut, balancers[index].owed, balancers[index].connectedAt) = (false, [], cluster.elapsed)
      }
    case .reboot:
      let host = balancers[0].host
      await cluster.crash(host)
      balancers[0] = Balancer(host: host, isCut: balancers[0].isCut, connectedAt: cluster.elapsed)
      cluster.task { _ = try? await cluster.restart(host) }
    case .wait: try await cluster.run(for: Self.holdTime + .seconds(10))
    case .stop, .kill, .silence, .pause, .start, .restart, .sicken, .cure, .drain, .evict:
      for index in step.target.indices(among: webs.count) { try await perform(step.act, on: index, in: cluster) }
    }
  }

  private func perform(_ act: WebHistory.Step.Act, on index: Int, in cluster: TestCluster) async throws {
    let host = webs[index].host
    // An operator waits for the previous command on the same machine. So does a fault, to keep the record simple.
    try await leaves.removeValue(forKey: index)?.value
    if webs[index].agent == .running, cluster[host].phase == .stopped { webs[index].agent = .stopped }
    switch (act, webs[index].agent) {
    case (.stop, .running):
      webs[index].agent = .stopped
      leaves[index] = cluster.task { await cluster.leave(host) }
    case (.restart, .running):
      leaves[index] = cluster.task {
        await cluster.leave(host)
        try await cluster.restart(host)
      }
    case (.kill, .running), (.kill, .paused):
      webs[index].agent = .crashed
      await cluster.crash(host)
    case (.silence, .running), (.silence, .paused):
      webs[index].agent = .crashed
      await cluster.powerOff(host)
    case (.pause, .running):
      webs[index].agent = .paused
      cluster.pause(host)
    case (.start, .paused):
      webs[index].agent = .running
      cluster.resume(host)
    case (.start, .stopped), (.start, .crashed):
      webs[index].agent = .running
      leaves[index] = cluster.task { try await cluster.restart(host) }
    case (.sicken, _), (.cure, _): webs[index].isSick = act == .sicken
    case (.drain, .running):
      withdrawn.formUnion(webs[index].processes)
      try? await cluster[host].drain()
    case (.evict, _):
      guard let member = cluster[0].latestMember(named: "node-\(host)") else { return }
      guard (try? await cluster[0].evict(member.id)) != nil else { return }
      withdrawn.formUnion(webs[index].processes)
      evicted.insert(member.id)
    default: break
    }
  }
}
