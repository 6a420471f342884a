import ServiceLifecycle
import Shoal
import ShoalRecipes
import Synchronization
import TestSupport
import Testing

/// Jobs of members on real sockets.
@Suite(.timeLimit(.minutes(5))) struct JobSocketTests {
  private struct Report: Codable, Sendable {
    var kind: String
    var options: [String: Int] = ["a": 1, "b": 2, "c": 3]
  }

  /// A value that several jobs change.
  private final class Notes<Value: Sendable>: Sendable {
    private let state: Mutex<Value>

    init(_ value: Value) { state = Mutex(value) }

    var value: Value { state.withLock { $0 } }

    func change(_ body: (inout Value) -> Void) { state.withLock { body(&$0) } }
  }

  /// The time until a job is due, in seconds, rounded up to hundreds.
  private func timeLeft(of job: String, on mesh: Mesh) async throws -> Int {
    let timeLeft = try #require(try await mesh.store("jobs.reports").get(job)?.timeLeft)
    return Int((timeLeft / .seconds(100)).rounded(.up)) * 100
  }

  private struct Worker: Service {
    let work: @Sendable () async -> Void

    func run() async { await work() }
  }

  @Test("a service that shuts down gracefully finishes its job, and leaves the next one to others")
  func shutdown() async throws {
    let nodes = try await MeshHarness.storeCluster(1)
    let jobs = JobScheduler("reports", on: nodes[0], of: Report.self)
    let (begun, begin) = AsyncStream.makeStream(of: Void.self)
    let (work, worker) = AsyncStream.makeStream(of: Void.self)
    let ends = Notes<[Bool]>([])
    let service = Worker {
      await jobs.run { _, _ in
        begin.yield()
        for await _ in work {}
        ends.change { $0.append(Task.isCancelled) }
      }
    }
    let group = ServiceGroup(services: [service], logger: LogLines().logger)
    let serving = Task { try await group.run() }
    try await jobs.schedule("a", Report(kind: "sales"))
    _ = await begun.first { true }
    await group.triggerGracefulShutdown()
    try await jobs.schedule("b", Report(kind: "stock"), after: .seconds(1))
    #expect(await nodes[0].waitsFor { (try? await nodes[0].store("jobs.reports").get("b")?.timeLeft) == .zero })
    worker.finish()
    try await serving.value
    #expect(ends.value == [false])
    #expect(try await jobs.names == ["b"])
    await MeshHarness.shutdown(nodes)
  }
}
