import Shoal
import ShoalRecipes
import ShoalTesting
import Synchronization
import Testing

/// Many callers at one member that wait for one lock.
@Suite(.timeLimit(.minutes(20))) struct LockQueueTests {
  /// The numbers of the waiters, in the order in which they got the lock.
  private final class Order: Sendable {
    let numbers = Mutex<[Int]>([])
    var all: [Int] { numbers.withLock { $0 } }
  }

  private func calls(of mesh: Mesh) -> UInt64 { mesh.store("locks").callCount }

  @Test(
    "1,000 waiters cost as few store calls as one, and get the lock in the order in which they asked",
    arguments: [false, true])
  func crowd(areTasks: Bool) async throws {
    try await withStores(2) { cluster in
      let (lock, order) = (LeasedLock("job", on: cluster[0]), Order())
      let holder = try #require(try await lock.take(for: .seconds(2), waiting: .zero))
      var before = calls(of: cluster[0])
      let waiters = (0..<1_000).map { number in
        cluster.task(on: 0) { mesh in
          let work: @Sendable (UInt64) async throws -> Void = { _ in
            order.numbers.withLock { $0.append(number) }
            try await mesh.clock.sleep(for: .milliseconds(100))
          }
          if areTasks { return try await ClusterLock("job", on: mesh).withLock(work) }
          let grant = try #require(try await lock.take(for: .seconds(10), waiting: .seconds(600)))
          try await work(grant.token)
          _ = try await lock.release(grant.token)
        }
      }
      for _ in 0..<5 {
        try await cluster.run(for: .seconds(1))
        try #require(try await lock.prolong(holder.token, by: .seconds(2)) != nil)
      }
      #expect(calls(of: cluster[0]) - before <= 30)

      before = calls(of: cluster[0])
      #expect(try await lock.release(holder.token))
      try await waiters[19].value
      #expect(order.all.prefix(20) == Array(0..<20)[...])
      #expect(calls(of: cluster[0]) - before <= 20 * 12)

      before = calls(of: cluster[0])
      for waiter in waiters.dropFirst(25) { waiter.cancel() }
      for waiter in waiters.dropFirst(25) { await #expect(throws: CancellationError.self) { try await waiter.value } }
      try await waiters[24].value
      #expect(order.all == Array(0..<25) && calls(of: cluster[0]) - before <= 6 * 12)
    }
  }

  @Test("a queued caller gives up at its own time, and a caller without a wait never queues")
  func timeLimits() async throws {
    try await withStores(2) { cluster in
      let lock = LeasedLock("job", on: cluster[0])
      let holder = try #require(try await lock.take(for: .seconds(600), waiting: .zero))
      let begun = cluster.clock.now
      let waiters = [3, 1, 60, 2].map { seconds in
        cluster.task(on: 0) { mesh in
          let grant = try await lock.take(for: .seconds(600), waiting: .seconds(seconds))
          return (isGranted: grant != nil, tenths: Int((mesh.clock.now - begun) / .milliseconds(100)))
        }
      }
      try await cluster.run(for: .milliseconds(500))
      #expect(try await lock.take(for: .seconds(1), waiting: .zero) == nil)
      #expect(cluster.clock.now - begun < .milliseconds(550))
      try await cluster.run(for: .milliseconds(4_500))
      #expect(try await lock.release(holder.token))
      for (waiter, expected) in zip(waiters, [(false, 30), (false, 10), (true, 50), (false, 20)]) {
        #expect(try await waiter.value == expected)
      }
    }
  }

  @Test("a queued caller is told when the store cannot be reached, and not that the lock is held")
  func unreachable() async throws {
    try await withStores(3, copies: 3) {
      $0.coordination.quorum = .expectedSize(3)
    } test: { cluster in
      cluster.partition([0], from: [1, 2])
      try await cluster.run(for: .seconds(40))
      let lock = LeasedLock("job", on: cluster[0])
      let first = cluster.task(on: 0) { _ in try await lock.take(for: .seconds(10), waiting: .seconds(600)) }
      try await cluster.run(for: .seconds(1))
      await #expect(throws: StoreError.self) { try await lock.take(for: .seconds(10), waiting: .seconds(1)) }
      cluster.heal()
      #expect(try await first.value != nil)
    }
  }
}
