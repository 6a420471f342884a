import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// One cluster in the regions eu, us and ap, with round trips of 80, 150 and 220 ms.
@Suite struct RegionTests {
  private static func formed(_ sizes: [Int], zones: Int = 1, loss: Int = 10_000, seed: UInt64 = 1) -> World {
    let regions = zip(["eu", "us", "ap"], sizes).map { Topology.Region($0, members: $1, zones: zones) }
    var topology = Topology(regions, latency: .milliseconds(40))
    if sizes.count == 3 {
      topology.setLatency(.milliseconds(75), between: "eu", and: "ap")
      topology.setLatency(.milliseconds(110), between: "us", and: "ap")
    }
    topology.lossPerMillion = loss
    var conditions = NetworkConditions.lan
    conditions.topology = topology
    let world = World(seed: seed, network: conditions)
    world.start(sizes.reduce(0, +))
    #expect(world.run(until: \.isOneView, limit: .seconds(60)) != nil)
    world.run(for: .seconds(20))
    return world
  }

  private static func cuts(at name: String, in world: World) -> [String] {
    world.node(named: name)?.engine.regionCuts.map { "\($0)\($0.isBypassed ? ", bypassed" : "")" }.sorted() ?? []
  }

  private static func silentCount(at name: String, in world: World) -> Int {
    world.node(named: name)?.engine.suspects.count ?? -1
  }

  // MARK: The simulated network

  @Test("members go to the regions in turn until these are full, and to their zones in turn")
  func places() {
    let world = Self.formed([4, 2, 1], zones: 2)
    #expect(world.nodes(in: "eu") == ["node-0", "node-3", "node-5", "node-6"] && world.nodes(in: "ap") == ["node-2"])
    let zones = world.members(at: "node-2").filter { $0.region == "eu" }.sorted { $0.name < $1.name }.map(\.zone)
    #expect(zones == ["zone-0", "zone-1", "zone-0", "zone-1"])
    world.restart("node-1", .elsewhere)
    #expect(world.nodes(in: "us").sorted() == ["node-1", "node-4"])
  }

  @Test("latencies between regions, and spikes, delay streams too")
  func streams() throws {
    let world = Self.formed([2, 1], loss: 0)
    world.onMessage = { _, message in message.payload }
    func roundTrip(to name: String) -> Duration {
      var took = Duration.zero
      // The first request opens the connection.
      for _ in 0..<2 {
        let begun = world.now
        world.request([7], from: "node-0", to: name) { world, _ in took = world.now - begun }
        world.run(for: .seconds(5))
      }
      return took
    }
    #expect((Duration.milliseconds(80)...Duration.milliseconds(85)).contains(roundTrip(to: "node-1")))
    #expect(roundTrip(to: "node-2") < .milliseconds(5))
    world.begin(.spikes(.between("node-0", and: "node-2"), percent: 100, by: .milliseconds(150)))
    #expect(roundTrip(to: "node-2") >= .milliseconds(300))
  }

  // MARK: Failures of members

  @Test("an idle cluster keeps nine tenths of its traffic within the regions", .enabled(if: isOptimised))
  func idle() {
    let world = Self.formed([30, 30, 30])
    let before = world.traffic
    world.run(for: .seconds(30))
    let sent = world.traffic.since(before)
    #expect(sent.bytes / 90 / 30 <= 200 && sent.crossRegionBytes > 0 && sent.crossRegionBytes * 10 < sent.bytes)
  }

  @Test(
    "a silent crash is known everywhere within the time of one data centre, and a little later in a region of two",
    .enabled(if: isOptimised),
    arguments: [([10, 10, 10], 3.4), ([4, 3, 3], 3.4), ([5, 2, 1], 6.0)], 1...3)
  func crash(sample: (sizes: [Int], seconds: Double), seed: UInt64) {
    let world = Self.formed(sample.sizes, seed: seed)
    world.crash("node-1", .power)
    #expect(world.run(until: { $0.everyone(holds: "node-1", as: .dead) }, limit: .seconds(sample.seconds)) != nil)
    world.run(for: .seconds(20))
    #expect(world.members(at: "node-0").count(where: \.status.isLiving) == sample.sizes.reduce(0, +) - 1)
    #expect(world.verify().isEmpty, "\(world.violations)")
  }

  @Test("the only member of a region is missed: at once if its process is killed, otherwise after the timeout")
  func onlyMember() throws {
    for (kind, times) in [(World.CrashKind.process, 0.0...4.0), (.power, 10.0...13.5)] {
      let world = Self.formed([6, 3, 1])
      world.crash("node-2", kind)
      let took = try #require(world.run(until: { $0.everyone(holds: "node-2", as: .dead) }, limit: .seconds(30)))
      #expect(times.contains(took / .seconds(1)), "\(kind): \(took)")
    }
  }

