import Shoal
import MeshTestSupport
import Testing

/// Stores of a client on real sockets.
@Suite(.timeLimit(.minutes(5))) struct ClientStoreSocketTests {
  @Test("a store that is far larger than a member's outbox reaches a client whole")
  func large() async throws {
    let nodes = try await MeshHarness.storeCluster(1) { $0.messaging.outboxLimit = 65_536 }
    var configuration = MeshClientConfiguration(clusterID: "test")
    configuration.logger = LogLines().logger
    let client = try await MeshClient.connect(
      to: [nodes[0].endpoint.description], key: nodes[0].configuration.key, configuration: configuration)
    let files = nodes[0].store("files", of: [UInt8].self)
    for number in 0..<200 { try await files.bytes.set("\(number)", [UInt8](repeating: 7, count: 20_000)) }
    #expect(try await client.store("files").entries().values.allSatisfy { $0.value.count == 20_000 })
    var seen: Set<String> = []
    for await change in client.store("files", of: Int.self).checkedChanges() {
      guard case .set(let key, _) = change else { break }
      seen.insert(key)
    }
    #expect(seen.count == 200)
    await client.close()
    await MeshHarness.shutdown(nodes)
  }
}
