import Logging
import NIOCore
import PlayedFaults
import ShoalTesting
import Testing

@Suite("Transports", .timeLimit(.minutes(5))) struct TransportTests {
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

  @Test("the memory network keeps the promises of a transport", arguments: checks)
  func memory(check: TransportConformance.Check) async throws {
    try await TransportConformance(MemoryNetwork(), silentEndpoint: Self.silent).run(check)
  }

  /// Reports every failed dial as a refusal, so that members would take a lost packet for a crash.
  private struct HastyTransport: Transport {
    let network = MemoryNetwork()

    func open(_ context: TransportContext) async throws -> any TransportPort { Port(inner: try network.open(context)) }

    final class Port: TransportPort {
      let inner: any TransportPort

      init(inner: any TransportPort) { self.inner = inner }

      var endpoint: Endpoint? { inner.endpoint }
      func start(_ receiver: any TransportReceiver) { inner.start(receiver) }
      func send(_ datagram: RawSpan, to endpoint: Endpoint) -> Bool { inner.send(datagram, to: endpoint) }
      func close() -> EventLoopFuture<Void> { inner.close() }

      func connect(to endpoint: Endpoint, timeout: TimeAmount, receiver: any StreamReceiver) -> any TransportStream {
        inner.connect(to: Endpoint(v4: 0x7F00_0001, port: 1), timeout: timeout, receiver: receiver)
      }
    }
  }

  @Test("a transport that takes silence for a refusal does not pass")
  func violation() async {
    let violation = await #expect(throws: TransportConformance.Violation.self) {
      try await TransportConformance(HastyTransport(), silentEndpoint: Self.silent).run(.silence)
    }
    #expect(violation?.description == "a dial ended as refused instead of silent")
  }

  @Test("members on one memory network form a cluster in real time, with the default address")
  func realTime() async throws {
    var configuration = MeshConfiguration(name: "a", key: try ClusterKey.generate())
    configuration.transport = MemoryNetwork()
    configuration.logger.logLevel = .error
    let first = try await Mesh.start(configuration)
    (configuration.name, configuration.bind, configuration.seeds) = ("b", "0.0.0.0:0", ["\(first.endpoint)"])
    let second = try await Mesh.start(configuration)
    #expect(second.members.map(\.name) == ["a", "b"])
    for mesh in [first, second] { await mesh.shutdown() }
  }
}
