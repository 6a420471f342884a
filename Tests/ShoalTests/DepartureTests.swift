import Logging
import Shoal
import ShoalTesting
import Synchronization
import TestSupport
import Testing

@Suite("Requests and the end of a node", .timeLimit(.minutes(20)))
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

  @Test("a node that leaves finishes the requests that it has, refuses new ones, and is seen to be leaving")
  func leaving() async throws {
    try await withCluster(3) { cluster in
      let gate = Gate()
      cluster[1].handlers.onRequest { message in
        await gate.wait()
        return message.bytes
      }
      let id = cluster[1].id
      let asked = cluster.task(on: 0) { _ in try await cluster[0].request([7], to: id, timeout: .seconds(120)) }
      try await cluster.wait { gate.count == 1 }
      async let leaving: Void = cluster.leave(1, timeout: .seconds(120))
      try await cluster.wait { cluster[0].member(id)?.isAvailable == false }
      #expect(cluster[0].member(id)?.status == .alive)
      // The leaving member serves requests for a moment longer, because some callers do not know of its leave yet. Then it refuses them.
      var refusal: MessageError?
      while refusal == nil {
        do { _ = try await cluster[2].request([8], to: id, timeout: .milliseconds(200)) } catch let error
          as MessageError
        {
          if error.code == .leaving { refusal = error }
        }
      }
      #expect(refusal?.mayHaveArrived == false)
      gate.open()
      #expect(try await asked.value == [7])
      await leaving
      try await cluster.wait { cluster[0].status(of: id) == .left }
    }
  }

  @Test(
    "a node that leaves ends its calls to stores that are under way, and refuses new ones for certain",
    .enabled(if: isOptimised))
  func storeCalls() async throws {
    try await withStores(3) { cluster in
      let store = cluster[1].store("calls")
      let (changes, changed) = AsyncStream.makeStream(of: Void.self)
      // The tasks run on another member, because the end of their own member would cancel them.
      let writers = (0..<16).map { writer in
        cluster.task(on: 0) { _ -> (count: Int, end: StoreError) in
          for number in 0... {
            do throws(StoreError) { try await store.set("\(writer)/\(number)", []) } catch { return (number, error) }
            changed.yield()
          }
          fatalError("numbers have no end")
        }
      }
      // This reader waits for changes until the member has stopped. Each of its calls takes 20 seconds.
      let reader = cluster.task(on: 0) { _ in for await _ in cluster[1].store("nothing", of: String.self).changes() {} }
      var begun = 0
      for await _ in changes {
        begun += 1
        if begun == 100 { break }
      }
      let span = await cluster.clock.measure { await cluster.leave(1, timeout: .seconds(3_600)) }
      #expect(span < .seconds(15))
      var written = 0
      for writer in writers {
        let (count, end) = try await writer.value
        #expect(end.code == .stopped)
        #expect(!end.mayBeApplied)
        written += count
      }
      #expect(try await cluster[0].store("calls").entries().count == written)
      try await reader.value
    }
  }

  @Test("a request ends with its session when its peer dies, and may have been carried out")
  func death() async throws {
    try await withCluster(3) { cluster in
      let gate = Gate()
      cluster[1].handlers.onRequest { _ in
        await gate.wait()
        return []
      }
      let id = cluster[1].id
      // The timeout is far longer than the test, so that only the end of the session ends the request.
      let asked = cluster.task(on: 0) { _ in try await cluster[0].request([7], to: id, timeout: .seconds(3_600)) }
      try await cluster.wait { gate.count == 1 }
      await cluster.crash(1)
      let error = await #expect(throws: MessageError.self) { try await asked.value }
      #expect(error?.code == .unknown)
      #expect(error?.mayHaveArrived == true)
      gate.open()
    }
  }

  /// Asks any available member, and another one if the request has certainly not arrived.
  private static func ask(_ number: Int, from caller: Mesh) async throws -> Int {
    while true {
      guard let member = caller.members.first(where: { $0.isAvailable && $0.id != caller.id }) else {
        try await caller.clock.sleep(for: .milliseconds(1))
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
    let done = Mutex<[Int: Int]>([:])
    try await withCluster(4) { configuration in
      configuration.handlers.onRequest(Int.self) { number, _ in
        done.withLock { $0[number, default: 0] += 1 }
        return number
      }
    } test: { cluster in
      let caller = cluster[0]
      cluster.delayLinks(of: caller, by: .milliseconds(5))
      let restarts = Gate()
      let calls = (0..<8).map { first in
        cluster.task(on: 0) { _ in
          var number = first
          while !restarts.isOpen {
            let answer = try await Self.ask(number, from: caller)
            #expect(answer == number)
            number += 8
          }
          return number / 8
        }
      }
      for place in 1...3 {
        await cluster.leave(place)
        try await cluster.restart(place)
        try await cluster.wait { caller.members.count == 4 }
      }
      restarts.open()
      var count = 0
      for call in calls { count += try await call.value }
      #expect(count > 0)
      #expect(done.withLock { $0.count == count && $0.values.allSatisfy { $0 == 1 } })
    }
  }

  @Test("a member that stands still is not responsive, long before it could be dead, and is again with its first word")
  func pause() async throws {
    try await withCluster(3) { cluster in
      let id = cluster[1].id
      let seen = Mutex<[Bool]>([])
      // The iterator begins here, because the task may start after the first event.
      let events = cluster[0].events.makeAsyncIterator()
      let watcher = cluster.task(on: 2) { _ in
        var events = events
        while let event = await events.next() {
          if case .responsivenessChanged(let member) = event, member.id == id {
            seen.withLock { $0.append(member.isResponsive) }
          }
        }
      }
      cluster.pause(1)
      let waiting = cluster.task(on: 0) { _ in try await cluster[0].send([1], to: id, options: .acknowledged) }
      try await cluster.wait { cluster[0].member(id)?.isResponsive == false }
      try await cluster.wait { seen.withLock { $0.first } == false }
      cluster.resume(1)
      try await cluster.wait { cluster[0].member(id)?.isResponsive == true }
      try await cluster.wait { seen.withLock { $0.last } == true }
      _ = await waiting.result
      await cluster.crash(0)
      try await watcher.value
    }
  }

  @Test("waiting until a node is admitted ends with its admission, with its end, and with the waiting task")
  func admission() async throws {
    try await withCluster(1) { cluster in
      try await cluster[0].waitUntilAdmitted()
      await cluster.crash(0)
      let searching = try await cluster.addMember()
      let cancelled = cluster.task(on: searching) { try await $0.waitUntilAdmitted() }
      try await cluster.run(for: .milliseconds(10))
      cancelled.cancel()
      let error = await #expect(throws: MeshError.self) { try await cancelled.value }
      #expect(error?.code == .cancelled)
      let waiting = cluster.task(on: searching) { try await $0.waitUntilAdmitted() }
      try await cluster.run(for: .milliseconds(10))
      // Unlike a crash, a shutdown does not cancel the task.
      await searching.shutdown()
      let stopped = await #expect(throws: MeshError.self) { try await waiting.value }
      #expect(stopped?.code == .stopped)
    }
  }

  @Test(
    "a process whose seed node dies before it sends the member list has not joined, until the seed node returns",
    arguments: [false, true])
  func withoutList(leaves: Bool) async throws {
    try await withCluster(1) { cluster in
      let (seed, starting) = (cluster[0], cluster.task { try await cluster.addMember() })
      try await cluster.wait { seed.members.count == 2 }
      await cluster.crash(0)
      let joiner = try await starting.value
      let events = cluster.task(on: joiner) { mesh in
        var isAdmitted = false
        for await case .admitted in mesh.events { isAdmitted = true }
        return isAdmitted
      }
      let waiting = cluster.task(on: joiner) { try await $0.waitUntilAdmitted() }
      try await cluster.run(for: .seconds(30))
      #expect(joiner.phase == .joining && !joiner.isCoordinator)
      #expect(joiner.health.summary.contains("no member has sent the member list"))
      await #expect(throws: (any Error).self) { try await cluster.connectClient(through: [1]) }
      if leaves {
        await joiner.leave()
        #expect(try await !events.value)
      } else {
        try await cluster.restart(0)
        try await waiting.value
        try await cluster.settle()
      }
    }
  }
}
