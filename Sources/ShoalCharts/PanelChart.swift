import Foundation

/// Small charts in rows and columns, which have the same lines and the same horizontal axis. Both axes are logarithmic.
package struct PanelChart: Sendable {
  package struct Panel: Sendable {
    package let title: String
    /// For each line, a value at each place of the horizontal axis.
    package let values: [[Double]]

    package init(_ title: String, values: [[Double]]) {
      self.title = title
      self.values = values
    }
  }

  /// Panels with one vertical axis.
  package struct Row: Sendable {
    /// The unit of the values, as `ChartTextFormatter.figure` takes it.
    package let unit: String
    package let panels: [Panel]

    package init(unit: String, panels: [Panel]) {
      self.unit = unit
      self.panels = panels
    }
  }

  private let title: String
  private let axisTitle: String
  private let places: [Double]
  private let lines: [String]
  private let rows: [Row]

  private static let (left, top, panelWidth, panelHeight, gap) = (84.0, 76.0, 200.0, 130.0, 24.0)
  private static let rowHeight = panelHeight + 64

  /// - Parameter places: the positive values on the horizontal axis, in rising order.
  package init(_ title: String, over axisTitle: String, places: [Double], lines: [String], rows: [Row]) {
    self.title = title
    self.axisTitle = axisTitle
    self.places = places
    self.lines = lines
    self.rows = rows
  }

  package var svg: String {
    let columns = Double(rows.map(\.panels.count).max() ?? 1)
    let width = max(640, Self.left + columns * (Self.panelWidth + Self.gap))
    let bottom = Self.top + Double(rows.count) * Self.rowHeight - 16
    var parts = [Chart.label(axisTitle, x: Self.left, y: bottom)]
    for (number, row) in rows.enumerated() { parts += draw(row, top: Self.top + Double(number) * Self.rowHeight) }
    for (number, name) in lines.enumerated() {
      let x = width - 150 * Double(lines.count - number)
      parts.append(#"<path d="M\#(x) \#(bottom - 5)h24" \#(Chart.stroke(ofLine: number))/>"#)
      parts.append(Chart.label(name, x: x + 32, y: bottom, #"class="name""#))
    }
    return Chart.image(title, over: axisTitle, width: width, height: bottom + 20, parts: parts)
  }

  private func draw(_ row: Row, top: Double) -> [String] {
    let powers = row.panels.flatMap { $0.values.joined() }.filter { $0 > 0 }.map(log10)
    let lowest = (powers.min() ?? 0).rounded(.down)
    let highest = max(lowest + 1, (powers.max() ?? 0).rounded(.up))
    func y(_ power: Double) -> Double { top + (highest - max(lowest, power)) / (highest - lowest) * Self.panelHeight }
    let decades = Array(stride(from: lowest, through: highest, by: 1))
    var parts = decades.map { power in
      let text = ChartTextFormatter.short(pow(10, power), unit: row.unit)
      return Chart.label(text, x: Self.left - 8, y: y(power) + 5, #"text-anchor="end""#)
    }
    for (column, panel) in row.panels.enumerated() {
      let left = Self.left + Double(column) * (Self.panelWidth + Self.gap)
      let xs = places.map { left + share(of: $0) * Self.panelWidth }
      parts.append(Chart.label(panel.title, x: left, y: top - 12, #"class="name" font-size="12""#))
      parts += decades.map { #"<path class="grid" d="M\#(left) \#(Chart.number(y($0)))h\#(Self.panelWidth)"/>"# }
      parts += zip(places, xs).map { place, x in
        let attributes = #"text-anchor="middle" font-size="12""#
        return Chart.label(ChartTextFormatter.plain(place), x: x, y: top + Self.panelHeight + 18, attributes)
      }
      for (number, values) in panel.values.enumerated() {
        let points = zip(xs, values).map { "\(Chart.number($0)),\(Chart.number(y(log10(max($1, 1e-12)))))" }
        parts.append(#"<polyline points="\#(points.joined(separator: " "))" \#(Chart.stroke(ofLine: number))/>"#)
      }
    }
    return parts
  }

  /// Where a value lies on the horizontal axis, from 0 to 1.
  private func share(of place: Double) -> Double {
    guard let first = places.first, let last = places.last, last > first else { return 0.5 }
    return log(place / first) / log(last / first)
  }
}
