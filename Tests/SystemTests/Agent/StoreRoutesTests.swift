import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

/// Entries of stores, over the control API.
struct StoreRoutesTests {
  private func ask(
    _ method: String, _ path: String, _ agent: AgentHarness, body: String = "", _ headers: (String, String)...
  ) async throws -> HTTPAnswer {
    try await AdminHTTPTransport(address: agent.server.address, timeout: .seconds(60))
      .perform(method, path, headers: headers + [("Authorization", agent.token.bearer)], body: Data(body.utf8))
  }

  @Test("an entry is set, read, changed on condition and removed; without a token nobody sees it")
  func entry() async throws {
    var placement = PlacementConfiguration()
    placement.storeMemoryLimit = 1 << 20
    try await AgentHarness.run(placement: placement) { agent in
      let path = "/v1/stores/sessions/entries/user%3A7"
      #expect(try await ask("GET", path, agent).status == 404)
      #expect(try await ask("PUT", path + "?ttl=60", agent, body: "one", ("If-None-Match", "*")).status == 204)
      #expect(try await ask("PUT", path, agent, body: "two", ("If-None-Match", "*")).status == 412)
      let entry = try await ask("GET", path, agent)
      #expect(String(decoding: entry.body, as: UTF8.self) == "one")
      let version = try await agent.mesh.store("sessions").get("user:7")?.version
      let tag = "\"\(try #require(version))\""
      #expect(try await ask("PUT", path, agent, body: "two", ("If-Match", tag)).status == 204)
      #expect(try await ask("PUT", path, agent, body: "three", ("If-Match", tag)).status == 412)
      #expect(try await ask("PUT", path + "?ttl=soon", agent, body: "three").status == 400)
      #expect(try await ask("PUT", path + "?confirmation=most", agent, body: "three").status == 400)
      for (query, status) in [("majority", 200), ("owner", 400), ("majority&from=nearest", 400)] {
        #expect(try await ask("GET", "\(path)?confirmation=\(query)", agent).status == status)
      }
      let outsider = AdminHTTPTransport(address: agent.server.address, timeout: .seconds(60))
      for path in [path, "/\(path)", "/v1//stores/sessions/entries/user%3A7/"] {
        #expect(try await outsider.perform("GET", path, headers: [], body: Data()).status == 401, "\(path)")
      }
      #expect(try await ask("PUT", path, agent, body: "four", ("If-Match", "W/\(tag), \"7\"")).status == 412)
      #expect(try await ask("PUT", path, agent, body: "four", ("If-Match", "*")).status == 204)
      let newer = try #require(try await ask("GET", path, agent).headers["etag"])
      #expect(try await ask("GET", path, agent, ("If-None-Match", "\"7\", W/\(newer)")).status == 304)
      #expect(try await ask("PUT", path, agent, body: "five", ("If-None-Match", newer)).status == 412)
      #expect(try await ask("PUT", path, agent, body: "five", ("If-Match", "\"7\", \(newer)")).status == 204)
      let list = try await ask("GET", "/v1/stores/sessions/entries?under=user%3A", agent)
      #expect(try ReportCoding.decode(StoreEntryListReport.self, from: list.body).entries.map(\.key) == ["user:7"])
      #expect(try await ask("DELETE", path, agent).status == 204)
      #expect(try await ask("GET", path, agent).status == 404)
      #expect(try await ask("PUT", path, agent, body: "none", ("If-Match", "*")).status == 412)
      // Forms encode a space as a plus.
      #expect(try await ask("PUT", "/v1/stores/sessions/entries/R%26D%20one", agent, body: "1").status == 204)
      let form = try await ask("GET", "/v1/stores/sessions/entries?under=R%26D+o", agent)
      #expect(try ReportCoding.decode(StoreEntryListReport.self, from: form.body).entries.map(\.key) == ["R&D one"])
      #expect(try await agent.client.entries(of: "sessions", under: "R&D o").entries.count == 1)
    }
  }

  @Test("a client and the command line have the same entries")
  func client() async throws {
    var placement = PlacementConfiguration()
    placement.storeMemoryLimit = 1 << 20
    try await AgentHarness.run(placement: placement) { agent in
      var configuration = MeshClientConfiguration()
      configuration.insecure = true
      configuration.logger = AgentHarness.silent
      let client = try await MeshClient.connect(
        to: [agent.mesh.endpoint.description], key: nil, configuration: configuration)
      let file = try #require(agent.server.writtenTokenFile)
      func shoal(_ command: String...) async throws -> FinishedProgram {
        try await FinishedProgram.run(
          [BuiltPrograms.shoal] + command + ["--admin", "\(agent.server.address)", "--token-file", file])
      }
      try await client.store("carts").set("ann", Array("tea".utf8))
      #expect(try await shoal("get", "carts", "ann").text == "tea")
      #expect(try await shoal("set", "carts", "ann", "milk").status == 0)
      #expect(try await client.store("carts").get("ann")?.value == Array("milk".utf8))
      await client.close()
    }
  }

  @Test("a client that waits for 100 Continue gets it, for each request of its connection")
  func expectation() async throws {
    var placement = PlacementConfiguration()
    placement.storeMemoryLimit = 1 << 20
    try await AgentHarness.run(placement: placement) { agent in
      let script = #"""
        curl -sS -D - -X PUT -d blue -H "Authorization: $1" -H "Expect: 100-continue" --expect100-timeout 20 "$0/{a,b}"
        """#
      let answers = try await FinishedProgram.run([
        "/bin/sh", "-c", script, "http://\(agent.server.address)/v1/stores/box/entries", agent.token.bearer,
      ])
      #expect(answers.text.matches(of: /HTTP.1.1 (\d+)/).map(\.1) == ["100", "204", "100", "204"], "\(answers.errors)")
      #expect(try await agent.mesh.store("box").get("b")?.value == Array("blue".utf8))
    }
  }

  @Test("a long list is whole and sorted, and its pages have the same entries")
  func pages() async throws {
    var placement = PlacementConfiguration()
    (placement.storeMemoryLimit, placement.copies, placement.partitions) = (1 << 26, 1, 4)
    try await AgentHarness.run(placement: placement) { agent in
      let keys = (0..<9_000).map { String(repeating: "k", count: 480) + "\($0)" }
      for key in keys { try await agent.mesh.store("long").set(key, [1]) }
      #expect(try await agent.client.entries(of: "long", under: "").entries.map(\.key) == keys.sorted())
      let old = try await FinishedProgram.run([
        "/bin/sh", "-c", #"curl -s --http1.0 --raw -H "Authorization: $1" "$0" | wc -l"#,
        "http://\(agent.server.address)/v1/stores/long/entries", agent.token.bearer,
      ])
      // Chunks, which HTTP/1.0 does not have, would add lines.
      #expect(old.text.filter(\.isNumber) == "1")
      var (listed, token) = ([String](), String?.none)
      repeat {
        let page = try await agent.client.entries(of: "long", under: "", pageSize: 4_000, pageToken: token)
        #expect(page.entries.count <= 4_000)
        listed += page.entries.map(\.key)
        token = page.nextPageToken
      } while token != nil
      #expect(listed.sorted() == keys.sorted())
    }
  }
}
