/// Phase of a member's lifecycle, from start to stop.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum NodePhase: String, Sendable, Hashable, CaseIterable {
  /// Started, but not told to join a cluster yet.
  case idle
  /// Searching for a seed node that admits this process, or waiting for the member list.
  case joining
  /// Admitted: a member of the cluster.
  case admitted
  /// Leaving gracefully: telling the other members that this member leaves.
  case leaving
  /// Stopped for good.
  case stopped
}
