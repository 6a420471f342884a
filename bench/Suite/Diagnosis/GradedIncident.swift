#if Tools
import ArgumentParser
import ShoalCharts
import ShoalCore
import ShoalIncidents
import ShoalSimulator

/// Plays a staged incident, and compares its report and the report's replay with the truth.
struct GradedIncident: Sendable {
  enum Replay {
    case reproduces
    /// The replay's own check has failed, or there is nothing to replay.
    case warns
    case differsSilently
  }

  /// Seconds from the end of the faults until a member is asked.
  private static let wait = 45
  private static let replayRuns = 3

  let seed: UInt64
  /// For each fault, what the report says about its members.
  private(set) var verdicts: [(kind: StagedFault.Kind, titles: Set<String>)] = []
  let blamesHealthy: Bool
  private(set) var replay = Replay.warns
  /// The scenario and the report, for a reader.
  private(set) var details: String

  var isRight: Bool { !blamesHealthy && verdicts.allSatisfy { $0.titles == $0.kind.titles } }

  init(seed: UInt64, faults: Int, nodes: Int?, isBasic: Bool) throws {
    let staged = StagedIncident(seed: seed, faults: faults, nodes: nodes, isBasic: isBasic)
    let (truth, cluster) = try Self.play(
      ScenarioFile(staged.text, path: "seed \(seed)"), seed: seed, keepsObservations: true)
    guard let record = cluster.world.incidentRecord(seconds: truth.seconds, at: staged.reporter) else {
      throw StepFailure("Seed \(seed): the healthy member \(staged.reporter) does not run.")
    }
    let report = IncidentReport(record)
    let victims = Set(staged.faults.flatMap(\.members))
    let mayLose = staged.hasBackgroundLoss || staged.faults.contains { $0.kind == .loss }
    let causes = report.causes.filter { $0.kind != .restart }
    self.seed = seed
    blamesHealthy = causes.contains { cause in
      guard cause.members.isEmpty else { return !victims.isSuperset(of: cause.members) }
      return cause.kind == .loss ? !mayLose || cause.has(.delay) : !staged.faults.contains { $0.kind == .allLinks }
    }
    for fault in staged.faults {
      let own = causes.filter { cause in
        fault.members.isEmpty
          ? cause.members.isEmpty && (cause.kind == .loss) == (fault.kind == .loss)
          : !Set(cause.members).isDisjoint(with: fault.members)
      }
      // In a large cluster, the members of a small side never probe each other, so "each alone" is not graded.
      var titles = Set(own.map { $0.title.replacing(" (each alone)", with: "").replacing(", each alone", with: "") })
      if !own.isEmpty, !Set(own.flatMap(\.members)).isSuperset(of: fault.members) { titles.insert("too few members") }
      verdicts.append((fault.kind, titles))
    }
    let (scenario, real) = (report.scenario(), OutageSummary(truth.outage))
    details =
      "\(staged.text)\n\nThe truth: \(real.text). The report of \(staged.reporter):\n\n"
      + scenario.filter { $0.hasPrefix("at ") || $0.hasPrefix("observed") || $0.hasPrefix("#") }.joined(separator: "\n")
    guard report.hasFaults, let observed = report.outage.map(OutageSummary.init) else { return }
    let file = try ScenarioFile(scenario.joined(separator: "\n"), path: "the replay of seed \(seed)")
    let runs = try (1...Self.replayRuns).map { run in
      OutageSummary(
        try Self.play(file, seed: StableHash.combine(seed, UInt64(run))).result.outage)
    }
    details += "\n\n" + runs.map { "A replay: \($0.text)." }.joined(separator: "\n")
    guard ReplayCheck.agree(runs, with: observed) else { return }
    // A report knows the beginning of a fault only to a probe interval.
    replay = ReplayCheck.agree(runs, with: real, slack: record.probeInterval) ? .reproduces : .differsSilently
  }

  private static func play(_ file: ScenarioFile, seed: UInt64, keepsObservations: Bool = false) throws -> (
    result: ScenarioPlay.Result, cluster: SimulatedCluster
  ) {
    let options = try RunOptions.parse(file.words)
    let plan = ClusterPlan(
      nodes: options.nodes ?? 0, configuration: try options.configuration, conditions: options.network.conditions)
    let cluster = SimulatedCluster(plan, seed: seed)
    cluster.world.keepsObservations = keepsObservations
    let play = try ScenarioPlay(try ScenarioCast(file, nodes: plan.nodes, topology: nil), in: cluster)
    try play.playFaults()
    cluster.run(for: .seconds(wait))
    return (play.result, cluster)
  }
}
#endif
