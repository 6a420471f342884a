#if Tools
import Foundation
import ShoalCharts

/// A page of results, such as RESULTS.md: a template in Markdown, whose placeholders are filled in from the saved reports.
///
/// | placeholder | becomes |
/// |---|---|
/// | `{{REPORT METRIC}}` | the median of a metric; `METRIC.max`, `.mean` or `.p99` choose another statistic |
/// | `{{table REPORT ROW; ROW}}` | these rows of the report's own table, or all rows if none is named |
/// | `{{commands}}` | the command, release and machine of each report used since the last `{{commands}}` |
/// | `{{releases}}` | the releases of the reports used since then |
package struct ResultsPage {
  private let results: SavedResults
  /// The entries whose figures the page has used since the last list of commands.
  private var sources: [SeriesEntry] = []

  /// Fills in a template. A figure of a report that is not saved yet becomes a dash.
  ///
  /// - Throws: `StepFailure` if a placeholder names an unknown report, metric or row.
  package static func text(of template: String, from results: SavedResults) throws -> String {
    var page = ResultsPage(results: results)
    let text = try template.replacing(/\{\{([^ }]+) ?([^}]*)\}\}/) { try page.fill(String($0.1), String($0.2)) }
    // A table without a report leaves blank lines.
    return text.replacing(/\n{3,}/, with: "\n\n").trimmingCharacters(in: .newlines) + "\n"
  }

  private mutating func fill(_ word: String, _ rest: String) throws -> String {
    switch word {
    case "table": try table(rest)
    case "commands": commands()
    case "releases": Set(sources.compactMap { results.reports[$0.name]?.version }).sorted().joined(separator: ", ")
    default: try figure(rest, of: word)
    }
  }

  /// Returns a saved report, and notes it for the next list of commands.
  private mutating func use(_ name: String) throws -> Report? {
    guard let entry = SeriesEntry.results.first(where: { $0.name == name }) else {
      throw StepFailure("A template names the unknown report '\(name)'.")
    }
    if !sources.contains(where: { $0.name == name }) { sources.append(entry) }
    return results.reports[name]
  }

  private mutating func figure(_ words: String, of name: String) throws -> String {
    guard let report = try use(name) else { return "-" }
    let statistic = Figures.names.first { words.hasSuffix(".\($0)") }
    let metric = statistic.map { String(words.dropLast($0.count + 1)) } ?? words
    guard let figures = report.metrics[metric] else {
      throw StepFailure("A template names the metric '\(metric)', which the report '\(name)' lacks.")
    }
    return Self.rounded(figures[statistic ?? "p50"], unit: figures.unit)
  }

  private mutating func table(_ words: String) throws -> String {
    let name = String(words.prefix { $0 != " " })
    guard let lines = try use(name)?.markdown?.split(separator: "\n") else { return "" }
    let rows = try words.dropFirst(name.count + 1).split(separator: "; ").map { title in
      guard let row = lines.first(where: { $0.hasPrefix("| \(title) |") }) else {
        throw StepFailure("A template names the row '\(title)', which the report '\(name)' lacks.")
      }
      return row
    }
    return (rows.isEmpty ? lines : lines.prefix(2) + rows).joined(separator: "\n")
  }

  private mutating func commands() -> String {
    defer { sources = [] }
    var lists: [(heading: String, items: String)] = []
    for entry in sources {
      guard let report = results.reports[entry.name] else { continue }
      let release = "Shoal \(report.version)"
      let heading = report.isSimulated ? "Simulated with \(release):" : "Measured with \(release) on \(report.machine):"
      let item = "\n- [`\(report.command ?? entry.command)`](results/\(ReportsPage.fileName)#\(entry.anchor))"
      if let place = lists.firstIndex(where: { $0.heading == heading }) {
        lists[place].items += item
      } else {
        lists.append((heading, item))
      }
    }
    return lists.map { "\($0.heading)\n\($0.items)" }.joined(separator: "\n\n")
  }

  /// A figure for a reader: three digits of a time, size or rate, and minutes for the length of a build.
  private static func rounded(_ value: Double?, unit: String) -> String {
    guard let value, value > 0 else { return ChartTextFormatter.figure(value, unit: unit) }
    if unit == "s", value >= 120 { return "\(Int((value / 60).rounded())) min" }
    if unit == "1" {
      // The usual text of a very small number has an exponent.
      return value < 1e-4 ? String(format: "%.7f", value).replacing(/0+$/, with: "") : ChartTextFormatter.number(value)
    }
    return ChartTextFormatter.short(Double(String(format: "%.3g", value)) ?? value, unit: unit)
  }
}
#endif
