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
    let byRun = runs.filter { $0.has(metric) }.map { $0.figures(of: metric).p50 }
    return runs.reduce(into: Samples()) { $0.append($1) }.figures(of: metric).median(byRun: byRun).value
  }

  var line: ChartLine { ChartLine(experiment.name, curves: Array(curves.joined())) }

  /// Says when all members knew, and how many healthy members were declared dead where a scenario counts these.
  var convergenceSentence: String {
    let (question, line) = (experiment.scenario.question, line)
    let count = curves.joined().count
    let unit = count == curves.count ? "run" : "sample"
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
    let ends = curves.map { run in Figures(of: run.map { $0.value(percent: 100) ?? .infinity }, unit: "s").p50 }
    let estimate = Figures(of: [median], unit: "s").median(byRun: ends).value
    var sentence = "All members \(question.knowledge) \(median == 0 ? "at" : "\(estimate) after") \(question.origin)"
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

extension [Samples] {
  /// The phases of the median and of the worst of these runs. With several events in a run, they explain the first.
  var phases: [(title: String, phases: [Phase])] {
    let sorted = sorted {
      $0.curves.first?.value(percent: 100) ?? .infinity < $1.curves.first?.value(percent: 100) ?? .infinity
    }
    let event = contains { $0.curves.count > 1 } ? ", first event" : ""
    guard count > 1 else { return map { ("this run\(event)", $0.phases) } }
    return [("median run\(event)", sorted[(count - 1) / 2].phases), ("worst run\(event)", sorted[count - 1].phases)]
  }
}
#endif
