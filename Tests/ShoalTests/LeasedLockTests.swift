import Shoal
import ShoalRecipes
import ShoalTesting
import Testing

/// Cluster locks of programs that are no members, and ask any member for them.
@Suite(.timeLimit(.minutes(20))) struct LeasedLockTests {
  @Test("every member tells who holds a lock and since when, through renewals at other members")
  func holders() async throws {
    try await withStores(3, copies: 3) { cluster in
      let (locks, clock) = (cluster.members.map { LeasedLock("job", on: $0) }, cluster[0].clock)
      let grant = try #require(try await locks[1].take(for: .seconds(10), waiting: .seconds(30), as: "backup.sh"))
      let taken = clock.timeSince1970
      let task = cluster.task {
        try await ClusterLock("task", on: cluster[2]).withLock { _ in try await clock.sleep(for: .seconds(600)) }
      }
      for turn in 0..<12 {
        try await cluster.run(for: .seconds(4))
        let held = try await LockStatus.all(on: cluster[turn % 3])
        #expect(held.map(\.name) == ["job", "task"])
        #expect(held.map(\.origin.member) == [1, 2].map { cluster[$0].myself.name })
        #expect(held.map(\.origin.description) == ["backup.sh", nil])
        #expect(held.allSatisfy { $0.since.map { (taken - .seconds(1)...taken + .seconds(1)).contains($0) } == true })
        _ = try #require(try await locks[turn % 3].prolong(grant.token, by: .seconds(10)))
      }
      task.cancel()
      // Members of 0.5 renew and release a lock only by this exact value.
      let entries = cluster[0].store("locks", of: String.self)
      #expect(try await entries.get("job")?.value == "client \(grant.token)")
      #expect(try await locks[0].release(grant.token))
      #expect(try await LockStatus.named("job", on: cluster[0]) == nil)
      let notes = cluster[0].store("shoal.locks.holders", of: String.self)
      try await cluster.run(for: .seconds(1))
      #expect(try await notes.get("job") == nil)
      // The next holder, at a member of 0.5, does not inherit a note that was left behind.
      try await notes.set("job", "\t\(grant.token)\tnode-1\tbackup.sh")
      let next = try await entries.set("job", "new client 7")
      let origin = try await LockStatus.named("job", on: cluster[0])?.origin
      #expect(origin?.token == next && origin?.description == nil)
      #expect(try await locks[0].prolong(next, by: .seconds(10)) != nil)
    }
  }

  @Test("programs outside of the cluster and tasks of members are mutually exclusive, each with a higher token")
  func exclusion() async throws {
    try await withStores(3, copies: 3) { cluster in
      let locks = cluster.members.map { LeasedLock("job", on: $0) }
      let first = try #require(try await locks[0].take(for: .seconds(60), waiting: .zero))
      #expect(first.timeLeft <= .seconds(54))
      #expect(try await locks[1].take(for: .seconds(60), waiting: .zero) == nil)
      // The token is enough to go on at another member, any number of times.
      for lock in locks + locks {
        #expect(try await lock.prolong(first.token, by: .seconds(60))?.token == first.token)
      }
      let (begun, begin) = AsyncStream.makeStream(of: UInt64.self)
      let (work, worker) = AsyncStream.makeStream(of: Void.self)
      let task = cluster.task(on: 1) { _ in
        try await ClusterLock("job", on: cluster[1]).withLock { token in
          begin.yield(token)
          for await _ in work {}
        }
      }
      #expect(try await locks[2].release(first.token))
      let second = try #require(await begun.first { _ in true })
      #expect(second > first.token)
      #expect(try await locks[0].take(for: .seconds(60), waiting: .zero) == nil)
      // Neither the former holder nor a program that has seen the task's token can interfere.
      for token in [first.token, second] {
        #expect(try await locks[0].prolong(token, by: .seconds(60)) == nil)
        #expect(try await locks[0].release(token) == false)
      }
      async let third = locks[0].take(for: .seconds(60), waiting: .seconds(120))
      worker.finish()
      try await task.value
      #expect(try #require(try await third).token > second)
    }
  }

  @Test("a program that vanishes loses the lock when its lease ends, and not when the member dies that it has asked")
  func lease() async throws {
    try await withStores(3, copies: 3) { cluster in
      let begun = cluster.clock.now
      let first = try #require(try await LeasedLock("job", on: cluster[2]).take(for: .seconds(4), waiting: .zero))
      await cluster.crash(2)
      let second = try #require(
        try await LeasedLock("job", on: cluster[0]).take(for: .seconds(1), waiting: .seconds(60)))
      #expect(second.token > first.token)
      #expect(cluster.clock.now - begun >= .seconds(4))
      #expect(try await LeasedLock("job", on: cluster[1]).prolong(first.token, by: .seconds(4)) == nil)
    }
  }

  @Test("programs that do not wait get free locks, also when hundreds of them ask at once")
  func withoutWaiting() async throws {
    try await withStores(1) { cluster in
      let taken = try await withThrowingTaskGroup(of: Bool.self) { group in
        for number in 0..<500 {
          group.addTask {
            try await LeasedLock("job \(number)", on: cluster[0]).take(for: .seconds(600), waiting: .zero) != nil
          }
        }
        return try await group.reduce(into: 0) { $0 += $1 ? 1 : 0 }
      }
      #expect(taken == 500)
    }
  }

  @Test("in a cluster of one, a lock is free as soon as its lease has ended")
  func alone() async throws {
    try await withStores(1) { cluster throws in
      let lock = LeasedLock("job", on: cluster[0])
      let begun = cluster.clock.now
      #expect(try await lock.take(for: .seconds(1), waiting: .zero) != nil)
      #expect(try await lock.take(for: .seconds(1), waiting: .seconds(60)) != nil)
      // Without news of the end, the second call would look again after 20 seconds.
      #expect(cluster.clock.now - begun < .seconds(3))
    }
  }

  @Test("a program that goes away while it waits does not get the lock")
  func cancelled() async throws {
    try await withStores(2) { cluster in
      let lock = LeasedLock("job", on: cluster[0])
      let holder = try #require(try await lock.take(for: .seconds(600), waiting: .zero))
      let waiting = cluster.task(on: 0) { _ in try await lock.take(for: .seconds(600), waiting: .seconds(600)) }
      try await cluster.run(for: .seconds(1))
      waiting.cancel()
      await #expect(throws: CancellationError.self) { try await waiting.value }
      #expect(try await lock.release(holder.token))
      #expect(try await LeasedLock("job", on: cluster[1]).take(for: .seconds(1), waiting: .seconds(60)) != nil)
    }
  }

  @Test("where members keep no stores, a program is told so, and not that another one has the lock")
  func noStores() async throws {
    try await withCluster(1) { cluster in
      let refusal = await #expect(throws: StoreError.self) {
        try await LeasedLock("job", on: cluster[0]).take(for: .seconds(1), waiting: .zero)
      }
      #expect(refusal?.code == .noStores)
    }
  }
}
