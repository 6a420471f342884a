import ShoalCore

/// Passing publications and their gaps to subscribers.
extension MessageReceiver {
  /// Returns the work for a run of publications or gaps. Gives each gap to the next publication of each subscription,
  /// and buffers publications that skip slow subscribers.
  func prepare(_ works: [Work], of flow: Flow) -> [Work] {
    handlers.clientTopics.keep(works)
    guard flow != .ordered else { return works }
    var prepared: [Work] = []
    var publications: [Published] = []
    for work in works {
      if case .gap(let gap) = work {
        let affected = gaps.add(gap, among: handlers.subscriptions)
        let current = handlers.current
        prepared += affected.filter { !current.gapHandlers(of: $0).isEmpty }.map { .gap(TopicGap(topic: $0)) }
      } else if case .published(var published) = work {
        published.missed = isEcho(published.publication) ? 0 : gaps.take(for: published.publication.topic)
        publications.append(published)
      }
    }
    guard let first = publications.first?.publication else { return prepared }
    guard first.context[Publication.skipField] != nil || handlers.skips(first.topic) || buffers.contains(flow) else {
      return publications.map { .published($0) }
    }
    var handled = MessageGate.Handled()
    for published in publications { handled.add(published.cost, from: published.origin) }
    gate.report(handled)
    return buffers.add(publications, to: flow) ? [.buffered(flow)] : []
  }

  /// Handles the publications in the buffer of a flow, until it is empty.
  func emptyBuffer(of flow: Flow, at node: (any MessageHandlerNode)?) async {
    while !handlers.isStopped, var (published, dropped) = buffers.next(in: flow) {
      if dropped > 0 {
        let topic = published.publication.topic
        for subscription in handlers.subscriptions.filter({ $0.matches(topic) }).sorted(by: { $0.name < $1.name }) {
          await handlers.gap(in: subscription)
        }
        published.missed = published.missed.addingSaturated(exchange(&dropped, with: 0))
      }
      await handle(published, at: node)
    }
  }

  /// Whether this member has made a publication for itself, and gets it back only for its clients and observers.
  private func isEcho(_ publication: Publication) -> Bool {
    publication.key.publisher == nodeID && publication.topic.order != .total && publication.client == nil
  }

  @inline(never)
  func handle(_ published: Published, at node: (any MessageHandlerNode)?) async {
    let publication = published.publication
    let isEcho = isEcho(publication)
    let message = ReceivedMessage(publication, isEcho: isEcho, at: node)
    let handler: @Sendable () async throws -> Void
    var missed = published.missed
    if publication.topic != .everybody {
      // The subscription may have ended since the publication came.
      guard let handle = handlers.topicHandler(publication.topic, onlyObservers: isEcho) else {
        if !isEcho, let order = handlers.order(ofTopic: publication.topic.name) {
          noteUnhandled(
            message, "a topic is published in order \(publication.topic.order), but subscribed to in order \(order)")
        }
        return
      }
      if !isEcho { missed = missed.addingSaturated(unread.take(for: publication.topic)) }
      handler = { [missed] in try await handle(TopicMessage(publication, missed: missed, isEcho: isEcho, at: node)) }
    } else {
      let found = isEcho ? handlers.observers.sendHandler(publication.name) : handlers.sendHandler(publication.name)
      guard let handle = found?.handle else {
        return isEcho ? () : noteUnhandled(message, "no handler for a broadcast")
      }
      handler = { try await handle(message) }
    }
    do {
      try await tracing.handling(message, of: publication.topic, under: publication.context) {
        try await ReceivedMessage.$currentCorrelation.withValue(publication.correlation) { try await handler() }
      }
    } catch {
      noteUnhandled(message, "could not decode the publication as the handler's type", "\(error)")
      if publication.topic != .everybody { await reportUnread(publication, after: missed) }
    }
  }

  /// Reports a publication that a subscriber could not decode as a gap, with the gap that came before it.
  private func reportUnread(_ publication: Publication, after missed: UInt64) async {
    guard reportsUndecodableAsGap else {
      // The next publication that can be decoded still tells of the earlier gap.
      if missed > 0 { unread.add(TopicGap(topic: publication.topic, count: missed), among: handlers.subscriptions) }
      return
    }
    if let position = publication.position {
      // Observers take plain bytes, and have missed nothing.
      await handlers.current.orderHandler?(TopicPosition(epoch: position.epoch, number: max(1, position.number) - 1))
      return
    }
    let gap = TopicGap(topic: publication.topic, count: missed.addingSaturated(1))
    for subscription in unread.add(gap, among: handlers.subscriptions) { await handlers.gap(in: subscription) }
  }
}
