import Shoal
import ShoalTesting
import TestSupport
import Testing

/// Lost publications, and subscribers that are too slow.
@Suite(.timeLimit(.minutes(20))) struct TopicGapTests {
  private static let (news, other) = (Topic("news"), Topic("other"))

  /// Handlers that note each publication as its number, with "!" after a gap, and each call of `onGap`.
  private static func handlers(for topics: [Topic], _ seen: SeenTexts, at name: String) -> MessageHandlers {
    var handlers = MessageHandlers()
    for topic in topics {
      handlers.onTopic(topic, of: Int.self) {
        seen.note("\($0)\($1.missed > 0 ? "!" : "")", at: "\(name) \(topic.name)")
      }
    }
    handlers.onGap { seen.note($0.name, at: "\(name) gaps") }
    return handlers
  }

  private func run(
    _ count: Int, topics: [Topic] = [news, other],
    test: @escaping @Sendable (TestCluster, SeenTexts) async throws -> Void
  ) async throws {
    let seen = SeenTexts()
    try await withCluster(count) {
      $0.handlers = Self.handlers(for: topics, seen, at: $0.name)
    } test: {
      try await test($0, seen)
    }
  }

  @Test("a member that was held for dead is told at once, and by the next publication of any publisher")
  func heldDead() async throws {
    try await run(3) { cluster, seen in
      _ = try await cluster[0].publish(1, to: Self.news)
      cluster.pause(2)
      try await cluster.wait { cluster[0].members.count == 2 }
      for number in 2...3 { _ = try await cluster[0].publish(number, to: Self.news) }
      cluster.resume(2)
      try await cluster.settle()
      #expect(seen["node-2 gaps"].contains("news"))
      _ = try await cluster[0].publish(4, to: Self.other)
      for number in 5...6 { _ = try await cluster[1].publish(number, to: Self.news) }
      try await cluster.wait { seen["node-2 news"].count == 3 }
      #expect(seen["node-2 news"] == ["1", "5!", "6"] && seen["node-1 gaps"] == [])
    }
  }

  @Test(
    "the crash of a publisher is a gap in its topics alone, and a graceful leave is none", arguments: [false, true])
  func publisherEnds(isGraceful: Bool) async throws {
    try await run(3) { cluster, seen in
      let client = try await cluster.connectClient(through: [2]) {
        $0.handlers = Self.handlers(for: [Self.news, Self.other], seen, at: "client")
      }
      try await cluster.run(for: .seconds(1))
      _ = try await cluster[1].publish(1, to: Self.news)
      try await cluster.run(for: .seconds(1))
      if isGraceful { await cluster.leave(1) } else { await cluster.crash(1) }
      try await cluster.wait { cluster[2].members.count == 2 }
      for topic in [Self.news, Self.other] { _ = try await cluster[0].publish(2, to: topic) }
      try await cluster.wait { seen["client other"] == ["2"] }
      for name in ["node-2", "client"] {
        #expect(seen["\(name) news"] == ["1", isGraceful ? "2" : "2!"] && seen["\(name) other"] == ["2"])
        #expect(seen["\(name) gaps"] == (isGraceful ? [] : ["news"]))
      }
      await client.close()
    }
  }

  @Test("a leave that cuts publications off is a gap, which is told after the publications before it")
  func hastyLeave() async throws {
    try await withCluster(2) {
      $0.messaging.receiveLimit = 65_536
    } test: { cluster in
      let seen = SeenTexts()
      cluster[0].handlers.onGap { _ in seen.note("gap", at: "calls") }
      cluster[0].handlers.onTopic(Self.news) { _ in
        try? await cluster.clock.sleep(for: .seconds(10))
        seen.note("publication", at: "calls")
      }
      for _ in 0..<8 {
        _ = try await cluster[1].publish(
          [UInt8](repeating: 0, count: 20_000), to: Self.news, timeout: .milliseconds(10))
      }
      await cluster.leave(1, timeout: .seconds(1))
      try await cluster.run(for: .seconds(100))
      #expect((3..<9).contains(seen["calls"].count) && seen["calls"].firstIndex(of: "gap") == seen["calls"].count - 1)
    }
  }

  @Test("an answer whose question has died with its publisher reports the gap")
  func causal() async throws {
    let talk = Topic("talk", order: .causal)
    try await run(3, topics: [talk]) { cluster, seen in
      cluster.cut(from: 1, to: 2)
      cluster.task(on: 1) { try await $0.publish(1, to: talk) }
      try await cluster.wait { seen["node-0 talk"] == ["1"] }
      await cluster.powerOff(1)
      _ = try await cluster[0].publish(2, to: talk)
      try await cluster.wait { !seen["node-2 talk"].isEmpty }
      #expect(seen["node-2 talk"] == ["2!"])
    }
  }

  @Test("a client loses nothing when its member dies far behind the standby")
  func laggingSource() async throws {
    try await run(2) { cluster, seen in
      let client = try await cluster.connectClient(through: [0]) {
        $0.handlers = Self.handlers(for: [Self.news], seen, at: "client")
      }
      try await cluster.run(for: .seconds(5))
      // A subscriber of another topic blocks the publications to the client's member.
      cluster.task(on: 0) { mesh in
        for await _ in mesh.subscribe(to: Topic("bulk")) { try await mesh.clock.sleep(for: .seconds(3_600)) }
      }
      for _ in 0..<3 {
        _ = try await cluster[1].publish([UInt8](repeating: 0, count: 600_000), to: Topic("bulk"), timeout: .seconds(1))
      }
      _ = try await cluster[1].publish(1, to: Self.news, timeout: .seconds(10))
      #expect(seen["client news"] == [])
      await cluster.crash(0)
      try await cluster.run(for: .seconds(10))
      _ = try await cluster[1].publish(2, to: Self.news)
      try await cluster.wait { !seen["client news"].isEmpty }
      #expect(seen["client news"].first == "1")
      await client.close()
    }
  }

  /// Subscribes with a loop that waits at its first publication until `gate` ends, and returns the sum of `missed` and
  /// the number of publications up to an empty one.
  private func stuckLoop(
    _ topic: Topic, in cluster: TestCluster, until gate: AsyncStream<Void>
  ) -> Task<(missed: UInt64, count: UInt64), any Error> {
    cluster.task(on: 2) { mesh in
      var total: (missed: UInt64, count: UInt64) = (0, 0)
      for await message in mesh.subscribe(to: topic) {
        for await _ in gate {}
        total.missed += message.missed
        if message.bytes.isEmpty { break }
        total.count += 1
      }
      return total
    }
  }

  @Test("log and health name a subscriber that blocks a topic, and publish ends at its timeout")
  func blocking() async throws {
    try await withCluster(3) {
      ($0.messaging.outboxLimit, $0.messaging.receiveLimit) = (200_000, 65_536)
    } test: { cluster in
      let gate = AsyncStream<Void>.makeStream()
      let loop = stuckLoop(Self.news, in: cluster, until: gate.stream)
      var refused: UInt64 = 0
      for _ in 0..<12 {
        let begin = cluster.elapsed
        do throws(MessageError) {
          _ = try await cluster[0].publish([UInt8](repeating: 1, count: 50_000), to: Self.news, timeout: .seconds(1))
        } catch {
          #expect(error.code == .outboxFull && !error.mayHaveArrived)
          refused += 1
        }
        #expect(cluster.elapsed - begin < .milliseconds(1_010))
      }
      #expect(refused > 0)
      #expect(cluster[0].health.summary.hasPrefix("A slow subscriber at node-2 blocks the publications of node-0."))
      #expect(cluster[2].health.summary.hasPrefix(#"A slow subscriber at node-2 blocks "news"."#))
      #expect(cluster.logCount(with: "node-0: warning", "slow subscriber", "name=node-2") == 1)
      #expect(cluster.logCount(with: "node-2: warning", "slow subscriber", "topic=news") == 1)
      gate.continuation.finish()
      _ = try await cluster[0].publish([UInt8](), to: Self.news)
      #expect(try await loop.value == (0, 12 - refused))
      try await cluster.wait { cluster.members.allSatisfy { $0.health.level == .well } }
    }
  }

  @Test("a totally ordered topic that would skip subscribers is refused")
  func skippingInTotalOrder() async throws {
    let topic = Topic("ledger", order: .total).skippingSlowSubscribers()
    try await withCluster(2) { cluster in
      let error = await #expect(throws: MessageError.self) { try await cluster[0].publish([1], to: topic) }
      #expect(error?.code == .badTopic && error?.message.contains("cannot skip") == true)
      cluster[1].handlers.onTopic(topic) { _ in }
      for await _ in cluster[1].subscribe(to: topic) { Issue.record("the loop has run") }
      #expect(cluster.logCount(with: "handlers were refused", "cannot skip") == 2)
    }
  }

  @Test("a topic skips a stuck subscriber, which then sees what it has missed", arguments: [false, true])
  func skipping(isChosenByPublisher: Bool) async throws {
    try await withCluster(3) { cluster in
      let (gate, skipping) = (AsyncStream<Void>.makeStream(), Self.news.skippingSlowSubscribers())
      let loop = stuckLoop(isChosenByPublisher ? Self.news : skipping, in: cluster, until: gate.stream)
      let topic = isChosenByPublisher ? skipping : Self.news
      for _ in 0..<20 {
        #expect(try await cluster[0].publish([UInt8](repeating: 1, count: 1 << 20), to: topic).isComplete)
      }
      gate.continuation.finish()
      _ = try await cluster[0].publish([UInt8](), to: topic)
      #expect(try await loop.value == (4, 16))
    }
  }
}
