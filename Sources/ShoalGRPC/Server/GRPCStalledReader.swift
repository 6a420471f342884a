#if Tools
import NIOCore
import ShoalAdmin

/// Closes a connection whose client has stopped reading, once other calls need the places that its responses hold.
final class GRPCStalledReader: ChannelInboundHandler {
  typealias InboundIn = NIOAny

  /// How long a connection may take no bytes while all places are taken. A queued call waits longer than that.
  private static let limit = TimeAmount.seconds(3)

  private let budgets: APIConcurrencyLimits
  /// Runs while the connection takes no bytes.
  private var watch: RepeatedTask?

  init(budgets: APIConcurrencyLimits) { self.budgets = budgets }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    watch.take()?.cancel()
    if !context.channel.isWritable {
      let bound = NIOLoopBound(context, eventLoop: context.eventLoop)
      watch = context.eventLoop.scheduleRepeatedTask(initialDelay: Self.limit, delay: .seconds(1)) { [budgets] _ in
        // From this place in the pipeline, the close does not wait for TLS's closing message.
        if budgets.isBusy { bound.value.close(promise: nil) }
      }
    }
    context.fireChannelWritabilityChanged()
  }

  func handlerRemoved(context: ChannelHandlerContext) { watch.take()?.cancel() }
}
#endif
