/// Decides when a member that others have declared dead may refute this and come back.
///
/// The first return is immediate. A member whose own link fails again soon is held back: it must hear others without a
/// gap for a while, twice as long after each further return. Otherwise it would be declared dead and come back for ever.
/// A member that was stalled, or on one side of a network partition with others, always comes back at once.
package struct FlapDamping: BitwiseCopyable {
  /// The longest time for which a member must hear others without a gap before it may return from the dead.
  package static let longestProof = Nanoseconds.seconds(300)
  /// Each time that a member has heard others for this long without a gap, one of its returns is forgotten.
  package static let decayTime = Nanoseconds.seconds(60)
  /// Most returns that are remembered. Further ones do not lengthen the wait.
  private static let returnLimit = 9

  /// How many times this member has returned lately after a failure of its link.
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
    returns -= min(returns, Int(clamping: now.since(max(soundSince, lastReturn)) / Self.decayTime))
    soundSince = now
    if isIsolated { wasIsolated = true }
  }

  /// Records that another member has confirmed a death with this one. So this member has company on its side of a
  /// network partition, even if it took a while to hear any.
  package mutating func foundCompany() { wasIsolated = false }

  /// Returns how long this member must have heard others without a gap before it may come back from the dead.
  package func proof(base: Nanoseconds) -> Nanoseconds {
    wasIsolated && returns > 0 ? min(Self.longestProof, base << UInt64(returns - 1)) : 0
  }

  /// Returns when this member may come back from the dead. A time that has passed means at once.
  package func mayReturnAt(base: Nanoseconds) -> Instant { soundSince + proof(base: base) }

  package mutating func returned(at now: Instant) {
    guard wasIsolated else { return }
    returns = min(returns + 1, Self.returnLimit)
    lastReturn = now
    wasIsolated = false
  }
}
