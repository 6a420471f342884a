import Shoal
import ShoalTesting
import Synchronization
import Testing

/// Topics of members on real sockets.
@Suite(.timeLimit(.minutes(5))) struct TopicSocketTests {
  /// What handlers have seen, by node.
  private final class Record: Sendable {
    private let seen = Mutex<[Int: [String]]>([:])
    func note(_ text: String, at node: Int) { seen.withLock { $0[node, default: []].append(text) } }
    subscript(node: Int) -> [String] { seen.withLock { $0[node] ?? [] } }
  }

  @Test("a publication of the longest length arrives whole, and an alone node's is complete at once")
  func lengths() async throws {
    let nodes = try await MeshHarness.cluster(2, key: try MeshHarness.key())
    for node in nodes { #expect(await node.sees(2)) }
    let record = Record()
    let limit = nodes[0].configuration.messaging.messageLimit
    nodes[1].handlers.onTopic(Topic("large")) { record.note("\($0.bytes.count)", at: 1) }
    let receipt = try await nodes[0].publish(
      [UInt8](repeating: 9, count: limit), to: Topic("large"), timeout: .seconds(60))
    #expect(receipt.isComplete)
    #expect(await nodes[1].waitsFor { record[1] == ["\(limit)"] })
    await nodes[1].shutdown()
    #expect(await nodes[0].sees(1))
    let alone = try await nodes[0].publish([1], to: Topic("large"))
    #expect(alone.isComplete && alone.acknowledged.isEmpty)
    await nodes[0].shutdown()
  }
}
