import Foundation
import Shoal
import ShoalAdmin
import Synchronization
import Testing

/// Texts and round trips over the control API.
struct MessageRoutesTests {
  private final class Heard: Sendable {
    private let reports = Mutex<[ReceivedMessageReport]>([])
    func note(_ report: ReceivedMessageReport) { reports.withLock { $0.append(report) } }
    var all: [ReceivedMessageReport] { reports.withLock { $0 } }
  }

  @Test("a text reaches a member by name or NodeID, and the receipt says whether it has it")
  func send() async throws {
    try await AgentHarness.run(beside: ["b"]) { agent, others in
      let seen = Mutex<[[UInt8]]>([])
      others[0].handlers.onMessage { message in seen.withLock { $0.append(message.bytes) } }
      let id = others[0].myself.id.description
      let report = try await agent.client.send("größe", to: "b", awaitingReceipt: true)
      #expect(report.receiver == MemberRecordReport.Node(id: id, name: "b"))
      #expect(report.acknowledged)
      #expect(report.correlation.count == 32)
      let second = try await agent.client.send("", to: String(id.prefix(8)))
      #expect(!second.acknowledged)
      #expect(try await agent.waits { seen.withLock { $0.count } == 2 })
      #expect(seen.withLock { $0 } == [Array("größe".utf8), []])
    }
  }

