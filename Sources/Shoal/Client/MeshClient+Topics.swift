public import ShoalCore
import Tracing

/// Publications and subscriptions of clients, with the calls, types and handlers that `Mesh` has. A member publishes
/// and subscribes for the client.
///
/// When that member dies, another one goes on. It has kept the same publications, so that the client misses none and
/// gets none twice. Publications can be missing when both members are gone within a few seconds, and when the client is
/// more than 16 MiB of publications behind. Then `missed` of the next publication in each topic is at least 1, and
/// `handlers.onOrderBroken` is called if the client follows a topic of order `.total`.
extension MeshClient {
  /// Publishes bytes to a pub/sub topic. Every member and every other client that subscribes to the topic gets them, in
  /// the topic's order.
  ///
  /// The client's member publishes on the client's behalf, and is the `publisher` that subscribers see. Publications of
  /// one client arrive in order if each call waits until the previous one has returned a complete receipt.
  ///
  /// - Parameters:
  ///   - timeout: how long the whole call may take. Default 5 s.
  ///   - options: only `whenFull`, `waitsWithoutLimit` and `correlation` have an effect.
  /// - Returns: which members got the publication. The receipt says nothing of clients.
  /// - Throws: `MessageError`. When the member dies meanwhile, `mayHaveArrived` is true, and publishing again could
  ///   deliver the publication twice. Otherwise nothing was sent.
  public func publish(
    _ bytes: [UInt8], to topic: Topic, timeout: Duration = .seconds(5), options: SendOptions = SendOptions()
  ) async throws(MessageError) -> BroadcastReceipt {
    guard topic != .everybody, topic.isValid, !topic.isFilter else { throw .badTopic(topic) }
    let publication = ClientPublication(waitsForRoom: options.whenFull == .wait, topic: topic, payload: bytes)
    var draft = MessageGate.Draft(
      kind: .request, peer: .unknown, correlation: options.correlation ?? ReceivedMessage.currentCorrelation,
      name: ClientRequest.publish, payload: publication.bytes)
    // The span is named after the topic. The requests that carry the publication have no topic, and each attempt gets a
    // message number of its own.
    draft.topic = topic
    let span = outlet.begin(&draft)
    defer { span?.end() }
    (draft.topic, draft.number) = (nil, nil)
    while true {
      do throws(MessageError) { return try await publish(draft, timeout: timeout) } catch {
        let waits = error.code == .outboxFull && options.whenFull == .wait && options.waitsWithoutLimit
        if waits, (try? await clock.sleep(for: .milliseconds(10))) != nil { continue }
        if let span { MessageTracing.fail(span, error) }
        throw waits ? .cancelledBeforeSending : error
      }
    }
  }

  private func publish(_ draft: MessageGate.Draft, timeout: Duration) async throws(MessageError)
    -> BroadcastReceipt
  {
    let outcome: ClientPublication.Outcome?
    do throws(MessageError) {
      // The member that passes publications on is asked first. It knows what this client has seen, which sets the order
      // in causal topics.
      let member = driver.subscriber.source?.member
      outcome = try await driver.ask(draft, preferring: member, timeout: timeout, patience: nil) { answer, _ in
        guard let outcome = try? ClientPublication.Outcome(answer) else { return .failure(.unreadableReceipt) }
        // The member stopped before it could publish, so another member is asked.
        if case .failure(let error) = outcome, error.code == .stopped, !error.mayHaveArrived { return nil }
        return outcome
      }
    } catch {
      guard error.code == .noHandler else { throw error }
      throw MessageError(.noHandler, "all members run a release that cannot publish for clients; upgrade them")
    }
    guard let outcome else {
      throw MessageError(.notMember, "no member accepted the publication within \(timeout), and it was not sent")
    }
    return try outcome.get()
  }

  /// Publishes a value, encoded by the serializer of `handlers`. Bytes are sent as they are.
  @_disfavoredOverload
  public func publish<Value: Encodable & Sendable>(
    _ value: Value, to topic: Topic, timeout: Duration = .seconds(5), options: SendOptions = SendOptions()
  ) async throws(MessageError) -> BroadcastReceipt {
    let (bytes, options) = try payload(of: value, options: options)
    return try await publish(bytes, to: topic, timeout: timeout, options: options)
  }

  /// Subscribes to a pub/sub topic, and returns its publications as an asynchronous sequence. Topic handlers in
  /// `handlers` get them as well.
  ///
  /// ```swift
  /// for await message in client.subscribe(to: Topic("alarms")) { print(message.publisher, message.bytes) }
  /// ```
  /// The subscription begins with the loop, as soon as a member knows of it. It ends with the loop, or when its task is
  /// cancelled; see `TopicSubscription`. A client can subscribe to 100 topics. A loop over a further topic ends at
  /// once, with an error in the log.
  public func subscribe(to topic: Topic) -> TopicSubscription<TopicMessage> {
    driver.messages.subscription(to: topic) { $0 }
  }

  /// Subscribes to a topic whose publications are values of one type, and returns the values as an asynchronous
  /// sequence.
  ///
  /// ```swift
  /// for await (price, message) in client.subscribe(to: Topic("prices"), of: Price.self) { … }
  /// ```
  /// Publications that cannot be decoded are logged, and reported as a gap.
  public func subscribe<Value: Decodable & Sendable>(
    to topic: Topic, of type: Value.Type
  ) -> TopicSubscription<(Value, TopicMessage)> {
    driver.messages.subscription(to: topic) { [serializer] in (try serializer.decode(type, fromPayload: $0.bytes), $0) }
  }
}

extension MessageError {
  fileprivate static let unreadableReceipt = MessageError(
    .unknown, "the member sent an invalid acknowledgement; the publication may have been sent",
    mayHaveArrived: true)
}
