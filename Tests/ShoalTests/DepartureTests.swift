import Logging
import ServiceLifecycle
import PlayedFaults
import Shoal
import Synchronization
import Testing

@Suite("Requests and the end of a node", .timeLimit(.minutes(5)))
struct DepartureTests {
  /// A gate for any number of waiting tasks. It opens once.
  private final class Gate: Sendable {
    private let stream: AsyncStream<Never>
    private let continuation: AsyncStream<Never>.Continuation
    private let entered = Mutex(0)
    private let opened = Mutex(false)

    init() { (stream, continuation) = AsyncStream.makeStream(of: Never.self) }

    var count: Int { entered.withLock { $0 } }
    var isOpen: Bool { opened.withLock { $0 } }
    func open() {
      opened.withLock { $0 = true }
      continuation.finish()
    }
    func wait() async {
      entered.withLock { $0 += 1 }
      for await _ in stream {}
    }
  }

  private static func cluster(_ count: Int) async throws -> [Mesh] {
    let nodes = try await MeshHarness.cluster(count, key: try MeshHarness.key())
    for node in nodes { #expect(await node.sees(count)) }
    return nodes
  }

  @Test("a node that leaves finishes the requests that it has, refuses new ones, and is seen to be leaving")
  func leaving() async throws {
    let nodes = try await Self.cluster(3)
    let gate = Gate()
    nodes[1].handlers.onRequest { message in
      await gate.wait()
      return message.bytes
    }
    let id = nodes[1].id
    let asked = Task { try await nodes[0].request([7], to: id, timeout: .seconds(120)) }
    #expect(await nodes[1].waitsFor { gate.count == 1 })
    let leaving = Task { await nodes[1].leave(timeout: .seconds(120)) }
    #expect(await nodes[0].waits { $0.member(id)?.isAvailable == false })
    #expect(nodes[0].member(id)?.status == .alive)
    // The leaving member serves requests for a moment longer, because some callers do not know of its leave yet. Then it refuses them.
    var refusal: MessageError?
    while refusal == nil {
      let late = Task { try await nodes[2].request([8], to: id, timeout: .milliseconds(200)) }
      do { _ = try await late.value } catch let error as MessageError where error.code == .leaving {
        refusal = error
      } catch {}
    }
    #expect(refusal?.mayHaveArrived == false)
    gate.open()
    #expect(try await asked.value == [7])
    await leaving.value
    #expect(await nodes[0].sees(id, as: .left))
    await MeshHarness.shutdown(nodes)
  }

  @Test("a node that leaves ends its calls to stores that are under way, and refuses new ones for certain")
  func storeCalls() async throws {
    let nodes = try await MeshHarness.cluster(3, key: MeshHarness.key()) { configuration in
      configuration.placement = PlacementConfiguration()
      configuration.placement?.copies = 2
      configuration.placement?.storeMemoryLimit = 1 << 24
    }
    #expect(await nodes[0].waits { $0.placement.isComplete && $0.placement.map.copies == 2 })
    let store = nodes[1].store("calls")
    let (changes, changed) = AsyncStream.makeStream(of: Void.self)
    let writers = (0..<16).map { writer in
      Task { () -> (count: Int, end: StoreError) in
        for number in 0... {
          do throws(StoreError) { try await store.set("\(writer)/\(number)", []) } catch { return (number, error) }
          changed.yield()
        }
        fatalError("numbers have no end")
      }
    }
    // This reader waits for changes until the member has stopped. Each of its calls takes 20 seconds.
    let reader = Task { for await _ in nodes[1].store("nothing", of: String.self).changes() {} }
    var begun = 0
    for await _ in changes {
      begun += 1
      if begun == 100 { break }
    }
    let span = await ContinuousClock().measure { await nodes[1].leave(timeout: .seconds(3_600)) }
    #expect(span < .seconds(15))
    var written = 0
    for writer in writers {
      let (count, end) = await writer.value
      #expect(end.code == .stopped)
      #expect(!end.mayBeApplied)
      written += count
    }
    #expect(try await nodes[0].store("calls").entries().count == written)
    await reader.value
    await MeshHarness.shutdown(nodes)
  }

  @Test("a request ends with its session when its peer dies, and may have been carried out")
  func death() async throws {
    let nodes = try await Self.cluster(3)
    let gate = Gate()
    nodes[1].handlers.onRequest { _ in
      await gate.wait()
      return []
    }
    let id = nodes[1].id
    // The timeout is far longer than the test, so that only the end of the session ends the request.
    let asked = Task { try await nodes[0].request([7], to: id, timeout: .seconds(3_600)) }
    #expect(await nodes[1].waitsFor { gate.count == 1 })
    await nodes[1].shutdown()
    let error = await #expect(throws: MessageError.self) { try await asked.value }
    #expect(error?.code == .unknown)
    #expect(error?.mayHaveArrived == true)
    gate.open()
    await MeshHarness.shutdown(nodes)
  }

  /// Asks any available member, and another one if the request has certainly not arrived.
  private static func ask(_ number: Int, from caller: Mesh) async throws -> Int {
    while true {
      guard let member = caller.members.first(where: { $0.isAvailable && $0.id != caller.id }) else {
        await Task.yield()
        continue
      }
      do { return try await caller.request(number, to: member.id, timeout: .seconds(120)) } catch {
        if !error.mayHaveArrived { continue }
        throw error
      }
    }
  }

  @Test(
    "a caller that asks another member where nothing has arrived loses no call in a rolling restart, and makes none twice"
  )
  func rollingRestart() async throws {
    let key = try MeshHarness.key()
    let done = Mutex<[Int: Int]>([:])
    func serving(_ name: String, _ seed: Mesh) -> MeshConfiguration {
      var configuration = MeshHarness.configuration(name, key: key, seeds: [seed.endpoint])
      configuration.handlers.onRequest(Int.self) { number, _ in
        done.withLock { $0[number, default: 0] += 1 }
        return number
      }
      return configuration
    }
    let caller = try await Mesh.start(MeshHarness.configuration("caller", key: key))
    var servers: [Mesh] = []
    for name in ["a", "b", "c"] { servers.append(try await Mesh.start(serving(name, caller))) }
    #expect(await caller.sees(4))

    let restarts = Gate()
    let calls = (0..<8).map { first in
      Task {
        var number = first
        while !restarts.isOpen {
          let answer = try await Self.ask(number, from: caller)
          #expect(answer == number)
          number += 8
        }
        return number / 8
      }
    }
    for position in servers.indices {
      await servers[position].leave()
      servers[position] = try await Mesh.start(serving(["a", "b", "c"][position], caller))
      #expect(await caller.sees(4))
    }
    restarts.open()
    var count = 0
    for call in calls { count += try await call.value }
    #expect(count > 0)
    #expect(done.withLock { $0.count == count && $0.values.allSatisfy { $0 == 1 } })
    await MeshHarness.shutdown(servers + [caller])
  }

  @Test("a member that stands still is not responsive, long before it could be dead, and is again with its first word")
  func pause() async throws {
    let nodes = try await Self.cluster(3)
    let id = nodes[1].id
    let seen = Mutex<[Bool]>([])
    // The iterator begins here, because the task may start after the first event.
    let events = nodes[0].events.makeAsyncIterator()
    let watcher = Task {
      var events = events
      while let event = await events.next() {
        if case .responsivenessChanged(let member) = event, member.id == id {
          seen.withLock { $0.append(member.isResponsive) }
        }
      }
    }
    try await nodes[1].standStill(.process)
    let waiting = Task { try await nodes[0].send([1], to: id, options: .acknowledged) }
    #expect(await nodes[0].waits { $0.member(id)?.isResponsive == false })
    #expect(await nodes[0].waitsFor { seen.withLock { $0.first } == false })
    try await nodes[1].goOn()
    #expect(await nodes[0].waits { $0.member(id)?.isResponsive == true })
    #expect(await nodes[0].waitsFor { seen.withLock { $0.last } == true })
    _ = await waiting.result
    await MeshHarness.shutdown(nodes)
    await watcher.value
  }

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

  @Test("waiting until a node is admitted ends with its admission, with its end, and with the waiting task")
  func admission() async throws {
    let key = try MeshHarness.key()
    let founder = try await Mesh.start(MeshHarness.configuration("a", key: key))
    try await founder.waitUntilAdmitted()
    let port = founder.endpoint
    await founder.shutdown()
    let searching = try await Mesh.start(MeshHarness.configuration("b", key: key, seeds: [port]))
    let cancelled = Task { try await searching.waitUntilAdmitted() }
    cancelled.cancel()
    let error = await #expect(throws: MeshError.self) { try await cancelled.value }
    #expect(error?.code == .cancelled)
    let waiting = Task { try await searching.waitUntilAdmitted() }
    await searching.shutdown()
    let stopped = await #expect(throws: MeshError.self) { try await waiting.value }
    #expect(stopped?.code == .stopped)
  }
}
