#if Bench
import ArgumentParser
import ShoalCharts

/// A bound on one figure, such as `dead_everywhere.p50<=2.7`, in the metric's unit, or as a time or a percentage.
package struct Expectation: Sendable {
  package let metric: Metric
  package let figure: String
  package let comparison: String
  package let bound: Double

  // Longer operators first, because `<=` also begins with `<`.
  private static let comparisons: [(String, @Sendable (Double, Double) -> Bool)] = [
    ("<=", { $0 <= $1 }), (">=", { $0 >= $1 }), ("==", { $0 == $1 }), ("<", { $0 < $1 }), (">", { $0 > $1 }),
  ]

  /// Reads a bound from the text after `--expect`.
  ///
  /// - Parameter metrics: all that the command measures.
  /// - Throws: `ValidationError` that says what is wrong, and names the metrics.
  package init(_ text: String, among metrics: [Metric]) throws {
    func error(_ flaw: String) -> ValidationError {
      ValidationError(
        "--expect '\(text)' \(flaw). It should look like '\(metrics.first?.name ?? "metric").p50<=1.5', with <=, <, >=, > or ==.\n"
          + "Metrics here: \(metrics.map(\.name).joined(separator: " "))")
    }
    let plain = text.filter { $0 != " " && $0 != "'" }
    guard let start = plain.firstIndex(where: { "<>=".contains($0) }),
      let comparison = Self.comparisons.first(where: { plain[start...].hasPrefix($0.0) })?.0
    else { throw error("has no comparison") }
    let names = plain[..<start].split(separator: ".", omittingEmptySubsequences: false).map(String.init)
    guard names.count == 2, Figures.names.contains(names[1]) else {
      throw error("names no figure (\(Figures.names.joined(separator: ", ")))")
    }
    guard let metric = metrics.first(where: { $0.name == names[0] }) else {
      throw error("names no metric of this command")
    }
    let number = String(plain[start...].dropFirst(comparison.count))
    let withUnit =
      metric.unit == "s" ? (try? Quantity.duration(number)).map { $0 / .seconds(1) } : try? Quantity.share(number)
    guard let bound = Double(number) ?? withUnit, bound.isFinite else {
      throw error("has no number\(metric.unit == "s" ? " or time" : "") as its bound")
    }
    self.metric = metric
    figure = names[1]
    self.comparison = comparison
    self.bound = bound
  }

  /// Whether the measured figures keep this bound; false when the awaited event did not happen.
  package func isMet(by figures: Figures?) -> Bool { isMet(byValue: figures?[figure]) }

  func isMet(byValue value: Double?) -> Bool {
    guard let value else { return false }
    return Self.comparisons.first { $0.0 == comparison }?.1(value, bound) ?? false
  }

  /// The figure as `--expect` names it, as in `dead_everywhere.p50`.
  var name: String { "\(metric.name).\(figure)" }

  /// The figure in words, as in "time to converge (median)".
  var title: String { "\(MetricTitle.of(metric.name)) (\(MetricTitle.figure(figure)))" }

  /// The bound as text, as in `≤ 2.700 s`.
  var boundText: String {
    let signs = ["<=": "≤", ">=": "≥", "==": "="]
    return "\(signs[comparison] ?? comparison) \(ChartTextFormatter.figure(bound, unit: metric.unit))"
  }
}
#endif
