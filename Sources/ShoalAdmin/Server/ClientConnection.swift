#if Tools
import HummingbirdCore
import NIOCore
import NIOHTTP1
import Synchronization

/// Follows a client's connection to the HTTP API, so that a request stops waiting when its client has gone.
///
/// It does not read the request's body for that, so the connection can be used for further requests.
final class ClientConnection: ChannelDuplexHandler, IdleConnection {
  typealias InboundIn = HTTPServerRequestPart
  typealias InboundOut = HTTPServerRequestPart
  typealias OutboundIn = HTTPServerResponsePart
  typealias OutboundOut = HTTPServerResponsePart

  /// The connection of the request that the present task answers.
  @TaskLocal static var current: ClientConnection?

  private struct State {
    var isClosed = false
    /// Cancels the work of the request that is being answered.
    var cancel: (@Sendable () -> Void)?
    var idleTimer: Scheduled<Void>?
  }

  /// Time without a request after which a connection is closed.
  private static let idleTimeout = TimeAmount.seconds(30)

  /// Ends the connection, also within an answer.
  let disconnect: @Sendable () -> Void
  private let state = Mutex(State())
  /// Whether the client speaks HTTP/1.0, which has no chunks.
  private let isOld = Atomic(false)
  /// Requests that have arrived, and whose answers have not ended.
  private let openRequests = Atomic(0)
  /// Whether the latest request waits for `100 Continue`.
  private let owesContinue = Atomic(false)
  /// Whether no request has arrived yet.
  private let isNew = Atomic(true)
  /// Whether the server stops, and the connection stays open only for its first request.
  private let owesQuiesce = Atomic(false)
  /// Whether the present request waits for a short body.
  private let awaitsBody = Atomic(false)
  /// Whether the connection was idle at the latest `closeIfStillIdle`, and no request has arrived since.
  private let wasIdle = Atomic(false)
  /// The bytes of the latest request's body that have arrived, and whether it has ended.
  private let body = Mutex((length: 0, hasEnded: false))
  /// When the latest part of a request arrived, or the latest answer ended, in nanoseconds of SwiftNIO's clock.
  private let lastActivity = Atomic(NIODeadline.now().uptimeNanoseconds)

  /// Adds a handler to a new connection, behind the HTTP decoder.
  init(of channel: any Channel) throws {
    disconnect = { [weak channel] in channel?.close(promise: nil) }
    let pipeline = channel.pipeline.syncOperations
    let decoder = try pipeline.handler(type: ByteToMessageHandler<HTTPRequestDecoder>.self)
    try pipeline.addHandler(self, position: .after(decoder))
    closeAfterIdleTimeout(channel)
    channel.closeFuture.whenComplete { _ in self.state.withLock { $0.idleTimer.take() }?.cancel() }
  }

  /// Closes the connection once its client has been silent for `idleTimeout`, unless the client waits for an answer.
  private func closeAfterIdleTimeout(_ channel: any Channel) {
    let arriving = body.withLock { $0.hasEnded } ? 0 : 1
    if openRequests.load(ordering: .relaxed) > arriving { noteActivity() }
    let deadline = NIODeadline.uptimeNanoseconds(lastActivity.load(ordering: .relaxed)) + Self.idleTimeout
    guard .now() < deadline else { return channel.close(promise: nil) }
    let timer = channel.eventLoop.scheduleTask(deadline: deadline) { self.closeAfterIdleTimeout(channel) }
    state.withLock { $0.idleTimer = timer }
  }

  private func noteActivity() { lastActivity.store(NIODeadline.now().uptimeNanoseconds, ordering: .relaxed) }

  /// Runs `body`, and cancels it when the client of the present request closes its connection.
  static func whileOpen<Result: Sendable>(_ body: @escaping @Sendable () async throws -> Result) async throws -> Result
  {
    let work = Task { try await body() }
    current?.onClose { work.cancel() }
    defer { current?.onClose(nil) }
    return try await withTaskCancellationHandler {
      try await work.value
    } onCancel: {
      work.cancel()
    }
  }

  /// Whether the client has closed its connection.
  var isClosed: Bool { state.withLock { $0.isClosed } }

  /// The length of the present request's body; nil until all of it has arrived, and if further requests have.
  var bodyLength: Int? {
    body.withLock { $0.hasEnded && openRequests.load(ordering: .relaxed) == 1 ? $0.length : nil }
  }

