#if Tools
import HummingbirdCore
import Logging
import NIOCore
import NIOSSL
import Shoal
import Synchronization

/// A connection to the HTTP API: HTTP, over TLS where the server has a certificate.
struct AdminChannel: ServerChildChannel {
  final class Value: ServerChildChannelValue {
    let http: HTTP1Channel.Value
    let connection: ClientConnection
    let isHandled = Atomic(false)

    var channel: any Channel { http.channel }

    init(_ http: HTTP1Channel.Value, of listener: HTTPListener.Shared) throws {
      self.http = http
      do {
        let connection = try ClientConnection(of: http.channel)
        try http.channel.pipeline.syncOperations.addHandler(
          DirectRequestHandler(of: listener), position: .after(connection))
        self.connection = connection
      } catch {
        Self.close(http)
        throw error
      }
    }

    /// A stopping server drops the connections that it has just accepted.
    deinit { if !isHandled.load(ordering: .relaxed) { Self.close(http) } }

    /// Closes an unused connection. SwiftNIO traps if one is released otherwise.
    private static func close(_ http: HTTP1Channel.Value) { Task { try? await http.executeThenClose { _, _ in } } }
  }

  let http: HTTP1Channel
  let tls: WatchedFiles<AdminTLS.Served>?
  let connections: OpenConnections
  let listener: HTTPListener.Shared

  func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
    channel.eventLoop.makeCompletedFuture {
      if let tls { try channel.pipeline.syncOperations.addHandler(NIOSSLServerHandler(context: tls.current.context)) }
    }.flatMap { http.setup(channel: channel, logger: logger) }.flatMapThrowing { http in
      let value = try Value(http, of: listener)
      connections.add(value.connection, of: channel)
      return value
    }
  }

  /// Answers requests on the connection's own thread. Switching threads would cost more than most requests do.
  func handle(value: Value, logger: Logger) async {
    value.isHandled.store(true, ordering: .relaxed)
    await withTaskExecutorPreference(LoopExecutor(value.channel.eventLoop, afterwards: nil)) {
      await ClientConnection.$current.withValue(value.connection) {
        await http.handle(value: value.http, logger: logger)
      }
    }
  }
}
#endif
