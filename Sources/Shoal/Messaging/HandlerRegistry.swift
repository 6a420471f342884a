import ShoalCore
import Synchronization

/// The handlers of one running member, for use from any task.
final class HandlerRegistry: Sendable {
  private struct State {
    var handlers: MessageHandlers
    /// Additional handlers that only observe messages, for instance for `shoal listen`.
    var observers = MessageHandlers()
    /// Rises when a topic is added or removed.
    var topicsVersion: UInt64 = 1 { didSet { indexTopics() } }
    /// The subscriptions that are filters.
    private(set) var filters: [Topic] = []
    /// The subscriptions that skip slow subscribers.
    private(set) var skipping: [Topic] = []
    /// Topics with a new subscriber since the last call of `topics(since:)`.
    var gained: Set<Topic> = []
    /// Loops over publications, each under a number of its own.
    var loops: [Topic: [UInt64: Loop]] = [:]
    var nextLoop: UInt64 = 0

    var subscriptions: Set<Topic> { handlers.subscriptions.union(observers.subscriptions).union(loops.keys) }

    mutating func indexTopics() {
      filters = subscriptions.filter(\.isFilter).sorted { $0.name < $1.name }
      skipping = (handlers.subscriptions + loops.values.flatMap { $0.values.map(\.topic) }).filter(
        \.skipsSlowSubscribers)
    }

    /// All handlers and loops that are registered under one topic or filter, as one handler.
    func handler(of subscription: Topic, onlyObservers: Bool) -> MessageHandlers.TopicHandler? {
      guard !onlyObservers else { return observers.topicHandler(subscription) }
      let handler = both(observers.topicHandler(subscription), handlers.topicHandler(subscription))
      return loops[subscription]?.valuesInOrder.reduce(handler) { both($0, $1.handler) } ?? handler
    }
  }

  /// A loop over the publications to a topic; see `TopicSubscription`.
  struct Loop: Sendable {
    let topic: Topic
    let handler: MessageHandlers.TopicHandler
    /// Returns the task that has last asked for a publication.
    let reader: @Sendable () -> TaskIdentity?
    /// Ends the loop over publications.
    let finish: @Sendable () -> Void
  }

  private let state: Mutex<State>
  /// Most topics that can be subscribed to. Further handlers and loops are refused.
  private let topicLimit: Int
  /// The subscriptions of this member's clients.
  let clientTopics = ClientSubscriptionServer()
  /// Rises with each change of the handlers, so that `LatestHandler` notices it.
  private let version = Atomic<UInt64>(1)
  private let stopped = Atomic(false)

  /// The handler that was looked up last. Successive messages mostly have the same name, and need only one look-up.
  struct LatestHandler {
    fileprivate var name = ""
    fileprivate var version: UInt64 = 0
    fileprivate var handler: MessageHandlers.SendHandler?
  }

  init(_ handlers: MessageHandlers, topicLimit: Int = .max) {
    var first = State(handlers: handlers)
    first.indexTopics()
    state = Mutex(first)
    self.topicLimit = topicLimit
  }

  /// Whether the member or client has stopped, so that no handler may begin.
  var isStopped: Bool { stopped.load(ordering: .acquiring) }
  var current: MessageHandlers { state.withLock(\.handlers) }
  var observers: MessageHandlers { state.withLock(\.observers) }
  var subscriptions: Set<Topic> { state.withLock { $0.subscriptions } }

  /// Whether a subscriber to a topic has asked to be skipped when it is slow.
  func skips(_ topic: Topic) -> Bool { state.withLock { $0.skipping.contains { $0.matches(topic) } } }

  /// Adds handlers to a running member or client, or, with `isObserving`, to the handlers that only observe.
  ///
  /// - Throws: an error when one of the handlers has a mistake. Nothing has changed then.
  func merge(_ handlers: MessageHandlers, isObserving: Bool = false) throws(MeshError) {
    try handlers.validate()
    try state.withLock { state throws(MeshError) in
      guard !isStopped else { return }
      let changed = isObserving ? \State.observers : \State.handlers
      let before = state[keyPath: changed].subscriptions
      var merged = state
      merged[keyPath: changed].merge(handlers)
      try checkLimit(of: merged.subscriptions)
      state = merged
      version.add(1, ordering: .releasing)
      let now = state[keyPath: changed].subscriptions
      guard now != before else { return state.indexTopics() }
      state.gained.formUnion(now.subtracting(before))
      state.topicsVersion += 1
    }
  }

  /// Removes the handlers of one-way messages that `merge` has added, unless later ones have replaced them.
  func removeMessageHandlers(of added: MessageHandlers) {
    state.withLock { $0.handlers.removeMessageHandlers(of: added) }
    version.add(1, ordering: .releasing)
  }

