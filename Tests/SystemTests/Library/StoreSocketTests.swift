import Foundation
import Shoal
import ShoalTesting
import MeshTestSupport
import TestSupport
import Testing

/// Stores of members on real sockets.
@Suite(.timeLimit(.minutes(5))) struct StoreSocketTests {
  @Test("updates from all members at once are all counted")
  func updates() async throws {
    let nodes = try await MeshHarness.storeCluster(3)
    try await withThrowingTaskGroup { group in
      for node in nodes {
        group.addTask {
          let store = node.store("counters", of: Int.self)
          for _ in 0..<30 { try await store.update("visits") { ($0 ?? 0) + 1 } }
        }
      }
      try await group.waitForAll()
    }
    #expect(try await nodes[0].store("counters", of: Int.self).get("visits")?.value == 90)
    await MeshHarness.shutdown(nodes)
  }

  /// A disk that is quick and forgets everything.
  private struct NoStorage: EntryStorage {
    func load() throws -> [[UInt8]: [UInt8]] { [:] }
    func write(_ records: [(key: [UInt8], value: [UInt8]?)]) throws {}
  }

  /// A member that takes itself for stalled excuses the silence of others, and finds dead members late.
  @Test("a change that has waited for the disk is not taken for a stall of the process")
  func disk() async throws {
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("disk-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    let nodes = try await MeshHarness.cluster(1, key: MeshHarness.key()) { configuration in
      configuration.placement = PlacementConfiguration()
      configuration.placement?.storeMemoryLimit = 1 << 20
      configuration.stateFile = folder.appendingPathComponent("state").path
      configuration.entryStorage = NoStorage()
    }
    #expect(await nodes[0].waits { $0.placement.isComplete })
    let store = nodes[0].store("things", of: Int.self)
    for number in 0..<500 { try await store.set("a", number) }
    // A busy machine may have some real stalls.
    #expect(nodes[0].counter("stalls") < 50)
    await MeshHarness.shutdown(nodes)
  }
}
