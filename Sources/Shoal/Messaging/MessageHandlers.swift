public import ShoalCore
import Synchronization

/// Handlers for the messages that a member receives.
///
/// Set them in `MeshConfiguration.handlers` before the member starts, so that no message arrives before its handler.
/// `Mesh.handlers` takes more at any time.
///
/// One-way messages of one sender are handled one after the other, in order. Messages of different senders are handled
/// concurrently, and so are all requests. A one-way message takes up room in its sender's flow-control window until its
/// handler returns, so a slow handler slows its senders down. Requests slow their senders only while the requests in
/// progress fill `messaging.receiveLimitInAll`.
///
/// This is a value type: a copy has handlers of its own. A later handler for the same messages replaces the earlier
/// one.
///
/// A member can send to itself. If the handler of such a message sends to its own member again while the queue is full,
/// it gets `.outboxFull` instead of waiting. Only that handler could make room, so it would wait for ever.
public struct MessageHandlers: Sendable {
  typealias TopicHandler = @Sendable (TopicMessage) async throws -> Void
  typealias OrderHandler = @Sendable (TopicPosition) async -> Void
  typealias GapHandler = @Sendable (Topic) async -> Void
  typealias UpdateHandler = @Sendable (inout UndecodedStoreEntry, [UInt8]) throws -> [UInt8]
  typealias SessionHandler = @Sendable (NodeID, SessionEnd) -> Void

  /// A struct, because each pass of a bare closure through generic code wraps it in two more asynchronous calls.
  struct SendHandler: Sendable {
    let handle: @Sendable (ReceivedMessage) async throws -> Void
  }

  struct RequestHandler: Sendable {
    let answer: @Sendable (ReceivedMessage) async throws -> [UInt8]
    /// The handler itself, if it is an inline handler, which answers on the event loop; nil for other handlers.
    var quick: (@Sendable (ReceivedMessage) throws -> [UInt8])?
    /// Whether the handler also gets requests that arrive while this member leaves.
    var answersWhileLeaving = false
  }

  /// One registered handler, or the note that a handler was removed.
  private struct Entry<Handler: Sendable>: Sendable {
    let handler: Handler?
    /// The order of registration. Of two handlers for the same messages, the one with the higher number counts.
    let turn: UInt64

    init(_ handler: Handler?) {
      self.handler = handler
      turn = latestTurn.wrappingAdd(1, ordering: .relaxed).newValue
    }
  }

  private static let latestTurn = Atomic<UInt64>(0)
  /// Removed topics are remembered, so that merging an older copy of these handlers does not bring them back. With more
  /// topics than this number, a removal is forgotten after the same number of later registrations.
  private static let memoryOfRemovals = 1_000
  private static func later<Handler>(_ one: Entry<Handler>?, _ other: Entry<Handler>?) -> Entry<Handler>? {
    (one?.turn ?? 0) < (other?.turn ?? 0) ? other : one
  }

  private var sends: [String: Entry<SendHandler>] = [:]
  private var requests: [String: Entry<RequestHandler>] = [:]
  private var topics: [Topic: Entry<TopicHandler>] = [:]
  private var updates: [String: Entry<UpdateHandler>] = [:]
  private var sessionEnds: Entry<SessionHandler>?
  private var orderBreaks: Entry<OrderHandler>?
  private var gaps: Entry<GapHandler>?
  private var topicGaps: [Topic: Entry<GapHandler>] = [:]
  /// The types from which names of messages were derived, by name. They reveal two types with the same name.
  private var types: [String: ObjectIdentifier] = [:]
  /// Mistakes in the registered handlers, one sentence each. `validate()` throws the first.
  private var problems: [String] = []

  /// Encodes and decodes values. All members must use the same one. Default JSON.
  public let serializer: any MessageSerializer

  /// Creates an empty set of handlers, which ignores every message and refuses every request.
  ///
  /// - Parameter serializer: encodes and decodes values. All members must use the same one. Default JSON.
  public init(serializer: any MessageSerializer = JSONMessageSerializer()) { self.serializer = serializer }

  // MARK: Handlers of messages in raw bytes

  /// Handles messages that are sent as bytes.
  ///
  /// - Parameter handler: called for each message.
  /// - Parameter name: handles only messages that are sent under this name. Default empty: messages without a name.
  public mutating func onMessage(
    named name: String = "", _ handler: @escaping @Sendable (ReceivedMessage) async -> Void
  ) {
    check(name)
    sends[name] = Entry(SendHandler(handle: handler))
  }

