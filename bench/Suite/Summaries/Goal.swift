#if Tools
import Foundation
import ShoalCharts
import ShoalCore

/// A bound on one figure. All goals are in `goals.json`.
///
/// A goal is met when the latest three separate runs meet it, and missed when one of them misses it. A simulated goal
/// needs one run, because its random seeds are fixed and every repetition gives the same figure.
package struct Goal: Decodable, Sendable {
  package let title: String
  /// The bound, as `--expect` takes it.
  package let bound: String
  /// The simulated scenario that `shoal-bench goals` runs for this goal.
  package let command: String?
  /// The name of the report in `bench/results` that has the figure. Without this and `command`, nothing measures it yet.
  package let report: String?
  /// The name of a report by whose figure the result is divided when a run is saved. Both must come from one machine.
  package let over: String?
  /// The figure in words, where the metric's own title does not say it.
  private let figure: String?
  /// The unit of a figure that no report has yet.
  private let unit: String?

  package static var all: [Goal] {
    get throws { try JSONDecoder().decode([Goal].self, from: Data(PackageResources.goals_json)) }
  }

  /// The name of the report that `shoal-bench goals` writes.
  static let simulatedReport = "goals"

  /// Number of separate runs that must meet a goal. A saved report keeps this number, and drops the oldest run.
  static let requiredRuns = 3

  /// The name of the report that has the goal's figure.
  var source: String? { command == nil ? report : Self.simulatedReport }

  /// Whether the goal is measured in virtual time. A goal without a command says so in its title.
  package var isSimulated: Bool { command != nil || title.hasPrefix("simulated") }

  var metricName: String { String(bound.prefix { $0 != "." }) }

  /// The statistic that the goal bounds, such as `p50`.
  private var statistic: String { String(bound.dropFirst(metricName.count + 1).prefix { !"<>=".contains($0) }) }

  /// The name of the goal's values in `Report.goalRuns`.
  private var runsKey: String { "\(key).\(statistic)" + (over.map { " over \($0)" } ?? "") }

  /// The name of the goal's figures in its report. The report of all simulated goals puts the command before it.
  var key: String { command.map { "\($0): \(metricName)" } ?? metricName }

  /// A goal beside its result.
  package struct Verdict {
    package enum Outcome: String, Sendable {
      case met, missed
      /// No run has missed the goal, but there are too few runs.
      case unconfirmed
      case notMeasured = "not measured"
    }

    package let goal: Goal
    package let outcome: Outcome
    let expectation: Expectation
    /// The goal's value in each run, oldest first; nil in a run where the awaited event did not happen.
    let values: [Double?]
    /// The title, the figure, the bound, the result of each run and the outcome.
    let cells: [String]

    static let head = ["goal", "figure", "bound", "result", ""]
  }

  /// Compares the goal with its runs in reports, which are given by name.
  package func verdict(in reports: [String: Report]) throws -> Verdict {
    let source = self.source.flatMap { reports[$0] }
    let metric = Metric(metricName, over == nil ? source?.metrics[key]?.unit ?? unit ?? "1" : "1")
    let expectation = try Expectation(bound, among: [metric])
    // The goals for build times name release 0.5.0 by its commit.
    let words = figure?.replacing(BuildCommand.reference, with: "0.5.0")
    let subject = [title, words ?? expectation.title, expectation.boundText]
    let values: [Double?] = source.map { runs(in: $0) } ?? []
    guard let source, !values.isEmpty else {
      let cells = subject + ["-", Verdict.Outcome.notMeasured.rawValue]
      return Verdict(goal: self, outcome: .notMeasured, expectation: expectation, values: [], cells: cells)
    }
    let hasEnoughRuns = source.isSimulated || values.count >= Self.requiredRuns
    let isMissed = values.contains { !expectation.isMet(byValue: $0) }
    let outcome: Verdict.Outcome = isMissed ? .missed : hasEnoughRuns ? .met : .unconfirmed
    let results = values.map { value in value.map { ChartTextFormatter.figure($0, unit: metric.unit) } ?? "never" }
    let state = outcome == .unconfirmed ? "\(values.count) of \(Self.requiredRuns) runs" : outcome.rawValue
    let release = source.version == ShoalVersion.current ? "" : " in \(source.version)"
    let cells = subject + [results.joined(separator: "; "), state + release]
    return Verdict(goal: self, outcome: outcome, expectation: expectation, values: values, cells: cells)
  }

  /// Saves a new run under a name. The new report takes over the earlier runs of its goals, if they are of its release.
  package static func record(_ run: Report, as name: String, in reports: inout [String: Report]) throws {
    var run = run
    let earlier = reports[name].flatMap { $0.version == run.version ? $0 : nil }
    var kept: [String: [Double?]] = [:]
    for goal in try all where goal.report == name && !run.isSimulated {
      let before: [Double?] = earlier.map { goal.runs(in: $0) } ?? []
      let values = before + goal.ownRun(of: run, base: goal.over.flatMap { reports[$0] })
      kept[goal.runsKey] = Array(values.suffix(requiredRuns))
    }
    run.goalRuns = kept.isEmpty ? nil : kept
    reports[name] = run
  }

  /// The goal's value in each run that a report keeps; nil in a run where the awaited event did not happen.
  private func runs(in report: Report) -> [Double?] { report.goalRuns?[runsKey] ?? ownRun(of: report, base: nil) }

  /// The goal's value in the report's own run, as a list of one. Empty if the figure or its divisor was not measured.
  private func ownRun(of report: Report, base: Report?) -> [Double?] {
    guard let figures = report.metrics[key] else { return [] }
    let value = figures[statistic]
    guard over != nil else { return [value] }
    guard let base, base.machine == report.machine, let divisor = base.metrics[key]?[statistic], divisor > 0 else {
      return []
    }
    return [value.map { $0 / divisor }]
  }
}
#endif
