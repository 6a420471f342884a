/// Command of the application to its node, about messages and publications.
package enum MessageCommand: Sendable {
  /// Sends a message. When it is not accepted, `MessengerEvent.refused` follows at once, and no outcome.
  ///
  /// `isPressing`: the receiver acknowledges the message at once, because a task waits for the outcome.
  case send(Message, to: NodeID, lane: MessageLane, isPressing: Bool)
  /// Sends a message to all living members. `PubSubEvent.settled` reports the outcome.
  case publish(Message, to: Topic)
  /// The application has handled messages of one sender, which may now send `cost` more bytes.
  case consumed(cost: Int, from: MessengerEvent.Origin)
  /// The application has handled publications, so their memory is freed. Their senders were already allowed to send
  /// more.
  case publicationsHandled(cost: Int)
  /// The application subscribes to exactly these topics. `gained`: topics with a new handler, which gets the latest
  /// values.
  case subscribe(Set<Topic>, gained: Set<Topic>)
  /// A client has said goodbye.
  case endClient(NodeID)
}