  /// Answers requests that are sent as bytes. An error that the handler throws reaches the sender as `.remoteFailure`;
  /// see `MessageError.remoteError(as:)`.
  ///
  /// - Parameter handler: returns the answer.
  /// - Parameter name: answers only requests that are made under this name. Default empty: requests without a name.
  public mutating func onRequest(
    named name: String = "", _ handler: @escaping @Sendable (ReceivedMessage) async throws -> [UInt8]
  ) {
    check(name)
    requests[name] = Entry(RequestHandler(answer: handler))
  }

  /// Answers requests also while this member leaves. The handler decides which of them to refuse then.
  package mutating func onRequestUntilStopped(
    named name: String, _ handler: @escaping @Sendable (ReceivedMessage) async -> [UInt8]
  ) {
    check(name)
    requests[name] = Entry(RequestHandler(answer: handler, answersWhileLeaving: true))
  }

  /// Answers requests that are sent as bytes, on the event loop. This is faster than `onRequest`, because no thread has
  /// to wake up. All other work of this member waits meanwhile, so use it for answers that take microseconds, for
  /// instance from a dictionary behind a lock. The handler runs in a task instead when messages are traced, or when the
  /// request waits behind other messages of its sender.
  ///
  /// - Parameter handler: returns the answer. An error reaches the sender as with `onRequest`. The handler must neither
  ///   block nor compute for long.
  /// - Parameter name: answers only requests that are made under this name. Default empty: requests without a name.
  public mutating func onInlineRequest(
    named name: String = "", _ handler: @escaping @Sendable (ReceivedMessage) throws -> [UInt8]
  ) {
    check(name)
    requests[name] = Entry(RequestHandler(answer: { try handler($0) }, quick: handler))
  }

  // MARK: Subscriptions to topics

  /// Subscribes to a pub/sub topic: handles what other members publish to it from now on, one publication at a time, in
  /// the topic's order.
  ///
  /// In topics of order `.fifo` and `.latest`, publications of different members are handled concurrently.
  public mutating func onTopic(_ topic: Topic, _ handler: @escaping @Sendable (TopicMessage) async -> Void) {
    subscribe(to: topic, handler)
  }

  /// Subscribes to a topic whose publications are values of one type. Publications that cannot be decoded are logged,
  /// counted as `messages_unhandled`, and reported as a gap.
  public mutating func onTopic<Value: Decodable & Sendable>(
    _ topic: Topic, of type: Value.Type, _ handler: @escaping @Sendable (Value, TopicMessage) async -> Void
  ) {
    let serializer = serializer
    subscribe(to: topic) { message in
      await handler(try serializer.decode(type, fromPayload: message.bytes), message)
    }
  }

  private mutating func subscribe(to topic: Topic, _ handler: @escaping TopicHandler) {
    if let conflict = topic.orderConflict { problems.append(conflict) }
    // The key is replaced too, because equal topics can differ in `skipsSlowSubscribers`.
    topics[topic] = nil
    topics[topic] = Entry(handler)
  }

  /// Handles the report that a subscription has lost publications, or may have. `TopicMessage.missed` tells the same, but
  /// only with the next publication. The handler runs when the subscription has handled the publications that came before
  /// the gap, and may run more than once for one gap. Topics of order `.total` have `onOrderBroken` instead.
  ///
  /// - Parameter handler: gets the subscribed topic or filter. State that depends on its publications must then be
  ///   fetched again.
  public mutating func onGap(_ handler: @escaping @Sendable (Topic) async -> Void) { gaps = Entry(handler) }

  /// Handles the gaps of one subscription, beside the handler of `onGap(_:)`. So each part of a service can guard its
  /// own topic. `removeTopic` removes this handler too.
  public mutating func onGap(in topic: Topic, _ handler: @escaping @Sendable () async -> Void) {
    topicGaps[topic] = Entry { _ in await handler() }
  }

  /// Handles a gap in the total order: this member lost its position, because it was away for too long or on another
  /// side of a network partition. The handler runs in sequence with the handlers of topics of order `.total`: after the
  /// last publication before the gap, and before the first one after it.
  ///
  /// - Parameter handler: gets the position of the last publication before the gap. State that depends on the order
  ///   must then be fetched from another member.
  public mutating func onOrderBroken(_ handler: @escaping @Sendable (TopicPosition) async -> Void) {
    orderBreaks = Entry(handler)
  }

