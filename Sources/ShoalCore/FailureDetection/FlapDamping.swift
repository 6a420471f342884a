/// Decides when a member that others have declared dead may refute this and come back.
///
/// Only a member that has heard no other one is held back, since its own link has failed. A member that was stalled, or
/// on one side of a network partition with others, comes back at once. A held member must hear others without a gap for
/// a while, twice as long after each return. Otherwise a member whose link fails every other minute would be declared
/// dead and come back for ever.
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

  package init(now: Instant) { soundSince = now }

  /// Records that this member's connection was not stable: it heard no other member, or a probe got neither an ack nor
  /// a nack.
  package mutating func gap(at now: Instant, isIsolated: Bool) {
    soundSince = now
    if isIsolated { wasIsolated = true }
  }

  /// Records that another member has confirmed a death with this one. So this member has company on its side of a
  /// network partition, even if it took a while to hear any.
  package mutating func foundCompany() { wasIsolated = false }

  /// Returns how long this member must have heard others without a gap before it may come back from the dead.
  package func proof(base: Nanoseconds, now: Instant) -> Nanoseconds {
    let recent = now.since(lastReturn) < Self.memory ? returns : 0
    guard wasIsolated else { return 0 }
    let doublings = UInt64(min(recent, 8))
    return min(Self.longestProof, base << doublings)
  }

  /// Returns when this member may come back from the dead. A time that has passed means at once.
  package func mayReturnAt(base: Nanoseconds, now: Instant) -> Instant { soundSince + proof(base: base, now: now) }

  package mutating func returned(at now: Instant) {
    guard wasIsolated else { return }
    returns = now.since(lastReturn) < Self.memory ? min(returns + 1, 64) : 1
    lastReturn = now
    wasIsolated = false
  }
}
