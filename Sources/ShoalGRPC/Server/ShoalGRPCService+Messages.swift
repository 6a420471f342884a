#if Tools
import Foundation
import GRPCCore
import Shoal
import ShoalAdmin
import SwiftProtobuf

extension ShoalGRPCService {
  /// Longest time for which a client waits for an answer, whatever its deadline is.
  private static let patience = Duration.seconds(ClientAPIService.longestWait)

  /// The bytes of a message. Throws if a client with default settings could not receive them.
  private func payload(_ data: Data) throws(AdminFailure) -> [UInt8] {
    guard data.count <= InboundMessage.payloadLimit else {
      throw AdminFailure(
        .tooLong, "The payload has \(data.count) bytes, but the limit is \(InboundMessage.payloadLimit).")
    }
    return Array(data)
  }

  func send(
    request: ServerRequest<Calls.Send.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.Send.Output> {
    let (calls, message) = (try admin.calls, request.message)
    let report = try await calls.messages.send(
      try payload(message.payload), named: message.name, to: try calls.member(message.member),
      awaitingReceipt: message.acknowledged)
    return ServerResponse(message: .with { $0.correlation = report.correlation })
  }

  func ask(
    request: ServerRequest<Calls.Ask.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.Ask.Output> {
    let (mesh, question) = (try admin.calls.mesh, request.message)
    let member = try admin.calls.member(question.member)
    var options = SendOptions()
    options.name = question.name
    let (bytes, timeout) = (try payload(question.payload), request.metadata.timeout(atMost: Self.patience))
    let answer = try await obeyingClient { [options] in
      do throws(MessageError) {
        return try await mesh.request(
          bytes, to: member.id, timeout: timeout, options: options)
      } catch {
        if let unattended = error.remoteError(as: RequestNotDeliveredError.self) {
          throw AdminFailure(.unavailable, "\(member.name) did not accept the request: \(unattended); call again.")
        }
        let hasFailed = error.code == .remoteFailure
        throw AdminFailure(error, "\(member.name) \(hasFailed ? "has answered with an error" : "has not answered")")
      }
    }
    return ServerResponse(message: .with { $0.payload = Data(answer) })
  }

  func receive(
    request: ServerRequest<Calls.Receive.Input>, context: ServerContext
  ) async throws -> StreamingServerResponse<Calls.Receive.Output> {
    let names = request.message.names.isEmpty ? [""] : request.message.names
    return try hear(Set(names.map { .messages(named: $0) }), local: request.message.local) { Shoal_V1_Message($0) }
  }

  func subscribe(
    request: ServerRequest<Calls.Subscribe.Input>, context: ServerContext
  ) async throws -> StreamingServerResponse<Calls.Subscribe.Output> {
    let topics = try MessagingAPIService.topics(
      request.message.topics, filters: request.message.filters, order: try TopicOrder(request.message.order))
    guard !topics.isEmpty else {
      throw RPCError(code: .invalidArgument, message: "topics is empty; name one, or a filter.")
    }
    return try hear(.init(topics), local: request.message.local) { Shoal_V1_Publication($0) }
  }

  /// Streams to a client the messages that arrive from now on.
  private func hear<Element: Sendable>(
    _ interests: Set<MessageListeners.Interest>, local: Bool, _ element: @escaping @Sendable (InboundMessage) -> Element
  ) throws -> StreamingServerResponse<Element> {
    let listener = try admin.calls.listeners.add(InboundMessage.self, for: interests, hearsLocal: local)
    return stream { writer in
      while case .message(let message)? = await listener.next() { try await writer.write(element(message)) }
    }
  }

  func broadcast(
    request: ServerRequest<Calls.Broadcast.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.Broadcast.Output> {
    let report = try await admin.calls.messages.broadcast(
      try payload(request.message.payload), named: request.message.name)
    return ServerResponse(message: Shoal_V1_Delivery(report))
  }

  func publish(
    request: ServerRequest<Calls.Publish.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.Publish.Output> {
    let topics = try MessagingAPIService.topics([request.message.topic], order: try TopicOrder(request.message.order))
    let report = try await admin.calls.messages.broadcast(try payload(request.message.payload), topic: topics.first)
    return ServerResponse(message: Shoal_V1_Delivery(report))
  }

  func answer(
    request: StreamingServerRequest<Calls.Answer.Input>, context: ServerContext
  ) async throws -> StreamingServerResponse<Calls.Answer.Output> {
    let mesh = try admin.calls.mesh
    guard let questions else {
      throw RPCError(
        code: .unimplemented,
        message: "This program answers the requests of members itself; clients can answer them at a \"shoal agent\".")
    }
    return StreamingServerResponse { writer in
      try await obeyingClient {
        let respondent = ResponderClient()
        defer { questions.remove(respondent) }
        try await withThrowingTaskGroup(of: Void.self) { group in
          group.addTask {
            var isFirst = true
            for try await message in request.messages {
              if isFirst {
                try questions.add(respondent, for: message.names, on: mesh)
              } else {
                respondent.take(message)
              }
              isFirst = false
            }
          }
          group.addTask {
            for await _ in respondent.news {
              while let question = respondent.nextQuestion() {
                try await writer.write(Shoal_V1_Question(question, askedBy: mesh.member(question.message.sender)))
              }
            }
          }
          // The call ends when the client has closed its side, or has gone.
          defer { group.cancelAll() }
          try await group.next()
        }
      }
      return [:]
    }
  }
}

extension TopicOrder {
  fileprivate init(_ order: Shoal_V1_TopicOrder) throws {
    self =
      switch order {
      case .unspecified, .fifo: .fifo
      case .causal: .causal
      case .total: .total
      case .latest: .latest
      case .UNRECOGNIZED(let number):
        throw RPCError(code: .invalidArgument, message: "order is \(number), which this agent does not know.")
      }
  }
}

extension Shoal_V1_Message {
  fileprivate init(_ message: InboundMessage) {
    self.init()
    (payload, name) = (Data(message.bytes), message.name)
    (sender, senderName) = (message.sender.id, message.sender.name ?? "")
    (time, correlation, lost) = (message.time, message.correlation.description, message.lost)
  }
}

extension Shoal_V1_Publication {
  fileprivate init(_ message: InboundMessage) {
    self.init()
    (topic, payload) = (message.topic ?? "", Data(message.bytes))
    (publisher, publisherName) = (message.sender.id, message.sender.name ?? "")
    (time, correlation) = (message.time, message.correlation.description)
    (lost, missed) = (message.lost, message.missed)
    (position, gapAfter) = (message.position ?? "", message.orderBroken ?? "")
  }
}

extension Shoal_V1_Question {
  fileprivate init(_ question: ResponderClient.Question, askedBy member: Member?) {
    self.init()
    let message = question.message
    (id, payload, name) = (question.number, Data(message.bytes), message.name)
    (sender, senderName) = (message.sender.description, member?.name ?? "")
    (timeoutSeconds, correlation) = ((message.timeout ?? .zero) / .seconds(1), message.correlation.description)
  }
}

extension Shoal_V1_Delivery {
  fileprivate init(_ report: BroadcastReport) {
    self.init()
    acknowledged = report.acknowledged.map { $0.name ?? $0.id }
    missing = report.missing.map { one in
      .with { ($0.member, $0.reason) = (one.node.name ?? one.node.id, one.reason) }
    }
    correlation = report.correlation
  }
}
#endif
