import Foundation

/// Chooses how many seeds a test plays. `make test` plays few, and `make campaign` many.
enum LongSearch {
  static let isOn = ProcessInfo.processInfo.environment["SHOAL_LONG_SEARCH"] != nil

  static func seeds<Count: BinaryInteger>(_ short: Count, long: Count) -> Count { isOn ? long : short }
}
