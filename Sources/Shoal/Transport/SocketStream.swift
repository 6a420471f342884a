package import NIOCore
import NIOPosix
package import ShoalCore

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// One TCP connection. Confined to the event loop of its port.
package final class SocketStream: TransportStream, ChannelInboundHandler, @unchecked Sendable {
  package typealias InboundIn = ByteBuffer

  package private(set) var localEndpoint: Endpoint?
  package private(set) var remoteEndpoint: Endpoint?
  /// Nil until the socket exists, and after the stream has ended.
  package private(set) var channel: (any Channel)?
  private let port: NodeSocketSet
  private let isDialled: Bool
  private var receiver: (any StreamReceiver)?
  private var isConnected = false
  private var isClosed = false

  /// - Parameter receiver: nil for an accepted connection, whose receiver the port names.
  init(at port: NodeSocketSet, receiver: (any StreamReceiver)?) {
    (self.port, self.receiver, isDialled) = (port, receiver, receiver != nil)
  }

  func dial(_ endpoint: Endpoint, timeout: TimeAmount, on eventLoop: any EventLoop) {
    // SwiftNIO sets TCP_NODELAY by itself.
    let bootstrap = ClientBootstrap(group: eventLoop).connectTimeout(timeout)
    // SwiftNIO may report the outcome within `connect`, but the receiver must get it later.
    eventLoop.assumeIsolated().execute { [self, bootstrap] in
      guard !isClosed else { return end(.closed) }
      bootstrap.channelInitializer { [self] channel in
        channel.limitSegments(at: endpoint)
        return channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(self) }
      }
      .connect(to: endpoint.socketAddress).whenFailure { [self] in end(isClosed ? .closed : Self.reason(for: $0)) }
    }
  }

  package var isWritable: Bool { channel?.isWritable ?? false }

  package var isProxied: Bool {
    guard let localEndpoint, let remoteEndpoint else { return false }
    return port.isProxied(StreamEndpoints(remote: remoteEndpoint, local: localEndpoint))
  }

  package func write(_ bytes: ByteBuffer) { channel?.write(bytes, promise: nil) }
  package func flush() { channel?.flush() }

  package func finish() {
    guard isConnected, let channel else { return close() }
    channel.writeAndFlush(ByteBuffer()).whenComplete { [self] _ in close() }
  }

  package func close() {
    isClosed = true
    channel?.close(promise: nil)
  }

  // MARK: Events of the socket

  package func handlerAdded(context: ChannelHandlerContext) { channel = context.channel }
  package func handlerRemoved(context: ChannelHandlerContext) { channel = nil }

  package func channelActive(context: ChannelHandlerContext) {
    isConnected = true
    localEndpoint = context.localAddress.flatMap { Endpoint($0) }
    remoteEndpoint = context.remoteAddress.flatMap { Endpoint($0) }
    #if canImport(Darwin)
    if let remoteEndpoint { context.channel.limitSegments(at: remoteEndpoint) }
    #endif
    guard !isDialled else { return receiver?.connected() ?? () }
    receiver = port.accept(self)
    if receiver == nil { close() }
  }

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) { receiver?.received(unwrapInboundIn(data)) }
  package func channelReadComplete(context: ChannelHandlerContext) { receiver?.readComplete() }
  package func channelWritabilityChanged(context: ChannelHandlerContext) { receiver?.writabilityChanged() }
  package func channelInactive(context: ChannelHandlerContext) { end(.closed) }

  package func errorCaught(context: ChannelHandlerContext, error: any Error) {
    // The future of a dial reports why it has failed.
    guard isConnected else { return }
    end(.reset)
    context.close(promise: nil)
  }

  private func end(_ reason: StreamEnd) { receiver.take()?.ended(reason) }

  private static func reason(for error: any Error) -> StreamEnd {
    switch error {
    case let error as NIOConnectionError:
      error.connectionErrors.contains { ($0.error as? IOError)?.errnoCode == ECONNREFUSED } ? .refused : .unreachable
    case is ChannelError: .silent
    case let error as IOError where error.errnoCode == ECONNREFUSED: .refused
    case let error as IOError where error.errnoCode == EMFILE || error.errnoCode == ENFILE: .overloaded
    default: .unreachable
    }
  }
}
