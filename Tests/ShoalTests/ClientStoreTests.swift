import Shoal
import ShoalTesting
import Testing

/// Stores and placement for processes that are no members.
@Suite(.timeLimit(.minutes(20))) struct ClientStoreTests {
  private struct Cart: Codable, Sendable, Equatable { var items: [String] = [] }

  private struct Add: EntryUpdate {
    var number: Int
    func apply(to sum: inout UpdatedEntry<Int>) -> Int {
      sum.value = (sum.value ?? 0) + number
      return sum.value ?? 0
    }
  }

  /// Runs a test with members that keep stores, and a client.
  private func run(
    _ count: Int, partitions: Int = 16, test: @escaping @Sendable (TestCluster, MeshClient) async throws -> Void
  ) async throws {
    try await withStores(count) { configuration in
      configuration.placement?.partitions = partitions
      configuration.handlers.onUpdate(Add.self)
    } test: { cluster in
      try await test(cluster, cluster.connectClient { $0.client.refreshInterval = .milliseconds(50) })
    }
  }

  /// Code of a service that knows nothing but a store.
  private func shop(with carts: Store<Cart>) async throws {
    #expect(try await carts.get("ann") == nil)
    let version = try await carts.set("ann", Cart(items: ["tea"]), if: .isAbsent)
    let refused = await #expect(throws: StoreError.self) { try await carts.set("ann", Cart(), if: .isAbsent) }
    #expect(refused?.code == .conditionFailed && refused?.mayBeApplied == false)
    #expect(try await carts.set("ann", Cart(), expiresAfter: .seconds(60), if: .hasVersion(version)) > version)
    try await carts.update("ann") { cart in Cart(items: (cart?.items ?? []) + ["milk"]) }
    let cart = try await carts.get("ann")
    #expect(cart?.value == Cart(items: ["milk"]))
    #expect((Duration.seconds(59)...Duration.seconds(60)).contains(cart?.timeLeft ?? .zero))
    #expect(try await carts.entries(under: "a").keys.sorted() == ["ann"])
    try await carts.remove("ann")
    #expect(try await carts.get("ann") == nil)
    let long = await #expect(throws: StoreError.self) { try await carts.get(String(repeating: "k", count: 513)) }
    #expect(long?.code == .invalidInput)
  }

  @Test("code that is written for a store works at a member and in a client, and both have the same entries")
  func sameCode() async throws {
    try await run(3) { cluster, client in
      try await shop(with: cluster[1].store("carts", of: Cart.self))
      let carts = client.store("carts", of: Cart.self)
      try await shop(with: carts)
      for number in 0..<50 { try await carts.set("user:\(number)", Cart(items: ["\(number)"])) }
      #expect(try await cluster[2].store("carts", of: Cart.self).get("user:7")?.value == Cart(items: ["7"]))
      #expect(try await carts.entries().count == 50)
      #expect(try await client.store("sums", of: Int.self).update("all", Add(number: 5)) == 5)
      #expect(try await cluster[0].store("sums", of: Int.self).update("all", Add(number: 2)) == 7)
      await client.close()
      let closed = await #expect(throws: StoreError.self) { try await carts.set("ann", Cart()) }
      #expect(closed?.code == .stopped && closed?.mayBeApplied == false)
    }
  }

  /// Runs a test with a client that calls owners, and a key that its home neither owns nor replicates.
  private func runCallingOwners(
    test: @escaping @Sendable (TestCluster, MeshClient, _ key: String, _ owner: Mesh) async throws -> Void
  ) async throws {
    try await withStores(3) { cluster in
      let client = try await cluster.connectClient { $0.client.callsOwners = true }
      let (home, placement) = (try #require(client.home?.id), cluster[0].placement)
      let key = try #require((0..<100).map { "key-\($0)" }.first { !placement.holders(of: $0).contains(home) })
      try await test(cluster, client, key, try #require(cluster.members.first { $0.id == placement.owner(of: key) }))
    }
  }

  @Test("a client that calls owners does not wait for its home, and its writes go on while the owner leaves")
  func straightToOwner() async throws {
    try await runCallingOwners { cluster, client, key, owner in
      let (store, home) = (client.store("numbers", of: Int.self), try cluster.members(homeFirst: client)[0])
      for number in 0..<5 {
        try await store.set(key, number)
        try await cluster.run(for: .milliseconds(10))
      }
      cluster.setLink(from: "client", to: home, delay: .milliseconds(200))
      let start = cluster.elapsed
      try await store.set(key, 5)
      #expect(cluster.elapsed - start < .milliseconds(10))
      cluster.setLink(from: "client", to: home)
      async let departure: Void = cluster.leave(owner)
      for number in 6..<200 {
        try await store.set(key, number)
        try await cluster.run(for: .milliseconds(10))
      }
      await departure
      #expect(try await home.store("numbers", of: Int.self).get(key)?.value == 199)
    }
  }

  @Test("a client that cannot reach an owner writes through its home, without a failure or a wait")
  func unreachableOwner() async throws {
    try await runCallingOwners { cluster, client, key, owner in
      cluster.partition(["client"], from: [owner])
      for number in 0..<120 {
        let start = cluster.elapsed
        try await client.store("numbers", of: Int.self).set(key, number)
        #expect(cluster.elapsed - start < .milliseconds(10))
        try await cluster.run(for: .milliseconds(100))
      }
    }
  }

  @Test("when the link to an owner breaks in use, failed writes say that they may be applied, and later ones succeed")
  func ownerLinkBreaks() async throws {
    try await runCallingOwners { cluster, client, key, owner in
      let store = client.store("numbers", of: Int.self)
      var failures: [Int] = []
      for number in 0..<200 {
        if number == 20 { cluster.partition(["client"], from: [owner]) }
        do throws(StoreError) { try await store.set(key, number) } catch {
          #expect(error.mayBeApplied)
          failures.append(number)
        }
        try await cluster.run(for: .milliseconds(100))
      }
      #expect(failures.allSatisfy { $0 == 20 }, "\(failures)")
      #expect(try await owner.store("numbers", of: Int.self).get(key)?.value == 199)
    }
  }

  @Test("a client's changes all succeed while its home leaves, and each is made once")
  func leavingHome() async throws {
    try await run(3) { cluster, client in
      let sums = client.store("sums", of: Int.self)
      let home = try #require(cluster.members.first { $0.id == client.home?.id })
      async let departure: Void = cluster.leave(home)
      var count = 0
      while home.phase != .stopped || count < 500 {
        count += 1
        #expect(try await sums.update("key-\(count % 8)", Add(number: 1)) == (count + 7) / 8)
      }
      await departure
      #expect(client.home?.id != home.id)
    }
  }

  @Test("when its home dies, a client is told which changes may have been made, and all others are made once")
  func dyingHome() async throws {
    try await run(3) { cluster, client in
      let sums = client.store("sums", of: Int.self)
      let home = try #require(cluster.members.first { $0.id == client.home?.id })
      let (made, doubtful) = try await withThrowingTaskGroup(of: (made: Int, doubtful: Int).self) { group in
        for _ in 0..<8 {
          group.addTask {
            var (made, doubtful) = (0, 0)
            for _ in 0..<100 {
              do throws(StoreError) {
                _ = try await sums.update("all", Add(number: 1))
                made += 1
              } catch {
                #expect(error.mayBeApplied)
                doubtful += 1
              }
              if made == 30 { await cluster.crash(home) }
            }
            return (made, doubtful)
          }
        }
        return try await group.reduce(into: (0, 0)) { $0 = ($0.0 + $1.made, $0.1 + $1.doubtful) }
      }
      #expect(made + doubtful == 800)
      // Each task has at most one change under way when the home dies.
      #expect(doubtful <= 8)
      let sum = try await sums.get("all")?.value ?? 0
      #expect((made...(made + doubtful)).contains(sum))
    }
  }

  @Test("a client gets the entries of a store, then each change, also after its home has died")
  func changes() async throws {
    try await run(3) { cluster, client in
      let things = client.store("things", of: Int.self)
      for number in 0..<20 { try await cluster[1].store("things", of: Int.self).set("a/\(number)", number) }
      try await things.set("b/1", 1)
      var seen: [String: Int] = [:]
      var changes = things.changes(under: "a/").makeAsyncIterator()
      while let change = await changes.next(), change != .caughtUp {
        if case .set(let key, let entry) = change { seen[key] = entry.value }
      }
      #expect(seen.count == 20)
      let home = try #require(cluster.members.firstIndex { $0.id == client.home?.id })
      await cluster.crash(home)
      let other = cluster[(home + 1) % 3].store("things", of: Int.self)
      try await other.set("a/7", 70)
      try await other.remove("a/8")
      while seen["a/7"] != 70 || seen["a/8"] != nil {
        switch try #require(await changes.next()) {
        case .set(let key, let entry): seen[key] = entry.value
        case .removed(let key): seen[key] = nil
        case .caughtUp: break
        }
      }
      await client.close()
      #expect(await changes.next() == nil)
    }
  }

  @Test("a client that follows more than a member keeps for it still gets each change")
  func manyFollowers() async throws {
    try await run(1, partitions: 256) { _, client in
      let things = client.store("things", of: Int.self)
      // Each of them waits for changes in 256 partitions, and the member lets 1,024 calls wait.
      var followers = (0..<5).map { _ in things.changes().makeAsyncIterator() }
      for place in followers.indices { #expect(await followers[place].next() == .caughtUp) }
      for number in 1...3 {
        try await things.set("a", number)
        for place in followers.indices {
          guard case .set("a", let entry)? = await followers[place].next() else {
            Issue.record("another change")
            return
          }
          #expect(entry.value == number)
        }
      }
    }
  }

  @Test("where members have no stores, a client is told so by each call, and waits for no changes")
  func noStores() async throws {
    try await withCluster(1) { cluster in
      let client = try await cluster.connectClient()
      let things = client.store("things", of: Int.self)
      let errors = [
        await #expect(throws: StoreError.self) { try await things.get("a") },
        await #expect(throws: StoreError.self) { try await things.set("a", 1) },
        await #expect(throws: StoreError.self) { try await things.entries() },
      ]
      for error in errors {
        #expect(error?.code == .noStores && error?.message.contains("storeMemoryLimit") == true)
      }
      for await _ in things.changes() { Issue.record("a change of no store") }
      try await cluster.wait { cluster.logCount(with: "cannot watch a store", "storeMemoryLimit") == 1 }
      #expect(try await client.placement.owner(of: "a") == nil)
      await things.handleDue { _ in nil }
      try await cluster.wait { cluster.logCount(with: "a client owns no keys") == 1 }
    }
  }

  @Test("members of the last release are not asked, and the error says what to do")
  func formerRelease() throws {
    let former = Member(name: "a", id: NodeID(high: 1, low: 1), endpoint: try #require(Endpoint("10.0.0.5:7946")))
    let error = #expect(throws: MessageError.self) { try MeshClient.helpers(among: [former]) }
    #expect(error?.code == .noHandler && error?.message.contains("before 0.3") == true)
    #expect(try MeshClient.helpers(among: []).isEmpty)
  }

  @Test("a client names the owners and holders of keys as members do, also after one of them has left")
  func placement() async throws {
    try await run(3) { cluster, client in
      let keys = (0..<50).map { "user:\($0)" }
      @Sendable func agrees(with mesh: Mesh) async -> Bool {
        for key in keys {
          guard let owner = try? await client.placement.owner(of: key), owner == mesh.placement.owner(of: key),
            let holders = try? await client.placement.holders(of: key), holders == mesh.placement.holders(of: key)
          else { return false }
        }
        return true
      }
      try await cluster.wait { await agrees(with: cluster[0]) }
      await cluster.leave(2)
      try await cluster.wait { cluster[0].placement.isComplete }
      try await cluster.wait { await agrees(with: cluster[0]) }
      await client.close()
      let error = await #expect(throws: MeshError.self) { try await client.placement.owner(of: "a") }
      #expect(error?.code == .stopped)
    }
  }
}
