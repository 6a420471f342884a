package import Foundation
package import NIOCore
import NIOHTTP1
import NIOPosix

/// An HTTP response with its body.
package struct HTTPAnswer: Sendable {
  package var status: Int
  package var body: Data
  /// The headers by names in lower case; empty for a streamed response.
  package var headers: [String: String] = [:]
  /// Whether the body was longer than the caller's limit. `body` is its beginning then.
  package var isTruncated = false

  package init(status: Int = 0, body: Data = Data()) { (self.status, self.body) = (status, body) }
}

/// One HTTP request on a connection of its own. Sources of seeds, the CLI and telemetry all use it.
package struct HTTPCall: Sendable {
  package enum Failure: Error {
    case unreachable(any Error)
    /// The connection was made, but the response was not complete in time.
    case timeout
    case closed
    /// The server's bytes are not HTTP, or a handler of the caller has failed.
    case invalid(any Error)
  }

  private let server: HostPort
  private let head: HTTPRequestHead
  private let body: Data

  /// - Parameter headers: further headers; a `Host` header replaces the usual one.
  package init(_ method: String, _ target: String, host: String, port: UInt16, headers: [(String, String)], body: Data)
  {
    (server, self.body) = (HostPort(host: host, port: port), body)
    var fields: HTTPHeaders = ["Host": "\(server)", "Connection": "close"]
    if method != "GET" || !body.isEmpty { fields.add(name: "Content-Length", value: "\(body.count)") }
    for (name, value) in headers { fields.replaceOrAdd(name: name, value: value) }
    head = HTTPRequestHead(version: .http1_1, method: HTTPMethod(rawValue: method), uri: target, headers: fields)
  }

  /// Sends the request, and returns the response.
  ///
  /// - Parameters:
  ///   - timeout: one deadline for the connection and the response.
  ///   - secure: adds TLS to the new connection.
  package func perform(
    timeout: Duration, bodyLimit: Int, secure: @escaping @Sendable (any Channel) throws -> Void = { _ in }
  ) async throws(Failure) -> HTTPAnswer {
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let answer = loop.makePromise(of: HTTPAnswer.self)
    let deadline = loop.scheduleTask(in: TimeAmount(timeout)) { answer.fail(Failure.timeout) }
    defer { deadline.cancel() }
    let channel: any Channel
    do {
      channel = try await ClientBootstrap(group: loop).connectTimeout(TimeAmount(timeout))
        .channelInitializer { channel in
          channel.eventLoop.makeCompletedFuture {
            try secure(channel)
            try channel.pipeline.syncOperations.addHTTPClientHandlers()
            try channel.pipeline.syncOperations.addHandler(ResponseReader(answer, limit: bodyLimit))
          }
        }.connect(host: server.host, port: Int(server.port)).get()
    } catch {
      answer.fail(error)
      throw .unreachable(error)
    }
    write(to: channel)
    defer { channel.close(promise: nil) }
    do { return try await answer.futureResult.get() } catch { throw error as? Failure ?? .invalid(error) }
  }

  /// Writes the request to a connection that has HTTP's handlers.
  package func write(to channel: any Channel) {
    channel.write(HTTPClientRequestPart.head(head), promise: nil)
    if !body.isEmpty { channel.write(HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(bytes: body))), promise: nil) }
    channel.writeAndFlush(HTTPClientRequestPart.end(nil), promise: nil)
  }
}

private final class ResponseReader: ChannelInboundHandler {
  typealias InboundIn = HTTPClientResponsePart

  private let promise: EventLoopPromise<HTTPAnswer>
  private let limit: Int
  private var answer = HTTPAnswer()

  init(_ promise: EventLoopPromise<HTTPAnswer>, limit: Int) { (self.promise, self.limit) = (promise, limit) }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .head(let head):
      answer.status = Int(head.status.code)
      answer.headers = Dictionary(head.headers.map { ($0.name.lowercased(), $0.value) }) { "\($0), \($1)" }
    case .body(let part):
      answer.body.append(contentsOf: part.readableBytesView)
      guard answer.body.count > limit else { return }
      answer.isTruncated = true
      promise.succeed(answer)
      context.close(promise: nil)
    case .end: promise.succeed(answer)
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    promise.fail(error)
    context.close(promise: nil)
  }

  func channelInactive(context: ChannelHandlerContext) { promise.fail(HTTPCall.Failure.closed) }
}
