import Foundation
import NIOCore
import NIOPosix
import Programs
import Shoal
import ShoalAdmin
import Testing

/// The placement of keys, over the control API.
struct PlacementRoutesTests {
  private func get(_ path: String, _ server: AdminServer, known: String? = nil) async throws -> HTTPAnswer {
    try await AdminHTTPTransport(address: server.address, timeout: .seconds(90))
      .perform("GET", path, headers: known.map { [("If-None-Match", $0)] } ?? [])
  }

  private func version(_ answer: HTTPAnswer) throws -> String {
    try ReportCoding.decode(PlacementReport.self, from: answer.body).version
  }

  @Test("the map has a version that changes just when it does, and a question for the next one waits for it")
  func map() async throws {
    try await AgentHarness.run(placement: .init()) { agent in
      #expect(try await agent.waits { agent.mesh.placement.isComplete })
      let first = try await get("/v1/placement", agent.server)
      let known = try version(first)
      #expect(try await get("/v1/placement", agent.server).body == first.body)
      #expect(try await get("/v1/placement", agent.server, known: "\"\(known)\"").status == 304)
      async let next = get("/v1/placement?after=\(known)&wait=60", agent.server)
      let other = try await AgentHarness.mesh(named: "b", seeds: [agent.mesh.endpoint], placement: .init())
      #expect(try await version(next) != known)
      let key = try await get("/v1/placement/user%3A7", agent.server)
      let report = try ReportCoding.decode(KeyPlacementReport.self, from: key.body)
      #expect(report.key == "user:7" && report.partition == 40 && !report.holders.isEmpty)
      #expect(try UInt64(#require(report.hash), radix: 16).map { $0 % 256 } == 40)
      #expect(try await get("/v1/placement?wait=soon", agent.server).status == 400)
      await other.shutdown()
    }
  }

  @Test("with addresses=true, the ETag and a long poll also follow the members' addresses")
  func addresses() async throws {
    try await AgentHarness.run(placement: .init()) { agent in
      #expect(try await agent.waits { agent.mesh.placement.isComplete })
      let path = "/v1/placement?addresses=true"
      let tag = try await FinishedProgram.run([
        "/usr/bin/env", "curl", "-so", "/dev/null", "-w", "%header{etag}", "http://\(agent.server.address)\(path)",
      ]).text
      #expect(try await get(path, agent.server, known: tag).status == 304)
      async let next = get(path + "&wait=60", agent.server, known: tag)
      try await agent.mesh.setTags(["service": "10.0.0.5:80"])
      let report = try ReportCoding.decode(PlacementReport.self, from: try await next.body)
      #expect(report.nodes?.map(\.service) == ["10.0.0.5:80"])
      #expect(try await get(path, agent.server, known: tag).status == 200)
    }
  }

  @Test("the map names its hash, and the name and the address of each owner")
  func owners() async throws {
    try await AgentHarness.run(placement: .init()) { agent in
      #expect(try await agent.waits { agent.mesh.placement.isComplete })
      let report = try ReportCoding.decode(
        PlacementReport.self, from: try await get("/v1/placement", agent.server).body)
      let owner = try #require(report.nodes?[report.partitions[40].holders[0]])
      #expect(report.hash == "fnv1a64-splitmix64")
      #expect(owner.name == agent.mesh.myself.name && owner.address == agent.mesh.endpoint.description)
    }
  }

  @Test("the stream of events tells when partitions move to a newcomer, and when they have moved")
  func rebalancing() async throws {
    try await AgentHarness.run(placement: .init()) { agent in
      #expect(try await agent.waits { agent.mesh.placement.isComplete })
      let other = try await AgentHarness.mesh(named: "b", seeds: [agent.mesh.endpoint], placement: .init())
      var told: [EventReport] = []
      do {
        try await agent.client.watch { event in
          told += (event.history ?? [event]).filter { $0.rebalancing != nil }
          if told.last?.kind == "rebalancing ended" { throw CancellationError() }
        }
      } catch is CancellationError {}
      #expect(told.map(\.kind) == ["rebalancing", "rebalancing ended"])
      for event in told {
        #expect(event.rebalancing?.partitions == 256)
        #expect(event.rebalancing?.causes == [.init(name: "b", change: "joined")])
        #expect(event.why?.hasSuffix("because b joined") == true)
      }
      #expect(told.map { $0.rebalancing?.seconds != nil } == [false, true])
      await other.shutdown()
    }
  }

  @Test("an agent that places nothing says so")
  func off() async throws {
    try await AgentHarness.run { agent in
      let answer = try await get("/v1/placement", agent.server)
      #expect(answer.status == 404)
      #expect(String(decoding: answer.body, as: UTF8.self).contains("--copies"))
    }
  }
}
