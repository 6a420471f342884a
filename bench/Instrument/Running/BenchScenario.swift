#if Bench
import ArgumentParser
import Foundation
import ShoalCharts
import ShoalCore
import ShoalSimulator

/// An experiment and its command: what happens to a cluster, and what is measured.
protocol BenchScenario: ParsableCommand, Sendable {
  /// The metrics of the scenario, in the order of the table.
  static var metrics: [Metric] { get }
  static var defaultNodes: Int { get }
  static var defaultRuns: Int { get }
  static var minimumNodes: Int { get }

  var options: RunOptions { get set }
  var question: Question { get }
  /// Approximate memory of a simulated run for each pair of members, in bytes.
  var bytesPerPair: UInt64 { get }

  /// Throws a `ValidationError` when the scenario's own options make no sense.
  func checkOptions() throws
  /// Applies the scenario's own options to the configuration that the shared options have made.
  func configure(_ configuration: inout CoreConfiguration)
  /// Plays one run of the scenario, and returns what it has measured.
  func measure(in cluster: any Cluster) throws -> Samples
  /// The result in one sentence.
  func finding(in outcome: Outcome) -> String
}

/// What a scenario asks, in the words of its heading, its chart and its last sentence.
struct Question {
  /// What members are waiting for.
  enum Goal {
    /// An update, such as a death.
    case news
    /// The member list that all have in the end.
    case view
  }

  /// What happens, as in "One member crashes".
  let event: String
  /// What the curve counts members for, as in "have the update".
  let knowledge: String
  /// The moment from which times count, as in "the crash".
  let origin: String
  /// The metric by which variants are ranked.
  let metric: Metric
  /// Approximate virtual time of a run, from the event on; nil when a run ends as soon as all members know each other.
  let length: Double?
  var goal = Goal.news
  /// What one of several curves of a run stands for, as in "update".
  var sample = "update"

  /// The chart without its lines. It shows a distribution if the metric is no time.
  var chart: Chart {
    metric.unit == "B/s"
      ? Chart("Members that \(knowledge)", over: origin, unit: metric.unit)
      : Chart("Members that \(knowledge)", over: "time since \(origin)")
  }

  /// The question of a scenario that waits until all members have one view.
  static func view(_ event: String, since origin: String, length: Double?) -> Question {
    Question(
      event: event, knowledge: "have the converged view", origin: origin, metric: .timeToOneView, length: length,
      goal: .view)
  }

  /// The question of a scenario that waits until all members know of a crash.
  static func death(_ event: String, length: Double) -> Question {
    Question(
      event: event, knowledge: "know of the death", origin: "the crash", metric: .deadEverywhere, length: length,
      sample: "death")
  }
}

/// A scenario whose faults only the simulator has.
protocol SimulatedScenario: BenchScenario {
  func simulate(in cluster: SimulatedCluster) throws -> Samples
}

extension SimulatedScenario {
  func measure(in cluster: any Cluster) throws -> Samples {
    guard let cluster = cluster as? SimulatedCluster else {
      throw StepFailure("\(Self.name) runs only in the simulator.")
    }
    return try simulate(in: cluster)
  }
}

extension BenchScenario {
  static var name: String { configuration.commandName ?? "" }
  static var defaultNodes: Int { 100 }
  static var defaultRuns: Int { 10 }
  static var minimumNodes: Int { 2 }
  /// Largest number of members in a cluster. Larger clusters were never tried, and no machine has the memory.
  private static var nodeLimit: Int { 100_000 }

  var bytesPerPair: UInt64 { 35 }

  func checkOptions() throws {}
  func configure(_ configuration: inout CoreConfiguration) {}

  func finding(in outcome: Outcome) -> String { outcome.convergenceSentence }

  var nodes: Int { options.nodes ?? options.network.regions.memberCount ?? Self.defaultNodes }
  private var isSimulated: Bool { options.transport == .simulated }
  /// Number of runs. Real runs take real time, so there are at most three unless a number is asked for.
  var runs: Int { options.runs ?? (isSimulated ? Self.defaultRuns : min(3, Self.defaultRuns)) }

  /// Approximate memory of one run, in bytes.
  var neededMemory: UInt64 {
    let count = UInt64(nodes)
    return isSimulated ? count * (10_000 + count * bytesPerPair) : count * (100_000 + count * 240)
  }

  /// The metrics that are measured on the chosen transport.
  var metrics: [Metric] {
    var metrics = Self.metrics + (isSimulated ? [] : Metric.ofRealNodes)
    if options.network.conditions.topology?.regionLatencies != nil { metrics.append(.crossRegionShare) }
    if options.network.regions.zones > 1 { metrics += [.withinZoneTraffic, .crossZoneTraffic, .crossZoneShare] }
    return metrics
  }

  func validate() throws {
    try check("--nodes", nodes, in: Self.minimumNodes...Self.nodeLimit)
    let regions = options.network.conditions.topology?.regions.count ?? 1
    guard regions <= nodes else { throw ValidationError("there are \(regions) regions, but --nodes is \(nodes)") }
    if !isSimulated, self is any SimulatedScenario {
      throw ValidationError("\(Self.name) runs only in the simulator: leave out --transport loopback")
    }
    let memory = ProcessInfo.processInfo.physicalMemory
    let needed = neededMemory
    guard needed <= memory else {
      throw ValidationError(
        "--nodes \(nodes) takes about \(ChartTextFormatter.figure(Double(needed), unit: "B")) of memory, and there is "
          + ChartTextFormatter.figure(Double(memory), unit: "B"))
    }
    try checkOptions()
    let voters = try options.configuration.coordination.quorum.seatCount
    guard voters <= nodes else { throw ValidationError("the quorum has \(voters) voters, but --nodes is \(nodes)") }
    _ = try options.output.expectations(among: metrics)
  }

  func run() throws {
    let words = Array(CommandLine.arguments.dropFirst())
    try Study([Experiment(self, words: words)], words: words).run()
  }
}
#endif
