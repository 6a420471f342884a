public import ShoalCore

/// A publication to a pub/sub topic, as its handler gets it.
public struct TopicMessage: Sendable {
  /// The topic of the publication.
  public let topic: Topic
  /// Identifies the publication in the whole mesh; logs use the same ID.
  public let id: MessageID
  /// The publication's number among those of its publisher. It counts publications to all topics, except that those of
  /// order `.total` are counted separately.
  public let sequence: UInt64
  /// Above 0 if the subscription may have lost publications since the previous one, of any publisher. That can happen
  /// when this member was considered dead, or when a publisher fails. With a filter, any matching topic can be affected.
  ///
  /// The value is the number of publications that this member has lost, in whatever topics, or 1 if that is unknown.
  public let missed: UInt64
  /// The publication's position in the total order; nil in topics of another order.
  public let position: TopicPosition?
  /// Links messages that have one cause. Messages that a handler sends get the correlation of the one it handles,
  /// unless they set their own.
  public let correlation: CorrelationID
  /// The content of the publication.
  public let bytes: [UInt8]
  /// The member that received the publication; nil in a publication that a test created without one.
  let node: (any MessageHandlerNode)?
  /// Whether the receiving member has made the publication itself, so that only its observers get it.
  package var isEcho = false

  /// The member that sent the publication, for itself or for one of its clients.
  public var publisher: NodeID { id.sender }

  init(
    _ bytes: [UInt8], to topic: Topic, id: MessageID, sequence: UInt64, missed: UInt64, position: TopicPosition?,
    correlation: CorrelationID, node: (any MessageHandlerNode)?
  ) {
    self.topic = topic
    self.id = id
    self.sequence = sequence
    self.missed = missed
    self.position = position
    self.correlation = correlation
    self.bytes = bytes
    self.node = node
  }

  init(_ publication: Publication, missed: UInt64, isEcho: Bool, at node: (any MessageHandlerNode)?) {
    self.init(
      publication.payload, to: publication.topic,
      id: MessageID(sender: publication.key.publisher, number: publication.message),
      sequence: publication.key.number, missed: missed, position: publication.position,
      correlation: publication.correlation, node: node)
    self.isEcho = isEcho
  }
}