  /// Ends this member's subscription to a topic.
  public mutating func removeTopic(_ topic: Topic) { (topics[topic], topicGaps[topic]) = (Entry(nil), nil) }

  // MARK: Handlers of messages that are values of a type

  /// Handles messages of one type. Messages that cannot be decoded are logged, and counted as `messages_unhandled`.
  ///
  /// - Parameter type: the type to read the messages as.
  /// - Parameter handler: called for each message.
  /// - Parameter name: the name under which the messages are sent. Default: the name of the type, see `NamedMessage`.
  public mutating func onMessage<Value: Decodable & Sendable>(
    _ type: Value.Type, named name: String? = nil, _ handler: @escaping @Sendable (Value, ReceivedMessage) async -> Void
  ) {
    let serializer = serializer
    sends[resolve(name, of: type)] = Entry(
      SendHandler { message in
        // Only plain bytes come without the name of their type.
        let plain = name == nil && message.name.isEmpty && Self.plainNames.contains(MessageTypeName.of(type))
        await handler(
          try (plain ? message.bytes as? Value : nil) ?? serializer.decode(type, fromPayload: message.bytes), message)
      })
  }

  /// Answers requests of one type with values of another. An error that the handler throws reaches the sender as
  /// `.remoteFailure`; see `MessageError.remoteError(as:)`.
  ///
  /// - Parameter type: the type to read the requests as.
  /// - Parameter handler: returns the answer.
  /// - Parameter name: the name under which the requests are sent. Default: the name of the type, see `NamedMessage`.
  public mutating func onRequest<Value: Decodable & Sendable, Answer: Encodable & Sendable>(
    _ type: Value.Type, named name: String? = nil,
    _ handler: @escaping @Sendable (Value, ReceivedMessage) async throws -> Answer
  ) {
    let serializer = serializer
    requests[resolve(name, of: type)] = Entry(
      RequestHandler { message in
        try serializer.encode(try await handler(try Self.decode(type, from: message.bytes, by: serializer), message))
      })
  }

  /// Answers requests of one type with values of another, on the event loop; see `onInlineRequest(named:_:)`.
  ///
  /// - Parameter type: the type to read the requests as.
  /// - Parameter handler: returns the answer. The handler must neither block nor compute for long.
  /// - Parameter name: the name under which the requests are sent. Default: the name of the type, see `NamedMessage`.
  public mutating func onInlineRequest<Value: Decodable & Sendable, Answer: Encodable & Sendable>(
    _ type: Value.Type, named name: String? = nil,
    _ handler: @escaping @Sendable (Value, ReceivedMessage) throws -> Answer
  ) {
    let serializer = serializer
    let answer: @Sendable (ReceivedMessage) throws -> [UInt8] = { message in
      try serializer.encode(try handler(try Self.decode(type, from: message.bytes, by: serializer), message))
    }
    requests[resolve(name, of: type)] = Entry(RequestHandler(answer: { try answer($0) }, quick: answer))
  }

  /// Registers a handler that a layer above the member looks up with `updateHandler(_:)`.
  mutating func setUpdateHandler(named name: String, _ handler: @escaping UpdateHandler) {
    updates[name] = Entry(handler)
  }

  // MARK: Handlers for the end of a session

  /// Handles the end of the session with a peer that has talked to this member. Messages of either side may be missing
  /// from here on, and their order starts anew. The handler runs on the event loop, so it must return at once.
  public mutating func onSessionEnd(_ handler: @escaping @Sendable (NodeID, SessionEnd) -> Void) {
    sessionEnds = Entry(handler)
  }

  // MARK: Names of messages

  mutating func resolve(_ name: String?, of type: any Any.Type) -> String {
    if let name {
      check(name)
      return name
    }
    let name = MessageTypeName.of(type)
    check(name)
    if let other = types.updateValue(ObjectIdentifier(type), forKey: name), other != ObjectIdentifier(type) {
      problems.append(
        "two types of messages have the name \"\(name)\"; rename one with NamedMessage, or pass `named:` to its handler"
      )
    }
    return name
  }