  @Test("among twenty regions of one member each, a crash is found as soon as among three")
  func manyRegions() throws {
    for (kind, limit) in [(World.CrashKind.process, 4), (.power, 16)] {
      var conditions = NetworkConditions.lan
      conditions.topology = Topology(regions: 20, latency: .milliseconds(40))
      let world = World(seed: 2, network: conditions)
      world.start(20)
      world.run(for: .seconds(60))
      world.crash("node-7", kind)
      #expect(world.run(until: { $0.everyone(holds: "node-7", as: .dead) }, limit: .seconds(limit)) != nil, "\(kind)")
    }
  }

  @Test("the few survivors of a region are not given up with it", .enabled(if: isOptimised), arguments: 1...3)
  func survivors(seed: UInt64) {
    let world = Self.formed([10, 50], seed: seed)
    let far = world.nodes(in: "us")
    var died: Set<String> = []
    world.onEvent = { _, _, event in if case .died(let member) = event { died.insert(member.name) } }
    for name in far.dropFirst(3) { world.crash(name, .power) }
    world.run(for: .seconds(90))
    #expect(died == Set(far.dropFirst(3)))
  }

  @Test("the only member of a region waits for a long timeout too, although it hears no other member")
  func longTimeout() {
    var (configuration, conditions) = (CoreConfiguration.lan, NetworkConditions.lan)
    configuration.detection.crossRegionTimeout = .seconds(60)
    conditions.topology = Topology(regions: 3, latency: .milliseconds(40))
    let world = World(seed: 1, configuration: configuration, network: conditions)
    world.start(3)
    world.run(for: .seconds(20))
    world.split(["node-2"])
    world.run(for: .seconds(59))
    world.heal()
    world.run(for: .seconds(20))
    #expect(world.faults.deaths == 0 && world.isOneView)
  }

  @Test("a member that only other regions reach stays alive")
  func cutFromNeighbours() {
    let world = Self.formed([5, 5, 5])
    world.begin(.cut(.between("node-3", and: .named(world.nodes(in: "eu").filter { $0 != "node-3" }))))
    world.run(for: .seconds(60))
    #expect(world.faults.deaths == 0)
  }

