import Shoal
import ShoalTesting
import Synchronization
import TestSupport
import Testing

@Suite struct TopicFilterTests {
  private final class Heard: Sendable {
    private let list = Mutex<[String]>([])
    var texts: [String] { list.withLock { $0 } }
    func note(_ text: String, _ message: TopicMessage) { list.withLock { $0.append(text) } }
  }

  @Test(
    "wildcards match whole parts of a name",
    arguments: [
      ("a.*", ["a.b", "a.*"]), ("a.>", ["a.b", "a.*", "a.b.c"]), ("*.b.*", ["a.b.c"]), ("a*", ["a*"]), (">.b", []),
      (">", ["a", "a*", "a.b", "a.*", "a.b.c"]),
    ])
  func matching(pattern: String, matched: [String]) {
    let names = ["", "a", "a*", "a.b", "a.*", "a.b.c", "shoal.actors", "shoal/plugin/crdt.a"]
    #expect(names.filter { Topic(matching: pattern).matches(Topic($0)) } == matched)
    #expect(!Topic(matching: pattern, order: .causal).matches(Topic("a.b")))
  }

  @Test(
    "members and clients get what a filter matches, and a plain topic with a star stays exact",
    arguments: TopicOrder.allCases)
  func delivery(order: TopicOrder) async throws {
    let (filter, member, client, exact) = (Topic(matching: "orders.*", order: order), Heard(), Heard(), Heard())
    try await withCluster(4) {
      if $0.name == "node-1" { $0.handlers.onTopic(filter, of: String.self, member.note) }
    } test: { cluster in
      cluster[1].handlers.onTopic(Topic("orders.*", order: order), of: String.self, exact.note)
      try await cluster.connectClient(through: [3]).handlers.onTopic(filter, of: String.self, client.note)
      func publish(_ names: String...) async throws {
        for name in names { _ = try await cluster[0].publish(name, to: Topic(name, order: order)) }
        try await cluster.run(for: .seconds(6))
      }
      try await publish()
      try await publish("orders.new", "orders.eu.new", "orders.*", "prices.tea")
      cluster[1].handlers.removeTopic(filter)
      await cluster.crash(3)
      try await publish("orders.paid")
      #expect(member.texts == ["orders.new", "orders.*"] && exact.texts == ["orders.*"])
      #expect(client.texts == ["orders.new", "orders.*", "orders.paid"])
      let error = await #expect(throws: MessageError.self) { try await cluster[0].publish([1], to: filter) }
      #expect(error?.code == .badTopic)
    }
  }

  @Test("a new filter gets the last value of each matching topic")
  func latest() async throws {
    try await withCluster(2) { cluster in
      for name in ["prices.tea", "prices.milk", "stock.tea"] {
        _ = try await cluster[0].publish(name, to: Topic(name, order: .latest))
      }
      let (filter, heard) = (Topic(matching: "prices.>", order: .latest), Heard())
      cluster.task {
        for await (text, message) in cluster[1].subscribe(to: filter, of: String.self) { heard.note(text, message) }
      }
      try await cluster.connectClient(through: [0]).handlers.onTopic(filter, of: String.self, heard.note)
      try await cluster.run(for: .seconds(5))
      #expect(heard.texts.sorted() == ["prices.milk", "prices.milk", "prices.tea", "prices.tea"])
    }
  }

  @Test(
    "under a causal filter, an answer does not overtake its question, also after more topics than have a clock",
    .enabled(if: isOptimised))
  func causal() async throws {
    try await withCluster(3) { cluster in
      let (filter, heard) = (Topic(matching: "chat.*", order: .causal), Heard())
      cluster[2].handlers.onTopic(filter, of: String.self, heard.note)
      cluster[1].handlers.onTopic(filter, of: String.self) { text, message in
        if text == "question" { _ = try? await message.mesh?.publish("answer", to: message.topic) }
      }
      for number in 0..<1_100 { _ = try await cluster[0].publish("", to: Topic("chat.\(number)", order: .causal)) }
      cluster.setLink(from: 0, to: 2, delay: .milliseconds(50))
      _ = try await cluster[0].publish("question", to: Topic("chat.0", order: .causal))
      try await cluster.wait { heard.texts.count == 1_102 }
      #expect(heard.texts.suffix(2) == ["question", "answer"])
    }
  }
}
