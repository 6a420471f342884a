import Shoal
import ShoalTesting
import Synchronization
import Testing

/// Request handlers that wait, and the other messages of their senders.
@Suite(.timeLimit(.minutes(20))) struct WaitingRequestTests {
  private static let document = [UInt8](repeating: 0, count: 100_000)

  @Test("large requests can wait for further requests of the same sender")
  func cycle() async throws {
    try await withCluster(2) { cluster in
      // The first byte counts the hops that are left.
      for mesh in cluster.members {
        mesh.handlers.onRequest { message in
          guard message.bytes[0] > 0 else { return [7] }
          try await mesh.clock.sleep(for: .milliseconds(500))
          return try await mesh.request([message.bytes[0] - 1], to: message.sender)
        }
      }
      let requests = (0..<30).map { _ in
        cluster.task(on: 0) { try await $0.request([2] + Self.document, to: cluster[1].id) }
      }
      for request in requests {
        let answer = try await request.value
        #expect(answer == [7])
      }
    }
  }

  @Test("requests that fill receiveLimitInAll slow their sender down, and all are answered")
  func limit() async throws {
    try await withCluster(2) { configuration in
      configuration.messaging.receiveLimit = 256 << 10
      configuration.messaging.receiveLimitInAll = 2 << 20
    } test: { cluster in
      let begun = Atomic(0)
      cluster[1].handlers.onRequest { _ in
        begun.add(1, ordering: .relaxed)
        try await cluster.clock.sleep(for: .seconds(2))
        return []
      }
      for _ in 0..<2 {
        begun.store(0, ordering: .relaxed)
        let requests = (0..<35).map { _ in
          cluster.task(on: 0) { try await $0.request(Self.document, to: cluster[1].id) }
        }
        try await cluster.run(for: .seconds(1))
        let count = begun.load(ordering: .relaxed)
        #expect((21...23).contains(count))
        for request in requests { _ = try await request.value }
      }
    }
  }
}
