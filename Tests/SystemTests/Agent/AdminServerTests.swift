import Foundation
import NIOCore
import NIOPosix
import Programs
import Shoal
import ShoalAdmin
import ShoalCore
import Testing

/// The control API of a real node over a real socket.
struct AdminServerTests {
  /// Sends a request, and expects this status. All answers but a success must contain an error.
  private func expect(
    _ status: Int, _ server: AdminServer, _ method: String, _ path: String, _ headers: [(String, String)] = [],
    sourceLocation: SourceLocation = #_sourceLocation
  ) async throws {
    let answer = try await AdminHTTPTransport(address: server.address, timeout: .seconds(60))
      .perform(method, path, headers: headers)
    #expect(answer.status == status, sourceLocation: sourceLocation)
    if answer.status != 200 {
      #expect(throws: Never.self, sourceLocation: sourceLocation) {
        try ReportCoding.decode(ErrorReport.self, from: answer.body)
      }
    }
  }

  @Test("the members are listed with exactly the documented keys")
  func members() async throws {
    try await AgentHarness.run { agent in
      let answer = try await AdminHTTPTransport(address: agent.server.address, timeout: .seconds(60))
        .perform("GET", "/v1/members")
      let object = try #require(try JSONSerialization.jsonObject(with: answer.body) as? [String: Any])
      #expect(Set(object.keys) == ["fingerprint", "converged", "isolated", "members", "version"])
      #expect((object["fingerprint"] as? String)?.count == 16)
      let list = try #require(object["members"] as? [[String: Any]])
      #expect(
        list.map { Set($0.keys) } == [
          [
            "name", "id", "address", "status", "responsive", "incarnation", "seniority", "role", "flags", "eligible",
            "tags", "metadataVersion", "release", "self", "available",
          ]
        ])
      let report = try await AdminClient(address: agent.server.address, timeout: .seconds(60)).members()
      #expect(report.members.map(\.name) == ["a"])
      #expect(report.members.map(\.id) == [agent.mesh.id])
      #expect(report.members.map(\.isSelf) == [true])
      #expect(report.members.map(\.tags) == [["zone": "eu1"]])
    }
  }

  @Test("the node tells its versions, state and counters")
  func myself() async throws {
    try await AgentHarness.run { agent in
      let report = try await AdminClient(address: agent.server.address, timeout: .seconds(60)).myself()
      #expect(report.member.name == "a")
      #expect(report.state == "admitted")
      #expect(report.versions.shoal == ShoalVersion.current)
      #expect(report.versions.protocolLowest == 1)
      #expect(Set(report.counters.keys) == Set(agent.mesh.counters.map(\.name)))
    }
  }

  @Test("a member is explained by name, and an unknown name is not found")
  func explanation() async throws {
    try await AgentHarness.run { agent in
      let client = AdminClient(address: agent.server.address, timeout: .seconds(60))
      let report = try await client.explanation(of: "a")
      #expect(report.records.map(\.member.name) == ["a"])
      let error = await #expect(throws: AdminError.self) { try await client.explanation(of: "no such/ñame?") }
      #expect(error?.code == .unknownMember)
      #expect(error?.message.contains("no such/ñame?") == true)
    }
  }

  @Test("metadata comes as the bytes that it is, and not at all of nobody")
  func metadata() async throws {
    try await AgentHarness.run { agent in
      let client = AdminClient(address: agent.server.address, timeout: .seconds(60))
      #expect(try await client.metadata(of: "a").isEmpty)
      let bytes = (0..<65_536).map { UInt8(truncatingIfNeeded: $0) }
      try await agent.mesh.setMetadata(bytes)
      #expect(try await client.metadata(of: "a") == bytes)
      #expect(try await client.metadata(of: String(agent.mesh.myself.id.description.prefix(8))) == bytes)
      #expect(try await client.members().members.map(\.metadataVersion) == [1])
      let error = await #expect(throws: AdminError.self) { try await client.metadata(of: "nobody") }
      #expect(error?.code == .unknownMember)
    }
  }

  @Test("a node leaves when asked with its token, and says so")
  func leave() async throws {
    try await AgentHarness.run { agent in
      let client = AdminClient(address: agent.server.address, token: agent.token, timeout: .seconds(15))
      let report = try await client.leave()
      #expect(report == LeaveReport(name: "a"))
      #expect(agent.mesh.phase == .stopped)
    }
  }

  @Test("without the token a node stays")
  func leaveRefused() async throws {
    try await AgentHarness.run { agent in
      for (token, code) in [(nil, AdminError.Code.noToken), (AdminToken.random(), .wrongToken)] {
        let client = AdminClient(address: agent.server.address, token: token, timeout: .seconds(60))
        let error = await #expect(throws: AdminError.self) { try await client.leave() }
        #expect(error?.code == code)
      }
      #expect(agent.mesh.phase == .admitted)
    }
  }

  @Test("pages, foreign hosts, unknown paths and wrong methods get an error in JSON")
  func refusals() async throws {
    try await AgentHarness.run { agent in
      let server = agent.server
      try await expect(200, server, "GET", "/v1/self")
      try await expect(403, server, "GET", "/v1/self", [("Origin", "http://evil.example")])
      try await expect(403, server, "GET", "/v1/self", [("Host", "evil.example")])
      try await expect(404, server, "GET", "/nothing")
      try await expect(404, server, "GET", "/v1/leave")
      try await expect(401, server, "POST", "/v1/members")
      try await expect(404, server, "POST", "/v1/members", [("Authorization", agent.token.bearer)])
      try await expect(400, server, "GET", "/v1/members/%zz")
      let page = [("Authorization", agent.token.bearer), ("Origin", "http://localhost")]
      try await expect(403, server, "POST", "/v1/leave", page)
      #expect(agent.mesh.phase == .admitted)
    }
  }

  @Test("a parameter that is unknown, wrong or given twice is refused and named")
  func parameters() async throws {
    try await AgentHarness.run { agent in
      for (method, path, named) in [
        ("GET", "/v1/members?nmae=a", "nmae"), ("GET", "/v1/self?x", "x"), ("GET", "/v1/members/a?json=true", "json"),
        ("GET", "/v1/coordinator?history=true", "history"), ("POST", "/v1/leave?now=true", "now"),
        ("POST", "/v1/members/a/messages?acknowledged=yes", "acknowledged"),
        ("POST", "/v1/members/a/messages?aknowledged=true", "aknowledged"),
        ("POST", "/v1/broadcast?topic=t&order=causal&order=total", "order"), ("POST", "/v1/listen?topics=t", "topics"),
        ("POST", "/v1/broadcast?order=total", "topic="),
      ] {
        let answer = try await AdminHTTPTransport(address: agent.server.address, timeout: .seconds(60))
          .perform(method, path, headers: [("Authorization", agent.token.bearer)])
        #expect(answer.status == 400)
        let report = try ReportCoding.decode(ErrorReport.self, from: answer.body)
        #expect(report.error.contains(named))
      }
      #expect(agent.mesh.phase == .admitted)
    }
  }

  @Test("a NodeID is known in upper case as well")
  func upperCase() async throws {
    try await AgentHarness.run { agent in
      let id = agent.mesh.myself.id.description.uppercased()
      let report = try await agent.client.explanation(of: id)
      #expect(report.records.map(\.member.name) == ["a"])
      let metadata = try await agent.client.metadata(of: String(id.prefix(8)))
      #expect(metadata.isEmpty)
    }
  }

  @Test("before there is a mesh the address is taken, the token is written, and clients are told to ask again")
  func beforeMesh() async throws {
    try await withFolder { folder in
      let configuration = AdminServer.Configuration(
        address: try AdminAddress("127.0.0.1:0"), logger: AgentHarness.silent, tokenPath: { "\(folder)/\($0).token" })
      let server = try await AdminServer.start(configuration)
      #expect(FileManager.default.fileExists(atPath: "\(folder)/\(server.address.port).token"))
      try await expect(503, server, "GET", "/v1/self")
      var second = configuration
      second.address = server.address
      let error = await #expect(throws: AdminError.self) { _ = try await AdminServer.start(second) }
      #expect(error?.code == .addressUnavailable)
      let mesh = try await AgentHarness.mesh()
      server.serve(mesh)
      try await expect(200, server, "GET", "/v1/self")
      await server.shutdown()
      await mesh.shutdown()
      #expect(try FileManager.default.contentsOfDirectory(atPath: folder).isEmpty)
    }
  }

  @Test("beyond loopback nothing starts without a token file")
  func beyondLoopback() async throws {
    let mesh = try await AgentHarness.mesh()
    let error = await #expect(throws: AdminError.self) {
      _ = try await AdminServer.start(.init(address: AdminAddress("0.0.0.0:0"), logger: AgentHarness.silent), for: mesh)
    }
    #expect(error?.code == .noToken)
    await mesh.shutdown()
  }

  @Test("with an operator's token file no other file is written, and that token counts")
  func operatorToken() async throws {
    try await withFolder { folder in
      let token = AdminToken.random()
      try token.write(to: folder + "/token")
      let mesh = try await AgentHarness.mesh()
      let server = try await AdminServer.start(
        .init(address: AdminAddress("127.0.0.1:0"), tokenFile: folder + "/token", logger: AgentHarness.silent),
        for: mesh)
      #expect(server.writtenTokenFile == nil)
      let report = try await AdminClient(address: server.address, token: token, timeout: .seconds(15)).leave()
      #expect(report.left)
      await server.shutdown()
      await mesh.shutdown()
      #expect(FileManager.default.fileExists(atPath: folder + "/token"))
    }
  }

  @Test("a port in use is named in the error")
  func portInUse() async throws {
    try await AgentHarness.run { agent in
      let error = await #expect(throws: AdminError.self) {
        _ = try await AdminServer.start(
          .init(address: agent.server.address, logger: AgentHarness.silent), for: agent.mesh)
      }
      #expect(error?.code == .addressUnavailable)
      #expect(error?.message.contains("\(agent.server.address)") == true)
    }
  }

  @Test("a server that stops answers every request of callers that ask one thing after the other")
  func lastAnswers() async throws {
    try await AgentHarness.run { agent in
      let exchange = AdminHTTPTransport(address: agent.server.address, timeout: .seconds(60))
      let (answers, answered) = AsyncStream.makeStream(of: Void.self)
      let callers = (0..<16).map { _ in
        Task { () -> AdminHTTPTransport.Failure in
          while true {
            do throws(AdminHTTPTransport.Failure) { _ = try await exchange.perform("GET", "/v1/self") } catch {
              return error
            }
            answered.yield()
          }
        }
      }
      var count = 0
      for await _ in answers {
        count += 1
        if count == 100 { break }
      }
      await agent.server.shutdown()
      for caller in callers {
        guard case .unreachable = await caller.value else {
          Issue.record("a request was sent, and has no answer")
          continue
        }
      }
    }
  }

  @Test("a server that stops answers a client that has connected, and is late with its request")
  func lateRequest() async throws {
    try await AgentHarness.run { agent in
      let (address, server) = (agent.server.address, agent.server)
      let connection = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
        .connect(host: address.host, port: Int(address.port)) { channel in
          channel.eventLoop.makeCompletedFuture {
            try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
          }
        }
      let answer = try await connection.executeThenClose { inbound, outbound in
        // Connections are accepted in order, so the first one is accepted when this call returns.
        let exchange = AdminHTTPTransport(address: address, timeout: .seconds(60))
        _ = try await exchange.perform("GET", "/live")
        async let stopping: Void = server.shutdown()
        while (try? await exchange.perform("GET", "/live")) != nil {}
        try await outbound.write(ByteBuffer(string: "GET /live HTTP/1.1\r\nHost: \(address)\r\n\r\n"))
        let answer = try await inbound.reduce("") { $0 + String(buffer: $1) }
        await stopping
        return answer
      }
      #expect(answer.hasPrefix("HTTP/1.1 200"))
    }
  }

  @Test("where no agent is, the client says so")
  func noAgent() async throws {
    // The system never assigns this port. A port that has just been freed may belong to another test by now.
    let address = AdminAddress(host: "127.0.0.1", port: 1)
    let error = await #expect(throws: AdminError.self) {
      try await AdminClient(address: address, timeout: .seconds(60)).members()
    }
    #expect(error?.code == .noAgent)
    #expect(error?.message.contains("\(address)") == true)
  }
}
