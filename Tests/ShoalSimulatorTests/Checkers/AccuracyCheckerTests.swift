import ShoalCore
import ShoalSimulator
import Testing

@Suite struct AccuracyCheckerTests {
  private let strict = AccuracyChecker.Expectations(isLossless: true, isAccurate: true)
  private let lossy = AccuracyChecker.Expectations(isLossless: false, isAccurate: true)
  private let hopeless = AccuracyChecker.Expectations(isLossless: false, isAccurate: false)

  private let died = Event.died(Planted.member(.dead, at: 1))
  private let suspected = Event.suspected(Planted.member(.suspect, at: 1))

  @Test("a healthy member that is declared dead is found, where that must not happen")
  func accuracy() {
    #expect(AccuracyChecker.check(died, fate: .healthy, expectations: lossy)?.invariant == .accuracy)
    #expect(AccuracyChecker.check(died, fate: .healthy, expectations: hopeless) == nil)
    #expect(AccuracyChecker.check(died, fate: .gone, expectations: strict) == nil)
    #expect(AccuracyChecker.check(suspected, fate: .healthy, expectations: strict) == nil)
  }

  @Test("a leave that looks like a failure is found")
  func leave() {
    #expect(AccuracyChecker.check(died, fate: .left, expectations: lossy)?.invariant == .leaveIsNoFailure)
    #expect(AccuracyChecker.check(suspected, fate: .left, expectations: strict)?.invariant == .leaveIsNoFailure)
    #expect(AccuracyChecker.check(suspected, fate: .left, expectations: lossy) == nil)
  }

  @Test(
    "a running node that holds itself dead, left or suspect is found", arguments: [MemberStatus.suspect, .dead, .left])
  func selfIsAlive(status: MemberStatus) {
    let myself = Planted.member(status, at: 1)
    #expect(AccuracyChecker.checkSelf(myself, phase: .admitted)?.invariant == .selfIsAlive)
    #expect(AccuracyChecker.checkSelf(myself, phase: .leaving) == nil)
    #expect(AccuracyChecker.checkSelf(nil, phase: .admitted)?.invariant == .selfIsAlive)
    #expect(AccuracyChecker.checkSelf(Planted.member(.alive, at: 1), phase: .admitted) == nil)
  }
}
