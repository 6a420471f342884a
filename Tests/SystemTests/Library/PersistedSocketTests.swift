import Shoal
import ShoalActors
import ShoalTesting
import MeshTestSupport
import TestSupport
import Testing

/// State of actors under races between real threads.
@Suite(.timeLimit(.minutes(5))) struct PersistedSocketTests {
  struct Refused: Error, Codable {}

  distributed actor Counter {
    typealias ActorSystem = MeshActorSystem
    private let count = Persisted("count", default: 0)

    distributed func add(_ number: Int) async throws -> Int {
      try await count.update { count in
        guard number > 0 else { throw Refused() }
        count += number
        return count
      }
    }

    distributed func reset() async throws { try await count.remove() }
    distributed var value: Int { count.value }
  }

  private static func host(_ system: MeshActorSystem) {
    system.host(Counter.self) { _, actors in Counter(actorSystem: actors) }
  }

  @Test("updates that run at the same time all count, and one that throws changes nothing")
  func concurrency() async throws {
    let cluster = try await ActorHarness.start(2, host: Self.host)
    let counter = try cluster.systems[0].actor(Counter.self, try cluster.nodes[1].ownKey())
    try await withThrowingTaskGroup(of: Void.self) { group in
      for number in 0..<200 {
        group.addTask {
          // The last update waits for all others, which can take over the default timeout on a busy machine.
          try await cluster.systems[0].withCalls(timeout: .seconds(120)) {
            if number % 10 == 0 {
              await #expect(throws: Refused.self) { try await counter.add(0) }
            } else {
              _ = try await counter.add(1)
            }
          }
        }
      }
      try await group.waitForAll()
    }
    #expect(try await counter.value == 180)
    try await counter.reset()
    #expect(try await counter.value == 0)
    #expect(try await counter.add(3) == 3)
    await cluster.shutdown()
  }

  @Test("no acknowledged change is lost and none is made twice, while members leave and die")
  func counting() async throws {
    var cluster = try await ActorHarness.start(4, host: Self.host)
    let isDone = Shared(false)
    let names = (0..<40).map { "counter-\($0)" }
    let calls = names.map { name in
      Task { [system = cluster.systems[0]] in
        var (sure, unsure) = (0, 0)
        while !isDone.value {
          do {
            _ = try await system.actor(Counter.self, name).add(1)
            sure += 1
          } catch let error as ActorCallError where error.mayHaveRun { unsure += 1 }
        }
        return sure...sure + unsure
      }
    }
    await cluster.nodes[3].leave()
    try await cluster.add(host: Self.host)
    #expect(await cluster.isWhole(with: 4))
    await cluster.nodes[2].shutdown()
    #expect(await cluster.isWhole(with: 3))
    isDone.change { $0 = true }
    for (name, call) in zip(names, calls) {
      let range = try await call.value
      #expect(range.contains(try await cluster.systems[1].actor(Counter.self, name).value))
      #expect(range.lowerBound > 0)
    }
    await cluster.shutdown()
  }
}
