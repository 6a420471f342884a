import Shoal
import ShoalActors
import ShoalTesting
import TestSupport
import Testing

/// When keyed actors start and stop.
@Suite(.timeLimit(.minutes(20))) struct LifecycleTests {
  /// Counts its instances, and its calls in memory.
  distributed actor Visitor {
    typealias ActorSystem = MeshActorSystem
    private let living: Shared<Int>
    private var count = 0

    init(_ living: Shared<Int>, actorSystem: MeshActorSystem) {
      self.actorSystem = actorSystem
      self.living = living
      living.change { $0 += 1 }
    }

    deinit { living.change { $0 -= 1 } }

    distributed func visit() -> Int {
      count += 1
      return count
    }
  }

  @Test("an actor starts with its first call, and is released when it was idle for a while")
  func idle() async throws {
    let living = Shared(0)
    try await withActors(1, idleTime: .milliseconds(20)) { system in
      system.host(Visitor.self) { _, actors in Visitor(living, actorSystem: actors) }
    } test: { cluster, systems in
      let visitors = try (0..<100).map { try systems[0].actor(Visitor.self, "\($0)") }
      #expect(living.value == 0)
      for visitor in visitors { #expect(try await visitor.visit() == 1) }
      try await cluster.wait { living.value == 0 }
      #expect(try await visitors[0].visit() == 1)
    }
  }

  @Test("actors move with their keys, and none is left at a member that has stopped")
  func moves() async throws {
    let living = Shared(0)
    let host = { @Sendable (system: MeshActorSystem) in
      system.host(Visitor.self) { _, actors in Visitor(living, actorSystem: actors) }
    }
    try await withActors(2, host: host) { cluster, systems in
      let visitors = try (0..<100).map { try systems[0].actor(Visitor.self, "\($0)") }
      for visitor in visitors { _ = try await visitor.visit() }
      let newest = try MeshActorSystem(try await cluster.addMember())
      host(newest)
      try await cluster.waitUntilAllOwnKeys()
      let moved = (0..<100).filter { cluster[2].placement.isOwner(of: "\($0)") }
      #expect(!moved.isEmpty && moved.count < 100)
      // An actor that has moved begins anew, because it keeps nothing. All others have stayed where they were.
      try await cluster.wait { living.value == 100 - moved.count }
      for (number, visitor) in visitors.enumerated() {
        #expect(try await visitor.visit() == (moved.contains(number) ? 1 : 2))
      }
      await cluster.leave(2)
      try await cluster.wait { living.value == 100 - moved.count }
      try await cluster.wait { await stops(at: newest) }
      for place in 0..<2 { await cluster.crash(place) }
      try await cluster.wait { living.value == 0 }
    }
  }

  /// Whether a member that has stopped runs no actors any more.
  private func stops(at system: MeshActorSystem) async -> Bool {
    do {
      _ = try await system.actor(Visitor.self, "a").visit()
      return false
    } catch { return (error as? ActorCallError)?.code == .stopped }
  }

  @Test("an actor that cannot start fails its calls with the reason, and is not started for each of them")
  func cannotStart() async throws {
    struct NoDatabase: Error {}
    let attempts = Shared(0)
    try await withActors(1) { system in
      system.host(Visitor.self) { _, _ in
        attempts.change { $0 += 1 }
        throw NoDatabase()
      }
    } test: { cluster, systems in
      let visitor = try systems[0].actor(Visitor.self, "a")
      let start = cluster.clock.now
      var calls = 0
      while calls < 1_000 || attempts.value < 2 {
        let error = await #expect(throws: ActorCallError.self) { try await visitor.visit() }
        #expect(error?.code == .cannotStart && error?.mayHaveRun == false)
        #expect(error?.message.contains("NoDatabase") == true)
        calls += 1
        try await cluster.run(for: .milliseconds(1))
      }
      #expect(Double(attempts.value - 1) <= (cluster.clock.now - start) / .seconds(1))
    }
  }

  /// Calls itself through another actor.
  distributed actor Caller {
    typealias ActorSystem = MeshActorSystem

    /// Goes to and fro between two actors.
    distributed func call(_ other: String, back own: String, times: Int) async throws -> Int {
      guard times > 0 else { return 0 }
      return try await actorSystem.actor(Caller.self, other).call(own, back: other, times: times - 1) + 1
    }
  }

  @Test("an actor can call itself through another one")
  func reentrance() async throws {
    try await withActors(2) {
      $0.host(Caller.self) { _, actors in Caller(actorSystem: actors) }
    } test: { cluster, systems in
      let keys = try (0..<2).map { try cluster.key(at: $0) }
      #expect(try await systems[0].actor(Caller.self, keys[0]).call(keys[1], back: keys[0], times: 20) == 20)
      #expect(try await systems[0].actor(Caller.self, keys[0]).call(keys[0], back: keys[0], times: 20) == 20)
    }
  }

  @Test("with a quorum, a member that sees too few voters refuses calls at once, and none of them runs")
  func minority() async throws {
    let living = Shared(0)
    try await withActors(3, quorum: .expectedSize(3)) { system in
      system.host(Visitor.self) { _, actors in Visitor(living, actorSystem: actors) }
    } test: { cluster, systems in
      let visitor = try systems[0].actor(Visitor.self, try cluster.key(at: 0))
      let distant = try systems[0].actor(Visitor.self, try cluster.key(at: 1))
      #expect(try await visitor.visit() == 1)
      for place in 1..<3 { await cluster.crash(place) }
      try await cluster.wait { await refuses(visitor) }
      let start = cluster.clock.now
      for actor in [visitor, distant] { for _ in 0..<10 { #expect(await refuses(actor)) } }
      #expect(cluster.clock.now - start < .milliseconds(1))
    }
  }

  private func refuses(_ visitor: Visitor) async -> Bool {
    do {
      _ = try await visitor.visit()
      return false
    } catch {
      let error = error as? ActorCallError
      return error?.code == .unavailable && error?.mayHaveRun == false
    }
  }
}
