import Foundation
import Shoal
import ShoalAdmin
import ShoalCore
import Testing

/// What an agent finds out from other members for its operators, and does there for them.
@Suite struct DetailTests {
  private func ask<Report: Decodable>(
    _ path: String, _ type: Report.Type, of agent: AgentHarness
  ) async throws -> Report {
    let answer = try await AdminHTTPTransport(address: agent.server.address, timeout: .seconds(60)).perform("GET", path)
    return try ReportCoding.decode(type, from: answer.body)
  }

  /// Waits until the history of an agent has a matching event.
  private func records(at agent: AgentHarness, _ matches: (EventReport) -> Bool) async throws -> Bool {
    try await agent.waits {
      try await ask("/v1/history", HistoryReport.self, of: agent).events.contains(where: matches)
    }
  }

  @Test("any agent drains another member and ends that, and says when there is none of the name")
  func remoteDrain() async throws {
    try await AgentHarness.run(beside: ["b", "c"]) { agent, others in
      #expect(try await agent.client.drain("b", timeout: 0).draining)
      #expect(others[0].drainProgress.isDraining && !others[1].drainProgress.isDraining)
      // The agent merges unread events about one member, so the drain must be in its history before it ends.
      #expect(try await records(at: agent) { $0.kind == "updated" && $0.member?.flags.contains(.draining) == true })
      #expect(try await !agent.client.drain("b", timeout: nil).draining)
      #expect(!others[0].drainProgress.isDraining)
      var drains: [Bool] = []
      for _ in 0..<60_000 where drains.count < 2 {
        drains = try await ask("/v1/history", HistoryReport.self, of: agent).events.filter { $0.kind == "updated" }
          .compactMap { $0.member?.flags.contains(.draining) }
      }
      #expect(drains == [true, false])
      _ = try await agent.client.drain("a", timeout: 0)
      #expect(agent.mesh.drainProgress.isDraining)
      let error = await #expect(throws: AdminError.self) { try await agent.client.drain("d", timeout: 0) }
      #expect(error?.code == .unknownMember)
    }
  }

  @Test("an agent knows since when each member runs, and how far apart their clocks are")
  func details() async throws {
    try await AgentHarness.run(beside: ["b", "c"]) { agent, _ in
      let members = try await ask("/v1/details", ClusterMemberStatsReport.self, of: agent).members
      #expect(members.map(\.name) == ["a", "b", "c"])
      let now = Date().timeIntervalSince1970 * 1_000
      for member in members {
        // One machine has one clock; the answer may have waited.
        #expect(abs(member.clockOffset) <= member.roundTrip + 1)
        #expect(Double(member.started) <= now && member.partitions == nil && member.storeLimit == nil)
      }
    }
  }

  @Test("an agent that starts late knows what has happened before, and which member is missing")
  func history() async throws {
    try await AgentHarness.run(beside: ["b", "c"]) { agent, others in
      await others[1].shutdown()
      #expect(try await agent.waits { agent.mesh.departed.contains { $0.name == "c" && $0.status == .dead } })
      // The late agent asks for the history only once.
      #expect(try await records(at: agent) { $0.kind == "died" && $0.member?.name == "c" })
      try await AgentHarness.run(named: "d", seeds: [agent.mesh.endpoint]) { late in
        var events: [EventReport] = []
        for _ in 0..<60_000 where !events.contains(where: { $0.kind == "died" }) {
          events = try await ask("/v1/history", HistoryReport.self, of: late).events
        }
        #expect(
          events.contains { $0.kind == "died" && $0.member?.name == "c" && $0.why?.contains("Suspected by") == true })
        #expect(!late.mesh.departed.contains { $0.name == "c" })
        var first: EventReport?
        do {
          try await late.client.watch { event in
            first = event
            throw CancellationError()
          }
        } catch is CancellationError {}
        #expect(first?.members?.contains { $0.name == "c" && $0.status == .dead } == true)
        // The record of c has not come to d, and d can have c evicted nevertheless.
        #expect(try await late.client.evict("c").status == "dead")
        #expect(try await agent.waits { agent.mesh.departed.contains { $0.name == "c" && $0.status == .left } })
      }
    }
  }

  private func status(of agent: AgentHarness, from origin: String) async throws -> Int {
    let headers = [("Origin", origin), ("Authorization", agent.token.bearer)]
    return try await AdminHTTPTransport(address: agent.server.address, timeout: .seconds(60)).perform(
      "POST", "/v1/undrain", headers: headers
    ).status
  }

  @Test("the agent's own page may act with a token, and a page of another server may not")
  func origins() async throws {
    try await AgentHarness.run { agent in
      var answers: [Int] = []
      for origin in ["http://\(agent.server.address)", "http://evil.example", "http://127.0.0.1:1", "null"] {
        answers.append(try await status(of: agent, from: origin))
      }
      #expect(answers == [200, 403, 403, 403])
      #expect(try await ask("/v1/access", [String: String].self, of: agent) == ["role": "read"])
    }
  }
}
