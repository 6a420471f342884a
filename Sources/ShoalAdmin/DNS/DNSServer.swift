#if Tools
import Foundation
import NIOCore
import NIOPosix
package import Shoal

/// Answers DNS queries about a member's pools, over UDP and TCP. It has a thread of its own, so that queries never delay
/// the member's probes.
package final class DNSServer: Sendable {
  /// Where the server listens.
  package let address: AdminAddress
  private let group: MultiThreadedEventLoopGroup
  private let state: NIOLoopBound<DNSServerState>

  private init(address: AdminAddress, group: MultiThreadedEventLoopGroup, state: NIOLoopBound<DNSServerState>) {
    (self.address, self.group, self.state) = (address, group, state)
  }

  /// Opens the port; `shutdown` must follow. Until `serve`, queries get SERVFAIL.
  ///
  /// - Throws: `.addressUnavailable` when the address cannot be bound. Nothing is left running then.
  package static func start(at wanted: AdminAddress) async throws(AdminError) -> DNSServer {
    let wanted = AdminAddress(host: ListeningHost.found(for: wanted.host), port: wanted.port)
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    do {
      let loop = group.next()
      let state = try await loop.submit { NIOLoopBound(DNSServerState(), eventLoop: loop) }.get()
      return DNSServer(address: wanted.with(port: try await bind(wanted, for: state)), group: group, state: state)
    } catch {
      try? await group.shutdownGracefully()
      throw AdminServer.bindFailure(error, of: "DNS", at: wanted, option: "--dns")
    }
  }

  /// Answers from a member's view from now on.
  package func serve(_ mesh: Mesh) { state.eventLoop.execute { [state] in state.value.mesh = mesh } }

  /// Closes all sockets.
  package func shutdown() async { try? await group.shutdownGracefully() }

  /// Binds TCP, and then UDP to the same port. Returns that port.
  private static func bind(_ address: AdminAddress, for state: NIOLoopBound<DNSServerState>) async throws -> UInt16 {
    let streams = ServerBootstrap(group: state.eventLoop)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
      .childChannelOption(.allowRemoteHalfClosure, value: true)
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(DNSStreamHandler(state.value))
        }
      }
    let datagrams = DatagramBootstrap(group: state.eventLoop)
      .channelOption(.datagramVectorReadMessageCount, value: 32)
      .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 32 * 2_048))
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(DNSDatagramHandler(state.value))
        }
      }
    // A free port of TCP may be in use for UDP.
    var retries = address.port == 0 ? 32 : 0
    while true {
      let listener = try await streams.bind(host: address.host, port: Int(address.port)).get()
      guard let bound = listener.localAddress, let port = bound.port else { throw ChannelError.unknownLocalAddress }
      do {
        _ = try await datagrams.bind(to: bound).get()
        return UInt16(port)
      } catch {
        try? await listener.close()
        guard retries > 0 else { throw error }
        retries -= 1
      }
    }
  }
}

/// What the sockets of a `DNSServer` share. Confined to its event loop.
final class DNSServerState {
  /// The zone follows a change of the member list within this time. Changes that come together cost one new zone.
  private static let comparisonPause = TimeAmount.milliseconds(50)
  /// A zone is replaced at this age, because a pool also changes by time alone.
  private static let zoneAgeLimit = TimeAmount.seconds(1)
  /// Most TCP connections. One more closes the oldest, so that stalled clients keep no other client out.
  private static let connectionLimit = 128

  var mesh: Mesh?
  private var kept: (zone: DNSZone, revision: UInt64, expiry: NIODeadline)?
  private var nextComparison = NIODeadline.distantPast
  private var connections: [any Channel] = []

  /// Nil while the member is not in a cluster.
  var zone: DNSZone? {
    let now = NIODeadline.now()
    if let kept, now < nextComparison { return kept.zone }
    nextComparison = now + Self.comparisonPause
    guard let mesh, (try? mesh.requireJoined()) != nil, mesh.phase != .stopped else {
      kept = nil
      return nil
    }
    let revision = mesh.viewRevision
    if let kept, kept.revision == revision, now < kept.expiry { return kept.zone }
    let zone = DNSZone(
      members: { mesh.members + mesh.departed.sorted { $0.seniority > $1.seniority } },
      pool: { mesh.pool(tagged: $0).members })
    kept = (zone, revision, now + Self.zoneAgeLimit)
    return zone
  }

  func admit(_ connection: any Channel) {
    connections.removeAll { !$0.isActive }
    connections.append(connection)
    if connections.count > Self.connectionLimit { connections.removeFirst().close(promise: nil) }
  }
}
#endif
