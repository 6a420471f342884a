#if Tools
import HummingbirdCore
import Logging
import NIOCore
import NIOSSL
import Shoal

/// A connection to the HTTP API: HTTP, over TLS where the server has a certificate.
struct AdminChannel: ServerChildChannel {
  struct Value: ServerChildChannelValue {
    let http: HTTP1Channel.Value
    let connection: ClientConnection

    var channel: any Channel { http.channel }
  }

  let http: HTTP1Channel
  let tls: WatchedFiles<AdminTLS.Served>?

  func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
    channel.eventLoop.makeCompletedFuture {
      if let tls { try channel.pipeline.syncOperations.addHandler(NIOSSLServerHandler(context: tls.current.context)) }
    }.flatMap { http.setup(channel: channel, logger: logger) }.flatMapThrowing { value in
      Value(http: value, connection: try ClientConnection(of: channel))
    }
  }

  /// Answers requests on the connection's own thread. Switching threads would cost more than most requests do.
  func handle(value: Value, logger: Logger) async {
    await withTaskExecutorPreference(LoopExecutor(value.channel.eventLoop, afterwards: nil)) {
      await ClientConnection.$current.withValue(value.connection) {
        await http.handle(value: value.http, logger: logger)
      }
    }
  }
}
#endif
