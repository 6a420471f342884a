import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

@Suite struct MassJoinTests {
  private static func sum(_ counter: KeyPath<EngineCounters, UInt64>, in world: World) -> UInt64 {
    world.nodes.reduce(0) { $0 + $1.engine.counters[keyPath: counter] }
  }

  private static func redirects(_ world: World) -> UInt64 { sum(\.joinsRedirected, in: world) }

  @Test(
    "three hundred nodes that join through one seed at once are one view within seconds, at little cost to the seed",
    .enabled(if: isOptimised))
  func mass() {
    let world = World(seed: 1, checks: .off)
    world.start(300)
    #expect(world.run(until: { $0.isOneView && $0.admittedCount == 300 }, limit: .seconds(4)) != nil)
    #expect(Self.redirects(world) > 100)
    #expect(world.traffic(of: "node-0").bytes < 300 * 800)
    let most = world.nodes.map { world.traffic(of: $0.name).bytes }.max() ?? 0
    // The table has 20 kB, and no member sends it to many others.
    #expect(most < 700_000)
  }

  @Test(
    "the seed of a large cluster redirects most members that join one by one, so that it seldom sends the list",
    .enabled(if: isOptimised))
  func gradual() {
    let world = World(seed: 1, checks: .off)
    world.startFormed(640)
    for number in 0..<60 {
      world.join("late-\(number)", through: ["node-0"])
      world.run(for: .seconds(1))
    }
    #expect(world.run(until: { $0.isOneView && $0.admittedCount == 700 }, limit: .seconds(10)) != nil)
    // It sends sixteen lists after its rest, and then one in ten seconds.
    #expect((16...23).contains(60 - world.nodes[0].engine.counters.joinsRedirected))
  }

  @Test(
    "a member list that takes longer than joinTimeout on a slow link arrives whole, on its first connection",
    .enabled(if: isOptimised))
  func slowLink() throws {
    var conditions = NetworkConditions()
    conditions.bytesPerSecond = 100_000
    var configuration = CoreConfiguration.lan
    configuration.membership.joinTimeout = .seconds(1)
    let world = World(seed: 1, configuration: configuration, network: conditions, checks: .off)
    world.startFormed(2_500)
    world.join("late", through: ["node-0"])
    let late = try #require(world.node(named: "late"))
    let time = world.run(until: { _ in late.engine.livingCount == 2_501 }, limit: .seconds(4))
    #expect(time.map { $0 > .seconds(1) } == true, "\(String(describing: time))")
    #expect(late.engine.counters.streamsFailed == 0 && late.engine.counters.repairsStarted == 0)
  }

  @Test(
    "a hundred that join at once wait no longer than so few need: one view after 0.3 s", .enabled(if: isOptimised),
    arguments: 1...3)
  func small(seed: UInt64) {
    let world = World(seed: seed, checks: .off)
    world.start(100)
    let time = world.run(until: \.isOneView, limit: .seconds(60))
    #expect(time.map { $0 < .milliseconds(300) } == true, "\(String(describing: time))")
  }

  @Test(
    "newcomers that miss each other find out as soon as the last has come: three hundred have one view after 1 s",
    .enabled(if: isOptimised),
    arguments: 1...6)
  func burst(seed: UInt64) {
    let world = World(seed: seed, checks: .off)
    world.start(300)
    let time = world.run(until: \.isOneView, limit: .seconds(60))
    #expect(time.map { $0 < .seconds(1) } == true, "\(String(describing: time))")
  }

  @Test("a mass join ends although one datagram in ten is lost", .enabled(if: isOptimised), arguments: 1...3)
  func lossy(seed: UInt64) {
    let world = World(seed: seed, network: .lossy(percent: 10), checks: .off)
    world.start(100)
    #expect(world.run(until: { $0.isOneView && $0.admittedCount == 100 }, limit: .seconds(15)) != nil)
  }

  @Test("newcomers that are sent to members that no longer answer find others")
  func unreachableTargets() {
    let world = World(seed: 3, checks: .off)
    world.start(30)
    _ = world.run(until: \.isOneView, limit: .seconds(30))
    world.run(for: .seconds(2))
    for victim in 1..<16 { world.crash("node-\(victim)", .power) }
    for newcomer in 0..<40 { world.join("late-\(newcomer)", through: ["node-0"]) }
    #expect(world.run(until: { $0.admittedCount == 15 + 40 }, limit: .seconds(20)) != nil)
    #expect(Self.redirects(world) > 0)
    #expect(world.run(until: \.isOneView, limit: .seconds(20)) != nil)
  }

