public import Shoal

/// What one replica knows of its group. It may be out of date.
public struct RaftStatus: Sendable, Hashable {
  /// The name of the leader; nil while this replica knows of none.
  public let leader: String?
  /// Raft's term.
  public let term: Int
  /// The names of the voters, sorted.
  public let voters: [String]
  /// Whether this replica's vote counts. False for a learner, and after a lost disk until the vote is restored.
  public let isVoter: Bool
  /// The last entry that this replica knows to be committed.
  public let commitIndex: Int
  /// The last entry that this replica has applied.
  public let appliedIndex: Int
  /// The last entry that this replica's snapshot covers; 0 without a snapshot.
  public let snapshotIndex: Int
}

extension RaftGroup {
  /// Returns what this replica knows of its group.
  public func status(in context: ComponentContext) -> RaftStatus {
    RaftStatus(
      leader: consensus.leader.flatMap { context.member($0.id)?.name }, term: consensus.log.term,
      voters: consensus.voterNames.sorted(), isVoter: consensus.log.list.voters.contains(consensus.me),
      commitIndex: consensus.commit, appliedIndex: applied.index, snapshotIndex: consensus.log.snapshot.index)
  }
}
