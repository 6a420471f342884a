/// The way by which an update reached this member. It decides how the update is passed on.
package enum UpdateSource: Sendable {
  /// The update began at this member: its own record changed, or it accused a member or declared one dead.
  case here
  /// This member has admitted a newcomer.
  case admission
  /// The update came down a broadcast tree, in which members pass it on until it has reached all.
  case tree
  /// Another member has asked this one to send the update to all members.
  case handover
  /// The update came along in a datagram that was sent for another reason, such as a ping. Few members may know it.
  case piggyback
  /// The update came by gossip to random members.
  case gossip
  /// The update came from a comparison of two members' views.
  case repair
  /// The update was in the member table that this newcomer is fetching. All other members know it.
  case page
  /// The update came in bulk over TCP, or this member has admitted a newcomer in a mass join.
  case feed
  /// This member has given up a region that does not answer. The others around it do so on their own.
  case regionLost

  /// Whether the other members may already know the update that comes from this source.
  var bringsOldUpdates: Bool {
    switch self {
    case .repair, .page, .feed, .regionLost: true
    case .here, .admission, .tree, .handover, .piggyback, .gossip: false
    }
  }

  init(_ header: DatagramHeader) {
    switch header.type {
    case .tree: self = header.range.isWhole ? .handover : .tree
    case .gossip: self = .gossip
    case .entries: self = .repair
    case .ping, .ack, .pingRequest, .nack, .treeAck, .digest, .coordinationQuery, .coordinationAnswer,
      .coordinationElection, .leaseRequest, .leaseAnswer, .leaseRelease, .dialRequest, .relayed:
      self = .piggyback
    }
  }
}
