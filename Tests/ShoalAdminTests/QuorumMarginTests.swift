import Shoal
import Testing

/// Whether a quorum survives the loss of a voter.
struct QuorumMarginTests {
  @Test(
    "the next member may be restarted while a majority stays, or all of one or two voters are there",
    arguments: [(3, 3, true), (3, 2, false), (5, 4, true), (5, 3, false), (2, 2, true), (2, 1, false)])
  func allowsLoss(size: Int, present: Int, isAllowed: Bool) {
    let voters = VoterCount(size: size, missing: (present..<size).map { "db-\($0)" })
    #expect((voters.risk(ofLosing: nil) == nil) == isAllowed)
  }

  @Test("a quorum that is smaller than its setting allows no restart that costs its majority")
  func small() {
    var voters = VoterCount(size: 2, missing: [])
    voters.wantedSize = 3
    #expect(voters.risk(ofLosing: "a") == "the quorum has only 2 of 3 voters")
  }

  @Test("a voter that the stores need must stay, but voters without placement may restart to get it")
  func placement() {
    var voters = VoterCount(size: 3, missing: [])
    for (lacking, allowed) in [(["c"], ["c"]), (["b", "c"], ["a", "b", "c"])] {
      voters.withoutPlacement = lacking
      #expect(["a", "b", "c"].filter { voters.risk(ofLosing: $0) == nil } == allowed)
    }
  }
}
