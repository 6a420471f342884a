import Shoal
import ShoalActors
import ShoalTesting
import TestSupport
import Testing

/// Reminders that start actors again.
@Suite(.timeLimit(.minutes(20))) struct ReminderTests {
  distributed actor Alarm: RemindedActor {
    typealias ActorSystem = MeshActorSystem
    private let rings: Shared<[String]>

    struct TooEarly: Error {}

    init(_ rings: Shared<[String]>, actorSystem: MeshActorSystem) {
      self.actorSystem = actorSystem
      self.rings = rings
    }

    distributed func set(_ seconds: Double) async throws { try await remind(after: .seconds(seconds)) }
    distributed func unset() async throws { try await cancelReminder() }

    func reminded() async throws {
      let count = rings.change { rings in
        rings.append(id.key)
        return rings.count
      }
      if count == 1 { throw TooEarly() }
    }
  }

  @Test("a reminder comes after its member has died, comes again after an error, and not when it was removed")
  func survival() async throws {
    let rings = Shared([String]())
    try await withActors(3) { system in
      system.host(Alarm.self) { _, actors in Alarm(rings, actorSystem: actors) }
    } test: { cluster, systems in
      let (early, late) = (try cluster.key(at: 2), try cluster.key(at: 1))
      try await systems[0].actor(Alarm.self, late).set(0.5)
      try await systems[0].actor(Alarm.self, late).unset()
      try await systems[0].actor(Alarm.self, early).set(0.5)
      await cluster.crash(2)
      try await cluster.wait { rings.value.count == 2 }
      try await cluster.run(for: .seconds(10))
      #expect(rings.value == [early, early])
    }
  }

  /// Takes ten seconds for its reminder.
  distributed actor Report: RemindedActor {
    typealias ActorSystem = MeshActorSystem
    private let begun: Shared<Int>
    private let clock: MeshClock

    init(_ begun: Shared<Int>, _ clock: MeshClock, actorSystem: MeshActorSystem) {
      self.actorSystem = actorSystem
      self.begun = begun
      self.clock = clock
    }

    distributed func set() async throws { try await remind(after: .zero) }

    func reminded() async throws {
      begun.change { $0 += 1 }
      try await clock.sleep(for: .seconds(10))
    }
  }

  @Test("a member runs maxConcurrentReminders at once", arguments: [3, 40])
  func concurrency(limit: Int) async throws {
    try await withActors(1) { cluster, systems in
      let begun = Shared(0)
      systems[0].host(Report.self, options: ActorOptions(maxConcurrentReminders: limit)) { _, actors in
        Report(begun, cluster[0].clock, actorSystem: actors)
      }
      for number in 0...limit { try await systems[0].actor(Report.self, "\(number)").set() }
      try await cluster.run(for: .seconds(5))
      #expect(begun.value == limit)
      try await cluster.run(for: .seconds(30))
      #expect(begun.value == limit + 1)
    }
  }

  @Test("the system for unit tests has reminders too, and repeats a reminder that has failed")
  func local() async throws {
    let rings = Shared([String]())
    let actors = MeshActorSystem.local()
    actors.host(Alarm.self) { _, actors in Alarm(rings, actorSystem: actors) }
    try await actors.actor(Alarm.self, "b").set(3_600)
    try await actors.actor(Alarm.self, "a").set(3_600)
    try await actors.actor(Alarm.self, "a").set(0)
    #expect(await waits { rings.value == ["a", "a"] })
  }
}
