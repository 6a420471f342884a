import CResolver
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import ShoalCore

/// A source of member addresses, for clusters without a fixed list of seeds.
///
/// The source is read at each attempt to join, and later to find lost members again. Its answer only adds addresses to
/// try: a member that it omits stays a member. A source that fails has the same effect as a host name that does not
/// resolve.
package enum SeedSource: Hashable {
  /// The path of a file that lists one address per line.
  case file(String)
  /// A shell command that prints addresses.
  case command(String)
  /// A web page that lists addresses: as lines, as a JSON list of texts, or as services of Consul's catalogue.
  case web(host: String, port: UInt16, path: String)
  /// A web page that lists addresses as with `web`, but is fetched over TLS; the value is the whole URL.
  case secureWeb(String)
  /// The name of a DNS service record, whose servers are the addresses.
  case service(String)

  /// The largest list of addresses that a source may return, in bytes. A longer list is cut off. If the source is a
  /// web address, a longer answer is an error.
  private static let answerLimit = 1 << 20
  /// Longest time, in seconds, that a command or server may take to list addresses. After it, the source counts as
  /// failed.
  private static let patience = 5

  /// The reason why a source of seeds listed no address.
  struct Failure: Error, CustomStringConvertible {
    let description: String
  }

  /// Parses a source of seeds, such as `file:PATH`; returns nil for a plain `HOST:PORT`.
  package init?(_ text: String) {
    func rest(_ prefix: String) -> String? {
      text.hasPrefix(prefix) && text.utf8.count > prefix.utf8.count ? String(text.dropFirst(prefix.count)) : nil
    }
    if let path = rest("file:") {
      self = .file(path)
    } else if let command = rest("exec:") {
      self = .command(command)
    } else if let name = rest("srv:") {
      self = .service(name)
    } else if text.hasPrefix("https://"), URL(string: text)?.host?.isEmpty == false {
      self = .secureWeb(text)
    } else if text.hasPrefix("http://"), let url = URL(string: text), let host = url.host {
      let path = url.path(percentEncoded: true)
      let query = url.query(percentEncoded: true).map { "?\($0)" } ?? ""
      self = .web(host: host, port: UInt16(clamping: url.port ?? 80), path: (path.isEmpty ? "/" : path) + query)
    } else {
      return nil
    }
  }

  /// Downloads a web page over TLS, and returns its text.
  package typealias SecureReader = @Sendable (_ url: String) async throws -> String

  /// Returns all addresses that the source lists now. Fails with the reason when there are none.
  ///
  /// - Parameter reader: downloads web pages over TLS; nil when the program cannot do that.
  func resolve(on eventLoop: any EventLoop, by reader: SecureReader?) -> EventLoopFuture<[Endpoint]> {
    guard case .secureWeb(let url) = self else {
      return HostResolver.threads.runIfActive(eventLoop: eventLoop) { try Self.endpoints(in: try answer()) }
    }
    guard let reader else {
      return eventLoop.makeFailedFuture(
        Failure(description: "this program speaks no TLS; take exec:curl -fsS \(url)"))
    }
    return eventLoop.makeFutureWithTask { try await reader(url) }.flatMap { answer in
      HostResolver.threads.runIfActive(eventLoop: eventLoop) { try Self.endpoints(in: answer) }
    }
  }

  /// Returns all addresses in the text that a source of seeds has returned. Blocks while host names are resolved.
  ///
  /// - Throws: the reason when there are none.
  private static func endpoints(in answer: String) throws -> [Endpoint] {
    let endpoints = addresses(in: answer).flatMap { address in
      guard let place = try? HostPort(address, setting: "seed") else { return [Endpoint]() }
      return place.endpoint.map { [$0] } ?? HostResolver.addresses(of: place.host, port: place.port)
    }
    guard !endpoints.isEmpty else { throw Failure(description: "its answer holds no HOST:PORT") }
    return endpoints
  }

  private func answer() throws -> String {
    switch self {
    case .file(let path):
      do { return try TextFile.read(path) } catch {
        throw Failure(description: "the file cannot be read: \(FileFailure.reason(for: error))")
      }
    case .command(let command): return try Self.output(of: command)
    case .web(let host, let port, let path): return try Self.page(host, port, path)
    case .secureWeb: throw Failure(description: "it is read over TLS alone")
    case .service(let name):
      return unsafe String(
        unsafeUninitializedCapacity: Self.answerLimit,
        initializingUTF8With: { buffer in
          unsafe buffer.withMemoryRebound(to: CChar.self) {
            max(0, Int(unsafe shoal_resolve_service(name, $0.baseAddress, Int32($0.count))))
          }
        })
    }
  }

  /// Returns the addresses in the text that a source of seeds has returned. The text is a JSON list of texts, a JSON
  /// list of Consul's services, or lines. Lines may have commas and comments.
  package static func addresses(in answer: String) -> [String] {
    guard let json = try? JSONSerialization.jsonObject(with: Data(answer.utf8)) as? [Any] else {
      return answer.split(whereSeparator: \.isNewline).flatMap { line in
        line.prefix { $0 != "#" }.split(separator: ",").map { $0.trimmingCharacters(in: .whitespaces) }
      }.filter { !$0.isEmpty }
    }
    return json.compactMap { entry in
      if let text = entry as? String { return text }
      guard let entry = entry as? [String: Any] else { return nil }
      let (service, node) = (entry["Service"] as? [String: Any], entry["Node"] as? [String: Any])
      let hosts = [service?["Address"], entry["ServiceAddress"], node?["Address"], entry["Address"]].compactMap {
        $0 as? String
      }
      guard let host = hosts.first(where: { !$0.isEmpty }),
        let port = (service?["Port"] ?? entry["ServicePort"]) as? Int
      else {
        return nil
      }
      return host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
    }
  }

  private static func output(of command: String) throws -> String {
    let quoted = command.replacing("'", with: "'\\''")
    // A command may ignore SIGTERM, because it inherits ignored signals from this process. `timeout -k 1` kills it a
    // second after that signal.
    let limited =
      "set -- '\(quoted)'; exec $(command -v timeout >/dev/null && echo timeout -k 1 \(patience)) sh -c \"$1\""
    var output: Int32 = -1
    let process = unsafe shoal_start_shell(limited, &output)
    guard process >= 0 else { throw Failure(description: "no command can be started") }
    // A command is a real process, so its time is always the system's.
    let system = SystemRuntime()
    let end = system.monotonic + .seconds(UInt64(patience) + 1)
    var (bytes, chunk) = ([UInt8](), [UInt8](repeating: 0, count: 4_096))
    while bytes.count < answerLimit {
      // The wait is limited, because a process that the command has left behind may keep the pipe open.
      let left = end.since(system.monotonic) / 1_000_000
      var waiting = pollfd(fd: output, events: Int16(POLLIN), revents: 0)
      guard unsafe poll(&waiting, 1, Int32(left)) > 0 else { break }
      let count = unsafe read(output, &chunk, chunk.count)
      guard count > 0 else { break }
      bytes += chunk[..<count]
    }
    close(output)
    var ending: Int32 = 0
    while unsafe waitpid(process, &ending, 0) < 0, errno == EINTR {}
    let status = ending >> 8 & 0xFF
    guard status == 0 || !bytes.isEmpty else {
      let isLate = status == 124 || status == 137
      throw Failure(
        description: isLate ? "the command took over \(patience) s" : "the command has ended with status \(status)")
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Downloads a web page without TLS, and returns its body. Fails when the status of the answer is not 200.
  private static func page(_ host: String, _ port: UInt16, _ path: String) throws -> String {
    let eventLoop = MultiThreadedEventLoopGroup.singleton.next()
    let answer = eventLoop.makePromise(of: ByteBuffer.self)
    let timeout = eventLoop.scheduleTask(in: .seconds(Int64(patience))) {
      answer.fail(Failure(description: "the server took over \(patience) s"))
    }
    defer { timeout.cancel() }
    let connecting = ClientBootstrap(group: eventLoop).connectTimeout(.seconds(Int64(patience)))
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHTTPClientHandlers()
          try channel.pipeline.syncOperations.addHandler(
            PageReader("\(HostPort(host: host, port: port))", path: path, answer, limit: answerLimit))
        }
      }.connect(host: host, port: Int(port))
    connecting.whenFailure { answer.fail(Failure(description: "the server cannot be reached: \($0)")) }
    defer { connecting.whenSuccess { $0.close(promise: nil) } }
    return String(buffer: try answer.futureResult.wait())
  }
}

