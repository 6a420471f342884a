#if Bench
import ArgumentParser
import Dispatch
import Foundation
import ShoalCharts
import ShoalCore
import ShoalSimulator
import Synchronization

/// A scenario with its options, ready to run.
package struct Experiment: Sendable {
  private(set) var scenario: any BenchScenario
  /// The words behind `shoal-bench` on a command line.
  let words: [String]
  /// The name of the experiment's line in a chart.
  var name: String

  init(_ scenario: any BenchScenario, words: [String]) {
    self.scenario = scenario
    self.words = words
    name = scenario.options.preset == .classic ? "classic SWIM" : "Shoal"
  }

  /// Reads an experiment from the words behind `shoal-bench` on a command line.
  ///
  /// - Throws: an error for the user when the words are wrong.
  init(words: [String]) throws {
    guard let scenario = try ShoalBench.parseAsRoot(RunFile.withOptionsOfFile(words)) as? any BenchScenario else {
      throw ValidationError("'\(words.joined(separator: " "))' runs no scenario")
    }
    self.init(scenario, words: words)
  }

  /// Reads an experiment from the text behind `shoal-bench` on a command line.
  package init(_ line: String) throws {
    try self.init(words: line.split(separator: " ").map { $0.filter { $0 != "'" } })
  }

  /// This experiment with the settings of classic SWIM.
  var classic: Experiment {
    var scenario = scenario
    scenario.options = scenario.options.classic
    return Experiment(scenario, words: words)
  }

  /// This experiment with the suspicion timeout of classic SWIM.
  var patient: Experiment {
    get throws {
      let (timeout, pause) = (try classic.suspicionTimeout, try scenario.options.configuration.detection.toleratedPause)
      var patient = self
      patient.name = "Shoal with classic's timeout"
      patient.scenario.options.settings += try [("toleratedFreeze", timeout), ("toleratedPause", max(timeout, pause))]
        .map {
          try SettingChange("detection.\($0)=\(Int($1 / .milliseconds(1)))ms")
        }
      return patient
    }
  }

  /// The shortest time from the suspicion of a silent member to its death.
  var suspicionTimeout: Duration {
    get throws {
      let configuration = try scenario.options.configuration
      guard !configuration.features.contains(.shortWindow) else { return configuration.detection.toleratedFreeze }
      let interval = Nanoseconds(configuration.detection.probeInterval)
      return .nanoseconds(SuspicionWindow.minimum(multiplier: 4, members: scenario.nodes, interval: interval))
    }
  }

  /// The work of all runs, in a unit that only serves to compare experiments. Each member acts once in a probe
  /// interval, and in a large cluster, setting up the member lists takes longer than that.
  var work: Double {
    let interval = ((try? scenario.options.configuration) ?? .lan).detection.probeInterval / .seconds(1)
    let nodes = Double(scenario.nodes)
    return Double(scenario.runs) * nodes * (1 / interval + nodes / 1_500)
  }

  /// What is measured, in words: members, network, settings and runs.
  var facts: [String] {
    let options = scenario.options
    let isSimulated = options.transport == .simulated
    return [ChartTextFormatter.count(scenario.nodes, "member")]
      + (isSimulated ? ["simulated"] + options.network.facts : ["real, on sockets of 127.0.0.1"]) + options.settingFacts
      + [ChartTextFormatter.count(scenario.runs, "run")]
  }

  /// Plays all runs. In virtual time, several run at once, which changes no figure.
  ///
  /// - Parameter label: the text before the progress, for callers that run several experiments.
  package func run(label: String = "") throws -> Report { try play(label: label).report }

  /// Plays all runs, and returns their curves with the report.
  ///
  /// - Parameters:
  ///   - isRecording: whether the details of the slowest simulated run are kept.
  ///   - later: the work that follows, as a multiple of this experiment's.
  func play(label: String = "", isRecording: Bool = false, later: Double = 0) throws -> Outcome {
    let options = scenario.options
    var configuration = try options.configuration
    scenario.configure(&configuration)
    let plan = ClusterPlan(
      nodes: scenario.nodes, configuration: configuration, conditions: options.network.conditions,
      fault: options.network.bursts, isRecorded: isRecording, hasIdentities: options.identities,
      goal: scenario is Steady ? nil : scenario.question.goal)
    let progress = Progress(label: label, runs: scenario.runs, later: later)
    let (runs, slowest) =
      try options.transport == .simulated ? simulate(plan, progress) : (playReal(plan, progress), nil)
    let samples = runs.reduce(into: Samples()) { $0.append($1) }
    // Stalls do not make a run of `converge` invalid: forming a cluster is one burst of work, and a busy machine is
    // part of what is measured.
    let guarded = scenario is Converge ? nil : samples.figures(of: .guardedShare).max
    let report = Report(
      type(of: scenario).name, command: words.withoutFiles.joined(separator: " "), transport: options.transport,
      nodes: scenario.nodes, seed: options.seed, runs: scenario.runs, preset: try options.base.preset,
      figures: scenario.metrics.filter { samples.has($0) || !(scenario is RunFile) }.map {
        ($0, samples.figures(of: $0))
      },
      isValid: guarded ?? 0 <= Machine.guardedLimit,
      samplesByRun: runs)
    var outcome = Outcome(experiment: self, report: report, runs: runs, slowest: slowest)
    let paths = outcome.paths.prefix(samples.curves.count > 1 ? 2 : 1).map { $0.phases.isEmpty ? nil : $0.phases }
    (outcome.report.phases, outcome.report.worstPhases) = (paths.first ?? nil, paths.last ?? nil)
    return outcome
  }

  private struct Board {
    var next = 0
    var finished: [Int: Samples] = [:]
    /// The run with the slowest event, and the place of that event in the run.
    var slowest: (time: Double, run: RecordedRun, event: Int)?
    /// The failure of the run with the lowest seed.
    var failure: (run: Int, error: StepFailure)?

    /// Keeps a run if it is the slowest so far. Of two equal runs it keeps the lower seed, whichever has finished first.
    mutating func offer(_ run: RecordedRun, curves: [ConvergenceCurve]) {
      let time = curves.map(\.completion).max() ?? 0
      if let slowest, (time, slowest.run.seed) < (slowest.time, run.seed) { return }
      slowest = (time, run, curves.firstIndex { $0.completion == time } ?? 0)
    }
  }

  private func simulate(_ plan: ClusterPlan, _ progress: Progress) throws -> ([Samples], RecordedRun?) {
    let (runs, length) = (scenario.runs, scenario.question.length)
    let board = Mutex(Board())
    let machine = ProcessInfo.processInfo
    // As many runs at once as fit into three fifths of the memory.
    let affordable = Int(clamping: machine.physicalMemory / 5 * 3 / scenario.neededMemory)
    DispatchQueue.concurrentPerform(iterations: max(1, min(runs, machine.activeProcessorCount, affordable))) { _ in
      while true {
        let run = board.withLock { board -> Int? in
          guard board.next < runs, board.failure == nil else { return nil }
          defer { board.next += 1 }
          return board.next
        }
        guard let run else { return }
        let seed = scenario.options.seed &+ UInt64(run)
        let cluster = SimulatedCluster(plan, seed: seed)
        cluster.world.onProgress = { [unowned cluster] _ in
          if let share = Self.share(done: cluster, length: length) { progress.advance(run: run, to: share) }
        }
        let result = Result {
          var samples = try scenario.measure(in: cluster)
          samples.append(cluster.traffic)
          if samples.phases == [[]], let time = samples.curves[0].value(percent: 100) {
            samples.phases = [cluster.phases(over: time)]
          }
          return samples
        }
        let recorded = RecordedRun(cluster)
        board.withLock { board in
          switch result {
          case .success(let samples):
            board.finished[run] = samples
            if let recorded { board.offer(recorded, curves: samples.curves) }
          case .failure(let error):
            if run < board.failure?.run ?? .max { board.failure = (run, StepFailure("Seed \(seed): \(error)")) }
          }
        }
        progress.finish(run: run)
      }
    }
    let result = board.withLock { $0 }
    if let failure = result.failure { throw failure.error }
    // Return the samples in the order of the seeds, whichever run finished first.
    let samples = (0..<runs).map { result.finished[$0] ?? Samples() }
    guard let slowest = result.slowest, slowest.event > 0 else { return (samples, result.slowest?.run) }
    return (samples, try record(event: slowest.event, seed: slowest.run.seed, plan))
  }

  /// Plays a run again to follow one of its later events, since a recording follows only one.
  private func record(event: Int, seed: UInt64, _ plan: ClusterPlan) throws -> RecordedRun? {
    var plan = plan
    plan.recordedEvent = event
    let cluster = SimulatedCluster(plan, seed: seed)
    _ = try scenario.measure(in: cluster)
    return RecordedRun(cluster)
  }

  /// Estimates the part of a run that is done: by virtual time, or by how much of the cluster the members know.
  /// Nil while a cluster forms for a scenario of a known length.
  private static func share(done cluster: SimulatedCluster, length: Double?) -> Double? {
    let (world, nodes) = (cluster.world, cluster.plan.nodes)
    guard let length else { return Double(world.knownMembers) / Double(nodes * nodes) }
    return cluster.formedAt.map { (world.now - $0) / .seconds(length) }
  }
}
#endif
