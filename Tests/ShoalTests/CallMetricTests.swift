import Shoal
import ShoalRecipes
import ShoalTesting
import Testing

/// The metrics of the data path.
@Suite struct CallMetricTests {
  private struct Failure: Error {}

  @Test("the delay of updates is measured in spite of wrong clocks, with the wait for a batch")
  func updateDelays() async throws {
    try await TestCluster.run(members: 12) { cluster in
      for number in 0..<12 {
        cluster.setClock(of: cluster[number], offset: .seconds(number % 3))
        for other in 0..<12 where other != number {
          cluster.setLink(from: cluster[number], to: cluster[other], delay: .milliseconds(5))
        }
      }
      try await cluster.run(for: .seconds(60))
      /// Returns the mean delay that one member measures for a hundred updates, and the true one.
      func meanDelays(every interval: Duration) async throws -> (measured: Double, real: Double) {
        func sum() -> Double { cluster[0].histograms.first { $0.name == "shoal_update_delay_seconds" }?.sum ?? 0 }
        let before = (sum: sum(), count: cluster[0].calls("update_delay"))
        var (waiting, real) = ([(member: Mesh, value: String)](), Duration.zero)
        for step in 0..<100 * Int(interval / .milliseconds(1)) + 200 {
          let (number, rest) = step.quotientAndRemainder(dividingBy: Int(interval / .milliseconds(1)))
          if rest == 0, number < 100 {
            waiting.append((cluster[1 + number % 11], "\(interval) \(number)"))
            try await cluster[1 + number % 11].setTags(["news": "\(interval) \(number)"])
          }
          try await cluster.run(for: .milliseconds(1))
          real += .milliseconds(waiting.count)
          waiting.removeAll { cluster[0].member($0.member.id)?.tags["news"] == $0.value }
        }
        let count = Double(cluster[0].calls("update_delay") - before.count)
        #expect(count > 80)
        return ((sum() - before.sum) / count, real / .seconds(100))
      }
      let (quiet, busy) = (
        try await meanDelays(every: .milliseconds(100)), try await meanDelays(every: .milliseconds(15))
      )
      #expect(quiet.real > 0.005 && abs(quiet.measured - quiet.real) < 0.002, "\(quiet)")
      #expect(busy.real > 0.025 && abs(busy.measured - busy.real) < 0.005, "\(busy)")
    }
  }

  @Test(
    "store calls are counted by operation, also for clients; a failed condition is no error, and a full store is one")
  func stores() async throws {
    try await TestCluster.run(members: 3) {
      $0.placement?.storeMemoryLimit = 1 << 20
    } test: { cluster in
      let (mesh, store) = (cluster[0], cluster[0].store("s"))
      let before = mesh.calls("store_call", "write")
      try await store.set("k", [1])
      await #expect(throws: StoreError.self) { try await store.set("k", [2], if: .isAbsent) }
      _ = try await store.get("k")
      #expect(mesh.calls("store_call", "write") == before + 2)
      #expect(mesh.calls("store_call", "read") == 1)
      #expect(mesh.value("store_call_errors_total") == 0)
      for key in 0..<8 { _ = try? await store.set("\(key)", [UInt8](repeating: 0, count: 600_000)) }
      #expect(mesh.value("store_call_errors_total", "full") > 0)

      _ = try await cluster.connectClient().store("s").get("k")
      #expect(cluster.members.map { $0.calls("store_call", "read") }.reduce(0, +) == 2)
    }
  }

