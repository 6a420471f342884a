#if Tools
package import Shoal
import ShoalCore

/// Messages to other members, for programs in any language.
package struct MessagingAPIService: Sendable {
  /// How long an answer may wait for the acknowledgement of a message.
  static let patience = Duration.seconds(5)

  let mesh: Mesh
  let listeners: MessageListeners

  /// Sends a message to a member, under the name by which the receiver finds its handler.
  ///
  /// - Parameter awaitingReceipt: whether to wait until the receiver's process has the message, for 5 s at most.
  /// - Throws: `AdminFailure`.
  package func send(
    _ bytes: [UInt8], named name: String = "", to member: Member, awaitingReceipt: Bool
  ) async throws -> SendReport {
    try refuseMyself(member)
    var options = awaitingReceipt ? SendOptions.acknowledged : SendOptions()
    options.whenFull = .fail
    options.name = name
    let correlation = Self.drawCorrelation()
    options.correlation = correlation
    do {
      try await withThrowingTaskGroup(of: Void.self) { [options] group in
        group.addTask { try await mesh.send(bytes, to: member.id, options: options) }
        group.addTask {
          try await Task.sleep(for: Self.patience)
          throw AdminFailure(
            .timedOut,
            "\(member.name) did not acknowledge the message within \(Self.patience); it may still arrive.")
        }
        try await group.next()
        group.cancelAll()
      }
    } catch let error as MessageError {
      throw AdminFailure(error, "\(member.name) did not get the message")
    }
    return SendReport(
      receiver: Self.node(member), acknowledged: awaitingReceipt, correlation: correlation.description)
  }

  /// Sends a message to all other members, or publishes it to a topic, and tells which of them have it.
  ///
  /// - Parameter name: the name by which receivers find their handlers. It has no effect in a topic.
  /// - Throws: `AdminFailure` when no member was sent the message.
  package func broadcast(
    _ bytes: [UInt8], named name: String = "", topic: Topic? = nil
  ) async throws(AdminFailure) -> BroadcastReport {
    var options = SendOptions()
    let correlation = Self.drawCorrelation()
    options.correlation = correlation
    options.whenFull = .fail
    options.name = name
    options.isEchoed = listeners.hearsLocal
    do throws(MessageError) {
      let receipt =
        if let topic {
          try await mesh.publish(bytes, to: topic, timeout: Self.patience, options: options)
        } else {
          try await mesh.broadcast(bytes, timeout: Self.patience, options: options)
        }
      return BroadcastReport(receipt, correlation: correlation) { mesh.member($0)?.name }
    } catch { throw AdminFailure(error, "The message was not sent") }
  }

  /// The topics with these names, and these topic filters.
  ///
  /// - Throws: `AdminFailure` when there are too many, or when one has a wrong name.
  package static func topics(_ names: [String], filters: [String] = [], order: TopicOrder) throws(AdminFailure) -> Set<
    Topic
  > {
    for filter in filters where filter.split(separator: ".", omittingEmptySubsequences: false).dropLast().contains(">")
    {
      throw AdminFailure(.invalid, "\(filter.debugDescription) is not a filter: \">\" must be its last part.")
    }
    let topics = Set(names.map { Topic($0, order: order) } + filters.map { Topic(matching: $0, order: order) })
    guard topics.count <= MessageListeners.topicLimit else {
      throw AdminFailure(.invalid, "These are \(topics.count) topics; name at most \(MessageListeners.topicLimit).")
    }
    for topic in topics where topic.name.isEmpty || !topic.isValid {
      throw AdminFailure(
        .invalid, "\(topic.name.debugDescription) is not a topic; give 1 to 255 bytes without control characters.")
    }
    return topics
  }

  /// Throws unless other members can read a message of this name.
  package static func check(name: String) throws(AdminFailure) {
    guard !Message.isValid(name: name) else { return }
    throw AdminFailure(
      .invalid,
      "The message name \(name.debugDescription) is invalid; use at most \(Message.nameLimit) bytes and no control characters."
    )
  }

  func refuseMyself(_ member: Member) throws(AdminFailure) {
    guard member.id == mesh.myself.id else { return }
    throw AdminFailure(.refused, "\(member.name) is this agent itself; name another member.")
  }

  static func node(_ member: Member) -> MemberRecordReport.Node {
    MemberRecordReport.Node(id: member.id.description, name: member.name)
  }

  private static func drawCorrelation() -> CorrelationID {
    CorrelationID(high: .random(in: 0 ... .max), low: .random(in: 0 ... .max))
  }
}
#endif
