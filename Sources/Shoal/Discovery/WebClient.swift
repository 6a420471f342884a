package import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix

/// Makes the HTTP requests of sources of seeds.
package struct WebClient: Sendable {
  package struct Request: Sendable {
    package let method: String
    package let url: URL
    package let headers: [(String, String)]
    package let body: Data

    /// The path with the query, as it stands in the request line.
    package var target: String {
      let path = url.path(percentEncoded: true)
      return (path.isEmpty ? "/" : path) + (url.query(percentEncoded: true).map { "?\($0)" } ?? "")
    }
  }

  /// Makes a request over TLS, and returns the text of an answer with status 200.
  package typealias SecureSender = @Sendable (Request) async throws -> String

  private let headers: [String: String]
  private let secureSender: SecureSender?

  /// - Parameters:
  ///   - headers: sent with each request.
  ///   - secureSender: nil when the program speaks no TLS.
  package init(headers: [String: String] = [:], secureSender: SecureSender? = nil) {
    (self.headers, self.secureSender) = (headers, secureSender)
  }

  /// Parses a URL of HTTP or HTTPS; nil for other texts.
  static func url(_ text: String) -> URL? {
    guard text.hasPrefix("http://") || text.hasPrefix("https://"), let url = URL(string: text) else { return nil }
    return url.host?.isEmpty == false ? url : nil
  }

  /// Whether a header is valid in a request (RFC 9110 §5.1).
  package static func isHeader(_ name: String, _ value: String) -> Bool {
    !name.isEmpty && name.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F && !"\"(),/:;<=>?@[\\]{}".utf8.contains($0) }
      && value.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F }
  }

  /// Most bytes of a server's error page that are shown.
  static let errorTextLimit = 200

  /// Describes an answer whose status is not 200, with the server's own words unless they are a web page.
  package static func failure(status: String, body: some Collection<UInt8>) -> String {
    let text = String(decoding: Array(body.prefix(WebClient.errorTextLimit)), as: UTF8.self).trimmingCharacters(
      in: .whitespacesAndNewlines)
    return "the server answered \(status)" + (text.isEmpty || text.hasPrefix("<") ? "" : ": \(text.debugDescription)")
  }

  /// Returns the text of the answer. Fails when its status is not 200.
  @discardableResult
  func send(_ method: String, _ url: URL, body: Data = Data()) async throws -> String {
    let all = [("Accept", "application/json, text/plain")] + headers.sorted { $0.key < $1.key }.map { ($0, $1) }
    let request = Request(method: method, url: url, headers: all, body: body)
    guard url.scheme == "https" else { return try await Self.sendPlain(request) }
    guard let secureSender else {
      throw SeedFailure("this program speaks no TLS; take exec:curl -fsS URL, or a SeedProvider of your own")
    }
    return try await secureSender(request)
  }

  private static func sendPlain(_ request: Request) async throws -> String {
    let server = HostPort(host: request.url.host ?? "", port: UInt16(clamping: request.url.port ?? 80))
    let (eventLoop, patience) = (MultiThreadedEventLoopGroup.singleton.next(), Int64(SeedSource.patience))
    let answer = eventLoop.makePromise(of: ByteBuffer.self)
    let timeout = eventLoop.scheduleTask(in: .seconds(patience)) {
      answer.fail(SeedFailure("the server took over \(patience) s"))
    }
    defer { timeout.cancel() }
    let connecting = ClientBootstrap(group: eventLoop).connectTimeout(.seconds(patience))
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHTTPClientHandlers()
          try channel.pipeline.syncOperations.addHandler(PageReader(request, at: server, answer))
        }
      }.connect(host: server.host, port: Int(server.port))
    connecting.whenFailure { answer.fail(SeedFailure("the server cannot be reached: \($0)")) }
    defer { connecting.whenSuccess { $0.close(promise: nil) } }
    return String(buffer: try await answer.futureResult.get())
  }
}

/// Sends one request to a server, and collects the body of its answer.
private final class PageReader: ChannelInboundHandler {
  typealias InboundIn = HTTPClientResponsePart
  typealias OutboundOut = HTTPClientRequestPart
  private let request: WebClient.Request
  private let server: HostPort
  private let answer: EventLoopPromise<ByteBuffer>
  private var collected = ByteBuffer()
  private var status = HTTPResponseStatus.ok

  init(_ request: WebClient.Request, at server: HostPort, _ answer: EventLoopPromise<ByteBuffer>) {
    (self.request, self.server, self.answer) = (request, server, answer)
  }

  func channelActive(context: ChannelHandlerContext) {
    var headers: HTTPHeaders = ["Host": "\(server)", "Connection": "close"]
    if request.method != "GET" { headers.add(name: "Content-Length", value: "\(request.body.count)") }
    for (name, value) in request.headers { headers.replaceOrAdd(name: name, value: value) }
    let head = HTTPRequestHead(
      version: .http1_1, method: HTTPMethod(rawValue: request.method), uri: request.target, headers: headers)
    context.write(wrapOutboundOut(.head(head)), promise: nil)
    if !request.body.isEmpty {
      context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(bytes: request.body)))), promise: nil)
    }
    context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .head(let head): status = head.status
    case .body(var part):
      collected.writeBuffer(&part)
      guard collected.readableBytes > (status == .ok ? SeedSource.pageLimit : WebClient.errorTextLimit) else { return }
      // The last line is incomplete, and may look like another address.
      if status == .ok, let end = collected.readableBytesView.lastIndex(of: UInt8(ascii: "\n")) {
        collected.moveWriterIndex(to: end)
      }
      finish()
      context.close(promise: nil)
    case .end: finish()
    }
  }

  private func finish() {
    guard status != .ok else { return answer.succeed(collected) }
    answer.fail(SeedFailure(WebClient.failure(status: "\(status)", body: collected.readableBytesView)))
  }

  func channelInactive(context: ChannelHandlerContext) {
    answer.fail(SeedFailure("the server closed the connection before the page was whole"))
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { answer.fail(error) }
}
