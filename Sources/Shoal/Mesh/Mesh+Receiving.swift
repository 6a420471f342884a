public import ShoalCore

extension Mesh: MessageHandlerNode, ClockedSender {}

extension ReceivedMessage {
  /// The member that received the message, to send or publish from a handler. Nil in the handlers of a client, and in a
  /// message that a test created without one.
  public var mesh: Mesh? { node as? Mesh }

  /// Creates a message, to call a handler from a unit test.
  public init(
    _ bytes: [UInt8] = [], from sender: NodeID, number: UInt64 = 0, name: String = "",
    correlation: CorrelationID = CorrelationID(high: 0, low: 0), timeout: Duration? = nil, mesh: Mesh? = nil
  ) {
    self.init(
      bytes, id: MessageID(sender: sender, number: number), name: name, correlation: correlation, timeout: timeout,
      node: mesh)
  }
}

extension TopicMessage {
  /// The member that received the publication, to send or publish from a handler. Nil in a publication that a test
  /// created without one.
  public var mesh: Mesh? { node as? Mesh }

  /// Creates a publication, to call a handler from a unit test.
  public init(
    _ bytes: [UInt8] = [], to topic: Topic, from publisher: NodeID, number: UInt64 = 0, sequence: UInt64 = 1,
    missed: UInt64 = 0, position: TopicPosition? = nil, correlation: CorrelationID = CorrelationID(high: 0, low: 0),
    mesh: Mesh? = nil
  ) {
    self.init(
      bytes, to: topic, id: MessageID(sender: publisher, number: number), sequence: sequence, missed: missed,
      position: position, correlation: correlation, node: mesh)
  }
}