  func sendHandler(_ name: String) -> MessageHandlers.SendHandler? {
    let (observer, handler) = state.withLock { ($0.observers.sendHandler(name), $0.handlers.sendHandler(name)) }
    guard let observer else { return handler }
    return Self.both(observer.handle, handler?.handle).map(MessageHandlers.SendHandler.init)
  }
  func sendHandler(_ name: String, latest: inout LatestHandler) -> MessageHandlers.SendHandler? {
    let current = version.load(ordering: .acquiring)
    if latest.version != current || latest.name != name {
      latest = LatestHandler(name: name, version: current, handler: sendHandler(name))
    }
    return latest.handler
  }
  func requestHandler(_ name: String) -> MessageHandlers.RequestHandler? {
    state.withLock { $0.handlers.requestHandler(name) } ?? clientHandler(name)
  }
  func topicHandler(_ topic: Topic, onlyObservers: Bool) -> MessageHandlers.TopicHandler? {
    state.withLock { state in
      state.filters.filter { $0.matches(topic) }.reduce(state.handler(of: topic, onlyObservers: onlyObservers)) {
        Self.both($0, state.handler(of: $1, onlyObservers: onlyObservers))
      }
    }
  }
  func updateHandler(_ name: String) -> MessageHandlers.UpdateHandler? {
    state.withLock { $0.handlers.updateHandler(name) }
  }
  var serializer: any MessageSerializer { state.withLock { $0.handlers.serializer } }
  /// Returns the order of publications, such as causal or total, in the subscribed topic with this name; nil when there
  /// is none.
  func order(ofTopic name: String) -> TopicOrder? {
    state.withLock { $0.handlers.subscriptions.union($0.loops.keys).first { $0.name == name }?.order }
  }

  func orderBroken(at position: TopicPosition) async {
    let (observer, handler) = state.withLock { ($0.observers.orderHandler, $0.handlers.orderHandler) }
    await observer?(position)
    await handler?(position)
  }
  func gap(in subscription: Topic) async {
    let handlers = state.withLock { state in
      state.handlers.topicHandler(subscription) != nil || state.loops[subscription] != nil
        ? state.handlers.gapHandlers(of: subscription) : []
    }
    for handler in handlers where !subscription.isInternal && !isStopped { await handler(subscription) }
  }
  /// Handles the end of a session, for the application and for the topics of clients.
  var sessionHandler: MessageHandlers.SessionHandler? {
    let handler = state.withLock { $0.handlers.sessionHandler }
    return { [clientTopics] peer, end in
      clientTopics.forget(peer)
      handler?(peer, end)
    }
  }
  var answersRequests: Bool { state.withLock { $0.handlers.answersRequests } }

  /// Returns all subscribed topics, and those with a new subscriber; nil when nothing has changed since `version`.
  func topics(since version: inout UInt64) -> (all: Set<Topic>, gained: Set<Topic>)? {
    // The versions of this member's topics and of its clients' topics only rise, so their sum differs after each
    // change.
    let ofClients = clientTopics.revision
    return state.withLock { state in
      guard state.topicsVersion + ofClients != version else { return nil }
      version = state.topicsVersion + ofClients
      defer { state.gained = [] }
      return (state.subscriptions.union(clientTopics.subscriptions), state.gained)
    }
  }

  // MARK: Loops over publications

  /// Adds a loop over the publications to a topic.
  ///
  /// - Returns: the loop's number, for `removeLoop`; nil after `stop()`.
  func add(_ loop: Loop, to topic: Topic) throws(MeshError) -> UInt64? {
    if let conflict = topic.orderConflict { throw MeshError(.invalidConfiguration, conflict) }
    return try state.withLock { state throws(MeshError) -> UInt64? in
      guard !isStopped else { return nil }
      try checkLimit(of: state.subscriptions.union([topic]))
      state.nextLoop += 1
      state.loops[topic, default: [:]][state.nextLoop] = loop
      state.gained.insert(topic)
      state.topicsVersion += 1
      return state.nextLoop
    }
  }

  func removeLoop(_ number: UInt64, from topic: Topic) {
    state.withLock { state in
      state.loops[topic]?[number] = nil
      if state.loops[topic]?.isEmpty == true { state.loops[topic] = nil }
      state.topicsVersion += 1
    }
  }

  /// Ends the loops over publications that run in a task.
  func finishLoops(of task: TaskIdentity) {
    for loop in state.withLock({ $0.loops.values.flatMap(\.values) }) where loop.reader() == task { loop.finish() }
  }

  /// Ends all loops over publications, because this member or client has stopped. Releases the handlers, which may
  /// refer to it.
  func stop() {
    stopped.store(true, ordering: .releasing)
    let former = state.withLock { state in
      exchange(&state, with: State(handlers: MessageHandlers(serializer: state.handlers.serializer)))
    }
    for (_, loop) in former.loops.values.flatMap({ $0 }).sorted(by: { $0.key < $1.key }) { loop.finish() }
  }

  private func checkLimit(of topics: Set<Topic>) throws(MeshError) {
    guard topics.count > topicLimit else { return }
    throw MeshError(
      .invalidConfiguration, "a client can follow \(topicLimit) topics, but not \(topics.count); remove some first")
  }

  /// Returns a handler that calls both given handlers, the second also when the first has thrown an error.
  private static func both<Input>(
    _ observer: (@Sendable (Input) async throws -> Void)?, _ handler: (@Sendable (Input) async throws -> Void)?
  ) -> (@Sendable (Input) async throws -> Void)? {
    guard let observer, let handler else { return observer ?? handler }
    return { input in
      do { try await observer(input) } catch {
        try await handler(input)
        throw error
      }
      try await handler(input)
    }
  }
}
