import Shoal
import ShoalRecipes
import ShoalTesting
import TestSupport
import Testing

/// Calls, sessions, stores and voters in the regions eu, us and ap. Member 0 is in eu, 1 in us, 2 in ap, and so on.
@Suite(.timeLimit(.minutes(20))) struct RegionTests {
  private static var topology: Topology {
    var topology = Topology([.init("eu", zones: 2), .init("us"), .init("ap")], latency: .milliseconds(40))
    topology.setLatency(.milliseconds(75), between: "eu", and: "ap")
    topology.setLatency(.milliseconds(110), between: "us", and: "ap")
    return topology
  }

  private func run(
    _ count: Int = 9, configure: @escaping @Sendable (inout MeshConfiguration) -> Void = { _ in },
    test: @escaping @Sendable (TestCluster) async throws -> Void
  ) async throws {
    try await TestCluster.run(members: count, topology: Self.topology, configure: configure) { cluster in
      try await cluster.run(for: .seconds(10))
      try await cluster.settle()
      try await test(cluster)
    }
  }

  /// The regions of the holders of these partitions, the owner's first.
  private static func regions(of partitions: some Sequence<PlacementMap.Partition>, at mesh: Mesh) -> Set<[String]> {
    Set(partitions.map { $0.holders.map { mesh.member($0)?.region ?? "" } })
  }

  @Test(
    "the nearest member is one of the zone, then of the region, then of the nearest region that answers",
    .enabled(if: isOptimised))
  func pickNearest() async throws {
    try await run { cluster in
      func picks() -> Set<String> { Set((0..<40).compactMap { _ in cluster[0].pick(.nearest)?.name }) }
      #expect(picks() == ["node-6"])
      await cluster.leave(6)
      #expect(picks() == ["node-3"])
      await cluster.leave(3)
      #expect(picks() == ["node-1", "node-4", "node-7"])
      cluster.cutUplink(of: "us")
      try await cluster.run(for: .seconds(4))
      #expect(picks() == ["node-2", "node-5", "node-8"] && cluster[0].members.count == 7)
      cluster.heal()
      try await cluster.run(for: .seconds(4))
      #expect(picks() == ["node-1", "node-4", "node-7"])
    }
  }

  @Test("a client picks the region of the member that it is connected to")
  func clientPicksNearest() async throws {
    try await run { cluster in
      let client = try await cluster.connectClient(through: [1])
      try await cluster.wait { client.pick() != nil }
      #expect(client.pick(.nearest)?.region == client.home?.region && client.pick(.nearest) != nil)
    }
  }

  @Test("a session with the rule `nearest` begins in its caller's region, and stays there for other callers")
  func sessions() async throws {
    try await run { cluster in
      func sessions(at member: Int) -> StickySessions<Int> {
        StickySessions("chat", on: cluster[member], of: Int.self, life: .seconds(600), rule: .nearest)
      }
      for user in 0..<10 {
        let begun = try await sessions(at: 1).open("user:\(user)") { user }
        #expect(cluster[0].member(begun.member)?.region == "us")
        #expect(try await sessions(at: 2).open("user:\(user)") { -1 }.member == begun.member)
      }
    }
  }

  @Test("health, log and metrics tell of a cut once, not of each member, also after the region was declared dead")
  func cutIsOneEvent() async throws {
    try await run {
      ($0.placement, $0.stateFile) = (nil, nil)
    } test: { cluster in
      func metric(_ name: String, _ labels: [String: String] = [:]) -> Double? {
        cluster[0].metrics.first { $0.name == name && $0.labels == labels }?.value
      }
      for distance in ["same_zone", "same_region", "other_region"] {
        #expect(metric("shoal_member_bytes_written_total", ["distance": distance]) ?? 0 > 0, "\(distance)")
      }
      cluster.cutUplink(of: "us")
      try await cluster.run(for: .seconds(6))
      #expect(
        cluster[0].health.findings.map(\.cause) == ["eu cannot reach us."] && metric("shoal_regions_unreachable") == 1)
      #expect(cluster[1].health.findings.map(\.cause).sorted() == ["us cannot reach ap.", "us cannot reach eu."])
      try await cluster.run(for: .seconds(10))
      #expect(cluster[0].members.count == 6 && cluster[0].health.findings.map(\.cause) == ["eu cannot reach us."])
      #expect(cluster.timeline.count { $0.contains("node-0") && $0.contains("a region is unreachable") } == 1)
      cluster.heal()
      try await cluster.settle()
      try await cluster.wait { cluster[0].health.level == .well }
    }
  }

  @Test(
    "voters and replicas spread over the regions, so that the others go on without any one of them",
    .enabled(if: isOptimised))
  func spread() async throws {
    // The first members, which get the first votes and replicas, are all in one region.
    try await TestCluster.run(members: 9) { configuration in
      configuration.tags = ["region": ["eu", "us", "ap"][(Int(configuration.name.dropFirst(5)) ?? 0) / 3]]
      configuration.coordination.quorum = .expectedSize(3)
      configuration.placement?.copies = 3
    } test: { cluster in
      try await cluster.wait {
        Set(cluster[8].seats.compactMap { cluster[8].member(named: $0.name ?? "")?.region }).count == 3
      }
      try await cluster.settle()
      #expect(Self.regions(of: cluster[8].placement.map.partitions, at: cluster[8]).allSatisfy { Set($0).count == 3 })
      for key in 0..<32 { try await cluster[0].store("s", of: Int.self).set("\(key)", key) }
      for member in cluster.members(in: "eu") { await cluster.powerOff(member) }
      try await cluster.settle()
      for key in 0..<32 { #expect(try await cluster[8].store("s", of: Int.self).get("\(key)")?.value == key) }
    }
  }

  // MARK: Homes of stores

  private static func homes(_ configuration: inout MeshConfiguration) {
    configuration.placement?.storeHomes = ["eu.*": .bound(to: "eu"), "eu.carts": .preferred("us")]
  }

  @Test(
    "a bound store keeps its replicas in its region, through a crash, a leave and a restart of all members",
    .enabled(if: isOptimised))
  func boundStore() async throws {
    try await run(configure: Self.homes) { cluster in
      func check() async throws {
        try await cluster.settle()
        let map = cluster[1].placement.map
        let own = (0..<64).map { map.partitions[map.partition(of: "\($0)", inStore: "eu.orders")] }
        #expect(Self.regions(of: own, at: cluster[1]) == [["eu", "eu"]] && map.sharedCount == 16)
        #expect(Self.regions(of: map.partitions[..<16], at: cluster[1]).allSatisfy { $0[0] != $0[1] })
        let store = cluster[2].store("eu.orders", of: Int.self)
        for key in 0..<16 { #expect(try await store.get("\(key)")?.value == key) }
        #expect(try await store.bytes.keys().count == 16)
      }
      let store = cluster[0].store("eu.orders", of: Int.self)
      let begun = cluster.clock.now
      for key in 0..<16 { try await store.set("\(key)", key) }
      #expect(cluster.clock.now - begun < .milliseconds(16 * 10), "a write has waited for another region")
      try await check()
      await cluster.crash(3)
      try await check()
      try await cluster.restart(3, keepingDisk: false)
      try await cluster.settle()
      await cluster.leave(6)
      try await check()
      for member in cluster.members { await cluster.powerOff(member) }
      try await withThrowingTaskGroup { group in
        for member in 0..<9 { group.addTask { try await cluster.restart(member) } }
        try await group.waitForAll()
      }
      try await check()
    }
  }

  @Test(
    "a store that prefers a region has its owners there, survives the region's loss, and returns to it",
    .enabled(if: isOptimised))
  func preferredStore() async throws {
    try await run(configure: Self.homes) { cluster in
      func owners() -> Set<String?> {
        Set(
          (0..<64).map {
            cluster[0].placement.owner(of: "\($0)", inStore: "eu.carts").flatMap(cluster[0].member)?.region
          })
      }
      let store = cluster[0].store("eu.carts", of: Int.self)
      for key in 0..<16 { try await store.set("\(key)", key) }
      #expect(owners() == ["us"])
      for member in [1, 4, 7] { await cluster.powerOff(member) }
      try await cluster.settle()
      for key in 0..<16 { #expect(try await store.get("\(key)")?.value == key) }
      for member in [1, 4, 7] { try await cluster.restart(member) }
      try await cluster.wait(within: .seconds(60)) { owners() == ["us"] }
    }
  }

  @Test(
    "a bound store outlasts a long cut without a loss", .enabled(if: isOptimised),
    arguments: [Quorum.none, .expectedSize(3)])
  func boundStoreWaits(quorum: Quorum) async throws {
    try await run {
      ($0.coordination.quorum, $0.entryStorage) = (quorum, nil)
      $0.placement?.storeHomes = ["s": .bound(to: "us")]
    } test: { cluster in
      for key in 0..<16 { try await cluster[0].store("s", of: Int.self).set("\(key)", key) }
      cluster.cutUplink(of: "us")
      try await cluster.run(for: .seconds(120))
      cluster.heal()
      try await cluster.settle()
      for key in 0..<16 { #expect(try await cluster[0].store("s", of: Int.self).get("\(key)")?.value == key) }
      let map = cluster[0].placement.map
      #expect(!map.unacknowledgedLosses.contains(where: map.partitions(ofStore: "s").contains))
    }
  }

  @Test("health says when the coordinator does not follow this member's home, or a home has no member")
  func homesInHealth() async throws {
    try await run(3) {
      $0.placement?.home = .preferred("mars")
    } test: { cluster in
      #expect(cluster[2].health.summary.contains("region mars is the home region of some keys, but has only 0 members"))
    }
    try await run(6) {
      if $0.name == "node-1" { $0.placement?.home = .bound(to: "us") }
    } test: { cluster in
      #expect(cluster[1].health.summary.contains("node-1 pins keys to the region us, but"))
    }
  }

  @Test("a region that is away stops only the stores that are bound to it", .enabled(if: isOptimised))
  func otherRegionAway() async throws {
    try await run {
      $0.placement?.home = .bound(to: "eu")
      $0.placement?.storeHomes = ["us": .bound(to: "us"), "ap": .bound(to: "ap")]
    } test: { cluster in
      let store = cluster[1].store("us")
      for key in 0..<16 { try await store.set("\(key)", [1]) }
      for member in [0, 3, 2, 5, 8] { await cluster.powerOff(member) }
      try await cluster.run(for: .seconds(60))
      let map = cluster[1].placement.map
      #expect(Self.regions(of: map.partitions[map.partitions(ofStore: "us")], at: cluster[1]) == [["us", "us"]])
      #expect(try await store.keys().count == 16)
      var (paged, token) = (0, String?.none)
      repeat {
        let page = try await store.page(size: 5, token: token)
        (paged, token) = (paged + page.entries.count, page.nextPageToken)
      } while token != nil
      #expect(paged == 16)
      let causes = cluster[1].health.findings.map(\.cause)
      #expect(
        causes.contains("The region eu is the home region of some keys, but has only 1 member for them."), "\(causes)")
    }
  }

  @Test("after a merge with a cluster that has no homes, bound entries are set aside, and do not leave their region")
  func mergesWithoutHomes() async throws {
    try await TestCluster.run(members: 1, topology: Self.topology) { configuration in
      configuration.membership.foundsAloneAfter = .seconds(2)
      if configuration.name == "node-0" { Self.homes(&configuration) }
    } test: { cluster in
      for name in ["eu.orders", "shared"] { try await cluster[0].store(name).set("a", [1]) }
      cluster.pause(0)
      try await cluster.addMember()
      try await cluster.wait { cluster[1].placement.map.version.epoch > 0 }
      cluster.resume(0)
      try await cluster.wait(within: .seconds(120)) { cluster.isSettled }
      try await cluster.run(for: .seconds(30))
      let (shared, bound) = (
        try await cluster[1].store("shared").get("a"), try await cluster[1].store("eu.orders").get("a")
      )
      // The later cluster has the higher epoch, so its map applies.
      #expect(cluster[0].placement.map.partitions.count == 16 && shared?.value == [1] && bound == nil)
      #expect(cluster[0].placement.setAsideFiles.count == 1)
    }
  }

  @Test("a member that binds a store which its cluster does not refuses calls to it, instead of storing elsewhere")
  func otherHomes() async throws {
    try await run(3) {
      if $0.name == "node-2" { Self.homes(&$0) }
    } test: { cluster in
      let error = await #expect(throws: StoreError.self) { try await cluster[2].store("eu.orders").set("a", [1]) }
      #expect(
        error?.code == .invalidInput && error?.message.contains("pins the store eu.orders to the region eu") == true)
      let stored = try await cluster[0].store("eu.orders").get("a")
      #expect(stored == nil && cluster[2].health.summary.contains("node-2 has different store homes"))
      #expect(cluster.timeline.contains { $0.contains("ignoring this node's store homes") })
    }
  }

  @Test(
    "the shared partitions follow their home", .enabled(if: isOptimised),
    arguments: [StoreHome.bound(to: "ap"), .preferred("ap")])
  func sharedHome(home: StoreHome) async throws {
    try await run {
      $0.placement?.home = home
    } test: { cluster in
      let regions = Self.regions(of: cluster[0].placement.map.partitions, at: cluster[0])
      #expect(regions == (home == .bound(to: "ap") ? [["ap", "ap"]] : [["ap", "eu"], ["ap", "us"]]))
    }
  }

  // MARK: Reads from the nearest replica

  @Test(
    "a read from the nearest replica stays in the region, goes on during a cut, and may then be stale",
    .enabled(if: isOptimised))
  func nearestReads() async throws {
    try await run {
      $0.placement?.copies = 3
    } test: { cluster in
      let (near, far) = (cluster[1].store("s", of: Int.self), cluster[0].store("s", of: Int.self))
      for key in 0..<16 { try await far.set("\(key)", key) }
      for round in 0..<2 {
        let begun = cluster.clock.now
        for key in 0..<16 { #expect(try await near.get("\(key)", from: .nearest)?.value == key) }
        #expect(try await near.get("none", from: .nearest) == nil)
        #expect(cluster.clock.now - begun < .milliseconds(40), "round \(round) has left the region")
        cluster.cutUplink(of: "us")
      }
      try await cluster.run(for: .seconds(5))
      let key = try #require(
        (0..<16).first { cluster[1].placement.owner(of: "\($0)").flatMap(cluster[1].member)?.region == "eu" })
      var patient = far
      patient.bytes.timeout = .seconds(30)
      try await patient.set("\(key)", -1)
      #expect(try await near.get("\(key)", from: .nearest)?.value == key)
      cluster.heal()
      try await cluster.settle()
      try await cluster.run(for: .seconds(5))
      #expect(try await near.get("\(key)", from: .nearest)?.value == -1)
    }
  }

  @Test("the owner answers a read whose nearest replica hangs")
  func nearestHangs() async throws {
    try await run {
      $0.placement?.copies = 3
    } test: { cluster in
      let key = try #require(
        (0..<200).map { "\($0)" }.first { cluster[1].placement.holders(of: $0).dropFirst().contains(cluster[4].id) })
      try await cluster[1].store("s").set(key, [7])
      let client = try await cluster.connectClient(through: [1])
      #expect(try await client.store("s").get(key, from: .nearest)?.value == [7])
      cluster.pause(4)
      #expect(try await cluster[1].store("s").get(key, from: .nearest)?.value == [7])
    }
  }

  @Test(
    "a wrong home is refused",
    arguments: [["*": .bound(to: "eu")], ["a/b": .bound(to: "eu")], ["a": .preferred("")]] as [[String: StoreHome]])
  func wrongHomes(homes: [String: StoreHome]) async throws {
    let error = await #expect(throws: MeshError.self) {
      try await run(1) {
        $0.placement?.storeHomes = homes
      } test: { _ in
      }
    }
    #expect(error?.code == .invalidConfiguration)
  }
}
