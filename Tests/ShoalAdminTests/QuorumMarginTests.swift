import Shoal
import ShoalAdmin
import Testing

/// Whether a quorum survives the loss of a voter.
struct QuorumMarginTests {
  @Test(
    "the next member may be restarted while a majority stays, or every seat is taken",
    arguments: [
      (0, 0, true), (3, 3, true), (3, 2, false), (5, 4, true), (5, 3, false), (2, 2, true),
    ])
  func allowsLoss(seats: Int, present: Int, isAllowed: Bool) {
    #expect(RestartRisks.allowsLoss(seats: seats, present: present) == isAllowed)
  }
}
