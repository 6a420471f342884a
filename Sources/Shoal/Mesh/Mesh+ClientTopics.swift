import NIOCore
import ShoalCore

/// What a member does for the publications and subscriptions of its clients.
extension Mesh {
  /// Publishes for a client.
  ///
  /// - Parameter request: holds a `ClientPublication`.
  /// - Returns: the outcome, as bytes.
  func publish(for request: ReceivedMessage) async throws -> [UInt8] {
    let publication = try ClientPublication(request.bytes)
    guard publication.topic != .everybody else { throw MessageError.badTopic(publication.topic) }
    var options = SendOptions()
    options.whenFull = publication.waitsForRoom ? .wait : .fail
    // The outcome must reach the client before its own timeout, after which the publication counts as unknown.
    let timeout = (request.timeout ?? .zero) * 0.9
    do throws(MessageError) {
      let receipt = try await publish(
        publication.payload, topic: publication.topic, timeout: timeout, options: options, for: request.sender)
      // This member has the publication as well, so the receipt lists it.
      let holders = Set(receipt.acknowledged).union([id]).sorted()
      return ClientPublication.Outcome.success(
        BroadcastReceipt(acknowledged: holders, missing: receipt.missing)
      ).bytes
    } catch {
      return ClientPublication.Outcome.failure(error).bytes
    }
  }

  /// Whether a client has a session with this member.
  func hasClient(_ id: NodeID) -> Bool { driver.read { $0.isClient(id) } }

  /// Names the last publication that this member has got from each publisher to these topics.
  func earlierPublications(in topics: Set<Topic>) async -> [TopicPollResponse.News] {
    let numbers = try? await driver.eventLoop.submit { [driver] in driver.messages.sources.lastNumbers(in: topics) }
      .get()
    return numbers?.map { .earlier($0.series, number: $0.number) } ?? []
  }

  /// The last publication of each present member in topics of order `.latest`.
  func latestValues(in topics: Set<Topic>) async -> [Publication] {
    let values = try? await driver.eventLoop.submit { [driver] in
      driver.loop.node.broadcaster.latestValues(in: topics)
    }.get()
    return values ?? []
  }
}

extension HandlerRegistry {
  /// Returns the handler with which members answer a request of clients about topics; nil for other names.
  func clientHandler(_ name: String) -> MessageHandlers.RequestHandler? {
    switch name {
    case ClientRequest.topics: .init { [clientTopics] in try await clientTopics.answer($0) }
    case ClientRequest.publish:
      .init { request in
        guard let mesh = request.mesh else { throw MessageError(.noHandler, "only members publish for clients") }
        return try await mesh.publish(for: request)
      }
    default: nil
    }
  }
}
