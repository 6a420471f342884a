#if Tools
import Foundation
import HTTPTypes
import Hummingbird
import NIOCore
import Shoal
import ShoalCore

/// Serves requests that send messages, listen to them, or measure round trips.
struct MessageRoutes: Sendable {
  let calls: ClientAPIService

  /// Longest text that is sent for a client, in bytes. A longer one is refused.
  static let textLimit = 1 << 20
  /// Pause between the empty lines that a waiting listener gets. They show the agent and the listener that the other
  /// side is still there.
  static let heartbeat = Duration.seconds(5)

  func add(to router: Router<BasicRequestContext>) {
    router.post("v1/members/:name/messages") { request, context in
      let member = try calls.member(try AdminRoutes.name(in: context))
      let wantsReceipt = try QueryParameters(of: request, flags: ["acknowledged"]).flag("acknowledged")
      let text = try await Self.text(of: request)
      return try AdminRoutes.answer(
        try await calls.mesh.continuingTrace(of: Self.trace(of: request)) {
          try await calls.messages.send(text, to: member, awaitingReceipt: wantsReceipt)
        })
    }
    router.post("v1/members/:name/ping") { request, context in
      try QueryParameters(of: request)
      let member = try calls.member(try AdminRoutes.name(in: context))
      return try AdminRoutes.answer(try await roundTrips(to: member))
    }
    router.post("v1/broadcast") { request, _ in
      let topics = try Self.topics(
        in: QueryParameters(of: request, flags: ["causal", "total"], lists: ["topic", "order"]))
      guard topics.count < 2 else { throw AdminFailure(.invalid, "A text is published to one topic; name one.") }
      let text = try await Self.text(of: request)
      return try AdminRoutes.answer(
        try await calls.mesh.continuingTrace(of: Self.trace(of: request)) {
          try await calls.messages.broadcast(text, topic: topics.first)
        })
    }
    router.post("v1/listen") { request, _ in
      let parameters = try QueryParameters(
        of: request, flags: ["causal", "total", "local"], lists: ["topic", "filter", "order"])
      return try listen(to: try Self.topics(in: parameters), hearsLocal: parameters.flag("local"))
    }
  }

  /// The context of the client's trace, from the headers of W3C's Trace Context.
  private static func trace(of request: Request) -> [String: String] {
    let names = ["traceparent", "tracestate"].compactMap { HTTPField.Name($0) }
    return Dictionary(
      names.compactMap { name in request.headers[name].map { (name.canonicalName, $0) } }, uniquingKeysWith: { $1 })
  }

  /// Reads `topic=` and `filter=`, any number of times, and `order=`, once for all topics. Programs for Shoal 0.1 send
  /// `causal=true` or `total=true`.
  private static func topics(in parameters: QueryParameters) throws -> Set<Topic> {
    let names = parameters.list("order") + ["causal", "total"].filter(parameters.flag)
    let orders = names.compactMap { name in TopicOrder.allCases.first { "\($0)" == name } }
    guard names.count <= 1, orders.count == names.count else {
      throw AdminFailure(
        .invalid,
        "Topics have one order; give order= once, as one of \(TopicOrder.allCases.map { "\($0)" }.joined(separator: ", "))."
      )
    }
    let topics = try MessagingAPIService.topics(
      parameters.list("topic"), filters: parameters.list("filter"), order: orders.first ?? .fifo)
    if topics.isEmpty, !orders.isEmpty {
      throw AdminFailure(.invalid, "order= needs topic=.")
    }
    return topics
  }

  /// Reads the body of a request. A body of more than `limit` bytes is refused.
  static func text(of request: Request, limit: Int = textLimit) async throws -> [UInt8] {
    do {
      return Array(try await request.body.collect(upTo: limit).readableBytesView)
    } catch is NIOTooManyBytesError {
      throw AdminFailure(.tooLong, "The text is too long: it may have \(limit) bytes at most.")
    } catch {
      throw AdminFailure(.invalid, "The text is truncated; send it again.")
    }
  }

  // MARK: Round trips

  private func roundTrips(to member: Member) async throws -> RoundTripReport {
    try calls.messages.refuseMyself(member)
    async let udp = roundTrip(to: member.id, over: .datagram)
    async let channel = roundTrip(to: member.id, over: .channel)
    return RoundTripReport(member: MessagingAPIService.node(member), udp: await udp, channel: await channel)
  }

  private func roundTrip(to peer: NodeID, over path: PingPath) async -> RoundTripReport.Answer {
    do throws(MessageError) {
      return RoundTripReport.Answer(nanoseconds: Nanoseconds(try await calls.mesh.ping(peer, over: path)))
    } catch { return RoundTripReport.Answer(error: error.message) }
  }

  // MARK: Listening

  /// Streams a line of JSON for each message, until either side ends the answer.
  private func listen(to topics: Set<Topic>, hearsLocal: Bool) throws -> Response {
    let listener = try calls.listeners.add(ReceivedMessageReport.self, for: .init(topics), hearsLocal: hearsLocal)
    return Response(
      status: .ok, headers: [.contentType: "application/x-ndjson", .cacheControl: "no-store"],
      body: ResponseBody { writer in
        try await withThrowingTaskGroup(of: Void.self) { group in
          group.addTask {
            while true {
              try await Task.sleep(for: Self.heartbeat)
              listener.beat()
            }
          }
          defer { group.cancelAll() }
          while let item = await listener.next() { try await writer.write(try Self.line(item)) }
        }
        try await writer.finish(nil)
      })
  }

  private static func line(_ item: MessageListener.Item) throws -> ByteBuffer {
    switch item {
    case .message(let report): ByteBuffer(bytes: try ReportCoding.encode(report) + Data("\n".utf8))
    case .heartbeat: ByteBuffer(string: "\n")
    }
  }
}
#endif
