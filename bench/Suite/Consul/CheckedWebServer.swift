#if Tools
import NIOCore
import NIOPosix
import Synchronization

/// The web server that workers check. It answers every path with 200, except a failing one.
final class CheckedWebServer: Sendable {
  private final class FailingPath: Sendable { let value = Mutex<String?>(nil) }

  private final class Handler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let failing: FailingPath
    private var request: [UInt8] = []

    init(failing: FailingPath) { self.failing = failing }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      request += unwrapInboundIn(data).readableBytesView
      guard request.httpBodyStart != nil else { return }
      let isFailing = failing.value.withLock { $0 }.map { request.starts(with: "GET \($0) ".utf8) } ?? false
      let status = isFailing ? "500 Internal Server Error" : "200 OK"
      let answer = ByteBuffer(string: "HTTP/1.1 \(status)\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
      let channel = context.channel
      channel.writeAndFlush(answer).whenComplete { _ in channel.close(promise: nil) }
    }
  }

  private let channel: any Channel
  private let failing = FailingPath()

  init() async throws {
    channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .childChannelInitializer { [failing] channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(Handler(failing: failing))
        }
      }
      .bind(host: "127.0.0.1", port: 0).get()
  }

  func url(ofWorker number: Int) -> String { "http://127.0.0.1:\(channel.localAddress?.port ?? 0)/\(number)" }

  /// Lets the checks of one worker fail, or of none.
  func fail(worker number: Int?) { failing.value.withLock { $0 = number.map { "/\($0)" } } }

  func stop() { channel.close(promise: nil) }
}
#endif
