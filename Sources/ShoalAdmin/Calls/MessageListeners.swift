#if Tools
package import Shoal
import Synchronization

/// All clients that listen to the messages of one member. A listener ends when its queue is deallocated.
///
/// The member observes a topic only while there is a listener for it.
package final class MessageListeners: Sendable {
  /// Maximum number of listeners. Further ones are refused.
  static let limit = 16
  /// Maximum number of topics of one listener. Requests with more are refused.
  static let topicLimit = 16
  /// Maximum number of names of messages, and of topics, that the member observes. Further ones are refused. Names
  /// count until the process ends, since their observers cannot be removed.
  static let nameLimit = 1_000

  /// What a client listens to.
  package enum Interest: Sendable, Hashable {
    case topic(Topic)
    /// Messages that are sent or broadcast under a name; empty for raw bytes.
    case messages(named: String)
  }

  private struct Listener: Sendable {
    weak var queue: (any MessageQueue)?
    let interests: Set<Interest>
    /// Whether the listener gets what clients of this member broadcast or publish.
    let hearsLocal: Bool

    /// The one interest through which this listener gets a topic, however many of its filters match.
    func interest(in topic: Topic) -> Interest? {
      interests.first { if case .topic(let wanted) = $0 { wanted.matches(topic) } else { false } }
    }
  }

  private struct State {
    var listeners: [Listener] = []
    /// The topics and the names of messages that the member observes for its listeners.
    var observed: Set<Interest> = []
    var isClosed = false

    func present(_ interest: Interest, for topic: Topic? = nil) -> [Listener] {
      listeners.filter { $0.interests.contains(interest) && (topic.flatMap($0.interest) ?? interest) == interest }
        .filter { $0.queue != nil }
    }
  }

  private let state = Mutex(State())
  private let mesh: Mesh

  init(_ mesh: Mesh) { self.mesh = mesh }

  /// Observes the raw messages that the member gets, beside the member's own handlers.
  func attach() {
    state.withLock { observe(.messages(named: ""), &$0) }
    mesh.observers.onOrderBroken { [weak self] position in
      for listener in self?.state.withLock({ $0.listeners.compactMap(\.queue) }) ?? [] {
        listener.noteOrderBroken(position)
      }
    }
  }

  /// Whether a listener wants what clients of this member broadcast or publish.
  var hearsLocal: Bool { state.withLock { $0.listeners.contains { $0.hearsLocal && $0.queue != nil } } }

  /// Adds a client that listens.
  ///
  /// - Parameter hearsLocal: whether it also gets what clients of this member broadcast or publish.
  /// - Throws: `AdminFailure` when there are too many listeners or names, or when the server is about to end.
  package func add<Message: QueuedMessage>(
    _ type: Message.Type, for interests: Set<Interest>, hearsLocal: Bool = false
  ) throws(AdminFailure) -> ListenerQueue<Message> {
    try state.withLock { state throws(AdminFailure) in
      prune(&state)
      guard !state.isClosed, state.listeners.count < Self.limit else {
        throw AdminFailure(
          .tooMany, "\(Self.limit) clients already listen, or the agent is stopping; close one of them.")
      }
      for case .messages(let name) in interests { try MessagingAPIService.check(name: name) }
      let new = interests.subtracting(state.observed)
      guard state.observed.count + new.count <= Self.nameLimit else {
        throw AdminFailure(
          .tooMany,
          "Clients have listened to \(Self.nameLimit) message names on this agent, which is the limit until a restart; use fewer names."
        )
      }
      let listener = ListenerQueue<Message>()
      state.listeners.append(Listener(queue: listener, interests: interests, hearsLocal: hearsLocal))
      // Only a new subscription brings the last values, which this listener needs. Earlier listeners get them once more.
      for case .topic(let topic) in interests where topic.order == .latest { unsubscribe(from: topic, &state) }
      for interest in interests { observe(interest, &state) }
      return listener
    }
  }

  /// Ends all listeners, and accepts no new ones.
  func close() {
    let listeners = state.withLock { state in
      state.isClosed = true
      let present = state.listeners.compactMap(\.queue)
      state.listeners = []
      prune(&state)
      return present
    }
    for listener in listeners { listener.finish() }
  }

  private func observe(_ interest: Interest, _ state: inout State) {
    guard state.observed.insert(interest).inserted else { return }
    switch interest {
    case .topic(let topic):
      mesh.observers.onTopic(topic) { [weak self] message in
        self?.put(interest, of: message.topic, isEcho: message.isEcho) { InboundMessage(message, in: $0) }
      }
    case .messages(let name):
      mesh.observers.onMessage(named: name) { [weak self] message in
        self?.put(interest, isEcho: message.isEcho) { InboundMessage(message, in: $0) }
      }
    }
  }

  private func put(_ interest: Interest, of topic: Topic? = nil, isEcho: Bool, _ message: (Mesh) -> InboundMessage) {
    let listeners = state.withLock { state in
      let present = state.present(interest, for: topic)
      if present.isEmpty { prune(&state) }
      return present.filter { $0.hearsLocal || !isEcho }.compactMap(\.queue)
    }
    guard !listeners.isEmpty else { return }
    let message = message(mesh)
    for listener in listeners { listener.hear(message) }
  }

  /// Removes listeners that are gone, and ends subscriptions that have no listener. Observers of names stay: they
  /// cannot be removed.
  private func prune(_ state: inout State) {
    state.listeners.removeAll { $0.queue == nil }
    for case .topic(let topic) in state.observed where state.present(.topic(topic)).isEmpty {
      unsubscribe(from: topic, &state)
    }
  }

  private func unsubscribe(from topic: Topic, _ state: inout State) {
    guard state.observed.remove(.topic(topic)) != nil else { return }
    mesh.observers.removeTopic(topic)
  }
}

extension Set<MessageListeners.Interest> {
  /// What a client listens to: the topics that it has named, or messages without a topic if it has named none.
  package init(_ topics: Set<Topic>) {
    self = topics.isEmpty ? [.messages(named: "")] : Set(topics.map { .topic($0) })
  }
}

/// A queue of any kind of messages.
private protocol MessageQueue: AnyObject, Sendable {
  func hear(_ message: InboundMessage)
  func noteOrderBroken(_ position: TopicPosition)
  func finish()
}

extension ListenerQueue: MessageQueue {
  fileprivate func hear(_ message: InboundMessage) { put(Message(message)) }
}
#endif
