import Shoal
import ShoalActors
import ShoalTesting
import TestSupport
import Testing

/// Values that outlive their actors.
@Suite(.timeLimit(.minutes(20))) struct PersistedTests {
  struct Refused: Error, Codable {}

  distributed actor Counter {
    typealias ActorSystem = MeshActorSystem
    private let count = Persisted("count", default: 0)
    private let notes = Persisted("notes", default: [String]())
    private let interfere: @Sendable () async throws -> Void

    init(_ interfere: @escaping @Sendable () async throws -> Void = {}, actorSystem: MeshActorSystem) {
      self.actorSystem = actorSystem
      self.interfere = interfere
    }

    distributed func add(_ number: Int) async throws -> Int {
      try await count.update { count in
        guard number > 0 else { throw Refused() }
        count += number
        return count
      }
    }

    /// Changes two values, with something between the changes.
    distributed func note(_ text: String) async throws {
      try await notes.update { $0.append(text) }
      try await interfere()
      try await count.update { $0 += 1 }
    }

    distributed func reset() async throws { try await count.remove() }
    distributed var value: Int { count.value }
    distributed var texts: [String] { notes.value }
  }

  private static func host(_ system: MeshActorSystem) {
    system.host(Counter.self) { _, actors in Counter(actorSystem: actors) }
  }

  private static let store = "PersistedTests.Counter.count"

  @Test("a value is there again after its actor was idle, and after its member has died or left")
  func survival() async throws {
    try await withActors(3, idleTime: .milliseconds(50), host: Self.host) { cluster, systems in
      let keys = try (0..<3).map { try cluster.key(at: $0) }
      let counters = try keys.map { try systems[0].actor(Counter.self, $0) }
      for counter in counters { #expect(try await counter.add(2) == 2) }
      await cluster.leave(2)
      for counter in counters { #expect(try await counter.add(2) == 4) }
      let last = try #require(keys.first { cluster[1].placement.isOwner(of: $0) })
      await cluster.crash(1)
      // The first attempt may have reached the dead member, so that only a call that may run twice is sure to get through.
      let value = try await systems[0].withCalls(mayRunTwice: true) {
        try await systems[0].actor(Counter.self, last).value
      }
      #expect(value == 4)
      for counter in counters { #expect(try await counter.add(2) == 6) }
    }
  }

  @Test("an outdated instance changes nothing: its call is made again by a new one")
  func outdated() async throws {
    try await withActors(2, host: Self.host) { cluster, systems in
      for place in 0..<2 {
        let key = try cluster.key(at: place)
        let counter = try systems[0].actor(Counter.self, key)
        #expect(try await counter.add(1) == 1)
        try await cluster[0].store(Self.store, of: Int.self).set(key, 41)
        #expect(try await counter.value == 1)
        #expect(try await counter.add(1) == 42)
        #expect(try await cluster[1].store(Self.store, of: Int.self).get(key)?.value == 42)
      }
    }
  }

  @Test("an instance that has started cannot be overtaken by an update of an earlier one")
  func fence() async throws {
    try await withActors(2, host: Self.host) { cluster, systems in
      let counts = cluster[0].store(Self.store, of: Int.self)
      let version = try await counts.set("a", 1)
      let counter = try systems[0].actor(Counter.self, "a")
      #expect(try await counter.value == 1)
      // An earlier instance bases its update on the value that it has loaded.
      let error = await #expect(throws: StoreError.self) { try await counts.set("a", 2, if: .hasVersion(version)) }
      #expect(error?.code == .conditionFailed)
      // The same holds for an actor that has kept nothing yet.
      #expect(try await systems[0].actor(Counter.self, "b").value == 0)
      await #expect(throws: StoreError.self) { try await counts.set("b", 1, if: .isAbsent) }
    }
  }

  @Test("a call that has changed something before it meets a newer value is not made again, and says so")
  func halfDone() async throws {
    let members = Shared<[Mesh]>([])
    try await withActors(2) { system in
      system.host(Counter.self) { key, actors in
        Counter({ try await members.value[0].store(Self.store, of: Int.self).set(key, 41) }, actorSystem: actors)
      }
    } test: { cluster, systems in
      members.change { $0 = cluster.members }
      for place in 0..<2 {
        let counter = try systems[0].actor(Counter.self, try cluster.key(at: place))
        let error = await #expect(throws: ActorCallError.self) { try await counter.note("a") }
        #expect(error?.code == .failed && error?.mayHaveRun == true)
        #expect(try await counter.texts == ["a"])
        #expect(try await counter.value == 41)
      }
    }
  }

  distributed actor Archive {
    typealias ActorSystem = MeshActorSystem
    private let text = Persisted("text", default: "")

    distributed func keep(bytes: Int) async throws {
      try await text.update { $0 = String(repeating: "x", count: bytes) }
    }
    distributed func echo(_ number: Double) -> Double { number }
  }

  @Test("the system for unit tests refuses the states and arguments that a cluster refuses")
  func localLimits() async throws {
    let actors = MeshActorSystem.local()
    actors.host(Archive.self) { _, actors in Archive(actorSystem: actors) }
    let archive = try actors.actor(Archive.self, "a")
    try await archive.keep(bytes: 1_000)
    let long = await #expect(throws: ActorCallError.self) { try await archive.keep(bytes: 2_000_000) }
    #expect(long?.message.contains("the limit is 1048576") == true)
    let infinite = await #expect(throws: ActorCallError.self) { try await archive.echo(.infinity) }
    #expect(infinite?.code == .notCodable && infinite?.mayHaveRun == false)
  }

  @Test("an actor that was not started by a key keeps no value, and says so")
  func anchored() async throws {
    let actors = MeshActorSystem.local()
    let counter = Counter(actorSystem: actors)
    let error = await #expect(throws: StoreError.self) { try await counter.add(1) }
    #expect(error?.code == .invalidInput)
  }
}
