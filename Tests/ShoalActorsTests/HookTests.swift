import Shoal
import ShoalActors
import ShoalTesting
import TestSupport
import Testing

// docs: begin
/// Counts points in memory, and saves them every five seconds and before it stops.
distributed actor Game: ActorLifecycle {
  typealias ActorSystem = MeshActorSystem
  private let saved = Persisted("points", default: 0)
  private var points = 0

  func onActivate() async throws {
    points = saved.value
    startTimer(after: .seconds(5), every: .seconds(5)) { game in try await game.save() }
  }

  func onDeactivate(_ reason: DeactivationReason) async throws { try await save() }

  distributed func score() -> Int {
    points += 1
    return points
  }

  private func save() async throws { try await saved.update { $0 = points } }
}
// docs: end

/// Hooks for activation and deactivation, and timers.
@Suite(.timeLimit(.minutes(20))) struct HookTests {
  struct Broken: Error {}

  /// Writes down what happens to it. Its key can ask for a hook or timer that fails.
  distributed actor Diary: ActorLifecycle {
    typealias ActorSystem = MeshActorSystem
    private let lines: Shared<[String]>
    private let clock: MeshClock
    private var timer: ActorTimer?

    init(_ lines: Shared<[String]>, _ clock: MeshClock, actorSystem: MeshActorSystem) {
      self.actorSystem = actorSystem
      self.lines = lines
      self.clock = clock
    }

    deinit { lines.change { $0.append("released") } }

    private func note(_ line: String, after seconds: Double = 0) async throws {
      try await clock.sleep(for: .seconds(seconds))
      lines.change { $0.append(line) }
    }

    func onActivate() async throws {
      if id.key == "no start" {
        tick(seconds: 0)
        throw Broken()
      }
      try await note("activated", after: 0.1)
    }

    func onDeactivate(_ reason: DeactivationReason) async throws {
      try await note("\(reason)", after: 0.1)
      if id.key == "broken" { throw Broken() }
    }

    /// Starts a timer whose callbacks take this time, a second apart.
    distributed func tick(seconds: Double) {
      timer = startTimer(after: .seconds(1), every: .seconds(1)) { diary in
        try await diary.note("tick", after: seconds)
        if diary.id.key == "broken" { throw Broken() }
      }
    }

    distributed func stopTicking() { timer?.cancel() }
    distributed func call() async throws { try await note("called") }
    distributed func retire() { deactivate() }
  }

  private func run(
    idleTime: Duration = .seconds(60),
    test: @escaping @Sendable (TestCluster, MeshActorSystem, Shared<[String]>) async throws -> Void
  ) async throws {
    try await withActors(3, idleTime: idleTime) { cluster, systems in
      let lines = Shared([String]())
      for (mesh, system) in zip(cluster.members, systems) {
        system.host(Game.self) { _, actors in Game(actorSystem: actors) }
        system.host(Diary.self) { _, actors in Diary(lines, mesh.clock, actorSystem: actors) }
      }
      try await test(cluster, systems[0], lines)
    }
  }

  @Test("the example keeps all points through a leave, and the saved ones through a crash")
  func example() async throws {
    try await run { cluster, actors, _ in
      let moved = try actors.actor(Game.self, cluster.key(at: 1))
      #expect(try await moved.score() == 1)
      let leaving = cluster.task { await cluster.leave(1) }
      for points in 2...30 {
        #expect(try await moved.score() == points)
        try await cluster.run(for: .milliseconds(30))
      }
      try await leaving.value
    }
    try await run { cluster, actors, _ in
      let game = try actors.actor(Game.self, cluster.key(at: 2))
      #expect(try await game.score() == 1)
      try await cluster.run(for: .seconds(6))
      #expect(try await game.score() == 2)
      await cluster.crash(2)
      try await cluster.run(for: .seconds(5))
      #expect(try await game.score() == 2)
    }
  }

  /// Adds points in memory with calls that overlap, and saves them only when it stops.
  distributed actor Counter: ActorLifecycle {
    typealias ActorSystem = MeshActorSystem
    private let saved = Persisted("points", default: 0)
    private let clock: MeshClock
    private var points = 0

    init(_ clock: MeshClock, actorSystem: MeshActorSystem) {
      self.actorSystem = actorSystem
      self.clock = clock
    }

    func onActivate() async throws {
      points = saved.value
      if id.key.hasPrefix("loop") {
        try await actorSystem.actor(Counter.self, id.key == "loop" ? "loop 2" : "loop").rest()
      }
    }
    func onDeactivate(_ reason: DeactivationReason) async throws { try await saved.update { $0 = points } }

    distributed func rest() async throws { try await clock.sleep(for: .milliseconds(100)) }

    distributed func add(via helper: String) async throws {
      try await actorSystem.actor(Counter.self, helper).rest()
      points += 1
    }

    /// Adds 100 points to each of the counters, in calls that overlap for five seconds and more.
    distributed func drive(_ keys: [String]) async throws {
      try await withThrowingTaskGroup(of: Void.self) { [actorSystem, id] group in
        for key in keys {
          for part in 0..<2 {
            group.addTask { [clock] in
              try await clock.sleep(for: .milliseconds(50 * part))
              for _ in 0..<50 { try await actorSystem.actor(Counter.self, key).add(via: id.key) }
            }
          }
        }
        try await group.waitForAll()
      }
    }

    distributed func retire() { deactivate() }
    distributed var value: Int { points }
  }

  @Test(
    "one long method that keeps calling actors holds up neither their move nor their deactivation",
    .enabled(if: isOptimised),
    arguments: [false, true])
  func steadyCaller(isRequested: Bool) async throws {
    try await withActors(2) { cluster, systems in
      let host = { (system: MeshActorSystem, mesh: Mesh) in
        system.host(Counter.self, options: ActorOptions(handoverTimeout: .seconds(1))) { _, actors in
          Counter(mesh.clock, actorSystem: actors)
        }
      }
      for (system, mesh) in zip(systems, cluster.members) { host(system, mesh) }
      let (actors, keys) = (systems[0], (0..<12).map { "\($0)" })
      let work = cluster.task(on: 1) { _ in try await systems[1].actor(Counter.self, "driver").drive(keys) }
      try await cluster.run(for: .seconds(1))
      if isRequested {
        for key in keys { try await actors.actor(Counter.self, key).retire() }
      } else {
        let mesh = try await cluster.addMember()
        host(try MeshActorSystem(mesh), mesh)
        try await cluster.wait { keys.contains(where: mesh.placement.isOwner) }
      }
      for key in keys { #expect(try await actors.actor(Counter.self, key).value < 100) }
      try await work.value
      for key in keys { #expect(try await actors.actor(Counter.self, key).value == 100) }
    }
  }

  @Test("activation hooks that call each other fail, also within one process")
  func hookCycle() async throws {
    try await withActors(1) { cluster, systems in
      systems[0].host(Counter.self) { _, actors in Counter(cluster[0].clock, actorSystem: actors) }
      let error = await #expect(throws: ActorCallError.self) { try await systems[0].actor(Counter.self, "loop").value }
      #expect(error?.code == .cannotStart)
    }
  }

  @Test("a timer does not keep its actor from being idle, and ends with it")
  func idle() async throws {
    try await run(idleTime: .seconds(5)) { cluster, actors, lines in
      try await actors.actor(Diary.self, "a").tick(seconds: 0.7)
      try await cluster.run(for: .seconds(60))
      let ticks = lines.value.count { $0 == "tick" }
      #expect((3...6).contains(ticks))
      #expect(lines.value == ["activated"] + Array(repeating: "tick", count: ticks) + ["idle", "released"])
    }
  }

  @Test("the next instance waits for a running callback and for the hook")
  func order() async throws {
    try await run { cluster, actors, lines in
      let diary = try actors.actor(Diary.self, try cluster.key(at: 1))
      try await diary.tick(seconds: 2)
      try await cluster.run(for: .seconds(1.1))
      cluster.task { await cluster.leave(1) }
      try await cluster.run(for: .seconds(1))
      try await diary.retire()
      try await diary.call()
      #expect(
        lines.value == [
          "activated", "tick", "leaving", "released", "activated", "requested", "released", "activated", "called",
        ])
    }
  }

  @Test("the hook names a move to a new member, and a shutdown")
  func reasons() async throws {
    try await run { cluster, actors, lines in
      for number in 0..<40 { try await actors.actor(Diary.self, "\(number)").call() }
      try await cluster.addMember()
      try await cluster.wait { lines.value.contains("moved") }
      await cluster[1].shutdown()
      try await cluster.wait { lines.value.contains("outdated") }
    }
  }

  @Test("errors of timers and of the last hook are logged, and a cancelled timer fires no more")
  func errors() async throws {
    try await run { cluster, actors, lines in
      let diary = try actors.actor(Diary.self, "broken")
      try await diary.tick(seconds: 0)
      try await cluster.run(for: .seconds(2.5))
      try await diary.stopTicking()
      try await cluster.run(for: .seconds(5))
      try await diary.retire()
      try await cluster.run(for: .seconds(1))
      #expect(lines.value == ["activated", "tick", "tick", "requested", "released"])
      for text in ["a timer of an actor has failed", "the deactivation hook of an actor has failed"] {
        #expect(cluster.timeline.count { $0.contains(text) } == 1)
      }
    }
  }

  @Test("an actor whose activation fails takes no call, and is released with its timers")
  func failedActivation() async throws {
    try await run { cluster, actors, lines in
      let error = await #expect(throws: ActorCallError.self) { try await actors.actor(Diary.self, "no start").call() }
      #expect(error?.code == .cannotStart && error?.message.contains("Broken") == true)
      try await cluster.run(for: .seconds(5))
      #expect(lines.value == ["released"])
    }
  }
}
