import Shoal
import ShoalTesting
import Synchronization
import TestSupport
import Testing

/// Operations that could make two clusters of one, or one of two, at random moments. All members have one key and one
/// cluster name, and `expectedSize(3)`.
@Suite struct ClusterCampaignTests {
  /// What a seed plays, by its remainder.
  enum Kind: CaseIterable {
    /// Members start from one seed node while the network is partitioned.
    case earlyJoiners
    /// The seed nodes return with empty disks.
    case wipedSeeds
    /// The seed nodes crash, and are back with empty disks before their deaths are noticed.
    case crashedSeeds
    /// A seed address of one cluster goes to a member of another.
    case reusedAddress
    /// A member of one cluster restarts with a seed node of another.
    case wrongSeed
    /// One member loses only TCP, or only UDP.
    case halfNetwork
  }

  private final class Play: Sendable {
    let cluster: TestCluster
    private let draws: Mutex<UInt64>

    init(_ cluster: TestCluster) {
      self.cluster = cluster
      draws = Mutex(cluster.seed)
    }

    func draw(_ range: ClosedRange<Int>) -> Int {
      draws.withLock { state in
        state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        return range.lowerBound + Int(state >> 33) % range.count
      }
    }

    func pause(upTo milliseconds: Int) async throws {
      try await cluster.run(for: .milliseconds(draw(0...milliseconds)))
    }

    static func seeded(_ numbers: some Sequence<Int>) -> @Sendable (inout MeshConfiguration) -> Void {
      let seeds = numbers.map { "10.0.0.\($0 + 1):7946" }
      return { $0.seeds = seeds }
    }

    func add(_ count: Int, seeds: Range<Int>) async throws {
      for _ in 0..<count { try await cluster.addMember(configure: Self.seeded(seeds)) }
    }

    /// Waits until the members see exactly each other, follow one coordinator and have all replicas.
    func form(_ numbers: some Collection<Int>) async throws {
      try await cluster.wait(within: .seconds(90)) {
        numbers.allSatisfy { number in
          let mesh = cluster[number]
          return Set(mesh.members.map(\.id)) == Set(numbers.map { cluster[$0].id }) && mesh.coordinator != nil
            && mesh.placement.isComplete
        }
      }
    }

    func fill(_ store: String, at number: Int) async throws {
      for key in 0..<20 { try await cluster[number].store(store, of: Int.self).set("\(key)", key) }
    }

    func count(_ store: String, at number: Int) async throws -> Int {
      var count = 0
      for key in 0..<20 where try await cluster[number].store(store, of: Int.self).get("\(key)")?.value == key {
        count += 1
      }
      return count
    }

    /// Lets time pass, and fails if two members ever coordinate at once.
    func expectOneCoordinator(for seconds: Int) async throws {
      for _ in 0..<seconds * 10 {
        try await cluster.run(for: .milliseconds(100))
        let names = cluster.members.filter(\.isCoordinator).map(\.myself.name)
        try #require(names.count <= 1, "\(names) coordinate")
      }
    }

    func reportsOtherCluster(_ numbers: some Collection<Int>) -> Bool {
      numbers.contains { number in cluster[number].health.findings.contains { $0.cause.contains("cluster") } }
    }

    // MARK: Scenarios

    func earlyJoiners() async throws {
      let count = draw(6...9)
      try await add(count - 1, seeds: 0..<1)
      for number in 0..<count { await cluster.crash(number) }
      try await cluster.restart(0, keepingDisk: false, configure: Self.seeded([0]))
      var order = Array(0..<count)
      for place in order.indices { order.swapAt(place, draw(place...count - 1)) }
      let side = draw(3...count - 3)
      for number in 1..<count {
        let delay = draw(0...400)
        cluster.task { [cluster] in
          try await cluster.clock.sleep(for: .milliseconds(delay))
          try await cluster.restart(number, keepingDisk: false)
        }
      }
      try await pause(upTo: 3_000)
      cluster.partition(order[..<side], from: order[side...])
      try await expectOneCoordinator(for: draw(20...50))
      cluster.heal()
      try await expectOneCoordinator(for: 10)
      try await form(0..<count)
    }

    func wipedSeeds() async throws {
      try await add(5, seeds: 0..<3)
      try await form(0..<6)
      try await fill("old", at: 0)
      for number in 0..<3 {
        try await cluster[number].drain()
        try await cluster.run(for: .seconds(3))
      }
      for number in 0..<3 { await cluster.leave(number) }
      try await form(3..<6)
      try await pause(upTo: 200_000)
      let isCut = draw(0...2) == 0
      if isCut { cluster.partition(0..<3, from: 3..<6) }
      for number in 0..<3 {
        cluster.task { [cluster] in try await cluster.restart(number, keepingDisk: false, configure: Self.seeded(0..<3))
        }
      }
      guard isCut else {
        try await expectOneCoordinator(for: 15)
        try await form(0..<6)
        return try #require(try await count("old", at: 0) == 20)
      }
      // The clusters merge if the network heals before the first election, and stay apart otherwise.
      try await pause(upTo: draw(0...1) == 0 ? 4_000 : 20_000)
      cluster.heal()
      try await cluster.run(for: .seconds(40))
      try #require(try await count("old", at: 3) == 20)
      try #require(cluster[3].members.count == 6 || reportsOtherCluster(0..<3) && reportsOtherCluster(3..<6))
    }

