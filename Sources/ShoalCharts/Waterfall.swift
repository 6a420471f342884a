/// Bars on one time axis in HTML: what happened when, and for how long.
package struct Waterfall: Sendable {
  package struct Row: Sendable {
    let label: String
    /// The times of the row's bars, in seconds.
    let spans: [ClosedRange<Double>]
    let note: String

    package init(_ label: String, spans: [ClosedRange<Double>], note: String) {
      (self.label, self.spans, self.note) = (label, spans, note)
    }
  }

  private let title: String
  private let length: Double
  private let rows: [Row]

  /// - Parameter length: the end of the time axis, in seconds.
  package init(_ title: String, length: Double, rows: [Row]) {
    (self.title, self.length, self.rows) = (title, length, rows)
  }

  var html: String {
    guard !rows.isEmpty, length > 0 else { return "" }
    func percent(_ time: Double) -> String { "\((min(1, time / length) * 10_000).rounded() / 100)%" }
    let lines = rows.map { row in
      let bars = row.spans.map {
        #"<i style="left:\#(percent($0.lowerBound));width:\#(percent($0.upperBound - $0.lowerBound))"></i>"#
      }
      return
        #"<p>\#(ChartTextFormatter.markup(row.label)) <span class="faint">\#(ChartTextFormatter.markup(row.note))</span></p>"#
        + #"<div class="bars">\#(bars.joined())</div>\#n"#
    }
    let axis = [0, length].map { "<span>\(ChartTextFormatter.short($0, unit: "s"))</span>" }.joined()
    return #"<section class="waterfall"><h2>\#(ChartTextFormatter.markup(title))</h2>\#n"# + lines.joined()
      + #"<p class="faint ends">\#(axis)</p></section>\#n"#
  }
}
