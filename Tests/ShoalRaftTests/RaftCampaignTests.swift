import RaftCampaign
@_spi(Testing) import ShoalRaft
import TestSupport
import Testing

@Suite("Raft under random faults") struct RaftCampaignTests {
  private static let seeds = randomSeeds("SHOAL_RAFT_SEEDS", count: 100)

  @Test("the five safety properties hold at every step, outcomes are true, and the healed group answers")
  func guarantees() {
    var counts: [String: Int] = [:]
    for seed in Self.seeds {
      let scenario = RaftScenario(seed: seed)
      let findings = scenario.run()
      #expect(findings == [], "repeat with: SHOAL_RAFT_SEEDS=\(seed) make test ONLY=RaftCampaignTests/guarantees")
      counts.merge(scenario.counts, uniquingKeysWith: +)
    }
    print("\(Self.seeds.count) seeds:", counts.sorted { $0.key < $1.key }.map { "\($1) \($0)" }.joined(separator: ", "))
    // Every kind of fault and of outcome has occurred.
    if Self.seeds.count >= 100 { #expect(counts.count { $0.value > 0 } == 12) }
  }

  @Test("a planted bug breaks a safety property", .enabled(if: LongSearch.isOn), arguments: RaftBug.allCases)
  func planted(bug: RaftBug) {
    for seed: UInt64 in 1...1_000 {
      guard let finding = RaftScenario(seed: seed, bug: bug).run().first, !finding.hasPrefix("liveness") else {
        continue
      }
      return print("\(bug), seed \(seed): \(finding)")
    }
    Issue.record("no seed finds \(bug)")
  }
}
