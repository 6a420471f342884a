import TestSupport
import Testing

/// Random scenarios of a store, in which no answer may contradict another one.
///
/// SHOAL_STORE_SEEDS plays another scenario instead, and prints what happens. `SHOAL_STORE_SEEDS=1-5000` plays 5,000 scenarios.
/// `make campaign` plays 60 of each kind.
@Suite struct StoreScenarioTests {
  @Test("changes stay and additions count once when a member dies", arguments: [true, false])
  func oneDeath(usesMajorities: Bool) { play(.oneDeath, usesMajorities, count: 10) }

  @Test(
    "changes stay and additions count once when power fails, even if a machine does not return",
    arguments: [true, false])
  func powerLosses(usesMajorities: Bool) { play(.powerLosses, usesMajorities, count: 10) }

  @Test("changes stay and additions count once while a member runs an earlier release", arguments: [true, false])
  func earlierRelease(usesMajorities: Bool) { play(.earlierRelease, usesMajorities, count: 5) }

  @Test("changes stay and additions count once without a quorum", arguments: [true, false])
  func noQuorum(usesMajorities: Bool) { play(.noQuorum, usesMajorities, count: 10) }

  /// - Parameter count: how many scenarios are played unless SHOAL_STORE_SEEDS names others.
  private func play(_ plot: StoreScenario.Plot, _ usesMajorities: Bool, count: UInt64) {
    let seeds = randomSeeds("SHOAL_STORE_SEEDS", count: count)
    var successes = 0
    for seed in seeds {
      var timeline = StoreScenario(
        plot, usesMajorities: usesMajorities, seed: seed, isTold: chosenSeeds("SHOAL_STORE_SEEDS")?.count == 1)
      timeline.play()
      successes += timeline.judge.successes
      let again = "make test ONLY=StoreScenarioTests.\(plot)"
      #expect(timeline.judge.faults == [], "SHOAL_STORE_SEEDS=\(seed) \(again)")
    }
    // A store that answers hardly any call would prove nothing. In a single scenario, that can be right.
    if seeds.count >= count { #expect(successes > 10 * seeds.count) }
  }
}
