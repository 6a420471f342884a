import ServiceLifecycle
import Shoal
import ShoalRecipes
import MeshTestSupport
import TestSupport
import Testing

/// Jobs of members on real sockets.
@Suite(.timeLimit(.minutes(5))) struct JobSocketTests {
  private struct Worker: Service {
    let work: @Sendable () async -> Void

    func run() async { await work() }
  }

  @Test("a service that shuts down gracefully finishes its job, and leaves the next one to others")
  func shutdown() async throws {
    let nodes = try await MeshHarness.storeCluster(1)
    let jobs = JobScheduler("reports", on: nodes[0], of: String.self)
    let (begun, begin) = AsyncStream.makeStream(of: Void.self)
    let (work, worker) = AsyncStream.makeStream(of: Void.self)
    let ends = Shared<[Bool]>([])
    let service = Worker {
      await jobs.run { _, _ in
        begin.yield()
        for await _ in work {}
        ends.change { $0.append(Task.isCancelled) }
      }
    }
    let group = ServiceGroup(services: [service], logger: LogLines().logger)
    let serving = Task { try await group.run() }
    try await jobs.schedule("a", "sales")
    _ = await begun.first { true }
    await group.triggerGracefulShutdown()
    try await jobs.schedule("b", "stock", after: .seconds(1))
    #expect(await nodes[0].waitsFor { (try? await nodes[0].store("jobs.reports").get("b")?.timeLeft) == .zero })
    worker.finish()
    try await serving.value
    #expect(ends.value == [false])
    #expect(try await jobs.names == ["b"])
    await MeshHarness.shutdown(nodes)
  }
}
