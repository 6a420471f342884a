import Distributed
import ShoalActors
import ShoalRecipes
import ShoalTesting

/// Keeps the IDs of the calls that it has got.
distributed actor Ledger {
  typealias ActorSystem = MeshActorSystem
  private let ids = Persisted("ids", default: [Int]())

  /// Returns the position of the ID.
  distributed func append(_ id: Int) async throws -> Int {
    try await ids.update { ids in
      ids.append(id)
      return ids.count - 1
    }
  }

  distributed func all() async throws -> [Int] { try await ids.update { $0 } }
}

/// The service of a campaign: all members and a client use stores, requests and actors. Members also use a lock, jobs and
/// a limit.
struct Workload: Sendable {
  static let keys = ["a", "b", "c"]
  static let limit = (count: 5, period: Duration.seconds(10))
  static let jobDelay = Duration.seconds(2)
  /// Time between two acts of a lock's holder.
  private static let beat = Duration.milliseconds(100)

  private struct Work: Codable { let id: Int }

  let log = CallLog()

  static func mayHaveEffect(_ error: any Error) -> Bool {
    switch error {
    case let error as StoreError: error.mayBeApplied
    case let error as MessageError: error.mayHaveArrived
    case let error as ActorCallError: error.mayHaveRun
    default: true
    }
  }

  func configure(_ configuration: inout MeshConfiguration) {
    configuration.coordination.quorum = .expectedSize(5)
    configuration.placement?.copies = 3
    configuration.placement?.partitions = 16
    RateLimiter.register(in: &configuration.handlers)
    configuration.handlers.onRequest(Work.self) { work, message -> Int in
      guard let clock = message.mesh?.clock else { throw CancellationError() }
      log.note { $0.begun[work.id, default: []].append(clock.now) }
      try await clock.sleep(for: .milliseconds(work.id % 10 * 300))
      return work.id
    }
  }

  func serve(_ mesh: Mesh) async throws {
    let (name, clock) = (mesh.myself.name, mesh.clock)
    let actors = try MeshActorSystem(mesh)
    actors.host(Ledger.self) { _, actors in Ledger(actorSystem: actors) }
    let jobs = JobScheduler("work", on: mesh, of: Work.self)
    let limiter = RateLimiter("uses", on: mesh, limit: Self.limit.count, per: Self.limit.period)
    await withDiscardingTaskGroup { group in
      group.addTask {
        await call(as: name, clock, mesh, mesh.store("registers", of: Int.self), actors) { mesh.pick()?.id }
      }
      group.addTask { await repeating(clock, .seconds(1)) { _ in try? await holdLock(at: mesh) } }
      group.addTask {
        await jobs.run { work, _ in
          log.note { $0.begun[work.id, default: []].append(clock.now) }
          try await clock.sleep(for: .milliseconds(work.id % 10 * 300))
          log.note { $0.finishedJobs.insert(work.id) }
        }
      }
      group.addTask {
        await repeating(clock, .seconds(4)) { _ in
          await log.call(.job, by: name, clock: clock) { id in
            try await jobs.schedule("job-\(id)", Work(id: id), after: Self.jobDelay)
            return .done()
          }
        }
      }
      group.addTask {
        await repeating(clock, .seconds(2)) { _ in
          await log.call(.limit, by: name, clock: clock) { _ in .done(number: try await limiter.allows() ? 1 : 0) }
        }
      }
    }
  }

  func serve(_ client: MeshClient) async {
    await call(as: "client", client.clock, client, client.store("registers", of: Int.self), MeshActorSystem(client)) {
      client.pick()?.id
    }
  }

  /// Makes the calls that members and clients have in common.
  private func call(
    as name: String, _ clock: MeshClock, _ sender: some MessageSender, _ registers: Store<Int>,
    _ actors: MeshActorSystem, pick: @escaping @Sendable () -> NodeID?
  ) async {
    await withDiscardingTaskGroup { group in
      for kind in [CallLog.Kind.write, .read, .request, .request, .actor] {
        group.addTask {
          await repeating(clock, .milliseconds(name == "client" ? 300 : 1_500)) { draw in
            let key = Self.keys[Int(draw % UInt64(Self.keys.count))]
            await log.call(kind, on: key, by: name, clock: clock) { id in
              switch kind {
              case .write: return .done(number: try await registers.set(key, id), value: id)
              case .read:
                return try await registers.get(key).map { .done(number: $0.version, value: $0.value) } ?? .done()
              case .request:
                return .done(value: try await sender.request(Work(id: id), retrying: pick, expecting: Int.self))
              default: return .done(number: UInt64(try await actors.actor(Ledger.self, key).append(id)))
              }
            }
          }
        }
      }
    }
  }

  private func holdLock(at mesh: Mesh) async throws {
    let (name, clock) = (mesh.myself.name, mesh.clock)
    try await ClusterLock("lock", on: mesh, lease: .seconds(2)).withLock { token in
      for _ in 0..<(token >> 10) % 80 {
        let due = clock.now + Self.beat
        try await clock.sleep(until: due)
        // A holder that was paused may act once more after it has lost the lock, so that act is left out.
        if clock.now < due + Self.beat / 10 { log.note { $0.lockActs.append((token, name, clock.now)) } }
      }
    }
  }

  /// Repeats `body` with a random number, after random pauses of `pause` on average.
  private func repeating(_ clock: MeshClock, _ pause: Duration, _ body: (UInt64) async -> Void) async {
    while (try? await clock.sleep(for: pause * clock.runtime.random(in: 0...2))) != nil, !log.isOver {
      await body(clock.runtime.randomNumber())
    }
  }
}
