import Shoal
import ShoalActors
import ShoalTesting
import TestSupport
import Testing

/// What callers get when an actor's state is outdated, and when its member sees too few voters or leaves.
@Suite(.timeLimit(.minutes(20))) struct MemberFaultTests {
  distributed actor Clerk {
    typealias ActorSystem = MeshActorSystem
    private let end: Shared<CheckedContinuation<Void, Never>?>

    init(_ end: Shared<CheckedContinuation<Void, Never>?>, actorSystem: MeshActorSystem) {
      self.actorSystem = actorSystem
      self.end = end
    }

    distributed func greet() -> String { "Hello" }

    /// Works until `end` is resumed, and ignores that its caller and its member want to stop.
    distributed func work() async {
      await withCheckedContinuation { continuation in end.change { $0 = continuation } }
    }
  }

  @Test("with a quorum, a client gets no answer from an actor whose member sees too few voters")
  func client() async throws {
    try await withActors(3, quorum: .expectedSize(3)) {
      $0.host(Clerk.self) { _, actors in Clerk(Shared(nil), actorSystem: actors) }
    } test: { cluster, _ in
      let client = try await cluster.connectClient()
      let home = try #require(cluster.members.firstIndex { $0.id == client.home?.id })
      let actors = MeshActorSystem(client)
      let clerk = try actors.actor(Clerk.self, try cluster.key(at: home))
      #expect(try await clerk.greet() == "Hello")
      for place in 0..<3 where place != home { await cluster.crash(place) }
      try await cluster.wait {
        do {
          _ = try await actors.withCalls(timeout: .milliseconds(200)) { try await clerk.greet() }
          return false
        } catch { return (error as? ActorCallError)?.code == .unavailable }
      }
    }
  }

  @Test("a member that leaves waits for a call that does not end no longer than it is told to")
  func leaving() async throws {
    let end = Shared<CheckedContinuation<Void, Never>?>(nil)
    try await withActors(3) {
      $0.host(Clerk.self) { _, actors in Clerk(end, actorSystem: actors) }
    } test: { cluster, systems in
      let clerk = try systems[0].actor(Clerk.self, try cluster.key(at: 1))
      let work = cluster.task(on: 0) { _ in try await clerk.work() }
      try await cluster.wait { end.value != nil }
      let start = cluster.clock.now
      await cluster.leave(1, timeout: .milliseconds(500))
      // The goodbye comes after the timeout, and takes about 600 ms.
      #expect(cluster.clock.now - start < .milliseconds(1_200))
      let error = await #expect(throws: ActorCallError.self) { try await work.value }
      #expect(error?.mayHaveRun == true)
      end.value?.resume()
    }
  }

  distributed actor Account {
    typealias ActorSystem = MeshActorSystem
    private let balance = Persisted("balance", default: 0)

    distributed var known: Int { balance.value }
    distributed func confirmed() async throws -> Int { try await balance.update { $0 } }
  }

  @Test("a call with the default timeout outlasts the failover of a paused coordinator")
  func pausedCoordinator() async throws {
    try await TestCluster.run(members: 3) {
      $0.placement?.copies = 3
      $0.coordination.quorum = .expectedSize(3)
    } test: { cluster in
      let systems = try cluster.members.map { try MeshActorSystem($0) }
      for system in systems { system.host(Account.self) { _, actors in Account(actorSystem: actors) } }
      try await cluster.waitUntilAllOwnKeys()
      let paused = try #require(cluster.members.firstIndex { $0.isCoordinator })
      let account = try systems[(paused + 1) % 3].actor(Account.self, try cluster.key(at: (paused + 2) % 3))
      #expect(try await account.confirmed() == 0)
      cluster.pause(paused)
      let start = cluster.clock.now
      #expect(try await account.confirmed() == 0)
      #expect((Duration.seconds(2)...(.seconds(9))).contains(cluster.clock.now - start))
    }
  }

  @Test("a method that confirms its state first does not answer with an outdated one")
  func confirmation() async throws {
    try await withActors(2) { system in
      system.host(Account.self) { _, actors in Account(actorSystem: actors) }
    } test: { cluster, systems in
      for place in 0..<2 {
        let key = try cluster.key(at: place)
        let account = try systems[0].actor(Account.self, key)
        #expect(try await account.known == 0)
        // Another instance of the actor would change the entry in this way.
        try await cluster[0].store("MemberFaultTests.Account.balance", of: Int.self).set(key, 41)
        #expect(try await account.known == 0)
        #expect(try await account.confirmed() == 41)
        #expect(try await account.known == 41)
      }
    }
  }

  distributed actor Tally {
    typealias ActorSystem = MeshActorSystem
    private let count = Persisted("count", default: 0)

    distributed func add() async throws -> Int {
      try await count.update { $0 += 1 }
      return count.value
    }
  }

  @Test(
    "an actor that has lost all replicas of its state restarts empty only with a finding", arguments: [false, true])
  func lostState(hasQuorum: Bool) async throws {
    try await withActors(5, quorum: hasQuorum ? .expectedSize(5) : .none) {
      $0.host(Tally.self) { _, actors in Tally(actorSystem: actors) }
    } test: { cluster, systems in
      let tallies = try (0..<60).map { try systems[0].actor(Tally.self, "\($0)") }
      for tally in tallies { _ = try await tally.add() }
      let holders = try #require(cluster[0].placement.map.partitions.first { !$0.holders.contains(cluster[0].id) })
        .holders
      for mesh in cluster.members where holders.contains(mesh.id) { await cluster.crash(mesh) }
      var empty = 0
      for tally in tallies {
        var count: Int?
        while count == nil { count = try? await tally.add() }
        guard count == 1 else { continue }
        empty += 1
        #expect(cluster[0].health.findings.contains { $0.effect.contains("actors may have lost their state") })
      }
      #expect(empty > 0)
    }
  }
}
