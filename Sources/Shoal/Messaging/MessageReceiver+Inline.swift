import Logging
import ShoalCore
import Synchronization

/// Answers requests on the event loop, if they have an inline handler.
extension MessageReceiver {
  /// Time for which an inline handler may run. A longer run is logged.
  static let inlineLimit = Nanoseconds.milliseconds(50)

  /// Takes a request, or a batch of requests. An inline handler answers them at once, unless they would overtake earlier
  /// messages. Call it on the event loop.
  ///
  /// - Parameter arrivals: the messages before these requests. The requests join them if they need tasks.
  func take(requests item: Item, after arrivals: inout Arrivals) {
    if let handler = handlers.requestHandler(item.message.name), let inline = handler.quick, !tracing.isActive {
      if !arrivals.isEmpty { take(exchange(&arrivals, with: Arrivals())) }
      let (isFree, node) = state.withLock { state in
        state.isAnsweringInline =
          (!state.isLeaving || handler.answersWhileLeaving)
          && state.queues.index(forKey: .lane(item.origin.peer, item.origin.lane)) == nil
        return (state.isAnsweringInline, state.node)
      }
      if isFree { return answerAtOnce(item, by: inline, at: node) }
    }
    guard item.message.isBatch else { return arrivals.append(.message(item)) }
    for request in item.message.unpacked { arrivals.append(.message(Item(message: request, origin: item.origin))) }
  }

  /// Calls an inline handler for each request of an item, and submits the replies.
  private func answerAtOnce(
    _ item: Item, by handler: (ReceivedMessage) throws -> [UInt8], at node: (any MessageHandlerNode)?
  ) {
    let (batch, start) = (item.message, gate.runtime.monotonic)
    let timeout = Duration.milliseconds(Int64(batch.timeoutMilliseconds))
    var (bytes, cost) = ([UInt8](), batch.cost)
    for place in 0..<batch.count where !handlers.isStopped {
      batch.read(place, into: &bytes)
      let identifiers = batch.identifiers(at: place)
      let (number, correlation) = (identifiers.number, identifiers.correlation)
      let message = ReceivedMessage(
        bytes, id: MessageID(sender: item.origin.peer, number: number), name: batch.name, correlation: correlation,
        timeout: timeout, node: node)
      let (kind, answer) = ReceivedMessage.$currentCorrelation.withValue(correlation) {
        do { return (MessageKind.reply, try handler(message)) } catch {
          return (.failure, failure(message, error).bytes)
        }
      }
      let draft = MessageGate.Draft(
        kind: kind, peer: item.origin.peer, lane: .replies, correlation: correlation, request: number, payload: answer)
      guard (try? gate.submit(draft)) == nil else { continue }
      let request = Message(.request, number: number, correlation: correlation, payload: bytes)
      cost -= request.cost
      replyWhenThereIsRoom(to: Item(message: request, origin: item.origin), kind, answer)
    }
    if cost > 0 { gate.report(MessageGate.Handled(consumed: [(item.origin, cost)])) }
    let waiters = state.withLock { state in
      state.isAnsweringInline = false
      return state.takeWaiters()
    }
    for waiter in waiters { waiter.resume() }
    noteInlineHandler(batch.name, calls: batch.count, took: gate.runtime.monotonic.since(start))
  }

  /// Sends a reply that the outbox has refused. The request stays in its sender's flow-control window meanwhile.
  private func replyWhenThereIsRoom(to request: Item, _ kind: MessageKind, _ answer: [UInt8]) {
    state.withLock { $0.requests[Asked(request)] = .waiting }
    gate.runtime.task {
      await self.reply(to: request, kind, answer)
      self.ended(Asked(request))
    }
  }

  /// Names an inline handler that has blocked the event loop, once a minute for each name.
  private func noteInlineHandler(_ name: String, calls: Int, took time: Nanoseconds) {
    guard time > Self.inlineLimit else { return }
    let now = gate.runtime.monotonic
    guard state.withLock({ $0.logLimiter.admit("inline \(name)", at: now) }) != nil else { return }
    logger.warning(
      "an inline handler has blocked the event loop; register it with onRequest instead",
      metadata: ["name": "\(name)", "calls": "\(calls)", "milliseconds": "\(time / .milliseconds(1))"])
  }
}
