import Shoal
import ShoalAdmin
import Testing

/// A cluster in which only some members run placement.
struct PartialPlacementTests {
  @Test("an agent without placement lets a member with it judge a restart, and does not drain that member")
  func unknownPartitions() async throws {
    try await AgentHarness.run { agent in
      let seeds = [agent.mesh.endpoint]
      let keeper = try await AgentHarness.mesh(named: "keeper", seeds: seeds, placement: PlacementConfiguration())
      let plain = try await AgentHarness.mesh(named: "plain", seeds: seeds)
      func safety(of name: String) async throws -> HTTPAnswer {
        try await AdminHTTPTransport(address: agent.server.address, timeout: .seconds(90)).perform(
          "GET", "/safe?member=\(name)")
      }
      #expect(try await agent.waits { agent.mesh.members.count == 3 && agent.mesh.isConverged })
      let answer = try await safety(of: "keeper")
      #expect(!String(decoding: answer.body, as: UTF8.self).contains("ask its own agent"))
      #expect(!String(decoding: try await safety(of: "plain").body, as: UTF8.self).contains("ask its own agent"))
      let refusal = await #expect(throws: AdminError.self) { try await agent.client.drain("keeper", timeout: 1) }
      #expect(refusal?.code == .refused && keeper.myself.isAvailable)
      for other in [keeper, plain] { await other.shutdown() }
    }
  }
}
