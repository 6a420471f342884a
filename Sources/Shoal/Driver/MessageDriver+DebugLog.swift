import Logging
import ShoalCore

/// Writes the lines of the log topic `messages`.
extension MessageDriver {
  func log(sent submissions: [MessageGate.Submission]) {
    for submission in submissions {
      log(submission.message, "sent", from: nodeID, peer: submission.peer, topic: submission.topic)
    }
  }

  func log(received messages: [MessengerEvent], _ publications: [PubSubEvent]) {
    for case .received(let message, let origin) in messages {
      log(message, "received", from: origin.peer, peer: origin.peer, topic: nil)
    }
    for case .finished(let number, _, let peer, let outcome) in messages where outcome != .delivered {
      reporter.debug.write(
        .messages, "message not acknowledged",
        ["id": "\(MessageID(sender: nodeID, number: number))", "peer": name(of: peer), "outcome": "\(outcome)"])
    }
    for case .received(let publication, _, _, _) in publications {
      let message = Message(
        .send, number: publication.message, correlation: publication.correlation, name: publication.name,
        context: publication.context, payload: publication.payload)
      let publisher = publication.key.publisher
      log(message, "received", from: publisher, peer: publisher, topic: publication.topic)
    }
  }

  private func log(_ message: Message, _ verb: String, from sender: NodeID, peer: NodeID, topic: Topic?) {
    guard !message.isBatch else {
      for one in message.unpacked { log(one, verb, from: sender, peer: peer, topic: topic) }
      return
    }
    let kind = topic.map { $0 == .everybody ? "broadcast" : "publication" }
    let requester = sender == nodeID ? peer : nodeID
    let isAnswer = message.kind == .reply || message.kind == .failure
    reporter.debug.write(
      .messages, "\(verb) \(kind ?? (message.kind == .send ? "message" : "\(message.kind)"))",
      [
        "id": "\(MessageID(sender: sender, number: message.number))", "correlation": "\(message.correlation)",
        "request": isAnswer ? "\(MessageID(sender: requester, number: message.request))" : nil,
        "trace": MessageTracing.traceID(in: message.context), "type": message.name.isEmpty ? nil : message.name,
        "to": topic == .everybody ? nil : topic?.name, "peer": peer == .unknown ? nil : name(of: peer),
        "bytes": "\(message.payload.count)",
      ])
  }
}
