import Shoal
import ShoalRecipes
import ShoalTesting
import TestSupport
import Testing

/// `ClusterLock` in virtual time.
@Suite(.timeLimit(.minutes(20))) struct LockTests {
  @Test("a task that is cancelled while it has the lock keeps it until it ends, and returns what it has done")
  func cancelledHolder() async throws {
    try await withStores(3, copies: 3) { cluster throws in
      let (begun, begin) = AsyncStream.makeStream(of: Void.self)
      let (work, worker) = AsyncStream.makeStream(of: Void.self)
      let task = cluster.task(on: 0) { _ in
        try await ClusterLock("job", on: cluster[0]).withLock { _ in
          begin.yield()
          for await _ in work {}
          return Task.isCancelled
        }
      }
      _ = await begun.first { true }
      task.cancel()
      #expect(try await task.value)
      worker.finish()
    }
  }

  @Test("a task that is cancelled before it has the lock does not run its work, and others get the lock")
  func cancelledBefore() async throws {
    try await withStores(1) { cluster in
      let lock = ClusterLock("job", on: cluster[0])
      let task = cluster.task(on: 0) { _ in
        unsafe withUnsafeCurrentTask { unsafe $0?.cancel() }
        try await lock.withLock { _ in _ = Issue.record("the work runs") }
      }
      await #expect(throws: CancellationError.self) { try await task.value }
      try await lock.withLock { _ in }
    }
  }

  @Test("a task that is cancelled while it waits for the lock gives up, and those behind it get the lock")
  func cancelledWaiter() async throws {
    try await withStores(3, copies: 3) { cluster in
      let lock = ClusterLock("job", on: cluster[0])
      let (begun, begin) = AsyncStream.makeStream(of: Void.self)
      let (work, worker) = AsyncStream.makeStream(of: Void.self)
      let holder = cluster.task(on: 0) { _ in
        try await lock.withLock { _ in
          begin.yield()
          for await _ in work {}
        }
      }
      _ = await begun.first { true }
      let impatient = [lock, ClusterLock("job", on: cluster[1])].enumerated().map { place, lock in
        cluster.task(on: place) { _ in try await lock.withLock { _ in } }
      }
      let patient = cluster.task(on: 0) { _ in try await lock.withLock { _ in true } }
      try await cluster.run(for: .seconds(1))
      for task in impatient {
        task.cancel()
        await #expect(throws: CancellationError.self) { try await task.value }
      }
      worker.finish()
      try await holder.value
      #expect(try await patient.value)
    }
  }

  /// A change returns when all copies have it. A member that stands still delays it until that member counts as dead, which takes longer than the
  /// lease.
  @Test("tasks whose answers come after the end of their lease have the lock one after the other")
  func lateAnswer() async throws {
    try await withStores(3, copies: 3) { cluster in
      let holders = LockHolders()
      cluster.pause(2)
      try await withThrowingTaskGroup { group in
        for number in 0..<2 {
          group.addTask {
            // The second task asks when the first task's lease is over. Each task holds the lock long enough for an overlap to show.
            try await cluster.clock.sleep(for: .milliseconds(1_200 * number))
            try await ClusterLock("job", on: cluster[number], lease: .seconds(1)).withLock { token in
              holders.enter(token)
              defer { holders.leave() }
              try await cluster.clock.sleep(for: .milliseconds(500))
            }
          }
        }
        try await group.waitForAll()
      }
      #expect(holders.most == 1 && holders.tokens.count == 2)
    }
  }

  @Test("the task of a member that is cut off ends before another one begins")
  func cutOff() async throws {
    try await withStores(3, copies: 3) {
      $0.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
    } test: { cluster in
      let holders = LockHolders()
      let (begun, begin) = AsyncStream.makeStream(of: Void.self)
      let (work, worker) = AsyncStream.makeStream(of: Void.self)
      defer { worker.finish() }
      let lost = cluster.task(on: 2) { _ in
        try await ClusterLock("job", on: cluster[2], lease: .seconds(4)).withLock { token in
          holders.enter(token)
          defer { holders.leave() }
          begin.yield()
          // Waits until the task is cancelled.
          for await _ in work {}
        }
      }
      _ = await begun.first { true }
      cluster.partition([0, 1], from: [2])
      try await ClusterLock("job", on: cluster[0]).withLock { token in
        holders.enter(token)
        holders.leave()
      }
      #expect(holders.most == 1)
      await #expect(throws: LockLostError.self) { try await lost.value }
    }
  }

  @Test("a task that was cancelled since its lock was nearly over is told so, also when the store answers after all")
  func lateRenewal() async throws {
    try await withStores(2) {
      $0.placement?.partitions = 1
      $0.detection.toleratedFreeze = .seconds(30)
      $0.detection.toleratedPause = .seconds(30)
    } test: { cluster in
      let owner = try #require(cluster.members.first { $0.placement.isOwner(of: "") })
      let holder = try #require(cluster.members.first { $0.id != owner.id })
      let (work, worker) = AsyncStream.makeStream(of: Void.self)
      defer { worker.finish() }
      await #expect(throws: LockLostError.self) {
        try await ClusterLock("job", on: holder, lease: .seconds(4)).withLock { token in
          cluster.pause(owner)
          // Waits until the task is cancelled.
          for await _ in work {}
          cluster.resume(owner)
          // Attempts to prolong the lock arrive only now. Their answers come before those of these calls.
          while try await holder.store("locks").get("job")?.version == token {}
          for _ in 0..<10 { _ = try await holder.store("locks").get("job") }
          try Task.checkCancellation()
        }
      }
    }
  }

  @Test("a lock waits quietly for an entry that cannot be read, as from a member with another serializer")
  func unreadableHolder() async throws {
    try await withStores(1) { cluster in
      try await cluster[0].store("locks").set("job", [0xFF], expiresAfter: .seconds(2))
      let begun = cluster.clock.now
      try await ClusterLock("job", on: cluster[0]).withLock { _ in }
      #expect(cluster.clock.now - begun >= .milliseconds(1_999))
      // The owner logs keys that get more than 1,000 calls a second.
      #expect(cluster.logCount(with: "locks/job") == 0)
    }
  }

  @Test("a member that uses a lock again and again lets others have it in between")
  func fairness() async throws {
    try await withStores(3, copies: 3) { cluster in
      let holders = LockHolders()
      try await withThrowingTaskGroup { group in
        for (name, node) in cluster.members.enumerated() {
          group.addTask {
            for _ in 0..<40 {
              try await ClusterLock("job", on: node).withLock { holders.enter($0, as: name) }
            }
          }
        }
        try await group.waitForAll()
      }
      // By then, all three members must have had the lock.
      #expect(Set(holders.names[20..<40]).count == 3)
    }
  }

  @Test("a lock throws where the members have no more room, even in the reserve for locks")
  func full() async throws {
    try await withStores(3, copies: 3) {
      $0.placement?.storeMemoryLimit = 100_000
    } test: { cluster in
      let fill = cluster[0].store("locks")
      var error: StoreError?
      for number in 0..<10_000 where error == nil {
        do throws(StoreError) { try await fill.set("\(number)", []) } catch let refusal { error = refusal }
      }
      #expect(error?.code == .full)
      let refusal = await #expect(throws: StoreError.self) {
        try await ClusterLock("job", on: cluster[0]).withLock { _ in }
      }
      #expect(refusal?.code == .full)
    }
  }

  @Test("a task returns soon after its work, also when the lock cannot be given back")
  func storeIsAway() async throws {
    try await withStores(3, copies: 3) { cluster in
      let end = try await ClusterLock("job", on: cluster[0]).withLock { _ in
        for place in 1...2 { cluster.pause(place) }
        return cluster.clock.now
      }
      #expect(cluster.clock.now - end < .seconds(5))
    }
  }

  @Test("waiting for the end of an entry ends when it is removed, when its life is over, and with the waiting task")
  func waitingForAbsence() async throws {
    try await withStores(3, copies: 3) { cluster in
      let store = cluster[1].store("things", of: Int.self)
      try await store.waitUntilAbsent("a")
      try await store.set("a", 1)
      try await store.set("ab", 1)
      let removal = cluster.task(on: 1) { _ in try await store.waitUntilAbsent("a") }
      try await cluster.run(for: .seconds(1))
      try await store.remove("a")
      try await removal.value
      try await store.set("a", 1, expiresAfter: .milliseconds(100))
      try await store.waitUntilAbsent("a")
      let cancelled = cluster.task(on: 1) { _ in try await store.waitUntilAbsent("ab") }
      try await cluster.run(for: .seconds(1))
      cancelled.cancel()
      try await cancelled.value
      #expect(try await store.get("ab") != nil)
    }
  }
}
