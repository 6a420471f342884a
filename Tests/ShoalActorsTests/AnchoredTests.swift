import Shoal
import ShoalActors
import ShoalTesting
import Testing

/// Actors that a process creates by itself, and how others find them.
@Suite(.timeLimit(.minutes(20))) struct AnchoredTests {
  distributed actor Worker {
    typealias ActorSystem = MeshActorSystem
    private let name: String

    init(_ name: String, actorSystem: MeshActorSystem) {
      self.actorSystem = actorSystem
      self.name = name
    }

    distributed func work() -> String { name }

    /// Takes references to actors as arguments.
    distributed func ask(_ others: [Worker]) async throws -> [String] {
      var names: [String] = []
      for other in others { names.append(try await other.work()) }
      return names
    }
  }

  private func names(_ workers: [Worker]) async throws -> Set<String> {
    var names: Set<String> = []
    for worker in workers { names.insert(try await worker.work()) }
    return names
  }

  @Test("every member finds the actors that are checked in, also those of before it has joined, and loses the dead")
  func listing() async throws {
    try await withActors(2) { cluster, systems in
      for (place, system) in systems.enumerated() {
        system.checkIn(Worker("worker \(place)", actorSystem: system), as: "workers")
        system.checkIn(Worker("other", actorSystem: system), as: "others")
      }
      let newest = try MeshActorSystem(try await cluster.addMember())
      newest.checkIn(Worker("worker 2", actorSystem: newest), as: "workers")
      for system in systems + [newest] {
        var lists = system.listing(of: Worker.self, as: "workers").makeAsyncIterator()
        var workers: [Worker] = []
        while workers.count < 3 { workers = try #require(await lists.next()) }
        #expect(try await names(workers) == ["worker 0", "worker 1", "worker 2"])
      }
      var lists = systems[0].listing(of: Worker.self, as: "workers").makeAsyncIterator()
      #expect(await lists.next()?.count == 3)
      await cluster.crash(1)
      let rest = try #require(await lists.next())
      #expect(try await names(rest) == ["worker 0", "worker 2"])
      let own = try #require(rest.first { $0.id.node == cluster[0].id })
      systems[0].checkOut(own)
      #expect(await lists.next()?.count == 1)
      await cluster.leave(0)
      while let list = await lists.next() { #expect(list.count <= 1) }
    }
  }

  @Test("no list has the actors of a restarted member beside those of its successor")
  func restart() async throws {
    try await withActors(2) { cluster, systems in
      systems[1].checkIn(Worker("old", actorSystem: systems[1]), as: "workers")
      var lists = systems[0].listing(of: Worker.self, as: "workers").makeAsyncIterator()
      while await lists.next()?.isEmpty == true {}
      await cluster.powerOff(1)
      let next = try MeshActorSystem(try await cluster.restart(1))
      next.checkIn(Worker("new", actorSystem: next), as: "workers")
      var workers: [Worker] = []
      while workers.isEmpty { workers = try #require(await lists.next()) }
      #expect(try await names(workers) == ["new"])
    }
  }

  @Test("references travel as arguments, and a call to an actor that has ended has not run")
  func references() async throws {
    try await withActors(2) { cluster, systems in
      let here = Worker("here", actorSystem: systems[0])
      var there: Worker? = Worker("there", actorSystem: systems[1])
      let identity = try #require(there?.id)
      let distant = try Worker.resolve(id: identity, using: systems[0])
      #expect(try await distant.ask([here, distant]) == ["here", "there"])
      #expect(try Worker.resolve(id: here.id, using: systems[0]) === here)
      there = nil
      for _ in 0..<2 {
        let error = await #expect(throws: ActorCallError.self) { try await distant.work() }
        #expect(error?.code == .ended && error?.mayHaveRun == false)
        await cluster.crash(1)
        try await cluster.settle()
      }
    }
  }
}
