import Shoal
import ShoalTesting
import Synchronization
import TestSupport
import Testing

/// Servers and unequal workers under operators' procedures and firewalls. After each, `StatementJudge` acts on what
/// Shoal says about the cluster. At the end, `RemedyJudge` plays an outage.
@Suite struct ServerCampaignTests {
  @Test(
    "health, its margin and its remedies, safe restarts and readiness are true, votes stay with the servers, and remedies do no harm",
    arguments: randomSeeds("SHOAL_SERVER_SEEDS", count: 16))
  func guarantees(seed: UInt64) async { await play(seed: seed) }

  /// - Parameter fixed: three procedures that replace the drawn ones, so that a found failure outlasts new procedures.
  private func play(seed: UInt64, fixed: [Fleet.Procedure]? = nil) async {
    let played = Mutex<[Fleet.Procedure]>([])
    do {
      try await TestCluster.run(members: 1, seed: seed, timeLimit: .seconds(3_600), configure: Self.quiet) { cluster in
        let fleet = Fleet(cluster)
        let judge = StatementJudge(fleet)
        let watch = cluster.task { try await Self.watchCoordinators(of: cluster) }
        try await fleet.begin()
        try await judge.judge()
        for turn in 0..<3 {
          let drawn = fleet.pick(Fleet.Procedure.allCases)
          let procedure = fixed?[turn] ?? drawn
          played.withLock { $0.append(procedure) }
          try await fleet.play(procedure)
          try await judge.judge()
        }
        try await RemedyJudge(fleet).judge()
        try await judge.judge()
        watch.cancel()
        if case .failure(let error as BrokenStatement) = await watch.result { throw error }
      }
    } catch {
      Issue.record(error, "\(played.withLock { $0 }): SHOAL_SERVER_SEEDS=\(seed) make test ONLY=ServerCampaignTests")
    }
  }

  @Test(
    "a new coordinator that loses packets does not take the first member to report for the only one",
    .enabled(if: isOptimised))
  func found() async {
    await play(seed: 90_496, fixed: [.rollingChangeOfCopies, .rollingRestart, .crashServers])
  }

  @Test("health's remedy ends a pool whose members have all crashed for good", .enabled(if: isOptimised))
  func endedPool() async {
    await play(seed: 2_701_081_062, fixed: [.growBehindFirewall, .replaceWorkers, .rollingRestart])
  }

  private static let quiet: @Sendable (inout MeshConfiguration) -> Void = {
    ($0.placement, $0.stateFile, $0.coordination.isEligible) = (nil, nil, false)
  }

  private static func watchCoordinators(of cluster: TestCluster) async throws {
    while true {
      let names = cluster.members.filter(\.isCoordinator).map(\.myself.name)
      guard names.count <= 1 else { throw BrokenStatement("\(names) coordinate at \(cluster.elapsed)") }
      try await cluster.clock.sleep(for: .milliseconds(500))
    }
  }
}
