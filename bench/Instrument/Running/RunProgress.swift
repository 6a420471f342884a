#if Bench
/// A run that is under way. Times are seconds since its experiment began, and shares of the run go from 0 to 1.
package struct RunProgress: Sendable {
  package typealias Report = (time: Double, share: Double)

  /// The first report of the run. Setting up the members has taken the time before it.
  private let first: Report
  package var latest: Report

  package init(first: Report) {
    self.first = first
    latest = first
  }

  /// When the run will end; nil before half of it is done. Most of the work may lie at the beginning, and an estimate
  /// from the first half at most doubles the run's true length.
  package var end: Double? {
    let done = latest.share - first.share
    guard done >= 0.5 else { return nil }
    return latest.time + (latest.time - first.time) / done * (1 - latest.share)
  }
}
#endif
