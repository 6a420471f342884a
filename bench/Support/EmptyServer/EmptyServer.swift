#if Tools
import Hummingbird
import NIOCore
import NIOHTTP1
import NIOPosix

/// Answers `GET /` and does nothing else, so that `shoal-bench api` can tell Shoal's cost from that of HTTP.
///
/// Usage: EmptyServer hummingbird|nio PORT
@main struct EmptyServer {
  static func main() async throws {
    let port = Int(CommandLine.arguments.last ?? "") ?? 0
    guard CommandLine.arguments.dropFirst().first != "nio" else { return try await serveBareHandler(on: port) }
    let router = Router()
    router.get("/") { _, _ in HTTPResponse.Status.noContent }
    try await Application(router: router, configuration: .init(address: .hostname("127.0.0.1", port: port))).run()
  }

  private static func serveBareHandler(on port: Int) async throws {
    let channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup(numberOfThreads: 1))
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.configureHTTPServerPipeline()
          try channel.pipeline.syncOperations.addHandler(BareHandler())
        }
      }
      .bind(host: "127.0.0.1", port: port).get()
    try await channel.closeFuture.get()
  }
}

/// Looks at a request's path and two of its headers, and sends 400 ready bytes.
private final class BareHandler: ChannelInboundHandler {
  typealias InboundIn = HTTPServerRequestPart
  typealias OutboundOut = HTTPServerResponsePart

  private let body = ByteBuffer(repeating: UInt8(ascii: "x"), count: 400)
  private let headers: HTTPHeaders = ["Content-Type": "application/json", "Content-Length": "400"]

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard case .head(let request) = unwrapInboundIn(data) else { return }
    let isKnown = request.uri == "/" && ["Host", "Authorization"].allSatisfy(request.headers.contains(name:))
    let head = HTTPResponseHead(version: .http1_1, status: isKnown ? .ok : .notFound, headers: headers)
    context.write(wrapOutboundOut(.head(head)), promise: nil)
    context.write(wrapOutboundOut(.body(.byteBuffer(body))), promise: nil)
    context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
  }
}
#else
@main enum NeedsTools {
  static func main() { print("EmptyServer needs the package trait Tools; build it with: make build") }
}
#endif
