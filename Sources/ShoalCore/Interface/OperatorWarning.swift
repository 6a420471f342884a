/// Trouble that an operator should know of although the node copes with it. The driver logs each cause at most once a
/// minute.
package enum OperatorWarning: Sendable, Equatable {
  /// No seed answers. This node founds a cluster alone after it has searched for `foundsAloneAfter`, or never if that
  /// is nil.
  case seedsSilent(foundsAloneAfter: Nanoseconds?)
  /// This node only joins, and no seed is in a cluster.
  case waitsToJoin
  /// This node and the seeds that it has met are too few of all seeds to found a cluster at once.
  case fewSeedsMet
  /// This worker has left its cluster, which has no quorum, for the cluster of its seeds.
  case movedCluster(from: ClusterUID)
  /// A member answers over connections but not over datagrams, so UDP is blocked between it and this node.
  case datagramsBlocked(Member)
  /// A member accepts no connections from this node, but opens them itself on request.
  case connectionsBlocked(Member)
  /// A newcomer was turned away, since it does not answer at its address.
  case newcomerUnreachable(name: String, Endpoint)
  /// A member's metadata could not be pulled for several attempts in a row.
  case metadataUnavailable(Member, attempts: Int)
  /// The epoch of a coordinator was ignored, since it is impossibly high.
  case epochRefused
  /// This node's election strategy has won with an epoch below `lowest`, so this node does not coordinate.
  case epochTooLow(UInt64, lowest: UInt64)
  /// This node has refuted its death. Meanwhile, the other members have sent it nothing.
  case returnedFromDeath
  /// Another process has answered at a member's address: that member is gone.
  case addressTaken(Member, by: String)
  /// The member that should coordinate has not done so for several probe periods, for example because voters are
  /// missing.
  case noCoordinator
  /// This node lets another member coordinate, since it reaches most voters only through helpers.
  case steppedAside
  /// This node steps down as coordinator, although its cancelled jobs still run.
  case jobsAbandoned
  /// This node is impaired, since most of its packets get lost.
  case losesPackets
  /// This node is no longer impaired by lost packets.
  case packetLossEnded
  /// Two clusters that did not know each other have become one. `ours` and `theirs` are their coordinators.
  case clustersMet(ours: String, theirs: Member)
  /// A process of another cluster was refused, or has refused this one.
  case otherCluster(ForeignClusterContact)
  /// The process that has written this node's state file still runs, so the file is a copy.
  case copiedState
  /// This node is impaired, since none of its TCP connections works.
  case streamsLost
  /// This node is no longer impaired by failing TCP.
  case streamsRestored
  /// Most members were started with other rules of coordination: with another policy, quorum or lease.
  case settingsDiffer
  /// A process was refused, because it has another election strategy; nil stands for the built-in rule.
  case otherElection(name: String, election: String?)
  /// A component has called `warn`.
  case component(name: String, warning: String)
  /// No member of another region answers this node's region.
  case regionUnreachable(UnreachableRegion)
  /// A region that did not answer does so again.
  case regionReached(UnreachableRegion)
  /// A region has not answered for `crossRegionTimeout`, and its members were declared dead.
  case regionLost(UnreachableRegion)
  /// A joiner was refused, because its release is too old; nil stands for one before 0.3.
  case joinerTooOld(name: String, release: String?)
}
