import Shoal
import ShoalRecipes
import TestSupport
import Testing

/// Locks of members on real sockets.
@Suite(.timeLimit(.minutes(5))) struct LockSocketTests {
  @Test("one task of all members has the lock at a time, each with a higher token, also when a holder has died")
  func lock() async throws {
    let nodes = try await MeshHarness.storeCluster(3, copies: 3)
    let holders = LockHolders()
    let dying = ClusterLock("job", on: nodes[2], lease: .seconds(1))
    let (held, isHeld) = AsyncStream.makeStream(of: UInt64.self)
    let (work, worker) = AsyncStream.makeStream(of: Void.self)
    let lost = Task {
      try await dying.withLock { token in
        isHeld.yield(token)
        // Waits until the task is cancelled.
        for await _ in work {}
      }
    }
    let first = await held.first { _ in true }
    await nodes[2].shutdown()
    await #expect(throws: LockLostError.self) { try await lost.value }
    let late = await #expect(throws: StoreError.self) { try await dying.withLock { _ in } }
    #expect(late?.code == .stopped)
    worker.finish()
    try await withThrowingTaskGroup { group in
      for number in 0..<10 {
        group.addTask {
          try await ClusterLock("job", on: nodes[number % 2], lease: .seconds(30)).withLock { token in
            holders.enter(token)
            await Task.yield()
            holders.leave()
          }
        }
      }
      try await group.waitForAll()
    }
    let tokens = holders.tokens
    #expect(holders.most == 1)
    #expect(tokens.count == 10 && tokens == tokens.sorted() && Set(tokens).count == 10)
    #expect(tokens[0] > first ?? .max)
    await MeshHarness.shutdown(Array(nodes[..<2]))
  }
}
