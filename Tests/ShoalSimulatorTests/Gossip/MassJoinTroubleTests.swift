import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// Mass joins that lose their seed node or are overloaded, and mass returns after an outage.
@Suite struct MassJoinTroubleTests {
  /// Starts 60 joiners, and kills the seed node and its first joiners before any member has sent the member list.
  private func orphanedCohort(_ kind: World.CrashKind, seed: UInt64) -> World {
    let world = World(seed: seed)
    world.start(1)
    world.run(for: .seconds(1))
    for number in 0..<60 { world.join("late-\(number)", through: ["node-0"]) }
    _ = world.run(until: { $0.admittedCount == 61 }, limit: .seconds(1))
    for member in world.members(at: "node-0") where member.seniority <= 4 { world.crash(member.name, kind) }
    return world
  }

  @Test(
    "joiners that leave soon after their seed node has restarted in a mass join are not declared dead",
    arguments: 901...LongSearch.seeds(908, long: 1_200) as ClosedRange<UInt64>)
  func leaveAfterRestart(seed: UInt64) {
    var conditions = NetworkConditions.lossy(percent: 5)
    conditions.latency = .milliseconds(5)
    let world = World(seed: seed, network: conditions)
    let first = world.start(1)
    _ = world.run(until: { $0.isOneView && $0.admittedCount == 1 }, limit: .seconds(60))
    for number in 0..<34 { world.join("late-\(number)", through: first) }
    var random = PRNG(seed: seed)
    let leavers = (0..<34).filter { _ in random.below(3) == 0 }.map { "late-\($0)" }
    let restart = Duration.milliseconds(random.below(400))
    world.schedule([
      .at(restart, .restart(.named(first), .stale)),
      .at(restart + .milliseconds(random.below(1_500)), .leave(.named(leavers))),
    ])
    world.run(for: .seconds(8))
    #expect(world.verify().map(\.description) == [])
  }

  @Test(
    "a refused connection proves a death at once, except just after a mass join, when a leave may still be on its way",
    arguments: [false, true], 1...3 as ClosedRange<UInt64>)
  func refusals(isSettled: Bool, seed: UInt64) {
    let world = World(seed: seed)
    world.start(1)
    world.run(for: .seconds(1))
    for number in 0..<34 { world.join("late-\(number)", through: ["node-0"]) }
    world.run(for: isSettled ? .seconds(10) : .milliseconds(500))
    var hasDied = false
    world.onEvent = { _, _, event in if case .died = event { hasDied = true } }
    for number in 0..<5 { world.crash("late-\(number)", .process) }
    let time = world.run(until: { _ in hasDied }, limit: .seconds(20))
    #expect(time.map { $0 < .seconds(2) } == isSettled)
  }

  /// Starts one joiner, and kills the seed node before it has sent the member list.
  private func orphan(configuration: CoreConfiguration = .lan) throws -> World {
    let world = World(seed: 1, configuration: configuration)
    world.start(1)
    world.run(for: .seconds(1))
    world.join("late", through: ["node-0"])
    _ = world.run(until: { $0.admittedCount == 2 }, limit: .seconds(1))
    try #require(world.nodes.contains { $0.engine.isFetchingMembers })
    world.crash("node-0")
    return world
  }

