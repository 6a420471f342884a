import ShoalCore
import Testing

@Suite("Verdicts")
struct VerdictTests {
  private func judge(nacks: Int = 0, possible: Int = 9, tries: Int = 1)
    -> DeathConfirmation.Verdict
  {
    DeathConfirmation.judge(
      DeathConfirmation.Findings(nacks: nacks, possibleWitnesses: possible, inconclusiveTries: tries))
  }

  @Test("a witness that heard nothing either makes the verdict")
  func witness() { #expect(judge(nacks: 1) == .dead) }

  @Test("silence alone is no verdict where somebody could have spoken")
  func silence() { #expect(judge() == .undecided) }

  @Test("in a view of two there is nobody to ask")
  func two() { #expect(judge(possible: 0) == .dead) }

  @Test("six tries without a word are enough while others are heard")
  func patience() {
    #expect(judge(tries: 6) == .dead)
    #expect(judge(tries: 5) == .undecided)
  }

  @Test("only a member that is cut off alone again and again proves its link before it returns, for longer each time")
  func flapping() {
    let base = Nanoseconds.seconds(25)
    var now = Instant.zero + .seconds(1_000)
    var damping = FlapDamping(now: now)
    func proofAfterFailure(in seconds: UInt64) -> UInt64 {
      damping.returned(at: now)
      // A death on one side of a network partition is neither delayed nor counted.
      #expect(damping.proof(base: base) == 0)
      damping.returned(at: now)
      now = now + .seconds(seconds)
      damping.gap(at: now, isIsolated: true)
      return damping.proof(base: base) / .seconds(1)
    }
    #expect([1, 1, 1, 1, 1, 1, 1].map(proofAfterFailure) == [0, 25, 50, 100, 200, 300, 300])
    #expect([180, 120, 120, 120, 120].map(proofAfterFailure) == [200, 100, 50, 25, 0])
  }
}
