import Logging
import NIOCore
import ShoalTesting
import Testing

@Suite("Transports", .timeLimit(.minutes(20))) struct TransportTests {
  private static let checks = TransportConformance.Check.allCases
  /// An address that no port of a new memory network has.
  private static let silent = Endpoint("10.9.9.9:7946")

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
