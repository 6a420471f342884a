/// State of a member in leader election, which chooses the cluster's coordinator.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum CoordinationState: String, Sendable, Hashable, CaseIterable {
  /// The node is not a member, or coordination is off.
  case inactive
  /// The member hears no other member, or others consider it dead. Meanwhile, the member does not coordinate, and does
  /// not try to.
  case isolated
  /// The member sees no member that may coordinate.
  case noneEligible
  /// In the member's view, another member coordinates or is about to.
  case following
  /// The member is next to coordinate, but its view has just changed, or the previous coordinator has not stopped yet.
  case settling
  /// The member is next to coordinate, but too few voters are living or willing for a majority.
  case noQuorum
  /// The member is next to coordinate. It now asks others whether their views agree, or asks the voters for their
  /// votes.
  case confirming
  /// The member is the coordinator.
  case coordinating
}
