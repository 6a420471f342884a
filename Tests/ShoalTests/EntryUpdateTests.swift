import Shoal
import ShoalTesting
import Testing

/// Updates whose owner cannot carry them out.
@Suite(.timeLimit(.minutes(20))) struct EntryUpdateTests {
  private struct Add: EntryUpdate {
    var number: Int
    func apply(to sum: inout UpdatedEntry<Int>) -> Int {
      sum.value = (sum.value ?? 0) + number
      return sum.value ?? 0
    }
  }

  @Test("updates are each counted once where no owner has a handler, and the log says so once")
  func withoutHandler() async throws {
    try await withStores(3, copies: 3) {
      $0.placement?.partitions = 1
    } test: { cluster in
      let answers = try await withThrowingTaskGroup(of: Int.self) { group in
        for number in 0..<60 {
          group.addTask {
            try await cluster[number % 3].store("sums", of: Int.self).update("a", Add(number: 1))
          }
        }
        return try await group.reduce(into: []) { $0.append($1) }
      }
      #expect(answers.sorted() == Array(1...60))
      try await cluster.wait {
        cluster.logCount(with: "warning: no handler for a store update") == 1
      }
      #expect(cluster.logCount(with: "error") == 0)
    }
  }

  @Test("an update by the caller leaves the entry its life")
  func life() async throws {
    try await withStores(3, copies: 3) { cluster in
      let store = cluster[0].store("sums", of: Int.self)
      for key in 0..<10 {
        try await store.set("\(key)", 1, expiresAfter: .seconds(3_600))
        #expect(try await store.update("\(key)", Add(number: 1)) == 2)
        let rest = try #require(await store.get("\(key)")?.timeLeft)
        #expect(rest > .seconds(3_599) && rest <= .seconds(3_600))
      }
    }
  }
}
