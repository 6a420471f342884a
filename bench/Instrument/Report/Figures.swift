#if Bench
import ShoalCharts

/// The figures of a metric over all its samples. An awaited event that did not happen counts as
/// later than all that did. A figure that would depend on the time of a missing event is nil.
package struct Figures: Codable, Sendable, Equatable {
  package let unit: String
  /// Number of measured values. Awaited events that did not happen are not counted.
  package let n: Int
  package let p50: Double?
  package let p99: Double?
  package let max: Double?
  package let mean: Double?

  package static let names = ["p50", "p99", "max", "mean"]

  /// Computes percentiles by nearest rank. The 99th percentile, for example, is the smallest value for which at least
  /// 99 % of all samples are equal or lower.
  ///
  /// - Parameter missing: how often something awaited did not happen.
  package init(of values: [Double], missing: Int = 0, unit: String) {
    let sorted = values.sorted()
    let total = sorted.count + missing
    func value(percent: Int) -> Double? {
      let rank = (percent * total + 99) / 100
      return rank >= 1 && rank <= sorted.count ? sorted[rank - 1] : nil
    }
    self.unit = unit
    n = sorted.count
    p50 = value(percent: 50)
    p99 = value(percent: 99)
    max = value(percent: 100)
    mean = missing == 0 && n > 0 ? sorted.reduce(0, +) / Double(n) : nil
  }

  /// The figure with one of the names in `names`, such as `p50`.
  package subscript(_ name: String) -> Double? {
    switch name {
    case "p50": p50
    case "p99": p99
    case "max": max
    case "mean": mean
    default: nil
    }
  }

  /// The median, and half the width of its 95 % confidence interval. The interval comes
  /// from the ranks of the runs' medians; below nine runs it spans them all. It is nil for one run.
  func median(byRun: [Double?]?) -> (value: String, error: String?) {
    let runs = (byRun ?? []).map { $0 ?? .infinity }.sorted()
    let rank = Swift.max(0, Int(Double(runs.count - 1) / 2 - 0.98 * Double(runs.count).squareRoot()))
    guard let p50, runs.count > 1, runs[runs.count - 1 - rank].isFinite else {
      return (ChartTextFormatter.figure(p50, unit: unit), nil)
    }
    let error = (runs[runs.count - 1 - rank] - runs[rank]) / 2
    return (ChartTextFormatter.figure(p50, unit: unit), ChartTextFormatter.uncertainty(error, of: p50, unit: unit))
  }

  /// Writes null for a figure that is not known, so that every key is always there.
  package func encode(to encoder: any Encoder) throws {
    var container = encoder.container(keyedBy: CodingKeys.self)
    try container.encode(unit, forKey: .unit)
    try container.encode(n, forKey: .n)
    try container.encode(p50, forKey: .p50)
    try container.encode(p99, forKey: .p99)
    try container.encode(max, forKey: .max)
    try container.encode(mean, forKey: .mean)
  }
}

/// What runs have measured: any number of values for each metric, and how often something awaited did not happen.
package struct Samples: Sendable {
  private var values: [Metric: [Double]] = [:]
  private var missing: [Metric: Int] = [:]
  /// When each member came to know what the scenario waits for.
  private(set) var curves: [ConvergenceCurve] = []

  /// For each curve of a run, where its time went; empty if that is not known.
  var phases: [[Phase]] = []
  /// For a scenario's file with updates: the time of each measured update, and where it went.
  var updates: [(seconds: Double, phases: [Phase])] = []
  /// The outage and the faults, for a scenario's file.
  var play: ScenarioPlay.Result?

  mutating func add(_ curve: ConvergenceCurve, phases: [Phase] = []) {
    curves.append(curve)
    self.phases.append(phases)
  }

  /// Adds how an update has spread among `members` members: its curve, and the times to 50, 99 and 100 %.
  mutating func add(spread learnedAfter: [Duration], among members: Int, phases: [Phase] = []) {
    let curve = ConvergenceCurve(times: learnedAfter, of: members)
    add(curve, phases: phases)
    addTimes(of: curve)
  }

  /// Adds the times until 50, 99 and 100 % of the members had an update.
  mutating func addTimes(of curve: ConvergenceCurve) {
    for (metric, percent) in [(Metric.t50, 50), (.t99, 99), (.t100, 100)] {
      if let time = curve.value(percent: percent) { add(metric, time) } else { add(metric, nil) }
    }
  }

  mutating func add(_ metric: Metric, _ value: Double) { values[metric, default: []].append(value) }

  mutating func add(_ metric: Metric, _ count: Int) { add(metric, Double(count)) }

  /// Adds a duration in seconds; nil for an awaited event that did not happen before the scenario's time limit.
  mutating func add(_ metric: Metric, _ duration: Duration?) {
    if let duration { add(metric, duration / .seconds(1)) } else { missing[metric, default: 0] += 1 }
  }

  mutating func append(_ other: Samples) {
    for (metric, more) in other.values { values[metric, default: []] += more }
    for (metric, count) in other.missing { missing[metric, default: 0] += count }
    curves += other.curves
    phases += other.phases
  }

  /// The metrics that have samples, by name.
  var metrics: [Metric] { Set(values.keys).union(missing.keys).sorted { $0.name < $1.name } }

  func has(_ metric: Metric) -> Bool { values[metric] != nil || missing[metric] != nil }

  func figures(of metric: Metric) -> Figures {
    Figures(of: values[metric] ?? [], missing: missing[metric] ?? 0, unit: metric.unit)
  }
}
#endif
