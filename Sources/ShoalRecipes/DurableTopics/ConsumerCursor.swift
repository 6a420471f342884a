/// The store entry that says how far a consumer is. All offsets below `next` are acknowledged, except those in `claims`.
struct ConsumerCursor: Codable, Equatable, Sendable {
  /// Offsets that were delivered, but are not acknowledged yet.
  struct Claim: Codable, Equatable, Sendable {
    var offsets: Range<UInt64>
    /// The end of the lease, in milliseconds since 1970. The offsets are delivered again afterwards.
    var until: UInt64
    /// The first end of a renewed lease, which its token has; nil until the first renewal.
    var firstUntil: UInt64?
    /// How often a single publication was delivered in a batch of its own; nil for never.
    var attempts: Int?
    /// When a worker gave the offsets back after a failure, in milliseconds since 1970; nil otherwise.
    var failedAt: UInt64?
  }

  /// The generation of the topic; 0 until the topic exists.
  private(set) var generation: UInt64
  private(set) var next: UInt64
  /// A segment before which no offset from `next` on lies.
  private(set) var segment: UInt64 = 0
  /// Sorted by offset.
  private(set) var claims: [Claim] = []
  /// Whether the topic's offsets have gone back, and the consumer has not acknowledged a batch since.
  private(set) var isReset = false
  /// The number of batches that have failed since a worker last handled one; nil for none.
  private(set) var failures: Int?

  var resumeOffset: UInt64 { claims.first?.offsets.lowerBound ?? next }

  /// Returns the cursor for a head that was read after it. If the topic has lost what the cursor refers to, the consumer
  /// starts over.
  func following(_ head: LogHead) -> ConsumerCursor {
    guard generation != head.generation || next > head.nextOffset else { return self }
    return ConsumerCursor(generation: head.generation, next: 1, isReset: isReset || generation != 0)
  }

  mutating func add(_ claim: Claim, segment: UInt64) {
    removeClaims(claim.offsets)
    claims = (claims + [claim]).sorted { $0.offsets.lowerBound < $1.offsets.lowerBound }
    if claim.offsets.upperBound > next { (next, self.segment) = (claim.offsets.upperBound, segment) }
  }

  /// - Parameter isHandled: false for a dead letter, which says nothing about the health of the workers.
  mutating func acknowledge(_ claim: Claim, isHandled: Bool) {
    removeClaims(claim.offsets)
    if isHandled { failures = nil }
    isReset = false
  }

  /// Ends a lease, unless its offsets were delivered again meanwhile.
  ///
  /// - Parameter failedAt: nil if the worker has not tried the batch.
  mutating func release(_ claim: Claim, failedAt: UInt64?) {
    guard let place = place(of: claim) else { return }
    (claims[place].until, claims[place].firstUntil, claims[place].failedAt) = (0, nil, failedAt)
    if failedAt != nil { failures = min(failures ?? 0, 1_000_000) + 1 }
  }

  /// Extends a lease. Returns false if its offsets were acknowledged, released or delivered again.
  mutating func renew(_ claim: Claim, until time: UInt64) -> Bool {
    guard let place = place(of: claim) else { return false }
    (claims[place].until, claims[place].firstUntil) = (max(claims[place].until, time), claim.until)
    return true
  }

  private func place(of claim: Claim) -> Int? {
    claims.firstIndex { $0.offsets == claim.offsets && $0.firstUntil ?? $0.until == claim.until }
  }

  private mutating func removeClaims(_ offsets: Range<UInt64>) {
    claims = claims.flatMap { claim in
      RangeSet(claim.offsets).subtracting(RangeSet(offsets)).ranges.map { rest in
        var part = claim
        part.offsets = rest
        return part
      }
    }
  }
}
