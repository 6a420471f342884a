import Shoal
import ShoalRecipes
import ShoalTesting
import Synchronization
import TestSupport
import Testing

@Suite struct DurableTopicTests {
  /// A publication that counts as 1,000 bytes.
  private let payload = [UInt8](repeating: 7, count: 968)

  private func withTopic(_ test: @escaping @Sendable (TestCluster, DurableTopic<[UInt8]>) async throws -> Void)
    async throws
  {
    try await TestCluster.run(members: 3) { configuration in
      configuration.coordination.quorum = .expectedSize(3)
      DurableTopics.register(in: &configuration.handlers)
    } test: { cluster in
      try await test(cluster, DurableTopic("log", on: cluster[0], of: [UInt8].self))
    }
  }

  private func offsets(_ batch: TopicBatch<[UInt8]>?) -> [UInt64]? { batch?.publications.map(\.offset) }

  @Test("after a power loss of all members, a consumer resumes at its first unacknowledged publication")
  func resume() async throws {
    try await withTopic { cluster, topic in
      for _ in 1...30 { try await topic.publish(payload) }
      var consumer = topic.consumer("a")
      consumer.batchSize = 12
      try await consumer.acknowledge(#require(try await consumer.fetch()).token)
      #expect(offsets(try await consumer.fetch()) == Array(13...24))
      #expect(try await consumer.fetch() == nil)
      for number in 0..<3 { await cluster.powerOff(number) }
      for number in 0..<3 { try await cluster.restart(number) }
      try await cluster.settle()
      let again = DurableTopic("log", on: try await cluster.connectClient(), of: [UInt8].self)
      #expect(offsets(try await again.consumer("a").fetch(waiting: .seconds(30))) == Array(13...24))
      #expect(offsets(try await again.consumer("b").fetch()) == Array(1...30))
      #expect(try await again.status()?.consumers == ["a": 13, "b": 1])
    }
  }

  @Test(
    "retention drops the oldest publications and frees their memory, and a consumer is told what it missed",
    .enabled(if: isOptimised),
    arguments: [TopicRetention(count: 20), TopicRetention(bytes: 20_500), TopicRetention(age: .seconds(60))])
  func retention(retention: TopicRetention) async throws {
    try await withTopic { cluster, topic in
      #expect(try await topic.consumer("slow").fetch() == nil)
      try await topic.setRetention(retention)
      for offset in 1...200 {
        try await topic.publish(payload)
        if offset == 180 { try await cluster.run(for: .seconds(61)) }
      }
      #expect(try await cluster[1].store("shoal.topics.segments").keys().count <= 3)
      for _ in 0..<2 {
        let batch = try #require(try await topic.consumer("slow").fetch())
        #expect(batch.missed == 1..<181 && offsets(batch) == Array(181...200) && !batch.isReset)
        try await topic.consumer("slow").release(batch.token)
      }
      #expect(try await topic.consumer("new").fetch()?.missed.isEmpty == true)
      let status = try #require(try await topic.status())
      #expect(status.offsets == 181..<201 && status.bytes == 20_000 && status.retention == retention)
      try await topic.setRetention(TopicRetention(age: .milliseconds(1)))
      let batch = try await topic.consumer("slow").fetch()
      #expect(batch?.missed == 1..<201 && offsets(batch) == [])
      #expect(try await topic.publish([]) == 201)
    }
  }

  @Test(
    "600 publishers at once get distinct offsets, and each publication is found at its offset",
    .enabled(if: isOptimised))
  func overload() async throws {
    try await withTopic { cluster, topic in
      try await withThrowingDiscardingTaskGroup { group in
        for number in 0..<600 {
          group.addTask {
            let bytes = Array("\(number)".utf8) + payload
            let offset = try await DurableTopic("log", on: cluster[number % 3], of: [UInt8].self).publish(bytes)
            try await cluster.clock.sleep(for: .seconds(10))
            #expect(try await topic.read(from: offset, limit: 1).first?.bytes == bytes)
          }
        }
      }
      #expect(try await topic.read(limit: 1_000).map(\.offset) == Array(1...600))
    }
  }

  @Test(
    "publishers beside the owner do not starve a distant publisher", .enabled(if: isOptimised),
    arguments: [5_000, 9_000, 100_000])
  func fairness(size: Int) async throws {
    try await withTopic { cluster, topic in
      try await topic.setRetention(TopicRetention(count: 30))
      cluster.setLink(from: 0, to: 1, delay: .milliseconds(6))
      for number in 0..<2 { cluster.setLink(from: number, to: 2, delay: .milliseconds(40)) }
      let end = cluster.elapsed + .seconds(8)
      try await withThrowingDiscardingTaskGroup { group in
        for mesh in cluster.members {
          group.addTask {
            while case let begin = cluster.elapsed, begin < end {
              try await DurableTopic("log", on: mesh, of: [UInt8].self).publish([UInt8](repeating: 0, count: size))
              #expect(cluster.elapsed - begin < .milliseconds(1_500))
            }
          }
        }
      }
      let kept = try #require(try await topic.status()).offsets
      for offset in kept { #expect(try await topic.read(from: offset, limit: 1).first?.offset == offset) }
      #expect(try await cluster[0].store("shoal.topics.segments").keys().count <= 30 && kept.count == 30)
    }
  }

  @Test("waiting workers wake at once, share publications up to maxInFlight, and get back what a failed handler had")
  func workers() async throws {
    struct Failure: Error {}
    try await withTopic { cluster, topic in
      let waiting = cluster.task { try await topic.consumer("a").fetch(waiting: .seconds(60)) }
      try await cluster.run(for: .seconds(11))
      let begin = cluster.elapsed
      try await topic.publish([])
      let first = try #require(try await waiting.value)
      #expect(cluster.elapsed - begin < .milliseconds(100))
      for _ in 0..<2 { try await topic.publish([]) }
      var consumer = topic.consumer("a")
      (consumer.batchSize, consumer.maxInFlight) = (1, 2)
      await #expect(throws: Failure.self) { try await consumer.run { _ in throw Failure() } }
      #expect(offsets(try await consumer.fetch()) == [2])
      #expect(try await consumer.fetch() == nil)
      await #expect(throws: StoreError.self) { try await topic.consumer("b").acknowledge(first.token) }
      for _ in 0..<2 { try await consumer.acknowledge(first.token) }
      #expect(offsets(try await consumer.fetch()) == [3])
    }
  }

  @Test("a consumer is told of a lost segment and of a lost head, and deleting leaves nothing behind")
  func losses() async throws {
    try await withTopic { cluster, topic in
      for _ in 1...30 { try await topic.publish(payload) }
      let (segments, consumer) = (cluster[0].store("shoal.topics.segments"), topic.consumer("a"))
      try await segments.remove(segments.keys().sorted()[1])
      try await consumer.acknowledge(#require(try await consumer.fetch()).token)
      let batch = try await consumer.fetch()
      #expect(batch?.missed == 10..<19 && offsets(batch) == Array(19...30))
      try await cluster[0].store("shoal.topics").remove("log")
      try await topic.publish([])
      #expect(try await consumer.fetch()?.isReset == true)
      try await topic.delete()
      for store in ["", ".segments", ".consumers"] {
        #expect(try await cluster[0].store("shoal.topics\(store)").keys() == [])
      }
    }
  }

  @Test("one wrong clock drops no publication, and ends no lease", arguments: ["node-0", "node-2", "client"], [1, -1])
  func wrongClock(machine: String, sign: Int) async throws {
    try await withTopic { cluster, topic in
      let client = try await cluster.connectClient()
      let other = DurableTopic("log", on: cluster[1], of: [UInt8].self)
      let wrong =
        machine == "client"
        ? DurableTopic("log", on: client, of: [UInt8].self)
        : DurableTopic("log", on: cluster[machine], of: [UInt8].self)
      try await wrong.setRetention(TopicRetention(age: .seconds(600)))
      for _ in 0..<20 { try await other.publish(payload) }
      #expect(try await other.consumer("mail").fetch() != nil)
      cluster.setClock(of: machine, offset: .seconds(sign * 3_600))
      try await wrong.publish(payload)
      #expect(try await wrong.consumer("mail").fetch() == nil)
      for reader in [wrong, other] { #expect(try await reader.read().map(\.offset) == Array(1...21)) }
      #expect(cluster.logCount(with: "\(machine): warning", "clock differs") == 1)
      try await cluster.run(for: .seconds(601))
      #expect(try await wrong.read().isEmpty)
    }
  }

  @Test("of two members, one with a wrong clock drops no publication of the other", arguments: [1, -1])
  func twoClocks(sign: Int) async throws {
    try await TestCluster.run(members: 2) { cluster in
      let topics = cluster.members.map { DurableTopic("log", on: $0, of: Int.self) }
      try await topics[0].setRetention(TopicRetention(age: .seconds(600)))
      cluster.setClock(of: 1, offset: .seconds(sign * 3_600))
      try await topics[0].publish(7)
      for _ in 0..<2 {
        for topic in topics { #expect(try await topic.read().count == 1) }
        cluster.setClock(of: 1, offset: .zero)
        try await cluster.run(for: .seconds(100))
      }
    }
  }

  @Test("a head and a cursor of format 1 are read")
  func format() async throws {
    try await withTopic { cluster, topic in
      let numbers: [UInt8] = [1, 9, 6, 200, 2, 2, 5, 167, 77, 3, 250, 0, 5, 167, 77, 1]
      try await cluster[0].store("shoal.topics").set("log", numbers.flatMap { [0, 0, 0, 0, 0, 0, 0, $0] } + [42])
      let cursor = #"{"generation":9,"next":6,"segment":2,"claims":[{"offsets":[4,6],"until":1}],"isReset":false}"#
      try await cluster[0].store("shoal.topics.consumers").set("log/a", Array(cursor.utf8))
      let batch = try #require(try await topic.consumer("a").fetch())
      #expect(batch.missed == 4..<5 && batch.publications.map(\.bytes) == [[42]])
      #expect(try await topic.status()?.retention == TopicRetention(count: 3, bytes: 250))
    }
  }

  @Test("bad input is refused, and the longest publication is not")
  func badInput() async throws {
    try await withTopic { cluster, topic in
      let longest = [UInt8](repeating: 0, count: DurableTopics.payloadLimit)
      await #expect(throws: StoreError.self) { try await topic.publish(longest + [0]) }
      await #expect(throws: StoreError.self) { try await topic.setRetention(TopicRetention(count: 0)) }
      await #expect(throws: StoreError.self) { try await topic.consumer("a/b").run { _ in } }
      await #expect(throws: StoreError.self) { try await topic.consumer("a").acknowledge("1-3-2-0") }
      #expect(try await topic.status() == nil)
      for _ in 0..<3 { try await topic.publish(longest) }
      let read = try await DurableTopic("log", on: cluster[1], of: Int.self).read()
      #expect(read.count == 2 && (try? read[0].value) == nil)
    }
  }

  @Test("living workers keep their leases, so each slow task runs once; a crashed worker's batch returns")
  func renewal() async throws {
    try await withTopic { cluster, topic in
      for _ in 0..<200 { try await topic.publish([1]) }
      let runs = Mutex<[UInt64]>([])
      for member in 0..<3 {
        cluster.task(on: member) { mesh in
          try await DurableTopic("log", on: mesh, of: [UInt8].self).consumer("a").run { batch in
            for publication in batch.publications {
              try await mesh.clock.sleep(for: .seconds(1))
              runs.withLock { $0.append(publication.offset) }
            }
          }
        }
      }
      try await cluster.run(for: .seconds(300))
      #expect(runs.withLock(\.self) == Array(1...200))

      let consumer = topic.consumer("b")
      let token = try #require(try await consumer.fetch()).token
      for _ in 0..<3 {
        try await cluster.run(for: .seconds(20))
        #expect(try await consumer.renew(token))
        #expect(try await consumer.fetch() == nil)
      }
      let again = try #require(try await consumer.fetch(waiting: .seconds(40)))
      #expect(try await !consumer.renew(token))
      #expect(try await consumer.renew(again.token))
      try await consumer.release(again.token)
      #expect(try await !consumer.renew(again.token))
      #expect(offsets(try await consumer.fetch()) == Array(1...100))
    }
  }

  @Test("only the publication that fails by itself moves to the dead-letter topic, after its attempts")
  func deadLetters() async throws {
    try await withTopic { cluster, topic in
      for byte: UInt8 in 1...5 { try await topic.publish([byte]) }
      var (consumer, batches) = (topic.consumer("a"), [[UInt64]]())
      (consumer.deadLetterTopic, consumer.maxAttempts) = ("dead", 2)
      while batches.count < 20, let batch = try await consumer.fetch() {
        batches.append(batch.publications.map(\.offset))
        if batches.last?.contains(3) == true {
          try await consumer.release(batch.token)
        } else {
          try await consumer.acknowledge(batch.token)
        }
      }
      #expect(batches == [[1, 2, 3, 4, 5], [1], [2], [3], [3], [4], [5]])
      #expect(try await DurableTopic("dead", on: cluster[1], of: [UInt8].self).read().map(\.bytes) == [[3]])
      consumer.deadLetterTopic = "log"
      let looping = consumer
      await #expect(throws: StoreError.self) { _ = try await looping.fetch() }
    }
  }

  @Test(
    "workers back off in an outage, so few tasks become dead letters, and the rest keep their order",
    arguments: [(5, 1, 0), (5, 100, 0), (120, 100, 3)])
  func outage(seconds: Int, batchSize: Int, deadLetters: Int) async throws {
    struct DatabaseIsDown: Error {}
    let handled = Mutex<[UInt64]>([])
    try await withTopic { cluster, topic in
      for byte: UInt8 in 1...100 { try await topic.publish([byte]) }
      let end = cluster.elapsed + .seconds(seconds)
      for worker in 0..<3 {
        cluster.task(on: worker) { mesh in
          var consumer = DurableTopic("log", on: mesh, of: [UInt8].self).consumer("a")
          (consumer.deadLetterTopic, consumer.batchSize) = ("dead", batchSize)
          while !Task.isCancelled, mesh.phase != .stopped {
            try? await consumer.run { batch in
              guard cluster.elapsed >= end else { throw DatabaseIsDown() }
              handled.withLock { $0 += batch.publications.map(\.offset) }
            }
          }
        }
      }
      try await cluster.run(for: .seconds(seconds + 35))
      let dead = try await DurableTopic("dead", on: cluster[0], of: [UInt8].self).read().count
      #expect(dead <= deadLetters && handled.withLock(\.self) == Array(UInt64(dead + 1)...100))
      #expect(cluster.members.contains { $0.health.summary.contains("have failed in a row") } == (dead > 1))
    }
  }

  @Test("a fetch backs off no longer than it waits, and later batches overtake a released batch meanwhile")
  func backoff() async throws {
    try await withTopic { cluster, topic in
      for byte: UInt8 in 1...2 { try await topic.publish([byte]) }
      var consumer = topic.consumer("a")
      (consumer.batchSize, consumer.maxInFlight, consumer.retryDelay) = (1, 2, .seconds(30))
      let first = try await consumer.fetch()
      try await consumer.release(first?.token ?? "")
      let start = cluster.elapsed
      #expect(offsets(try await consumer.fetch(waiting: .seconds(5))) == [2])
      #expect(offsets(try await consumer.fetch(waiting: .seconds(5))) == [1])
      #expect((.seconds(4) ... .seconds(6)).contains(cluster.elapsed - start))
    }
  }

  @Test("a full store still lets consumers fetch and acknowledge, and grants locks")
  func fullStore() async throws {
    try await TestCluster.run(members: 1, configure: { $0.placement?.storeMemoryLimit = 64 << 10 }) { cluster in
      let topic = DurableTopic("log", on: cluster[0], of: [UInt8].self)
      try await topic.publish([1])
      var count = 0
      while (try? await cluster[0].store("s").set("\(count)", [])) != nil { count += 1 }
      try await topic.consumer("a").acknowledge(#require(try await topic.consumer("a").fetch()).token)
      #expect(try await ClusterLock("report", on: cluster[0]).withLock { _ in true })
    }
  }

  @Test(
    "a topic takes 100 kB/s from three regions, and each publication is found at its offset", .enabled(if: isOptimised))
  func regions() async throws {
    try await TestCluster.run(members: 3, topology: Topology(regions: 3, latency: .milliseconds(40))) { configuration in
      configuration.coordination.quorum = .expectedSize(3)
      configuration.placement?.copies = 3
      DurableTopics.register(in: &configuration.handlers)
    } test: { cluster in
      var calls: [Task<(offset: UInt64, time: Duration), any Error>] = []
      for number in 0..<750 {
        calls.append(
          cluster.task(on: number % 3) { mesh in
            let (start, topic) = (mesh.clock.now, DurableTopic("log", on: mesh, of: String.self))
            return (
              try await topic.publish("\(number) " + String(repeating: "x", count: 4_000)), mesh.clock.now - start
            )
          })
        try await cluster.run(for: .milliseconds(40))
      }
      let topic = DurableTopic("log", on: cluster[0], of: String.self)
      var stored: [String] = []
      for call in calls { #expect(try await call.value.time < .seconds(3)) }
      while stored.count < 750 { stored += try await topic.read(from: UInt64(stored.count + 1)).map { try $0.value } }
      for (number, call) in calls.enumerated() {
        #expect(stored[Int(try await call.value.offset) - 1].hasPrefix("\(number) "))
      }
    }
  }

  @Test("a graceful leave waits for the handler, so that its batch is neither repeated nor left to its lease")
  func leave() async throws {
    try await withTopic { cluster, topic in
      try await topic.publish([1])
      let begun = Mutex(0)
      let worker = cluster.task(on: 1) { mesh in
        try await DurableTopic("log", on: mesh, of: [UInt8].self).consumer("a").run { _ in
          begun.withLock { $0 += 1 }
          try await mesh.clock.sleep(for: .seconds(3))
        }
      }
      try await cluster.wait { begun.withLock { $0 == 1 } }
      try await topic.publish([2])
      await cluster.leave(1)
      try await worker.value
      #expect(offsets(try await topic.consumer("a").fetch()) == [2] && begun.withLock { $0 == 1 })
    }
  }

  @Test("a handler that hangs shows in health, and loses its batch after renewalLimit", arguments: [false, true])
  func hung(hasLimit: Bool) async throws {
    try await withTopic { cluster, topic in
      try await topic.publish([1])
      let worker = cluster.task(on: 1) { mesh in
        var consumer = DurableTopic("log", on: mesh, of: [UInt8].self).consumer("a")
        (consumer.lease, consumer.renewalLimit) = (.seconds(3), hasLimit ? .seconds(20) : nil)
        try await consumer.run { _ in try await mesh.clock.sleep(for: .seconds(500)) }
      }
      try await cluster.run(for: .seconds(15))
      #expect(try await topic.consumer("a").fetch() == nil && cluster[1].health.level == .well)
      try await cluster.run(for: .seconds(20))
      #expect(offsets(try await topic.consumer("a").fetch()) == (hasLimit ? [1] : nil))
      #expect(cluster[1].health.findings.contains { $0.cause.contains("log has had its batch for over ten leases") })
      worker.cancel()
      try await cluster.wait(within: .seconds(120)) { cluster[1].health.level == .well }
    }
  }

  @Test("a handler that works long on purpose leaves health alone")
  func longBatch() async throws {
    try await withTopic { cluster, topic in
      try await topic.publish([1])
      cluster.task(on: 1) { mesh in
        var consumer = DurableTopic("log", on: mesh, of: [UInt8].self).consumer("a")
        (consumer.lease, consumer.reportsLongBatches) = (.seconds(3), false)
        try await consumer.run { _ in try await mesh.clock.sleep(for: .seconds(500)) }
      }
      try await cluster.run(for: .seconds(60))
      #expect(try await topic.consumer("a").fetch() == nil && cluster[1].health.level == .well)
    }
  }

  @Test("long publications wait for their turn, also beyond the timeout of stores")
  func queue() async throws {
    try await withTopic { cluster, topic in
      for mesh in cluster.members { cluster.delayLinks(of: mesh, by: .milliseconds(100)) }
      let begun = cluster.elapsed
      let publications = (0..<40).map { _ in
        cluster.task { try await topic.publish([UInt8](repeating: 1, count: 140_000)) }
      }
      var offsets: Set<UInt64> = []
      for publication in publications { offsets.insert(try await publication.value) }
      #expect(offsets == Set(1...40) && cluster.elapsed - begun > .seconds(20))
    }
  }

  @Test("health and metrics report missed publications, and a lease that a broken link has ended")
  func reports() async throws {
    try await withTopic { cluster, topic in
      func metric(_ name: String, at member: Int) -> Double? {
        cluster[member].metrics.first { $0.name == "shoal_topic_\(name)_total" }?.value
      }
      try await topic.setRetention(TopicRetention(count: 2))
      _ = try await topic.consumer("a").fetch()
      for _ in 0..<5 { try await topic.publish([1]) }
      let worker = cluster.task(on: 1) { mesh in
        var consumer = DurableTopic("log", on: mesh, of: [UInt8].self).consumer("a")
        consumer.lease = .seconds(3)
        try await consumer.run { _ in try await mesh.clock.sleep(for: .seconds(500)) }
      }
      try await cluster.wait { cluster[1].health.summary.contains("durable topic log has missed publications") }
      #expect(metric("published", at: 0) == 5 && metric("missed_publications", at: 1) == 3)
      cluster.partition([1], from: [0, 2])
      try await cluster.run(for: .seconds(15))
      try await topic.consumer("a").acknowledge(
        #require(try await topic.consumer("a").fetch(waiting: .seconds(20))).token)
      cluster.heal()
      try await cluster.wait(within: .seconds(120)) { metric("lost_leases", at: 1) == 1 }
      #expect(cluster[1].health.findings.contains { $0.cause.contains("log has lost the lease") })
      worker.cancel()
      try await cluster.wait(within: .seconds(120)) { cluster[1].health.level == .well }
    }
  }

  @Test(
    "under load, the longest publication is not kept waiting, and a short retention leaves no segment behind",
    .enabled(if: isOptimised))
  func mixedLoad() async throws {
    try await withTopic { cluster, topic in
      try await topic.setRetention(TopicRetention(count: 5))
      for member in 0..<3 { cluster.delayLinks(of: member, by: .milliseconds(3 + 4 * member)) }
      let end = cluster.elapsed + .seconds(4)
      try await withThrowingDiscardingTaskGroup { group in
        for (place, size) in ([DurableTopics.payloadLimit] + (0..<17).map { [20, 9_000, 40_000][$0 / 6] }).enumerated()
        {
          group.addTask {
            while case let begin = cluster.elapsed, begin < end {
              try await DurableTopic("log", on: cluster[place % 3], of: [UInt8].self).publish(
                Array(repeating: 0, count: size))
              #expect(cluster.elapsed - begin < .seconds(2))
            }
          }
        }
      }
      try await cluster.run(for: .seconds(5))
      for _ in 0..<5 { try await topic.publish([1]) }
      _ = try await topic.status()
      #expect(try await cluster[0].store("shoal.topics.segments").keys().count <= 1)
    }
  }
}
