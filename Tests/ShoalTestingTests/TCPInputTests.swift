import NIOCore
import ShoalTesting
import Synchronization
import Testing

/// Bad input on the connections that carry datagrams, from a host without the cluster's key.
@Suite struct TCPInputTests {
  private static let header = Array("SHDG".utf8) + [1, 1]

  /// Writes bytes when its dial has succeeded, and notes the end of the stream.
  private final class Writer: StreamReceiver {
    private let bytes: [UInt8]
    private let stream = Mutex<(any TransportStream)?>(nil)

    init(_ bytes: [UInt8], to endpoint: Endpoint, from port: any TransportPort) {
      self.bytes = bytes
      let dialled = port.connect(to: endpoint, timeout: .seconds(3), receiver: self)
      stream.withLock { $0 = dialled }
    }

    var isOpen: Bool { stream.withLock { $0 != nil } }

    func connected() {
      stream.withLock { $0 }?.write(ByteBuffer(bytes: bytes))
      stream.withLock { $0 }?.flush()
    }

    func received(_ bytes: ByteBuffer) {}
    func readComplete() {}
    func writabilityChanged() {}
    func ended(_ reason: StreamEnd) { stream.withLock { $0 = nil } }
  }

  /// Runs a test with one member on TCP alone, and with two other hosts in its network.
  private func run(_ test: @escaping @Sendable (TestCluster, [any TransportPort]) async throws -> Void) async throws {
    let network = Mutex<(any Transport)?>(nil)
    try await TestCluster.run(members: 1) { configuration in
      network.withLock { $0 = configuration.transport }
      configuration.transport = .tcp
    } test: { cluster in
      var ports: [any TransportPort] = []
      for host in ["10.9.0.1:1", "10.9.0.2:1"] {
        let context = TransportContext(address: Endpoint(host), eventLoop: cluster[0].eventLoop)
        ports.append(try await #require(network.withLock { $0 }).open(context))
      }
      try await test(cluster, ports)
    }
  }

  @Test("a connection is closed at once for an impossible length or a flood, after 3 s of silence, and else after 13 s")
  func closed() async throws {
    try await run { cluster, ports in
      let datagram = [0, 64] + [UInt8](repeating: 0, count: 64)
      let inputs = [[0xFF, 0xFF], [0, 0], Array([[UInt8]](repeating: datagram, count: 2_000).joined())]
      let bad = inputs.map { Writer(Self.header + $0, to: cluster[0].endpoint, from: ports[0]) }
      let silent = Writer([], to: cluster[0].endpoint, from: ports[1])
      let plausible = Writer(Self.header + datagram, to: cluster[0].endpoint, from: ports[1])
      try await cluster.run(for: .seconds(1))
      #expect(bad.map(\.isOpen) == [false, false, false] && silent.isOpen)
      try await cluster.run(for: .seconds(11))
      #expect(!silent.isOpen && plausible.isOpen)
      try await cluster.run(for: .seconds(2))
      #expect(!plausible.isOpen)
    }
  }

  @Test("a host that opens too many connections displaces only its own")
  func crowded() async throws {
    try await run { cluster, ports in
      let peer = Writer(Self.header, to: cluster[0].endpoint, from: ports[1])
      try await cluster.run(for: .milliseconds(100))
      let crowd = (0..<1_100).map { _ in Writer(Self.header, to: cluster[0].endpoint, from: ports[0]) }
      try await cluster.run(for: .seconds(1))
      #expect(peer.isOpen && crowd.count(where: \.isOpen) == 1_023)
    }
  }
}
