import Foundation

/// Whether the code under test is optimised, as with `make test`. Without optimisation it is about 30 times slower, so a
/// plain `swift test` plays fewer random seeds and skips the longest tests.
package var isOptimised: Bool {
  #if DEBUG
  false
  #else
  true
  #endif
}

/// The random seeds in an environment variable: one seed, or `FIRST-LAST`. Nil when the variable is not set.
package func chosenSeeds(_ variable: String) -> ClosedRange<UInt64>? {
  guard let text = ProcessInfo.processInfo.environment[variable] else { return nil }
  let bounds = text.split(separator: "-").map { UInt64($0) }
  guard bounds.count <= 2, let first = bounds.first ?? nil, let last = bounds.last ?? nil, first <= last else {
    fatalError("\(variable) is \(text), but must be one random seed or FIRST-LAST")
  }
  return first...last
}

/// The random seeds in an environment variable. By default those from 1 to `count`, or only 1 without optimisation.
package func randomSeeds(_ variable: String, count: UInt64) -> ClosedRange<UInt64> {
  chosenSeeds(variable) ?? 1...(isOptimised ? count : 1)
}
