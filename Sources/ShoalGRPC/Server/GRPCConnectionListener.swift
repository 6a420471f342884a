#if Tools
import GRPCNIOTransportHTTP2TransportServices
import NIOCore
import NIOPosix
import NIOSSL
import ShoalAdmin

/// Accepts connections for gRPC, over TLS where the HTTP API has a certificate.
struct GRPCConnectionListener: HTTP2ServerTransport.ListenerFactory {
  /// Maximum number of calls on one connection at a time. It is above all budgets together, so that calls that wait
  /// never keep a renewal on their connection from being sent.
  private static let streamLimit = 4_096

  let address: AdminAddress
  /// Returns a context with the present certificate; nil without TLS.
  let makeContext: (@Sendable () -> NIOSSLContext)?
  /// Counts open connections. Those beyond its limit are closed at once, until idle ones have made room.
  let connections: ConcurrencyLimiter
  let budgets: APIConcurrencyLimits

  var eventLoopGroup: any EventLoopGroup { MultiThreadedEventLoopGroup.singleton }

  /// The limits of connections. The server notices a lost client within a minute, and lets clients check the
  /// connection every five seconds.
  static var configuration: HTTP2ServerTransport.Custom<GRPCConnectionListener>.Config {
    var configuration = HTTP2ServerTransport.Custom<GRPCConnectionListener>.Config.defaults
    configuration.http2.maxConcurrentStreams = streamLimit
    configuration.rpc.maxRequestPayloadSize = GRPCRequestSizeLimit.bytes
    configuration.channelDebuggingCallbacks.onAcceptHTTP2Stream = { stream in
      stream.eventLoop.makeCompletedFuture {
        try GRPCCallCounter.count(stream)
        try stream.pipeline.syncOperations.addHandler(GRPCRequestSizeLimit(), position: .first)
        try stream.pipeline.syncOperations.addHandler(GRPCRequestArrival(), position: .first)
      }
    }
    configuration.connection.maxIdleTime = .seconds(300)
    configuration.connection.keepalive.time = .seconds(30)
    configuration.connection.keepalive.clientBehavior = .init(
      minPingIntervalWithoutCalls: .seconds(5), allowWithoutCalls: true)
    return configuration
  }

  func makeListeningChannel(
    listenerConfigurator: HTTP2ServerTransport.ListenerConfigurator,
    connectionConfigurator: HTTP2ServerTransport.ConnectionConfigurator
  ) async throws -> NIOAsyncChannel<HTTP2ServerTransport.ConnectionConfigurator.ConnectionChannel, Never> {
    let open = OpenConnections(limit: connections.limit)
    return try await ServerBootstrap(group: eventLoopGroup)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelOption(.backlog, value: Int32(connections.limit))
      .serverChannelInitializer { listenerConfigurator.configure(channel: $0) }
      .bind(host: address.host, port: Int(address.port)) { [connections, budgets, makeContext] channel in
        let configured = channel.eventLoop.makeCompletedFuture { () -> Void in
          guard let place = connections.enter() else { throw ChannelError.ioOnClosedChannel }
          channel.closeFuture.whenComplete { _ in withExtendedLifetime(place) {} }
          let counter = GRPCCallCounter()
          try channel.pipeline.syncOperations.addHandler(counter)
          try channel.pipeline.syncOperations.addHandler(GRPCStalledReader(budgets: budgets))
          open.add(counter, of: channel)
          if let makeContext {
            try channel.pipeline.syncOperations.addHandler(NIOSSLServerHandler(context: makeContext()))
          }
        }.flatMap {
          connectionConfigurator.configure(
            channel: channel, tls: makeContext == nil ? .none : .configured(requireALPN: false))
        }
        // Closes a connection that could not be set up. It would stay open otherwise.
        configured.whenFailure { _ in channel.close(promise: nil) }
        return configured
      }
  }
}
#endif
