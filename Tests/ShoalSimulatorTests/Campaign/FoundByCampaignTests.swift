import ShoalCore
import ShoalSimulator
import TestSupport
import ShoalStore
import Testing

/// What campaigns have found, each kept as the shortest scenario that shows it.
@Suite struct FoundByCampaignTests {
  @Test("a seed that moved to another address is none of those of which one stays")
  func movedSeed() {
    let scenario = Scenario(
      seed: 1, nodes: 6, seeds: 2,
      faults: [
        .at(.seconds(10), .restart("node-1", .elsewhere)), .at(.seconds(20), .leave("node-0")),
        .at(.seconds(30), .restart("node-3", .stale)),
      ])
    let outcome = scenario.run()
    #expect(outcome.violations.isEmpty)
    #expect(outcome.faults.moves == 1 && outcome.faults.leaves == 0)
  }

  @Test(
    "a joiner whose first seed granted it a record, and was cut off before it could say so, is granted another version by the next"
  )
  func secondGrant() {
    var conditions = NetworkConditions.lan
    conditions.latency = .milliseconds(20)
    conditions.jitter = .zero
    let world = World(seed: 1, network: conditions, sealing: .real)
    world.start(3)
    world.run(until: \.isOneView, limit: .seconds(30))
    world.run(for: .seconds(5))
    // Both are granted a seniority by node-1 after 100 ms. The second one asks node-2 next, which knows of neither.
    world.join("first", through: ["node-1"])
    world.join("second", through: ["node-1", "node-2"])
    world.schedule([
      .from(world.now + .milliseconds(105), for: .seconds(5), .resetStreams(.between("second", and: "node-1")))
    ])
    world.run(for: .seconds(20))
    #expect(world.isOneView && world.admittedCount == 5)
    #expect(world.faults.streamsReset > 0)
    #expect(world.verify().isEmpty, "\(world.violations)")
  }

  @Test("a member that was cut off again and again comes back before the members that hold it dead forget it")
  func proofWithinTombstones() {
    var configuration = CoreConfiguration.lan
    configuration.membership.tombstoneLifetime = .seconds(31)
    let cuts = [20, 100, 180, 260].map {
      ScheduledFault.from(.seconds($0), for: .seconds(13), .split([["node-3"]]))
    }
    let scenario = Scenario(
      seed: 1, nodes: 6, seeds: 2, configuration: configuration, length: .seconds(280), faults: cuts)
    let outcome = scenario.run()
    #expect(outcome.violations.isEmpty, "\(outcome.violations)")
    #expect(outcome.faults.deaths > 0)
    #expect(outcome.faults.reaps == 0)
  }

  @Test("a replayed datagram is not taken from a member that was forgotten and is known anew")
  func replayAcrossReaping() {
    var configuration = CoreConfiguration.lan
    configuration.membership.tombstoneLifetime = .seconds(20)
    let scenario = Scenario(
      seed: 1, nodes: 6, seeds: 2, configuration: configuration, length: .seconds(120),
      faults: [
        .from(.seconds(5), for: .seconds(110), .replay(.all, percent: 80, within: .seconds(60), elsewhere: false)),
        // Long enough for node-3 to be forgotten on the other side of the split, while node-4 still hears it.
        .from(.seconds(20), for: .seconds(40), .split([["node-3", "node-4"]])),
        .from(.seconds(70), for: .seconds(30), .pause("node-5")),
      ])
    let outcome = scenario.run()
    #expect(outcome.violations.isEmpty, "\(outcome.violations)")
    #expect(outcome.faults.reaps > 0 && outcome.faults.packetsReplayed > 0)
  }

  @Test("without the rules for one that is cut off, the last of three still finds the other two dead")
  func lastOfThree() {
    var configuration = CoreConfiguration.lan
    configuration.features.remove(.isolation)
    let scenario = Scenario(
      seed: 1, nodes: 3, seeds: 1, configuration: configuration, length: .seconds(20),
      faults: ["node-1", "node-2"].map { .at(.seconds(10), .cutPower($0)) })
    let outcome = scenario.run()
    #expect(outcome.violations.isEmpty, "\(outcome.violations)")
    #expect(outcome.faults.powerCuts == 2)
  }

