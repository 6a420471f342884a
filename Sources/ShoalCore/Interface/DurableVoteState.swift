/// What a member must remember about coordinators after a restart. It is written to disk before the member votes for a
/// coordinator or becomes one itself.
package struct DurableVoteState: Sendable, Equatable {
  /// Highest epoch of a coordinator or candidate that this member knows.
  package var highestEpoch: UInt64 = 0
  /// Highest epoch for which this member has voted, and the member that got the vote. Without a vote, they are 0 and
  /// `.unknown`.
  package var grantedEpoch: UInt64 = 0
  package var grantedTo = NodeID.unknown
  /// Highest epoch under which this member has followed a coordinator.
  package var followedEpoch: UInt64 = 0
  /// Whether a quorum was configured when this state was written.
  package var hasQuorum = false
  /// The quorum's voters as this member last knew them; nil if it never knew them.
  package var seats: VoterSet?
  /// Whether the state began empty, so that it may lack votes that were given under the member's name; see `Votes`.
  package var isBlank = false
  package var owners = VoteOwners()
  /// The names of these voters, as far as this member knows them.
  package var voterNames: [String] = []
  /// The UID of this member's cluster; nil while it has none.
  package var cluster: ClusterUID?
  /// The `MemberRecord.origin` of all processes that have used this state.
  package var origin: UInt64?
  /// An epoch in which the cluster had stores. Only members without placement keep it.
  package var storesEpoch: UInt64?
  /// Whether any process with this state has run placement, seen stores, or inherited the vote of another state file.
  package var mayHaveHadMap = false
  /// Lease time of the coordinator for which this member voted last.
  package var leaseTime: Nanoseconds = 0
  /// The latest coordinators, oldest first; at most 64.
  package var history: [PastReign] = []

  package init() {}
}
