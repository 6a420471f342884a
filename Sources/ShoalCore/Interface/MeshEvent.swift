/// Event in the cluster, as this member sees it. `MeshEvents` describes the order of events.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum MeshEvent: Sendable, Equatable {
  /// The living members at the moment the sequence begins; always the first event.
  case snapshot([Member])
  /// A member was seen for the first time.
  case joined(Member)
  /// A living member changed its record.
  case updated(Member)
  /// A living member's metadata has changed, and this node has the new bytes: see `Mesh.metadata(of:)`.
  case metadataChanged(Member)
  /// A living member is now suspected.
  case suspected(Member)
  /// A living member no longer answers this member, or answers again: see `Member.isResponsive`. This event comes
  /// seconds before the member can be declared dead. Usually, no death follows.
  case responsivenessChanged(Member)
  /// A suspect or dead member is alive again. Or a member that shared its name or address has just ended or moved.
  case recovered(Member)
  /// A member was declared dead.
  case died(Member)
  /// A member left, for the reason in `Member.leaveReason`.
  case left(Member)
  /// A dead or left member is no longer remembered.
  case reaped(Member)
  /// This node has joined the cluster, or founded it.
  case admitted(Member)
  /// This member hears no other member. While it is cut off, it accuses none, and its view is unreliable.
  case isolated
  /// This member hears another member again, or has waited long enough to consider itself the last one.
  case isolationEnded
  /// The coordinator has changed, or has begun a new term with a new epoch. Nil means that this member knows of no
  /// coordinator. A slow reader gets only the latest change.
  case coordinatorChanged(Reign?)
  /// An attempt to join failed, for the reason in the text. Another attempt follows.
  case joinFailed(String)
  /// This node is no longer in the cluster. The sequence of events ends.
  case stopped(MeshStopReason)

  /// Member that the event is about; nil if the event is not about a single member.
  public var member: Member? {
    switch self {
    case .joined(let member), .updated(let member), .metadataChanged(let member), .suspected(let member),
      .responsivenessChanged(let member), .recovered(let member), .died(let member), .left(let member),
      .reaped(let member), .admitted(let member):
      member
    case .snapshot, .isolated, .isolationEnded, .coordinatorChanged, .joinFailed, .stopped: nil
    }
  }
}

/// Why a node is no longer in the cluster.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum MeshStopReason: Sendable, Hashable {
  /// `shutdown()` stopped the node without telling the other members.
  case shutdown
  /// The node left: by `leave()`, by eviction, by a newer process of its name, or in a name conflict.
  case left(LeaveReason)
  /// The cluster refused the node.
  case refused(Refusal)
}

extension MeshEvent {
  /// Makes an event for applications. `judged` returns the member with `Member.isResponsive` set, which tells whether
  /// it answers this node. By default, `judged` changes nothing.
  package init(_ event: EngineEvent, judged: (Member) -> Member = { $0 }) {
    switch event {
    case .joined(let member): self = .joined(judged(member))
    case .updated(let member): self = .updated(judged(member))
    case .metadataChanged(let member): self = .metadataChanged(judged(member))
    case .suspected(let member): self = .suspected(judged(member))
    case .recovered(let member): self = .recovered(judged(member))
    case .died(let member): self = .died(judged(member))
    case .left(let member): self = .left(judged(member))
    case .reaped(let member): self = .reaped(judged(member))
    case .admitted(let member, _): self = .admitted(member)
    case .isolated: self = .isolated
    case .isolationEnded: self = .isolationEnded
    case .coordinatorChanged(let reign): self = .coordinatorChanged(reign)
    case .joinFailed(let failure): self = .joinFailed(failure.explanation)
    case .stopped(.left(let reason)): self = .stopped(.left(reason))
    case .stopped(.refused(let refusal)): self = .stopped(.refused(refusal))
    }
  }
}
