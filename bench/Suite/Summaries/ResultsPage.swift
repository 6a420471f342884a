#if Tools
import Foundation
import ShoalCharts

/// RESULTS.md: a template in Markdown, whose placeholders are filled in from the saved reports.
///
/// | placeholder | becomes |
/// |---|---|
/// | `{{REPORT METRIC}}` | the median of a metric; `METRIC.max`, `.mean` or `.p99` choose another statistic |
/// | `{{table REPORT ROW; ROW}}` | these rows of the report's own table, or all rows if none is named |
/// | `{{commands}}` | the command, release and machine of each report used since the last `{{commands}}` |
/// | `{{missed PREFIX PREFIX}}` | the missed goals whose `REPORT/BOUND` begins with a prefix |
/// | `{{missed}}` | the missed goals that the page has not listed yet |
/// | `{{counts}}` | the numbers of real and of simulated goals, by outcome |
package struct ResultsPage {
  /// The name of the template in the folder of the reports.
  package static let templateName = "RESULTS.md.in"

  private let results: SavedResults
  /// The entries whose figures the page has used since the last list of commands.
  private var sources: [SeriesEntry] = []
  /// The figures that the page shows so far, as `REPORT/METRIC.STATISTIC`.
  private var shown: Set<String> = []
  /// The missed goals that the page has not listed yet.
  private var unlisted: [Goal.Verdict]

  /// Fills in a template. A figure of a report that is not saved yet becomes a dash.
  ///
  /// - Throws: `StepFailure` if a placeholder names an unknown report, metric or row.
  package static func text(of template: String, from results: SavedResults) throws -> String {
    var page = ResultsPage(results: results, unlisted: results.verdicts.filter { $0.outcome == .missed })
    let text = try template.replacing(/\{\{([^ }]+) ?([^}]*)\}\}/) { try page.fill(String($0.1), String($0.2)) }
    // A list without goals leaves blank lines.
    return text.replacing(/\n{3,}/, with: "\n\n").trimmingCharacters(in: .newlines) + "\n"
  }

  private mutating func fill(_ word: String, _ rest: String) throws -> String {
    switch word {
    case "table": try table(rest)
    case "commands": commands()
    case "missed": missed(rest.split(separator: " "))
    case "counts": counts
    default: try figure(rest, of: word)
    }
  }

  /// Returns a saved report, and notes it for the next list of commands.
  private mutating func use(_ name: String) throws -> Report? {
    guard let entry = SeriesEntry.results.first(where: { $0.name == name }) else {
      throw StepFailure("\(Self.templateName) names the unknown report '\(name)'.")
    }
    if !sources.contains(where: { $0.name == name }) { sources.append(entry) }
    return results.reports[name]
  }

  private mutating func figure(_ words: String, of name: String) throws -> String {
    guard let report = try use(name) else { return "-" }
    let statistic = Figures.names.first { words.hasSuffix(".\($0)") }
    let metric = statistic.map { String(words.dropLast($0.count + 1)) } ?? words
    guard let figures = report.metrics[metric] else {
      throw StepFailure("\(Self.templateName) names the metric '\(metric)', which the report '\(name)' lacks.")
    }
    shown.insert("\(name)/\(metric).\(statistic ?? "p50")")
    return Self.rounded(figures[statistic ?? "p50"], unit: figures.unit)
  }

  private mutating func table(_ words: String) throws -> String {
    let name = String(words.prefix { $0 != " " })
    guard let lines = try use(name)?.markdown?.split(separator: "\n") else { return "" }
    let rows = try words.dropFirst(name.count + 1).split(separator: "; ").map { title in
      guard let row = lines.first(where: { $0.hasPrefix("| \(title) |") }) else {
        throw StepFailure("\(Self.templateName) names the row '\(title)', which the report '\(name)' lacks.")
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

  private mutating func missed(_ prefixes: [Substring]) -> String {
    func isChosen(_ verdict: Goal.Verdict) -> Bool {
      prefixes.isEmpty || prefixes.contains { "\(verdict.goal.source ?? "")/\(verdict.goal.bound)".hasPrefix($0) }
    }
    let items = unlisted.filter(isChosen).map(item)
    unlisted.removeAll(where: isChosen)
    return items.isEmpty
      ? "" : "**Missed goals**, with the results that the table lacks:\n\n" + items.joined(separator: "\n")
  }

  /// A missed goal with its bound, and the result of each run. A result that the page shows already is not repeated.
  private func item(for verdict: Goal.Verdict) -> String {
    let (goal, expectation) = (verdict.goal, verdict.expectation)
    let unit = expectation.metric.unit
    let isShown = goal.over == nil && shown.contains("\(goal.source ?? "")/\(goal.key).\(expectation.figure)")
    let runs = verdict.values.dropLast(isShown ? 1 : 0).map { Self.rounded($0, unit: unit) }
    let results = runs.isEmpty ? "" : " \(isShown ? "Earlier runs" : "Measured"): \(runs.joined(separator: "; "))."
    let bound = "\(expectation.boundText.prefix { $0 != " " }) \(Self.rounded(expectation.bound, unit: unit))"
    return "- \(goal.title): \(verdict.cells[1]). Goal: \(bound).\(results)"
  }

  private var counts: String {
    let outcomes: [Goal.Verdict.Outcome] = [.met, .missed, .unconfirmed, .notMeasured]
    let rows = [("real", false), ("simulated", true)].map { title, isSimulated in
      let verdicts = results.verdicts.filter { $0.goal.isSimulated == isSimulated }
      let counts = [verdicts.count] + outcomes.map { outcome in verdicts.count { $0.outcome == outcome } }
      return ["[\(title)](results/\(ReportsPage.fileName)#\(title)-goals)"] + counts.map { "\($0)" }
    }
    return ChartTextFormatter.markdown([["goals", "all", "met", "missed", "too few runs", "not measured"]] + rows)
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
