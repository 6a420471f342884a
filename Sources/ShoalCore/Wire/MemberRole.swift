/// The role of a member in the cluster.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum MemberRole: UInt8, Sendable, Hashable, BitwiseCopyable, CaseIterable {
  /// Takes part in everything.
  case member = 0
  /// Takes part in failure detection, but never coordinates, votes or owns data.
  case observer = 1
}
