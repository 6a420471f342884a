import Foundation

/// A report as one HTML file that loads nothing else. Its frame, style and script are in the folder `Page`.
package struct HTMLReportPage: Sendable {
  /// Rows of text, of which the first is the head.
  package struct Table: Sendable {
    let title: String
    let rows: [[String]]

    package init(_ title: String, rows: [[String]]) {
      self.title = title
      self.rows = rows
    }
  }

  private let title: String
  private let setting: String
  private let findings: [String]
  private let chart: Chart?
  private let command: String
  /// The main tables, shown below the chart.
  package var tables: [Table] = []
  package var timeline: Timeline?
  package var waterfalls: [Waterfall] = []
  /// Says which run the pictures and `details` are about.
  package var runNote = ""
  package var pictures = InteractiveChartData()
  /// Tables below the pictures.
  package var details: [Table] = []

  /// - Parameters:
  ///   - setting: what was measured.
  ///   - findings: the results, as sentences.
  ///   - command: the command that repeats the measurement.
  package init(title: String, setting: String, findings: [String], chart: Chart?, command: String) {
    self.title = title
    self.setting = setting
    self.findings = findings
    self.chart = chart
    self.command = command
  }

  package func html() throws -> String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    // In a script element, only a less-than sign can begin markup. JSON has it in strings alone, where it can be escaped.
    let data = String(decoding: try encoder.encode(pictures), as: UTF8.self)
      .replacingOccurrences(of: "<", with: "\\u003c", options: .literal)
    let parts: [Substring: String] = [
      "title": ChartTextFormatter.markup(title), "setting": ChartTextFormatter.markup(setting),
      "command": ChartTextFormatter.markup(command),
      "findings": findings.map { "<p>\(ChartTextFormatter.markup($0))</p>" }.joined(separator: "\n"),
      "timeline": timeline?.html ?? "", "chart": chart?.svg() ?? "", "figures": tables.map(Self.html).joined(),
      "run": ChartTextFormatter.markup(runNote),
      "waterfalls": waterfalls.map(\.html).joined(),
      "details": details.map(Self.html).joined(), "data": data,
      "style": "<style>\n\(String(decoding: PackageResources.page_css, as: UTF8.self))</style>",
      "script": "<script>\n\(String(decoding: PackageResources.page_js, as: UTF8.self))</script>",
    ]
    return String(decoding: PackageResources.page_html, as: UTF8.self).replacing(/\{\{(\w+)\}\}/) { parts[$0.1] ?? "" }
  }

  private static func html(_ table: Table) -> String {
    guard table.rows.count > 1 else { return "" }
    let rows = table.rows.enumerated().map { place, row in
      let cell = place == 0 ? "th" : "td"
      return "<tr>\(row.map { "<\(cell)>\(ChartTextFormatter.markup($0))</\(cell)>" }.joined())</tr>\n"
    }
    let title = ChartTextFormatter.markup(table.title)
    return "<section><h2>\(title)</h2><div class=\"wide\" tabindex=\"0\" role=\"group\" aria-label=\"\(title)\">"
      + "<table>\n\(rows.joined())</table></div></section>\n"
  }
}
