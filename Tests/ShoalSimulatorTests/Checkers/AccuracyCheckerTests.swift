import ShoalCore
import ShoalSimulator
import Testing

@Suite struct AccuracyCheckerTests {
  private let strict = FailureDetectionChecker.Expectations(isLossless: true, isAccurate: true)
  private let lossy = FailureDetectionChecker.Expectations(isLossless: false, isAccurate: true)
  private let hopeless = FailureDetectionChecker.Expectations(isLossless: false, isAccurate: false)

  private let died = EngineEvent.died(Planted.member(.dead, at: 1))
  private let suspected = EngineEvent.suspected(Planted.member(.suspect, at: 1))

  @Test("a healthy member that is declared dead is found, where that must not happen")
  func accuracy() {
    #expect(FailureDetectionChecker.check(died, fate: .healthy, expectations: lossy)?.invariant == .accuracy)
    #expect(FailureDetectionChecker.check(died, fate: .healthy, expectations: hopeless) == nil)
    #expect(FailureDetectionChecker.check(died, fate: .gone, expectations: strict) == nil)
    #expect(FailureDetectionChecker.check(suspected, fate: .healthy, expectations: strict) == nil)
  }

  @Test("a leave that looks like a failure is found")
  func leave() {
    #expect(FailureDetectionChecker.check(died, fate: .left, expectations: lossy)?.invariant == .leaveIsNoFailure)
    #expect(FailureDetectionChecker.check(suspected, fate: .left, expectations: strict)?.invariant == .leaveIsNoFailure)
    #expect(FailureDetectionChecker.check(suspected, fate: .left, expectations: lossy) == nil)
  }

  @Test(
    "a running node that holds itself dead, left or suspect is found", arguments: [MemberStatus.suspect, .dead, .left])
  func selfIsAlive(status: MemberStatus) {
    let myself = Planted.member(status, at: 1)
    #expect(FailureDetectionChecker.checkSelf(myself, phase: .admitted)?.invariant == .selfIsAlive)
    #expect(FailureDetectionChecker.checkSelf(myself, phase: .leaving) == nil)
    #expect(FailureDetectionChecker.checkSelf(nil, phase: .admitted)?.invariant == .selfIsAlive)
    #expect(FailureDetectionChecker.checkSelf(Planted.member(.alive, at: 1), phase: .admitted) == nil)
  }
}
