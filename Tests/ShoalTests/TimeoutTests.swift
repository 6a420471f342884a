import Shoal
import ShoalRecipes
import ShoalTesting
import TestSupport
import Testing

/// Calls end at their timeouts, and calls that would wait for their own task end at once.
@Suite(.timeLimit(.minutes(20))) struct TimeoutTests {
  private static let timeout = Duration.milliseconds(300)

  @Test("each call ends at its timeout while no other process answers")
  func silence() async throws {
    try await withStores(2) { configuration in
      configuration.messaging.outboxLimit = 65_536
      configuration.detection.probeInterval = .seconds(10)
    } test: { cluster in
      let client = try await cluster.connectClient(through: [0])
      cluster.partition(["node-1", "client"], from: ["node-0"])
      cluster.partition(["node-1"], from: ["client"])
      let (mesh, peer, timeout) = (cluster[1], cluster[0].id, Self.timeout)
      let (short, long) = ([UInt8]([1]), [UInt8](repeating: 0, count: 40_000))
      func check<Value>(line: Int = #line, _ call: () async throws -> Value) async {
        let begin = cluster.elapsed
        _ = try? await call()
        #expect(cluster.elapsed - begin <= timeout + .milliseconds(2), "the call in line \(line)")
      }
      await check { try await mesh.request(short, to: peer, timeout: timeout) }
      await check { try await mesh.request(short, retrying: { peer }, timeout: timeout) }
      await check { try await mesh.publish(short, to: Topic("t", order: .total), timeout: timeout) }
      await check { try await mesh.broadcast(long, timeout: timeout) }
      await check { try await mesh.publish(long, to: Topic("t"), timeout: timeout) }
      await check { try await mesh.ping(peer, timeout: timeout) }
      await check { try await mesh.ping(peer, over: .channel, timeout: timeout) }
      await check { try await mesh.join("10.9.9.9:7946", timeout: timeout) }
      await check { try await mesh.elect(timeout: timeout) }
      await check { try await RateLimiter("l", on: mesh, limit: 1, per: .seconds(1), timeout: timeout).take() }
      await check { try await client.request(short, to: peer, timeout: timeout) }
      await check { try await client.request(short, to: NodeID(high: 1, low: 1), timeout: timeout) }
      await check { try await client.publish(short, to: Topic("t"), timeout: timeout) }
      for var store in [mesh.store("s", of: Int.self), client.store("s", of: Int.self)] {
        store.bytes.timeout = timeout
        await check { try await store.get("k") }
        await check { try await store.set("k", 1) }
        await check { try await store.update("k") { ($0 ?? 0) + 1 } }
      }
      await check { await client.close(timeout: timeout) }
    }
  }

  @Test("an update that always loses against other writers ends at its timeout")
  func contention() async throws {
    try await withStores(2) { cluster in
      var store = try await cluster.connectClient().store("s", of: Int.self)
      store.bytes.timeout = .seconds(1)
      cluster.delayLinks(of: "client", by: .milliseconds(40))
      cluster.task(on: 0) { mesh in
        while true {
          try await mesh.store("s", of: Int.self).set("k", 0)
          try await mesh.clock.sleep(for: .milliseconds(20))
        }
      }
      let begin = cluster.elapsed
      do { Issue.record("\(try await store.update("k") { _ in 1 } ?? 0) was written") } catch {
        #expect((error as? StoreError)?.code == .conditionFailed)
      }
      #expect(cluster.elapsed - begin < .milliseconds(1_010))
    }
  }

  @Test("a task that asks for its own lock gets an error, also through another lock, and a new task waits its turn")
  func nestedLock() async throws {
    try await withStores(2) { cluster in
      let (outer, inner) = (ClusterLock("a", on: cluster[0]), ClusterLock("b", on: cluster[0]))
      let error = await #expect(throws: StoreError.self) {
        try await outer.withLock { _ in try await inner.withLock { _ in try await outer.withLock { $0 } } }
      }
      #expect(error?.code == .invalidInput)
      let (token, later) = try await outer.withLock { token in
        let later = cluster.task { try await outer.withLock { $0 } }
        try await cluster.run(for: .seconds(11))
        return (token, later)
      }
      #expect(try await later.value > token)
      #expect(cluster.logCount(with: "a task started inside withLock waits for the same lock") == 1)
    }
  }

  @Test(
    "leave does not wait for the handler or loop that calls it", arguments: ["message", "request", "topic", "loop"])
  func leaveInHandler(kind: String) async throws {
    try await withCluster(2) { cluster in
      let (leaver, seen, begin) = (cluster[1], SeenTexts(), cluster.elapsed)
      @Sendable func leave() async {
        await leaver.leave()
        seen.note("\(leaver.phase)", at: "end")
      }
      leaver.handlers.onMessage { _ in await leave() }
      leaver.handlers.onTopic(Topic("topic")) { _ in await leave() }
      leaver.handlers.onRequest { _ in
        await leave()
        return []
      }
      cluster.task(on: 1) { for await _ in $0.subscribe(to: Topic("loop")) { await leave() } }
      switch kind {
      case "message": try await cluster[0].send([1], to: leaver.id)
      case "request": _ = try? await cluster[0].request([1] as [UInt8], to: leaver.id)
      default: _ = try await cluster[0].publish([1] as [UInt8], to: Topic(kind))
      }
      try await cluster.wait { seen["end"] == ["stopped"] }
      #expect(cluster.elapsed - begin < .seconds(5) && cluster[0].status(of: leaver.id) == .left)
      #expect(
        cluster.logCount(with: "error: deadlock: a request handler awaits leave()") == (kind == "request" ? 1 : 0))
    }
  }

  @Test("a handler that fills its own queue gets an error, and another task waits for room")
  func ownQueue() async throws {
    try await withCluster(1) {
      $0.messaging.outboxLimit = 65_536
    } test: { cluster in
      let (mesh, seen, bytes) = (cluster[0], SeenTexts(), [UInt8](repeating: 0, count: 40_000))
      mesh.handlers.onMessage { message in
        guard message.bytes.isEmpty else { return seen.note("large", at: "handled") }
        do throws(MessageError) { for _ in 0..<2 { try await mesh.send(bytes, to: mesh.id) } } catch {
          seen.note("\(error.code)", at: "handled")
        }
      }
      try await mesh.send([UInt8](), to: mesh.id)
      try await cluster.wait { seen["handled"] == ["outboxFull", "large"] }
      for _ in 0..<3 { try await mesh.send(bytes, to: mesh.id) }
      try await cluster.wait { seen["handled"].count == 5 }
    }
  }
}
