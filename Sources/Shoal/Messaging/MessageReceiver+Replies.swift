import Logging
import ShoalCore

/// Runs the handlers of requests, and sends their replies.
extension MessageReceiver {
  static func handled(_ item: Item) -> MessageGate.Handled {
    var handled = MessageGate.Handled()
    handled.add(ChunkLimits.cost(of: item.message.payload.count), from: item.origin)
    return handled
  }

  /// Runs the handler of a request, and sends its reply.
  ///
  /// - Parameter handled: what to report as handled with the reply.
  func respond(to item: Item, reporting handled: MessageGate.Handled) async {
    // The caller stopped waiting, or this member stopped, before this task began.
    guard !Task.isCancelled, !handlers.isStopped else { return gate.report(handled) }
    let message = ReceivedMessage(item.message, from: item.origin.peer, at: node)
    guard let handler = handlers.requestHandler(message.name) else {
      // Plug-ins find each other by asking.
      if !message.name.hasPrefix(Topic.pluginPrefix) { noteUnhandled(message, "no handler for a request") }
      await reply(to: item, .failure, RequestFailure(unhandled: message.name).bytes, reporting: handled)
      return
    }
    do {
      let bytes = try await tracing.handling(message, under: item.message.context) {
        try await ReceivedMessage.$currentCorrelation.withValue(message.correlation) {
          try await handler.answer(message)
        }
      }
      await reply(to: item, .reply, bytes, reporting: handled)
    } catch { await reply(to: item, .failure, failure(message, error).bytes, reporting: handled) }
  }

  /// Describes an error that a handler has thrown, for the process that sent the request.
  func failure(_ message: ReceivedMessage, _ error: any Error) -> RequestFailure {
    if let error = error as? MessageHandlers.NotDecodable { return RequestFailure(.notDecodable, error.text) }
    log(message, "a request's handler has failed: \(error)")
    return RequestFailure(thrown: error, serializer: handlers.serializer)
  }

  private static func draft(_ kind: MessageKind, to item: Item, _ bytes: [UInt8]) -> MessageGate.Draft {
    MessageGate.Draft(
      kind: kind, peer: item.origin.peer, lane: .replies, correlation: item.message.correlation,
      request: item.message.number, payload: bytes)
  }

  /// Replies to a request that this member answers without a handler.
  ///
  /// - Parameters:
  ///   - spare: a short reply that takes the place of `bytes` when there is no room for these; nil to wait for room.
  ///   - handled: what to report as handled with the reply.
  func reply(to item: Item, with bytes: [UInt8], or spare: [UInt8]?, reporting handled: MessageGate.Handled) {
    guard (try? gate.submit(Self.draft(.reply, to: item, bytes), handled: handled)) == nil else { return }
    gate.runtime.task { await self.reply(to: item, .reply, spare ?? bytes, reporting: handled) }
  }

  /// Sends the reply and reports the request as handled, in one step if possible.
  func reply(
    to item: Item, _ kind: MessageKind, _ bytes: [UInt8], reporting work: MessageGate.Handled? = nil
  ) async {
    var handled = work ?? Self.handled(item)
    let draft = Self.draft(kind, to: item, bytes)
    while !Task.isCancelled {
      do throws(MessageError) {
        return try gate.submit(draft, handled: handled)
      } catch {
        switch error.code {
        case .outboxFull:
          if node?.id == draft.peer {
            // A member that asks itself must free the request's room first, because the reply waits for that room.
            gate.report(handled)
            handled = MessageGate.Handled()
          }
          await gate.waitForRoom(draft)
        case .tooLong:
          // The caller gets an error at once, rather than a timeout.
          let failure = RequestFailure(.handlerFailed, "the reply is too long: \(bytes.count) bytes")
          try? gate.submit(Self.draft(.failure, to: item, failure.bytes))
          return gate.report(handled)
        case .notMember, .refused, .stopped, .leaving, .notDelivered, .unknown, .timedOut, .cancelled, .noHandler,
          .remoteFailure, .badTopic, .noCoordinator, .notEncodable, .notDecodable:
          return gate.report(handled)
        }
      }
    }
    gate.report(handled)
  }

  private func log(_ message: ReceivedMessage, _ sentence: String) {
    logger.debug(
      "\(sentence)",
      metadata: [
        "message": "\(message.id)", "name": "\(message.name)", "correlation": "\(message.correlation)",
      ])
  }
}
