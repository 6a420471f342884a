import Foundation
import NIOCore
import Programs
import Shoal
import ShoalAdmin
import ShoalCore
import TestSupport
import Testing

/// Frequent requests are answered without the router. A client cannot tell.
@Suite(.timeLimit(.minutes(10))) struct DirectRequestTests {
  private static let entries = "/v1/stores/s/entries"
  private static let tokens = ["admin", "read", "stores:s"].map { (role: $0, text: "token-of-the-role-\($0)") }

  private static func request(_ line: String, body: String? = nil, headers: [String]? = nil) -> String {
    let headers = headers ?? ["Host: 127.0.0.1", "Authorization: Bearer \(tokens[0].text)"]
    let length = body.map { ["Content-Length: \($0.utf8.count)"] } ?? []
    return (["\(line) HTTP/1.1"] + headers + length + ["", body ?? ""]).joined(separator: "\r\n")
  }

  /// Runs a member with stores, and its HTTP API with `tokens`.
  private func run(voters: Int? = nil, _ test: (Mesh, AdminServer) async throws -> Void) async throws {
    try await withFolder { folder in
      let file = "\(folder)/tokens"
      try Self.tokens.map { "\($0.role) \($0.text)\n" }.joined().write(toFile: file, atomically: true, encoding: .utf8)
      var placement = PlacementConfiguration()
      placement.storeMemoryLimit = 8 << 20
      let mesh = try await AgentHarness.mesh(placement: placement, voters: voters)
      try await mesh.waitUntilAdmitted()
      if voters == nil { try await mesh.store("s").set("ready", []) }
      let server = try await AdminServer.start(
        for: mesh, on: "127.0.0.1:0", tokenFile: file, logger: AgentHarness.silent)
      do { try await test(mesh, server) } catch { Issue.record(error) }
      await server.shutdown()
      await mesh.shutdown()
    }
  }

  /// Random requests. Most are plain, and the others differ from a plain one in a single way.
  private struct RandomRequests {
    var state: UInt64

    mutating func next(below limit: Int) -> Int {
      state = StableHash.combine(state, 1)
      return Int(state % UInt64(limit))
    }

    private mutating func choose<Value>(_ usual: [Value], rarely odd: [Value]) -> Value {
      let values = next(below: 6) == 0 ? odd : usual
      return values[next(below: values.count)]
    }

    mutating func next() -> (line: String, body: String?, headers: [String]) {
      let store = choose(["s", "t"], rarely: ["%73", "a%2Fb", "", "shoal.locks", "%00", "%zz", "s/entries"])
      let key = choose(
        ["k", "a/b", "user%3A7"],
        rarely: [
          "", "k/", "/k", "a//b", "%2F", "..", "é", "%C3", "%0A", "a+b", "k#x", String(repeating: "k", count: 513),
        ])
      let calls: [(line: String, parameters: [String])] = [
        ("GET /v1/members", ["available=true", "tag=zone=eu1", "status=alive", "trusted=true", "status=dead"]),
        ("GET /v1/pool", ["tag=zone=eu1", "key=7", "tag=role=web", "tag=zone%3Deu1"]),
        ("GET /v1/pick", ["pool=true", "tag=zone=eu1", "key=a+b", "rule=nearest", "tag=role=web", "trusted=true"]),
        ("GET /v1/stores/\(store)/entries/\(key)", ["from=nearest", "confirmation=majority", "confirmation=owner"]),
        ("PUT /v1/stores/\(store)/entries/\(key)", ["ttl=1000", "confirmation=owner", "ttl=0"]),
      ]
      let call = calls[next(below: calls.count)]
      let query = (0..<next(below: 3)).map { _ in
        choose(call.parameters, rarely: ["", "=", "x=1", "tag=", "tag=%", "pageSize=1", "after=0", "wait=0", "?"])
      }
      let plain = call.line + (query.isEmpty ? "" : "?" + query.joined(separator: "&"))
      let line = choose(
        [plain],
        rarely: [
          plain.replacing("/v1", with: "//v1"), plain.replacing("/v1", with: "/V1"), "POST" + plain.dropFirst(3),
          plain.replacing(" /", with: " http://127.0.0.1/"), plain + "?",
        ])
      let bearers = tokens.map { "Authorization: Bearer \($0.text)" }
      var headers = choose(
        [["Host: 127.0.0.1:1"], ["host: localhost"]], rarely: [[], ["Host: example.com"], ["Host: [::1]", "HOST: a"]])
      headers += choose(
        [[bearers[0]], [bearers[2].lowercased()]],
        rarely: [
          [], [bearers[1]], ["Authorization: Bearer wrong"], [bearers[1], bearers[0]], [bearers[0], bearers[1]],
        ])
      headers += choose(
        [[], ["Connection: keep-alive", "Accept: */*"]],
        rarely: [["Origin: http://example.com"], ["If-None-Match: *"], ["IF-MATCH: \"1\""]])
      let body = choose(["", "one", "two"], rarely: [String(repeating: "x", count: 70_000)])
      return (line, call.line.hasPrefix("PUT") ? body : choose([nil], rarely: ["", "x"]), headers)
    }
  }

  @Test(
    "the same requests get the same answers and metrics with and without the router, refusals included",
    arguments: randomSeeds("SHOAL_REQUEST_SEEDS", count: 4))
  func bothWays(seed: UInt64) async throws {
    try await run { mesh, server in
      var connection = try await HTTPConversation(with: server)
      defer { connection.close() }
      func counts() -> [Double] {
        let calls = mesh.histograms.filter { $0.name == "shoal_http_request_seconds" }.flatMap(\.counts).reduce(0, +)
        return [Double(calls)] + mesh.metrics.filter { $0.name.contains("http_request_errors") }.map(\.value)
      }
      /// Returns an answer without what differs between two calls, and what the call has added to the metrics.
      func ask(_ request: String) async throws -> (answer: HTTPConversation.Answer, counts: [Double]) {
        let before = counts()
        var answer = try #require(await connection.ask(request))
        if answer.headers["connection"] == "close" {
          connection.close()
          connection = try await HTTPConversation(with: server)
        }
        if answer.status == 204 { answer.headers["etag"]?.replace(/\d+/, with: "0") }
        answer.headers["shoal-time-left"]?.replace(/[\d.]+/, with: "0")
        if case let time = /"(unknownFor|timeLeft)":[\d.]+/, answer.body.contains(time) {
          answer.body.replace(time) { $0.1 }
          answer.headers["content-length"] = nil
        }
        return (answer, zip(counts(), before).map { $0 - $1 })
      }
      var (requests, statuses) = (RandomRequests(state: seed), Set<Int?>())
      for _ in 0..<600 {
        if requests.next(below: 30) == 0 {
          let service = ["10.0.0.1:80", " é ", "\u{85}"][requests.next(below: 3)]
          try await mesh.setTags(["zone": "eu1", "role": ["web", "db"][requests.next(below: 2)], "service": service])
        }
        let (line, body, headers) = requests.next()
        // Only a request from a web page depends on this header, but the router gets every request that has it.
        let slow = Self.request(line, body: body, headers: headers + ["X-Forwarded-Host: proxy"])
        // The first of two equal writes may create the entry.
        if line.hasPrefix("PUT") { _ = try await ask(slow) }
        let directBefore = server.directAnswerCount
        let routed = try await ask(slow)
        #expect(server.directAnswerCount == directBefore)
        let plain = try await ask(Self.request(line, body: body, headers: headers))
        #expect(plain == routed, "\(line) \(headers): SHOAL_REQUEST_SEEDS=\(seed) make test ONLY=DirectRequestTests")
        statuses.insert(plain.answer.status)
      }
      #expect(server.directAnswerCount > 100)
      #expect(statuses.isSuperset(of: [200, 204, 400, 401, 403, 404, 503]))
    }
  }

  @Test(
    "requests that are sent at once take effect and are answered in order, also before the client's end",
    arguments: ["", "not HTTP\r\n\r\n", "GET /v1/pick HTTP/1.0\r\nHost: localhost\r\nConnection: keep-alive\r\n\r\n"])
  func order(ending: String) async throws {
    try await run { mesh, server in
      let connection = try await HTTPConversation(with: server)
      defer { connection.close() }
      var requests = ""
      for number in 0..<20 {
        requests += Self.request("PUT \(Self.entries)/k", body: "\(number)") + Self.request("GET \(Self.entries)/k")
        // Malformed bytes drop the requests that wait for the router.
        requests += Self.request(number < 10 || ending.hasPrefix("not") ? "GET /v1/pick" : "GET /v1/self")
      }
      let late = ending.isEmpty ? "" : Self.request("PUT \(Self.entries)/k", body: "late")
      try await connection.send(requests + ending + late)
      try await connection.channel.close(mode: .output)
      for number in 0..<20 {
        #expect(try await connection.next()?.status == 204)
        #expect(try await connection.next()?.body == "\(number)")
        #expect(try await connection.next()?.status == 200)
      }
      if !ending.isEmpty { #expect(try await connection.next()?.status == (ending.hasPrefix("not") ? 400 : 200)) }
      #expect(try await connection.next() == nil)
      #expect(try await mesh.store("s").get("k")?.value == Array("19".utf8))
      #expect(server.directAnswerCount >= 30)
    }
  }

  @Test("a write is whole wherever its bytes are split")
  func pieces() async throws {
    try await run { mesh, server in
      let (connection, other) = (try await HTTPConversation(with: server), try await HTTPConversation(with: server))
      defer { for one in [connection, other] { one.close() } }
      for length in 1...20 {
        let request = Self.request("PUT \(Self.entries)/k", body: "value \(length)")
        try await connection.send(String(decoding: request.utf8.dropLast(length), as: UTF8.self))
        // Gives the server time to read the first piece.
        _ = try await other.ask(Self.request("GET /v1/self"))
        #expect(try await connection.ask(String(decoding: request.utf8.suffix(length), as: UTF8.self))?.status == 204)
        #expect(try await mesh.store("s").get("k")?.value == Array("value \(length)".utf8))
      }
      #expect(server.directAnswerCount > 0, "a request whose pieces end within its head is plain")
    }
  }

  @Test("answers do not pile up for a client that does not read")
  func stalledReader() async throws {
    try await run { mesh, server in
      try await mesh.store("s").set("long", [UInt8](repeating: 120, count: 1 << 20))
      let (stalled, other) = (try await HTTPConversation(with: server), try await HTTPConversation(with: server))
      defer { for one in [stalled, other] { one.close() } }
      let reads = String(repeating: Self.request("GET \(Self.entries)/long"), count: 100)
      try await stalled.send(reads + Self.request("PUT \(Self.entries)/last", body: "1"))
      for _ in 0..<500 { try #require(await other.ask(Self.request("GET \(Self.entries)/last"))?.status == 404) }
      #expect((501..<550).contains(server.directAnswerCount))
      for _ in 0..<100 { #expect(try await stalled.next()?.body.utf8.count == 1 << 20) }
      #expect(try await stalled.next()?.status == 204)
    }
  }

  @Test("a server that stops answers every write that it has applied")
  func stop() async throws {
    try await run { mesh, server in
      try await withThrowingTaskGroup(of: Void.self) { clients in
        for key in 0..<16 {
          let connection = try await HTTPConversation(with: server)
          clients.addTask {
            var count = 0
            while let answer = try? await connection.ask(Self.request("PUT \(Self.entries)/\(key)", body: "\(count)")) {
              #expect(answer.status == 204)
              count += 1
            }
            let stored = try await mesh.store("s").get("\(key)")?.value
            #expect(stored == (count == 0 ? nil : Array("\(count - 1)".utf8)))
          }
        }
        while server.directAnswerCount < 1_000 { _ = try await mesh.store("s").get("ready") }
        await server.shutdown()
        try await clients.waitForAll()
      }
    }
  }

  @Test("a silent connection is closed after 30 s, but not a connection with plain requests or a long poll")
  func idleTimeout() async throws {
    try await run { mesh, server in
      let (busy, polling) = (try await HTTPConversation(with: server), try await HTTPConversation(with: server))
      defer { for one in [busy, polling] { one.close() } }
      let tag = try #require(await polling.ask(Self.request("GET /v1/pool"))?.headers["etag"])
      try await polling.send(Self.request("GET /v1/pool?wait=60&after=\(tag.dropFirst(3).dropLast())"))
      let silent = try await HTTPConversation(with: server)
      #expect(try await silent.ask(Self.request("GET /v1/pick"))?.status == 200)
      try await silent.send("GET /v1/pi")
      async let end = silent.next()
      repeat {
        try await busy.channel.eventLoop.scheduleTask(in: .seconds(1)) {}.futureResult.get()
        try #require(await busy.ask(Self.request("GET /v1/pick"))?.status == 200)
      } while silent.channel.isActive
      #expect(try await end == nil)
      #expect(server.directAnswerCount > 1)
      try await mesh.setTags([:])
      #expect([200, 304].contains(try await polling.next()?.status))
    }
  }

  @Test("one change wakes all long polls, which share its encoding")
  func longPolls() async throws {
    try await run { mesh, server in
      let incarnation = mesh.myself.incarnation
      var polls: [HTTPConversation] = []
      for number in 0..<20 {
        let (poll, path) = (try await HTTPConversation(with: server), ["/v1/pool", "/v1/members"][number % 2])
        let tag = try #require(await poll.ask(Self.request("GET \(path)"))?.headers["etag"])
        try await poll.send(Self.request("GET \(path)?wait=60&after=\(tag.dropFirst(3).dropLast())"))
        polls.append(poll)
      }
      try await mesh.setTags(["version": "changed"])
      for poll in polls {
        #expect(try await poll.next()?.body.contains(#""version":"changed""#) == true)
        poll.close()
      }
      let encodings = try #require(server.memberAnswers?.members.counts.encoded)
      #expect(encodings <= 1 + mesh.myself.incarnation - incarnation)
    }
  }

  @Test("plain calls take places in the budget, and get an answer when their member stops")
  func budget() async throws {
    // Without its second voter, the member has no owner for any key.
    try await run(voters: 2) { mesh, server in
      var calls: [HTTPConversation] = []
      for _ in 0..<64 {
        calls.append(try await HTTPConversation(with: server))
        try await calls.last?.send(Self.request("PUT \(Self.entries)/k", body: "1"))
      }
      try #require(await waits { mesh.store("s").callCount >= 64 })
      let further = try await HTTPConversation(with: server)
      defer { for one in calls + [further] { one.close() } }
      let refusal = try await further.ask(Self.request("GET \(Self.entries)/k"))
      #expect(refusal?.status == 503 && refusal?.body.contains("64 calls are in flight") == true)
      await mesh.shutdown()
      for call in calls { #expect([503, 504].contains(try await call.next()?.status)) }
      #expect(server.directAnswerCount == 64)
    }
  }
}
