import Dispatch
import NIOCore
import NIOPosix
import Shoal
import ShoalActors
import ShoalTesting
import TestSupport
import Testing

/// Callers that give up, and actors that get more calls than they can serve.
@Suite(.timeLimit(.minutes(20))) struct OverloadTests {
  struct Tally {
    var (begun, ended, cancelled) = (0, 0, 0)
    /// The most calls that were under way at the same time.
    var most = 0
  }

  distributed actor SlowCounter {
    typealias ActorSystem = MeshActorSystem
    private let count = Persisted("count", default: 0)
    private let clock: MeshClock
    private let tally: Shared<Tally>

    init(_ clock: MeshClock, _ tally: Shared<Tally>, actorSystem: MeshActorSystem) {
      self.actorSystem = actorSystem
      self.clock = clock
      self.tally = tally
    }

    private func counting(_ body: () async throws -> Void) async throws {
      tally.change { ($0.begun, $0.most) = ($0.begun + 1, max($0.most, $0.begun + 1 - $0.ended)) }
      defer { tally.change { $0.ended += 1 } }
      do { try await body() } catch is CancellationError {
        tally.change { $0.cancelled += 1 }
        throw CancellationError()
      }
    }

    distributed func add(_ document: String = "") async throws {
      try await counting { try await count.update { $0 += 1 } }
    }

    distributed func wait(seconds: Double, _ document: String = "") async throws {
      try await counting { try await clock.sleep(for: .seconds(seconds)) }
    }

    /// Waits, changes another actor, and changes this one.
    distributed func work(with other: String) async throws {
      try await wait(seconds: 2)
      try await actorSystem.actor(SlowCounter.self, other).add()
      try await add()
    }

    /// Changes this actor, and then another one.
    distributed func add(alsoAt other: String) async throws {
      try await add()
      try await actorSystem.actor(SlowCounter.self, other).add()
    }

    distributed func pass(_ document: String, along keys: [String]) async throws {
      guard let next = keys.first else { return }
      try await clock.sleep(for: .milliseconds(500))
      try await actorSystem.actor(SlowCounter.self, next).pass("", along: Array(keys.dropFirst()))
    }

    distributed func wait(at other: String, seconds: Double) async throws {
      try await actorSystem.actor(SlowCounter.self, other).wait(seconds: seconds)
    }

    distributed func poll() async throws {
      try await counting {
        try await actorSystem.whileCallerWaits { [clock] in try await clock.sleep(for: .seconds(500)) }
      }
    }

    distributed var value: Int { count.value }
  }

  private func run(
    options: ActorOptions = ActorOptions(),
    test: @escaping @Sendable (TestCluster, MeshActorSystem, Shared<Tally>) async throws -> Void
  ) async throws {
    try await withActors(3) { cluster, systems in
      let tally = Shared(Tally())
      for (mesh, system) in zip(cluster.members, systems) {
        system.host(SlowCounter.self, options: options) { _, actors in
          SlowCounter(mesh.clock, tally, actorSystem: actors)
        }
      }
      try await test(cluster, systems[0], tally)
    }
  }

  /// Makes calls at the same time, and returns their errors.
  private func errors(of count: Int, _ call: @escaping @Sendable () async throws -> Void) async -> [ActorCallError] {
    await withTaskGroup(of: ActorCallError?.self) { group in
      for _ in 0..<count {
        group.addTask {
          do { try await call() } catch { return error as? ActorCallError ?? ActorCallError(.failed, "\(error)") }
          return nil
        }
      }
      return await group.compactMap(\.self).reduce(into: []) { $0.append($1) }
    }
  }

  @Test("a method runs to its end when its caller times out or is cancelled", arguments: [0, 1], [false, true])
  func begun(place: Int, isCancelled: Bool) async throws {
    try await run { cluster, actors, tally in
      let target = try actors.actor(SlowCounter.self, try cluster.key(at: place))
      let call = cluster.task {
        if isCancelled { return try await target.work(with: "other") }
        try await actors.withCalls(timeout: .seconds(1)) { try await target.work(with: "other") }
      }
      try await cluster.run(for: .seconds(1.1))
      call.cancel()
      let error = await #expect(throws: ActorCallError.self) { try await call.value }
      #expect(error?.code == (isCancelled ? .cancelled : .timedOut) && error?.mayHaveRun == true)
      #expect(tally.value.ended == 0)
      try await cluster.run(for: .seconds(2))
      #expect(try await [target.value, actors.actor(SlowCounter.self, "other").value] == [1, 1])
    }
  }

  @Test("each local call times out at its own deadline, whatever the order of the deadlines")
  func deadlines() async throws {
    try await run { cluster, actors, _ in
      let target = try actors.actor(SlowCounter.self, try cluster.key(at: 0))
      // A call that has ended leaves the shared timer set.
      try await actors.withCalls(timeout: .seconds(2)) { try await target.wait(seconds: 0) }
      let (start, timeouts) = (cluster.clock.now, [5, 3, 1, 3, 8])
      let calls = timeouts.map { seconds in
        cluster.task {
          try? await actors.withCalls(timeout: .seconds(seconds)) { try await target.wait(seconds: 20) }
          return Int(((cluster.clock.now - start) / .milliseconds(100)).rounded())
        }
      }
      for (call, seconds) in zip(calls, timeouts) { #expect(try await call.value == 10 * seconds) }
    }
  }

  @Test("a method can ask to be cancelled with its caller, and is cancelled when its member stops", arguments: [0, 1])
  func cancellation(place: Int) async throws {
    try await run { cluster, actors, tally in
      let target = try actors.actor(SlowCounter.self, try cluster.key(at: place))
      try? await actors.withCalls(timeout: .seconds(1)) { try await target.poll() }
      try await cluster.wait(within: .milliseconds(100)) { tally.value.cancelled == 1 }
      try? await actors.withCalls(timeout: .seconds(1)) { try await target.wait(seconds: 500) }
      await cluster.crash(place)
      try await cluster.wait(within: .milliseconds(100)) { tally.value.cancelled == 2 }
    }
  }

  @Test("calls that were given up while they waited for an update are dropped", arguments: [0, 1])
  func backlog(place: Int) async throws {
    try await run { cluster, actors, _ in
      let target = try actors.actor(SlowCounter.self, try cluster.key(at: place))
      for other in 0..<3 where other != place { cluster.setLink(from: place, to: other, delay: .milliseconds(20)) }
      let errors = await errors(of: 500) { try await actors.withCalls(timeout: .seconds(2)) { try await target.add() } }
      try #require(errors.count > 300)
      let start = cluster.clock.now
      try await target.add()
      #expect(cluster.clock.now - start < .milliseconds(200))
      #expect((1...4).contains(try await target.value - (500 - errors.count)))
    }
  }

  @Test("a full mailbox refuses calls at once, and none of them runs", arguments: [0, 1])
  func fullMailbox(place: Int) async throws {
    try await run(options: ActorOptions(mailboxLimit: 10)) { cluster, actors, tally in
      let target = try actors.actor(SlowCounter.self, try cluster.key(at: place))
      let start = cluster.clock.now
      let errors = await errors(of: 100) { try await target.wait(seconds: 1) }
      #expect(errors.count == 90 && tally.value.begun == 10)
      #expect(errors.allSatisfy { $0.code == .unavailable && $0.isOverloaded && !$0.mayHaveRun })
      #expect(cluster.clock.now - start < .seconds(1.2))
      try await target.add()
    }
  }

  @Test("a method that has changed something waits for room in a full mailbox")
  func halfway() async throws {
    try await run(options: ActorOptions(mailboxLimit: 2)) { cluster, actors, tally in
      let key = try cluster.key(at: 1)
      for number in 0..<4 {
        cluster.task { try await actors.actor(SlowCounter.self, "\(number)").wait(at: key, seconds: 2) }
      }
      try await cluster.wait { tally.value.begun == 4 }
      let start = cluster.clock.now
      try await actors.actor(SlowCounter.self, "first").add(alsoAt: key)
      #expect(cluster.clock.now - start > .seconds(1.9))
      #expect(try await actors.actor(SlowCounter.self, key).value == 1)
    }
  }

  @Test("large calls that wait hold up neither other actors nor their own way back")
  func cycles() async throws {
    try await run { cluster, actors, _ in
      let (here, there) = (try cluster.key(at: 0), try cluster.key(at: 1))
      let document = String(repeating: "x", count: 100_000)
      let errors = await errors(of: 40) {
        try await actors.actor(SlowCounter.self, there).pass(document, along: [here, there])
      }
      #expect(errors.isEmpty)
    }
  }

  @Test(
    "large calls to one actor take half of receiveLimitInAll, and leave the rest to other actors",
    .enabled(if: isOptimised))
  func memory() async throws {
    try await run { cluster, actors, tally in
      let keys = (0..<100).map { "\($0)" }.filter(cluster[1].placement.isOwner)
      let document = String(repeating: "x", count: 1 << 20)
      let refusals = Shared(0)
      for _ in 0..<50 {
        cluster.task {
          do { try await actors.actor(SlowCounter.self, keys[0]).wait(seconds: 5, document) } catch let error
            as ActorCallError
          {
            if error.isOverloaded { refusals.change { $0 += 1 } }
          }
        }
        try await cluster.run(for: .milliseconds(50))
      }
      #expect(tally.value.most == 32 && refusals.value == 18)
      try await actors.actor(SlowCounter.self, keys[1]).add(document)
    }
  }

  @Test("under ten times the load that one actor can serve, others answer as fast as before", .enabled(if: isOptimised))
  func tenfold() async throws {
    try await run(options: ActorOptions(mailboxLimit: 100)) { cluster, actors, tally in
      let keys = (0..<100).map { "\($0)" }.filter(cluster[1].placement.isOwner)
      let (hot, other) = (try actors.actor(SlowCounter.self, keys[0]), try actors.actor(SlowCounter.self, keys[1]))
      for peer in [0, 2] { cluster.setLink(from: 1, to: peer, delay: .milliseconds(10)) }
      func slowestCall() async throws -> Duration {
        var times: [Duration] = []
        for _ in 0..<100 { times.append(try await cluster.clock.measure { try await other.add() }) }
        return times.dropFirst().max() ?? .zero
      }
      let before = try await slowestCall()
      // An update takes 10 ms, so the actor serves 100 calls a second.
      let (document, served) = (String(repeating: "x", count: 4_000), Shared(0))
      cluster.task {
        while true {
          cluster.task { if (try? await hot.add(document)) != nil { served.change { $0 += 1 } } }
          try await cluster.clock.sleep(for: .milliseconds(1))
        }
      }
      try await cluster.run(for: .seconds(2))
      #expect(try await slowestCall() < before * 1.2)
      #expect((100...101).contains(tally.value.most) && served.value > 300)
    }
  }

  /// Blocks a thread of its own until it is told to go on.
  distributed actor Calculator {
    typealias ActorSystem = MeshActorSystem
    private static let thread = MultiThreadedEventLoopGroup(numberOfThreads: 1).next().executor
    private let calls: Shared<Int>
    private let end: DispatchGroup

    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe Self.thread.asUnownedSerialExecutor() }

    init(_ calls: Shared<Int>, _ end: DispatchGroup, actorSystem: MeshActorSystem) {
      self.actorSystem = actorSystem
      self.calls = calls
      self.end = end
    }

    distributed func compute() {
      calls.change { $0 += 1 }
      end.wait()
    }
  }

  @Test("calls that were given up while the actor computed never run")
  func computing() async throws {
    let (calls, end) = (Shared(0), DispatchGroup())
    end.enter()
    let actors = MeshActorSystem.local()
    actors.host(Calculator.self) { _, actors in Calculator(calls, end, actorSystem: actors) }
    let calculator = try actors.actor(Calculator.self, "a")
    let first = Task { try await calculator.compute() }
    #expect(await waits { calls.value == 1 })
    let errors = await errors(of: 50) {
      try await actors.withCalls(timeout: .milliseconds(50)) { try await calculator.compute() }
    }
    #expect(errors.count == 50 && errors.allSatisfy { $0.code == .timedOut && !$0.mayHaveRun })
    end.leave()
    try await first.value
    try await calculator.compute()
    #expect(calls.value == 2)
  }
}
