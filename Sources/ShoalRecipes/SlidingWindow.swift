package import Shoal

/// Counts one use in a sliding window, unless the window is full.
///
/// The entry lists the uses of the last span, oldest first. Their times are relative to the entry's expiry, so the only
/// clock is the entry's `timeLeft`, and no wall clocks are compared. Replication rounds that time up, so a use may count
/// for slightly longer than a span, but never for less.
package struct SlidingWindow: EntryUpdate, NamedMessage {
  /// Consecutive uses that leave the window together, one span after the last of them.
  package struct Slot: Codable, Equatable, Sendable {
    /// Nanoseconds from the end of this slot to the expiry of the entry.
    fileprivate var lead: Int64
    fileprivate var uses: Int
  }

  package static let messageName = "shoal.RateLimiter.SlidingWindow"
  /// Most slots in one entry. With a larger limit, several uses share a slot.
  private static let slotLimit = 64
  /// Longest span, about 30 years. Longer spans are cut to it, so that nanoseconds fit into 64 bits.
  private static let longestSpan = Duration.seconds(1_000_000_000)

  private let limit: Int
  /// The span in whole milliseconds, which messages carry without rounding.
  private let milliseconds: Int64

  package init(limit: Int, span: Duration) {
    self.limit = limit
    milliseconds = (min(max(.zero, span), Self.longestSpan).nanoseconds + 999_999) / 1_000_000
  }

  /// - Returns: 0 when the use is allowed; otherwise the nanoseconds until the window has room.
  package func apply(to entry: inout UpdatedEntry<[Slot]>) -> Int64 {
    let span = min(.milliseconds(milliseconds), Self.longestSpan)
    guard limit > 0, span > .zero else { return limit > 0 ? 0 : max(1, max(.zero, span).nanoseconds) }
    let timeLeft = entry.timeLeft ?? .zero
    let stored = (entry.value ?? []).map { (rest: timeLeft - .nanoseconds($0.lead), uses: $0.uses) }
    var slots = stored.filter { $0.rest > .zero }.map { (rest: min($0.rest, span), uses: $0.uses) }
    var uses = 0
    // The window is full until the newest slots have fewer uses than the limit.
    let blocking = slots.reversed().first { slot in
      uses &+= slot.uses
      return uses >= limit
    }
    if blocking == nil {
      let capacity = (limit - 1) / Self.slotLimit + 1
      let joinsLast = slots.last.map { $0.uses < capacity || slots.count >= Self.slotLimit } ?? false
      let earlier = joinsLast ? slots.removeLast().uses : 0
      slots.append((span, earlier + 1))
    }
    // A refusal changes the entry only to shorten slots that were counted under a longer span.
    if blocking == nil || stored.contains(where: { $0.rest > span }) {
      // The lifetime must differ from the present one: only then does `Store.update` never shorten it.
      let life = timeLeft == span ? span + .milliseconds(1) : span
      entry = UpdatedEntry(value: slots.map { Slot(lead: (life - $0.rest).nanoseconds, uses: $0.uses) }, timeLeft: life)
    }
    return blocking.map { max(1, $0.rest.nanoseconds) } ?? 0
  }
}

extension Duration {
  /// This duration in whole nanoseconds. It must be shorter than 292 years.
  fileprivate var nanoseconds: Int64 { components.seconds * 1_000_000_000 + components.attoseconds / 1_000_000_000 }
}
