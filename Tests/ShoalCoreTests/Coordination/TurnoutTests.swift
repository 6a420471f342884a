import ShoalCore
import Testing

struct TurnoutTests {
  /// Sets of voters are bit masks.
  private static func turnout(of present: Int, blank: Int, among voters: Int) -> Turnout {
    Turnout(
      voters: voters, majority: voters / 2 + 1, present: present.nonzeroBitCount,
      blank: (present & blank).nonzeroBitCount)
  }

  @Test("two sides never both decide when one voter runs on both, once with an empty disk", arguments: 2...7)
  func namesake(voters: Int) {
    let all = 1 << voters - 1
    for side in 0...all where side & 1 != 0 {
      let (one, other) = (side, all & ~side | 1)
      let withNamesake = Self.turnout(of: one, blank: 1, among: voters)
      #expect(!(withNamesake.mayDecide && Self.turnout(of: other, blank: 0, among: voters).mayDecide))
    }
  }

  @Test("voters know every decision if and only if each majority includes one of them with its disk", arguments: 1...6)
  func knowledge(voters: Int) {
    let all = 1 << voters - 1
    let majorities = (0...all).filter { $0.nonzeroBitCount > voters / 2 }
    for present in 0...all {
      for blank in 0...all where blank & ~present == 0 {
        let turnout = Self.turnout(of: present, blank: blank, among: voters)
        #expect(turnout.knowsEveryDecision == majorities.allSatisfy { $0 & present & ~blank != 0 })
        if blank == 0 || present == all { #expect(turnout.mayDecide == majorities.contains(present)) }
      }
    }
  }
}
