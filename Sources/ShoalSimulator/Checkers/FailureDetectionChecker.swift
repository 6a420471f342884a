package import ShoalCore

/// Checks what an observer says of a process against what really happened to the process.
package enum FailureDetectionChecker {
  /// What really happened to a process.
  package enum Fate: Hashable, Sendable {
    /// The process runs, and nothing keeps it from answering.
    case healthy
    /// The process left in order, or was evicted.
    case left
    /// The process is paused, has crashed, or was replaced.
    case gone
  }

  /// What failure detection must achieve under the present network conditions.
  package struct Expectations: Hashable, Sendable {
    /// Whether the network loses no datagrams, so that members that leave must not even be suspected.
    package var isLossless: Bool
    /// Whether suspicions last long enough for the suspects to refute them, so that no healthy member may be declared
    /// dead.
    package var isAccurate: Bool

    package init(isLossless: Bool, isAccurate: Bool) {
      self.isLossless = isLossless
      self.isAccurate = isAccurate
    }
  }

  /// Checks one event about a process, at a time when no node was paused or cut off lately.
  ///
  /// Where suspicions outlast packet loss, healthy members and members that left are never declared dead. Without loss,
  /// members that left are not even suspected.
  package static func check(_ event: EngineEvent, fate: Fate, expectations: Expectations)
    -> InvariantViolation?
  {
    switch (event, fate) {
    case (.died, .healthy) where expectations.isAccurate:
      InvariantViolation(invariant: .accuracy, sentence: "it declared a healthy member dead")
    case (.died, .left) where expectations.isAccurate:
      InvariantViolation(invariant: .leaveIsNoFailure, sentence: "it declared a member dead that had left")
    case (.suspected, .left) where expectations.isLossless:
      InvariantViolation(invariant: .leaveIsNoFailure, sentence: "it suspected a member that had left")
    default: nil
    }
  }

  /// Checks that a running node does not consider itself dead or left.
  package static func checkSelf(_ myself: Member?, phase: NodePhase) -> InvariantViolation? {
    guard phase == .admitted else { return nil }
    guard let myself else {
      return InvariantViolation(invariant: .selfIsAlive, sentence: "it does not hold itself as a member")
    }
    return myself.status == .alive
      ? nil : InvariantViolation(invariant: .selfIsAlive, sentence: "it holds itself \(myself.status)")
  }
}
