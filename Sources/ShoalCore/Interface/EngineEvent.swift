/// Event about a member or about this node. Events are reported in order, and include every change of the member list.
package enum EngineEvent: Sendable, Equatable {
  /// A member was seen for the first time, alive.
  case joined(Member)
  /// A living member changed its record (address, tags, flags), but not its status.
  case updated(Member)
  /// A living member's metadata has changed, and this node has the new bytes. Follows some time after `joined` or
  /// `updated`.
  case metadataChanged(Member)
  /// A living member is now suspected.
  case suspected(Member)
  /// A suspect or dead member is alive again.
  case recovered(Member)
  /// A member was declared dead.
  case died(Member)
  /// A member left, for the reason in `Member.leaveReason`.
  case left(Member)
  /// A dead or left member is no longer remembered.
  case reaped(Member)
  /// This node has joined the cluster, or founded it if `founded` is true.
  case admitted(Member, founded: Bool)
  /// An attempt to join through a seed failed; another will follow unless `stopped` follows.
  case joinFailed(JoinFailure)
  /// This member hears no other member. While it is cut off, it accuses none, and its view is unreliable.
  case isolated
  /// This member hears another member again, or has given up waiting and declared all others dead.
  case isolationEnded
  /// The coordinator has changed, or has a new epoch. Nil means that this member knows of no coordinator.
  case coordinatorChanged(Reign?)
  /// This node is out of the cluster and does nothing more.
  case stopped(StopReason)
}

extension EngineEvent {
  /// The member that has died or left; nil in other events.
  package var goneMember: Member? {
    switch self {
    case .died(let member), .left(let member): member
    case .joined, .updated, .metadataChanged, .suspected, .recovered, .reaped, .admitted, .joinFailed, .isolated,
      .isolationEnded, .coordinatorChanged, .stopped:
      nil
    }
  }
}

/// Why one attempt to join failed.
package struct JoinFailure: Sendable, Equatable {
  package enum Cause: Sendable, Equatable {
    case stream(StreamFailure)
    case refused(Refusal)
    case unresolvable
    /// The seed has admitted this node, but neither the seed nor the members that it named have sent the member list.
    case noMemberList
    /// The seed does not reach this node at this address, neither by datagram nor by connection.
    case notReached(Endpoint)
    /// The seed has another election strategy than this node. Nil stands for the built-in rule.
    case otherElection(theirs: String?, ours: String?)
    /// The seed belongs to a cluster with another UID than this node, or this client, remembers.
    case otherCluster(theirs: ClusterUID, ours: ClusterUID, isClient: Bool)
  }

  /// The seed as configured, or another member that was asked instead.
  package var seed: String
  package var cause: Cause

  package init(seed: String, cause: Cause) { (self.seed, self.cause) = (seed, cause) }
}

package enum StopReason: Sendable, Equatable {
  /// This node left by `leave`, was evicted, or lost its name to another process.
  case left(LeaveReason)
  /// A seed has refused this node for good, for example because its name is taken.
  case refused(Refusal)
}
