import Shoal
import ShoalCore
import ShoalTesting
import Synchronization
import Testing

@Suite("Acting as coordinator", .timeLimit(.minutes(20)))
struct FencingTests {
  private static func voting(_ configuration: inout MeshConfiguration) {
    configuration.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
    configuration.coordination.leaseTime = .milliseconds(500)
  }

  @Test("with a quorum only the coordinator has tokens, and each is above the one before")
  func tokens() async throws {
    try await withCluster(3, configure: Self.voting) { cluster in
      try await cluster.wait { cluster[0].isCoordinator }
      let first = try cluster[0].fencingToken()
      let second = try cluster[0].fencingToken()
      #expect(first < second)
      #expect(first.epoch == cluster[0].coordinator?.epoch)
      try await cluster.wait { cluster[1].coordinator?.epoch == first.epoch }
      let error = #expect(throws: MeshError.self) { try cluster[1].fencingToken() }
      #expect(error?.code == .notCoordinating)
      let lease = try #require(cluster[0].lease)
      #expect(lease.seats == 3 && lease.granted >= 2)
      for node in cluster.members { await cluster.crash(node) }
      #expect(throws: MeshError.self) { try cluster[0].fencingToken() }
    }
  }

  @Test("a coordinator that loses the majority of the seats has no tokens, without being told")
  func minority() async throws {
    try await withCluster(3, configure: Self.voting) { cluster in
      try await cluster.wait { cluster[0].isCoordinator }
      await cluster.crash(1)
      await cluster.crash(2)
      try await cluster.wait { !cluster[0].isCoordinator && cluster[0].coordinator == nil }
      try await cluster.wait {
        cluster[0].coordinationState == .noQuorum || cluster[0].coordinationState == .confirming
      }
      #expect(cluster[0].reignHistory.last?.end != nil)
    }
  }

  @Test("work runs while its node coordinates, and is cancelled when the reign ends")
  func work() async throws {
    try await withCluster(2) { cluster in
      let ran = Runs()
      let tasks = cluster.members.map { node in
        // Both tasks run on the survivor, because a crash would cancel the tasks of its member.
        cluster.task(on: 1) { _ in
          let name = node.myself.name
          try await node.whileCoordinating { token in
            #expect(token.counter >= 1)
            ran.begin(name)
            // Waits until the reign ends.
            let (endless, _) = AsyncStream.makeStream(of: Never.self)
            for await _ in endless {}
            #expect(Task.isCancelled)
            ran.end(name)
          }
        }
      }
      try await cluster.wait { ran.begun("node-0") == 1 }
      #expect(ran.begun("node-1") == 0)
      await cluster.crash(0)
      try await cluster.wait { ran.begun("node-1") == 1 }
      try await cluster.wait { ran.ended("node-0") == 1 }
      // The task returns when its member has stopped.
      try await tasks[0].value
      tasks[1].cancel()
      await #expect(throws: CancellationError.self) { try await tasks[1].value }
    }
  }

  @Test("what a body throws is thrown while its reign lasts")
  func failure() async throws {
    struct Failure: Error {}
    try await withCluster(1) { cluster in
      await #expect(throws: Failure.self) { try await cluster[0].whileCoordinating { _ in throw Failure() } }
    }
  }

  @Test("a body that ends since it has no tokens any more runs again in the next reign of its node")
  func outOfTokens() async throws {
    try await withCluster(3, configure: Self.voting) { cluster in
      let ran = Runs()
      let (gate, opening) = AsyncStream.makeStream(of: Never.self)
      // The task runs on another member, so that it goes on during the pause.
      let task = cluster.task(on: 1) { _ in
        try await cluster[0].whileCoordinating { _ in
          ran.begin("node-0")
          defer { ran.end("node-0") }
          for await _ in gate {}
          _ = try cluster[0].fencingToken()
        }
      }
      try await cluster.wait { ran.begun("node-0") >= 1 }
      cluster.pause(0)
      let begun = ran.begun("node-0")
      try await cluster.wait { cluster[1].isCoordinator }
      // While the member stands still, the body is the first to notice that there are no tokens.
      opening.finish()
      try await cluster.wait { ran.ended("node-0") >= 1 }
      cluster.resume(0)
      try await cluster.wait { ran.begun("node-0") > begun }
      task.cancel()
      await #expect(throws: CancellationError.self) { try await task.value }
    }
  }
}

/// How often work has begun and ended on each node.
private final class Runs: Sendable {
  private let counts = Mutex<[String: (begun: Int, ended: Int)]>([:])

  func begin(_ name: String) { counts.withLock { $0[name, default: (0, 0)].begun += 1 } }
  func end(_ name: String) { counts.withLock { $0[name, default: (0, 0)].ended += 1 } }
  func begun(_ name: String) -> Int { counts.withLock { $0[name]?.begun ?? 0 } }
  func ended(_ name: String) -> Int { counts.withLock { $0[name]?.ended ?? 0 } }
}
