#if Tools
import NIOCore
import NIOHPACK
import NIOHTTP2

/// Holds a call back until its request has arrived, so that a stalled client takes no place of the `CallGate`.
///
/// A long request is not buffered. Its call goes on at once with the header `mark`, and shares the places of uploads.
final class GRPCRequestArrival: ChannelInboundHandler {
  typealias InboundIn = HTTP2Frame.FramePayload
  typealias InboundOut = HTTP2Frame.FramePayload

  /// The header of a call whose request is still arriving.
  static let mark = "shoal-arriving"
  /// Most bytes of a request that are held back: what HTTP/2 lets a client send anyway before its call is read.
  private static let byteLimit = 65_535
  /// Longest time for which a call is held back. Then its stream is reset.
  private static let timeLimit = TimeAmount.seconds(30)
  /// The calls whose client may wait for the server before it sends a request.
  private static let conversations = ["/Answer", "/ServerReflectionInfo"]

  /// The call's headers and the beginning of its request; nil before the first frame, and once the call has gone on.
  private var held: (head: HTTP2Frame.FramePayload.Headers, request: ByteBuffer)?
  private var hasBegun = false
  private var reset: Scheduled<Void>?

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let frame = unwrapInboundIn(data)
    let isFirst = !hasBegun
    hasBegun = true
    if isFirst, case .headers(let head) = frame, Self.isFollowedByRequest(head) {
      held = (head, ByteBuffer())
      reset = context.eventLoop.scheduleTask(in: Self.timeLimit) { [stream = context.channel] in
        stream.close(promise: nil)
      }
    } else if held != nil, case .data(let part) = frame, case .byteBuffer(let bytes) = part.data {
      held?.request.writeImmutableBuffer(bytes)
      let length = held?.request.getInteger(at: 1, as: UInt32.self).map { 5 + Int($0) }
      let isComplete = part.endStream || (length ?? .max) <= (held?.request.readableBytes ?? 0)
      guard isComplete || (length ?? 0) > Self.byteLimit else { return }
      release(in: context, isArriving: !isComplete, endsStream: part.endStream)
    } else {
      // A change of the window or the priority says nothing about the request.
      switch frame {
      case .windowUpdate, .priority: break
      default: release(in: context, isArriving: true, endsStream: false)
      }
      context.fireChannelRead(data)
    }
  }

  func handlerRemoved(context: ChannelHandlerContext) { reset.take()?.cancel() }

  private static func isFollowedByRequest(_ head: HTTP2Frame.FramePayload.Headers) -> Bool {
    let path = head.headers.first(name: ":path") ?? ""
    return !head.endStream && !conversations.contains(where: path.hasSuffix)
  }

  private func release(in context: ChannelHandlerContext, isArriving: Bool, endsStream: Bool) {
    guard let call = held.take() else { return }
    reset.take()?.cancel()
    let request = call.request
    var head = call.head
    if isArriving { head.headers.replaceOrAdd(name: Self.mark, value: "true") }
    context.fireChannelRead(wrapInboundOut(.headers(head)))
    guard endsStream || request.readableBytes > 0 else { return }
    context.fireChannelRead(wrapInboundOut(.data(.init(data: .byteBuffer(request), endStream: endsStream))))
  }
}
#endif
