public import ShoalCore

/// Which members got a publication or broadcast. Each member that it was sent to is in one of the two lists.
public struct BroadcastReceipt: Sendable, Hashable {
  /// The members that acknowledged the message, by NodeID.
  public let acknowledged: [NodeID]
  /// The members that did not acknowledge the message, each with the reason.
  public let missing: [NodeID: MessageError]

  /// Whether every member that the message was sent to has acknowledged it.
  public var isComplete: Bool { missing.isEmpty }

  /// Creates a receipt, for instance for a fake mesh in a unit test.
  public init(acknowledged: [NodeID], missing: [NodeID: MessageError] = [:]) {
    self.acknowledged = acknowledged
    self.missing = missing
  }

  /// Creates a receipt from the progress that a publication has made.
  ///
  /// - Parameter timeout: how long the publisher waited; nil when the waiting task was cancelled.
  init(_ progress: BroadcastProgress, timeout: Duration?) {
    acknowledged = progress.acknowledged.sorted()
    var missing: [NodeID: MessageError] = [:]
    for (id, failure) in progress.failed { missing[id] = MessageError(failure, peer: id) }
    for id in progress.pending { missing[id] = timeout.map { .timedOut(id, $0) } ?? .cancelled }
    self.missing = missing
  }
}

extension MessageError {
  init(_ failure: BroadcastFailure, peer: NodeID) {
    switch failure {
    case .gone:
      self = .unknown(peer)
    case .refused(let refusal): self.init(refusal, peer: peer)
    case .orderBroken:
      self.init(
        .unknown, "this node fell behind on totally ordered topics; delivery to node \(peer) is unknown",
        mayHaveArrived: true)
    case .noSequencer:
      self.init(.noCoordinator, "no coordinator accepted the message, and it was not sent to node \(peer)")
    }
  }

  static func badTopic(_ topic: Topic) -> MessageError {
    if topic.isFilter { return MessageError(.badTopic, "\"\(topic.name)\" is a filter; publish to a single topic") }
    if let conflict = topic.orderConflict { return MessageError(.badTopic, conflict) }
    return MessageError(
      .badTopic,
      "\"\(topic.name)\" cannot be a topic: give it 1 to \(Message.nameLimit) bytes without control characters")
  }
}
