import Foundation

/// The horizontal axis of a chart. It is logarithmic where a linear one would squeeze a line against the left edge.
struct ChartAxis {
  let ticks: [Double]
  let isLogarithmic: Bool

  /// From this ratio between the end of the axis and the middle of the fastest line, the axis is logarithmic.
  private static let widestLinearRatio = 30.0

  init(for lines: [ChartLine]) {
    let values = lines.flatMap(\.allPoints).map(\.x).filter { $0 > 0 }
    let (least, most) = (values.min() ?? 1, values.max() ?? 1)
    let middle = lines.filter { $0.points.first?.percent == 1 }.compactMap { $0.x(atPercent: 50) }.filter { $0 > 0 }
      .min()
    isLogarithmic = most > (middle ?? most) * Self.widestLinearRatio
    if isLogarithmic {
      let highest = log10(most).rounded(.down)
      let powers = stride(from: max(log10(least).rounded(.down), highest - 5), through: highest, by: 1).map {
        pow(10, $0)
      }
      ticks = powers + [(most < 3 * pow(10, highest) ? 3 : 10) * pow(10, highest)]
    } else {
      let power = pow(10, log10(most / 6).rounded(.down))
      let step = [1, 2, 5].map { $0 * power }.first { $0 * 6 > most } ?? 10 * power
      ticks = (0...Int(most / step) + 1).map { Double($0) * step }
    }
  }

  private var start: Double { ticks[0] }
  var end: Double { ticks[ticks.count - 1] }

  /// The position of a value, from 0 at the left edge to 1 at the right one.
  func position(of value: Double) -> Double {
    isLogarithmic ? log10(max(value, start) / start) / log10(end / start) : value / end
  }

  func value(at position: Double) -> Double { isLogarithmic ? start * pow(end / start, position) : position * end }
}