  @Test("a zone that loses its power is no cut between regions", .enabled(if: isOptimised), arguments: 1...3)
  func lostZone(seed: UInt64) {
    let world = Self.formed([12, 12, 12], zones: 3, seed: seed)
    let lost = world.members(at: "node-0").filter { $0.region == "us" && $0.zone == "zone-1" }.map(\.name)
    for name in lost { world.crash(name, .power) }
    #expect(
      world.run(until: { world in lost.allSatisfy { world.everyone(holds: $0, as: .dead) } }, limit: .seconds(9)) != nil
    )
    #expect(world.nodes.allSatisfy { $0.engine.counters.regionCuts == 0 })
  }

  // MARK: Cuts between regions

  @Test(
    "while an uplink is down for less than the timeout, its members are unavailable, and none is suspected or dies",
    .enabled(if: isOptimised),
    arguments: [[10, 10, 10], [12, 3, 1], [2, 2]], 1...3)
  func shortCut(sizes: [Int], seed: UInt64) {
    let world = Self.formed(sizes, seed: seed)
    var troubles = 0
    world.onEvent = { _, _, event in
      switch event {
      case .suspected, .died: troubles += 1
      default: break
      }
    }
    world.split(world.nodes(in: "us"))
    world.run(for: .seconds(6))
    for name in world.nodes(in: "eu") {
      #expect(Self.cuts(at: name, in: world) == ["eu cannot reach us"])
      #expect(Self.silentCount(at: name, in: world) == sizes[1])
    }
    world.run(for: .milliseconds(3_500))
    world.heal()
    world.run(for: .seconds(3))
    #expect(world.admitted.allSatisfy { Self.silentCount(at: $0, in: world) == 0 })
    world.run(for: .seconds(30))
    #expect(troubles == 0 && world.isOneView && world.verify().isEmpty, "\(world.violations)")
  }

  @Test(
    "a region that stays silent is declared dead after the timeout, and is back soon after the cut",
    .enabled(if: isOptimised), arguments: 1...3)
  func longCut(seed: UInt64) throws {
    let world = Self.formed([8, 8, 8], seed: seed)
    let lost = world.nodes(in: "us")
    world.split(lost)
    world.run(for: .seconds(10))
    #expect(world.faults.deaths == 0)
    world.run(for: .seconds(4))
    for name in world.admitted {
      #expect(world.members(at: name).count(where: \.status.isLiving) == (lost.contains(name) ? 8 : 16))
    }
    let id = try #require(world.node(named: lost[0])?.id)
    #expect(world.node(named: "node-0")?.engine.explanation(id)?.evidence?.paths == .regionLost)
    world.heal()
    #expect(world.run(until: \.isOneView, limit: .seconds(20)) != nil)
    #expect(world.verify().isEmpty, "\(world.violations)")
  }

  @Test("a crash during a cut is found by the member's own region as fast as ever")
  func crashDuringCut() {
    let world = Self.formed([6, 6, 6])
    world.split(world.nodes(in: "us"))
    world.crash("node-4", .power)
    world.run(for: .seconds(4))
    #expect(world.status(of: "node-4", at: "node-1") == .dead)
    world.heal()
    #expect(world.run(until: { $0.everyone(holds: "node-4", as: .dead) }, limit: .seconds(10)) != nil)
  }

  @Test(
    "two regions that reach each other only through a third stay one cluster, and say so", .enabled(if: isOptimised),
    arguments: 1...3)
  func bypassed(seed: UInt64) {
    let world = Self.formed([6, 6, 6], seed: seed)
    world.begin(.cut(.between(.named(world.nodes(in: "eu")), and: .named(world.nodes(in: "us")))))
    world.run(for: .seconds(60))
    #expect(
      Self.cuts(at: "node-0", in: world) == ["eu cannot reach us, bypassed"] && Self.cuts(at: "node-2", in: world) == []
    )
    world.setTags(["news": "1"], of: "node-0")
    #expect(world.run(until: \.isOneView, limit: .seconds(20)) != nil)
    #expect(world.faults.deaths == 0)
    world.heal()
    world.run(for: .seconds(10))
    #expect(world.admitted.allSatisfy { Self.cuts(at: $0, in: world).isEmpty })
  }

  @Test("a way between regions that has become much slower is measured anew, and no member dies")
  func slowerWay() {
    let world = Self.formed([5, 5])
    var conditions = world.conditions
    conditions.topology?.setLatency(.milliseconds(600), between: "eu", and: "us")
    world.change(to: conditions)
    world.run(for: .seconds(60))
    #expect(world.faults.deaths == 0 && world.admitted.allSatisfy { Self.silentCount(at: $0, in: world) == 0 })
  }

  // MARK: Updates

  @Test(
    "an update enters each other region once, and reaches each member once", .enabled(if: isOptimised),
    arguments: [1, 3, 12])
  func update(zones: Int) {
    let world = Self.formed([24, 24, 24], zones: zones, loss: 0)
    func forwards() -> UInt64 { world.nodes.reduce(0) { $0 + $1.engine.counters.treeForwardsSent } }
    let (before, sent) = (world.traffic, forwards())
    // A large update outweighs the few probes between regions.
    world.setTags(["news": String(repeating: "x", count: 450)], of: "node-7")
    #expect(world.run(until: \.isOneView, limit: .milliseconds(120)) != nil)
    #expect(forwards() - sent == 71)
    #expect((900..<2_400).contains(world.traffic.since(before).crossRegionBytes))
  }

  @Test("an update reaches a region although most members there have just crashed", arguments: 1...5)
  func failedRelay(seed: UInt64) {
    let world = Self.formed([6, 6, 6], zones: 2, seed: seed)
    let far = world.nodes(in: "us")
    for name in far.prefix(3) { world.crash(name, .power) }
    world.setTags(["news": "1"], of: "node-0")
    let isKnown = { (world: World) in
      far.suffix(3).allSatisfy { world.members(at: $0).contains { $0.tags["news"] == "1" } }
    }
    #expect(world.run(until: isKnown, limit: .seconds(5)) != nil)
  }

  @Test("members that get their tags later, or change them, are probed by their new neighbours")
  func lateTags() {
    let world = World(seed: 3)
    let names = world.start(12)
    world.run(until: \.isOneView, limit: .seconds(60))
    for round in 0..<3 {
      for (number, name) in names.enumerated() {
        world.setTags(["region": "r\((number + round * number / 4) % 3)", "zone": "z\(number % 2)"], of: name)
      }
      #expect(world.run(until: \.isOneView, limit: .seconds(10)) != nil)
      world.run(for: .seconds(5))
    }
    world.crash("node-5", .power)
    #expect(world.run(until: { $0.everyone(holds: "node-5", as: .dead) }, limit: .milliseconds(3_400)) != nil)
    #expect(world.verify().isEmpty, "\(world.violations)")
  }

  @Test("a newcomer of a large cluster fetches the member list from its own region")
  func joinsNearby() {
    var conditions = NetworkConditions.lan
    conditions.topology = Topology(regions: 3, latency: .milliseconds(40))
    let world = World(seed: 1, network: conditions, checks: .off)
    world.startFormed(300)
    world.run(for: .seconds(5))
    let before = world.traffic.crossRegionBytes
    world.join("node-300", through: ["node-1"])
    #expect(world.run(until: \.isOneView, limit: .seconds(10)) != nil)
    // The list has about 25 kB.
    let sources = world.nodes.filter { $0.traffic.streamBytes > 15_000 }.map(\.name)
    #expect(sources.count == 1 && world.nodes(in: "region-0").contains(sources.first ?? ""))
    #expect(world.traffic.crossRegionBytes - before < 15_000)
  }
}
