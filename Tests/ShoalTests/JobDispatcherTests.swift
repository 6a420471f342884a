import Shoal
import ShoalRecipes
import ShoalTesting
import Testing

/// Jobs that workers outside of the cluster ask members for.
@Suite(.timeLimit(.minutes(20))) struct JobDispatcherTests {
  @Test("a worker keeps its job while it renews the lease at any member, and no longer")
  func renewal() async throws {
    try await withStores(3, copies: 3) { cluster in
      let jobs = cluster.members.map { JobScheduler("mails", on: $0, of: Int.self) }
      let dispatcher = JobDispatcher(jobs[0])
      try await jobs[0].schedule("long", 7)
      var token = try #require(try await dispatcher.take(for: .seconds(10), waiting: .seconds(30))).token
      for turn in 0..<6 {
        #expect(try await dispatcher.take(for: .seconds(10), waiting: .seconds(6)) == nil)
        let next = try #require(try await jobs[turn % 3].renew("long", token, for: .seconds(10)))
        #expect(next > token)
        token = next
      }
      let other = try #require(try await dispatcher.take(for: .seconds(10), waiting: .seconds(30)))
      #expect(other.job == 7)
      #expect(try await jobs[1].renew("long", token, for: .seconds(10)) == nil)
      #expect(try await jobs[1].finish("long", other.token))
      #expect(try await jobs[1].renew("long", other.token, for: .seconds(10)) == nil)
    }
  }

  @Test("each due job goes to one of many workers, and is done once")
  func oneWorker() async throws {
    try await withStores(3, copies: 3) { cluster in
      let jobs = cluster.members.map { JobScheduler("mails", on: $0, of: Int.self) }
      let dispatchers = jobs.map { JobDispatcher($0) }
      for number in 0..<60 { try await jobs[number % 3].schedule("\(number)", number) }
      try await jobs[0].schedule("later", 1_000, after: .seconds(10_000))
      let done = try await withThrowingTaskGroup { group in
        for worker in 0..<6 {
          group.addTask {
            var done: [Int] = []
            while let taken = try await dispatchers[worker % 3].take(for: .seconds(600), waiting: .seconds(1)) {
              #expect(taken.name == "\(taken.job)")
              #expect(try await jobs[(worker + 1) % 3].finish(taken.name, taken.token))
              done.append(taken.job)
            }
            return done
          }
        }
        return try await group.reduce(into: []) { $0 += $1 }
      }
      #expect(done.sorted() == Array(0..<60))
      #expect(try await jobs[0].names == ["later"])
    }
  }

  @Test("two Unicode forms of a name are two jobs")
  func twins() async throws {
    try await withStores(1) { cluster in
      let jobs = JobScheduler("mails", on: cluster[0], of: Int.self)
      for (number, name) in ["\u{E9}", "e\u{301}"].enumerated() { try await jobs.schedule(name, number) }
      let dispatcher = JobDispatcher(jobs)
      var taken: Set<Int?> = []
      for _ in 0..<2 { taken.insert(try await dispatcher.take(for: .seconds(600), waiting: .seconds(5))?.job) }
      #expect(taken == [0, 1])
    }
  }

  @Test("a job whose worker vanishes goes to another one with a higher token, and the first cannot end it any more")
  func vanished() async throws {
    try await withStores(2) { cluster in
      let jobs = JobScheduler("mails", on: cluster[0], of: String.self)
      try await jobs.schedule("a", "hello", every: .seconds(5_000))
      let first = try #require(try await JobDispatcher(jobs).take(for: .seconds(1), waiting: .seconds(60)))
      let other = JobDispatcher(JobScheduler("mails", on: cluster[1], of: String.self))
      let second = try #require(try await other.take(for: .seconds(600), waiting: .seconds(60)))
      #expect(second.job == "hello" && second.token > first.token)
      #expect(try await jobs.finish("a", first.token) == false)
      #expect(try await jobs.finish("a", second.token))
      // The next run is due after the interval.
      let timeLeft = try #require(try await cluster[0].store("jobs.mails").get("a")?.timeLeft)
      #expect(timeLeft > .seconds(4_999) && timeLeft <= .seconds(5_000))
    }
  }

  @Test("a job with a timetable is due again at its next local time, once a worker has done it")
  func timetable() async throws {
    try await withStores(1) { cluster in
      let jobs = JobScheduler("mails", on: cluster[0], of: Int.self)
      // The first run is made to be due at once, by a job of the same name that had run by now.
      try await jobs.schedule("a", 1)
      try await jobs.schedule("a", 1, repeating: .daily(at: "02:30", in: "Europe/Berlin"))
      let taken = try #require(try await JobDispatcher(jobs).take(for: .seconds(600), waiting: .seconds(60)))
      #expect(try await jobs.finish("a", taken.token))
      let timeLeft = try #require(try await cluster[0].store("jobs.mails").get("a")?.timeLeft)
      // Virtual time begins on 1 January at 01:00 in Berlin.
      #expect(abs((timeLeft + cluster.elapsed) / .seconds(1) - 5_400) < 2)
    }
  }

  @Test("a worker that gets its job late has it for its whole lease")
  func lateAnswer() async throws {
    try await withStores(3, copies: 3) {
      $0.placement?.partitions = 1
    } test: { cluster in
      let owner = try #require(cluster.members.first { $0.placement.isOwner(of: "") })
      let jobs = JobScheduler("mails", on: owner, of: Int.self)
      let dispatcher = JobDispatcher(jobs)
      for number in 0..<2 {
        try await jobs.schedule("a", number)
        // The second time, a member with a copy stands still. The answer comes when that member counts as dead.
        if number == 1 { cluster.pause(try #require(cluster.members.first { $0.id != owner.id })) }
        let taken = try #require(try await dispatcher.take(for: .seconds(1), waiting: .seconds(60)))
        let timeLeft = try #require(try await owner.store("jobs.mails").get("a")?.timeLeft)
        #expect(timeLeft > .milliseconds(300))
        #expect(try await jobs.finish("a", taken.token))
      }
    }
  }

  @Test("jobs that a dispatcher cannot read keep no worker from the others")
  func unreadable() async throws {
    try await withStores(1) { cluster in
      let others = JobScheduler("mails", on: cluster[0], of: String.self)
      for number in 0..<20 { try await others.schedule("other-\(number)", "hello") }
      let jobs = JobScheduler("mails", on: cluster[0], of: Int.self)
      try await jobs.schedule("a", 1, after: .milliseconds(500))
      let taken = try #require(try await JobDispatcher(jobs).take(for: .seconds(600), waiting: .seconds(60)))
      #expect(taken.name == "a")
    }
  }
}
