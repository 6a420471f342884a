import RaftCampaign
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
      #expect(
        findings.isEmpty,
        "seed \(seed): \(findings); repeat with: SHOAL_RAFT_SEEDS=\(seed) make test ONLY=RaftCampaignTests/guarantees")
      counts.merge(scenario.counts, uniquingKeysWith: +)
    }
    print("\(Self.seeds.count) seeds:", counts.sorted { $0.key < $1.key }.map { "\($1) \($0)" }.joined(separator: ", "))
    // Every kind of fault and of outcome has occurred.
    if Self.seeds.count >= 100 { #expect(counts.count { $0.value > 0 } == 12) }
  }
}
