import Shoal
import ShoalActors
import ShoalTesting
import Testing

/// Reminders that start actors again.
@Suite(.timeLimit(.minutes(5))) struct ReminderTests {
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

  @Test("a system without a network has reminders too")
  func local() async throws {
    let rings = Shared(["one that makes no error"])
    let actors = MeshActorSystem.local()
    actors.host(Alarm.self) { _, actors in Alarm(rings, actorSystem: actors) }
    try await actors.actor(Alarm.self, "a").set(0)
    try await actors.actor(Alarm.self, "b").set(3_600)
    try await actors.actor(Alarm.self, "b").set(0)
    #expect(await waits { Set(rings.value.dropFirst()) == ["a", "b"] })
  }
}
