import Logging
import NIOCore
import PlayedFaults
import Shoal
import ShoalCore
import ShoalSecurity
import ShoalTesting
import MeshTestSupport
import TestSupport
import Testing

/// Clients on real sockets.
@Suite(.timeLimit(.minutes(5))) struct ClientSocketTests {
  private static var configuration: MeshClientConfiguration {
    var configuration = MeshClientConfiguration(clusterID: "test")
    configuration.client.refreshInterval = .milliseconds(100)
    configuration.handlers = MessageHandlers()
    configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    return configuration
  }

  private static func connect(
    to nodes: [Mesh], key: ClusterKey, _ change: (inout MeshClientConfiguration) -> Void = { _ in }
  ) async throws -> MeshClient {
    var configuration = configuration
    change(&configuration)
    return try await MeshClient.connect(
      to: nodes.map(\.endpoint.description), key: key, configuration: configuration)
  }

  private static func cluster(
    _ count: Int, key: ClusterKey, _ adjust: (inout MeshConfiguration) -> Void = { _ in }
  ) async throws -> [Mesh] {
    let nodes = try await MeshHarness.cluster(count, key: key) {
      $0.handlers = MessageHandlers()
      adjust(&$0)
    }
    for node in nodes { #expect(await node.sees(count)) }
    return nodes
  }

  @Test("beyond the limit a client is told so when it connects, and when it sends; the next one finds room again")
  func limit() async throws {
    let key = try MeshHarness.key()
    let nodes = try await Self.cluster(2, key: key) { $0.messaging.clientLimit = 1 }
    let first = try await Self.connect(to: [nodes[0]], key: key)
    let error = await #expect(throws: MeshError.self) { _ = try await Self.connect(to: [nodes[0]], key: key) }
    #expect(error?.code == .tooManyClients)
    #expect(error?.message.contains("messaging.clientLimit") == true)
    let second = try await Self.connect(to: nodes, key: key)
    #expect(second.home?.id == nodes[1].myself.id)
    let refused = await #expect(throws: MessageError.self) {
      try await second.send([1], to: nodes[0].myself.id, options: .acknowledged)
    }
    #expect(refused?.code == .refused)
    #expect(refused?.message.contains("client limit") == true)
    await first.close()
    #expect(await nodes[0].waitsFor { nodes[0].counter("clients") == 0 })
    try await second.send([1], to: nodes[0].myself.id, options: .acknowledged)
    #expect(nodes[0].counter("clients_refused") >= 2)
    await second.close()
    await MeshHarness.shutdown(nodes)
  }

  @Test("connections that are cut all the time lose nothing and repeat nothing, in either direction")
  func cuts() async throws {
    let key = try MeshHarness.key()
    let nodes = try await Self.cluster(1, key: key)
    let node = nodes[0]
    let (atNode, atClient) = (Shared<[[UInt8]]>([]), Shared<[[UInt8]]>([]))
    node.handlers.onMessage { message in atNode.change { $0.append(message.bytes) } }
    let client = try await Self.connect(to: nodes, key: key)
    client.handlers.onMessage { message in atClient.change { $0.append(message.bytes) } }
    try await client.send([0], to: node.myself.id, options: .acknowledged)
    for number in 1...2_000 {
      let bytes = [UInt8(truncatingIfNeeded: number >> 8), UInt8(truncatingIfNeeded: number)]
      try await client.send(bytes, to: node.myself.id)
      try await node.send(bytes, to: client.id)
      if number.isMultiple(of: 100) { _ = try await node.cutChannels() }
    }
    let isWhole = await node.waitsFor { atNode.value.count == 2_001 && atClient.value.count == 2_000 }
    #expect(isWhole)
    #expect(atNode.value.dropFirst() == atClient.value[...])
    #expect(atClient.value == atClient.value.sorted { $0.lexicographicallyPrecedes($1) })
    await client.close()
    await MeshHarness.shutdown(nodes)
  }

  @Test("somebody who comes as a client under the NodeID of a member disturbs nothing")
  func impostor() async throws {
    let key = try MeshHarness.key()
    let nodes = try await Self.cluster(2, key: key)
    let record = Shared<[[UInt8]]>([])
    nodes[0].handlers.onMessage { message in record.change { $0.append(message.bytes) } }
    try await nodes[1].send([1], to: nodes[0].myself.id, options: .acknowledged)
    try await RoguePeer.connect(
      to: nodes[0], as: nodes[1].myself.id, key: key, opening: [FrameType.client.rawValue, 1, 1], sending: [1])
    try await nodes[1].send([2], to: nodes[0].myself.id, options: .acknowledged)
    #expect(await nodes[0].waitsFor { record.value == [[1], [2]] })
    #expect(nodes[0].counter("clients_refused") == 1)
    #expect(nodes[0].counter("sessions_broken") == 0)
    await MeshHarness.shutdown(nodes)
  }

  @Test("what keeps a client from connecting is said: another key, another cluster, nobody there, no seed")
  func errors() async throws {
    let key = try MeshHarness.key()
    let nodes = try await Self.cluster(1, key: key)
    func failure(_ connect: () async throws -> MeshClient) async -> MeshError? {
      do {
        await (try await connect()).close()
        return nil
      } catch { return error as? MeshError }
    }
    let other = try MeshHarness.key()
    #expect(await failure { try await Self.connect(to: nodes, key: other) }?.code == .wrongKey)
    #expect(await failure { try await Self.connect(to: nodes, key: key) { $0.clusterID = "x" } }?.code == .wrongCluster)
    #expect(await failure { try await Self.connect(to: [], key: key) }?.code == .invalidConfiguration)
    #expect(
      await failure { try await MeshClient.connect(to: ["127.0.0.1:1"], key: nil, configuration: Self.configuration) }?
        .code == .noKey)
    let seed = nodes[0].endpoint.description
    await MeshHarness.shutdown(nodes)
    let nobody = await failure {
      try await MeshClient.connect(to: [seed], key: key, configuration: Self.configuration)
    }
    #expect(nobody?.code == .unreachable)
    #expect(nobody?.message.contains("nothing listens at seed \(seed); check that it is running") == true)
  }
}
