import ShoalCRDT
import ShoalTesting
import Testing

@Suite struct PresenceTests {
  @Test("a topic's stream has the present entries, and then joins, updates and leaves")
  func events() async throws {
    try await withMembers(4) { cluster in
      let others = (1...3).map { cluster[$0].presence("chat", of: String.self) }
      try others[0].track("alice", in: "lobby", "idle")
      let online = cluster[0].presence("chat", of: String.self)
      try await online.load()
      var events = online.events(in: "lobby").makeAsyncIterator()
      func next() async -> String {
        switch await events.next() {
        case .joined(let entry): "+\(entry.key) \(entry.value)"
        case .updated(let entry): "=\(entry.key) \(entry.value)"
        case .left(let entry): "-\(entry.key) \(entry.value)"
        case nil: "end"
        }
      }
      #expect(await next() == "+alice idle")
      try others[0].track("alice", in: "kitchen", "cooks")
      try others[0].track("alice", in: "lobby", "types")
      #expect(await next() == "=alice types")
      try others[1].track("alice", in: "lobby", "phone")
      #expect(await next() == "+alice phone")
      try others[2].track("bob", in: "lobby", "idle")
      #expect(await next() == "+bob idle")
      #expect(online.list("lobby").map(\.key) == ["alice", "alice", "bob"] && online.topics == ["kitchen", "lobby"])
      others[1].untrack("alice", in: "lobby")
      #expect(await next() == "-alice phone")
      await cluster.powerOff(1)
      #expect(await next() == "-alice types")
      await cluster.leave(3)
      #expect(await next() == "-bob idle" && online.topics == [])
      await cluster.crash(0)
      #expect(await next() == "end")
    }
  }

  @Test("the entry of a restarted member leaves before its successor's joins", arguments: [0, 20])
  func restart(pace: Int) async throws {
    try await withMembers(3) { cluster in
      try cluster[2].presence("chat", of: String.self).track("alice", in: "lobby", "old")
      let reader = cluster.task(on: 0) { mesh in
        var table: [String: String] = [:]
        for await event in mesh.presence("chat", of: String.self).events(in: "lobby") {
          switch event {
          case .joined(let entry), .updated(let entry): table[entry.key] = entry.value
          case .left(let entry): table[entry.key] = nil
          }
          try? await mesh.clock.sleep(for: .seconds(pace))
        }
        return table
      }
      try await cluster.run(for: .seconds(5))
      await cluster.powerOff(2)
      try await cluster.restart(2).presence("chat", of: String.self).track("alice", in: "lobby", "new")
      try await cluster.run(for: .seconds(60))
      reader.cancel()
      #expect(try await reader.value == ["alice": "new"])
    }
  }

  @Test("each side of a network partition sees its own entries, and all return except those untracked meanwhile")
  func partition() async throws {
    try await withMembers(4) { cluster in
      let all = cluster.members.map { $0.presence("chat", of: Int.self) }
      func seen() -> [[Int]] { all.map { $0.list("lobby").map(\.value) } }
      for (number, online) in all.enumerated() { try online.track("\(number)", in: "lobby", number) }
      try await cluster.run(for: .seconds(60))
      cluster.partition([0, 1], from: [2, 3])
      all[3].untrack("3", in: "lobby")
      try await cluster.wait { seen() == [[0, 1], [0, 1], [2], [2]] }
      cluster.heal()
      try await cluster.settle()
      try await cluster.wait(within: .seconds(3)) { seen().allSatisfy { $0 == [0, 1, 2] } }
    }
  }
}
