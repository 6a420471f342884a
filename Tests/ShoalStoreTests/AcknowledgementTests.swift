import ShoalCore
import ShoalStore
import TestSupport
import Testing

@Suite struct AcknowledgementTests {
  @Test(
    "a replica acknowledges writes that arrive together once, also to an owner of an earlier release",
    arguments: [false, true])
  func cumulative(isOwnerEarlier: Bool) {
    var table = StoreTable(members: 3)
    table.earlierReleases = isOwnerEarlier ? [0] : []
    table.place([0, 1, 2])
    table.run(for: .seconds(3))
    let count = Shared(0)
    table.loses = { message, sender, _ in
      if case .have = message, sender == 1 { count.change { $0 += 1 } }
      return false
    }
    let calls = (0..<50).map { table.set(7, on: EntryKey(stringLiteral: "box/\($0)"), at: 0) }
    #expect(table.run(for: .seconds(1)) { table in calls.allSatisfy(table.isDone) } != nil)
    #expect(count.value == 1)
  }
}
