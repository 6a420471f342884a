import ShoalCore
import ShoalSimulator
import ShoalStore
import TestSupport
import Testing

/// The checkers of placement and stores notice broken rules.
struct PlacementLedgerTests {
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

  /// The bugs that these scenarios show often enough. The tests below and those of ShoalStore show the others.
  private static let bugs = PlacementBug.allCases.filter {
    ![
      .servesAtOnce, .losesOneSide, .trustsOldCopies, .trustsOldDisks, .countsReportsOnly,
      .believesEachRefusal, .dropsWithoutProof, .leavesAtOnce, .forgetsEligible, .hearsTooFew,
    ].contains($0)
  }

  @Test(
    "each broken rule of placement is found within 40 seeds, and without one nothing is", .enabled(if: isOptimised),
    arguments: (LongSearch.isOn ? bugs : []) + [nil])
  func found(bug: PlacementBug?) {
    // Near the first seed that shows the bug.
    let first: UInt64 = bug == .needsNoPermission ? 117 : 1
    let isFound = (first..<first + (bug == nil ? LongSearch.seeds(4, long: 15) : 40)).contains { seed in
      Self.scenario(seed).run(breaking: bug.map { .placement($0) }).violations.contains {
        $0.invariant == .placementHolds || $0.invariant == .storesAgree
      }
    }
    #expect(isFound == (bug != nil))
  }

  @Test(
    "random scenarios find a loss of acknowledged writes when a rule of durability is broken",
    .enabled(if: LongSearch.isOn),
    arguments: [(PlacementBug.leavesAtOnce, 213), (.forgetsEligible, 36), (.hearsTooFew, 960)]
      as [(PlacementBug, UInt64)])
  func durability(bug: PlacementBug, first: UInt64) {
    // `first` is a seed that shows the bug. A leave loses entries only where they are in memory.
    let scenarios = (first..<first + 1_000).lazy.map { Scenario(seed: $0, storesOnDisk: bug != .leavesAtOnce) }
    let found = scenarios.first { scenario in
      scenario.placement?.hasStores == true
        && scenario.check(breaking: .placement(bug)).violations.contains { $0.invariant == .storesAgree }
    }
    #expect(found?.check().violations == [])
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
    .enabled(if: isOptimised),
    arguments: [nil] + (LongSearch.isOn ? [PlacementBug.trustsOldCopies] : []))
  func silentMembers(bug: PlacementBug?) {
    // Near the first seed that shows the bug.
    let first: UInt64 = 64
    let isFound = (first..<first + (bug == nil ? LongSearch.seeds(2, long: 5) : 60)).contains { seed in
      Self.silences(seed).check(breaking: bug.map { .placement($0) }).violations.contains {
        $0.invariant == .storesAgree
      }
    }
    #expect(isFound == (bug != nil))
  }
}
