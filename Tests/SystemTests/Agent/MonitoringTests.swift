import CoreMetrics
import Foundation
import MetricsTestKit
import PlayedFaults
import Shoal
import ShoalAdmin
import Testing

@Suite struct MonitoringTests {
  private func get(_ path: String, of agent: AgentHarness) async throws -> (status: Int, text: String) {
    let answer = try await AdminHTTPTransport(address: agent.server.address, timeout: .seconds(60)).perform("GET", path)
    return (Int(answer.status), String(decoding: answer.body, as: UTF8.self))
  }

  private func series(_ text: String) -> [Substring] {
    text.split(separator: "\n").filter { !$0.hasPrefix("#") }.map { $0.prefix { $0 != " " } }
  }

  @Test("an agent has the same series, fewer than 235, alone and among others")
  func series() async throws {
    let alone = try await AgentHarness.run { try await get("/metrics", of: $0).text }
    let among = try await AgentHarness.run(beside: ["b", "c", "d"]) { agent, _ in
      try await get("/metrics", of: agent).text
    }
    #expect(series(alone) == series(among))
    #expect(Set(series(alone)).count == series(alone).count && (50..<235).contains(series(alone).count))
    #expect(among.contains("shoal_members{status=\"alive\"} 4.0\n"))
  }

  @Test("the updates of another member appear in the histogram of delays")
  func updateDelays() async throws {
    try await AgentHarness.run(beside: ["b"]) { agent, others in
      func value(_ series: String) async throws -> Double {
        let name = "shoal_update_delay_seconds_\(series) "
        let line = try await get("/metrics", of: agent).text.split(separator: "\n").first { $0.hasPrefix(name) }
        return try #require(line.flatMap { Double($0.dropFirst(name.count)) })
      }
      let before = (count: try await value("count"), sum: try await value("sum"))
      var version = 0
      // An update that a probe brings first has no known delay, so one update may not be enough.
      #expect(
        try await agent.waits {
          version += 1
          try await others[0].setTags(["version": "\(version)"])
          return try await value("count") > before.count
        })
      #expect(try await value("sum") > before.sum)
      #expect(try await value(#"bucket{le="+Inf"}"#) > before.count)
    }
  }

  private final class MailQueue: MeshPlugin {
    let restartRisks: [NodeID: String]
    let healthFindings = [ClusterHealth.Finding(level: .degraded, cause: "3 mails wait.", effect: "", remedy: "")]
    let reportedMetrics = [MeshMetric(name: "mail_waiting", kind: .gauge, help: "Mails\nthat wait.", value: 3)]

    init(_ mesh: Mesh) { restartRisks = [mesh.id: "it has unsent mail"] }
  }

  @Test("the HTTP API shows a plug-in's finding and metric, and its risk holds a restart back")
  func plugin() async throws {
    try await AgentHarness.run { agent in
      #expect(try await agent.waits { agent.mesh.coordinator != nil })
      #expect(try await get("/safe", of: agent).status == 200)
      _ = agent.mesh.pluginContext(named: "mail").plugin { MailQueue(agent.mesh) }
      let safe = try await get("/safe", of: agent)
      #expect(safe.status == 503 && safe.text.contains("it has unsent mail"))
      #expect(try await get("/v1/health", of: agent).text.contains("3 mails wait."))
      let lines = try await get("/metrics", of: agent).text.split(separator: "\n")
      #expect(lines.contains("mail_waiting{plugin=\"mail\"} 3.0"))
      #expect(lines.contains("# HELP mail_waiting Mails\\nthat wait."))
    }
  }

  @Test("an agent that drains lives and is not ready, and says why")
  func probes() async throws {
    try await AgentHarness.run { agent in
      for path in ["/live", "/ready"] { #expect(try await get(path, of: agent).status == 200) }
      let head = try await AdminHTTPTransport(address: agent.server.address, timeout: .seconds(60)).perform(
        "HEAD", "/live")
      #expect(head.status == 200 && head.body.isEmpty)
      _ = try await agent.client.drain(timeout: 0)
      #expect(try await get("/live", of: agent).status == 200)
      let ready = try await get("/ready", of: agent)
      #expect(ready.status == 503 && ready.text.contains("draining"))
    }
  }

  @Test("while a member does not answer, the next one must not be restarted")
  func safe() async throws {
    try await AgentHarness.run(beside: ["b", "c"]) { agent, others in
      // One ping from a member whose view still differs would end the convergence.
      #expect(
        try await agent.waits {
          agent.mesh.coordinator != nil && others.allSatisfy { $0.fingerprint == agent.mesh.fingerprint }
            && agent.mesh.isConverged
        })
      #expect(try await get("/safe", of: agent).status == 200)
      try await others[0].standStill(.machine)
      #expect(
        try await agent.waits { agent.mesh.members.contains { $0.status == .suspect } || agent.mesh.members.count < 3 })
      try await others[0].goOn()
    }
  }

  @Test("a node tells the backend of swift-metrics that its service has chosen")
  func backend() async throws {
    let backend = TestMetrics()
    var configuration = MeshConfiguration(name: "a", key: nil, bind: "127.0.0.1:0")
    configuration.insecure = true
    configuration.logger = AgentHarness.silent
    configuration.metrics = backend
    let mesh = try await Mesh.start(configuration)
    // The first report is due at once, on the node's event loop.
    for _ in 0..<60_000 where (try? backend.expectGauge("shoal_admitted", [("node", "a")]))?.lastValue == nil {
      await mesh.turn()
    }
    #expect(try backend.expectGauge("shoal_admitted", [("node", "a")]).lastValue == 1)
    _ = try? await mesh.request([1], to: mesh.id)
    #expect(try backend.expectTimer("shoal_request_seconds", [("node", "a")]).values.count == 1)
    await mesh.shutdown()
  }
}
