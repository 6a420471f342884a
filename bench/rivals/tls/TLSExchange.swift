#if Tools
import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS

/// Exchanges messages with SwiftNIO alone: TLS 1.3 on 127.0.0.1, with four bytes of length before each
/// message, and no acknowledgements. Each side has an event loop thread of its own. All calls block.
struct TLSExchange {
  private let group = MultiThreadedEventLoopGroup(numberOfThreads: 2)
  private let (server, client): (NIOSSLContext, NIOSSLContext)

  /// Takes the server's certificate and private key as PEM.
  init(certificate: String, key: String) throws {
    let certificate = try NIOSSLCertificate(bytes: Array(certificate.utf8), format: .pem)
    var configuration = TLSConfiguration.makeServerConfiguration(
      certificateChain: [.certificate(certificate)],
      privateKey: .privateKey(try NIOSSLPrivateKey(bytes: Array(key.utf8), format: .pem)))
    configuration.minimumTLSVersion = .tlsv13
    server = try NIOSSLContext(configuration: configuration)
    var asking = TLSConfiguration.makeClientConfiguration()
    asking.minimumTLSVersion = .tlsv13
    asking.trustRoots = .certificates([certificate])
    client = try NIOSSLContext(configuration: asking)
  }

  func end() { try? group.syncShutdownGracefully() }

  /// One side writes messages as fast as they are taken, until `flag` is set; the other one counts them.
  func flood(bytes: Int, tally: Counter, until flag: Counter, _ body: () -> Void) throws {
    try exchange(
      { Reader(tally: tally) }, { Flood([UInt8](repeating: 7, count: bytes), until: flag) }, body)
  }

  /// One side echoes, and the other one always has `inFlight` messages under way. Returns the seconds that each round
  /// trip took.
  func requests(inFlight: Int, bytes: Int, until end: UInt64, limit: Int = .max) throws -> [Double] {
    let times = group.next().makePromise(of: [Double].self)
    var result: [Double] = []
    try exchange(
      { Reader(tally: nil) }, { Asker(bytes: bytes, inFlight: inFlight, until: end, limit: limit, times) }
    ) { result = try times.futureResult.wait() }
    return result
  }

  private func exchange(
    _ server: @Sendable @escaping () -> any ChannelHandler, _ client: @Sendable @escaping () -> any ChannelHandler,
    _ body: () throws -> Void
  ) throws {
    func initializer(
      _ tls: @Sendable @escaping () throws -> any ChannelHandler,
      _ handler: @Sendable @escaping () -> any ChannelHandler
    ) -> @Sendable (any Channel) -> EventLoopFuture<Void> {
      { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(tls())
          try channel.pipeline.syncOperations.addHandler(ByteToMessageHandler(LengthDecoder()))
          try channel.pipeline.syncOperations.addHandler(handler())
        }
      }
    }
    let loops = Array(group.makeIterator())
    let listener = try ServerBootstrap(group: loops[1]).childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
      .childChannelInitializer(initializer({ [server = self.server] in NIOSSLServerHandler(context: server) }, server))
      .bind(host: "127.0.0.1", port: 0).wait()
    guard let address = listener.localAddress else { throw ChannelError.unknownLocalAddress }
    let connection = try ClientBootstrap(group: loops[0]).channelOption(.tcpOption(.tcp_nodelay), value: 1)
      .channelInitializer(
        initializer(
          { [client = self.client] in try NIOSSLClientHandler(context: client, serverHostname: "localhost") }, client)
      ).connect(to: address).wait()
    try body()
    for channel in [connection, listener] {
      channel.close(promise: nil)
      try channel.closeFuture.wait()
    }
  }
}

/// Hands each message on as a slice of the received bytes.
private struct LengthDecoder: ByteToMessageDecoder {
  typealias InboundOut = ByteBuffer

  mutating func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) throws -> DecodingState {
    while let message = buffer.readLengthPrefixedSlice(as: UInt32.self) {
      context.fireChannelRead(wrapInboundOut(message))
    }
    return .needMoreData
  }
}

/// The messages that answer one read. They leave together, so that TLS encrypts them as one record.
private struct Batch {
  private var buffer = ByteBuffer()

  mutating func add(_ message: ByteBuffer) {
    buffer.writeInteger(UInt32(message.readableBytes))
    buffer.writeImmutableBuffer(message)
  }

  mutating func send(in context: ChannelHandlerContext) {
    guard buffer.readableBytes > 0 else { return }
    context.writeAndFlush(NIOAny(buffer), promise: nil)
    buffer.clear()
  }
}

/// Counts the messages, or sends each one back if there is no counter.
private final class Reader: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  private let tally: Counter?
  private var answers = Batch()

  init(tally: Counter?) { self.tally = tally }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if let tally { tally.add() } else { answers.add(unwrapInboundIn(data)) }
  }

  func channelReadComplete(context: ChannelHandlerContext) { answers.send(in: context) }
}

/// Writes one message again and again, as fast as the connection takes it. Each flush has 256 KiB, like those of Shoal.
private final class Flood: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  private let message: [UInt8]
  private let flag: Counter
  private static let flushBytes = 1 << 18

  init(_ message: [UInt8], until flag: Counter) {
    self.message = message
    self.flag = flag
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case TLSUserEvent.handshakeCompleted? = event as? TLSUserEvent { pour(context) }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) { pour(context) }

  private func pour(_ context: ChannelHandlerContext) {
    guard flag.value == 0, context.channel.isActive, context.channel.isWritable else { return }
    var buffer = context.channel.allocator.buffer(capacity: Self.flushBytes + message.count)
    while buffer.readableBytes < Self.flushBytes {
      buffer.writeInteger(UInt32(message.count))
      buffer.writeBytes(message)
    }
    context.writeAndFlush(NIOAny(buffer), promise: nil)
    // Lets other work of the event loop run before more is written.
    context.eventLoop.assumeIsolated().execute { self.pour(context) }
  }
}

/// Keeps `inFlight` messages under way, and measures how long each one takes to come back.
private final class Asker: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  private let message: ByteBuffer
  private var requests = Batch()
  private let inFlight: Int
  private let end: UInt64
  /// Number of messages after which no further one is sent.
  private let limit: Int
  private let promise: EventLoopPromise<[Double]>
  /// When each message was sent. Answers come back in the same order.
  private var starts: [UInt64] = []
  private var times: [Double] = []

  init(bytes: Int, inFlight: Int, until end: UInt64, limit: Int, _ promise: EventLoopPromise<[Double]>) {
    message = ByteBuffer(repeating: 7, count: bytes)
    self.inFlight = inFlight
    self.end = end
    self.limit = limit
    self.promise = promise
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard case TLSUserEvent.handshakeCompleted? = event as? TLSUserEvent else { return }
    for _ in 0..<inFlight { ask() }
    requests.send(in: context)
  }

  private func ask() {
    starts.append(now)
    requests.add(message)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    times.append(Double(now - starts[times.count]) / 1e9)
    if now < end, starts.count < limit { ask() }
    if times.count == starts.count { promise.succeed(times) }
  }

  func channelReadComplete(context: ChannelHandlerContext) { requests.send(in: context) }
  func errorCaught(context: ChannelHandlerContext, error: any Error) { promise.fail(error) }
}
#endif
