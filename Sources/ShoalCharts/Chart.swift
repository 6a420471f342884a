/// Shares of the members over time, or over another quantity. A chart is drawn as text or as SVG.
package struct Chart: Sendable {
  /// What the members of the share have in common, as in "Members that have the update".
  package let title: String
  /// What the horizontal axis counts, as in "time since the update".
  package let axisTitle: String
  /// The unit of the horizontal axis, as `ChartTextFormatter.figure` takes it.
  package let unit: String
  package var lines: [ChartLine]

  package init(_ title: String, over axisTitle: String, unit: String = "s", lines: [ChartLine] = []) {
    self.title = title
    self.axisTitle = axisTitle
    self.unit = unit
    self.lines = lines
  }

  /// The letter that marks a line in text.
  package static func letter(ofLine place: Int) -> String { String(Unicode.Scalar(UInt8(65 + place % 26))) }

  func caption(for axis: ChartAxis) -> String { axisTitle + (axis.isLogarithmic ? " (log scale)" : "") }
}

extension InteractiveChartData.Matrix {
  /// The share of the running members whose member list is correct, over time.
  package var correctShare: [ChartLine.Point] { frames.map { ChartLine.Point(x: $0.time, percent: $0.correct * 100) } }
}

/// Draws a chart for a terminal of 80 columns.
extension Chart {
  private static let columns = 64
  private static let rows = 10

  package var text: String {
    let axis = ChartAxis(for: lines)
    var grid = Array(repeating: Array(repeating: " ", count: Self.columns), count: Self.rows)
    // The small addition keeps rounding errors from pushing a point into the next column.
    let edges = (1...Self.columns).map { axis.value(at: (Double($0) + 1e-6) / Double(Self.columns)) }
    func heights(_ points: [ChartLine.Point]) -> [Int] { edges.map { Int(points.percent(at: $0)) * Self.rows / 100 } }
    var legend: [String] = []
    if lines.count == 1 {
      let line = lines[0]
      let areas =
        line.spread.map { [($0.fastest, "░"), (line.points, "▒"), ($0.slowest, "█")] } ?? [(line.points, "█")]
      for (points, shade) in areas {
        for (column, height) in heights(points).enumerated() { for row in 0..<height { grid[row][column] = shade } }
      }
      if line.spread != nil { legend = ["░ best run   ▒ median   █ worst run"] }
    } else {
      for (place, line) in lines.enumerated() {
        Self.trace(heights(line.points), Self.letter(ofLine: place), in: &grid)
      }
      legend = ["median of each line; * where lines meet"]
    }
    let body = (0..<Self.rows).reversed().map { row in
      let label = row == Self.rows - 1 ? "100 % ┤" : row == Self.rows / 2 - 1 ? " 50 % ┤" : "      │"
      return "  " + label + grid[row].reversed().drop { $0 == " " }.reversed().joined()
    }
    let below = ([caption(for: axis)] + legend).map { "         \($0)" }
    return (["  \(title)"] + body + scale(axis) + below).joined(separator: "\n")
  }

  /// Marks the cells that a rising line passes.
  private static func trace(_ heights: [Int], _ letter: String, in grid: inout [[String]]) {
    var before = 0
    for (column, height) in heights.enumerated() where height > 0 && before < rows {
      for row in min(before, height - 1)..<height { grid[row][column] = grid[row][column] == " " ? letter : "*" }
      before = height
    }
  }

  /// The horizontal axis and its labels.
  private func scale(_ axis: ChartAxis) -> [String] {
    var rule = Array("└" + String(repeating: "─", count: Self.columns))
    var labels = ""
    for tick in axis.ticks {
      let column = Int((axis.position(of: tick) * Double(Self.columns)).rounded())
      let label = ChartTextFormatter.short(tick, unit: unit)
      let start = 8 + column - label.count / 2
      if column > 0 { rule[column] = "┬" }
      if start > labels.count { labels = pad(labels, start, left: false) + label }
    }
    return ["    0 % " + String(rule), labels]
  }
}
