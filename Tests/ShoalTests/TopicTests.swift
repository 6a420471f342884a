import Shoal
import ShoalTesting
import Synchronization
import MeshTestSupport
import Testing

@Suite("Topics", .timeLimit(.minutes(20)))
struct TopicTests {
  private struct Price: Codable, Sendable, Equatable { var cents: Int }

  /// What handlers have seen, by node.
  private final class Record: Sendable {
    private let seen = Mutex<[Int: [String]]>([:])
    func note(_ text: String, at node: Int) { seen.withLock { $0[node, default: []].append(text) } }
    subscript(node: Int) -> [String] { seen.withLock { $0[node] ?? [] } }
  }

  @Test("publications of one node arrive in its order, each once, through relays")
  func order() async throws {
    try await withCluster(7) {
      $0.messaging.broadcastFanOut = 2
    } test: { cluster in
      let record = Record()
      let topic = Topic("orders")
      for (index, node) in cluster.members.enumerated() {
        node.handlers.onTopic(topic) { record.note(String(decoding: $0.bytes, as: UTF8.self), at: index) }
      }
      for number in 0..<300 {
        let receipt = try await cluster[2].publish(Array("\(number)".utf8), to: topic)
        #expect(receipt.isComplete && receipt.acknowledged.count == 6)
      }
      for index in cluster.members.indices where index != 2 {
        try await cluster.wait { record[index].count == 300 }
        #expect(record[index] == (0..<300).map { "\($0)" })
      }
      #expect(record[2].isEmpty)
      #expect(cluster.members.contains { $0.counter("publications_relayed") > 0 })
    }
  }

  @Test("in a causal topic nobody sees an answer before its question")
  func causality() async throws {
    try await withCluster(5) {
      $0.messaging.broadcastFanOut = 2
    } test: { cluster in
      let record = Record()
      let topic = Topic("talk", order: .causal)
      for (index, node) in cluster.members.enumerated() {
        node.handlers.onTopic(topic) { message in
          let text = String(decoding: message.bytes, as: UTF8.self)
          record.note(text, at: index)
          // The second node answers each question.
          guard index == 1, text.hasPrefix("question") else { return }
          _ = try? await node.publish(Array("answer\(text.dropFirst(8))".utf8), to: topic)
        }
      }
      for number in 0..<50 { _ = try await cluster[0].publish(Array("question \(number)".utf8), to: topic) }
      for index in 2..<5 {
        try await cluster.wait { record[index].count == 100 }
        let seen = record[index]
        for number in 0..<50 {
          let question = seen.firstIndex(of: "question \(number)")
          let answer = seen.firstIndex(of: "answer \(number)")
          #expect(question != nil && answer != nil && question ?? 0 < answer ?? 0)
        }
      }
    }
  }

  @Test("totally ordered publications of two are seen by all in one order, also when the coordinator leaves meanwhile")
  func totalOrder() async throws {
    try await withCluster(3) {
      $0.messaging.broadcastFanOut = 2
    } test: { cluster in
      let record = Record()
      let topic = Topic("ledger", order: .total)
      for (index, node) in cluster.members.enumerated() {
        node.handlers.onTopic(topic) { message in
          let position = message.position?.number ?? 0
          record.note("\(position) \(String(decoding: message.bytes, as: UTF8.self))", at: index)
        }
        node.handlers.onOrderBroken { record.note("broken \($0)", at: index) }
      }
      try await cluster.wait { cluster[1].coordinator?.coordinator == cluster[0].myself.id }
      try await withThrowingTaskGroup(of: Void.self) { group in
        for publisher in 1...2 {
          group.addTask {
            for number in 0..<60 {
              let receipt = try await cluster[publisher].publish(
                Array("\(publisher).\(number)".utf8), to: topic, timeout: .seconds(60))
              #expect(receipt.acknowledged.contains(cluster[3 - publisher].myself.id))
            }
          }
        }
        group.addTask {
          try await cluster.wait { record[0].count >= 30 }
          await cluster.leave(0)
        }
        try await group.waitForAll()
      }
      for index in 1...2 { try await cluster.wait { record[index].count == 120 } }
      #expect(record[1] == record[2])
      #expect(record[1].map { $0.split(separator: " ")[0] } == (1...120).map { "\($0)" })
      #expect(Set(record[1].map { $0.split(separator: " ")[1] }).count == 120)
      #expect(record[1].starts(with: record[0]))
    }
  }

