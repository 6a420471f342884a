import Shoal
import ShoalRecipes
import ShoalTesting
import Synchronization
import Testing

/// The recipes of `ShoalRecipes`, which are built on stores.
@Suite(.timeLimit(.minutes(20))) struct RecipeTests {
  /// How often each job was done.
  private final class Runs: Sendable {
    let counts = Mutex<[Int: Int]>([:])

    func note(_ job: Int) { counts.withLock { $0[job, default: 0] += 1 } }
  }

  @Test("jobs run at their times, each once, also those that a dying member had to run")
  func jobs() async throws {
    try await withStores(3, copies: 3) { cluster in
      let done = Runs()
      let jobs = cluster.members.map { JobScheduler("count", on: $0, of: Int.self) }
      try await withThrowingTaskGroup { group in
        for number in 0..<60 {
          group.addTask {
            try await jobs[number % 3].schedule("job-\(number)", number, after: .milliseconds(number * 20))
          }
        }
        try await group.waitForAll()
      }
      await cluster.crash(2)
      for place in 0..<2 { cluster.task(on: place) { _ in await jobs[place].run { number, _ in done.note(number) } } }
      try await cluster.wait { done.counts.withLock { $0.count } == 60 }
      try await cluster.wait { (try? await jobs[0].names) == [] }
      #expect(done.counts.withLock { $0.values.allSatisfy { $0 == 1 } })
    }
  }

  @Test("settings that one member changes hold on all of them")
  func settings() async throws {
    try await withStores(3, copies: 3) { cluster in
      let settings = cluster.members.map { ClusterSettings("mail", on: $0, default: ["rate": 1]) }
      try await settings[0].change { $0["rate"] = 5 }
      for settings in settings { try await cluster.wait { settings.current == ["rate": 5] } }
    }
  }

  @Test("a value is made once for all members, and copies at hand follow when it is removed")
  func cache() async throws {
    try await withStores(3, copies: 3) { cluster in
      let caches = cluster.members.map { ClusterCache("pages", on: $0, of: Int.self, timeToLive: .seconds(600)) }
      let made = Mutex(0)
      @Sendable func value(_ cache: ClusterCache<Int>) async throws -> Int {
        try await cache.value(for: "a") {
          made.withLock {
            $0 += 1; return $0
          }
        }
      }
      for _ in 0..<2 { for cache in caches { #expect(try await value(cache) == 1) } }
      try await caches[1].remove("a")
      for cache in caches { try await cluster.wait { (try? await value(cache)) == 2 } }
    }
  }

  @Test("a session stays at its member until that one is gone, and keeps its state then")
  func sessions() async throws {
    try await withStores(3, copies: 3) { cluster in
      let sessions = cluster.members.map { StickySessions("chat", on: $0, of: Int.self, life: .seconds(600)) }
      var homes: [String: NodeID] = [:]
      for number in 0..<30 {
        let session = try await sessions[number % 3].open("\(number)") { number }
        homes["\(number)"] = session.member
        let home = try #require(cluster.members.firstIndex { $0.id == session.member })
        #expect(try await sessions[home].save("\(number)", number + 100))
      }
      await cluster.crash(2)
      try await cluster.wait { cluster[0].members.count == 2 }
      for number in 0..<30 {
        let session = try await sessions[0].open("\(number)") { 0 }
        #expect(session.state == number + 100)
        let home = homes["\(number)"]
        #expect(home == cluster[2].id ? session.member != home : session.member == home)
      }
    }
  }
}
