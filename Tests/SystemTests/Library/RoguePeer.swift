import NIOCore
import NIOPosix
import Shoal
import ShoalCore
import ShoalSecurity

/// A peer that has the key and claims to be a certain member. It sends any frame over a plain connection for messages.
final class RoguePeer: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private var stream: SecureStream
  private let hello: [UInt8]
  /// The frame that follows the answer to the hello.
  private let frame: [UInt8]

  private init(stream: consuming SecureStream, hello: [UInt8], frame: [UInt8]) {
    self.stream = stream
    self.hello = hello
    self.frame = frame
  }

  private static func hello(connection: UInt64) -> [UInt8] {
    let position = ChannelHello.Position(expected: 0, window: 1 << 20)
    var hello: [UInt8] = []
    ChannelHello(
      isAnswer: false, generation: 0, connection: connection, messages: position, bulk: position, replies: position,
      broadcasts: position
    ).write(to: &hello)
    return hello
  }

  /// Connects to a node, sends one frame, and waits until the node has closed.
  ///
  /// - Parameters:
  ///   - identity: the member that the peer claims to be.
  ///   - connection: how many connections the two have had.
  static func connect(
    to node: Mesh, as identity: NodeID, key: ClusterKey, connection: UInt64, sending frame: [UInt8]
  ) async throws {
    try await connect(to: node, as: identity, key: key, opening: hello(connection: connection), sending: frame)
  }

  /// Connects, with `hello` as the first frame.
  ///
  /// - Parameter trust: the peer's identity, if it has one.
  static func connect(
    to node: Mesh, as identity: NodeID, key: ClusterKey, trust: NodeTrustConfiguration? = nil, opening hello: [UInt8],
    sending frame: [UInt8]
  ) async throws {
    let target = node.myself
    let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          let stream = SecureStream(
            initiator: identity, expecting: target.id, keyring: Keyring(key), clusterID: "test",
            trust: trust.map { ($0, SystemRuntime().now) })
          try channel.pipeline.syncOperations.addHandler(
            RoguePeer(stream: stream, hello: hello, frame: frame))
        }
      }
      .connect(host: target.endpoint.host, port: Int(target.endpoint.port)).get()
    try await channel.closeFuture.get()
  }

  func channelActive(context: ChannelHandlerContext) {
    var output: [UInt8] = []
    stream.start(into: &output)
    send(output, context)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let buffer = unwrapInboundIn(data)
    let (hello, frame) = (hello, frame)
    var output: [UInt8] = []
    var events: [SecureStream.StreamEvent] = []
    stream.receive(buffer.readableBytesSpan, output: &output, events: &events)
    for event in events {
      switch event {
      case .opened: _ = stream.write(hello.rawSpan, into: &output)
      case .frame: _ = stream.write(frame.rawSpan, into: &output)
      case .failed: context.close(promise: nil)
      }
    }
    send(output, context)
  }

  private func send(_ bytes: [UInt8], _ context: ChannelHandlerContext) {
    if !bytes.isEmpty { context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: bytes)), promise: nil) }
  }
}
