import Shoal
import ShoalAdmin
import Testing

/// The list of members in pages, over the HTTP API.
struct MemberPageTests {
  @Test("pages list each member once, although members leave meanwhile, and bad parameters get status 400")
  func pages() async throws {
    try await AgentHarness.run { agent in
      func get(_ query: String) async throws -> HTTPAnswer {
        try await AdminHTTPTransport(address: agent.server.address, timeout: .seconds(90)).perform(
          "GET", "/v1/members?\(query)")
      }
      var others: [Mesh] = []
      for name in ["b", "c"] { others.append(try await AgentHarness.mesh(named: name, seeds: [agent.mesh.endpoint])) }
      #expect(try await agent.waits { agent.mesh.members.count == 3 })
      let first = try ReportCoding.decode(MembersReport.self, from: try await get("pageSize=2").body)
      for other in others { await other.leave() }
      #expect(try await agent.waits { agent.mesh.members.count == 1 })
      let token = try #require(first.nextPageToken)
      let second = try ReportCoding.decode(
        MembersReport.self, from: try await get("pageSize=2&pageToken=\(token)").body)
      #expect(first.members.count == 2 && second.nextPageToken == nil)
      #expect((first.members + second.members).map(\.member.name).sorted() == ["a", "b", "c"])
      for query in ["pageSize=0", "pageToken=next"] { #expect(try await get(query).status == 400) }
    }
  }
}
