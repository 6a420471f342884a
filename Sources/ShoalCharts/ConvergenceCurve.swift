/// When each member came to know something, in one run.
package struct ConvergenceCurve: Sendable {
  /// One value for each member that came to know, in ascending order. Times are in seconds.
  package let values: [Double]
  /// How many members should have come to know.
  package let members: Int

  package init(_ values: [Double], of members: Int) {
    self.values = values.sorted()
    self.members = members
  }

  package init(times: [Duration], of members: Int) { self.init(times.map { $0 / .seconds(1) }, of: members) }

  /// The value at which `percent` of the members knew, by nearest rank; nil if fewer members ever knew.
  package func value(percent: Int) -> Double? {
    let rank = (percent * members + 99) / 100
    return rank >= 1 && rank <= values.count ? values[rank - 1] : nil
  }
}

/// One line of a chart: a share of the members that changes in steps.
package struct ChartLine: Sendable {
  /// From `x` until the next point, the share is `percent`.
  package struct Point: Sendable {
    package let x: Double
    package let percent: Double

    package init(x: Double, percent: Double) {
      self.x = x
      self.percent = percent
    }
  }

  package let name: String
  package let points: [Point]
  /// The earliest and the latest time at which any run reached each share; nil for a single run.
  package let spread: (fastest: [Point], slowest: [Point])?

  package init(_ name: String, points: [Point]) {
    self.name = name
    self.points = points
    spread = nil
  }

  /// The median of several runs, with their spread. A run that never reached a share counts as later than all others.
  package init(_ name: String, curves: [ConvergenceCurve]) {
    let byPercent = (1...100).map { percent in curves.compactMap { $0.value(percent: percent) }.sorted() }
    func points(rank: Int) -> [Point] {
      byPercent.enumerated().compactMap { place, values in
        values.indices.contains(rank - 1) ? Point(x: values[rank - 1], percent: Double(place + 1)) : nil
      }
    }
    self.name = name
    self.points = points(rank: (curves.count + 1) / 2)
    spread = curves.count > 1 ? (points(rank: 1), points(rank: curves.count)) : nil
  }

  /// Where the line reaches a share; nil if it never does.
  package func x(atPercent percent: Double) -> Double? { points.first { $0.percent >= percent }?.x }

  var allPoints: [Point] { points + (spread.map { $0.fastest + $0.slowest } ?? []) }
}

extension [ChartLine.Point] {
  /// The share that the steps have at `x`.
  func percent(at x: Double) -> Double { last { $0.x <= x }?.percent ?? 0 }
}
