/// What a member declares itself to be in a cluster with a quorum: a server or a worker.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum QuorumRole: String, Sendable, Hashable, CaseIterable {
  /// A lasting member that may vote. It needs the quorum setting. Its vote moves only to another declared server.
  case server
  /// A disposable member. It gets no vote, never coordinates, and never founds a cluster. Its death does not degrade
  /// the cluster's health.
  case worker
}
