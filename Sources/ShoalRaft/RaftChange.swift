/// A change of a Raft group's voters or leader. Repeating a change that is done has no effect.
public struct RaftChange: Sendable, Hashable {
  /// The values are the kinds of `Message`.
  enum Kind: Int { case addVoter = 12, removeVoter, transferLeadership }

  let kind: Kind
  let name: String

  /// Gives a running member a vote, once it has caught up with the log.
  public static func addVoter(_ name: String) -> RaftChange { RaftChange(kind: .addVoter, name: name) }

  /// Takes a member's vote away. If the member still runs, it becomes a learner. A name without a vote is logged.
  public static func removeVoter(_ name: String) -> RaftChange { RaftChange(kind: .removeVoter, name: name) }

  /// Makes a running voter the leader.
  public static func transferLeadership(to name: String) -> RaftChange {
    RaftChange(kind: .transferLeadership, name: name)
  }
}