  @Test("a few newcomers of a larger cluster share one broadcast, and the members open no connections for them")
  func oneAnnouncement() {
    let world = World(seed: 6, checks: .off)
    world.startFormed(60)
    world.run(for: .seconds(3))
    let (trees, dials) = (Self.sum(\.treesStarted, in: world), world.dialCount)
    for newcomer in 0..<12 { world.join("late-\(newcomer)", through: ["node-0"]) }
    #expect(world.run(until: { $0.isOneView && $0.admittedCount == 72 }, limit: .milliseconds(200)) != nil)
    #expect(Self.sum(\.treesStarted, in: world) == trees + 1)
    #expect(world.dialCount == dials + 12)
  }

  @Test("a lone joiner needs one connection, and has the list within 40 ms")
  func lone() {
    let world = World(seed: 7, checks: .off)
    world.startFormed(20)
    world.join("late", through: ["node-0"])
    #expect(world.run(until: { $0.isOneView && $0.admittedCount == 21 }, limit: .milliseconds(40)) != nil)
    #expect(world.dialCount == 1)
  }

  @Test(
    "each member receives each record about once, by two connections and a few datagrams for each joiner",
    .enabled(if: isOptimised), arguments: [(members: 1, seeds: 1), (200, 1), (3, 3)])
  func once(members: Int, seeds: Int) {
    let world = World(seed: 2, checks: .off)
    world.startFormed(members)
    for number in 0..<300 { world.join("late-\(number)", through: ["node-\(number % seeds)"]) }
    #expect(world.run(until: { $0.isOneView && $0.admittedCount == members + 300 }, limit: .milliseconds(500)) != nil)
    let needed = UInt64(300 * (members + 299) + members * 300)
    #expect(Self.sum(\.updatesApplied, in: world) + Self.sum(\.updatesStale, in: world) < needed * 11 / 10)
    #expect(world.dialCount <= 2 * 300 + members * seeds)
    #expect(world.traffic.packets < UInt64(5 * (300 + members)))
    #expect(Self.sum(\.repairsStarted, in: world) == 0)
  }

  @Test("joiners that keep arriving use the links of the first ones, and all links close afterwards")
  func waves() {
    let world = World(seed: 8)
    world.start(30)
    for wave in 0..<5 {
      world.run(for: .milliseconds(400))
      for number in 0..<6 { world.join("late-\(wave)-\(number)", through: ["node-0"]) }
    }
    #expect(world.run(until: { $0.isOneView && $0.admittedCount == 60 }, limit: .milliseconds(100)) != nil)
    #expect(world.dialCount <= 2 * 59)
    #expect(Self.sum(\.repairsStarted, in: world) == 0)
    world.run(for: .seconds(6))
    #expect(world.nodes.allSatisfy { $0.engine.footprint.streams == 0 })
    #expect(Self.sum(\.streamsFailed, in: world) == 0)
  }

  @Test("a lost packet does not cost a joiner the kernel's second", .enabled(if: isOptimised))
  func lostPackets() {
    let times = (1...9).compactMap { (seed: UInt64) -> Duration? in
      let world = World(seed: seed, network: .lossy(percent: 1), checks: .off)
      world.start(100)
      return world.run(until: { $0.isOneView && $0.admittedCount == 100 }, limit: .seconds(5))
    }
    #expect(times.count == 9 && times.sorted()[4] < .milliseconds(800), "\(times)")
  }

  @Test("without redirects and batches the seed admits everybody by itself")
  func switchedOff() {
    var configuration = CoreConfiguration.lan
    configuration.features.subtract([.joinRedirect, .batchedAnnouncements])
    let world = World(seed: 4, configuration: configuration, checks: .off)
    world.start(30)
    #expect(world.run(until: { $0.isOneView && $0.admittedCount == 30 }, limit: .seconds(30)) != nil)
    #expect(Self.redirects(world) == 0)
    #expect(world.node(named: "node-0")?.engine.counters.joinsAdmitted == 29)
  }

  @Test("plain SWIM admits all joiners at once, so that comparisons do not make it look slower than it is")
  func classicAtOnce() {
    let world = World(seed: 5, configuration: .classic, checks: .off)
    world.start(150)
    #expect(world.run(until: { $0.isOneView && $0.admittedCount == 150 }, limit: .milliseconds(20)) != nil)
  }

  @Test("plain SWIM sends no trees, no digests and nobody on")
  func classic() {
    let world = World(seed: 5, configuration: .classic, checks: .off)
    world.start(30)
    #expect(world.run(until: { $0.isOneView && $0.admittedCount == 30 }, limit: .seconds(60)) != nil)
    world.setTags(["news": "1"], of: "node-7")
    #expect(world.run(until: \.isOneView, limit: .seconds(30)) != nil)
    for node in world.nodes {
      let counters = node.engine.counters
      #expect(counters.treesStarted + counters.treeForwardsSent + counters.joinsRedirected == 0)
    }
  }
}