    func crashedSeeds() async throws {
      let count = draw(4...9)
      try await add(count - 1, seeds: 0..<3)
      try await form(0..<count)
      try await pause(upTo: 20_000)
      for number in 0..<3 { await cluster.crash(number) }
      try await pause(upTo: draw(0...1) * 3_000)
      for number in 0..<3 {
        cluster.task { [cluster] in try await cluster.restart(number, keepingDisk: false, configure: Self.seeded(0..<3))
        }
      }
      try await expectOneCoordinator(for: 15)
      try await cluster.wait { cluster.members.allSatisfy { $0.members.count == count && $0.coordinator != nil } }
    }

    /// Two clusters, of the members 0 to 2 and 3 to 5, each with entries.
    private func twoClusters() async throws {
      try await add(2, seeds: 0..<3)
      try await cluster.restart(0, configure: Self.seeded(0..<3))
      try await form(0..<3)
      try await pause(upTo: 20_000)
      try await add(1, seeds: 3..<4)
      try await add(2, seeds: 3..<6)
      try await cluster.restart(3, configure: Self.seeded(3..<6))
      try await form(3..<6)
      try await fill("first", at: 0)
      try await fill("second", at: 3)
    }

    private func expectApart(_ first: [Int], _ second: [Int]) async throws {
      try await cluster.run(for: .seconds(45))
      try await form(first)
      try await form(second)
      try #require(try await [count("first", at: first[0]), count("second", at: first[0])] == [20, 0])
      try #require(try await [count("first", at: second[0]), count("second", at: second[0])] == [0, 20])
      try #require(reportsOtherCluster(first) && reportsOtherCluster(second))
    }

    func reusedAddress() async throws {
      try await twoClusters()
      var groups = [[0, 1, 2], [3, 4, 5]]
      let loser = draw(0...1)
      let moved = groups[loser].remove(at: draw(0...2))
      await cluster.powerOff(moved)
      try await pause(upTo: 150_000)
      try await cluster.restart(moved, keepingDisk: false, configure: Self.seeded(groups[1 - loser]))
      try await cluster.addMember(configure: Self.seeded(groups[loser]))
      groups[1 - loser].append(moved)
      groups[loser].append(6)
      try await expectApart(groups[0], groups[1])
    }

    func wrongSeed() async throws {
      try await twoClusters()
      let number = draw(0...5)
      if draw(0...1) == 0 { await cluster.leave(number) }
      try await cluster.restart(number, configure: Self.seeded(draw(0...1) == 0 ? Array(0..<6) : (0..<6).reversed()))
      try await expectApart([0, 1, 2], [3, 4, 5])
    }

    func halfNetwork() async throws {
      let count = draw(4...6)
      try await add(count - 1, seeds: 0..<3)
      try await form(0..<count)
      try await fill("old", at: 0)
      try await pause(upTo: 5_000)
      let victim = draw(0...1) == 0 ? 0 : draw(1...count - 1)
      let (other, isTCP) = ((victim + 1) % count, draw(0...2) > 0)
      if isTCP { cluster.blockTCP(of: victim) } else { cluster.blockUDP(of: victim) }
      try await expectOneCoordinator(for: 30)
      try #require(try await self.count("old", at: other) == 20)
      try await fill("new", at: other)
      if isTCP {
        try #require(!(0..<50).contains { _ in cluster[other].pick()?.id == cluster[victim].id })
        try #require(cluster[other].health.findings.contains { $0.cause.contains("TCP") })
      }
      cluster.heal()
      try await cluster.wait { cluster.isSettled && cluster.members.allSatisfy { $0.health.level == .well } }
      try #require(try await self.count("new", at: victim) == 20)
      try #require(cluster[victim].myself.isAvailable)
    }
  }

  @Test(
    "clusters stay whole and apart, with one coordinator each and all their entries",
    arguments: randomSeeds("SHOAL_CLUSTER_SEEDS", count: 6))
  func guarantees(seed: UInt64) async {
    let scenario = Kind.allCases[Int(seed % UInt64(Kind.allCases.count))]
    do {
      try await TestCluster.run(members: 1, seed: seed) { configuration in
        configuration.coordination.quorum = .expectedSize(3)
        configuration.placement?.copies = 3
      } test: { cluster in
        let play = Play(cluster)
        switch scenario {
        case .earlyJoiners: try await play.earlyJoiners()
        case .wipedSeeds: try await play.wipedSeeds()
        case .crashedSeeds: try await play.crashedSeeds()
        case .reusedAddress: try await play.reusedAddress()
        case .wrongSeed: try await play.wrongSeed()
        case .halfNetwork: try await play.halfNetwork()
        }
      }
    } catch {
      Issue.record(error, "\(scenario): SHOAL_CLUSTER_SEEDS=\(seed) make test ONLY=ClusterCampaignTests")
    }
  }
}
