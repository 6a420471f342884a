import NIOCore
import NIOPosix
import Shoal
import Testing

@Suite(.timeLimit(.minutes(5))) struct ExecutorSocketTests {
  @Test("a member answers others while tasks on its executor make local calls without a pause", arguments: [1, 200])
  func busy(tasks: Int) async throws {
    let (key, group) = (try MeshHarness.key(), MultiThreadedEventLoopGroup(numberOfThreads: 1))
    var configuration = MeshHarness.configuration("busy", key: key)
    configuration.placement = PlacementConfiguration()
    configuration.placement?.storeMemoryLimit = 1 << 20
    let busy = try await Mesh.start(configuration, on: group.next())
    let store = busy.store("prices", of: Int.self)
    try await store.set("apple", 1)
    let readers = (0..<tasks).map { _ in
      Task.detached(executorPreference: busy.executor) {
        while !Task.isCancelled { _ = try await store.get("apple", from: .nearest) }
      }
    }
    let joiner = try? await Mesh.start(
      MeshHarness.configuration("joiner", key: key, seeds: [busy.endpoint]), joiningWithin: .seconds(60))
    #expect(joiner != nil)
    for reader in readers { reader.cancel() }
    for reader in readers { try await reader.value }
    await MeshHarness.shutdown([busy] + [joiner].compactMap(\.self))
    try await group.shutdownGracefully()
  }
}
