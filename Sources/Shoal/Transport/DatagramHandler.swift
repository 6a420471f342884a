import NIOCore
import NIOPosix
import ShoalCore

/// Passes datagrams from the socket to the receiver of a port. Confined to the port's event loop.
final class DatagramHandler: ChannelInboundHandler {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>

  /// Largest datagram, in bytes. The socket cuts a longer one, which then fails to authenticate.
  static let longestDatagram = 4_096
  /// Datagrams that a quiet socket reads in one turn of the event loop. The second read shows whether more are waiting.
  /// Each read reuses a buffer for one datagram, because a larger buffer would save little and stay allocated.
  static let fewestReads: UInt = 2
  /// The largest number of datagrams that a busy socket reads before the event loop runs other work.
  static let mostReads: UInt = 256

  private let port: NodeSocketSet
  private var received = 0
  private var reads = DatagramHandler.fewestReads

  private init(_ port: NodeSocketSet) { self.port = port }

  /// Opens a UDP socket. It is not read before `autoRead` is set.
  static func bind(to endpoint: Endpoint, for port: NodeSocketSet, on eventLoop: any EventLoop) -> EventLoopFuture<
    any Channel
  > {
    DatagramBootstrap(group: eventLoop)
      .channelOption(.autoRead, value: false)
      .channelOption(.maxMessagesPerRead, value: fewestReads)
      .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: longestDatagram))
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(DatagramHandler(port)) }
      }
      .bind(to: endpoint.socketAddress)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    received += 1
    let envelope = unwrapInboundIn(data)
    if let source = Endpoint(envelope.remoteAddress) { port.receiver?.received(envelope.data, from: source) }
  }

  func channelReadComplete(context: ChannelHandlerContext) {
    port.receiver?.readComplete()
    adaptReads(context.channel)
    received = 0
  }

  /// Adapts the number of reads per turn. A busy member has more to read, while a quiet one mostly finds nothing at its
  /// second read.
  private func adaptReads(_ channel: any Channel) {
    let wanted: UInt
    if received >= Int(reads) {
      wanted = min(Self.mostReads, reads * 4)
    } else if received < Self.fewestReads {
      wanted = Self.fewestReads
    } else {
      return
    }
    guard wanted != reads else { return }
    reads = wanted
    try? channel.syncOptions?.setOption(.maxMessagesPerRead, value: reads)
  }

  /// Ignores errors of single datagrams, such as an ICMP answer, because the socket still works.
  func errorCaught(context: ChannelHandlerContext, error: any Error) {}
}
