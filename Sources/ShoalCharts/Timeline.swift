/// Lanes of bars on one time axis in HTML.
package struct Timeline: Sendable {
  package struct Bar: Sendable {
    package enum Style: String, Sendable, CaseIterable {
      case term, slow, planned, fault, outage, doubt, death

      var legend: String {
        switch self {
        case .term: "acting coordinator"
        case .slow: "slow process"
        case .planned: "planned stop or restart"
        case .fault: "failure"
        case .outage: "no coordinator"
        case .doubt: "two coordinators, or wrong member lists"
        case .death: "declared dead"
        }
      }
    }

    let style: Style
    let start: Double
    let end: Double
    let text: String

    package init(_ style: Style, _ start: Double, _ end: Double, _ text: String) {
      (self.style, self.start, self.end, self.text) = (style, start, end, text)
    }
  }

  private let title: String
  private let times: ClosedRange<Double>
  private let lanes: [(label: String, bars: [Bar])]
  /// Seconds that are added to a time to get the time of day; nil for an axis in seconds.
  private let clockOffset: Double?

  /// Distances between ticks, in seconds.
  private static let steps: [Double] = [
    1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 10_800, 21_600, 86_400,
  ]

  package init(_ title: String, span: ClosedRange<Double>, clockOffset: Double?, lanes: [(label: String, bars: [Bar])])
  {
    (self.title, times, self.clockOffset, self.lanes) = (title, span, clockOffset, lanes)
  }

  private func text(of time: Double) -> String {
    clockOffset.map { ChartTextFormatter.timeOfDay(time + $0) } ?? ChartTextFormatter.short(time, unit: "s")
  }

  var html: String {
    let length = times.upperBound - times.lowerBound
    guard length > 0 else { return "" }
    func percent(_ time: Double) -> Double {
      (min(1, max(0, (time - times.lowerBound) / length)) * 10_000).rounded() / 100
    }
    let markup = ChartTextFormatter.markup
    let rows = lanes.map { label, bars in
      // Later bars cover earlier ones, and slowness must not hide a failure.
      let layered = bars.filter { $0.style == .slow } + bars.filter { $0.style != .slow }
      let shown = layered.filter { $0.end >= times.lowerBound && $0.start <= times.upperBound }.map { bar in
        let place = "left:\(percent(bar.start))%;width:\(percent(bar.end) - percent(bar.start))%"
        // A character takes about a hundredth of a lane. The tooltip has what does not fit.
        let room = Int(percent(bar.end) - percent(bar.start)) - 1
        let label = [bar.text[...], bar.text.prefix { $0 != "," }].first { $0.count <= room } ?? ""
        let tip = "\(text(of: max(bar.start, times.lowerBound))): \(bar.text)"
        return #"<i class="\#(bar.style)" style="\#(place)" title="\#(markup(tip))">\#(markup(String(label)))</i>"#
      }
      return #"<p>\#(markup(label))</p><div class="lane">\#(shown.joined())</div>\#n"#
    }
    let (step, offset) = (Self.steps.first { $0 * 6 >= length } ?? length, clockOffset ?? 0)
    let ticks = stride(
      from: ((times.lowerBound + offset) / step).rounded(.up) * step, through: times.upperBound + offset, by: step
    )
    .map {
      #"<span style="left:\#(percent($0 - offset))%">\#(text(of: $0 - offset + (clockOffset == nil ? 0 : 0.001)))</span>"#
    }
    let legend = Bar.Style.allCases.filter { style in lanes.contains { $0.bars.contains { $0.style == style } } }
      .map { #"<span><i class="\#($0)"></i>\#($0.legend)</span>"# }
    return #"<section class="timeline"><h2>\#(markup(title))</h2><div class="legend">\#(legend.joined())</div>\#n"#
      + #"<div class="lanes">\#(rows.joined())<p></p><div class="ticks faint">\#(ticks.joined())</div></div></section>\#n"#
  }
}
