import Foundation

/// Chooses how many fixed seeds a test plays. `make test` plays few. `make campaign` plays many, and replays the
/// long scenarios that once failed.
package enum LongSearch {
  package static let isOn = ProcessInfo.processInfo.environment["SHOAL_LONG_SEARCH"] != nil

  package static func seeds<Count: BinaryInteger>(_ short: Count, long: Count) -> Count { isOn ? long : short }
}
