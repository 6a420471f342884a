import ShoalCore

/// Runs the handlers of one-way messages.
extension MessageReceiver {
  /// Handles a message, or the messages of a batch in order. A batch's messages share one buffer, unless the handler
  /// keeps their bytes.
  func handle(
    _ item: Item, at node: (any MessageHandlerNode)?, isTraced: Bool, latest: inout HandlerRegistry.LatestHandler
  ) async {
    let (batch, name) = (item.message, item.message.name)
    var bytes: [UInt8] = []
    for place in 0..<batch.count where !handlers.isStopped {
      batch.read(place, into: &bytes)
      let identifiers = batch.identifiers(at: place)
      let (number, correlation) = (identifiers.number, identifiers.correlation)
      let message = ReceivedMessage(
        bytes, id: MessageID(sender: item.origin.peer, number: number), name: name, correlation: correlation,
        timeout: nil, node: node)
      guard let handler = handlers.sendHandler(name, latest: &latest) else {
        noteUnhandled(message, "no handler for a message")
        continue
      }
      do {
        if isTraced {
          try await handleTraced(message, under: batch.context, by: handler)
        } else {
          try await ReceivedMessage.$currentCorrelation.withValue(correlation) { try await handler.handle(message) }
        }
      } catch { noteUnhandled(message, "could not decode the message as the handler's type", "\(error)") }
    }
  }

  @inline(never)
  private func handleTraced(
    _ message: ReceivedMessage, under context: MessageTraceContext, by handler: MessageHandlers.SendHandler
  ) async throws {
    try await tracing.handling(message, under: context) {
      try await ReceivedMessage.$currentCorrelation.withValue(message.correlation) { try await handler.handle(message) }
    }
  }
}
