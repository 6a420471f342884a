/// Event about messages between processes, or about the sessions that carry them. Events are reported in order.
package enum MessengerEvent: Sendable, Equatable {
  /// A message or a batch has arrived whole, in order, and for the first time. Call `consumed` when the application is
  /// done with it.
  case received(Message, from: Origin)
  /// The outcome of a message that this node accepted for sending is known. A batch that was delivered has one
  /// event, with the number of its first message. `cost` is `Message.cost`.
  case finished(number: UInt64, cost: Int, to: NodeID, MessageOutcome)
  /// The session with a peer has ended. Before and after this event, the peer's messages arrive in order and without
  /// gaps. Between the last one before it and the first one after it, messages may be missing.
  case broken(NodeID, generation: UInt64, SessionEnd)
  /// This node did not accept a message for sending, or the peer has dropped it as too long. No other event about the message follows.
  case refused(number: UInt64, cost: Int, to: NodeID, SendRefusal)
  /// A connection was closed because of a fault. Regular closes have no event.
  case closed(StreamID, ChannelFault)
  /// A client has connected that had no session here.
  case clientCame(NodeID)
  /// A client is gone, and was forgotten; it may come again.
  case clientGone(NodeID)
  /// A member has said nothing for `silenceTimeout` although something waits for it. The member may be stalled.
  case silent(NodeID)
  /// A member that was silent has said something, or its session is over.
  case silenceEnded(NodeID)

  /// Whether another part of this node handles the event, and not the application. These events are about messages of
  /// the broadcaster or of a component, or about clients that are gone. Only messages of the application have even
  /// numbers.
  var isForNode: Bool {
    switch self {
    case .received(let message, _): message.kind.isForComponents
    case .finished(let number, _, _, _), .refused(let number, _, _, _): number % 2 == 1
    case .clientGone: true
    case .broken, .closed, .clientCame, .silent, .silenceEnded: false
    }
  }

  /// Session and lane that a message came from.
  package struct Origin: Sendable, Equatable {
    package let peer: NodeID
    package let generation: UInt64
    package let lane: MessageLane

    package init(peer: NodeID, generation: UInt64, lane: MessageLane) {
      self.peer = peer
      self.generation = generation
      self.lane = lane
    }
  }
}

/// Reason why a session between two processes has ended.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum SessionEnd: UInt8, Sendable, Hashable {
  /// The peer left, died or was replaced by a newer process of its name, as far as this node knows. Or the peer is a
  /// client that disconnected gracefully or was away for too long.
  case peerGone
  /// The peer has ended the session, for example because it considered this node dead.
  case endedByPeer
  /// This node has stopped.
  case stopped
}
