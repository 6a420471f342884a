import Logging
import ServiceLifecycle
import Shoal
import ShoalCRDT
import ShoalTesting
import Synchronization
import Testing

/// The end of a mesh on real sockets, by itself and as a service.
@Suite(.timeLimit(.minutes(5))) struct ServiceSocketTests {
  /// Reports when its service group runs.
  private struct Beacon: Service {
    let started: AsyncStream<Void>.Continuation

    func run() async throws {
      started.yield()
      try await gracefulShutdown()
    }
  }

  private static let silent = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

  private func pair() async throws -> (Mesh, Mesh) {
    let nodes = try await MeshHarness.cluster(2, key: try MeshHarness.key())
    #expect(await nodes[0].sees(2))
    #expect(await nodes[1].sees(2))
    return (nodes[0], nodes[1])
  }

  @Test("graceful shutdown of its group lets a mesh's messages arrive, and then leaves the cluster")
  func gracefully() async throws {
    let (staying, leaving) = try await pair()
    let count = Mutex(0)
    staying.handlers.onMessage { _ in count.withLock { $0 += 1 } }
    let (isStarted, started) = AsyncStream.makeStream(of: Void.self)
    let group = ServiceGroup(services: [leaving, Beacon(started: started)], logger: Self.silent)
    let running = Task { try await group.run() }
    for await _ in isStarted { break }
    for _ in 0..<50 { try await leaving.send([UInt8](repeating: 1, count: 1_000), to: staying.myself.id) }
    await group.triggerGracefulShutdown()
    try await running.value
    #expect(leaving.phase == .stopped)
    #expect(await staying.sees(leaving.myself.id, as: .left))
    #expect(await staying.waitsFor { count.withLock { $0 } == 50 })
    await staying.shutdown()
  }

  /// Reads the sequences of a mesh as services do, without any code for the shutdown.
  private struct Reader: Service {
    let mesh: Mesh
    let started: AsyncStream<Void>.Continuation

    func run() async throws {
      await withTaskGroup { group in
        group.addTask { for await _ in mesh.events { started.yield() } }
        group.addTask { for await _ in mesh.placement.maps {} }
        group.addTask { for await _ in mesh.placement.moves {} }
        group.addTask { for await _ in mesh.store("notes", of: String.self).changes() {} }
        group.addTask { for await _ in mesh.store("notes", of: String.self).checkedChanges() {} }
      }
    }
  }

  @Test("a service that reads what a mesh tells ends when its group shuts down")
  func readers() async throws {
    let nodes = try await MeshHarness.storeCluster(1)
    let (isStarted, started) = AsyncStream.makeStream(of: Void.self)
    let group = ServiceGroup(
      services: [nodes[0], Reader(mesh: nodes[0], started: started)], gracefulShutdownSignals: [], logger: Self.silent)
    let running = Task { try await group.run() }
    for await _ in isStarted { break }
    await group.triggerGracefulShutdown()
    try await running.value
    #expect(nodes[0].phase == .stopped)
  }

  private struct Idle: Component {
    static let name = "idle"

    func follow(_ event: MeshEvent, in context: inout ComponentContext) {}
    func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext) {}
  }

  private struct Waiter: Service {
    let wait: @Sendable () async -> Void

    func run() async { await wait() }
  }

  @Test("a wait for a component's results, or for a CRDT before the join, ends when its group shuts down")
  func waiters() async throws {
    // The system never assigns this port.
    let mesh = try await Mesh.start(
      MeshHarness.configuration("a", key: try MeshHarness.key(), seeds: [try #require(Endpoint("127.0.0.1:1"))]))
    let (isStarted, started) = AsyncStream.makeStream(of: Void.self)
    let reader = Waiter { for await _ in mesh.results(of: Idle.self, as: Int.self) {} }
    let loader = Waiter {
      let error = await #expect(throws: ReplicationError.self) {
        try await mesh.replicated("set", of: ORSet<Int>.self).load()
      }
      #expect(error?.code == .cancelled)
    }
    let group = ServiceGroup(services: [mesh, reader, loader, Beacon(started: started)], logger: Self.silent)
    let running = Task { try await group.run() }
    for await _ in isStarted { break }
    await group.triggerGracefulShutdown()
    try await running.value
  }

  @Test("a service that is cancelled says goodbye all the same")
  func cancelled() async throws {
    let (staying, ending) = try await pair()
    let running = Task { try await ending.run() }
    running.cancel()
    try await running.value
    #expect(ending.phase == .stopped)
    #expect(await staying.sees(ending.myself.id, as: .left))
    await staying.shutdown()
  }

  @Test("a mesh that is out already has nothing to run")
  func stopped() async throws {
    let (first, second) = try await pair()
    await first.shutdown()
    try await first.run()
    await second.shutdown()
  }
}
