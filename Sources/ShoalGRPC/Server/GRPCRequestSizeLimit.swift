#if Tools
import GRPCCore
import NIOCore
import NIOHPACK
import NIOHTTP2

/// Ends a call with RESOURCE_EXHAUSTED when a request announces more bytes than the limit. The transport would only
/// reset the stream, which clients report as a cancellation.
final class GRPCRequestSizeLimit: ChannelDuplexHandler {
  typealias InboundIn = HTTP2Frame.FramePayload
  typealias InboundOut = HTTP2Frame.FramePayload
  typealias OutboundIn = HTTP2Frame.FramePayload
  typealias OutboundOut = HTTP2Frame.FramePayload

  /// Longest request, in bytes.
  static let bytes = 4 << 20

  /// What has come of the five bytes before the next message: a flag, and the message's length.
  private var prefix: [UInt8] = []
  /// Bytes of the present message that have not come yet.
  private var rest = 0
  private var hasHeaders = false
  private var isAnswered = false
  /// Whether the call was refused. Frames in both directions are dropped from then on.
  private var isRefused = false

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard case .data(let frame) = unwrapInboundIn(data), case .byteBuffer(var buffer) = frame.data else {
      return context.fireChannelRead(data)
    }
    guard !isRefused else { return }
    while buffer.readableBytes > rest {
      buffer.moveReaderIndex(forwardBy: rest)
      rest = 0
      prefix += buffer.readBytes(length: min(5 - prefix.count, buffer.readableBytes)) ?? []
      guard prefix.count == 5 else { continue }
      rest = prefix.dropFirst().reduce(0) { $0 << 8 | Int($1) }
      prefix = []
      if rest > Self.bytes { return refuse(in: context) }
    }
    rest -= buffer.readableBytes
    context.fireChannelRead(data)
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    guard !isRefused else { return promise?.fail(ChannelError.outputClosed) ?? () }
    if case .headers(let frame) = unwrapOutboundIn(data) { (hasHeaders, isAnswered) = (true, frame.endStream) }
    context.write(data, promise: promise)
  }

  private func refuse(in context: ChannelHandlerContext) {
    isRefused = true
    guard !isAnswered else { return }
    var trailers: HPACKHeaders = hasHeaders ? [:] : [":status": "200", "content-type": "application/grpc"]
    trailers.add(name: "grpc-status", value: "\(RPCError.Code.resourceExhausted.rawValue)")
    trailers.add(name: "grpc-message", value: "The request has \(rest) bytes, but the limit is \(Self.bytes).")
    // The client ends the stream when it has the status. A reset from this side could overtake the status.
    context.writeAndFlush(wrapOutboundOut(.headers(.init(headers: trailers, endStream: true))), promise: nil)
  }
}
#endif
