#if Tools
import NIOCore
import ShoalAdmin
import Synchronization

/// Counts the open calls of a gRPC connection, so that an idle connection can make room for a new one.
final class GRPCCallCounter: ChannelInboundHandler, IdleConnection {
  typealias InboundIn = NIOAny

  private let openCalls = Atomic(0)
  /// Whether no call was open at the latest `closeIfStillIdle`, and none has begun since.
  private let wasIdle = Atomic(false)

  /// Counts a call at its connection, until its stream closes. Call it on the stream's event loop.
  static func count(_ stream: any Channel) throws {
    guard let counter = try stream.parent?.pipeline.syncOperations.handler(type: Self.self) else { return }
    counter.openCalls.add(1, ordering: .relaxed)
    counter.wasIdle.store(false, ordering: .relaxed)
    stream.closeFuture.whenComplete { _ in counter.openCalls.subtract(1, ordering: .relaxed) }
  }

  func closeIfStillIdle(_ channel: any Channel) {
    let unsent = try? channel.syncOptions?.getOption(.bufferedWritableBytes)
    let isIdle = openCalls.load(ordering: .relaxed) == 0 && unsent == 0
    if wasIdle.exchange(isIdle, ordering: .relaxed), isIdle { channel.close(promise: nil) }
  }
}
#endif
