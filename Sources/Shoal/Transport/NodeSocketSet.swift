import Logging
package import NIOCore
import NIOPosix
package import ShoalCore

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// The two listening sockets of a member.
package enum SocketKind: Sendable {
  /// The TCP socket, which accepts connections.
  case server
  /// The UDP socket.
  case datagrams

  var name: String {
    switch self {
    case .server: "TCP"
    case .datagrams: "UDP"
    }
  }
}

/// The sockets of one member or client. A listening socket that ends is opened again on the same port.
package final class NodeSocketSet: TransportPort, @unchecked Sendable {
  /// The largest number of connections that wait to be accepted. The kernel drops further attempts.
  package static let backlog: CInt = 4_096
  /// The most connections that are accepted in one turn of the event loop. Turns are long during a mass join.
  private static let acceptsPerTurn: UInt = 128
  private static let firstReopenWait = Nanoseconds.milliseconds(20)
  private static let longestReopenWait = Nanoseconds.seconds(5)

  /// Set before the port is handed to its member.
  package private(set) var endpoint: Endpoint?
  package private(set) var channels: [SocketKind: any Channel] = [:]
  private(set) var receiver: (any TransportReceiver)?
  private let reporter: Reporter
  private var sender: DatagramSender?
  private var localProxy = SidecarProxyDetector()
  private var isClosed = false
  private var eventLoop: any EventLoop { reporter.eventLoop }

  init(_ reporter: Reporter) { self.reporter = reporter }

  /// Opens a listening socket, which is not read before `start`, and returns its address. Call it from any thread.
  func bind(_ kind: SocketKind, to address: Endpoint) async throws -> Endpoint {
    try await open(kind, at: address).flatMapThrowing { [self] channel in
      let bound = channel.localAddress.flatMap { Endpoint($0) }
      endpoint = bound
      use(channel, as: kind)
      guard let bound else { throw MeshError(.addressUnavailable, "cannot tell which port \(address) was given") }
      return bound
    }.get()
  }

  package func start(_ receiver: any TransportReceiver) {
    self.receiver = receiver
    for (kind, channel) in channels { read(channel, of: kind, attempt: 0) }
  }

  package func close() -> EventLoopFuture<Void> {
    (isClosed, receiver) = (true, nil)
    for channel in channels.values { channel.close(promise: nil) }
    return .andAllComplete(channels.values.map(\.closeFuture), on: eventLoop)
  }

  package func localAddress(towards endpoint: Endpoint) -> Endpoint? { SourceAddress.towards(endpoint) }

  // MARK: Datagrams

  package func send(_ datagram: RawSpan, to endpoint: Endpoint) -> Bool {
    // While the socket is being reopened, nothing is sent.
    guard let sender, sender.isOpen else { return false }
    guard let code = unsafe datagram.withUnsafeBytes({ unsafe sender.send($0, to: endpoint) }) else { return true }
    complain(code, sendingTo: endpoint)
    return false
  }

  /// Logs why the system refuses to send datagrams: full buffers, another address family, or a fault of the network or
  /// firewall.
  private func complain(_ code: CInt, sendingTo target: Endpoint) {
    switch code {
    case EAGAIN, ENOBUFS:
      reporter.complain(
        "dropping UDP packets, because the socket buffers are full; this machine is overloaded")
    case EAFNOSUPPORT:
      reporter.complain(
        "members of another address family cannot be reached; bind [::] instead of an IPv4 address, or give them addresses of this family",
        ["to": "\(target)", "bound": "\(endpoint?.description ?? "")"])
    case _ where endpoint?.isLoopback == true && !target.isLoopback:
      reporter.complain(
        "members on other machines cannot be reached from a loopback address; bind an address of their network (--bind)",
        ["to": "\(target)", "bound": "\(endpoint?.description ?? "")"])
    default:
      reporter.complain(
        "cannot send UDP packets; check this machine's network and firewall",
        ["to": "\(target)", "error": "\(unsafe String(cString: strerror(code)))"])
    }
  }

  // MARK: Streams

  package func connect(
    to endpoint: Endpoint, timeout: TimeAmount, receiver: any StreamReceiver
  ) -> any TransportStream {
    let stream = SocketStream(at: self, receiver: receiver)
    stream.dial(endpoint, timeout: timeout, on: eventLoop)
    return stream
  }

  /// Returns the receiver for a connection that another process has opened; nil to close the connection.
  func accept(_ stream: SocketStream) -> (any StreamReceiver)? {
    guard DescriptorReserve.isReached() else { return receiver?.accept(stream) }
    reporter.complain(
      "rejecting connections: too many open files; raise the limit (ulimit -n, or LimitNOFILE in a unit file)",
      ["limit": "\(FileLimit.current)"])
    acceptFailed()
    return nil
  }

  fileprivate func acceptFailed() { reporter.count { $0.acceptsFailed += 1 } }

  /// Whether a proxy on this machine has accepted a connection that this process has dialled.
  func isProxied(_ path: StreamEndpoints) -> Bool { localProxy.hasAccepted(path, at: reporter.runtime.monotonic) }

  // MARK: Opening sockets, and opening them again

  private func use(_ channel: any Channel, as kind: SocketKind) {
    channels[kind] = channel
    if kind == .datagrams, let endpoint { sender = DatagramSender(channel, family: endpoint.family) }
  }

  /// Reads a socket, and opens it again when it ends. A socket that has lasted longer than the longest wait is reopened
  /// at once, others after a growing wait.
  private func read(_ channel: any Channel, of kind: SocketKind, attempt: Int) {
    try? channel.syncOptions?.setOption(.autoRead, value: true)
    let openedAt = reporter.runtime.monotonic
    channel.closeFuture.whenComplete { [self] _ in
      guard !isClosed else { return }
      reporter.count { $0.socketsLost += 1 }
      reporter.complain("the node's \(kind.name) socket was closed; reopening it")
      let hasLasted = reporter.runtime.monotonic.since(openedAt) > Self.longestReopenWait
      reopen(kind, attempt: hasLasted ? 0 : attempt + 1)
    }
  }

  private func reopen(_ kind: SocketKind, attempt: Int) {
    let wait = attempt == 0 ? 0 : min(Self.longestReopenWait, Self.firstReopenWait << UInt64(min(attempt, 16)))
    eventLoop.scheduleTask(in: .nanoseconds(Int64(wait))) { [self] in
      guard !isClosed, let endpoint else { return }
      open(kind, at: endpoint).whenComplete { [self] result in
        switch result {
        case .success(let channel) where isClosed: channel.close(promise: nil)
        case .success(let channel):
          reporter.count { $0.socketsReopened += 1 }
          use(channel, as: kind)
          read(channel, of: kind, attempt: attempt)
          reporter.logger.notice("the node's \(kind.name) socket is open again")
        case .failure(let error):
          reporter.complain(
            "cannot reopen a socket; retrying",
            ["socket": "\(kind.name)", "address": "\(endpoint)", "error": "\(error)"])
          reopen(kind, attempt: attempt + 1)
        }
      }
    }
  }

  private func open(_ kind: SocketKind, at endpoint: Endpoint) -> EventLoopFuture<any Channel> {
    switch kind {
    case .server: openServer(at: endpoint)
    case .datagrams: DatagramHandler.bind(to: endpoint, for: self, on: eventLoop)
    }
  }

  private func openServer(at endpoint: Endpoint) -> EventLoopFuture<any Channel> {
    ServerBootstrap(group: eventLoop)
      .serverChannelOption(.backlog, value: Self.backlog)
      .serverChannelOption(.maxMessagesPerRead, value: Self.acceptsPerTurn)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelOption(.autoRead, value: false)
      .serverChannelInitializer { [self] channel in
        channel.eventLoop.makeCompletedFuture {
          channel.limitSegments(at: endpoint)
          try channel.pipeline.syncOperations.addHandlers([AcceptErrorHandler(self), AcceptBackoffHandler()])
        }
      }
      .childChannelInitializer { [self] channel in
        channel.eventLoop.makeCompletedFuture {
          // Darwin refuses options on a connection that its peer has already reset.
          channel.tune(.tcpOption(.tcp_nodelay), to: 1)
          try channel.pipeline.syncOperations.addHandler(SocketStream(at: self, receiver: nil))
        }
      }
      .bind(to: endpoint.socketAddress)
  }
}

/// Counts failures to accept a connection. The next handler in the pipeline then pauses accepting for a second.
private final class AcceptErrorHandler: ChannelInboundHandler {
  typealias InboundIn = any Channel

  private let port: NodeSocketSet

  init(_ port: NodeSocketSet) { self.port = port }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    port.acceptFailed()
    context.fireErrorCaught(error)
  }
}
