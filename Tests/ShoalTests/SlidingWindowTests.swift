import Shoal
import ShoalCore
import ShoalRecipes
import ShoalTesting
import Testing

/// The sliding window of `RateLimiter`.
@Suite(.timeLimit(.minutes(20))) struct SlidingWindowTests {
  /// A window, as the owner of its entry has it.
  private struct Window {
    var entry = UpdatedEntry<[SlidingWindow.Slot]>()

    mutating func pass(_ span: Duration) {
      guard let rest = entry.timeLeft else { return }
      entry = rest > span ? UpdatedEntry(value: entry.value, timeLeft: rest - span) : UpdatedEntry()
    }

    /// - Returns: how many of `count` uses at the same moment are allowed.
    mutating func use(_ count: Int, limit: Int, per span: Duration) -> Int {
      (0..<count).count { _ in SlidingWindow(limit: limit, span: span).apply(to: &entry) == 0 }
    }
  }

  @Test(
    "no span has more uses than the limit, and a refusal wastes less than 1/64 of it", arguments: [1, 20, 64, 65, 500])
  func bounds(limit: Int) throws {
    var random = PRNG(seed: UInt64(limit))
    var (window, now, recent) = (Window(), Duration.zero, [Duration]())
    var refusals = 0
    for step in 0..<3_000 {
      // Calls come at about twice the limit, with a few long pauses.
      let pause = Duration.nanoseconds(random.next() % UInt64(1_000_000_000 / (step % 700 == 0 ? 1 : limit)))
      window.pass(pause)
      now += pause
      recent.removeFirst(recent.prefix { $0 <= now - .seconds(1) }.count)
      if window.use(1, limit: limit, per: .seconds(1)) == 1 {
        recent.append(now)
        try #require(recent.count <= limit)
      } else {
        refusals += 1
        try #require(recent.count >= limit - (limit - 1) / 64)
      }
      try #require(window.entry.value?.count ?? 0 <= 64)
    }
    #expect(refusals > 100)
  }

  @Test("another limit or span holds at once, and the entry stays small")
  func otherLimit() throws {
    var window = Window()
    #expect(window.use(100, limit: 64, per: .seconds(3_600)) == 64)
    #expect(window.use(1_000, limit: 500, per: .seconds(3_600)) == 436)
    #expect(window.entry.value?.count == 64)
    #expect(window.use(1, limit: 10, per: .seconds(1)) == 0)
    window.pass(.seconds(1))
    #expect(window.use(20, limit: 10, per: .seconds(1)) == 10)
    #expect(window.use(100, limit: .max, per: .seconds(Int64.max)) == 100)
    #expect(window.use(1, limit: 1, per: .seconds(-1)) == 1)
  }

  /// Members of release 0.3 have no handler for the window, like the unregistered owner here.
  @Test("no span has more uses than the limit, whichever member counts them", arguments: [false, true], [10, 700])
  func cluster(isRegistered: Bool, linkMicroseconds: Int) async throws {
    try await withStores(3, copies: 3) {
      $0.placement?.partitions = 1
      if isRegistered { RateLimiter.register(in: &$0.handlers) }
    } test: { cluster in
      for member in cluster.members { cluster.delayLinks(of: member, by: .microseconds(linkMicroseconds)) }
      let (clock, span) = (cluster.clock, Duration.milliseconds(200))
      let end = clock.now + span * 4
      let calls = try await withThrowingTaskGroup(of: [Range<MeshClock.Instant>].self) { group in
        for caller in cluster.members where !caller.placement.isOwner(of: "") {
          group.addTask {
            let limiter = RateLimiter("mail", on: caller, limit: 10, per: span, algorithm: .slidingWindow)
            var calls: [Range<MeshClock.Instant>] = []
            while clock.now < end {
              let begun = clock.now
              guard let wait = try await limiter.take().retryAfter else {
                calls.append(begun..<clock.now)
                continue
              }
              try await clock.sleep(for: wait / 2)
            }
            return calls
          }
        }
        return try await group.reduce([], +)
      }
      for first in calls {
        try #require(calls.count { $0.lowerBound >= first.lowerBound && $0.upperBound < first.lowerBound + span } <= 10)
      }
      #expect(calls.count >= 30)
    }
  }

  @Test("uses still count after the owner of their key has died")
  func failover() async throws {
    try await withStores(3, copies: 3) {
      $0.placement?.partitions = 1
      RateLimiter.register(in: &$0.handlers)
    } test: { cluster in
      let owner = try #require(cluster.members.first { $0.placement.isOwner(of: "") })
      let caller = cluster.members(except: owner.id)[0]
      let limiter = RateLimiter("mail", on: caller, limit: 1, per: .seconds(60), algorithm: .slidingWindow)
      let begun = cluster.clock.now
      #expect(try await limiter.allows())
      await cluster.crash(owner)
      try await cluster.settle()
      let wait = try #require(try await limiter.take().retryAfter)
      #expect((Duration.seconds(60)..<Duration.milliseconds(60_050)).contains(cluster.clock.now + wait - begun))
    }
  }
}
