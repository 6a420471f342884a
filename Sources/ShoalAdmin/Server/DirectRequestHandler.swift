#if Tools
import DequeModule
import NIOCore
import NIOHTTP1
import Synchronization

/// Answers the plain requests of one connection on its event loop, and passes all others on to the router.
///
/// Requests take effect and are answered in the order of their arrival. So a request is answered here only while the
/// router has none of this connection, and all that arrives during a call waits for its answer.
final class DirectRequestHandler: ChannelDuplexHandler {
  typealias InboundIn = HTTPServerRequestPart
  typealias InboundOut = HTTPServerRequestPart
  typealias OutboundIn = HTTPServerResponsePart
  typealias OutboundOut = HTTPServerResponsePart

  private enum State {
    /// No plain request is under way.
    case passing
    /// The head of a plain request has arrived in the present read, and perhaps a part of its body.
    case reading(PlainRequest, head: HTTPRequestHead, body: [UInt8])
    /// A plain request waits for the member.
    case calling
  }

  private enum Arrival {
    case part(HTTPServerRequestPart)
    case event(Any)
    case error(any Error)
  }

  private let listener: HTTPListener.Shared
  private var routes: DirectRoutes?
  private var state = State.passing
  /// What has arrived during a call. The socket is not read while anything waits here.
  private var waiting: Deque<Arrival> = []
  private var owesRead = false
  /// The requests that the router has got, and not answered yet.
  private var routedCount = 0
  /// Whether the connection ends after the requests that the router has.
  private var isEnding = false

  init(of listener: HTTPListener.Shared) { self.listener = listener }

  // MARK: Events of the channel

  func channelRead(context: ChannelHandlerContext, data: NIOAny) { receive(.part(unwrapInboundIn(data)), in: context) }
  func errorCaught(context: ChannelHandlerContext, error: any Error) { receive(.error(error), in: context) }
  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) { receive(.event(event), in: context) }

  func channelReadComplete(context: ChannelHandlerContext) {
    // The router waits for the rest of a request, so that one set of limits holds for slow clients.
    routeUnfinishedRequest(in: context)
    context.fireChannelReadComplete()
  }

  func channelInactive(context: ChannelHandlerContext) {
    waiting = []
    context.fireChannelInactive()
  }

  func read(context: ChannelHandlerContext) {
    if waiting.isEmpty { context.read() } else { owesRead = true }
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    switch unwrapOutboundIn(data) {
    case .head(let head): isEnding = isEnding || Self.endsConnection(head.headers)
    case .body: break
    case .end: routedCount -= 1
    }
    context.write(data, promise: promise)
  }

  // MARK: Requests

  private func receive(_ arrival: Arrival, in context: ChannelHandlerContext) {
    if case .calling = state { return waiting.append(arrival) }
    switch arrival {
    case .part(let part): receive(part, in: context)
    case .event(let event):
      routeUnfinishedRequest(in: context)
      context.fireUserInboundEventTriggered(event)
    case .error(let error):
      routeUnfinishedRequest(in: context)
      isEnding = true
      context.fireErrorCaught(error)
    }
  }

  private func receive(_ part: HTTPServerRequestPart, in context: ChannelHandlerContext) {
    switch (exchange(&state, with: .passing), part) {
    case (_, .head(let head)):
      guard mayAnswer(in: context), let request = PlainRequest(head) else { return route(head, in: context) }
      state = .reading(request, head: head, body: [])
    case (.reading(let request, let head, let body), .body(let bytes)):
      state = .reading(request, head: head, body: body + bytes.readableBytesView)
    case (.reading(let request, let head, let body), .end):
      guard !carryOut(request, body: body, in: context) else { return }
      route(head, body: body, in: context)
      context.fireChannelRead(wrapInboundOut(part))
    case (.passing, _), (.calling, _): context.fireChannelRead(wrapInboundOut(part))
    }
  }

  /// Whether the next request may be answered here. If a client does not read its answers, the router gets its
  /// requests, because the router stops reading then.
  private func mayAnswer(in context: ChannelHandlerContext) -> Bool {
    routedCount == 0 && !isEnding && !listener.isClosing.load(ordering: .relaxed) && context.channel.isWritable
  }

  /// Returns false if the request is left to the router.
  private func carryOut(_ request: PlainRequest, body: [UInt8], in context: ChannelHandlerContext) -> Bool {
    if routes == nil { routes = listener.directRoutes(context.eventLoop) }
    switch routes?.carryOut(request, body: body, reply: { self.endCall(with: $0, ticket: $1, in: context) }) {
    case .answered(let answer): send(answer, in: context)
    case .begun: state = .calling
    case .leftToRouter, nil: return false
    }
    return true
  }

  /// Answers a call. A stopping listener closes its port first, so that the client's next request goes elsewhere.
  private func endCall(with answer: ReadyAnswer, ticket: RequestGate.Ticket, in context: ChannelHandlerContext) {
    guard listener.isClosing.load(ordering: .relaxed), let port = context.channel.parent else {
      return resume(after: answer, ticket: ticket, in: context)
    }
    port.closeFuture.hop(to: context.eventLoop).assumeIsolated().whenComplete { _ in
      self.resume(after: answer, ticket: ticket, in: context)
    }
  }

  /// Sends the answer of a call, and goes on with what has arrived meanwhile.
  private func resume(after answer: ReadyAnswer, ticket: RequestGate.Ticket, in context: ChannelHandlerContext) {
    guard context.channel.isActive else { return }
    // A long answer keeps its place in the budget until it is written, which bounds the memory of unread answers.
    let isLong = answer.body.readableBytes > RequestGate.bufferedBytes
    let written = isLong ? context.eventLoop.makePromise(of: Void.self) : nil
    written?.futureResult.whenComplete { _ in withExtendedLifetime(ticket) {} }
    send(answer, in: context, promise: written)
    state = .passing
    guard !waiting.isEmpty else { return }
    while !isCalling, let arrival = waiting.popFirst() { receive(arrival, in: context) }
    channelReadComplete(context: context)
    if waiting.isEmpty, exchange(&owesRead, with: false) { context.read() }
  }

  private var isCalling: Bool { if case .calling = state { true } else { false } }

  private func send(_ answer: ReadyAnswer, in context: ChannelHandlerContext, promise: EventLoopPromise<Void>? = nil) {
    listener.directAnswerCount.add(1, ordering: .relaxed)
    context.write(wrapOutboundOut(.head(answer.head)), promise: nil)
    if answer.body.readableBytes > 0 { context.write(wrapOutboundOut(.body(.byteBuffer(answer.body))), promise: nil) }
    context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: promise)
  }

  private func routeUnfinishedRequest(in context: ChannelHandlerContext) {
    guard case .reading(_, let head, let body) = state else { return }
    state = .passing
    route(head, body: body, in: context)
  }

  private func route(_ head: HTTPRequestHead, body: [UInt8] = [], in context: ChannelHandlerContext) {
    routedCount += 1
    isEnding = isEnding || Self.endsConnection(head.headers)
    context.fireChannelRead(wrapInboundOut(.head(head)))
    if !body.isEmpty { context.fireChannelRead(wrapInboundOut(.body(ByteBuffer(bytes: body)))) }
  }

  private static func endsConnection(_ headers: HTTPHeaders) -> Bool { headers.first(name: "Connection") == "close" }
}
#endif
