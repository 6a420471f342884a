import ShoalCore
import ShoalSimulator
import ShoalStore
import TestSupport
import Testing

/// Scenarios in which the checkers of placement and stores find the planted bugs, and nothing in the shipped code.
struct PlacementCheckerTests {
  private static func scenario(_ seed: UInt64) -> Scenario {
    var configuration = CoreConfiguration.lan
    configuration.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
    var scenario = Scenario(
      seed: seed, nodes: 6, seeds: 3, configuration: configuration, length: .seconds(90),
      faults: [
        .at(.seconds(20), .crash("node-5")),
        .from(.seconds(25), for: .seconds(20), .split([["node-0", "node-4"]])),
        .from(.seconds(30), for: .seconds(30), .loss(.all, percent: 15)),
        .at(.seconds(60), .restart("node-1")), .at(.seconds(75), .leave("node-3")),
        // Partitions move from node-2 to others and back while node-2 receives few messages.
        .from(
          .seconds(60), for: .seconds(30),
          .flap(.from(.everyone, to: "node-2"), down: .milliseconds(700), up: .milliseconds(600))),
        .at(.seconds(64), .drain("node-2", timeout: .zero)), .at(.seconds(70), .undrain("node-2")),
        .at(.seconds(78), .drain("node-2", timeout: .zero)), .at(.seconds(84), .undrain("node-2")),
      ])
    scenario.placement = PlacementConfiguration()
    scenario.placement?.partitions = 6
    scenario.placement?.copies = 3
    scenario.placement?.returnTime = .seconds(3)
    scenario.placement?.keepsData = true
    scenario.placement?.storeMemoryLimit = 1 << 20
    return scenario
  }

  @Test("crashes, a network partition and drains break no rule of placement", .enabled(if: isOptimised))
  func sound() { Scenario.expectSound(1...LongSearch.seeds(4, long: 15), Self.scenario) }

  @Test(
    "random scenarios with stores in memory lose no acknowledged write",
    .enabled(if: LongSearch.isOn, "needs SHOAL_LONG_SEARCH"))
  func inMemory() { Scenario.expectSound(213...220) { Self.withStores($0, onDisk: false) } }

  @Test(
    "random scenarios with stores on disk lose no acknowledged write",
    .enabled(if: LongSearch.isOn, "needs SHOAL_LONG_SEARCH"))
  func onDisk() { Scenario.expectSound(36...40) { Self.withStores($0, onDisk: true) } }

  private static func withStores(_ seed: UInt64, onDisk: Bool) -> Scenario? {
    let scenario = Scenario(seed: seed, storesOnDisk: onDisk)
    return scenario.placement?.hasStores == true ? scenario : nil
  }

  /// Several members lose all contact for longer than their places are kept, while the others go on.
  private static func silences(_ seed: UInt64) -> Scenario {
    var random = PRNG(seed: seed)
    var configuration = CoreConfiguration.lan
    configuration.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
    var faults: [ScheduledFault] = []
    for round in 0..<6 {
      let start = 15_000 + 22_000 * round
      for number in 3..<7 where random.below(3) > 0 {
        let begins = Duration.milliseconds(start + random.below(600))
        let span = Duration.milliseconds(12_000 + random.below(8_000))
        faults.append(.from(begins, for: span, .blockIO(.named(["node-\(number)"]))))
      }
      faults.append(.from(.milliseconds(start + 12_000), for: .seconds(9), .loss(.all, percent: 30)))
    }
    var scenario = Scenario(
      seed: seed, nodes: 7, seeds: 3, configuration: configuration, length: .seconds(150), faults: faults)
    scenario.placement = PlacementConfiguration()
    scenario.placement?.partitions = 12
    scenario.placement?.returnTime = .seconds(1)
    scenario.placement?.storeMemoryLimit = 1 << 20
    return scenario
  }

  @Test(
    "members that were silent for a while go on with what they have only if it is the latest",
    .enabled(if: isOptimised))
  func silentMembers() { Scenario.expectSound(64...LongSearch.seeds(65, long: 68), Self.silences) }
}
