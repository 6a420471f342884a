package import ShoalCore

/// Limits each kind of warning to one a minute, because a log that repeats itself hides new messages.
package struct LogRateLimiter {
  package static let interval = Nanoseconds.seconds(60)

  private struct Cause {
    var toldAt: Instant
    var passedOver: UInt64
  }

  private var causes: [String: Cause] = [:]
  /// The largest number of causes of warnings that are remembered. Beyond it, all are forgotten, and may be logged
  /// again. Addresses of seeds can create ever new causes.
  private static let limit = 256

  package init() {}

  /// Decides whether a warning may be logged now.
  ///
  /// - Returns: how many warnings were left out since the last one; nil when this one is left out too.
  package mutating func admit(_ cause: String, at now: Instant) -> UInt64? {
    guard let known = causes[cause] else {
      if causes.count == Self.limit { causes.removeAll() }
      causes[cause] = Cause(toldAt: now, passedOver: 0)
      return 0
    }
    guard now.since(known.toldAt) >= Self.interval else {
      causes[cause]?.passedOver += 1
      return nil
    }
    causes[cause] = Cause(toldAt: now, passedOver: 0)
    return known.passedOver
  }
}
