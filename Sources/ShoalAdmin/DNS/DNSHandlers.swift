#if Tools
import NIOCore

/// Answers DNS queries over UDP.
final class DNSDatagramHandler: ChannelInboundHandler {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>
  typealias OutboundOut = AddressedEnvelope<ByteBuffer>

  private let server: DNSServerState

  init(_ server: DNSServerState) { self.server = server }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let query = unwrapInboundIn(data)
    if !context.channel.isWritable { context.flush() }
    // While the network takes no more responses, queries are dropped. Their clients repeat them.
    guard context.channel.isWritable, let response = DNSResponse.to(query.data, over: .udp, from: server.zone) else {
      return
    }
    context.write(wrapOutboundOut(AddressedEnvelope(remoteAddress: query.remoteAddress, data: response)), promise: nil)
  }

  func channelReadComplete(context: ChannelHandlerContext) { context.flush() }

  /// An error concerns one datagram, so the socket stays open.
  func errorCaught(context: ChannelHandlerContext, error: any Error) {}
}

/// Answers the DNS queries of a TCP connection in their order (RFC 7766). It reads no more while responses wait.
final class DNSStreamHandler: ChannelDuplexHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  /// A connection is closed after this time without a complete query.
  private static let idleLimit = TimeAmount.seconds(30)

  private let server: DNSServerState
  private var unread = ByteBuffer()
  private var isReadDue = false
  private var isInputClosed = false
  private var closing: Scheduled<Void>?

  init(_ server: DNSServerState) { self.server = server }

  func channelActive(context: ChannelHandlerContext) {
    server.admit(context.channel)
    postponeClosing(of: context.channel)
  }

  func channelInactive(context: ChannelHandlerContext) { closing?.cancel() }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    unread.writeImmutableBuffer(unwrapInboundIn(data))
    answerQueries(context)
  }

  func read(context: ChannelHandlerContext) {
    isReadDue = !context.channel.isWritable
    if !isReadDue { context.read() }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    guard context.channel.isWritable else { return }
    answerQueries(context)
    if isReadDue { read(context: context) }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event as? ChannelEvent == .inputClosed else { return }
    isInputClosed = true
    answerQueries(context)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

  private func answerQueries(_ context: ChannelHandlerContext) {
    while context.channel.isWritable, let query = unread.readLengthPrefixedSlice(as: UInt16.self) {
      guard let response = DNSResponse.to(query, over: .tcp, from: server.zone) else {
        return context.close(promise: nil)
      }
      var framed = ByteBuffer(integer: UInt16(response.readableBytes))
      framed.writeImmutableBuffer(response)
      context.write(wrapOutboundOut(framed), promise: nil)
      postponeClosing(of: context.channel)
    }
    unread.discardReadBytes()
    let isFinished = isInputClosed && context.channel.isWritable
    guard isFinished else { return context.flush() }
    context.writeAndFlush(wrapOutboundOut(ByteBuffer())).whenComplete { [channel = context.channel] _ in
      channel.close(promise: nil)
    }
  }

  private func postponeClosing(of channel: any Channel) {
    closing?.cancel()
    closing = channel.eventLoop.scheduleTask(in: Self.idleLimit) { channel.close(promise: nil) }
  }
}
#endif
