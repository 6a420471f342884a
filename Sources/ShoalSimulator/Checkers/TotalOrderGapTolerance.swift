import ShoalCore

/// Tells whether it is an error when a member misses publications to totally ordered topics.
///
/// A member may miss some after a split, a long pause or a restart, or while the next sequencer (the member that
/// numbers publications) does not know it. None of these reasons applies once all members follow one order and one
/// coordinator, after a time without faults. From then on, a member must miss nothing even when others leave or
/// coordinate: the next sequencer can get missing publications from any member that stays.
struct TotalOrderGapTolerance {
  /// Time that connections need after the end of a fault to deliver what was held up.
  static let recovery = Nanoseconds.seconds(30)

  private var disturbedAt = SimulationClock.origin
  /// Since when it is an error if a member misses totally ordered publications; nil while faults may be the reason.
  private(set) var since: Instant?

  /// Records a fault after which members may miss totally ordered publications.
  mutating func disturb(at now: Instant) {
    disturbedAt = now
    since = nil
  }

  /// Begins to count missed totally ordered publications as errors, if all members follow the order and the last fault
  /// is at least `recovery` ago.
  mutating func look(at now: Instant, doAllHoldTheirs: () -> Bool) {
    guard since == nil, now.since(disturbedAt) >= Self.recovery, doAllHoldTheirs() else { return }
    since = now
  }
}

extension World {
  /// Whether it would be an error if this member missed totally ordered publications now.
  func keepsPlace(_ node: SimulatedNode) -> Bool {
    gapTolerance.since != nil && node.isAdmitted && isUndisturbed
  }

  func lookForCalmOrder() {
    gapTolerance.look(at: clock) {
      isUndisturbed && isOneView && hasOneCoordinator
        && nodes.allSatisfy { !$0.isAdmitted || $0.core.broadcaster.isInPlace }
    }
  }

  private var isUndisturbed: Bool {
    active.isEmpty && network.conditions.lossPerMillion == 0 && network.conditions.spikesPerMillion == 0
      && !nodes.contains {
        ($0.state == .running || $0.state == .paused)
          && $0.isImpaired(at: clock, within: TotalOrderGapTolerance.recovery)
      }
  }
}
