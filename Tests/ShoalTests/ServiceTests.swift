import Shoal
import ShoalTesting
import MeshTestSupport
import TestSupport
import Testing

@Suite("The end of a mesh, by itself and as a service", .timeLimit(.minutes(20)))
struct ServiceTests {
  @Test("a member that leaves waits for its messages, up to its limit")
  func limit() async throws {
    try await withCluster(2) { cluster in
      let (silent, leaving) = (cluster[0], cluster[1])
      let id = silent.myself.id
      cluster.pause(silent)
      let waiting = cluster.task(on: 1) { try await $0.send([1], to: id, options: .acknowledged) }
      try await cluster.wait { leaving.counter("messages_accepted") >= 1 }
      await leaving.leave(timeout: .milliseconds(100))
      #expect(leaving.phase == .stopped)
      let result = await waiting.result
      let error = #expect(throws: MessageError.self) { try result.get() }
      #expect(error.map { [.notDelivered, .unknown, .stopped].contains($0.code) } == true)
    }
  }
}
