import TestSupport
import Testing

/// Random scenarios of a store, in which no answer may contradict another one.
///
/// SHOAL_STORE_SEEDS plays another scenario instead, and prints what happens. `SHOAL_STORE_SEEDS=1-5000` plays 5,000 scenarios.
/// `make campaign` plays 60 of each kind.
@Suite struct StoreScenarioTests {
  @Test("changes stay and additions count once when a member dies")
  func oneDeath() { play(.oneDeath, count: 10) }

  @Test("changes stay and additions count once when power fails, even if a machine does not return")
  func powerLosses() { play(.powerLosses, count: 10) }

  @Test("changes stay and additions count once while a member runs an earlier release")
  func earlierRelease() { play(.earlierRelease, count: 5) }

  @Test("changes stay and additions count once without a quorum")
  func noQuorum() { play(.noQuorum, count: 10) }

  @Test("changes stay and additions count once when all writes wait for all copies")
  func allCopies() { play(.allCopies, count: 10) }

  /// - Parameter count: how many scenarios are played unless SHOAL_STORE_SEEDS names others.
  private func play(_ plot: StoreScenario.Plot, count: UInt64) {
    let seeds = randomSeeds("SHOAL_STORE_SEEDS", count: count)
    var successes = 0
    for seed in seeds {
      var timeline = StoreScenario(plot, seed: seed, isTold: chosenSeeds("SHOAL_STORE_SEEDS")?.count == 1)
      timeline.play()
      successes += timeline.judge.successes
      let again = "make test ONLY=StoreScenarioTests.\(plot)"
      #expect(timeline.judge.faults == [], "SHOAL_STORE_SEEDS=\(seed) \(again)")
    }
    // A store that answers hardly any call would prove nothing. In a single scenario, that can be right.
    if seeds.count >= count { #expect(successes > 10 * seeds.count) }
  }
}
