#if Tools
import HummingbirdCore
import Logging
import NIOCore
import NIOSSL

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

  func handle(value: Value, logger: Logger) async {
    await ClientConnection.$current.withValue(value.connection) { await http.handle(value: value.http, logger: logger) }
  }
}
#endif
