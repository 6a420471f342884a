import Shoal
import ShoalSecurity
import ShoalTesting
import Testing

@Suite("Clusters", .timeLimit(.minutes(20)))
struct ClusterTests {
  /// Greets each member that joins, and counts the greetings of others.
  private struct Greeter: Component {
    static let name = "greeter"
    var greetings: [NodeID: Int] = [:]
    var delivered = 0

    mutating func follow(_ event: MeshEvent, in context: inout ComponentContext) {
      if case .joined(let member) = event { context.send([1], to: member.id) }
    }

    mutating func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext) {
      greetings[sender, default: 0] += 1
    }

    mutating func finished(
      _ message: UInt64, to receiver: NodeID, _ outcome: MessageOutcome, in context: inout ComponentContext
    ) {
      if outcome == .delivered { delivered += 1 }
    }
  }

  @Test("a component of the user's own talks to its like on other members")
  func component() async throws {
    try await withCluster(2) {
      $0.components = [Greeter()]
    } test: { cluster in
      let (first, second) = (cluster[0], cluster[1])
      for (node, other) in [(first, second), (second, first)] {
        let id = other.myself.id
        try await cluster.wait {
          await node.withComponent(Greeter.self) { greeter, _ in greeter.greetings == [id: 1] && greeter.delivered == 1
          } == true
        }
      }
    }
  }

  @Test("new tags come to the others; tags that no member would take are refused and change nothing")
  func tags() async throws {
    try await withCluster(2) { cluster in
      try await cluster[1].setTags(["zone": "b"])
      try await cluster.wait { cluster[0].member(named: "node-1")?.tags == ["zone": "b"] }
      let incarnation = cluster[1].myself.incarnation
      try await cluster[1].setTags(["zone": "b"])
      let error = await #expect(throws: MeshError.self) { try await cluster[1].setTags(["": "b"]) }
      #expect(error?.code == .invalidConfiguration)
      #expect(cluster[1].myself.incarnation == incarnation)
      #expect(cluster[1].myself.tags == ["zone": "b"])
    }
  }

  @Test("in three nodes a graceful leave is seen as left, and never as a failure")
  func leave() async throws {
    try await withCluster(3) { cluster in
      let leaver = cluster[2].myself.id
      let (watching, begun) = AsyncStream<Void>.makeStream()
      async let seen: [MeshEvent] = {
        var seen: [MeshEvent] = []
        for await event in cluster[0].events {
          if case .snapshot = event { begun.finish() }
          guard event.member?.id == leaver else { continue }
          seen.append(event)
          if case .left = event { break }
        }
        return seen
      }()
      // The snapshot that events begin with must still hold the leaver.
      for await _ in watching {}
      await cluster.leave(2)
      try await cluster.wait { cluster[1].status(of: leaver) == .left }
      let events = await seen
      #expect(events.last?.member?.leaveReason == .left)
      #expect(!events.contains { if case .died = $0 { true } else { false } })
    }
  }

  @Test("a restart under the old name replaces the old process at once")
  func restart() async throws {
    try await withCluster(3) { cluster in
      let old = cluster[2].myself.id
      await cluster.crash(2)
      let again = try await cluster.restart(2)
      try await cluster.wait { cluster[1].status(of: old) == .left }
      #expect(cluster[1].departed.first { $0.id == old }?.leaveReason == .superseded)
      try await cluster.wait { cluster[1].member(named: "node-2")?.id == again.myself.id }
    }
  }

  @Test("a slow reader finds a snapshot first, and then the latest state of each member")
  func slowReader() async throws {
    try await withCluster(2) { cluster in
      var reader = cluster[0].events.makeAsyncIterator()
      let third = try await cluster.addMember()
      let id = third.myself.id
      try await cluster.wait { cluster[0].members.count == 3 }
      await cluster.crash(third)
      try await cluster.wait { cluster[0].status(of: id) == .dead }
      guard case .snapshot(let members)? = await reader.next() else {
        Issue.record("the first event is no snapshot")
        return
      }
      #expect(members.count == 2)
      // Joined, suspected and died have become one event: the last.
      var last: MeshEvent?
      while last?.member?.id != id { last = await reader.next() }
      #expect(last?.member?.status == .dead)
    }
  }
}
