#if Bench
import ShoalCharts

/// Reports of one scenario side by side: the median, the worst run, and whether a difference is noise.
struct Comparison {
  /// One metric in one report.
  private struct Entry {
    let name: String
    let unit: String
    /// Nil for an event that did not happen.
    let median: Double?
    let worst: Double?
    /// The value of each run; nil in reports of earlier releases.
    let byRun: [Double?]?
    /// The median with the digits that its runs justify, and its uncertainty.
    let medianText: String
    let errorText: String

    var worstText: String { ChartTextFormatter.figure(worst, unit: unit) }

    func difference(from other: Entry) -> Difference? {
      byRun.flatMap { own in other.byRun.map { Difference(own, $0) } }
    }

    func ratio(to other: Entry) -> String {
      ChartTextFormatter.figure(
        other.median.flatMap { base in median.flatMap { base == 0 ? nil : $0 / base } }, unit: "1")
    }
  }

  private let reports: [(name: String, report: Report)]

  /// - Parameter reports: all are compared with the first.
  init(_ reports: [(name: String, report: Report)]) { self.reports = reports }

  private var metrics: [String] {
    reports[0].report.names.filter { metric in reports.allSatisfy { $0.report.metrics[metric] != nil } }
  }

  private func isBetterWhenHigher(_ metric: String) -> Bool { Metric.betterWhenHigher.contains { $0.name == metric } }

  private func entries(_ metric: String) -> [Entry] {
    reports.map { name, report in
      let (figures, byRun) = (report.metrics[metric], report.byRun?[metric])
      let worst = isBetterWhenHigher(metric) ? byRun?.compactMap(\.self).min() : figures?.max
      let text = figures?.median(byRun: byRun)
      return Entry(
        name: name, unit: figures?.unit ?? "1", median: figures?.p50, worst: worst, byRun: byRun,
        medianText: text?.value ?? "-", errorText: text?.error ?? "-")
    }
  }

  /// A row for each metric and report.
  var rows: [[String]] {
    [["metric", "variant", "median", "±", "worst", "ratio to A", "difference"]]
      + metrics.flatMap { metric in
        let entries = entries(metric)
        return entries.enumerated().map { place, entry in
          [
            place == 0 ? metric : "", "\(Chart.letter(ofLine: place)): \(entry.name)", entry.medianText,
            entry.errorText, entry.worstText,
          ]
            + (place == 0
              ? ["", ""] : [entry.ratio(to: entries[0]), entry.difference(from: entries[0])?.rawValue ?? ""])
        }
      }
  }

  /// A row for each metric, for two reports.
  var pairRows: [[String]] {
    [["metric", "A p50", "B p50", "B / A", "A worst", "B worst", "difference"]]
      + metrics.map { metric in
        let (a, b) = (entries(metric)[0], entries(metric)[1])
        let difference = b.difference(from: a)?.rawValue ?? "unknown"
        return [metric, a.medianText, b.medianText, b.ratio(to: a), a.worstText, b.worstText, difference]
      }
  }

  /// Warns of metrics for which the report with the best median has a worse worst run than another report.
  var remarks: [String] {
    metrics.filter { !isBetterWhenHigher($0) }.compactMap { metric in
      let entries = entries(metric)
      guard let best = entries.min(by: { $0.median ?? .infinity < $1.median ?? .infinity }),
        let steadiest = entries.min(by: { $0.worst ?? .infinity < $1.worst ?? .infinity }),
        best.median ?? .infinity < steadiest.median ?? .infinity, best.difference(from: steadiest) != .noise,
        best.worst ?? .infinity > 1.1 * (steadiest.worst ?? .infinity)
      else { return nil }
      return "\(metric): \(best.name) has the best median, but its worst run has \(best.worstText), "
        + "against \(steadiest.worstText) (\(steadiest.name))."
    }
  }

  /// Whether every run has the same value of a metric in all reports.
  func areEqual(in metric: Metric) -> Bool {
    let entries = entries(metric.name)
    return entries.count > 1 && entries[0].median != nil && entries.allSatisfy { $0.byRun == entries[0].byRun }
  }

  /// Says in one sentence how the reports differ in one metric.
  func finding(about metric: Metric) -> String {
    let entries = entries(metric.name).sorted { $0.median ?? .infinity < $1.median ?? .infinity }
    let (lowest, highest) = (entries[0], entries[entries.count - 1])
    let range = "\(lowest.medianText) (\(lowest.name)) to \(highest.medianText) (\(highest.name))"
    guard lowest.median != nil else {
      return "No variant has a median of \(metric.name) within the scenario's time limit."
    }
    guard entries.count > 1 else { return "The median of \(metric.name) is \(lowest.medianText) (\(lowest.name))." }
    if areEqual(in: metric) {
      return "The variants make no difference to \(metric.name): its median is \(lowest.medianText) in each."
    }
    guard lowest.medianText != highest.medianText else {
      return "The median of \(metric.name) is \(lowest.medianText) in each variant."
    }
    let verdict =
      switch highest.difference(from: lowest) {
      case .real?: ""
      case .noise?, Difference.none?: ", which is within the noise"
      case .undecided?, nil: "; take --runs 4 or more to tell that from noise"
      }
    return "The median of \(metric.name) goes from \(range)\(verdict)."
  }
}
#endif
