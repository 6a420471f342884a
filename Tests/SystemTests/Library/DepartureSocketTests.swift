import Logging
import ServiceLifecycle
import Shoal
import ShoalTesting
import Testing

/// A service that leaves, on real sockets.
@Suite(.timeLimit(.minutes(5))) struct DepartureSocketTests {
  private struct Job: Service {
    let mesh: Mesh
    let isWrapped: Bool
    let started: AsyncStream<Void>.Continuation

    func run() async throws {
      let body: @Sendable (FencingToken) async throws -> Void = { _ in
        started.yield()
        let (endless, _) = AsyncStream.makeStream(of: Never.self)
        for await _ in endless {}
        try Task.checkCancellation()
      }
      if isWrapped {
        try await cancelWhenGracefulShutdown { try await mesh.whileCoordinating(body) }
      } else {
        try await mesh.whileCoordinating(body)
      }
    }
  }

  @Test(
    "work for the coordinator ends with the graceful shutdown of its service, wrapped or not", arguments: [false, true])
  func coordinatingService(isWrapped: Bool) async throws {
    let mesh = try await MeshHarness.cluster(1, key: try MeshHarness.key())[0]
    let (isStarted, started) = AsyncStream.makeStream(of: Void.self)
    let group = ServiceGroup(
      services: [mesh, Job(mesh: mesh, isWrapped: isWrapped, started: started)],
      logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    let running = Task { try await group.run() }
    for await _ in isStarted { break }
    await group.triggerGracefulShutdown()
    try await running.value
    #expect(mesh.phase == .stopped)
  }
}
