import ShoalCore
import ShoalSimulator
import TestSupport
import Testing

/// The checkers find each planted bug of an engine within a stated number of seeds. Without a bug, they find nothing in the same seeds.
@Suite struct PlantedBugTests {
  private struct Hunt {
    let bug: PlantedBug
    let seeds: UInt64
    let expected: Set<Invariant>
    /// The scenario for a seed. It is drawn unless the bug needs a rare coincidence.
    var scenario: @Sendable (UInt64) -> Scenario = { Scenario(seed: $0) }
  }

  /// The coordinator's machine stands still for longer than it takes to hold it dead, and for less than its lease.
  private static func frozenCoordinator(_ seed: UInt64) -> Scenario {
    var configuration = CoreConfiguration.lan
    configuration.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
    configuration.coordination.leaseTime = .seconds(10)
    return Scenario(
      seed: seed, nodes: 5, configuration: configuration, length: .seconds(40),
      faults: [.from(.seconds(20), for: .seconds(8), .freeze("node-0"))])
  }

  private static let hunts: [Hunt] = [
    Hunt(bug: .deadComeBack, seeds: 8, expected: [.noResurrection]),
    Hunt(bug: .refutesInVain, seeds: 8, expected: [.refutationWins, .accuracy, .convergence, .legalTransitions]),
    Hunt(bug: .recoveryIsSilent, seeds: 8, expected: [.eventsAreDifferences]),
    Hunt(bug: .believesItIsDead, seeds: 16, expected: [.selfIsAlive]),
    Hunt(bug: .neverReaps, seeds: 8, expected: [.withinBounds]),
    Hunt(bug: .keepsOldMetadata, seeds: 16, expected: [.metadataArrives]),
    Hunt(bug: .newcomersAreNotNamed, seeds: 8, expected: [.coordinatorFollowsFromView]),
    Hunt(bug: .followsOldEpochs, seeds: 32, expected: [.epochsRise]),
    Hunt(bug: .neverStandsDown, seeds: 16, expected: [.oneCoordinator]),
    Hunt(bug: .grantsEverybody, seeds: 2, expected: [.minorityNeverCoordinates], scenario: frozenCoordinator),
    Hunt(bug: .leaseNeverEnds, seeds: 32, expected: [.minorityNeverCoordinates]),
    Hunt(bug: .evictedRefute, seeds: 16, expected: [.refutationWins, .convergence, .completeness]),
    Hunt(bug: .replayWindowForgets, seeds: 8, expected: [.tamperingChangesNothing]),
  ]

  @Test(
    "each planted bug is found within the stated number of seeds", .enabled(if: LongSearch.isOn),
    arguments: PlantedBug.allCases)
  func found(bug: PlantedBug) throws {
    let hunt = try #require(Self.hunts.first { $0.bug == bug })
    var found: Set<Invariant> = []
    for seed in 1...hunt.seeds where found.isDisjoint(with: hunt.expected) {
      found.formUnion(hunt.scenario(seed).run(breaking: .engine(bug)).violations.map(\.invariant))
    }
    #expect(!found.isDisjoint(with: hunt.expected), "found \(found)")
  }

  @Test("the same seeds break nothing without a bug", .enabled(if: isOptimised))
  func sound() {
    for seed in UInt64(1)...LongSearch.seeds(4, long: 16) {
      #expect(Scenario(seed: seed).run().violations.isEmpty, "seed \(seed)")
    }
    for seed in UInt64(1)...2 { #expect(Self.frozenCoordinator(seed).run().violations.isEmpty, "seed \(seed)") }
  }
}
