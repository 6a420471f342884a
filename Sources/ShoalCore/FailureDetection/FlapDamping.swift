/// Decides when a member that others have declared dead may refute this and come back.
///
/// Only a member whose own link has failed is held back. A member that was stalled, or on one side of a network
/// partition with others, comes back at once. After an isolation, or a repeated failure of its link, a member first
/// shows a stable connection. It must have heard others without a gap for a while, twice as long after each return.
/// Otherwise a member whose link fails every other minute would be declared dead and come back for ever.
package struct FlapDamping: BitwiseCopyable {
  /// The longest time for which a member must hear others without a gap before it may return from the dead.
  package static let longestProof = Nanoseconds.seconds(300)
  /// The time after which an earlier return from the dead no longer delays the next one.
  package static let memory = Nanoseconds.seconds(900)

  /// How many times in a row this member has returned after a failure of its link, each within `memory` of the last.
  package private(set) var returns = 0
  private var lastReturn: Instant = .zero
  /// The time since which this member has heard others without a gap.
  package private(set) var soundSince: Instant
  /// Whether this member was cut off from all others since it last returned from the dead.
  package private(set) var wasIsolated = false
  /// Whether this member's own link has failed since it last returned from the dead.
  private var hadGap = false

  package init(now: Instant) { soundSince = now }

  /// Records that this member's own link has failed: it heard no other member, or none answered its probes.
  package mutating func gap(at now: Instant, isIsolated: Bool) {
    soundSince = now
    hadGap = true
    if isIsolated { wasIsolated = true }
  }

  /// Returns how long this member must have heard others without a gap before it may come back from the dead.
  package func proof(base: Nanoseconds, now: Instant) -> Nanoseconds {
    let recent = now.since(lastReturn) < Self.memory ? returns : 0
    guard hadGap, recent > 0 || wasIsolated else { return 0 }
    let doublings = UInt64(min(recent, 8))
    return min(Self.longestProof, base << doublings)
  }

  /// Returns when this member may come back from the dead. A time that has passed means at once.
  package func mayReturnAt(base: Nanoseconds, now: Instant) -> Instant { soundSince + proof(base: base, now: now) }

  package mutating func returned(at now: Instant) {
    guard hadGap else { return }
    returns = now.since(lastReturn) < Self.memory ? min(returns + 1, 64) : 1
    lastReturn = now
    (hadGap, wasIsolated) = (false, false)
  }
}
