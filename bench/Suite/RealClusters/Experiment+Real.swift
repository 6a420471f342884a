#if Tools
import Shoal
import ShoalCore

extension Experiment {
  /// Plays all runs on sockets, one after the other.
  func playReal(_ plan: ClusterPlan, _ progress: Progress) throws -> [Samples] {
    try (0..<scenario.runs).map { run in
      progress.advance(run: run, to: 0)
      let cluster = try RealCluster(plan, seed: scenario.options.seed &+ UInt64(run))
      defer { cluster.end() }
      if let length = scenario.question.length {
        // Forming the cluster takes twenty probe periods.
        let expected = plan.configuration.detection.probeInterval * 20 + .seconds(length)
        let began = ContinuousClock.now
        cluster.onWait = { progress.advance(run: run, to: (ContinuousClock.now - began) / expected) }
      }
      var samples = try (scenario as? Coordinator)?.play(in: cluster) ?? scenario.measure(in: cluster)
      samples.append(try cluster.usage(isFirstRun: run == 0))
      progress.finish(run: run)
      return samples
    }
  }
}

extension Coordinator {
  /// How long real members may take to agree on a coordinator.
  private static let realLimit = Duration.seconds(180)

  /// Asks the real members every few milliseconds for their coordinator.
  fileprivate func play(in cluster: RealCluster) throws -> Samples {
    try cluster.form()
    try background.start(in: cluster)
    var meshes = Array(cluster.meshes.values)
    var coordinators: [Mesh] { meshes.filter(\.isCoordinator) }
    func haveOneCoordinator() -> Bool {
      let found = coordinators
      return found.count == 1 && meshes.allSatisfy { $0.coordinator?.coordinator == found[0].id }
    }
    guard cluster.wait(limit: Self.realLimit, until: haveOneCoordinator), let victim = coordinators.first else {
      throw StepFailure("There is no coordinator; --preset classic elects none.")
    }
    meshes.removeAll { $0.id == victim.id }
    try cluster.beginMeasuring()
    let start = ContinuousClock.now
    if paused { try cluster.pause(victim.myself.name) } else { try cluster.crash(victim.myself.name, crash) }
    var (watch, followedAfter) = (ReignWatch(since: .zero), [NodeID: Duration]())
    var known: Duration?
    _ = cluster.wait(limit: Self.realLimit) {
      let now = ContinuousClock.now - start
      watch.note(coordinators: coordinators.count, at: now)
      for mesh in meshes
      where followedAfter[mesh.id] == nil && mesh.coordinator.map({ $0.coordinator != victim.id }) == true {
        followedAfter[mesh.id] = now
      }
      if known == nil, haveOneCoordinator() { known = now }
      return known.map { now >= $0 + Self.aftermath } ?? false
    }
    return samples(
      cluster.verdicts(on: victim.myself.name), watch, known: known, followedAfter: Array(followedAfter.values))
  }
}
#endif