  @Test(
    "joiners whose member list has died with its first holders form the cluster themselves, and take the seed node back",
    arguments: [World.CrashKind.process, .power], 1...6)
  func orphans(kind: World.CrashKind, seed: UInt64) {
    let world = orphanedCohort(kind, seed: seed)
    var joined = Set<String>()
    world.onEvent = { _, name, event in if case .admitted = event { joined.insert(name) } }
    #expect(
      world.run(until: { $0.isOneView && joined.count == 57 && $0.hasOneCoordinator }, limit: .seconds(40)) != nil)
    world.restart("node-0", .fresh)
    #expect(
      world.run(until: { $0.isOneView && joined.count == 58 && $0.hasOneCoordinator }, limit: .seconds(40)) != nil)
    #expect(world.verify().isEmpty, "\(world.violations.prefix(3))")
  }

  @Test("a joiner that gets no member list and meets no member says so, elects no coordinator, and waits for its seed")
  func loneOrphan() throws {
    let world = try orphan()
    var reasons: [String] = []
    world.onEvent = { _, _, event in if case .joinFailed(let reason) = event { reasons.append(reason) } }
    world.run(for: .seconds(60))
    #expect(reasons.contains { $0.contains("member list") } && world.coordinators.isEmpty)
    world.restart("node-0", .fresh)
    #expect(world.run(until: { $0.isOneView && $0.hasOneCoordinator }, limit: .seconds(40)) != nil)
  }

  @Test("that joiner goes on alone after foundsAloneAfter, and can leave meanwhile", arguments: [true, false])
  func impatientOrphan(leaves: Bool) throws {
    var configuration = CoreConfiguration.lan
    configuration.membership.foundsAloneAfter = .seconds(20)
    let world = try orphan(configuration: configuration)
    world.run(for: .seconds(10))
    #expect(world.coordinators.isEmpty)
    guard leaves else { return #expect(world.run(until: { !$0.coordinators.isEmpty }, limit: .seconds(40)) != nil) }
    world.leave("late")
    #expect(world.run(until: { $0.node(named: "late")?.state != .running }, limit: .seconds(4)) != nil)
  }

  @Test("seed nodes that list each other form the cluster also when its founder dies before it sends the member list")
  func orphanedSeeds() throws {
    let world = World(seed: 1)
    world.start(3, seeds: 3)
    _ = world.run(until: { $0.admittedCount == 3 }, limit: .seconds(10))
    let founder = try #require(world.members(at: "node-0").first { $0.seniority == 1 })
    try #require(world.nodes.count { $0.engine.isFetchingMembers } == 2)
    world.crash(founder.name)
    #expect(world.run(until: { $0.isOneView && $0.hasOneCoordinator }, limit: .seconds(15)) != nil)
  }

  @Test(
    "an overloaded seed node with a slow link admits all joiners, and no member is declared dead",
    .enabled(if: isOptimised), arguments: 1...3)
  func overloadedSeed(seed: UInt64) {
    let world = World(seed: seed, checks: .off)
    world.start(1)
    world.run(for: .seconds(1))
    world.limitBandwidth(of: "node-0", toBytesPerSecond: 50_000)
    world.setReceiveBuffer(of: "node-0", to: 20_000)
    // The seed node's process gets a fifth of the time.
    let pause = Fault.pause(.named(["node-0"]))
    world.schedule((0..<100).map { .from(world.now + .milliseconds(500 * $0), for: .milliseconds(400), pause) })
    for number in 0..<400 { world.join("late-\(number)", through: ["node-0"]) }
    let time = world.run(until: { $0.isOneView && $0.admittedCount == 401 }, limit: .seconds(45))
    #expect(time != nil && world.faults.deaths == 0)
  }

  /// Runs until all members have one view. Returns the number of members that have taken part in a feed meanwhile.
  private func fedMembers(untilOneViewOf count: Int, in world: World, limit: Duration) throws -> Int {
    var fed = Set<String>()
    let end = world.now + limit
    while !world.isOneView || world.admittedCount < count {
      try #require(world.now < end)
      world.run(for: .milliseconds(100))
      fed.formUnion(world.nodes.filter { $0.engine.isInFeed }.map(\.name))
    }
    return fed.count
  }

  @Test("after a network partition, the records of the other side come by a feed", .enabled(if: isOptimised))
  func healing() throws {
    let world = World(seed: 1, checks: .off)
    world.startFormed(800)
    world.split((0..<400).map { "node-\($0)" })
    world.run(for: .seconds(60))
    try #require(world.members(at: "node-0").count == 400)
    world.heal()
    #expect(try fedMembers(untilOneViewOf: 800, in: world, limit: .seconds(15)) > 400)
  }

  @Test("a whole cluster that restarts from its state files forms by a feed", .enabled(if: isOptimised))
  func restarting() throws {
    let world = World(seed: 1, checks: .off)
    let names = world.start(300)
    world.run(for: .seconds(20))
    for name in names { world.crash(name, .power) }
    for name in names { world.restart(name) }
    #expect(try fedMembers(untilOneViewOf: 300, in: world, limit: .seconds(3)) > 270)
  }
}
