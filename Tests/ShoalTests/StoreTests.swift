import Shoal
import ShoalStore
import ShoalTesting
import TestSupport
import Testing

/// Stores in virtual time, and on sockets where threads or a real disk matter.
@Suite(.timeLimit(.minutes(20))) struct StoreTests {
  private struct Session: Codable, Sendable, Equatable {
    var user: String
    var visits = 0
  }

  @Test("what one member sets, all others read, also when its owner has crashed")
  func survives() async throws {
    try await withStores(3) { cluster in
      let stores = cluster.members.map { $0.store("sessions", of: Session.self) }
      for number in 0..<100 {
        try await stores[number % 3].set("user:\(number)", Session(user: "\(number)"), expiresAfter: .seconds(3_600))
      }
      await cluster.crash(2)
      for number in 0..<100 {
        let entry = try await stores[number % 2].get("user:\(number)")
        #expect(entry?.value == Session(user: "\(number)"))
        #expect(entry?.timeLeft ?? .zero > .seconds(3_590))
      }
    }
  }

  @Test(
    "ten minutes after its last majority call, a key survives the loss of all replicas but one again",
    .enabled(if: isOptimised))
  func majorityEnds() async throws {
    try await withStores(5, copies: 3) {
      $0.settings = .lan
      $0.placement?.partitions = 1
      $0.coordination.quorum = .expectedSize(5)
    } test: { cluster in
      let holders = cluster[0].placement.map.partitions[0].holders
      let survivor = try #require(cluster.members.first { $0.id == holders[2] })
      var store = survivor.store("things")
      store.confirmation = .majority
      var hasRule: Bool { survivor.placement.map.partitions[0].majority != nil }
      // The second round shows that the rule returns after it has ended.
      for value: UInt8 in 1...2 {
        try await store.set("key", [value])
        try await cluster.run(for: .seconds(590))
        #expect(hasRule)
        try await cluster.run(for: .seconds(20))
        #expect(!hasRule)
      }
      for member in cluster.members where holders.prefix(2).contains(member.id) { await cluster.powerOff(member) }
      #expect(try await survivor.store("things").get("key")?.value == [2])
    }
  }

  @Test("a call with the default timeout outlasts the failover of a paused coordinator", arguments: [false, true])
  func pausedCoordinator(isClient: Bool) async throws {
    try await withStores(3, copies: 3) {
      $0.settings = .lan
      $0.coordination.quorum = .expectedSize(3)
    } test: { cluster in
      let coordinator = try #require(cluster.members.first { $0.isCoordinator })
      let key = try #require((0..<100).map(String.init).first(where: coordinator.placement.isOwner))
      var store = cluster.members(except: coordinator.id)[0].store("things")
      while isClient {
        let client = try await cluster.connectClient()
        store = client.store("things")
        if client.home?.id != coordinator.id { break }
      }
      try await store.set(key, [1])
      cluster.pause(coordinator)
      try await store.set(key, [2])
      #expect(try await store.get(key)?.value == [2])
    }
  }

  @Test(
    "a write that its owner has just acknowledged alone outlives a graceful leave", arguments: [2, 3], [false, true])
  func gatheredWrites(count: Int, hasQuorum: Bool) async throws {
    try await withStores(count + (hasQuorum ? 1 : 0)) {
      if hasQuorum { $0.coordination.quorum = .expectedSize(3) }
    } test: { cluster in
      let (owner, reader) = (cluster[1], cluster[0])
      let keys = (0..<100).map(String.init).filter(owner.placement.isOwner)
      var store = owner.store("things")
      store.confirmation = .owner
      try #require(!keys.isEmpty)
      for key in keys { try await store.set(key, [1]) }
      await cluster.leave(owner)
      for key in keys { #expect(try await reader.store("things").get(key)?.value == [1]) }
    }
  }

  @Test("a change that a majority confirms does not wait for a member that hangs, and outlives its owner")
  func majority() async throws {
    try await withStores(3, copies: 3) {
      $0.placement?.partitions = 1
    } test: { cluster in
      let owner = try #require(cluster.members.first { $0.placement.isOwner(of: "") })
      let others = cluster.members(except: owner.id)
      let things = owner.store("things", of: Int.self)
      var quick = things
      quick.bytes.confirmation = .majority
      // The first such change waits for all copies.
      try await quick.set("a", 1)
      cluster.pause(others[0])
      async let slow = (things.set("b", 1), cluster.clock.now)
      try await quick.set("a", 2)
      #expect(try await quick.get("a")?.value == 2)
      try await quick.update("a") { $0 }
      let changed = cluster.clock.now
      #expect(try await slow.1 > changed + .seconds(1))
      cluster.resume(others[0])
      await cluster.crash(owner)
      for node in others { #expect(try await node.store("things", of: Int.self).get("a")?.value == 2) }
    }
  }

  @Test("a single node keeps entries too, and refuses what it cannot keep with a reason")
  func alone() async throws {
    try await withStores(1) { cluster in
      let store = cluster[0].store("things", of: String.self)
      let version = try await store.set("a", "1")
      #expect(try await store.set("a", "2", if: .hasVersion(version)) > version)
      await #expect(throws: StoreError.self) { try await store.set("a", "3", if: .hasVersion(version)) }
      await #expect(throws: StoreError.self) { try await store.set("a", "3", if: .isAbsent) }
      await #expect(throws: StoreError.self) { try await cluster[0].store("a/b").get("c") }
      try await store.set("b", "1", expiresAfter: .seconds(1_800))
      try await store.update("b") { $0.map { $0 + "2" } }
      let changed = try await store.get("b")
      #expect(changed?.value == "12" && changed?.timeLeft != nil)
      try await store.remove("a")
      #expect(try await store.get("a") == nil)
      await cluster.crash(0)
      let error = await #expect(throws: StoreError.self) { try await store.get("a") }
      #expect(error?.code == .stopped)
    }
  }

  @Test("an entry that is due later wakes its owner also when it was updated since")
  func due() async throws {
    try await withStores(1) { cluster in
      let store = cluster[0].store("reminders", of: String.self)
      try await store.set("a", "1", dueAfter: .seconds(1))
      try await store.update("a") { $0.map { $0 + "2" } }
      let (woken, wake) = AsyncStream.makeStream(of: String.self)
      cluster.task(on: 0) { _ in
        await store.handleDue { entry in
          wake.yield(entry.value)
          return nil
        }
      }
      #expect(await woken.first { _ in true } == "12")
    }
  }

  @Test("two members keep entries with a quorum when a third, which gets none, votes with them")
  func witness() async throws {
    try await withStores(3) { configuration in
      configuration.coordination.quorum = .expectedSize(3)
      if configuration.name.hasSuffix("2") { configuration.tags["weight"] = "0" }
    } test: { cluster in
      let owners = [cluster[0].id, cluster[1].id]
      try await cluster.wait {
        cluster[0].placement.map.partitions.allSatisfy { $0.moves.isEmpty && Set($0.holders) == Set(owners) }
      }
      let store = cluster[0].store("things", of: Int.self)
      for number in 0..<20 { try await store.set("\(number)", number) }
      await cluster.crash(1)
      for number in 0..<20 { #expect(try await store.get("\(number)")?.value == number) }
      try await store.set("0", 1)
    }
  }

  private struct Add: EntryUpdate {
    var number: Int
    func apply(to sum: inout UpdatedEntry<Int>) -> Int {
      sum.value = (sum.value ?? 0) + number
      return sum.value ?? 0
    }
  }

  @Test("updates that owners carry out are each counted once, also while an owner dies")
  func ownersUpdate() async throws {
    try await withStores(4) { cluster in
      for node in cluster.members { node.handlers.onUpdate(Add.self) }
      let answers = try await withThrowingTaskGroup(of: [Int].self) { group in
        for node in cluster.members[..<3] {
          group.addTask {
            let store = node.store("sums", of: Int.self)
            var answers: [Int] = []
            for number in 0..<200 { answers.append(try await store.update("key-\(number % 8)", Add(number: 1))) }
            return answers
          }
        }
        group.addTask {
          try await cluster.run(for: .milliseconds(20))
          await cluster.crash(3)
          return []
        }
        return try await group.reduce(into: []) { $0 += $1 }
      }
      #expect(answers.sorted() == (1...75).flatMap { Array(repeating: $0, count: 8) })
    }
  }

  @Test("who follows a store gets all of it, then each change, also after an owner has died")
  func changes() async throws {
    try await withStores(3) { cluster in
      let stores = cluster.members.map { $0.store("things", of: Int.self) }
      for number in 0..<50 { try await stores[2].set("a/\(number)", number) }
      try await stores[2].set("b/1", 1)
      var seen: [String: Int] = [:]
      var changes = stores[0].changes(under: "a/").makeAsyncIterator()
      while let change = await changes.next(), change != .caughtUp {
        if case .set(let key, let entry) = change { seen[key] = entry.value }
      }
      #expect(seen.count == 50 && seen["a/7"] == 7)
      #expect(try await stores[1].entries(under: "a/").count == 50)
      await cluster.crash(2)
      try await stores[1].set("a/7", 70)
      try await stores[1].remove("a/8")
      while seen["a/7"] != 70 || seen["a/8"] != nil {
        switch try #require(await changes.next()) {
        case .set(let key, let entry): seen[key] = entry.value
        case .removed(let key): seen[key] = nil
        case .caughtUp: break
        }
      }
      for node in cluster.members { await cluster.crash(node) }
      #expect(await changes.next() == nil)
    }
  }

  @Test("a reader gets all entries, although few are loaded ahead of it")
  func limitedChanges() async throws {
    try await withStores(2) { cluster in
      let keys = (0..<300).map { "\($0)" }
      for key in keys { try await cluster[0].store("things").set(key, Array(repeating: 7, count: 1_000)) }
      var read: [String] = []
      reading: for await change in cluster[1].store("things").changes(under: "", byteLimit: 5_000) {
        switch change {
        case .set(let key, let entry):
          #expect(entry.value.count == 1_000)
          read.append(key)
        case .removed(let key): Issue.record("\(key) was not removed")
        case .caughtUp: break reading
        }
      }
      #expect(read.sorted() == keys.sorted())
    }
  }

  @Test("a full member removes entries that may go, those first that nobody has used, and refuses others")
  func eviction() async throws {
    try await withStores(1) {
      $0.placement?.storeMemoryLimit = 100_000
    } test: { cluster in
      var cache = cluster[0].store("cache")
      cache.isEvictable = true
      let value = [UInt8](repeating: 1, count: 1_000)
      for number in 0..<500 {
        try await cache.set("\(number)", value)
        #expect(try await cache.get("0") != nil)
      }
      #expect(try await cache.get("1") == nil)
      #expect(try await cache.get("499") != nil)
      for number in 0..<80 { try await cluster[0].store("kept").set("\(number)", value) }
      await #expect(throws: StoreError.self) {
        for number in 80..<200 { try await cluster[0].store("kept").set("\(number)", value) }
      }
      #expect(try await cluster[0].store("kept").entries().count >= 80)
    }
  }
}
