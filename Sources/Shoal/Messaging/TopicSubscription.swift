import Logging
import NIOCore
import ServiceLifecycle
import ShoalCore
import Synchronization

/// The publications to a pub/sub topic, as an asynchronous sequence; see `Mesh.subscribe(to:)` and
/// `MeshClient.subscribe(to:)`.
///
/// Each loop is a subscription of its own. It begins with the loop and ends when the loop is left, when its task is
/// cancelled, when its service shuts down gracefully, or when the member or client stops.
///
/// A publication counts as handled when the loop asks for the next one. So a slow loop slows its publishers down, as a
/// slow handler does. In a topic of order `.latest`, the loop begins with the last values. The topic's other handlers
/// get them once more.
public struct TopicSubscription<Element: Sendable>: AsyncSequence, Sendable {
  let begin: @Sendable () -> Iterator

  public func makeAsyncIterator() -> Iterator { begin() }

  /// Reads the publications one by one.
  public struct Iterator: AsyncIteratorProtocol {
    let loop: SubscriptionLifetimeGuard<Element>

    public mutating func next() async -> Element? {
      let inbox = loop.inbox
      return await withGracefulShutdownHandler {
        await inbox.next()
      } onGracefulShutdown: {
        inbox.finish()
      }
    }
  }
}

/// Ends a subscription when the loop over it is left.
final class SubscriptionLifetimeGuard<Element: Sendable>: Sendable {
  let inbox: TopicInbox<Element>
  private let end: @Sendable () -> Void

  init(_ inbox: TopicInbox<Element>, end: @escaping @Sendable () -> Void) {
    self.inbox = inbox
    self.end = end
  }

  deinit {
    inbox.finish()
    end()
  }
}

/// Hands publications from their handlers to a loop, one at a time.
final class TopicInbox<Element: Sendable>: Sendable {
  private typealias Handler = CheckedContinuation<Void, Never>

  private struct State {
    /// Publications whose handlers wait for the loop. There is at most one for each publisher.
    var waiting = Fifo<(element: Element, handler: Handler)>()
    /// The handler of the publication that the loop works on.
    var current: Handler?
    /// The loop, while it waits for a publication.
    var loop: CheckedContinuation<Element?, Never>?
    var reader: TaskIdentity?
    var isFinished = false
  }

  private let state = Mutex(State())

  /// The task that has last asked for a publication.
  var reader: TaskIdentity? { state.withLock(\.reader) }

  /// Passes a publication to the loop. Returns when the loop asks for the next one, or has ended.
  func put(_ element: Element) async {
    await withCheckedContinuation { (handler: Handler) in
      let (loop, isFinished) = state.withLock { state -> (CheckedContinuation<Element?, Never>?, Bool) in
        guard !state.isFinished else { return (nil, true) }
        guard let loop = state.loop else {
          state.waiting.append((element, handler))
          return (nil, false)
        }
        (state.loop, state.current) = (nil, handler)
        return (loop, false)
      }
      loop?.resume(returning: element)
      if isFinished { handler.resume() }
    }
  }

  /// Waits for the next publication. Returns nil when the subscription has ended.
  func next() async -> Element? {
    await withTaskCancellationHandler {
      await withCheckedContinuation { (loop: CheckedContinuation<Element?, Never>) in
        let (done, result) = state.withLock { state -> (Handler?, Element??) in
          let done = state.current
          (state.current, state.reader) = (nil, .current)
          if state.isFinished || Task.isCancelled || state.loop != nil { return (done, .some(nil)) }
          guard let next = state.waiting.popFirst() else {
            state.loop = loop
            return (done, nil)
          }
          state.current = next.handler
          return (done, next.element)
        }
        done?.resume()
        if let result { loop.resume(returning: result) }
      }
    } onCancel: {
      finish()
    }
  }

  /// Ends the loop, and lets all handlers return.
  func finish() {
    let (loop, handlers) = state.withLock { state -> (CheckedContinuation<Element?, Never>?, [Handler]) in
      state.isFinished = true
      var handlers = [state.current].compactMap { $0 }
      state.waiting.forEach { handlers.append($0.handler) }
      defer { (state.loop, state.current, state.waiting) = (nil, nil, Fifo()) }
      return (state.loop, handlers)
    }
    loop?.resume(returning: nil)
    for handler in handlers { handler.resume() }
  }
}
