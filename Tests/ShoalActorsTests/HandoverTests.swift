import Shoal
import ShoalActors
import ShoalTesting
import TestSupport
import Testing

/// Methods that run while the key of their actor moves.
@Suite(.timeLimit(.minutes(20))) struct HandoverTests {
  distributed actor Order: RemindedActor {
    typealias ActorSystem = MeshActorSystem
    private let steps = Persisted("steps", default: [String]())
    private let clock: MeshClock

    init(_ clock: MeshClock, actorSystem: MeshActorSystem) {
      self.actorSystem = actorSystem
      self.clock = clock
    }

    /// Updates the state, waits, calls the given orders through each other, and updates the state again.
    distributed func pay(seconds: Int, through others: [String] = []) async throws {
      try await steps.update { $0.append("paying") }
      try await clock.sleep(for: .seconds(seconds))
      try await pass(along: others)
      try await steps.update { $0.append("paid") }
    }

    distributed func pass(along keys: [String]) async throws {
      guard let next = keys.first else { return }
      try await actorSystem.actor(Order.self, next).pass(along: Array(keys.dropFirst()))
    }

    distributed func linger(at other: String?) async throws {
      guard let other else { return try await clock.sleep(for: .milliseconds(500)) }
      try await actorSystem.actor(Order.self, other).linger(at: nil)
    }

    /// Returns as soon as the order has a history.
    distributed func poll() async throws -> [String] {
      try await actorSystem.whileCallerWaits { [steps, clock] in
        while steps.value.isEmpty { try await clock.sleep(for: .milliseconds(100)) }
        return steps.value
      }
    }

    distributed func payInBackground() async throws { try await remind(after: .zero) }
    func reminded() async throws { if steps.value.isEmpty { try await pay(seconds: 3) } }
    distributed var history: [String] { steps.value }
  }

  /// Members that host orders, also after they were added.
  private struct Shop {
    let cluster: TestCluster
    let systems: Shared<[String: MeshActorSystem]>

    func order(_ key: String, from member: Int = 0) throws -> Order {
      try #require(systems.value[member.testMemberName]).actor(Order.self, key)
    }

    /// Begins a payment, and returns after its first update.
    func beginPayment(
      _ key: String, seconds: Int, through others: [String] = [], from member: Int = 0
    ) async throws -> Task<Void, any Error> {
      let order = try order(key, from: member)
      let payment = cluster.task {
        try await order.actorSystem.withCalls(timeout: .seconds(100)) {
          try await order.pay(seconds: seconds, through: others)
        }
      }
      try await cluster.wait { try await order.history == ["paying"] }
      return payment
    }

    /// Reads an order ten times a second until the test ends, as a customer's page does.
    func watch(_ key: String) throws {
      let order = try order(key)
      cluster.task {
        while true {
          _ = try? await order.history
          try await cluster.clock.sleep(for: .milliseconds(100))
        }
      }
    }

    /// One key of each partition that a member owns.
    func keys(at member: Int) -> [String] {
      let placement = cluster[member].placement
      var partitions: Set<Int> = []
      return (0..<1_000).map { "key-\($0)" }.filter {
        placement.isOwner(of: $0) && partitions.insert(placement.partition(of: $0)).inserted
      }
    }
  }

  private func run(
    _ count: Int = 3, options: ActorOptions = ActorOptions(),
    test: @escaping @Sendable (Shop, TestCluster) async throws -> Void
  ) async throws {
    let systems = Shared<[String: MeshActorSystem]>([:])
    try await TestCluster.run(members: count) { _ in
    } service: { mesh in
      let system = try MeshActorSystem(mesh)
      system.host(Order.self, options: options) { _, actors in Order(mesh.clock, actorSystem: actors) }
      systems.change { $0[mesh.myself.name] = system }
    } test: { cluster in
      try await cluster.waitUntilAllOwnKeys()
      try await test(Shop(cluster: cluster, systems: systems), cluster)
      #expect(cluster.isRepeatable)
    }
  }

  @Test("a method runs to its end while its member leaves, whichever member has called it", arguments: [0, 1])
  func leave(caller: Int) async throws {
    try await run { shop, cluster in
      let key = try cluster.key(at: 1)
      let payment = try await shop.beginPayment(key, seconds: 3, from: caller)
      try shop.watch(key)
      await cluster.leave(1)
      try await payment.value
      #expect(try await shop.order(key).history == ["paying", "paid"])
    }
  }

  @Test("a member that leaves gets the answers to its own calls, and makes no more")
  func leavingCaller() async throws {
    try await run { shop, cluster in
      let key = try cluster.key(at: 0)
      let payment = try await shop.beginPayment(key, seconds: 3, from: 1)
      cluster.task { await cluster.leave(1) }
      try await cluster.run(for: .seconds(2))
      let error = await #expect(throws: ActorCallError.self) { try await shop.order(key, from: 1).history }
      #expect(error?.code == .stopped && error?.mayHaveRun == false)
      try await payment.value
    }
  }

  @Test("a long poll moves with its actor, and does not hold up the leave")
  func longPoll() async throws {
    try await run { shop, cluster in
      let order = try shop.order(try cluster.key(at: 1))
      let poll = cluster.task { try await order.poll() }
      try await cluster.run(for: .seconds(1))
      #expect(await cluster.clock.measure { await cluster.leave(1) } < .seconds(1))
      try await order.pay(seconds: 1)
      #expect(try await poll.value == ["paying"])
    }
  }

  @Test(
    "a method that has changed something waits for a handover that takes longer than a call's timeout",
    .enabled(if: isOptimised))
  func longHandover() async throws {
    try await run { shop, cluster in
      let (moving, staying) = (try cluster.key(at: 1), try cluster.key(at: 2))
      _ = try await shop.beginPayment(moving, seconds: 30)
      let payment = try await shop.beginPayment(staying, seconds: 2, through: [moving])
      await cluster.leave(1, timeout: .seconds(60))
      try await payment.value
    }
  }

  @Test("a reminder runs to its end while its member leaves")
  func reminder() async throws {
    try await run { shop, cluster in
      let key = try cluster.key(at: 1)
      try await shop.order(key).payInBackground()
      try await cluster.wait { try await shop.order(key).history == ["paying"] }
      try shop.watch(key)
      await cluster.leave(1)
      #expect(try await shop.order(key).history == ["paying", "paid"])
    }
  }

  @Test("the only member finishes its methods before it leaves")
  func lastMember() async throws {
    try await run(1) { shop, cluster in
      let payment = try await shop.beginPayment("a", seconds: 3, through: ["b", "a"])
      await cluster.leave(0)
      try await payment.value
    }
  }

  @Test(
    "the timeout of leave holds in place of handoverTimeout, and other actors of the partition do not wait",
    .enabled(if: isOptimised))
  func longLeave() async throws {
    try await run { shop, cluster in
      let (key, placement) = (try cluster.key(at: 1), cluster[0].placement)
      let neighbour = try #require(
        (0..<1_000).map { "\($0)" }.first { placement.partition(of: $0) == placement.partition(of: key) })
      let payment = try await shop.beginPayment(key, seconds: 40)
      try shop.watch(key)
      let leaving = cluster.task { await cluster.leave(1, timeout: .seconds(60)) }
      try await cluster.wait { placement.owner(of: key) != cluster[1].id }
      let start = cluster.clock.now
      #expect(try await shop.order(neighbour).history.isEmpty)
      #expect(cluster.clock.now - start < .milliseconds(50))
      let error = await #expect(throws: ActorCallError.self) { try await shop.order(key).history }
      #expect(error?.code == .unavailable && error?.mayHaveRun == false)
      try await payment.value
      try await leaving.value
    }
  }

  @Test(
    "methods run to their end while their keys move to members that join one after the other", .enabled(if: isOptimised)
  )
  func join() async throws {
    try await run(2) { shop, cluster in
      let keys = shop.keys(at: 0) + shop.keys(at: 1)
      var payments: [Task<Void, any Error>] = []
      for key in keys { payments.append(try await shop.beginPayment(key, seconds: 8)) }
      for _ in 0..<3 {
        try await cluster.addMember()
        try await cluster.waitUntilAllOwnKeys()
      }
      try #require(
        try await cluster[0].store("HandoverTests.Order.steps", of: [String].self).get(keys[0])?.value == ["paying"])
      for key in keys { try shop.watch(key) }
      for payment in payments { try await payment.value }
    }
  }

  @Test("a method that does not end holds up the next instance for handoverTimeout, and then changes nothing")
  func limit() async throws {
    try await run(1, options: ActorOptions(handoverTimeout: .seconds(5))) { shop, cluster in
      var payments: [String: Task<Void, any Error>] = [:]
      for key in shop.keys(at: 0) { payments[key] = try await shop.beginPayment(key, seconds: 30) }
      try await cluster.addMember()
      try await cluster.wait { !shop.keys(at: 1).isEmpty }
      let (key, start) = (shop.keys(at: 1)[0], cluster.clock.now)
      #expect(try await shop.order(key).history == ["paying"])
      #expect((.seconds(4.9) ... .seconds(5.3)).contains(cluster.clock.now - start))
      let error = await #expect(throws: ActorCallError.self) { try await payments[key]?.value }
      #expect(error?.mayHaveRun == true)
      #expect(try await shop.order(key).history == ["paying"])
    }
  }

  @Test("methods that call each other, directly and through a third actor, do not wait for each other's handover")
  func cycles() async throws {
    try await run { shop, cluster in
      let (moving, staying) = (shop.keys(at: 1), try cluster.key(at: 2))
      let payments = [
        try await shop.beginPayment(moving[0], seconds: 2, through: [moving[1]]),
        try await shop.beginPayment(moving[1], seconds: 2, through: [moving[0]]),
        try await shop.beginPayment(moving[2], seconds: 2, through: [staying, moving[2], moving[3]]),
      ]
      for key in moving { try shop.watch(key) }
      let start = cluster.clock.now
      await cluster.leave(1)
      for payment in payments { try await payment.value }
      #expect(cluster.clock.now - start < .seconds(3))
    }
  }

  @Test("calls that other actors keep making do not keep the former instance busy")
  func steadyCalls() async throws {
    try await run { shop, cluster in
      let (key, staying) = (try cluster.key(at: 1), try cluster.key(at: 2))
      let failures = Shared(0)
      // Each call stays at the moving actor for half a second, so that the calls overlap.
      for number in 0..<5 {
        cluster.task {
          try await cluster.clock.sleep(for: .milliseconds(100 * number))
          while !Task.isCancelled {
            do { try await shop.order(staying).linger(at: key) } catch { failures.change { $0 += 1 } }
          }
        }
      }
      try await cluster.run(for: .seconds(1))
      let start = cluster.clock.now
      await cluster.leave(1)
      #expect(cluster.clock.now - start < .seconds(2))
      #expect(failures.value == 0)
    }
  }

  @Test("the wait for a former instance ends when its member crashes or hangs", arguments: [false, true])
  func formerOwnerFails(hangs: Bool) async throws {
    try await run { shop, cluster in
      let key = try cluster.key(at: 1)
      _ = try await shop.beginPayment(key, seconds: 90)
      cluster.task { await cluster.leave(1, timeout: .seconds(100)) }
      try await cluster.run(for: .seconds(2))
      if hangs { cluster.pause(1) } else { await cluster.crash(1) }
      let order = try shop.order(key)
      #expect(try await order.actorSystem.withCalls(timeout: .seconds(15)) { try await order.history } == ["paying"])
    }
  }

  @Test("the new owner waits also when its link to the former owner is broken", .enabled(if: isOptimised))
  func brokenLink() async throws {
    try await run(4) { shop, cluster in
      cluster.partition([1], from: [2, 3])
      try await cluster.run(for: .seconds(15))
      var payments: [Task<Void, any Error>] = []
      for key in shop.keys(at: 1) {
        payments.append(try await shop.beginPayment(key, seconds: 6))
        try shop.watch(key)
      }
      await cluster.leave(1)
      for payment in payments { try await payment.value }
    }
  }

  @Test("an actor starts at once when its former owner cannot be asked")
  func earlierRelease() async throws {
    try await TestCluster.run(members: 2) { cluster in
      let system = try MeshActorSystem(cluster[0])
      system.host(Order.self) { _, actors in Order(cluster[0].clock, actorSystem: actors) }
      let (key, former) = (try cluster.key(at: 1), cluster[1].id)
      cluster.task { await cluster.leave(1) }
      try await cluster.wait { cluster[0].placement.owner(of: key) != former }
      let start = cluster.clock.now
      #expect(try await system.actor(Order.self, key).history.isEmpty)
      #expect((.milliseconds(80) ... .milliseconds(200)).contains(cluster.clock.now - start))
    }
  }
}