  @Test("what cannot be sent or pinged is refused, with the reason")
  func refusals() async throws {
    try await AgentHarness.run { agent in
      let unknown = await #expect(throws: AdminError.self) { try await agent.client.send("x", to: "nobody") }
      #expect(unknown?.code == .unknownMember)
      let itself = await #expect(throws: AdminError.self) { try await agent.client.send("x", to: "a") }
      #expect(itself?.code == .refused)
      let ping = await #expect(throws: AdminError.self) { try await agent.client.ping("a") }
      #expect(ping?.code == .refused)
      let long = await #expect(throws: AdminError.self) {
        try await agent.client.broadcast(String(repeating: "x", count: 1 << 20 + 1))
      }
      #expect(long?.code == .refused)
      #expect(long?.message.contains("1048576") == true)
      #expect(long?.message.contains("NIO") == false)
      let outsider = AdminClient(address: agent.server.address, timeout: .seconds(60))
      for attempt in [
        { _ = try await outsider.send("x", to: "a") }, { _ = try await outsider.broadcast("x") },
        { _ = try await outsider.ping("a") }, { try await outsider.listen { _ in } },
      ] as [() async throws -> Void] {
        let error = await #expect(throws: AdminError.self) { try await attempt() }
        #expect(error?.code == .noToken)
      }
    }
  }

  @Test("a broadcast's report names the members that have it, and all others with the reason")
  func broadcast() async throws {
    try await AgentHarness.run(beside: ["b", "c"]) { agent, others in
      let whole = try await agent.client.broadcast("hello")
      #expect(whole.complete)
      #expect(Set(whole.acknowledged.map(\.name)) == ["b", "c"])
      await others[1].shutdown()
      let partial = try await agent.client.broadcast("hello")
      #expect(partial.acknowledged.map(\.name) == ["b"])
      // The stopped member may have been declared dead before the broadcast.
      #expect(partial.complete == partial.missing.isEmpty)
      #expect(partial.missing.allSatisfy { $0.node.name == "c" && !$0.reason.isEmpty })
    }
  }

  @Test("a ping takes both ways at once")
  func ping() async throws {
    try await AgentHarness.run(beside: ["b"]) { agent, _ in
      var trips: [RoundTripReport] = []
      // On a busy machine, a ping may time out.
      while trips.count < 30, trips.last?.udp.error != nil || trips.last?.channel.error != nil || trips.isEmpty {
        trips.append(try await agent.client.ping("b"))
      }
      #expect(trips.last?.member.name == "b")
      #expect(trips.last?.udp.nanoseconds ?? 0 > 0)
      #expect(trips.last?.channel.nanoseconds ?? 0 > 0)
    }
  }

  @Test("a listener gets what comes while it listens, in order, and hears when the agent stops")
  func listen() async throws {
    try await AgentHarness.run(beside: ["b"]) { agent, others in
      let heard = Heard()
      let listening = Task { try await agent.client.listen { heard.note($0) } }
      // Only a first message shows that the listener has begun.
      let begun = try await agent.waits {
        try others[0].sendOneWay(Array("begin".utf8), to: agent.mesh.myself.id)
        return !heard.all.isEmpty
      }
      #expect(begun)
      for bytes in [[0xFF, 0x41], Array("line\nend".utf8)] as [[UInt8]] {
        try await others[0].send(bytes, to: agent.mesh.myself.id)
      }
      #expect(try await agent.waits { heard.all.last?.text == "line\nend" })
      let last = Array(heard.all.suffix(2))
      #expect(last.map(\.text) == ["\\xffA", "line\nend"])
      #expect(last.map(\.base64) == ["/0E=", nil])
      #expect(last.map(\.bytes) == [2, 8])
      #expect(heard.all.allSatisfy { $0.sender.name == "b" && $0.lost == 0 })
      await agent.server.shutdown()
      let result = await listening.result
      let error = #expect(throws: AdminError.self) { try result.get() }
      #expect(error?.code == .noAgent)
    }
  }

  @Test("the handlers of an embedding service get what is listened to as well")
  func listenBesideHandlers() async throws {
    try await AgentHarness.run(beside: ["b"]) { agent, others in
      let handled = Mutex<[String]>([])
      agent.mesh.handlers.onMessage { message in
        handled.withLock { $0.append(String(decoding: message.bytes, as: UTF8.self)) }
      }
      let heard = Heard()
      let listening = Task { try await agent.client.listen { heard.note($0) } }
      let begun = try await agent.waits {
        try others[0].sendOneWay(Array("begin".utf8), to: agent.mesh.myself.id)
        return !heard.all.isEmpty
      }
      #expect(begun)
      try await others[0].send(Array("end".utf8), to: agent.mesh.myself.id)
      #expect(try await agent.waits { heard.all.last?.text == "end" && handled.withLock { $0.last } == "end" })
      listening.cancel()
      _ = await listening.result
    }
  }

  @Test("a listener notices an agent that says nothing any more")
  func silence() async throws {
    try await AgentHarness.run { agent in
      // The limit is shorter than the interval of the agent's heartbeats, so the agent seems to have stopped.
      let client = AdminClient(
        address: agent.server.address, token: agent.token, timeout: .seconds(60), silenceLimit: .milliseconds(50))
      let error = await #expect(throws: AdminError.self) { try await client.listen { _ in } }
      #expect(error?.code == .noAgent)
      #expect(error?.message.contains("has sent nothing for 0.05 seconds") == true)
    }
  }

  @Test(
    "who listens to a topic gets what is published to it in its order, and nothing else", arguments: TopicOrder.allCases
  )
  func topics(order: TopicOrder) async throws {
    try await AgentHarness.run(beside: ["b"]) { agent, others in
      let topic = Topic("prices & more", order: order)
      let other = Topic("prices & more", order: order == .fifo ? .causal : .fifo)
      let heard = Heard()
      let topics = [topic, Topic("orders", order: order)]
      let listening = Task { try await agent.client.listen(to: topics) { heard.note($0) } }
      let begun = try await agent.waits {
        Task { try await others[0].publish(Array("begin".utf8), to: topic) }
        return !heard.all.isEmpty
      }
      #expect(begun)
      try await others[0].send([1], to: agent.mesh.myself.id)
      _ = try await others[0].publish(Array("to nobody here".utf8), to: other)
      for number in 0..<5 { _ = try await others[0].publish(Array("\(number)".utf8), to: topic) }
      #expect(try await agent.waits { heard.all.contains { $0.text == "4" } })
      #expect(heard.all.map(\.text).filter { $0 != "begin" } == ["0", "1", "2", "3", "4"])
      #expect(heard.all.allSatisfy { $0.topic == topic.name && $0.sender.name == "b" })
      let published = try await agent.client.broadcast("from the agent", topic: topic)
      #expect(published.complete)
      listening.cancel()
      _ = await listening.result
      let wrong = await #expect(throws: AdminError.self) { try await agent.client.broadcast("x", topic: Topic("")) }
      #expect(wrong?.code == .refused)
    }
  }

  @Test("each client that listens to a topic of the order latest begins with the last value")
  func lastValue() async throws {
    try await AgentHarness.run(beside: ["b"]) { agent, others in
      let topic = Topic("prices", order: .latest)
      _ = try await others[0].publish(Array("3".utf8), to: topic)
      var listeners: [Task<Void, any Error>] = []
      for _ in 0..<2 {
        let heard = Heard()
        listeners.append(Task { try await agent.client.listen(to: [topic]) { heard.note($0) } })
        #expect(try await agent.waits { heard.all.first?.text == "3" })
      }
      for listener in listeners {
        listener.cancel()
        _ = await listener.result
      }
    }
  }

  @Test("sixteen may listen at once, and who is gone makes room")
  func listenerLimit() async throws {
    try await AgentHarness.run(beside: ["b"]) { agent, others in
      let client = agent.client
      try await withThrowingTaskGroup(of: Void.self) { group in
        for _ in 0..<17 { group.addTask { try await client.listen { _ in } } }
        var refusal: AdminError?
        do { try await group.next() } catch let error as AdminError { refusal = error }
        #expect(refusal?.code == .refused)
        group.cancelAll()
      }
      let heard = Heard()
      let again = Task {
        while heard.all.isEmpty, !Task.isCancelled {
          // The agent refuses the listener while all places are taken.
          do { try await client.listen { heard.note($0) } } catch let error as AdminError where error.code == .refused {
          }
        }
      }
      // A place becomes free when the agent cannot write a message to its former listener.
      let isHeard = try await agent.waits {
        try others[0].sendOneWay([1], to: agent.mesh.myself.id)
        return !heard.all.isEmpty
      }
      #expect(isHeard)
      again.cancel()
      _ = await again.result
    }
  }
}
