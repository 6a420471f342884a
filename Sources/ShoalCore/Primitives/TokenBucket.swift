/// Limits how often something may be done: once in each interval, and `burst` times at once after a rest.
package struct TokenBucket: Sendable, BitwiseCopyable {
  private let burst: UInt64
  private var interval: Nanoseconds
  private var tokens: UInt64
  private var filledAt: Instant

  /// - Parameter interval: the time in which one token grows back; at least one nanosecond.
  package init(every interval: Nanoseconds, burst: UInt64, now: Instant = .zero) {
    self.burst = burst
    self.interval = max(1, interval)
    tokens = burst
    filledAt = now
  }

  package init(perSecond: UInt64, burst: UInt64) {
    self.init(every: Nanoseconds.seconds(1) / max(1, perSecond), burst: burst)
  }

  /// Changes the time in which one token grows back.
  mutating func setInterval(_ interval: Nanoseconds) { self.interval = max(1, interval) }

  /// Adds a token, unless the bucket is full.
  package mutating func add() { tokens = min(burst, tokens + 1) }

  /// Takes tokens. Returns false, and takes none, when too few are left.
  package mutating func take(_ count: UInt64 = 1, at now: Instant) -> Bool {
    guard available(at: now) >= count else { return false }
    tokens -= count
    return true
  }

  /// The number of tokens that could be taken now.
  package mutating func available(at now: Instant) -> UInt64 {
    let earned = now.since(filledAt) / interval
    if earned > 0 {
      tokens = min(burst, tokens + min(earned, burst))
      filledAt = filledAt + earned * interval
    }
    return tokens
  }
}
