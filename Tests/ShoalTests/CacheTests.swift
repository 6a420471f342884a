import Shoal
import ShoalRecipes
import ShoalTesting
import Synchronization
import Testing

/// A cache whose values are slow to make, while their sources change.
@Suite(.timeLimit(.minutes(20))) struct CacheTests {
  private func cache(on mesh: Mesh, named name: String = "pages") -> ClusterCache<Int> {
    ClusterCache(name, on: mesh, of: Int.self, timeToLive: .seconds(600), timeout: .seconds(5))
  }

  @Test("a value that was being made when it was removed is kept nowhere")
  func removed() async throws {
    try await withStores(2) { cluster in
      let caches = cluster.members.map { cache(on: $0) }
      for round in 0..<20 {
        let key = "page-\(round)"
        let old = try await caches[round % 2].value(for: key) {
          try await caches[1].remove(key)
          return 1
        }
        #expect(old == 1)
        for cache in caches { #expect(try await cache.value(for: key) { 2 } == 2) }
      }
    }
  }

  /// Makes values. The first attempt fails, but only after `endFirst()`.
  private final class Maker: Sendable {
    private let made = Mutex(0)
    private let (work, worker) = AsyncStream.makeStream(of: Void.self)

    var count: Int { made.withLock { $0 } }

    func endFirst() { worker.yield() }

    func make() async throws -> Int {
      let number = made.withLock {
        $0 += 1
        return $0
      }
      guard number == 1 else { return number }
      for await _ in work { break }
      throw CancellationError()
    }
  }

  @Test("many readers of one member make a missing value once, and when that fails the next one makes it")
  func readers() async throws {
    try await withStores(2) { cluster in
      let cache = cache(on: cluster[0])
      let maker = Maker()
      let values = await withTaskGroup(of: Int?.self) { group in
        for _ in 0..<100 { group.addTask { try? await cache.value(for: "a") { try await maker.make() } } }
        try? await cluster.run(for: .milliseconds(100))
        maker.endFirst()
        return await group.reduce(into: []) { $0.append($1) }
      }
      #expect(maker.count == 2)
      #expect(values.count { $0 == 2 } == 99)
    }
  }

  @Test("a store that does not answer costs readers a moment, and then nothing for a while")
  func silentStore() async throws {
    try await withStores(1) { cluster in
      await cluster.crash(0)
      // The only seed has stopped. So this member is in no cluster, and keys have no owners.
      let node = try await cluster.addMember()
      let cache = ClusterCache("pages", on: node, of: Int.self, timeToLive: .seconds(600))
      let begun = cluster.clock.now
      for number in 0..<50 { #expect(try await cache.value(for: "\(number)") { number } == number) }
      #expect(cluster.clock.now - begun < .seconds(2))
    }
  }

  @Test("a removal leaves no entry, and reaches caches of version 0.2, which follow the typed changes of the store")
  func removedForEarlierRelease() async throws {
    try await withStores(2) {
      $0.placement?.partitions = 1
    } test: { cluster in
      let (owner, other) = cluster[0].placement.isOwner(of: "") ? (cluster[0], cluster[1]) : (cluster[1], cluster[0])
      let cache = cache(on: owner)
      #expect(try await cache.value(for: "a") { 1 } == 1)
      let store = other.store("cache.pages", of: Int.self)
      var changes = store.changes().makeAsyncIterator()
      while await changes.next() != .caughtUp {}
      for key in ["never cached", "a"] { try await cache.remove(key) }
      try #require(try await store.bytes.keys() == [])
      #expect(await changes.next() == .removed("a"))
    }
  }

  @Test("after a removal, no reader gets a value that was begun before, also while the store is not asked")
  func removedInSilence() async throws {
    try await withStores(2) {
      $0.placement?.partitions = 1
    } test: { cluster in
      let (owner, other) = cluster[0].placement.isOwner(of: "") ? (cluster[0], cluster[1]) : (cluster[1], cluster[0])
      let cache = ClusterCache("pages", on: other, of: Int.self, timeToLive: .seconds(600))
      cluster.pause(owner)
      // Nobody answers, so the cache does not ask the owner again for five seconds.
      #expect(try await cache.value(for: "b") { 0 } == 0)
      cluster.resume(owner)
      let (begun, begin) = AsyncStream.makeStream(of: Void.self)
      let (work, worker) = AsyncStream.makeStream(of: Void.self)
      async let old = cache.value(for: "a") {
        begin.yield()
        for await _ in work { break }
        return 1
      }
      _ = await begun.first { true }
      try await cache.remove("a")
      // If the next reader waits for the old value, it gets that now.
      let release = cluster.task(on: other) { mesh in
        try await mesh.clock.sleep(for: .milliseconds(200))
        worker.yield()
      }
      #expect(try await cache.value(for: "a") { 2 } == 2)
      try await release.value
      _ = try await old
    }
  }

  @Test("names with slashes and keys of any length are cached, and none is taken for another")
  func names() async throws {
    try await withStores(2) { cluster in
      let long = String(repeating: "x", count: 600)
      for name in ["shop/pages", "shop", String(repeating: "n", count: 200)] {
        let caches = cluster.members.map { cache(on: $0, named: name) }
        let keys = ["", "a/b", "line\n", "é", "e\u{301}", long, long + "y", String(long.prefix(512))]
        for (number, key) in keys.enumerated() {
          for cache in caches { #expect(try await cache.value(for: key) { number } == number) }
        }
        for (number, key) in keys.enumerated() {
          for cache in caches { #expect(try await cache.value(for: key) { -1 } == number) }
        }
        try await caches[0].remove(long)
        #expect(try await caches[1].value(for: long) { 100 } == 100)
      }
    }
  }
}
