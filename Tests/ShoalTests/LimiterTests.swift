import Shoal
import ShoalRecipes
import ShoalTesting
import TestSupport
import Testing

/// `RateLimiter`, and the budgets that it keeps.
@Suite(.timeLimit(.minutes(20))) struct LimiterTests {
  /// The update that members before 0.3 apply to a budget.
  private struct FormerSpend: EntryUpdate, NamedMessage {
    static let messageName = "shoal.RateLimiter.Spend"
    let limit: Int
    let seconds: Double

    func apply(to budget: inout UpdatedEntry<Double>) -> Bool {
      let elapsed = budget.timeLeft.map { seconds - $0 / .seconds(1) } ?? seconds
      let left = min(Double(limit), (budget.value ?? 0) + Double(limit) * elapsed / seconds)
      guard left >= 1 else { return false }
      budget = UpdatedEntry(value: left - 1, timeLeft: .seconds(seconds))
      return true
    }
  }

  /// A budget, as the owner of its entry has it.
  private struct Budget {
    var entry = UpdatedEntry<Double>()

    mutating func pass(_ span: Duration) {
      guard let rest = entry.timeLeft else { return }
      entry = rest > span ? UpdatedEntry(value: entry.value, timeLeft: rest - span) : UpdatedEntry()
    }

    /// - Returns: how many of `count` uses at the same moment are allowed.
    mutating func use(_ count: Int, by spend: some EntryUpdate<Double, Bool>) -> Int {
      (0..<count).count { _ in spend.apply(to: &entry) }
    }
  }

  @Test(
    "a budget allows its limit at once, and then as many in each span", .enabled(if: isOptimised),
    arguments: [(1, 1), (20, 36_000), (100, 1), (10_000, 1), (100_000, 60)])
  func rate(limit: Int, seconds: Int) {
    let spend = RateLimiter.Spend(limit: limit, seconds: Double(seconds))
    var budget = Budget()
    #expect(budget.use(limit + 10, by: spend) == limit)
    var allowed = 0
    for _ in 0..<1_000 {
      budget.pass(.seconds(seconds) / 100)
      allowed += budget.use(limit / 50 + 1, by: spend)
    }
    #expect((10 * limit - 1...10 * limit).contains(allowed))
  }

  @Test("another limit holds at once, whatever the former one has left")
  func otherLimit() {
    let (old, new) = (
      RateLimiter.Spend(limit: 1_000, seconds: 3_600), RateLimiter.Spend(limit: 10, seconds: 1)
    )
    var budget = Budget()
    #expect(budget.use(4, by: old) == 4)
    #expect(budget.use(10, by: new) == 6)
    budget = Budget()
    #expect(budget.use(1_000, by: old) == 1_000)
    #expect(budget.use(1, by: new) == 0)
    budget.pass(.milliseconds(101))
    #expect(budget.use(2, by: new) == 1)
    #expect(budget.use(1_000, by: old) == 990)
    // The same rate in a longer span.
    let long = RateLimiter.Spend(limit: 100, seconds: 10)
    #expect(budget.use(10, by: long) == 0)
    budget.pass(.milliseconds(101))
    #expect(budget.use(2, by: new) == 0)
    budget.pass(.milliseconds(101))
    #expect(budget.use(2, by: new) == 1)
  }

  @Test("members of the former release and of this one count together", arguments: [(100, 1), (20, 36_000)])
  func formerRelease(limit: Int, seconds: Int) {
    let former = FormerSpend(limit: limit, seconds: Double(seconds))
    let present = RateLimiter.Spend(limit: limit, seconds: Double(seconds))
    var budget = Budget()
    var allowed = budget.use(limit / 2, by: former)
    budget.pass(.microseconds(10))
    allowed += budget.use(limit / 4, by: present)
    budget.pass(.microseconds(10))
    allowed += budget.use(limit, by: former)
    #expect(allowed == limit)
    allowed = 0
    for round in 0..<1_000 {
      budget.pass(.seconds(seconds) / 100)
      allowed += round % 3 == 0 ? budget.use(limit, by: former) : budget.use(limit, by: present)
    }
    #expect((10 * limit - 1...10 * limit).contains(allowed))
  }

  @Test("a limit that the former release has written does not hold up another one")
  func formerLimit() {
    var budget = Budget()
    #expect(budget.use(1, by: FormerSpend(limit: 1_000, seconds: 3_600)) == 1)
    #expect(budget.use(20, by: RateLimiter.Spend(limit: 10, seconds: 1)) == 10)
  }

  @Test(
    "of many calls on all members at once, as many are allowed as the limit says",
    arguments: RateLimiter.Algorithm.allCases)
  func limit(algorithm: RateLimiter.Algorithm) async throws {
    try await withStores(3, copies: 3) {
      RateLimiter.register(in: &$0.handlers)
    } test: { cluster in
      let limiters = cluster.members.map {
        RateLimiter("mail", on: $0, limit: 20, per: .seconds(36_000), algorithm: algorithm)
      }
      let allowed = try await withThrowingTaskGroup(of: Bool.self) { group in
        for number in 0..<60 { group.addTask { try await limiters[number % 3].allows("a") } }
        return try await group.reduce(0) { $0 + ($1 ? 1 : 0) }
      }
      #expect(allowed == 20)
    }
  }

  @Test("a limiter counts also at members that have none, as while they start")
  func start() async throws {
    try await withStores(3, copies: 3) { cluster in
      let limiter = RateLimiter("mail", on: cluster[0], limit: 2, per: .seconds(36_000))
      for key in 0..<30 {
        var answers: [Bool] = []
        for _ in 0..<3 { answers.append(try await limiter.allows("\(key)")) }
        #expect(answers == [true, true, false])
      }
    }
  }

  @Test(
    "a high limit holds also where the owner of its key has no limiter, and callers change the budget",
    .enabled(if: isOptimised),
    arguments: [10, 100])
  func highLimit(linkMicroseconds: Int) async throws {
    try await withStores(2) {
      $0.placement?.partitions = 1
    } test: { cluster in
      for member in cluster.members { cluster.delayLinks(of: member, by: .microseconds(linkMicroseconds)) }
      let caller = try #require(cluster.members.first { !$0.placement.isOwner(of: "") })
      let limiter = RateLimiter("mail", on: caller, limit: 100, per: .milliseconds(100))
      let begun = cluster.clock.now
      var allowed = 0
      for _ in 0..<1_500 where try await limiter.allows("a") { allowed += 1 }
      let most = 100 + (cluster.clock.now - begun) / .milliseconds(1)
      #expect((most * 0.6...most).contains(Double(allowed)))
    }
  }

  @Test("a limiter with the default timeout outlasts the failover of a paused coordinator")
  func pausedCoordinator() async throws {
    try await withStores(3, copies: 3) {
      $0.settings = .lan
      $0.coordination.quorum = .expectedSize(3)
    } test: { cluster throws in
      let coordinator = try #require(cluster.members.first { $0.isCoordinator })
      let limiter = RateLimiter("mail", on: cluster.members(except: coordinator.id)[0], limit: 2, per: .seconds(60))
      #expect(try await limiter.allows())
      cluster.pause(coordinator)
      let start = cluster.clock.now
      #expect(try await limiter.allows())
      #expect((Duration.seconds(2)...(.seconds(9))).contains(cluster.clock.now - start))
    }
  }

  @Test("a slow read does not refill a budget that its caller changes", arguments: RateLimiter.Algorithm.allCases)
  func slowRead(algorithm: RateLimiter.Algorithm) async throws {
    try await withStores(2) {
      $0.placement?.partitions = 1
    } test: { cluster throws in
      let owner = try #require(cluster.members.first { $0.placement.isOwner(of: "") })
      let caller = cluster.members(except: owner.id)[0]
      let limiter = RateLimiter("mail", on: caller, limit: 2, per: .seconds(4), algorithm: algorithm)
      let begun = cluster.clock.now
      #expect(try await limiter.allows())
      // The caller's update is refused at once. Its read then takes 300 ms to the owner, and its write is quick again.
      cluster.setLink(from: owner, to: caller, delay: .milliseconds(10))
      async let second = limiter.allows()
      try await cluster.run(for: .milliseconds(5))
      cluster.setLink(from: caller, to: owner, delay: .milliseconds(300))
      try await cluster.run(for: .milliseconds(100))
      cluster.heal()
      #expect(try await second)
      let wait = try #require(try await limiter.take().retryAfter)
      #expect(cluster.clock.now + wait - begun >= .seconds(algorithm == .tokenBucket ? 2 : 4))
    }
  }

  @Test("a refusal says when the next use is free", arguments: RateLimiter.Algorithm.allCases, [false, true])
  func retryAfter(algorithm: RateLimiter.Algorithm, isRegistered: Bool) async throws {
    try await withStores(2) {
      $0.placement?.partitions = 1
      if isRegistered { RateLimiter.register(in: &$0.handlers) }
    } test: { cluster in
      let caller = try #require(cluster.members.first { !$0.placement.isOwner(of: "") })
      let limiter = RateLimiter("mail", on: caller, limit: 2, per: .seconds(10), algorithm: algorithm)
      for _ in 0..<2 {
        let decision = try await limiter.take()
        #expect(decision.isAllowed && decision.retryAfter == nil)
        try await cluster.run(for: .seconds(1))
      }
      let refusal = try await limiter.take()
      let wait = try #require(refusal.retryAfter)
      #expect(!refusal.isAllowed && abs(wait / .seconds(1) - (algorithm == .tokenBucket ? 3 : 8)) < 0.05)
      try await cluster.run(for: wait - .milliseconds(50))
      #expect(try await !limiter.allows())
      try await cluster.run(for: .milliseconds(50))
      #expect(try await limiter.allows())
      #expect(cluster.logCount(with: "no handler for a store update") == (isRegistered ? 0 : 1))
      let closed = RateLimiter("none", on: caller, limit: 0, per: .seconds(10), algorithm: algorithm)
      #expect(try await closed.take().retryAfter == .seconds(10))
    }
  }

  @Test("the update of a token bucket has the name, fields and answer of release 0.3")
  func wireForm() throws {
    let spend = try JSONMessageSerializer().decode(
      RateLimiter.Spend.self, from: Array(#"{"limit":4,"seconds":2}"#.utf8))
    var entry = UpdatedEntry<Double>()
    #expect(spend.apply(to: &entry) == true && RateLimiter.Spend.messageName == "shoal.RateLimiter.Spend")
    #expect(entry.value == -2e-6 && entry.timeLeft == .milliseconds(500))
  }

  @Test("a limiter that nobody answers throws when its time is over")
  func timeout() async throws {
    try await withStores(3, copies: 3) {
      $0.placement?.partitions = 1
    } test: { cluster in
      let owner = try #require(cluster.members.firstIndex { $0.id == cluster[0].placement.owner(of: "") })
      let limiter = RateLimiter(
        "mail", on: cluster[(owner + 1) % 3], limit: 1, per: .seconds(1), timeout: .milliseconds(100))
      cluster.pause(owner)
      let begun = cluster.clock.now
      await #expect(throws: StoreError.self) { try await limiter.allows() }
      #expect((Duration.milliseconds(100)..<Duration.milliseconds(110)).contains(cluster.clock.now - begun))
    }
  }
}
