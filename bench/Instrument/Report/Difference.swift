#if Bench
/// Whether the runs of two experiments differ by more than chance, by the rank test of Mann and Whitney (1947).
package enum Difference: String, Sendable {
  /// All runs have equal values.
  case none
  /// Chance gives a difference of this size more often than once in twenty.
  case noise
  case real = "significant"
  /// With fewer than four runs on either side, the test cannot tell a difference from noise.
  case undecided = "needs 4 runs"

  /// - Parameters:
  ///   - first: one value for each run; nil for an event that did not happen, which counts as later than all others.
  package init(_ first: [Double?], _ second: [Double?]) {
    let (a, b) = (first.map { $0 ?? .infinity }, second.map { $0 ?? .infinity })
    let counts = Dictionary((a + b).map { ($0, 1.0) }, uniquingKeysWith: +)
    guard a != b, counts.count > 1 else {
      self = .none
      return
    }
    guard min(a.count, b.count) >= 4 else {
      self = .undecided
      return
    }
    // Equal values share the mean of their ranks.
    var (ranks, below) = ([Double: Double](), 0.0)
    for (value, count) in counts.sorted(by: { $0.key < $1.key }) {
      ranks[value] = below + (count + 1) / 2
      below += count
    }
    let (m, n) = (Double(a.count), Double(b.count))
    let excess = abs(a.reduce(0) { $0 + (ranks[$1] ?? 0) } - m * (m + n + 1) / 2)
    let ties = counts.values.reduce(0) { $0 + $1 * $1 * $1 - $1 } / ((m + n) * (m + n - 1))
    let deviation = (m * n / 12 * (m + n + 1 - ties)).squareRoot()
    // The normal approximation with a correction for continuity; 1.96 leaves 5 % on both sides together.
    self = excess - 0.5 > 1.96 * deviation ? .real : .noise
  }
}
#endif
