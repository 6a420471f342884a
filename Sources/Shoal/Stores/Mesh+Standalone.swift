import Logging
import NIOCore
import NIOPosix
import ShoalCore
import ShoalSecurity
import ShoalStore

extension Mesh {
  /// Starts a cluster of one member with stores in memory and without a network, for unit tests.
  ///
  /// Unlike `start`, this does not wait. The member owns all keys a moment later.
  package static func standalone() throws -> Mesh {
    let endpoint = Endpoint(v4: 0x7F00_0001, port: 7_946)
    var configuration = MeshConfiguration(name: "local", key: try ClusterKey.generate(), bind: "\(endpoint)")
    configuration.logger.logLevel = .warning
    configuration.coordination.settleTime = .milliseconds(10)
    // Nothing stops this member, so its timers should be rare.
    configuration.detection.probeInterval = .seconds(10)
    configuration.placement = PlacementConfiguration()
    configuration.placement?.isStandalone = true
    configuration.placement?.partitions = 16
    configuration.placement?.storeMemoryLimit = 1 << 30
    let (runtime, loop) = (configuration.runtime, MultiThreadedEventLoopGroup.singleton.next())
    let identity = LocalMemberInfo(
      id: runtime.randomID(), name: configuration.name, endpoint: endpoint, salt: runtime.randomNumber())
    let mesh = try Mesh(
      configuration, identity: identity, trust: nil, port: UnconnectedPort(eventLoop: loop), boundEndpoint: endpoint,
      reporter: Reporter(configuration.logger, runtime: runtime, on: loop), observer: nil)
    loop.execute { _ = mesh.driver.start(seeds: [], as: mesh, layers: mesh.layers) }
    return mesh
  }
}

/// The port of a member that reaches no other process.
private final class UnconnectedPort: TransportPort, TransportStream {
  let eventLoop: any EventLoop
  var endpoint: Endpoint? { nil }
  var localEndpoint: Endpoint? { nil }
  var remoteEndpoint: Endpoint? { nil }
  var isWritable: Bool { false }

  init(eventLoop: any EventLoop) { self.eventLoop = eventLoop }

  func start(_ receiver: any TransportReceiver) {}
  func send(_ datagram: RawSpan, to endpoint: Endpoint) -> Bool { false }
  func close() -> EventLoopFuture<Void> { eventLoop.makeSucceededVoidFuture() }

  func connect(to endpoint: Endpoint, timeout: TimeAmount, receiver: any StreamReceiver) -> any TransportStream {
    eventLoop.execute { receiver.ended(.unreachable) }
    return self
  }

  func write(_ bytes: ByteBuffer) {}
  func flush() {}
  func finish() {}
  func close() {}
}