  @Test(
    "a paused replica shows in the durations of writes, and a lost quorum in errors, voters and time without a coordinator"
  )
  func faults() async throws {
    try await TestCluster.run(members: 3) {
      $0.coordination.quorum = .expectedSize(3)
      $0.placement?.copies = 3
    } test: { cluster in
      let (mesh, store) = (cluster[0], cluster[0].store("s"))
      func slowWrites() throws -> UInt64 {
        let writes = try #require(mesh.histograms.first { $0.labels["operation"] == "write" })
        return zip(writes.bounds + [.infinity], writes.counts).filter { $0.0 > 0.25 }.map(\.1).reduce(0, +)
      }
      try await store.set("k", [1])
      let (slow, vacancy) = (try slowWrites(), mesh.value("no_coordinator_seconds_total"))
      #expect(mesh.value("voters") == 3 && mesh.value("voters_alive") == 3)
      try await cluster.run(for: .seconds(60))
      #expect(mesh.value("no_coordinator_seconds_total") == vacancy)
      cluster.pause(2)
      _ = try? await store.set("k", [2])
      #expect(try slowWrites() == slow + 1)

      await cluster.crash(1)
      try await cluster.run(for: .seconds(100))
      #expect(mesh.value("voters_alive") == 1)
      #expect((80...101).contains(mesh.value("no_coordinator_seconds_total") - vacancy))
      await #expect(throws: StoreError.self) { try await store.set("k", [3]) }
      #expect(mesh.value("store_call_errors_total") > 0)
    }
  }

  @Test("requests are counted with the reason of each error, and Shoal's own requests are not")
  func requests() async throws {
    try await TestCluster.run(members: 2) { cluster in
      let (mesh, peer) = (cluster[0], cluster[1])
      peer.handlers.onRequest(Int.self) { seconds, _ in
        guard seconds >= 0 else { throw Failure() }
        try await peer.clock.sleep(for: .seconds(seconds))
        return seconds
      }
      for seconds in [0, 2, 60, -1] { _ = try? await mesh.request(seconds, to: peer.id, expecting: Int.self) }
      _ = await mesh.facts(of: peer.myself)
      await cluster.leave(1)
      try await cluster.wait { mesh.members.count == 1 }
      _ = try? await mesh.request(0, to: peer.id, expecting: Int.self)
      #expect(mesh.calls("request") == 5)
      #expect(["timeout", "failed", "unavailable"].map { mesh.value("request_errors_total", $0) } == [1, 1, 1])
      #expect((7..<7.5).contains(try #require(mesh.histograms.first { $0.name == "shoal_request_seconds" }).sum))
    }
  }

  @Test("locks, jobs and disk syncs are counted with their errors")
  func recipes() async throws {
    try await TestCluster.run(members: 1) { cluster in
      let mesh = cluster[0]
      let lock = LeasedLock("report", on: mesh)
      let grant = try #require(try await lock.take(for: .seconds(5), waiting: .seconds(30)))
      #expect(try await lock.take(for: .seconds(5), waiting: .zero) == nil)
      try await ClusterLock("report", on: mesh).withLock { _ in }
      #expect(try await lock.prolong(grant.token, by: .seconds(5)) == nil)
      #expect(mesh.calls("lock_wait") == 2)
      #expect(["held", "lost", "failed"].map { mesh.value("lock_errors_total", $0) } == [1, 1, 0])

      let jobs = JobScheduler("mail", on: mesh, of: Int.self)
      try await jobs.schedule("first", 1)
      let worker = cluster.task { await jobs.run { _, _ in if mesh.calls("job") == 0 { throw Failure() } } }
      try await cluster.wait { mesh.calls("job") == 2 }
      worker.cancel()
      #expect(["failed", "lost"].map { mesh.value("job_errors_total", $0) } == [1, 0])

      #expect(mesh.calls("disk_sync") > 0 && mesh.value("disk_sync_errors_total") == 0)
      cluster.setDisk(of: 0, isFailing: true)
      _ = try? await mesh.store("s").set("k", [1])
      #expect(mesh.value("disk_sync_errors_total") > 0)
    }
  }
}

extension Mesh {
  fileprivate func calls(_ name: String, _ label: String? = nil) -> UInt64 {
    histograms.filter { $0.name == "shoal_\(name)_seconds" && label.map($0.labels.values.contains) ?? true }
      .flatMap(\.counts).reduce(0, +)
  }

  /// The sum of a metric's series with a label; NaN if there is none.
  fileprivate func value(_ name: String, _ label: String? = nil) -> Double {
    let series = metrics.filter { $0.name == "shoal_\(name)" && label.map($0.labels.values.contains) ?? true }
    return series.isEmpty ? .nan : series.map(\.value).reduce(0, +)
  }
}
