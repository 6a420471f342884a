import Shoal
import ShoalAdmin
import ShoalTesting
import Testing

/// A reader of the changes of a store that takes its time.
@Suite(.timeLimit(.minutes(20))) struct SlowWatchTests {
  private struct Enough: Error {}

  @Test("a slow reader gets all entries, and a reader that takes nothing for 40 s gets the end")
  func slow() async throws {
    try await TestCluster.run(members: 1) { cluster in
      let (store, clock) = (cluster[0].store("things"), cluster[0].clock)
      for number in 0..<12 { try await store.set("\(number)", [1]) }
      let watch = StoreWatch(store, under: "")
      var entries = 0
      reading: while let item = await watch.next() {
        switch item {
        case .change(.set): entries += 1
        case .heartbeat: continue
        case .change(.caughtUp): break reading
        case .change(.removed), .stale: Issue.record("\(item) after \(entries) entries")
        }
        try await clock.sleep(for: .seconds(30))
      }
      #expect(entries == 12 && !watch.isOver)
      for _ in 0..<20 {
        guard case .heartbeat? = await watch.next() else { throw Enough() }
      }
      try await clock.sleep(for: .seconds(41))
      #expect(await watch.next() == nil)
    }
  }
}
