import Shoal
import ShoalTesting
import Synchronization
import Testing

/// The coordinator's work does not stop without a word.
@Suite(.timeLimit(.minutes(20))) struct CoordinatorJobTests {
  private struct DatabaseDown: Error {}

  @Test("an error that ends the job is logged, and all members report it until the job is started again")
  func ended() async throws {
    try await withCluster(3) { cluster in
      func start(fails: Bool) -> Task<Void, any Error> {
        cluster.task(on: 0) { try await $0.whileCoordinating { _ in if fails { throw DatabaseDown() } } }
      }
      await #expect(throws: DatabaseDown.self) { try await start(fails: true).value }
      // Another job does not replace the failed one.
      cluster.task(on: 0) { try await $0.whileCoordinating { _ in } }
      try await cluster.run(for: .seconds(15))
      try await cluster.wait { cluster.members.allSatisfy { $0.health.level == .degraded } }
      #expect(cluster[0].health.summary.hasPrefix("A job of the coordinator node-0 has failed: DatabaseDown()."))
      #expect(cluster[2].health.summary.hasPrefix("A job of the coordinator node-0 has failed."))
      #expect(cluster.logCount(with: "node-0: error", "DatabaseDown") == 1 && cluster[0].myself.flags == [])
      _ = start(fails: false)
      try await cluster.wait { cluster.members.allSatisfy { $0.health.level == .well } }
    }
  }

  @Test("a failed job runs again after doubling waits, and counts as healthy when it has run for 10 s")
  func retries() async throws {
    try await withCluster(2) { cluster in
      let starts = Mutex<[Int64]>([])
      let begin = cluster.elapsed
      let job = cluster.task(on: 0) { mesh in
        await mesh.whileCoordinating(retryAfter: .seconds(1), upTo: .seconds(5)) { _ in
          let count = starts.withLock { starts in
            starts.append((cluster.elapsed - begin).components.seconds)
            return starts.count
          }
          guard count > 5 else { throw DatabaseDown() }
          try await mesh.clock.sleep(for: .seconds(3_600))
        }
      }
      try await cluster.run(for: .seconds(26))
      #expect(starts.withLock { $0 } == [0, 1, 3, 7, 12, 17] && cluster[1].health.level == .degraded)
      try await cluster.run(for: .seconds(2))
      #expect(cluster[1].health.level == .well && cluster.logCount(with: "retrying", "DatabaseDown") == 5)
      job.cancel()
      try await job.value
    }
  }

  @Test("a new term ends the wait after an error")
  func newTerm() async throws {
    try await withCluster(2) { cluster in
      let epochs = Mutex<[UInt64]>([])
      cluster.task(on: 0) { mesh in
        await mesh.whileCoordinating(retryAfter: .seconds(3_600)) { token in
          epochs.withLock { $0.append(token.epoch) }
          throw DatabaseDown()
        }
      }
      try await cluster.wait { epochs.withLock { $0.count == 1 } }
      let reign = try await cluster[0].elect()
      try await cluster.wait { epochs.withLock { $0.last == reign.epoch } }
    }
  }

  private enum Handover: CaseIterable { case abdication, drain, failedCheck }

  @Test(
    "a coordinator that steps down waits up to 5 s for its cancelled job", .serialized,
    arguments: Handover.allCases, [(2, true), (2, false), (60, true)])
  private func handover(_ handover: Handover, job: (commitSeconds: Int, hasQuorum: Bool)) async throws {
    let isSick = Atomic(false)
    try await TestCluster.run(members: 3) { configuration in
      if job.hasQuorum { configuration.coordination.quorum = .expectedSize(3) }
      guard configuration.name == "node-0" else { return }
      configuration.healthCheck = HealthCheck { if isSick.load(ordering: .relaxed) { throw DatabaseDown() } }
    } test: { cluster in
      let notes = Mutex<[String]>([])
      for member in cluster.members {
        cluster.task {
          await member.whileCoordinating(retryAfter: .seconds(1)) { _ in
            notes.withLock { $0.append("\(member.myself.name) begins") }
            try? await cluster.clock.sleep(for: .seconds(1_000))
            _ = await cluster.task { try await cluster.clock.sleep(for: .seconds(job.commitSeconds)) }.result
            notes.withLock { $0.append("\(member.myself.name) ends") }
          }
        }
      }
      try await cluster.run(for: .seconds(1))
      switch handover {
      case .abdication: try await cluster[0].abdicate()
      case .drain: try await cluster[0].drain(timeout: .seconds(3))
      case .failedCheck: isSick.store(true, ordering: .relaxed)
      }
      try await cluster.wait { !cluster[0].isCoordinator }
      #expect(throws: MeshError.self) { try cluster[0].fencingToken() }
      try await cluster.wait(within: .seconds(6)) { notes.withLock { $0.contains("node-1 begins") } }
      let isPrompt = job.commitSeconds < 5
      #expect(notes.withLock { $0 } == ["node-0 begins"] + (isPrompt ? ["node-0 ends"] : []) + ["node-1 begins"])
      #expect(cluster.logCount(with: "stepping down before the coordinator's job") == (isPrompt ? 0 : 1))
    }
  }

  private struct OutsideLock: Election {
    static let name = "outside-lock"
    var granted: Mandate?

    func mandate(for candidacy: Candidacy, in context: inout ComponentContext) -> Mandate? { granted }
    func follow(_ event: MeshEvent, in context: inout ComponentContext) {}
    func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext) {}
  }

  @Test("log and health say that the epoch of a custom election is too low, and which one is needed")
  func lowEpoch() async throws {
    try await TestCluster.run(members: 1, configure: { $0.placement = nil }) { cluster in
      let before = try #require(cluster[0].coordinator?.epoch)
      await cluster.leave(0)
      try await cluster.restart(0) { $0.components = [OutsideLock(granted: Mandate(epoch: 4_711))] }
      try await cluster.wait { cluster[0].health.level == .failing }
      #expect(cluster[0].health.summary.contains("epoch 4711, but the lowest usable epoch is \(before + 1)."))
      #expect(cluster.logCount(with: "too low an epoch", "lowest=\(before + 1)") == 1)
      _ = await cluster[0].withComponent(OutsideLock.self) { lock, _ in lock.granted = Mandate(epoch: before + 1) }
      try await cluster.wait { cluster[0].isCoordinator && cluster[0].health.level == .well }
    }
  }
}
