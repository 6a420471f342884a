public import ShoalCore
import Tracing

/// Messages to all members. This member sends to at most `messaging.broadcastFanOut` others. In larger clusters, the
/// receivers pass the message on, so that no member sends more copies.
extension Mesh {
  /// Sends bytes to every other living member in this member's view, and returns which of them got the message.
  ///
  /// The receivers use the same handlers as for `send`. Broadcasts of one member arrive in order, and none twice.
  /// Members that join later get none.
  ///
  /// - Parameter timeout: how long to wait for room in the outbox, and for acknowledgements. A member without one by
  ///   then is `missing` with `.timedOut`, and may still get the message later. Default 5 s.
  /// - Throws: `MessageError`. Nothing was sent then.
  public func broadcast(
    _ bytes: [UInt8], timeout: Duration = .seconds(5), options: SendOptions = SendOptions()
  ) async throws(MessageError) -> BroadcastReceipt {
    try await publish(bytes, topic: .everybody, timeout: timeout, options: options)
  }

  /// Sends a value to every other living member, encoded by the serializer of `handlers`. Bytes are sent as they are.
  @_disfavoredOverload
  public func broadcast<Value: Encodable & Sendable>(
    _ value: Value, timeout: Duration = .seconds(5), options: SendOptions = SendOptions()
  ) async throws(MessageError) -> BroadcastReceipt {
    let (bytes, options) = try payload(of: value, options: options)
    return try await broadcast(bytes, timeout: timeout, options: options)
  }

  /// Publishes bytes to a pub/sub topic. Every other living member that subscribes to the topic gets them, in the
  /// topic's order.
  ///
  /// The bytes travel to every member. Members without a subscription acknowledge them too, and drop them.
  ///
  /// In a topic of order `.total`, the coordinator assigns each publication its position, and this member's own handler
  /// gets it as well. Without a coordinator, the call waits for one until the timeout, and then throws
  /// `.noCoordinator`.
  ///
  /// - Parameter options: only `whenFull`, `waitsWithoutLimit` and `correlation` have an effect.
  /// - Throws: `MessageError`. Nothing was sent then.
  public func publish(
    _ bytes: [UInt8], to topic: Topic, timeout: Duration = .seconds(5), options: SendOptions = SendOptions()
  ) async throws(MessageError) -> BroadcastReceipt {
    guard !topic.name.isEmpty else { throw .badTopic(topic) }
    return try await publish(bytes, topic: topic, timeout: timeout, options: options)
  }

  /// Publishes a value, encoded by the serializer of `handlers`. Bytes are sent as they are.
  @_disfavoredOverload
  public func publish<Value: Encodable & Sendable>(
    _ value: Value, to topic: Topic, timeout: Duration = .seconds(5), options: SendOptions = SendOptions()
  ) async throws(MessageError) -> BroadcastReceipt {
    let (bytes, options) = try payload(of: value, options: options)
    return try await publish(bytes, to: topic, timeout: timeout, options: options)
  }

  /// Publishes bytes to a topic, or sends them to all members.
  ///
  /// - Parameter client: the client for which this member publishes, so that the member's own handlers get the
  ///   publication as well. Default nil: the member publishes for itself.
  func publish(
    _ bytes: [UInt8], topic: Topic, timeout: Duration, options: SendOptions, for client: NodeID? = nil
  ) async throws(MessageError) -> BroadcastReceipt {
    guard topic.isValid, !topic.isFilter else { throw .badTopic(topic) }
    var draft = MessageGate.Draft(
      kind: .publication, peer: .unknown, correlation: options.correlation ?? ReceivedMessage.currentCorrelation,
      name: topic == .everybody ? options.name ?? "" : "", topic: topic, payload: bytes)
    if topic.skipsSlowSubscribers { draft.context.set("", for: Publication.skipField) }
    if client != nil || options.isEchoed || driver.handlers.clientTopics.isFollowed(topic) {
      draft.context.set(client?.description ?? "", for: Publication.echoField)
    }
    guard let span = outlet.begin(&draft) else { return try await publish(draft, timeout: timeout, options) }
    defer { span.end() }
    do throws(MessageError) { return try await publish(draft, timeout: timeout, options) } catch {
      MessageTracing.fail(span, error)
      throw error
    }
  }

  private func publish(
    _ draft: MessageGate.Draft, timeout: Duration, _ options: SendOptions
  ) async throws(MessageError) -> BroadcastReceipt {
    var deadline = driver.runtime.monotonic + Nanoseconds(timeout)
    while true {
      do throws(MessageError) {
        return try await driver.gate.publish(draft, timeout: timeout, until: deadline)
      } catch {
        guard error.code == .outboxFull, options.whenFull == .wait else { throw error }
      }
      if options.waitsWithoutLimit {
        await driver.gate.waitForRoom(draft)
        deadline = driver.runtime.monotonic + Nanoseconds(timeout)
      } else {
        let timeLeft = Duration.nanoseconds(Int64(clamping: deadline.since(driver.runtime.monotonic)))
        await clock.limit(to: timeLeft) { [driver] in await driver.gate.waitForRoom(draft) }
      }
      if Task.isCancelled { throw .cancelledBeforeSending }
      guard options.waitsWithoutLimit || driver.runtime.monotonic < deadline else { throw .noRoom(within: timeout) }
    }
  }

  // MARK: Subscriptions that end with a loop

  /// Subscribes to a pub/sub topic, and returns its publications as an asynchronous sequence. Topic handlers in
  /// `handlers` get them as well.
  ///
  /// ```swift
  /// for await message in mesh.subscribe(to: Topic("alarms")) { print(message.publisher, message.bytes) }
  /// ```
  /// The subscription begins with the loop and ends with it, or when its task is cancelled; see `TopicSubscription`.
  public func subscribe(to topic: Topic) -> TopicSubscription<TopicMessage> {
    driver.messages.subscription(to: topic) { $0 }
  }

  /// Subscribes to a topic whose publications are values of one type, and returns the values as an asynchronous
  /// sequence.
  ///
  /// ```swift
  /// for await (price, message) in mesh.subscribe(to: Topic("prices"), of: Price.self) { … }
  /// ```
  /// Publications that cannot be decoded are logged, counted as `messages_unhandled`, and reported as a gap.
  public func subscribe<Value: Decodable & Sendable>(
    to topic: Topic, of type: Value.Type
  ) -> TopicSubscription<(Value, TopicMessage)> {
    driver.messages.subscription(to: topic) { [serializer] in (try serializer.decode(type, fromPayload: $0.bytes), $0) }
  }
}
