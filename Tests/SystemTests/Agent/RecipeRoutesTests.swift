import Foundation
import Shoal
import ShoalAdmin
import ShoalRecipes
import Testing

/// Locks, limits and jobs, over the control API.
@Suite(.timeLimit(.minutes(5))) struct RecipeRoutesTests {
  private func run(_ body: (AgentHarness) async throws -> Void) async throws {
    var placement = PlacementConfiguration()
    placement.storeMemoryLimit = 1 << 20
    try await AgentHarness.run(placement: placement, body)
  }

  private func ask(
    _ method: String, _ path: String, _ agent: AgentHarness, body: String = ""
  ) async throws -> HTTPAnswer {
    try await AdminHTTPTransport(address: agent.server.address, timeout: .seconds(90))
      .perform(method, path, headers: [("Authorization", agent.token.bearer)], body: Data(body.utf8))
  }

  @Test("a lock is taken, prolonged and released by its token; others are refused, or wait")
  func locks() async throws {
    try await run { agent in
      let path = "/v1/locks/night%2Freport"
      func token(_ answer: HTTPAnswer) throws -> UInt64 {
        #expect(answer.status == 200)
        return try ReportCoding.decode(LockReport.self, from: answer.body).token
      }
      let first = try token(await ask("PUT", path + "?lease=600", agent))
      #expect(try await ask("PUT", path + "?lease=600", agent).status == 423)
      #expect(try token(await ask("PUT", path + "?lease=600&token=\(first)", agent)) == first)
      async let next = ask("PUT", path + "?lease=600&wait=60", agent)
      #expect(try await ask("DELETE", path + "?token=\(first + 1)", agent).status == 409)
      #expect(try await ask("DELETE", path + "?token=\(first)", agent).status == 204)
      #expect(try token(await next) > first)
      #expect(try await ask("PUT", path + "?token=\(first)", agent).status == 409)
      for wrong in ["PUT \(path)?lease=0", "PUT \(path)?wait=soon", "PUT \(path)?token=x", "DELETE \(path)"] {
        let parts = wrong.split(separator: " ").map(String.init)
        #expect(try await ask(parts[0], parts[1], agent).status == 400, "\(wrong)")
      }
    }
  }

  @Test("a durable topic has text and bytes, reports what was missed, needs a token, and refuses mistakes")
  func durableTopics() async throws {
    try await run { agent in
      func call(_ method: String, _ path: String, body: String = "") async throws -> String {
        let answer = try await ask(method, "/v1/topics/log" + path, agent, body: body)
        return "\(answer.status) \(String(decoding: answer.body, as: UTF8.self))"
      }
      #expect(try await call("PUT", "?count=2") == "204 ")
      #expect(try await call("POST", "/consumers/a/fetch") == "204 ")
      for text in ["tea", "Grüße"] { #expect(try await call("POST", "/publications", body: text).hasPrefix("200")) }
      try await DurableTopic("log", on: agent.mesh, of: [UInt8].self).publish([0xFF])
      for step in ["release", "ack"] {
        let batch = try await call("POST", "/consumers/a/fetch")
        #expect([#""missed":{"first":1,"last":1}"#, #""text":"Grüße""#, "w=="].allSatisfy(batch.contains), "\(batch)")
        let token = try #require(batch.firstMatch(of: /"token":"(.*?)"/)).1
        #expect(try await call("POST", "/consumers/a/renew?token=\(token)&lease=60") == "204 ")
        #expect(try await call("POST", "/consumers/a/\(step)?token=\(token)") == "204 ")
        #expect(try await call("POST", "/consumers/a/renew?token=\(token)").hasPrefix("409"))
      }
      #expect(try await call("GET", "").contains(#""consumers":{"a":4}"#))
      #expect(try await call("GET", "/publications?from=2&limit=1").contains("Grüße"))
      #expect(try await call("POST", "/consumers/b/fetch?maxAttempts=1").hasPrefix("400"))
      let fetch = "/consumers/b/fetch?batchSize=1&deadLetterTopic=dead&maxAttempts=1&lease=1&wait=30"
      while try await DurableTopic("dead", on: agent.mesh, of: [UInt8].self).read().isEmpty {
        try #require(try await call("POST", fetch).hasPrefix("200"))
      }
      let outsider = AdminHTTPTransport(address: agent.server.address, timeout: .seconds(90))
      #expect(try await outsider.perform("GET", "/v1/topics/log/publications").status == 401)
      #expect(try await call("PUT", "", body: "count=9").hasPrefix("400"))
      for wrong in ["a/ack", "a/fetch?batchSize=1001", "a%2Fb/fetch"] {
        #expect(try await call("POST", "/consumers/\(wrong)").hasPrefix("400"))
      }
      for path in ["/consumers/a", ""] { #expect(try await call("DELETE", path) == "204 ") }
      #expect(try await call("GET", "").hasPrefix("404"))
    }
  }

  @Test("a limit allows its number of uses, each key by itself")
  func limits() async throws {
    try await run { agent in
      func isAllowed(_ key: String) async throws -> Bool {
        let answer = try await ask("POST", "/v1/limits/mail/take?limit=2&per=100000&key=\(key)", agent)
        return try ReportCoding.decode(RateLimitDecisionReport.self, from: answer.body).allowed
      }
      var answers: [Bool] = []
      for key in ["a", "a", "a", "b"] { answers.append(try await isAllowed(key)) }
      #expect(answers == [true, true, false, true])
      let window = "/v1/limits/sms/take?limit=1&per=100000&algorithm=sliding-window"
      #expect(try await ask("POST", window, agent).body == Data("{\"allowed\":true}\n".utf8))
      let refusal = try ReportCoding.decode(
        RateLimitDecisionReport.self, from: try await ask("POST", window, agent).body)
      #expect(!refusal.allowed && (99_000...102_000).contains(refusal.retryAfter ?? 0))
      for query in ["", "?limit=2&per=1&algorithm=window", "?limit=2", "?limit=0&per=1", "?limit=2&per=0"] {
        #expect(try await ask("POST", "/v1/limits/mail/take\(query)", agent).status == 400, "\(query)")
      }
    }
  }

  @Test("a job is planned, taken as it was given, and done; a cancelled one is never taken")
  func jobs() async throws {
    try await run { agent in
      let job = #"{"to":["a@example.org",null,true],"size":12345678901234567890,"share":0.1}"#
      #expect(try await ask("PUT", "/v1/jobs/mails/cancelled?after=0", agent, body: "1").status == 204)
      #expect(try await ask("DELETE", "/v1/jobs/mails/cancelled", agent).status == 204)
      #expect(try await ask("POST", "/v1/jobs/mails/take", agent).status == 204)
      async let waiting = ask("POST", "/v1/jobs/mails/take?wait=60&lease=600", agent)
      #expect(try await ask("PUT", "/v1/jobs/mails/42?every=5000", agent, body: job).status == 204)
      let taken = try ReportCoding.decode(LeasedJobReport.self, from: try await waiting.body)
      #expect(taken.id == "42")
      #expect(String(decoding: try await waiting.body, as: UTF8.self).contains(job))
      #expect(try await ask("POST", "/v1/jobs/mails/take", agent).status == 204)
      #expect(try await ask("POST", "/v1/jobs/mails/42/done?token=\(taken.token)", agent).status == 204)
      #expect(try await ask("POST", "/v1/jobs/mails/42/done?token=\(taken.token)", agent).status == 409)
      let list = try await agent.client.entries(of: "jobs.mails", under: "").entries
      #expect(list.map(\.key) == ["42"] && (4_000...5_000).contains(list.first?.timeLeft ?? 0))
      #expect(try await ask("PUT", "/v1/jobs/mails/42", agent, body: "not a JSON").status == 400)
      #expect(try await ask("POST", "/v1/jobs/mails/42/done", agent).status == 400)
    }
  }

  @Test("agents without stores say so")
  func noStores() async throws {
    try await AgentHarness.run { agent in
      for (method, path) in [
        ("PUT", "/v1/locks/a"), ("POST", "/v1/limits/a/take?limit=1&per=1"), ("POST", "/v1/jobs/a/take"),
        ("GET", "/v1/stores/a/changes"),
      ] {
        let answer = try await ask(method, path, agent)
        #expect(answer.status == 501, "\(path)")
      }
    }
  }
}
