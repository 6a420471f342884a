import Shoal
import ShoalAdmin
import TestSupport
import Testing

/// What programs conclude from the streams of an agent.
struct EventStreamTests {
  @Test("in the events of an agent, a restarted member ends once, and then joins")
  func restart() async throws {
    try await AgentHarness.run(beside: ["b"]) { agent, others in
      let seen = SeenTexts()
      let watching = Task {
        try await agent.client.watch { event in
          if event.kind == "members" { seen.note("members", at: "b") }
          if event.member?.name == "b", ["joined", "died", "left"].contains(event.kind) {
            seen.note(event.kind, at: "b")
          }
        }
      }
      defer { watching.cancel() }
      #expect(try await agent.waits { !seen["b"].isEmpty })
      await others[0].shutdown()
      #expect(try await agent.waits { seen["b"].last == "died" })
      let next = try await AgentHarness.mesh(named: "b", seeds: [agent.mesh.endpoint])
      #expect(try await agent.waits { seen["b"].last == "joined" })
      await next.leave()
      #expect(try await agent.waits { agent.mesh.members.count == 1 && seen["b"].last == "left" })
      #expect(seen["b"].suffix(3) == ["died", "joined", "left"])
    }
  }

  @Test(
    "a listener hears the programs at its own agent only if it asks for them",
    arguments: [nil, Topic("t"), Topic("t", order: .causal), Topic("t", order: .latest)])
  func local(topic: Topic?) async throws {
    try await AgentHarness.run(beside: ["b"]) { agent, others in
      let seen = SeenTexts()
      agent.mesh.handlers.onMessage { seen.note(String(decoding: $0.bytes, as: UTF8.self), at: "handler") }
      let listeners = [true, false].map { isLocal in
        Task {
          try await agent.client.listen(to: topic.map { [$0] } ?? [], hearsLocal: isLocal) {
            seen.note($0.text, at: "\(isLocal)")
          }
        }
      }
      defer { for listener in listeners { listener.cancel() } }
      func sendFromOther(_ text: String) async throws {
        let bytes = Array(text.utf8)
        _ = if let topic { try await others[0].publish(bytes, to: topic) } else { try await others[0].broadcast(bytes) }
      }
      while seen.all("true").isEmpty || seen.all("false").isEmpty { try await sendFromOther("ready") }
      _ = try await agent.client.broadcast("own", topic: topic)
      #expect(try await agent.waits { seen["true"] == ["own"] })
      try await sendFromOther("end")
      #expect(try await agent.waits { seen["false"] == ["end"] })
      #expect(!seen["handler"].contains("own"))
    }
  }
}
