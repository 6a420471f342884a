#if Bench
import ShoalCharts

/// What the runs of one experiment have measured.
struct Outcome: Sendable {
  let experiment: Experiment
  var report: Report
  /// What each run has measured, in the order of the seeds.
  let runs: [Samples]
  /// The details of the slowest run; nil when none were recorded.
  let slowest: RecordedRun?

  /// The curves of each run. A run has several when it follows several updates or crashes.
  var curves: [[ConvergenceCurve]] { runs.map(\.curves) }

  /// A number of runs in words, as in `3 of 10 runs`.
  func share(_ count: Int) -> String { "\(count) of \(ChartTextFormatter.count(runs.count, "run"))" }

  /// A figure of a metric over all runs, also if the report leaves the metric out.
  func median(_ metric: Metric) -> String {
    ChartTextFormatter.figure(runs.reduce(into: Samples()) { $0.append($1) }.figures(of: metric).p50, unit: metric.unit)
  }

  /// The phases of the median and of the worst event of all runs, followed by those of the updates amid faults.
  var paths: [(title: String, phases: [Phase])] {
    let events = runs.flatMap { zip($0.curves.map(\.completion), $0.phases) }
    let noun = events.count == runs.count ? "run" : experiment.scenario.question.sample
    return Self.paths(of: events, noun: noun) + Self.paths(of: runs.flatMap(\.updates), noun: "update")
  }

  private static func paths(of events: [(Double, [Phase])], noun: String) -> [(title: String, phases: [Phase])] {
    let sorted = events.sorted { $0.0 < $1.0 }.map(\.1)
    guard sorted.count > 1 else { return sorted.map { ("this \(noun)", $0) } }
    return [("median \(noun)", sorted[(sorted.count - 1) / 2]), ("worst \(noun)", sorted[sorted.count - 1])]
  }

  var line: ChartLine { ChartLine(experiment.name, curves: Array(curves.joined())) }

  /// Says when all members knew, and how many healthy members were declared dead where a scenario counts these.
  var convergenceSentence: String {
    let (question, line) = (experiment.scenario.question, line)
    let count = curves.joined().count
    let unit = count == curves.count ? "run" : question.sample
    let falseDeaths = report.metrics[Metric.falseDeaths.name].flatMap(\.max).map { most in
      most == 0
        ? "; no healthy member was declared dead"
        : "; false deaths: up to \(ChartTextFormatter.number(most)) in a run"
    }
    guard let median = line.x(atPercent: 100) else {
      let which = count > 1 ? "the median \(unit)" : "this run"
      return "In \(which), only \(Int(line.points.last?.percent ?? 0)) % of the members \(question.knowledge) "
        + "when the time limit is reached\(falseDeaths ?? "")."
    }
    func after(_ time: Double) -> String { ChartTextFormatter.figure(time, unit: "s") }
    var sentence =
      "All members \(question.knowledge) \(median == 0 ? "at" : "\(after(median)) after") \(question.origin)"
    if let slowest = line.spread?.slowest {
      let worst = slowest.first { $0.percent == 100 }.map { "takes \(after($0.x))" } ?? "never finishes"
      sentence += " (median); the worst of \(ChartTextFormatter.count(count, unit)) \(worst)"
    }
    return "\(sentence)\(falseDeaths ?? "")."
  }

  /// The samples behind the curves, as rows of CSV: one for each member and curve.
  var sampleRows: [String] {
    let name = "\"\(experiment.name.replacing("\"", with: "\"\""))\""
    return curves.enumerated().flatMap { run, curves in
      curves.enumerated().flatMap { sample, curve in
        curve.values.enumerated().map { rank, value in
          "\(name),\(report.seed &+ UInt64(run)),\(sample + 1),\(rank + 1),\(curve.members),\(value)\n"
        }
      }
    }
  }
}

extension ConvergenceCurve {
  /// The time until all members knew; infinite if they never did.
  var completion: Double { value(percent: 100) ?? .infinity }
}
#endif
