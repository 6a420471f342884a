import TestSupport
import Testing

/// Random stories of a store, in which no answer may contradict another one.
///
/// SHOAL_STORY_SEED plays another story instead, and prints what happens. `SHOAL_STORY_SEED=1-5000` plays 5,000 stories.
/// `make campaign` plays 60 of each kind.
@Suite struct StoreStoryTests {
  @Test("changes stay and additions count once when a member dies")
  func oneDeath() { play(.oneDeath, count: 10) }

  @Test("changes stay and additions count once when power fails, even if a machine does not return")
  func powerLosses() { play(.powerLosses, count: 10) }

  @Test("changes stay and additions count once while a member runs an earlier release")
  func earlierRelease() { play(.earlierRelease, count: 5) }

  @Test("changes stay and additions count once without a quorum")
  func noQuorum() { play(.noQuorum, count: 10) }

  /// - Parameter count: how many stories are played unless SHOAL_STORY_SEED names others.
  private func play(_ plot: StoreStory.Plot, count: UInt64) {
    let seeds = randomSeeds("SHOAL_STORY_SEED", count: count)
    var successes = 0
    for seed in seeds {
      var story = StoreStory(plot, seed: seed, isTold: chosenSeeds("SHOAL_STORY_SEED")?.count == 1)
      story.play()
      successes += story.judge.successes
      let again = "make test ONLY=StoreStoryTests.\(plot)"
      #expect(story.judge.faults == [], "SHOAL_STORY_SEED=\(seed) \(again)")
    }
    // A store that answers hardly any call would prove nothing. In a single story, that can be right.
    if seeds.count >= count { #expect(successes > 10 * seeds.count) }
  }
}
