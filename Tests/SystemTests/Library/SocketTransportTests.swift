import Logging
import NIOCore
import PlayedFaults
import ShoalTesting
import Testing

/// The transports that use real sockets.
@Suite(.timeLimit(.minutes(5))) struct SocketTransportTests {
  private static let checks = TransportConformance.Check.allCases
  /// An address that no port of a new memory network has.
  private static let silent = Endpoint("10.9.9.9:7946")

  @Test("sockets keep the promises of a transport", arguments: checks)
  func sockets(check: TransportConformance.Check) async throws { try await TransportConformance(.sockets).run(check) }

  #if os(Linux)
  @Test("sockets and TCP alone tell a port that answers nothing from a port that refuses")
  func silentPort() async throws {
    var configuration = MeshConfiguration(name: "a", key: try ClusterKey.generate(), bind: "127.0.0.1:0")
    configuration.logger.logLevel = .error
    configuration.allowPlayedFaults()
    let mesh = try await Mesh.start(configuration)
    try await mesh.standStill(.machine)
    for transport in [.sockets, .tcp] as [any Transport] {
      try await TransportConformance(transport, silentEndpoint: mesh.endpoint).run(.silence)
    }
    await mesh.shutdown()
  }
  #endif

  @Test("TCP alone keeps the promises of a transport", arguments: checks)
  func tcp(check: TransportConformance.Check) async throws {
    try await TransportConformance(.tcp).run(check)
    try await TransportConformance(TCPTransport(over: MemoryNetwork()), silentEndpoint: Self.silent).run(check)
  }
}
