import Shoal
import ShoalTesting
import Synchronization
import MeshTestSupport
import TestSupport
import Testing

@Suite("Pings", .timeLimit(.minutes(20)))
struct PingTests {
  @Test("a member without any handler answers both ways", arguments: PingPath.allCases)
  func answers(path: PingPath) async throws {
    try await withCluster(2) { cluster in
      let (asker, answerer) = (cluster[0], cluster[1])
      for _ in 0..<20 {
        let roundTrip = try await asker.ping(answerer.myself.id, over: path, timeout: .seconds(60))
        #expect(roundTrip > .zero)
      }
      #expect(answerer.counter("messages_unhandled") == 0)
    }
  }

  @Test("a member whose handlers are all busy answers")
  func busy() async throws {
    try await withCluster(2) { cluster in
      let (asker, answerer) = (cluster[0], cluster[1])
      let (gate, opener) = AsyncStream.makeStream(of: Void.self)
      let begun = Mutex(false)
      answerer.handlers.onMessage { _ in
        begun.withLock { $0 = true }
        for await _ in gate { break }
      }
      for _ in 0..<200 { try await asker.send([UInt8](repeating: 7, count: 10_000), to: answerer.myself.id) }
      try await cluster.wait { begun.withLock { $0 } }
      for path in PingPath.allCases {
        #expect(try await asker.ping(answerer.myself.id, over: path, timeout: .seconds(60)) > .zero)
      }
      opener.finish()
    }
  }

  @Test("many at once get an answer each, or are told that they are too many")
  func many() async throws {
    try await withCluster(2) { cluster in
      let (asker, answerer) = (cluster[0], cluster[1])
      let id = answerer.myself.id
      let codes = await withTaskGroup(of: MessageError.Code?.self) { group in
        for _ in 0..<200 {
          group.addTask {
            do throws(MessageError) {
              _ = try await asker.ping(id, timeout: .seconds(60))
              return nil
            } catch { return error.code }
          }
        }
        var codes: [MessageError.Code?] = []
        for await code in group { codes.append(code) }
        return codes
      }
      #expect(codes.count == 200)
      #expect(codes.contains(nil))
      #expect(codes.allSatisfy { $0 == nil || $0 == .outboxFull })
    }
  }

  @Test("nobody waits in vain: not for outsiders, not for the dead, not on a node that has stopped")
  func errors() async throws {
    try await withCluster(2) { cluster in
      let (asker, answerer) = (cluster[0], cluster[1])
      let id = answerer.myself.id
      for path in PingPath.allCases {
        let outsider = await #expect(throws: MessageError.self) {
          _ = try await asker.ping(NodeID(high: 1, low: 1), over: path)
        }
        #expect(outsider?.code == .notMember)
        let itself = await #expect(throws: MessageError.self) { _ = try await asker.ping(asker.myself.id, over: path) }
        #expect(itself?.code == .notMember)
      }
      cluster.pause(answerer)
      let late = await #expect(throws: MessageError.self) { _ = try await asker.ping(id, timeout: .milliseconds(20)) }
      #expect(late?.code == .timedOut)
      let task = cluster.task(on: 0) { _ in try await asker.ping(id, timeout: .seconds(600)) }
      task.cancel()
      let result = await task.result
      let cancelled = #expect(throws: MessageError.self) { _ = try result.get() }
      #expect(cancelled?.code == .cancelled)
      let waiting = cluster.task(on: 0) { _ in try await asker.ping(id, timeout: .seconds(600)) }
      try await cluster.wait { asker.readEngine { $0.footprint.pendingPings } >= 2 }
      // Unlike a crash, a shutdown does not cancel the task.
      await asker.shutdown()
      let ended = await waiting.result
      let stopped = #expect(throws: MessageError.self) { _ = try ended.get() }
      #expect(stopped?.code == .stopped)
      for path in PingPath.allCases {
        let after = await #expect(throws: MessageError.self) { _ = try await asker.ping(id, over: path) }
        #expect(after?.code == .stopped)
      }
    }
  }
}