  @Test("a topic that keeps its last value has it for a newcomer and for a late subscriber")
  func latest() async throws {
    let record = Record()
    let topic = Topic("prices", order: .latest)
    try await withCluster(2) { configuration in
      guard configuration.name == "node-2" else { return }
      configuration.handlers.onTopic(topic, of: Price.self) { price, _ in record.note("\(price.cents)", at: 2) }
    } test: { cluster in
      for cents in 1...3 { #expect(try await cluster[0].publish(Price(cents: cents), to: topic).isComplete) }
      try await cluster.addMember()
      try await cluster.wait { record[2] == ["3"] }
      cluster[1].handlers.onTopic(topic, of: Price.self) { price, _ in record.note("\(price.cents)", at: 1) }
      try await cluster.wait { record[1] == ["3"] }
      try await cluster.run(for: .seconds(5))
      #expect(record[2] == ["3"])
    }
  }

  @Test("without a coordinator a totally ordered publication is an error when its deadline is over")
  func noCoordinator() async throws {
    try await withCluster(2) {
      $0.coordination.isEnabled = false
    } test: { cluster in
      let error = await #expect(throws: MessageError.self) {
        _ = try await cluster[0].publish([1], to: Topic("ledger", order: .total), timeout: .milliseconds(200))
      }
      #expect(error?.code == .noCoordinator)
    }
  }

  @Test("values reach those that subscribe, others pass them over, and a subscription can end")
  func subscriptions() async throws {
    try await withCluster(3) {
      $0.messaging.broadcastFanOut = 2
    } test: { cluster in
      let record = Record()
      let topic = Topic("prices")
      cluster[1].handlers.onTopic(topic, of: Price.self) { price, message in
        record.note("\(price.cents) \(message.sequence) \(message.missed)", at: 1)
      }
      #expect(try await cluster[0].publish(Price(cents: 5), to: topic).isComplete)
      #expect(try await cluster[0].publish([0], to: topic).isComplete)
      try await cluster.wait { cluster[1].counter("messages_unhandled") >= 1 }
      #expect(record[1] == ["5 1 0"])
      cluster[1].handlers.removeTopic(topic)
      #expect(try await cluster[0].publish(Price(cents: 6), to: topic).isComplete)
      #expect(cluster[2].counter("messages_unhandled") == 0)
      try await cluster.run(for: .seconds(5))
      #expect(record[1] == ["5 1 0"])
    }
  }

  @Test("what cannot be a topic, and what is too long, is refused with a reason, and a stopped node says so")
  func refusals() async throws {
    try await withCluster(2) { cluster in
      for name in ["", "a\nb", String(repeating: "x", count: 256)] {
        let error = await #expect(throws: MessageError.self) { _ = try await cluster[0].publish([1], to: Topic(name)) }
        #expect(error?.code == .badTopic)
      }
      let limit = cluster[0].configuration.messaging.messageLimit
      let long = await #expect(throws: MessageError.self) {
        _ = try await cluster[0].publish([UInt8](repeating: 0, count: limit + 1), to: Topic("t"))
      }
      #expect(long?.code == .tooLong)
      for node in cluster.members { await cluster.crash(node) }
      let stopped = await #expect(throws: MessageError.self) { _ = try await cluster[0].publish([1], to: Topic("t")) }
      #expect(stopped?.code == .stopped)
    }
  }
}
