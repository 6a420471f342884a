/// A point in time, in nanoseconds since an arbitrary origin. The clock never goes back, and goes on while the machine
/// sleeps.
package struct Instant: Hashable, Comparable, Sendable, BitwiseCopyable {
  package var nanoseconds: UInt64

  package init(nanoseconds: UInt64) { self.nanoseconds = nanoseconds }

  package static var zero: Instant { Instant(nanoseconds: 0) }

  package static func < (left: Instant, right: Instant) -> Bool { left.nanoseconds < right.nanoseconds }

  /// Adds a span of time. The sum saturates at the latest instant instead of wrapping.
  package static func + (left: Instant, right: Nanoseconds) -> Instant {
    let (sum, overflow) = left.nanoseconds.addingReportingOverflow(right)
    return Instant(nanoseconds: overflow ? .max : sum)
  }

  /// The instant that lies `span` before this one, or the earliest instant.
  func earlier(by span: Nanoseconds) -> Instant { Instant(nanoseconds: nanoseconds - min(nanoseconds, span)) }

  /// The earlier of two deadlines; nil stands for none.
  package static func earlier(_ first: Instant?, _ second: Instant?) -> Instant? {
    guard let first, let second else { return first ?? second }
    return min(first, second)
  }

  /// This instant, rounded up to a multiple of `span`. If that lies beyond the latest possible instant, the result is
  /// the latest one.
  package func roundedUp(to span: Nanoseconds) -> Instant {
    let rest = nanoseconds % span
    return rest == 0 ? self : self + (span - rest)
  }

  /// The time since `earlier`; zero when `earlier` lies ahead.
  package func since(_ earlier: Instant) -> Nanoseconds {
    nanoseconds > earlier.nanoseconds ? nanoseconds - earlier.nanoseconds : 0
  }
}

/// A span of time inside the engine, in nanoseconds. Configurations use `Duration`, which is converted once, at start.
package typealias Nanoseconds = UInt64

extension Nanoseconds {
  package static func milliseconds(_ count: UInt64) -> Nanoseconds { count * 1_000_000 }
  package static func seconds(_ count: UInt64) -> Nanoseconds { count * 1_000_000_000 }

  /// Converts a duration. Negative ones become zero, and those over 584 years become the largest span.
  package init(_ duration: Duration) {
    let (seconds, attoseconds) = Swift.min(Swift.max(duration, .zero), .seconds(Int64.max)).components
    let (whole, overflow) = UInt64(seconds).multipliedReportingOverflow(by: 1_000_000_000)
    self = overflow ? .max : whole.addingReportingOverflow(UInt64(attoseconds / 1_000_000_000)).partialValue
  }

  /// Converts a wait. A part of a nanosecond is rounded up, so that the whole duration has passed after the wait.
  package init(roundingUp duration: Duration) {
    let whole = Nanoseconds(duration)
    self = whole < .max && Duration.nanoseconds(whole) < duration ? whole + 1 : whole
  }
}

/// The present time, which the caller passes with every call. Deadlines use `monotonic`. The wall clock is for times
/// that people read or other members compare.
package struct Now: Sendable, BitwiseCopyable {
  package var monotonic: Instant
  /// Milliseconds since 1970, UTC. This clock may jump, so no guarantee may depend on it.
  package var wallMilliseconds: UInt64
  /// Nanoseconds since the start of the millisecond `wallMilliseconds`, so that members on one machine wake up at the
  /// very same time.
  package var wallFraction: Nanoseconds

  package init(monotonic: Instant, wallMilliseconds: UInt64, wallFraction: Nanoseconds = 0) {
    self.monotonic = monotonic
    self.wallMilliseconds = wallMilliseconds
    self.wallFraction = wallFraction
  }
}
