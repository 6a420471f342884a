import ShoalCore
import Testing

struct UpdatePacingTests {
  private let start = Instant.zero + .seconds(100)

  @Test("updates are sent at once until a burst of trees has used the budget, and then once in an interval")
  func burst() {
    var pacing = UpdatePacing()
    for _ in 0..<UpdatePacing.treeBurst {
      let due = pacing.due(at: start)
      #expect(due == start + UpdatePacing.gatherTime)
      pacing.noteTree(at: start)
      pacing.noteBatch(datagrams: 1, gatherers: 1, at: start)
    }
    let due = pacing.due(at: start)
    #expect(due == start + UpdatePacing.batchInterval)
  }

  @Test(
    "after the last tree of the budget, a gathered update waits for a second one, but only for the time of two trees")
  func rest() {
    var pacing = UpdatePacing()
    for _ in 0..<UpdatePacing.treeBurst { pacing.noteTree(at: start) }
    let later = start + .milliseconds(60)
    let (alone, together) = (pacing.due(at: later, awaitsSecond: true), pacing.due(at: later))
    #expect(alone == start + .milliseconds(100) && together == later + UpdatePacing.gatherTime)
    let (hasRoomLater, hasRoomAfterRest) = (pacing.hasRoom(at: later), pacing.hasRoom(at: alone))
    #expect(!hasRoomLater && hasRoomAfterRest)
  }

  @Test("after any flood, the budget has room again within half a second")
  func recovery() {
    var pacing = UpdatePacing()
    for _ in 0..<10_000 { pacing.noteTree(at: start) }
    pacing.noteBatch(datagrams: 100, gatherers: 1, at: start)
    let (due, hasRoom) = (pacing.due(at: start), pacing.hasRoom(at: start + .milliseconds(500)))
    #expect(due == start + UpdatePacing.longestPause)
    #expect(hasRoom)
  }
}
