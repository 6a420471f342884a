import Logging
import NIOCore
import ShoalCore

/// Changes the handlers of a running member or client. Call these methods from any thread.
extension MessageDriver {
  /// Adds message handlers. If one of them has a mistake, all are refused, with an error in the log.
  func add(_ changed: MessageHandlers, isObserving: Bool = false) {
    do { try handlers.merge(changed, isObserving: isObserving) } catch { return refuse(error) }
    noteTopics()
  }

  /// Returns a subscription, with which a loop gets the publications to a topic.
  ///
  /// - Parameter read: makes an element from a publication. An error is logged, and the publication left out.
  func subscription<Element: Sendable>(
    to topic: Topic, _ read: @escaping @Sendable (TopicMessage) throws -> Element
  ) -> TopicSubscription<Element> {
    TopicSubscription { [self] in
      let inbox = TopicInbox<Element>()
      let loop = HandlerRegistry.Loop(
        topic: topic, handler: { try await inbox.put(read($0)) }, reader: { inbox.reader }, finish: inbox.finish)
      var number: UInt64?
      do throws(MeshError) { number = try handlers.add(loop, to: topic) } catch { refuse(error) }
      guard let number else {
        inbox.finish()
        return .init(loop: SubscriptionLifetimeGuard(inbox) {})
      }
      noteTopics()
      return .init(
        loop: SubscriptionLifetimeGuard(inbox) { [self] in
          handlers.removeLoop(number, from: topic)
          noteTopics()
        })
    }
  }

  private func refuse(_ error: any Error) {
    reporter.logger.error("message handlers were refused, and nothing has changed", metadata: ["reason": "\(error)"])
  }

  /// Tells the engine which topics are subscribed to now.
  private func noteTopics() { reporter.eventLoop.execute { self.takeIntake() } }
}
