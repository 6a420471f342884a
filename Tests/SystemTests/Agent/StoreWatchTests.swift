import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

/// The entries of a store and their changes, as a stream for programs in any language.
@Suite(.timeLimit(.minutes(5))) struct StoreWatchTests {
  private func run(_ body: (AgentHarness) async throws -> Void) async throws {
    var placement = PlacementConfiguration()
    placement.storeMemoryLimit = 1 << 24
    try await AgentHarness.run(placement: placement, body)
  }

  private struct Enough: Error {}

  /// Passes each event of a watch to `onEvent`, until that throws `Enough`.
  ///
  /// - Returns: the status when the agent has refused the watch; nil after a stream.
  @discardableResult
  private func watch(
    _ path: String, of agent: AgentHarness, _ onEvent: (StoreChangeReport) async throws -> Void
  ) async throws -> Int? {
    do {
      return try await AdminHTTPTransport(
        address: agent.server.address, timeout: .seconds(60), silenceLimit: .seconds(60)
      )
      .performStreaming("GET", path, headers: [("Authorization", agent.token.bearer)]) { line in
        guard line.starts(with: Data("data: ".utf8)) else { return }
        try await onEvent(try ReportCoding.decode(StoreChangeReport.self, from: Data(line.dropFirst(6))))
      }.status
    } catch is Enough { return nil }
  }

  @Test("a watch says that it is stale while an owner is away, and that it is fresh when its keys answer again")
  func stale() async throws {
    var placement = PlacementConfiguration()
    (placement.storeMemoryLimit, placement.copies, placement.partitions) = (1 << 20, 1, 4)
    placement.returnTime = .seconds(3_600)
    try await AgentHarness.run(placement: placement) { [placement] agent in
      let other = try await AgentHarness.mesh(named: "b", seeds: [agent.mesh.endpoint], placement: placement)
      // The owner must not fail before all moves have ended.
      let isSettled = await agent.mesh.waits { mesh in
        mesh.placement.isComplete && mesh.placement.map.partitions.count { $0.owner == other.id } == 2
          && other.placement.map.version == mesh.placement.map.version
      }
      try #require(isSettled, "\(agent.mesh.placement.map.partitions)")
      var kinds: [String] = []
      defer { #expect(kinds == ["complete", "stale", "fresh"], "\(agent.mesh.placement.map.partitions)") }
      try await watch("/v1/stores/sessions/changes", of: agent) { event in
        kinds.append(event.kind)
        switch event.kind {
        case "complete": await other.shutdown()
        case "stale": try await agent.mesh.placement.giveUpAbsentMembers()
        default: throw Enough()
        }
      }
    }
  }

  @Test("a watch tells of the present entries first, then that they are complete, and then of each change")
  func changes() async throws {
    try await run { agent in
      let store = agent.mesh.store("sessions")
      try await store.set("user:7", Array("one".utf8), expiresAfter: .seconds(600))
      try await store.set("user:8", [0xFF])
      try await store.set("other", [])
      var events: [StoreChangeReport] = []
      try await watch("/v1/stores/sessions/changes?under=user%3A", of: agent) { event in
        events.append(event)
        switch events.count {
        case 3: try await store.set("user:7", Array("two".utf8))
        case 4: try await store.remove("user:7")
        case 5: throw Enough()
        default: break
        }
      }
      #expect(Set(events.prefix(2).map(\.key)) == ["user:7", "user:8"])
      let first = events.first { $0.key == "user:7" }
      #expect(first?.text == "one" && first?.base64 == nil && first?.timeLeft ?? 0 > 500)
      #expect(events.first { $0.key == "user:8" }?.base64 == "/w==")
      #expect(events.dropFirst(2).map(\.kind) == ["complete", "set", "removed"])
      #expect(events[3].text == "two" && events[3].version ?? 0 > first?.version ?? 0)
    }
  }

  @Test("sixteen clients may watch; one more is refused until another has gone")
  func crowd() async throws {
    try await run { agent in
      let (complete, completed) = AsyncStream.makeStream(of: Void.self)
      let watching = (0..<16).map { _ in
        Task { try await watch("/v1/stores/a/changes", of: agent) { _ in completed.yield() } }
      }
      var count = 0
      for await _ in complete {
        count += 1
        if count == 16 { break }
      }
      #expect(try await watch("/v1/stores/a/changes", of: agent) { _ in throw Enough() } == 429)
      for task in watching { task.cancel() }
      var status: Int? = 429
      while status == 429 { status = try await watch("/v1/stores/a/changes", of: agent) { _ in throw Enough() } }
      #expect(status == nil)
    }
  }

  @Test("curl prints the stream", .enabled(if: FileManager.default.isExecutableFile(atPath: "/usr/bin/curl")))
  func curl() async throws {
    try await run { agent in
      try await agent.mesh.store("sessions").set("user:7", Array("Grüße".utf8))
      let output = try await FinishedProgram.run([
        "/bin/sh", "-c", #"curl -sN -H "Authorization: $1" "$0" | sed -n '/complete/q;p'"#,
        "http://\(agent.server.address)/v1/stores/sessions/changes", agent.token.bearer,
      ])
      #expect(output.text.hasPrefix(#"data: {"key":"user:7","kind":"set","text":"Grüße","version":"#))
    }
  }
}
