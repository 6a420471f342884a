#if Tools
import Foundation
import ShoalCharts
import ShoalCore

/// A bound on one figure. All goals are in `goals.json`.
package struct Goal: Decodable, Sendable {
  package let title: String
  /// The bound, as `--expect` takes it.
  package let bound: String
  /// The simulated scenario that `shoal-bench goals` runs for this goal.
  package let command: String?
  /// The name of the report in `bench/results` that has the figure. Without this and `command`, nothing measures it yet.
  package let report: String?
  /// The name of a report by whose figure the result is divided.
  let over: String?
  /// The figure in words, where the metric's own title does not say it.
  private let figure: String?
  /// The unit of a figure that no report has yet.
  private let unit: String?

  package static var all: [Goal] {
    get throws { try JSONDecoder().decode([Goal].self, from: Data(PackageResources.goals_json)) }
  }

  /// The name of the report that `shoal-bench goals` writes.
  static let simulatedReport = "goals"

  var metricName: String { String(bound.prefix { $0 != "." }) }

  /// The name of the goal's figures in its report. The report of all simulated goals puts the command before it.
  var key: String { command.map { "\($0): \(metricName)" } ?? metricName }

  /// A goal beside its result.
  package struct Verdict {
    package enum Outcome: String {
      case met, missed
      case notMeasured = "not measured"
    }

    package let goal: Goal
    package let outcome: Outcome
    /// The title, the figure, the bound, the result and the outcome.
    let cells: [String]

    static let head = ["goal", "figure", "bound", "result", ""]
  }

  /// Compares the goal with its figure in reports, which are given by name.
  package func verdict(in reports: [String: Report]) throws -> Verdict {
    func figures(in name: String?) -> Figures? { name.flatMap { reports[$0]?.metrics[key] } }
    let source = command == nil ? report : Self.simulatedReport
    var found = figures(in: source)
    let metric = Metric(metricName, over == nil ? found?.unit ?? unit ?? "1" : "1")
    let expectation = try Expectation(bound, among: [metric])
    if over != nil {
      let base = figures(in: over)?[expectation.figure]
      found = base.flatMap { base in
        found.map { Figures(of: $0[expectation.figure].map { [$0 / base] } ?? [], unit: "1") }
      }
    }
    let outcome: Verdict.Outcome = found == nil ? .notMeasured : expectation.isMet(by: found) ? .met : .missed
    let result =
      found.map { $0[expectation.figure].map { ChartTextFormatter.figure($0, unit: metric.unit) } ?? "never" } ?? "-"
    let release = source.flatMap { reports[$0]?.version }.flatMap { $0 == ShoalVersion.current ? nil : " in \($0)" }
    return Verdict(
      goal: self, outcome: outcome,
      cells: [
        title, figure ?? expectation.title, expectation.boundText, result,
        outcome.rawValue + (found == nil ? "" : release ?? ""),
      ])
  }
}
#endif
