import Shoal
import ShoalTesting
import MeshTestSupport
import TestSupport
import Testing

/// Topics for processes that are no members.
@Suite("Topics of clients", .timeLimit(.minutes(20))) struct ClientTopicTests {
  private struct Price: Codable, Sendable, Equatable { var cents: Int }

  private static func text(_ message: TopicMessage) -> String { String(decoding: message.bytes, as: UTF8.self) }

  private static func configure(_ configuration: inout MeshClientConfiguration) {
    configuration.client.refreshInterval = .milliseconds(50)
    configuration.client.answerTimeout = .milliseconds(500)
  }

  /// Connects a client to a cluster in virtual time.
  private static func connect(
    _ name: String = "client", to cluster: TestCluster, handlers: MessageHandlers = MessageHandlers()
  ) async throws -> MeshClient {
    try await cluster.connectClient(name) { configuration in
      configure(&configuration)
      configuration.handlers = handlers
    }
  }

  /// Publishes until a process gets it, because the subscription of a client takes a moment to reach its member.
  private static func reaches(_ process: String, _ record: SeenTexts, from node: Mesh, _ topic: Topic) async -> Bool {
    let count = record.all(process).count
    for _ in 0..<12_000 {
      _ = try? await node.publish(Array("ready".utf8), to: topic)
      if record.all(process).count > count { return true }
      try? await node.clock.sleep(for: .milliseconds(5))
    }
    return false
  }

  /// Code of a service that knows nothing but a subscription.
  private static func sum(_ prices: TopicSubscription<(Price, TopicMessage)>, note: @Sendable () -> Void) async -> Int {
    var sum = 0
    for await (price, message) in prices {
      // The last price follows a publication that cannot be decoded.
      #expect(message.missed == (price.cents < 0 ? 1 : 0))
      note()
      guard price.cents >= 0 else { break }
      sum += price.cents
    }
    return sum
  }

  @Test("a loop over a topic works at a member and in a client, beside handlers, and ends when it is left or cancelled")
  func loops() async throws {
    try await withCluster(2) { cluster in
      let client = try await Self.connect(to: cluster)
      let nodes = try cluster.members(homeFirst: client)
      let topic = Topic("prices")
      let record = SeenTexts()
      client.handlers.onTopic(topic, of: Price.self) { price, _ in record.note("\(price.cents)", at: "handler") }
      async let atMember = Self.sum(nodes[1].subscribe(to: topic, of: Price.self)) {
        record.note("ready", at: "member")
      }
      async let atClient = Self.sum(client.subscribe(to: topic, of: Price.self)) { record.note("ready", at: "client") }
      let cancelled = cluster.task(on: 0) { _ in
        for await _ in client.subscribe(to: topic) { record.note("ready", at: "cancelled") }
        record.note("end", at: "cancelled")
      }
      try await cluster.wait {
        _ = try? await nodes[0].publish(Price(cents: 0), to: topic)
        return ["member", "client", "cancelled"].allSatisfy { !record.all($0).isEmpty }
      }
      cancelled.cancel()
      try await cancelled.value
      // The home member publishes, then the other one. What is no price is left out.
      for cents in 1...10 { #expect(try await nodes[0].publish(Price(cents: cents), to: topic).isComplete) }
      #expect(try await nodes[0].publish([1], to: topic).isComplete)
      #expect(try await nodes[0].publish(Price(cents: -1), to: topic).isComplete)
      #expect(await atMember == 55)
      #expect(await atClient == 55)
      #expect(record["cancelled"] == ["end"])
      try await cluster.wait { record.all("handler").last == "-1" }

      let closed = cluster.task(on: 0) { _ in
        for await _ in client.subscribe(to: topic) { record.note("ready", at: "closed") }
      }
      try await cluster.wait {
        _ = try? await nodes[1].publish(Price(cents: 0), to: topic)
        return !record.all("closed").isEmpty
      }
      await client.close()
      try await closed.value
      for await _ in client.subscribe(to: topic) { Issue.record("a publication after the end") }
    }
  }

  @Test(
    "when its member dies or leaves, a client misses nothing and gets nothing twice", .enabled(if: isOptimised),
    arguments: [false, true])
  func lostHome(leaves: Bool) async throws {
    try await withCluster(3) { cluster in
      let record = SeenTexts()
      let topics = TopicOrder.allCases.map { Topic("orders", order: $0) }
      var handlers = MessageHandlers()
      for topic in topics {
        handlers.onTopic(topic) { message in
          record.note(Self.text(message), at: "\(topic)")
          if message.missed > 0 { record.note("missed", at: "gaps") }
        }
      }
      handlers.onOrderBroken { record.note("\($0)", at: "gaps") }
      let client = try await Self.connect(to: cluster, handlers: handlers)
      let nodes = try cluster.members(homeFirst: client)
      for topic in topics { #expect(await Self.reaches("\(topic)", record, from: nodes[1], topic)) }
      // A second member keeps publications too.
      try await cluster.wait { cluster.members.count { $0.counter("clients") == 1 } == 2 }
      for topic in topics { #expect(await Self.reaches("\(topic)", record, from: nodes[1], topic)) }
      let sent = (0..<400).map { "\($0)" }
      await withTaskGroup { group in
        for topic in topics {
          group.addTask {
            for (number, text) in sent.enumerated() {
              // Does not wait for the member that is gone.
              let patience = topic.order == .total ? Duration.seconds(60) : .milliseconds(20)
              _ = try? await nodes[1].publish(Array(text.utf8), to: topic, timeout: patience)
              if number == 100, topic.order == .fifo {
                if leaves { await cluster.leave(nodes[0]) } else { await cluster.crash(nodes[0]) }
              }
            }
          }
        }
      }
      for topic in topics {
        try await cluster.wait { record["\(topic)"].last == sent.last }
        #expect(record["\(topic)"] == sent)
      }
      #expect(record["gaps"] == [])
      try await cluster.wait { nodes[1].members.count == 2 }
      #expect(try await client.publish([1], to: topics[0]).acknowledged.count == 2)
    }
  }

  @Test("when both members that keep publications for it are gone, a client is told that something may be missing")
  func gap() async throws {
    try await withCluster(4) { cluster in
      let record = SeenTexts()
      let (orders, ledger) = (Topic("orders"), Topic("ledger", order: .total))
      var handlers = MessageHandlers()
      for topic in [orders, ledger] {
        handlers.onTopic(topic) { message in
          record.note("ready", at: "\(topic)")
          if message.missed > 0 { record.note("missed", at: "\(topic)") }
        }
      }
      handlers.onOrderBroken { _ in record.note("broken", at: "\(ledger)") }
      let nodes = try await cluster.members(homeFirst: Self.connect(to: cluster, handlers: handlers))
      for topic in [orders, ledger] { #expect(await Self.reaches("\(topic)", record, from: nodes[1], topic)) }
      try await cluster.wait { cluster.members.count { $0.counter("clients") == 1 } == 2 }
      let others = cluster.members.filter { $0.counter("clients") == 0 }
      for node in cluster.members where node.counter("clients") == 1 { await cluster.crash(node) }
      try await cluster.wait { others[0].members.count == 2 }
      for topic in [orders, ledger] { #expect(await Self.reaches("\(topic)", record, from: others[0], topic)) }
      #expect(record["\(orders)"] == ["missed"])
      #expect(record["\(ledger)"] == ["broken"])
    }
  }

  @Test("a client that subscribes late gets the last value of each publisher, its member among them")
  func latest() async throws {
    try await withCluster(2) { cluster in
      let topic = Topic("settings", order: .latest)
      for (node, first) in zip(cluster.members, [10, 20]) {
        for number in first..<first + 3 {
          #expect(try await node.publish(Array("\(number)".utf8), to: topic).isComplete)
        }
      }
      let record = SeenTexts()
      let client = try await Self.connect(to: cluster)
      client.handlers.onTopic(topic) { record.note(Self.text($0), at: "client") }
      try await cluster.wait { record["client"].sorted() == ["12", "22"] }
      for await message in client.subscribe(to: topic) where Self.text(message) == "22" { break }
    }
  }

  @Test("in a causal topic members see a client's answer after its question")
  func causality() async throws {
    try await withCluster(3) { cluster in
      let topic = Topic("talk", order: .causal)
      let record = SeenTexts()
      let client = try await Self.connect(to: cluster)
      let nodes = try cluster.members(homeFirst: client)
      client.handlers.onTopic(topic) { message in
        let text = Self.text(message)
        record.note("ready", at: "client")
        guard text.hasPrefix("question") else { return }
        _ = try? await client.publish(Array("answer\(text.dropFirst(8))".utf8), to: topic)
      }
      nodes[2].handlers.onTopic(topic) { record.note(Self.text($0), at: "member") }
      #expect(await Self.reaches("client", record, from: nodes[1], topic))
      for number in 0..<50 { _ = try await nodes[1].publish(Array("question \(number)".utf8), to: topic) }
      try await cluster.wait { record["member"].count == 100 }
      let seen = record["member"]
      for number in 0..<50 {
        let (question, answer) = (seen.firstIndex(of: "question \(number)"), seen.firstIndex(of: "answer \(number)"))
        #expect(question != nil && answer != nil && question ?? 0 < answer ?? 0)
      }
    }
  }

  @Test("a client follows 100 topics, and is told when it wants more")
  func limit() async throws {
    try await withCluster(1) { cluster in
      let record = SeenTexts()
      var handlers = MessageHandlers()
      for number in 0..<100 { handlers.onTopic(Topic("\(number)")) { record.note(Self.text($0), at: $0.topic.name) } }
      let client = try await Self.connect(to: cluster, handlers: handlers)
      client.handlers.onTopic(Topic("100")) { _ in Issue.record("a publication to a refused topic") }
      try await cluster.wait { cluster.logCount(with: "handlers were refused", "100 topics") == 1 }
      for await _ in client.subscribe(to: Topic("101")) { Issue.record("a publication to a refused topic") }
      try await cluster.wait { cluster.logCount(with: "handlers were refused", "100 topics") == 2 }
      for name in ["0", "99"] { #expect(await Self.reaches(name, record, from: cluster[0], Topic(name))) }
      client.handlers.removeTopic(Topic("0"))
      client.handlers.onTopic(Topic("100")) { record.note(Self.text($0), at: $0.topic.name) }
      #expect(await Self.reaches("100", record, from: cluster[0], Topic("100")))
      await client.close()
      handlers.onTopic(Topic("100")) { _ in }
      let error = await #expect(throws: MeshError.self) {
        _ = try await Self.connect("greedy", to: cluster, handlers: handlers)
      }
      #expect(error?.code == .invalidConfiguration && error?.message.contains("101 topics") == true)
    }
  }

  @Test("what cannot be published is an error that says so, as at a member")
  func refusals() async throws {
    try await withCluster(1) {
      $0.coordination.isEnabled = false
    } test: { cluster in
      let client = try await Self.connect(to: cluster)
      func code(_ bytes: [UInt8], _ topic: Topic) async -> MessageError.Code? {
        do throws(MessageError) { _ = try await client.publish(bytes, to: topic) } catch {
          #expect(!error.mayHaveArrived)
          return error.code
        }
        return nil
      }
      for name in ["", "a\nb", String(repeating: "x", count: 256)] {
        #expect(await code([1], Topic(name)) == .badTopic)
      }
      let limit = cluster[0].configuration.messaging.messageLimit
      #expect(await code([UInt8](repeating: 0, count: limit + 1), Topic("t")) == .tooLong)
      #expect(await code([1], Topic("ledger", order: .total)) == .noCoordinator)
      #expect(await code([1], Topic("t")) == nil)
      await client.close()
      #expect(await code([1], Topic("t")) == .stopped)
    }
  }

  @Test(
    "a client gets publications from a member that passes them on, also when its home member does not",
    arguments: [[], [0], [UInt8](repeating: 0xFF, count: 40)] as [[UInt8]])
  func unableHome(answer: [UInt8]) async throws {
    try await withCluster(3) { cluster in
      let client = try await Self.connect(to: cluster)
      let nodes = try cluster.members(homeFirst: client)
      nodes[0].handlers.onRequest(named: "shoal/topics") { _ in answer }
      nodes[1].handlers.onRequest(named: "shoal/topics") { _ in throw MessageError(.noHandler, "an older release") }
      let record = SeenTexts()
      client.handlers.onTopic(Topic("t")) { record.note(Self.text($0), at: "client") }
      #expect(await Self.reaches("client", record, from: nodes[0], Topic("t")))
      #expect(client.home?.id == nodes[0].id)
    }
  }

  @Test("bytes that are neither a query nor a publication are refused, and the member goes on")
  func badInput() async throws {
    try await withCluster(1) { cluster in
      let client = try await Self.connect(to: cluster)
      // A query after position 7 for the topic "t", and a publication to it.
      let valid: [String: [UInt8]] = [
        "shoal/topics": [0, 7, 0x80, 0x80, 0x40, 1, 0x81, 1, 0x74], "shoal/publish": [1, 1, 1, 0x74, 9],
      ]
      for (name, bytes) in valid {
        var options = SendOptions()
        options.name = name
        let whole = try await client.request(bytes, to: cluster[0].id, options: options)
        #expect(!whole.isEmpty)
        for length in 0..<min(bytes.count, 4) {
          let error = await #expect(throws: MessageError.self) {
            _ = try await client.request(Array(bytes.prefix(length)), to: cluster[0].id, options: options)
          }
          #expect(error?.code == .remoteFailure)
        }
        for position in bytes.indices {
          for byte: UInt8 in [0, 1, 0x7F, 0x80, 0xFF] {
            var changed = bytes
            changed[position] = byte
            // A query without news is answered after a third of the timeout.
            _ = try? await client.request(changed, to: cluster[0].id, timeout: .milliseconds(60), options: options)
          }
        }
      }
      #expect(try await client.publish([1], to: Topic("t")).isComplete)
    }
  }
}
