#if Tools
package import Shoal
import ShoalCore
import Synchronization

/// The queue of a client that listens for lines of JSON.
package typealias MessageListener = ListenerQueue<ReceivedMessageReport>

/// A message in the form in which it waits for a client that listens.
package protocol QueuedMessage: Sendable, Equatable {
  /// Maximum size of the messages that wait for one client, in bytes. Beyond it, the oldest messages are dropped, but
  /// never the latest one.
  static var byteLimit: Int { get }
  /// Whether the client can receive the message. A message that is too long for it counts as lost.
  var fits: Bool { get }
  /// Memory that the message takes up while it waits, in bytes.
  var size: Int { get }
  /// The publication's place in a topic with total order, as `epoch/number`; nil for other messages.
  var position: String? { get }
  /// If the member has missed totally ordered publications just before this message: the position of the latest
  /// publication before the gap. Otherwise nil.
  var orderBroken: String? { get set }
  /// How many messages were dropped before this one, because the client read too slowly or they were too long.
  var lost: UInt64 { get set }

  init(_ message: InboundMessage)
}

/// The queue of messages for one client that listens. A slow client loses the oldest messages, and is told how many.
package final class ListenerQueue<Message: QueuedMessage>: Sendable {
  package enum Item: Sendable, Equatable {
    case message(Message)
    /// A heartbeat for the client, sent when no message has come for a while.
    case heartbeat
  }

  /// Maximum number of messages that wait for a listener. Beyond it, the oldest are dropped and counted as lost.
  package static var countLimit: Int { 1_000 }
  package static var byteLimit: Int { Message.byteLimit }

  private struct State {
    var waiting = Fifo<Message>()
    var waitingBytes = 0
    var lost: UInt64 = 0
    /// If the member has missed totally ordered publications: the position of the latest publication before the gap.
    /// Nil once the client has been told.
    var orderBroken: TopicPosition?
    var isFinished = false
    var waiter: CheckedContinuation<Item?, Never>?
  }

  private let state = Mutex(State())

  package init() {}

  /// Records the position in total order after which the member has missed publications. The client is told with the
  /// next totally ordered publication.
  package func noteOrderBroken(_ position: TopicPosition) { state.withLock { $0.orderBroken = position } }

  package func put(_ news: Message) {
    var report = news
    let waiter = state.withLock { state -> CheckedContinuation<Item?, Never>? in
      guard !state.isFinished else { return nil }
      guard report.fits else {
        state.lost += 1
        return nil
      }
      if report.position != nil {
        report.orderBroken = state.orderBroken?.description
        state.orderBroken = nil
      }
      if let waiter = state.waiter {
        (report.lost, state.lost, state.waiter) = (state.lost, 0, nil)
        return waiter
      }
      state.waiting.append(report)
      state.waitingBytes += report.size
      while state.waiting.count > Self.countLimit || (state.waiting.count > 1 && state.waitingBytes > Self.byteLimit) {
        guard let oldest = state.waiting.popFirst() else { break }
        state.waitingBytes -= oldest.size
        state.lost += 1
      }
      return nil
    }
    waiter?.resume(returning: .message(report))
  }

  /// Gives a waiting listener a heartbeat, so that a lost connection is noticed.
  package func beat() {
    let waiter = state.withLock { state in
      defer { state.waiter = nil }
      return state.waiter
    }
    waiter?.resume(returning: .heartbeat)
  }

  /// Ends the queue. Messages that already wait can still be taken.
  package func finish() {
    let waiter = state.withLock { state in
      state.isFinished = true
      defer { state.waiter = nil }
      return state.waiter
    }
    waiter?.resume(returning: nil)
  }

  /// The next message; nil when there will be none. One task at a time may wait.
  package func next() async -> Item? {
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let ready = state.withLock { state -> Item?? in
          if let item = Self.take(&state) { return .some(item) }
          if state.isFinished || Task.isCancelled { return .some(nil) }
          state.waiter = continuation
          return nil
        }
        if let ready { continuation.resume(returning: ready) }
      }
    } onCancel: {
      finish()
    }
  }

  private static func take(_ state: inout State) -> Item? {
    guard var report = state.waiting.popFirst() else { return nil }
    state.waitingBytes -= report.size
    report.lost = state.lost
    state.lost = 0
    return .message(report)
  }
}
#endif
