import Shoal
import ShoalRecipes
import ShoalTesting
import Synchronization
import Testing

/// Stores and their recipes at declared workers, which have no placement.
@Suite(.timeLimit(.minutes(20))) struct WorkerStoreTests {
  private final class Log: Sendable { let lines = Mutex<[String]>([]) }

  private static let workers = ["node-3", "node-4"]

  /// Runs a test with three servers and two workers.
  private func run(serversHaveStores: Bool = true, _ test: @escaping @Sendable (TestCluster) async throws -> Void)
    async throws
  {
    try await TestCluster.run(members: 3) { configuration in
      configuration.settings = .local
      configuration.placement?.partitions = 16
      if ["node-0", "node-1", "node-2"].contains(configuration.name) {
        configuration.coordination.quorum = .expectedSize(3)
        configuration.placement?.copies = 3
        if !serversHaveStores { configuration.placement = nil }
        return
      }
      configuration.coordination.role = .worker
      if Self.workers.contains(configuration.name) {
        configuration.placement = nil
      } else {
        configuration.placement?.copies = 3
      }
    } test: { cluster in
      for _ in Self.workers { try await cluster.addMember() }
      try await cluster.settle()
      try await test(cluster)
    }
  }

  @Test("a worker writes, lists and follows entries, and all of them outlast all workers")
  func entries() async throws {
    try await run { cluster in
      let (store, log) = (cluster[3].store("s", of: Int.self), Log())
      let changes = cluster[4].store("s", of: Int.self).changes()
      _ = cluster.task(on: 4) { _ in
        for await case .set(let key, _) in changes { log.lines.withLock { $0.append(key) } }
      }
      for number in 0..<50 { try await store.set("k\(number)", number, if: .isAbsent) }
      let refusal = await #expect(throws: StoreError.self) { try await store.set("k0", 1, if: .isAbsent) }
      #expect(refusal?.code == .conditionFailed)
      #expect(try await store.entries().count == 50)
      #expect(try await cluster[3].storeSummaries().map(\.entries) == [50])
      try await cluster.wait { log.lines.withLock { Set($0).count } == 50 }
      for name in Self.workers { await cluster.crash(name) }
      #expect(try await cluster[0].store("s", of: Int.self).entries().count == 50)
      #expect(await #expect(throws: StoreError.self) { try await store.get("k0") }?.code == .stopped)
    }
  }

  @Test("a worker goes on through the crash or the leave of any server", arguments: 0..<3, [false, true])
  func failover(server: Int, isGraceful: Bool) async throws {
    try await run { cluster in
      let store = cluster[3].store("s", of: Int.self)
      try await store.set("k", 1)
      if isGraceful { await cluster.leave(server) } else { await cluster.crash(server) }
      #expect(try await store.get("k")?.value == 1)
      try await store.set("k", 2)
      #expect(try await cluster[4].store("s", of: Int.self).get("k")?.value == 2)
    }
  }

  @Test("a worker that is cut off loses its lock before another worker gets it")
  func lock() async throws {
    try await run { cluster in
      let log = Log()
      let (first, second) = (ClusterLock("l", on: cluster[3]), ClusterLock("l", on: cluster[4]))
      _ = cluster.task(on: 3) { _ in
        try await first.withLock { _ in
          log.lines.withLock { $0.append("first begins") }
          try? await cluster.clock.sleep(for: .seconds(3_600))
          log.lines.withLock { $0.append("first ends") }
        }
      }
      try await cluster.wait { log.lines.withLock { !$0.isEmpty } }
      let waiting = cluster.task(on: 4) { _ in
        try await second.withLock { _ in log.lines.withLock { $0.append("second") } }
      }
      try await cluster.run(for: .seconds(60))
      #expect(log.lines.withLock { $0 } == ["first begins"])
      cluster.partition([3], from: [0, 1, 2, 4])
      try await waiting.value
      #expect(log.lines.withLock { $0 } == ["first begins", "first ends", "second"])
    }
  }

  @Test("workers run each job once and not early, take over the job of a dead worker, and use durable topics")
  func jobs() async throws {
    try await run { cluster in
      let (log, start) = (Log(), cluster.clock.now)
      let list = JobScheduler("mail", on: cluster[0], of: String.self)
      func work(at name: String) {
        let own = JobScheduler("mail", on: cluster[name], of: String.self)
        _ = cluster.task(on: name) { _ in
          await own.run { job, _ in
            #expect(cluster.clock.now >= start + .seconds(5))
            if job == "slow", name == "node-3" { try await cluster.clock.sleep(for: .seconds(3_600)) }
            log.lines.withLock { $0.append(job) }
          }
        }
      }
      work(at: "node-3")
      try await list.schedule("slow", "slow", after: .seconds(5))
      try await cluster.run(for: .seconds(7))
      work(at: "node-4")
      let names = (10..<50).map(String.init)
      for name in names { try await list.schedule(name, name, after: .seconds(1)) }
      try await cluster.run(for: .seconds(30))
      #expect(log.lines.withLock { $0.sorted() } == names)
      await cluster.crash(3)
      try await cluster.wait { log.lines.withLock { $0.last } == "slow" }

      let topic = DurableTopic("orders", on: cluster[4], of: Int.self)
      #expect(try await topic.publish(7) == 1)
      let batch = try #require(try await topic.consumer("billing").fetch())
      try await topic.consumer("billing").acknowledge(batch.token)
      #expect(try await topic.consumer("billing").fetch() == nil)
    }
  }

  @Test("a worker sends no message before its first call, and none once its calls have ended")
  func idle() async throws {
    try await run { cluster in
      func sent() -> Double? { cluster[3].metrics.first { $0.name.hasSuffix("messages_accepted_total") }?.value }
      let (store, atStart) = (cluster[3].store("s", of: Int.self), try #require(sent()))
      try await cluster.run(for: .seconds(120))
      #expect(sent() == atStart)
      try await store.set("k", 1)
      let afterCall = try #require(sent())
      try await cluster.run(for: .seconds(120))
      #expect(afterCall > atStart && sent() == afterCall)
    }
  }

  @Test("a client whose home is a worker uses the stores")
  func client() async throws {
    try await run { cluster in
      let client = try await cluster.connectClient(through: [3])
      try await client.store("s", of: Int.self).set("k", 1)
      #expect(try await client.store("s", of: Int.self).entries().count == 1)
    }
  }

  @Test("where the servers have no stores, a worker says so, and names the servers as the place to change")
  func noStores() async throws {
    try await run(serversHaveStores: false) { cluster in
      let error = await #expect(throws: StoreError.self) { try await cluster[3].store("s", of: Int.self).get("k") }
      #expect(error?.code == .noStores && error?.message.contains("at the servers") == true)
    }
  }

  @Test("every member gives the same answer about a restart")
  func restartRisk() async throws {
    try await run { cluster in
      for isSafe in [true, false] {
        try await cluster.run(for: .seconds(10))
        let server = cluster[1].myself
        var risks: Set<String?> = []
        for member in cluster.members { risks.insert(await member.restartRisk(of: server)) }
        #expect(risks.count == 1 && risks.contains(nil) == isSafe, "\(risks)")
        if isSafe { await cluster.crash(2) }
      }
    }
  }

  @Test("a worker gets the answer about a restart although a server has just hung", arguments: 0..<3)
  func restartRiskBesideHungServer(server: Int) async throws {
    try await run { cluster in
      let target = cluster[server].myself
      cluster.pause(server)
      #expect(await cluster[3].restartRisk(of: target)?.contains("without placement") != true)
      cluster.resume(server)
    }
  }

  @Test("a worker's many watches all wait at its server, and do not poll")
  func watches() async throws {
    try await run { cluster in
      let log = Log()
      for _ in 0..<80 {
        _ = cluster.task(on: 3) { mesh in
          for await case .set(let key, _) in mesh.store("s", of: Int.self).changes() {
            log.lines.withLock { $0.append(key) }
          }
        }
      }
      for round in 1...8 {
        try await cluster.run(for: .milliseconds(2_130))
        try await cluster[0].store("s", of: Int.self).set("k\(round)", 1)
        try await cluster.run(for: .milliseconds(200))
        #expect(log.lines.withLock { $0.count } == 80 * round)
      }
    }
  }

  @Test("a worker that was given placement holds replicas, which health mentions without a change of its level")
  func placed() async throws {
    try await run { cluster in
      #expect(!cluster[0].health.summary.contains("Workers hold"))
      try await cluster.addMember()
      try await cluster.wait { cluster.isSettled && cluster[0].health.findings.isEmpty }
      #expect(cluster[0].health.summary.contains("Workers hold replicas: node-5."))
    }
  }
}
