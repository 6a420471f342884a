import Shoal
import ShoalActors
import ShoalCore
import ShoalTesting
import Synchronization
import TestSupport
import Testing

/// Stops and cancels a busy member at random moments, and checks the documented order of its end.
@Suite(.timeLimit(.minutes(20))) struct StopCampaignTests {
  private final class Ledger: Sendable {
    struct State {
      var runningHandlers = 0
      var lateHandlers = 0
      var isStopped = false
      var jobs = 0
      var mostJobs = 0
      weak var mesh: Mesh?
    }

    let state = Mutex(State())

    func handle(on mesh: Mesh, for time: Duration) async {
      state.withLock { state in
        state.runningHandlers += 1
        if state.isStopped { state.lateHandlers += 1 }
      }
      try? await mesh.clock.sleep(for: time)
      state.withLock { $0.runningHandlers -= 1 }
    }
  }

  /// A plug-in that ignores its cancellation.
  private final class Uploader: MeshPlugin {
    let upload: Task<Void, any Error>

    init(_ upload: Task<Void, any Error>) { self.upload = upload }

    func prepareToLeave() async { try? await upload.value }
  }

  private enum Ending: CaseIterable { case leave, cancelledLeave, shutdown }

  private struct Plan {
    let victim: Int
    let ending: Ending
    let (start, cancellation, handlerTime, commitTime): (Duration, Duration, Duration, Duration)
    let hasStubbornPlugin: Bool

    init(seed: UInt64) {
      var random = PRNG(seed: seed)
      func time(upTo limit: UInt64) -> Duration { .milliseconds(random.next() % (limit >> (random.next() % 8) + 1)) }
      (start, cancellation, handlerTime, commitTime) = (
        time(upTo: 2_000), time(upTo: 3_000), time(upTo: 400), time(upTo: 4_000)
      )
      (victim, ending, hasStubbornPlugin) = (Int(random.next() % 4), Ending.allCases[Int(seed % 3)], seed % 4 == 0)
    }
  }

  @Test(
    "a member hands its work over, keeps its timeout, runs no handler after its stop, and is freed",
    arguments: randomSeeds("SHOAL_STOP_SEEDS", count: 24))
  func stops(seed: UInt64) async throws {
    let (plan, ledger) = (Plan(seed: seed), Ledger())
    let hint: Comment = "\(plan); repeat with SHOAL_STOP_SEEDS=\(seed) make test ONLY=StopCampaignTests"
    try await TestCluster.run(members: 4, seed: seed) { configuration in
      configuration.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
      // With one replica in memory, only the handover saves a member's entries.
      configuration.placement?.copies = plan.ending == .shutdown ? 2 : 1
      configuration.entryStorage = nil
    } test: { cluster in
      let other = cluster[(plan.victim + 1) % 4]
      let store = other.store("sessions", of: Int.self)
      for number in 0..<40 { try await store.set("\(number)", number) }
      try await begin(plan, in: cluster, from: other, ledger)
      try await cluster.run(for: plan.start)

      let begun = cluster.elapsed
      let stop = cluster.task {
        await plan.ending == .shutdown ? cluster[plan.victim].shutdown() : cluster[plan.victim].leave()
        return ledger.state.withLock { state in
          state.isStopped = true
          return (time: cluster.elapsed - begun, running: state.runningHandlers)
        }
      }
      try await cluster.run(for: plan.cancellation)
      if plan.ending != .leave { stop.cancel() }
      let end = try await stop.value
      #expect(end.time < .seconds(12) && end.running == 0, hint)

      try await cluster.run(for: .seconds(30))
      #expect(try await store.entries().count == 40, hint)
      #expect(ledger.state.withLock { $0.lateHandlers } == 0, hint)
      if plan.ending != .shutdown { #expect(ledger.state.withLock { $0.mostJobs } == 1, hint) }
      try await cluster.restart(plan.victim)
      try await cluster.run(for: .seconds(130))
      #expect(ledger.state.withLock { $0.mesh == nil }, hint)
    }
  }

  /// Starts the coordinator's job on all members, and sends messages, requests and publications to the victim.
  private func begin(_ plan: Plan, in cluster: TestCluster, from other: Mesh, _ ledger: Ledger) async throws {
    let (mesh, topic) = (cluster[plan.victim], Topic("work"))
    ledger.state.withLock { $0.mesh = mesh }
    _ = try MeshActorSystem(mesh)
    mesh.handlers.onMessage { _ in await ledger.handle(on: mesh, for: plan.handlerTime) }
    mesh.handlers.onTopic(topic) { _ in await ledger.handle(on: mesh, for: plan.handlerTime) }
    mesh.handlers.onRequest { _ in
      await ledger.handle(on: mesh, for: plan.handlerTime * 10)
      return []
    }
    if plan.hasStubbornPlugin {
      let upload = cluster.task { try await cluster.clock.sleep(for: .seconds(120)) }
      _ = mesh.pluginContext(named: "uploads").plugin { Uploader(upload) }
    }
    for member in cluster.members {
      _ = cluster.task {
        await member.whileCoordinating(retryAfter: .seconds(1)) { _ in
          ledger.state.withLock { ($0.jobs, $0.mostJobs) = ($0.jobs + 1, max($0.mostJobs, $0.jobs + 1)) }
          try? await cluster.clock.sleep(for: .seconds(1_000))
          _ = await cluster.task { try await cluster.clock.sleep(for: plan.commitTime) }.result
          ledger.state.withLock { $0.jobs -= 1 }
        }
      }
    }
    _ = cluster.task { [id = mesh.id] in
      for _ in 0..<100 {
        try? await other.send([1], to: id)
        _ = cluster.task { try await other.request([1], to: id) }
        _ = try? await other.publish([1], to: topic)
        try await cluster.clock.sleep(for: .milliseconds(40))
      }
    }
    try await cluster.wait { ledger.state.withLock { $0.jobs == 1 } }
  }

  @Test("a handler that stops its member is not cancelled", arguments: [true, false])
  func stopper(isGraceful: Bool) async throws {
    try await TestCluster.run(members: 2) { cluster in
      let wasCancelled = Mutex<Bool?>(nil)
      cluster[1].handlers.onMessage { message in
        await isGraceful ? message.mesh?.leave() : message.mesh?.shutdown()
        wasCancelled.withLock { $0 = Task.isCancelled }
      }
      try await cluster[0].send([1], to: cluster[1].id)
      try await cluster.wait(within: .milliseconds(1_900)) { wasCancelled.withLock { $0 == false } }
    }
  }

  @Test("a handler that begins during the leave has the rest of the timeout", arguments: [5, 20])
  func lateHandler(seconds: Int) async throws {
    try await TestCluster.run(members: 2, configure: { $0.placement = nil }) { cluster in
      let isComplete = Mutex<Bool?>(nil)
      cluster[1].handlers.onMessage { _ in
        let slept: Void? = try? await cluster.clock.sleep(for: .seconds(seconds))
        isComplete.withLock { $0 = slept != nil }
      }
      let upload = cluster.task { try await cluster.clock.sleep(for: .seconds(2)) }
      _ = cluster[1].pluginContext(named: "uploads").plugin { Uploader(upload) }
      let leave = cluster.task { await cluster[1].leave() }
      try await cluster.run(for: .seconds(1))
      try await cluster[0].send([1], to: cluster[1].id)
      try await leave.value
      #expect(isComplete.withLock { $0 } == (seconds < 10))
    }
  }

  @Test("a client that closes in a cancelled task delivers its messages")
  func client() async throws {
    try await TestCluster.run(members: 1) { cluster in
      let client = try await cluster.connectClient()
      let count = Mutex(0)
      cluster[0].handlers.onMessage { _ in count.withLock { $0 += 1 } }
      cluster.setLink(from: "client", to: cluster[0], delay: .milliseconds(50))
      for _ in 0..<40 { try await client.send([UInt8](repeating: 0, count: 100_000), to: cluster[0].id) }
      let closing = cluster.task { await client.close(timeout: .seconds(30)) }
      closing.cancel()
      try await closing.value
      try await cluster.wait { count.withLock { $0 == 40 } }
    }
  }
}