  private mutating func check(_ name: String) {
    if name.utf8.count > Message.nameLimit {
      problems.append("the message name \"\(name)\" is longer than \(Message.nameLimit) bytes; state a shorter one")
    } else if !WireTextValidator.isValid(name) {
      problems.append("the message name \(name.debugDescription) has control characters; state one without them")
    }
  }

  /// Throws an error for the first mistake in the registered handlers.
  func validate() throws(MeshError) {
    if let problem = problems.first { throw MeshError(.invalidConfiguration, problem) }
  }

  // MARK: Looking up handlers in a running member

  /// The names of the types whose values are sent as plain bytes, without a name.
  private static let plainNames = [MessageTypeName.of([UInt8].self), MessageTypeName.of([UInt8]?.self)]

  func sendHandler(_ name: String) -> SendHandler? {
    Self.find(name, in: sends) ?? (name.isEmpty ? Self.plainNames.lazy.compactMap { sends[$0]?.handler }.first : nil)
  }
  func requestHandler(_ name: String) -> RequestHandler? { Self.find(name, in: requests) }

  /// Finds a handler, also by the full name of a type, with its module. A handler with a name that was given by hand
  /// comes first.
  private static func find<Handler>(_ name: String, in handlers: [String: Entry<Handler>]) -> Handler? {
    if let entry = handlers[name] { return entry.handler }
    let portable = MessageTypeName.portable(name)
    return MessageTypeName.full(of: portable) == name ? handlers[portable]?.handler : nil
  }

  func topicHandler(_ topic: Topic) -> TopicHandler? { topics[topic]?.handler }
  func updateHandler(_ name: String) -> UpdateHandler? { updates[name]?.handler }
  var orderHandler: OrderHandler? { orderBreaks?.handler }
  func gapHandlers(of topic: Topic) -> [GapHandler] { [gaps, topicGaps[topic]].compactMap { $0?.handler } }
  var sessionHandler: SessionHandler? { sessionEnds?.handler }
  var answersRequests: Bool { requests.values.contains { $0.handler != nil } }
  var subscriptions: Set<Topic> { Set(topics.filter { $0.value.handler != nil }.keys) }

  /// Takes over the handlers of `other`, unless a handler here was registered later. So two tasks can add handlers
  /// at once.
  mutating func merge(_ other: MessageHandlers) {
    sends.merge(other.sends) { Self.later($0, $1) ?? $1 }
    requests.merge(other.requests) { Self.later($0, $1) ?? $1 }
    updates.merge(other.updates) { Self.later($0, $1) ?? $1 }
    for (topic, entry) in other.topics where topics[topic]?.turn ?? 0 < entry.turn {
      topics[topic] = nil
      topics[topic] = entry
    }
    topicGaps.merge(other.topicGaps) { Self.later($0, $1) ?? $1 }
    topicGaps = topicGaps.filter { topic, gap in topics[topic].map { $0.handler != nil || $0.turn < gap.turn } ?? true }
    // A removed topic must be remembered for longer than older copies of these handlers exist, or merging a copy would
    // bring the topic back.
    let latest = Self.latestTurn.load(ordering: .relaxed)
    if topics.count > Self.memoryOfRemovals {
      topics = topics.filter { $0.value.handler != nil || $0.value.turn + UInt64(Self.memoryOfRemovals) > latest }
    }
    sessionEnds = Self.later(sessionEnds, other.sessionEnds)
    orderBreaks = Self.later(orderBreaks, other.orderBreaks)
    gaps = Self.later(gaps, other.gaps)
    types.merge(other.types) { $1 }
  }

  mutating func removeMessageHandlers(of other: MessageHandlers) {
    for (name, entry) in other.sends where sends[name]?.turn == entry.turn { sends[name] = nil }
  }

  static func decode<Value: Decodable>(
    _ type: Value.Type, from bytes: [UInt8], by serializer: any MessageSerializer
  ) throws(NotDecodable) -> Value {
    do { return try serializer.decode(type, from: bytes) } catch { throw NotDecodable(text: "\(error)") }
  }

  struct NotDecodable: Error, CustomStringConvertible {
    let text: String
    var description: String { text }
  }
}

/// An entry that an update changes, before its value is decoded.
struct UndecodedStoreEntry: Equatable {
  var value: [UInt8]?
  var timeLeft: Duration?
}