/// Requests one web page from a server, and collects its body.
private final class PageReader: ChannelInboundHandler {
  typealias InboundIn = HTTPClientResponsePart
  typealias OutboundOut = HTTPClientRequestPart
  private let host: String
  private let path: String
  private let answer: EventLoopPromise<ByteBuffer>
  private let limit: Int
  private var collected = ByteBuffer()

  init(_ host: String, path: String, _ answer: EventLoopPromise<ByteBuffer>, limit: Int) {
    self.host = host
    self.path = path
    self.answer = answer
    self.limit = limit
  }

  func channelActive(context: ChannelHandlerContext) {
    let headers: HTTPHeaders = ["Host": host, "Accept": "application/json, text/plain", "Connection": "close"]
    let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: path, headers: headers)
    context.write(wrapOutboundOut(.head(head)), promise: nil)
    context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .head(let head):
      if head.status != .ok { answer.fail(SeedSource.Failure(description: "the server answered \(head.status)")) }
    case .body(var part):
      collected.writeBuffer(&part)
      if collected.readableBytes > limit {
        answer.fail(SeedSource.Failure(description: "the page has over \(limit) bytes"))
        context.close(promise: nil)
      }
    case .end: answer.succeed(collected)
    }
  }

  func channelInactive(context: ChannelHandlerContext) {
    answer.fail(SeedSource.Failure(description: "the server closed the connection before the page was whole"))
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { answer.fail(error) }
}
