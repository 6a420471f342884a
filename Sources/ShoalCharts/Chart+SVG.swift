/// Draws a chart as an SVG image, which follows the reader's light or dark mode.
extension Chart {
  private static let (width, left, right, plotHeight) = (800.0, 64.0, 764.0, 240.0)
  /// Colours that stay apart for colour-blind readers, on light and dark ground (Okabe and Ito, 2008).
  private static let colours = ["#0b84d0", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#8a8a8a"]
  private static let style = """
    .chart { font: 14px system-ui, sans-serif; --ground: #fff; --ink: #1c2530; --faint: #56626f; --grid: #dde2e8 }
    @media (prefers-color-scheme: dark) { .chart { --ground: #151b23; --ink: #e4e9ef; --faint: #9ba8b5; --grid: #303a46 } }
    .chart .ground { fill: var(--ground) } .chart text { fill: var(--faint) } .chart .grid { stroke: var(--grid) }
    .chart .name { fill: var(--ink) } .chart .title { fill: var(--ink); font-size: 17px; font-weight: 600 }
    """

  /// - Parameter subtitle: what was measured; shown below the title.
  package func svg(subtitle: String = "") -> String {
    let axis = ChartAxis(for: lines)
    let subtitles = Self.wrapped(subtitle)
    let top = 52 + 19 * Double(subtitles.count)
    let bottom = top + Self.plotHeight
    let height = bottom + 68 + 22 * Double(lines.count + (lines.contains { $0.spread != nil } ? 1 : 0))
    func x(_ value: Double) -> Double { Self.left + axis.position(of: value) * (Self.right - Self.left) }
    func y(_ percent: Double) -> Double { bottom - percent / 100 * Self.plotHeight }
    /// The corners of steps, from the left edge to the right one.
    func corners(_ points: [ChartLine.Point]) -> [String] {
      var corners = [(Self.left, bottom)]
      for point in points { corners += [(x(point.x), corners[corners.count - 1].1), (x(point.x), y(point.percent))] }
      corners.append((Self.right, corners[corners.count - 1].1))
      return corners.map { "\(Self.number($0)),\(Self.number($1))" }
    }
    var parts = subtitles.enumerated().map { Self.label($1, x: 20, y: 52 + 19 * Double($0)) }
    for percent in stride(from: 0.0, through: 100, by: 25) {
      parts.append(#"<path class="grid" d="M\#(Self.left) \#(y(percent))H\#(Self.right)"/>"#)
      parts.append(Self.label("\(Int(percent)) %", x: Self.left - 8, y: y(percent) + 5, #"text-anchor="end""#))
    }
    let centred = #"text-anchor="middle""#
    for tick in axis.ticks {
      parts.append(#"<path class="grid" d="M\#(Self.number(x(tick))) \#(top)V\#(bottom + 5)"/>"#)
      parts.append(Self.label(ChartTextFormatter.short(tick, unit: unit), x: x(tick), y: bottom + 21, centred))
    }
    parts.append(Self.label(caption(for: axis), x: (Self.left + Self.right) / 2, y: bottom + 42, centred))
    for (place, line) in lines.enumerated() {
      let stroke = Self.stroke(ofLine: place)
      if let (fastest, slowest) = line.spread {
        let outline = (corners(fastest) + corners(slowest).reversed()).joined(separator: " ")
        parts.append(#"<polygon points="\#(outline)" fill="\#(Self.colour(ofLine: place))" opacity=".2"/>"#)
      }
      parts.append(#"<polyline points="\#(corners(line.points).joined(separator: " "))" \#(stroke)/>"#)
      let row = bottom + 70 + 22 * Double(place)
      parts.append(#"<path d="M\#(Self.left) \#(row - 5)h24" \#(stroke)/>"#)
      parts.append(Self.label(legend(of: line), x: Self.left + 32, y: row, #"class="name""#))
    }
    if lines.contains(where: { $0.spread != nil }) {
      let note = "Lines are medians. Shaded areas reach from the best run to the worst."
      parts.append(Self.label(note, x: Self.left, y: bottom + 70 + 22 * Double(lines.count)))
    }
    return Self.image(title, over: axisTitle, width: Self.width, height: height, parts: parts)
  }

  /// Wraps the parts of a chart in an SVG image with a background and a title.
  static func image(_ title: String, over axisTitle: String, width: Double, height: Double, parts: [String]) -> String {
    """
    <svg xmlns="http://www.w3.org/2000/svg" class="chart" viewBox="0 0 \(Int(width)) \(Int(height))" role="img" \
    aria-label="\(ChartTextFormatter.markup(title)), over \(ChartTextFormatter.markup(axisTitle))">
    <style>
    \(style)
    </style>
    <rect class="ground" width="100%" height="100%" rx="8"/>
    \(label(title, x: 20, y: 30, #"class="title""#))
    \(parts.joined(separator: "\n"))
    </svg>

    """
  }

  /// The attributes that draw the line with a given number. When the colours run out, lines are dashed.
  static func stroke(ofLine number: Int) -> String {
    let dashes = number < colours.count ? "" : #" stroke-dasharray="\#(12 / (number / colours.count)) 3""#
    return #"fill="none" stroke="\#(colour(ofLine: number))" stroke-width="2.5" stroke-linejoin="round"\#(dashes)"#
  }

  private static func colour(ofLine number: Int) -> String { colours[number % colours.count] }

  private func legend(of line: ChartLine) -> String {
    guard let slowest = line.spread?.slowest else { return line.name }
    let worst = slowest.first { $0.percent == 100 }?.x
    return "\(line.name): 100 % at \(ChartTextFormatter.figure(line.x(atPercent: 100), unit: unit)), "
      + "worst run \(ChartTextFormatter.figure(worst, unit: unit))"
  }

  static func label(_ text: String, x: Double, y: Double, _ attributes: String = "") -> String {
    #"<text x="\#(number(x))" y="\#(number(y))" \#(attributes)>\#(ChartTextFormatter.markup(text))</text>"#
  }

  static func number(_ value: Double) -> String { ChartTextFormatter.plain((value * 10).rounded() / 10) }

  /// Breaks a text into lines that fit the image.
  private static func wrapped(_ text: String) -> [String] {
    text.split(separator: " ").reduce(into: []) { lines, word in
      if let last = lines.last, last.count + word.count < 96 {
        lines[lines.count - 1] += " \(word)"
      } else {
        lines.append(String(word))
      }
    }
  }
}
