import Shoal
import ShoalTesting
import Synchronization
import TestSupport
import Testing

/// The contract of `Mesh.events`, and the lists of available members.
@Suite(.timeLimit(.minutes(20))) struct EventTests {
  /// Returns what the next events say about one name, up to a moment after `action`.
  private func history(
    of name: String, pace: Duration = .zero, in cluster: TestCluster, _ action: () async throws -> Void
  ) async throws -> [String] {
    let (seen, events) = (SeenTexts(), cluster[0].events.makeAsyncIterator())
    let reader = cluster.task(on: 0) { mesh in
      var events = events
      while let event = await events.next() {
        switch event {
        case .responsivenessChanged, .suspected: break
        default: if event.member?.name == name { seen.note(String("\(event)".prefix { $0 != "(" }), at: name) }
        }
        try await mesh.clock.sleep(for: pace)
      }
    }
    defer { reader.cancel() }
    try await action()
    try await cluster.run(for: pace * 10 + .seconds(5))
    return seen[name]
  }

  @Test("a restarted member ends once, and then joins", arguments: [Duration.zero, .seconds(30)], [false, true])
  func restart(pace: Duration, isDeadFirst: Bool) async throws {
    try await withCluster(3) { cluster in
      let events = try await history(of: "node-2", pace: pace, in: cluster) {
        await cluster.powerOff(2)
        if isDeadFirst { try await cluster.wait { cluster[0].members.count == 2 } }
        try await cluster.restart(2)
      }
      #expect(events == [isDeadFirst && pace == .zero ? "died" : "left", "joined"])
    }
  }

  @Test("a slow reader sees a recovery that a change of tags has followed")
  func recovery() async throws {
    try await withCluster(3) { cluster in
      var events = cluster[0].events.makeAsyncIterator()
      cluster.pause(2)
      while let event = await events.next() { if case .died = event { break } }
      cluster.resume(2)
      try await cluster.wait { cluster[0].members.count == 3 }
      try await cluster[2].setTags(["role": "db"])
      try await cluster.wait { cluster[0].member(named: "node-2")?.tags == ["role": "db"] }
      while let event = await events.next() {
        guard let member = event.member, member.name == "node-2" else { continue }
        #expect(event == .recovered(member) && member.tags == ["role": "db"])
        break
      }
    }
  }

  @Test("an eviction is told after a death")
  func eviction() async throws {
    try await withCluster(3) { cluster in
      let events = try await history(of: "node-2", in: cluster) {
        await cluster.crash(2)
        try await cluster.wait { cluster[0].members.count == 2 }
        try await cluster[0].evict(cluster[2].id)
      }
      #expect(events == ["died", "left"])
    }
  }

  @Test("a table keeps a member whose address another name had, also when that one is reaped", arguments: [0, 20])
  func address(pace: Int) async throws {
    try await withCluster(3) {
      $0.membership.tombstoneLifetime = .seconds(60)
    } test: { cluster in
      let table = cluster.task(on: 0) { process in
        let events = process.events.map { event in
          try? await process.clock.sleep(for: .seconds(pace))
          return event
        }
        let mesh = (events: events, id: process.id)
        // docs: begin
        var peers: [Endpoint: Member] = [:]  // or by name, or by NodeID
        for await event in mesh.events {
          if case .snapshot(let members) = event { for member in members { peers[member.endpoint] = member } }
          guard let member = event.member else { continue }
          if let former = member.formerEndpoint { peers[former] = nil }
          peers[member.endpoint] = member.status.isLiving ? member : nil
        }
        // docs: end
        return peers
      }
      await cluster.powerOff(2)
      try await cluster.restart(2, keepingDisk: false) { $0.name = "heir" }
      try await cluster.wait(within: .seconds(120)) { cluster[0].departed.isEmpty && cluster[0].members.count == 3 }
      try await cluster.run(for: .seconds(10 * pace + 1))
      table.cancel()
      #expect(Set(try await table.value.values) == Set(cluster[0].members))
    }
  }

  @Test("the lists of available members follow tags, a drain and a death, also for a slow reader and a client")
  func lists() async throws {
    try await withCluster(4) {
      $0.tags = ["role": $0.name == "node-3" ? "db" : "web"]
    } test: { cluster in
      let (seen, client) = (SeenTexts(), try await cluster.connectClient())
      _ = try await client.members()
      let readers = [
        ("fast", cluster[0].availableMembers(tagged: ["role": "web"]), 0),
        ("slow", cluster[0].availableMembers(tagged: ["role": "web"]), 120),
        ("client", client.availableMembers(tagged: ["role": "web"]), 0),
      ].map { name, lists, pace in
        cluster.task {
          for await list in lists {
            seen.note(list.map(\.name.last).compactMap { $0.map(String.init) }.joined(), at: name)
            try await cluster.clock.sleep(for: .seconds(pace))
          }
        }
      }
      func expect(_ list: String) async throws {
        try await cluster.wait { seen["fast"].last == list && seen["client"].last == list }
        #expect(Set((0..<8).map { _ in client.pick(tagged: ["role": "web"])?.name.last }) == Set(list.map { $0 }))
      }
      try await expect("012")
      try await cluster[3].setTags(["role": "web"])
      try await expect("0123")
      try await cluster[1].drain()
      try await expect("023")
      await cluster.crash(2)
      try await expect("03")
      try await cluster.run(for: .seconds(120))
      #expect(seen["slow"] == ["012", "03"])
      await client.close()
      await cluster[0].leave()
      for reader in readers { try await reader.value }
    }
  }
}