  /// Returns the request when its whole body has arrived. Until then, the connection counts as idle.
  ///
  /// - Throws: `CancellationError` if the connection ends first.
  func readingBody(of request: Request) async throws -> Request {
    awaitsBody.store(true, ordering: .relaxed)
    defer {
      awaitsBody.store(false, ordering: .relaxed)
      wasIdle.store(false, ordering: .relaxed)
    }
    guard let body = try? await request.body.collect(upTo: .max) else { throw CancellationError() }
    return Request(head: request.head, body: RequestBody(buffer: body))
  }

  func closeIfStillIdle(_ channel: any Channel) {
    let unsent = try? channel.syncOptions?.getOption(.bufferedWritableBytes)
    let isIdle = (openRequests.load(ordering: .relaxed) == 0 || awaitsBody.load(ordering: .relaxed)) && unsent == 0
    if wasIdle.exchange(isIdle, ordering: .relaxed), isIdle { channel.close(promise: nil) }
  }

  /// Sets the function that is called when the client closes its connection, or at once if it has done so.
  func onClose(_ cancel: (@Sendable () -> Void)?) {
    let isClosed = state.withLock { state in
      state.cancel = cancel
      return state.isClosed
    }
    if isClosed { cancel?() }
  }

  private func close() {
    state.withLock { state in
      state.isClosed = true
      return state.cancel
    }?()
  }

  // MARK: Events of the channel

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    noteActivity()
    switch unwrapInboundIn(data) {
    case .head(let head): return begin(head, in: context)
    case .body(let bytes): body.withLock { $0.length += bytes.readableBytes }
    case .end: body.withLock { $0.hasEnded = true }
    }
    context.fireChannelRead(data)
  }

  /// Passes the head of a request on. Adds `Connection: close` if the client wants its connection closed afterwards.
  /// Clients can ask for that in other ways too, but the server looks only for this header.
  private func begin(_ head: consuming HTTPRequestHead, in context: ChannelHandlerContext) {
    body.withLock { $0 = (0, false) }
    wasIdle.store(false, ordering: .relaxed)
    isNew.store(false, ordering: .relaxed)
    defer {
      if owesQuiesce.exchange(false, ordering: .relaxed) {
        context.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
      }
    }
    openRequests.add(1, ordering: .relaxed)
    owesContinue.store(Self.awaitsContinue(head), ordering: .relaxed)
    sendContinue(in: context)
    if !head.isKeepAlive || head.version == .http1_0 {
      isOld.store(head.version == .http1_0, ordering: .relaxed)
      head.headers.replaceOrAdd(name: "Connection", value: "close")
    }
    context.fireChannelRead(wrapInboundOut(.head(head)))
  }

  /// Whether the client holds its body back until it gets `100 Continue`, as curl does for a second. A body that is too
  /// long for any route is not asked for.
  private static func awaitsContinue(_ head: HTTPRequestHead) -> Bool {
    head.version == .http1_1 && head.headers.first(name: "Expect")?.lowercased() == "100-continue"
      && head.headers.first(name: "Content-Length").flatMap { Int($0) } ?? 0 <= 2 << 20
  }

  /// Asks for the latest request's body, once the answers to all earlier requests have ended.
  private func sendContinue(in context: ChannelHandlerContext) {
    guard openRequests.load(ordering: .relaxed) == 1, owesContinue.exchange(false, ordering: .relaxed) else { return }
    context.writeAndFlush(wrapOutboundOut(.head(HTTPResponseHead(version: .http1_1, status: .continue))), promise: nil)
  }

  /// Sends an answer of unknown length to a client of HTTP/1.0 without chunks. It ends with the connection.
  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    if case .end = unwrapOutboundIn(data) {
      context.write(data, promise: promise)
      openRequests.subtract(1, ordering: .relaxed)
      noteActivity()
      return sendContinue(in: context)
    }
    guard isOld.load(ordering: .relaxed), case .head(var head) = unwrapOutboundIn(data),
      !head.headers.contains(name: "Content-Length")
    else { return context.write(data, promise: promise) }
    head.version = .http1_0
    head.headers.remove(name: "Transfer-Encoding")
    context.write(wrapOutboundOut(.head(head)), promise: promise)
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if event as? ChannelEvent == .inputClosed { close() }
    // A client that has connected is about to send its request, and could not tell whether that was carried out.
    if event is ChannelShouldQuiesceEvent, isNew.load(ordering: .relaxed) {
      return owesQuiesce.store(true, ordering: .relaxed)
    }
    context.fireUserInboundEventTriggered(event)
  }

  func channelInactive(context: ChannelHandlerContext) {
    close()
    context.fireChannelInactive()
  }
}
#endif
