import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// Updates in a cluster that has many of them, on a network without loss.
@Suite(.enabled(if: isOptimised)) struct BusyClusterTests {
  private static func formed(_ count: Int, seed: UInt64, network: NetworkConditions = .lan) -> World {
    let world = World(seed: seed, network: network, sealing: .counted)
    world.start(count)
    world.run(until: \.isOneView, limit: .seconds(60))
    world.run(for: .seconds(10))
    return world
  }

  /// Changes a tag of a member. Returns the time until all running members have it.
  private static func timeToSpread(from name: String, in world: World) throws -> Duration {
    world.setTags(["news": "\(world.now)"], of: name)
    let myself = try #require(world.node(named: name)).engine.myself
    let time = world.run(
      until: {
        $0.nodes.allSatisfy { !$0.isAdmitted || $0.engine.member(myself.id)?.incarnation ?? 0 >= myself.incarnation }
      },
      limit: .seconds(10))
    return time ?? .seconds(10)
  }

  @Test(
    "an update takes a few milliseconds at 10 a second, and under a tenth of a second at 100",
    arguments: [5, 10, 30, 100])
  func paced(rate: Int) throws {
    let world = Self.formed(40, seed: UInt64(rate))
    world.publishUpdates(perSecond: rate)
    for round in 1...20 {
      world.run(for: .milliseconds(437))
      #expect(try Self.timeToSpread(from: "node-\(round)", in: world) < .milliseconds(rate <= 10 ? 10 : 100))
    }
    #expect(world.violations == [])
  }

  @Test("a little above the budget, only the excess waits", arguments: [(21, 20), (25, 12)])
  func excess(rate: Int, immediate: Int) throws {
    let world = Self.formed(40, seed: 1)
    // The first updates use up the burst of the budget.
    world.publishUpdates(perSecond: rate, until: world.now + .seconds(15))
    world.run(for: .seconds(15))
    var (learners, counted) = ([String: Int](), 0)
    world.onEvent = { _, _, event in
      if case .updated(let member) = event, let value = member.tags["news"] { learners[value, default: 0] += 1 }
    }
    for number in 0..<25 {
      world.setTags(["news": "\(number)"], of: "node-\(number)")
      world.run(for: .milliseconds(5))
      if learners["\(number)"] == 40 { counted += 1 }
      world.run(for: .seconds(1) / rate - .milliseconds(5))
    }
    #expect(counted >= immediate)
  }

  @Test("the last changes of a flood reach all members with its last batches", arguments: 1...4)
  func flood(seed: UInt64) {
    let world = Self.formed(40, seed: seed)
    world.publishUpdates(perSecond: 1_000, until: world.now + .seconds(2))
    world.run(for: .seconds(2))
    #expect(world.run(until: \.isOneView, limit: .milliseconds(700)) != nil)
    world.run(for: .seconds(2))
    #expect(world.violations == [])
  }

  @Test("amid 100 updates a second, a refutation spreads within milliseconds", arguments: 1...3)
  func refutation(seed: UInt64) throws {
    let world = Self.formed(40, seed: seed)
    for number in 0..<2_000 {
      world.after(.milliseconds(10 * number)) { $0.setTags(["load": "\(number)"], of: "node-\(10 + number % 30)") }
    }
    world.run(for: .seconds(1))
    func suspecting(_ world: World) -> Int { world.admitted.count { world.status(of: "node-9", at: $0) == .suspect } }
    let accused = try #require(world.node(named: "node-9"))
    world.blockIO("node-9")
    try #require(world.run(until: { suspecting($0) == 39 }, limit: .seconds(15)) != nil)
    world.unblockIO("node-9")
    try #require(world.run(until: { _ in accused.engine.counters.refutationsSent > 0 }, limit: .seconds(1)) != nil)
    #expect(world.run(until: { suspecting($0) == 0 }, limit: .milliseconds(5)) != nil)
  }

  @Test("changes that overtake each other are all applied, in order", arguments: 1...3)
  func overtaking(seed: UInt64) {
    var network = NetworkConditions.lan
    network.jitter = .milliseconds(4)
    let world = Self.formed(100, seed: seed, network: network)
    var seen: [String: [String]] = [:]
    world.onEvent = { _, node, event in
      if case .updated(let member) = event, let value = member.tags["news"] { seen[node, default: []].append(value) }
    }
    for value in 1...5 {
      world.setTags(["news": "\(value)"], of: "node-3")
      world.run(for: .milliseconds(1))
    }
    world.run(for: .milliseconds(40))
    #expect(seen.count == 100 && seen.values.allSatisfy { $0.last == "5" && $0 == $0.sorted() }, "\(seen)")
    world.run(for: .seconds(2))
    #expect(world.violations == [])
  }

  @Test("a joiner gets the updates that are on their way while it downloads the member list", arguments: 1...14)
  func joining(seed: UInt64) {
    var network = NetworkConditions.lan
    (network.latency, network.jitter) = (.milliseconds(10), .milliseconds(30))
    let world = Self.formed(30, seed: seed, network: network)
    world.join("new", through: ["node-0"])
    world.run(until: { $0.status(of: "new", at: "node-0") == .alive }, limit: .seconds(3))
    world.run(for: .milliseconds(20))
    world.setTags(["news": "1"], of: "node-3")
    let time = world.run(until: { $0.members(at: "new").contains { $0.tags["news"] == "1" } }, limit: .seconds(5))
    #expect(time ?? .seconds(5) < .milliseconds(250))
    #expect(world.node(named: "new")?.engine.counters.updatesRepaired == 0)
  }

  @Test("members that join and leave amid 100 updates a second miss none, and none misses them", arguments: 1...3)
  func deploy(seed: UInt64) {
    var network = NetworkConditions.lan
    network.jitter = .milliseconds(2)
    let world = Self.formed(30, seed: seed, network: network)
    world.publishUpdates(perSecond: 100, until: world.now + .seconds(6))
    for number in 5..<25 {
      world.leave("node-\(number)")
      world.join("new-\(number)", through: ["node-\(number % 3)"])
      world.run(for: .milliseconds(300))
    }
    #expect(world.run(until: \.isOneView, limit: .milliseconds(300)) != nil)
    world.run(for: .seconds(2))
    #expect(world.violations == [])
  }

  @Test("a gathering member that crashes takes no update along", arguments: 1...3, [1, 200])
  func gathererCrashes(seed: UInt64, valueBytes: Int) throws {
    let world = Self.formed(30, seed: seed)
    // With long values, a batch fills several datagrams, and updates wait longer than their senders expect.
    for number in 0..<400 {
      let value = "\(number)" + String(repeating: "x", count: valueBytes)
      world.after(.milliseconds(5 * number)) { $0.setTags(["load": value], of: "node-\(number % 30)") }
    }
    world.run(for: .seconds(1))
    let before = world.nodes.map { $0.engine.counters.treesStarted }
    world.run(for: .seconds(1))
    let started = zip(world.nodes, before).map { (name: $0.name, trees: $0.engine.counters.treesStarted - $1) }
    let gatherer = try #require(started.max { $0.trees < $1.trees }).name
    let authors = world.admitted.filter { $0 != gatherer }.prefix(10)
    for name in authors {
      world.setTags(["last": "word"], of: name)
      world.run(for: .milliseconds(2))
    }
    world.run(for: .milliseconds(valueBytes / 2))
    world.crash(gatherer, .power)
    // The wait for the author's batch, two sends to the gathering member, and a tree that passes it by.
    world.run(for: .milliseconds(500))
    for name in world.admitted {
      #expect(world.members(at: name).count { $0.tags["last"] == "word" } == authors.count, "\(name)")
    }
  }

  @Test("amid 100 updates a second, a death and a goodbye spread within milliseconds", arguments: 1...3)
  func departures(seed: UInt64) {
    let world = Self.formed(40, seed: seed)
    world.publishUpdates(perSecond: 100)
    world.run(for: .seconds(2))
    world.leave("node-8")
    #expect(world.run(until: { $0.everyone(holds: "node-8", as: .left) }, limit: .milliseconds(10)) != nil)
    world.crash("node-9")
    world.run(
      until: { world in world.admitted.contains { world.status(of: "node-9", at: $0) == .dead } }, limit: .seconds(5))
    #expect(world.run(until: { $0.everyone(holds: "node-9", as: .dead) }, limit: .milliseconds(10)) != nil)
  }

  @Test("a death is broadcast although its accuser has left", arguments: 1...3)
  func accuserLeaves(seed: UInt64) throws {
    let world = Self.formed(40, seed: seed)
    var accuser: String?
    world.onEvent = { _, node, event in if case .suspected = event, accuser == nil { accuser = node } }
    world.crash("node-9", .power)
    world.run(until: { _ in accuser != nil }, limit: .seconds(5))
    world.run(for: .milliseconds(10))
    world.leave(try #require(accuser))
    world.run(
      until: { world in world.admitted.contains { world.status(of: "node-9", at: $0) == .dead } }, limit: .seconds(10))
    // Members ping the accused first, since its accuser is not alive.
    #expect(world.run(until: { $0.everyone(holds: "node-9", as: .dead) }, limit: .milliseconds(150)) != nil)
  }

  @Test("a coordinator's successor does not wait for the end of a deploy", arguments: [(1, 450), (5, 1_250)])
  func failover(factor: Int, milliseconds: Int) {
    var configuration = CoreConfiguration.lan
    configuration.coordination.settleLimitFactor = factor
    let world = World(seed: 1, configuration: configuration, sealing: .counted)
    world.start(12)
    world.run(for: .seconds(10))
    let former = world.coordinators
    for number in 0..<50 {
      world.after(.milliseconds(100 * number)) { $0.join("new-\(number)", through: $0.admitted.suffix(1)) }
    }
    for name in former { world.leave(name) }
    let time = world.run(until: { !$0.coordinators.isEmpty && $0.coordinators != former }, limit: .seconds(10))
    #expect(former.count == 1 && time.map { $0 < .milliseconds(milliseconds) } == true)
  }
}