  /// Seeds in which campaigns found violations. 800533, 800625, 801092, 811006 and 851042 were wrong findings. The others were errors:
  ///
  /// - 801840: a map took effect before the coordinator's hanging disk had it.
  /// - 802259: a member that had missed its own admission was never admitted again.
  /// - 810679: two updates that cancelled each other out were carried out again.
  /// - 820817: a member that had returned did not vote.
  /// - 830043: a copy was missing for a minute.
  /// - 840440 and 841219: an owner took over an empty list.
  /// - 5600407: a copy that was only half renewed set the owner's own entries aside.
  /// - 5600698: a partition's first owner set a write aside that was only under way.
  /// - 6100173: the checker overlooked that a proposed map had taken a replica out of sync.
  /// - 6101517: the scenario started joiners before all first members knew the voters, which `expectedSize` forbids.
  /// - 6102649: an owner with an older disk did not wait for a running replica on a slow connection.
  @Test(
    "long scenarios with stores on disk", .enabled(if: LongSearch.isOn, "needs SHOAL_LONG_SEARCH"),
    arguments: [
      800_533, 800_625, 801_092, 801_840, 802_259, 810_679, 811_006, 820_817, 830_043, 840_440, 841_219, 851_042,
      5_600_407, 5_600_698, 6_100_173, 6_101_517, 6_102_649,
    ])
  func longScenarios(seed: UInt64) {
    let outcome = Scenario(seed: seed, ticks: 1_500, storesOnDisk: true, regions: false).run()
    #expect(outcome.violations.isEmpty, "\(outcome.violations)")
    #expect(outcome.eventsHandled > 10_000)
  }

  /// - 9600197: a vote moved back and forth while a better voter was not stable yet.
  /// - 9600232: the scenario did not correct the wrong clock of a machine whose process had ended.
  /// - 2701090195: the only voter left and lost its disk, after which all partitions are rightly reported as restarted.
  @Test(
    "long scenarios with zones", .enabled(if: LongSearch.isOn, "needs SHOAL_LONG_SEARCH"),
    arguments: [9_600_197, 9_600_232, 2_701_090_195])
  func longScenariosWithZones(seed: UInt64) {
    let outcome = Scenario(seed: seed, ticks: 1_500, storesOnDisk: true).run()
    #expect(outcome.violations.isEmpty, "\(outcome.violations)")
  }

  @Test(
    "a partition whose only replica is cut off for too long restarts, even if that member leaves in order later",
    .enabled(if: isOptimised))
  func leavesAfterLoss() {
    let outcome = Scenario(seed: 630_973).run()
    #expect(outcome.violations.isEmpty, "\(outcome.violations)")
    #expect(outcome.faults.drains == 1)
  }

  @Test(
    "a coordinator that begins late restarts a partition once its absent owner's permission is over",
    .enabled(if: isOptimised))
  func lateCoordinator() {
    // The lease is 10 s, so the restarted voters elect late in the quiet time.
    let found = Scenario(seed: 641_996)
    var scenario = Scenario(
      seed: found.seed, nodes: 6, seeds: 4, configuration: found.configuration,
      faults: [
        .at(.seconds(59), .crash(.named(["node-4", "node-5"]))),
        .at(.seconds(59), .restart(.named(["node-0", "node-1", "node-2"]))),
      ])
    scenario.placement = found.placement
    scenario.placement?.isOnDisk = false
    let outcome = scenario.run()
    #expect(outcome.violations.isEmpty, "\(outcome.violations)")
    #expect(outcome.virtualTime > .seconds(83))
  }

  @Test(
    "a candidate that hears from few of its many voters keeps to its packet budget", .enabled(if: isOptimised),
    arguments: [17, 31], [Fault.starve("node-0"), .split([["node-0", "node-1"]])])
  func silentVoters(count: Int, fault: Fault) {
    var configuration = CoreConfiguration.lan
    configuration.coordination.quorum = .voters(Set((0..<count).map { "node-\($0)" }))
    for start in [400, 600] {
      let scenario = Scenario(
        seed: 1, nodes: count, configuration: configuration, length: .seconds(15),
        faults: [.from(.milliseconds(start), for: .seconds(7), fault)])
      #expect(scenario.run().violations == [])
    }
  }

  @Test("a candidate with 13 voters that receives nothing keeps to its packet budget", .enabled(if: isOptimised))
  func starvedCandidate() { #expect(Scenario(seed: 650_040).run().violations == []) }
}
