import ShoalCore
import ShoalSimulator
import ShoalStore
import Synchronization
import TestSupport
import Testing

/// Keeps the outcomes of calls, and the failures that members report.
final class Outcomes: PlacementObserver {
  private let outcomes = Mutex<[UInt64: StoreOutcome]>([:])
  let failures = Mutex<Set<PlacementFailure>>([])

  subscript(call: UInt64) -> StoreOutcome? { outcomes.withLock { $0[call] } }

  func publish(_ map: PlacementMap, moves: [PartitionMoveID], at member: NodeID) -> Bool { false }
  func fail(_ failure: PlacementFailure) { failures.withLock { _ = $0.insert(failure) } }
  func finished(_ call: UInt64, _ outcome: StoreOutcome) { outcomes.withLock { $0[call] = outcome } }
}

/// Stores in whole clusters. Campaigns play them under drawn faults.
struct StoreSimulationTests {
  let outcomes = Outcomes()

  func cluster(
    _ count: Int, copies: Int = 2, quorum: Quorum = .none, isOnDisk: Bool = false,
    seed: UInt64 = 1
  ) -> World {
    var configuration = PlacementConfiguration()
    configuration.partitions = 16
    configuration.copies = copies
    configuration.storeMemoryLimit = 1 << 20
    configuration.isOnDisk = isOnDisk
    let world = World(seed: seed)
    world.configuration.coordination.quorum = quorum
    world.components = [PlacementComponent(configuration, observer: outcomes)]
    world.start(count)
    #expect(
      world.run(
        until: { $0.admitted.allSatisfy { self.isSettled($0, in: world, min(copies, count)) } }, limit: .seconds(60))
        != nil
    )
    return world
  }

  func isSettled(_ name: String, in world: World, _ copies: Int) -> Bool {
    let partitions = world.withComponent(PlacementComponent.self, at: name) { component, _ in component.map.partitions }
    return partitions?.allSatisfy { $0.moves.isEmpty && $0.holders.count == copies } ?? false
  }

  /// Makes a call, and waits for its outcome.
  func call(
    _ number: UInt64, _ operation: StoreOperation, on key: EntryKey, at name: String, in world: World
  ) -> StoreOutcome? {
    world.withComponent(PlacementComponent.self, at: name) { component, context in
      component.begin(
        operation, on: key, timeout: .seconds(10), token: number, in: &context)
    }
    _ = world.run(until: { _ in outcomes[number] != nil }, limit: .seconds(11))
    return outcomes[number]
  }

  func set(_ text: String, life: Duration? = nil, condition: StoreCondition = .always) -> StoreOperation {
    .set(Array(text.utf8), life: life, condition: condition)
  }

  func text(_ outcome: StoreOutcome?) -> String? {
    guard case .found(let entry?) = outcome else { return nil }
    return entry.value.map { String(decoding: $0, as: UTF8.self) }
  }

  func version(_ outcome: StoreOutcome?) -> UInt64? {
    guard case .done(let version) = outcome else { return nil }
    return version
  }

  @Test("a member gets partitions although the first map reaches it before the news of the election", arguments: 1...10)
  func mapBeforeCoordinator(seed: Int) {
    var configuration = PlacementConfiguration()
    (configuration.partitions, configuration.copies, configuration.storeMemoryLimit) = (4, 1, 1 << 20)
    let world = World(seed: UInt64(seed))
    world.components = [PlacementComponent(configuration, observer: outcomes)]
    world.start(2)
    // Delays gossip, but not the maps, which travel over TCP.
    _ = world.begin(.reorder(.all, percent: 100, within: .milliseconds(100)))
    world.run(for: .seconds(10))
    let map = world.withComponent(PlacementComponent.self, at: "node-1") { component, _ in component.map }
    #expect(Set(map?.partitions.compactMap(\.owner) ?? []).count == 2)
  }

  @Test("an entry is found by every member, also when its owner has crashed, and until its life is over")
  func life() {
    let world = cluster(4)
    for number in UInt64(0)..<20 {
      let outcome = call(
        number, set("value \(number)", life: .seconds(60)), on: "key:\(number)", at: "node-1", in: world)
      #expect(version(outcome) != nil)
    }
    world.schedule([.at(world.now + .milliseconds(1), .crash("node-2"))])
    world.run(for: .milliseconds(2))
    for number in UInt64(0)..<20 {
      let name = ["node-0", "node-1", "node-3"][Int(number % 3)]
      #expect(text(call(100 + number, .get, on: "key:\(number)", at: name, in: world)) == "value \(number)")
    }
    world.run(for: .seconds(60))
    for number in UInt64(0)..<20 {
      #expect(call(200 + number, .get, on: "key:\(number)", at: "node-3", in: world) == .found(nil))
    }
  }

  @Test("of two members that create one entry, one succeeds; and a change on condition needs the latest version")
  func conditions() {
    let world = cluster(3)
    let first = version(call(1, set("a", condition: .isAbsent), on: "lock", at: "node-0", in: world)) ?? 0
    #expect(first > 0)
    #expect(
      call(2, set("b", condition: .isAbsent), on: "lock", at: "node-1", in: world) == .notApplied(.conditionFailed))
    #expect(version(call(3, set("c", condition: .hasVersion(first)), on: "lock", at: "node-2", in: world)) ?? 0 > first)
    #expect(
      call(4, set("d", condition: .hasVersion(first)), on: "lock", at: "node-1", in: world)
        == .notApplied(.conditionFailed))
    #expect(text(call(5, .get, on: "lock", at: "node-1", in: world)) == "c")
  }

  /// The names of the members that hold a key, its owner first.
  func holders(of key: String, in world: World) -> [String] {
    let names = Dictionary(uniqueKeysWithValues: world.members(at: world.admitted[0]).map { ($0.id, $0.name) })
    let holders = world.withComponent(PlacementComponent.self, at: world.admitted[0]) { component, _ in
      component.map.partitions[component.map.partition(of: key)].holders
    }
    return holders?.compactMap { names[$0] } ?? []
  }

  @Test(
    "a change that was refused is not made by a later sending of the same call")
  func refusal() throws {
    let world = cluster(3, copies: 3)
    let owner = try #require(holders(of: "name", in: world).first)
    let others = world.admitted.filter { $0 != owner }
    let version = version(call(1, set("ann"), on: "name", at: owner, in: world))
    #expect(version != nil)
    // The refusal waits for a replica for longer than callers wait. The name is removed between two sendings of the call.
    world.run(for: .seconds(2))
    world.schedule([.from(world.now + .milliseconds(1), for: .milliseconds(1_500), .blockIO(.named([others[1]])))])
    world.run(for: .milliseconds(2))
    begin(2, set("bob", condition: .isAbsent), on: "name", at: others[0], in: world)
    world.run(for: .milliseconds(500))
    begin(3, .set(nil, life: nil, condition: .always), on: "name", at: owner, in: world)
    _ = world.run(until: { _ in outcomes[2] != nil && outcomes[3] != nil }, limit: .seconds(10))
    let isRefused = outcomes[2] == .notApplied(.conditionFailed)
    world.run(for: .seconds(3))
    let isThere = text(call(4, .get, on: "name", at: others[1], in: world)) == "bob"
    #expect(!(isRefused && isThere))
  }

  func begin(
    _ number: UInt64, _ operation: StoreOperation, on key: EntryKey, at name: String, in world: World
  ) {
    world.withComponent(PlacementComponent.self, at: name) { component, context in
      component.begin(operation, on: key, timeout: .seconds(10), token: number, in: &context)
    }
  }

  @Test("a call ends at its timeout", arguments: [300, 1_200, 2_500])
  func timeout(milliseconds: Int) throws {
    let world = cluster(3, copies: 3)
    let owner = try #require(holders(of: "key", in: world).first)
    let caller = try #require(world.admitted.first { $0 != owner })
    world.schedule([.from(world.now + .milliseconds(1), for: .seconds(9), .pause(.named([owner])))])
    world.run(for: .milliseconds(2))
    let begun = world.now
    world.withComponent(PlacementComponent.self, at: caller) { component, context in
      component.begin(set("value"), on: "key", timeout: .milliseconds(milliseconds), token: 1, in: &context)
    }
    _ = world.run(until: { _ in outcomes[1] != nil }, limit: .seconds(8))
    #expect(outcomes[1] == .unknown)
    #expect(world.now - begun <= .milliseconds(milliseconds + 5))
  }

  @Test(
    "a change that returns just after a second member has come outlives the first one")
  func firstMembers() {
    let isLost = (UInt64(0)..<12).contains { step in
      let world = cluster(1)
      world.join("late", through: ["node-0"])
      _ = world.run(until: { $0.admitted.count == 2 }, limit: .seconds(10))
      world.run(for: .milliseconds(step * 2))
      guard version(call(step, set("value"), on: "key", at: "node-0", in: world)) != nil else { return true }
      world.crash("node-0")
      world.run(for: .seconds(20))
      return text(call(100 + step, .get, on: "key", at: "late", in: world)) != "value"
    }
    #expect(!isLost)
  }

  @Test("keys that only look the same are two entries, and are listed by what their bytes begin with")
  func bytesOfKeys() {
    let world = cluster(2)
    let keys = ["store/caf\u{E9}", "store/cafe\u{301}", "store/\u{301}accent first"]
    for (number, key) in keys.enumerated() {
      #expect(version(call(UInt64(number), set("\(number)"), on: EntryKey(key), at: "node-0", in: world)) != nil)
    }
    for (number, key) in keys.enumerated() {
      #expect(text(call(10 + UInt64(number), .get, on: EntryKey(key), at: "node-1", in: world)) == "\(number)")
    }
    let listed = listed(100, under: "store/", at: "node-1", in: world).map { Array($0.utf8) }
    #expect(Set(listed) == Set(keys.map { Array($0.utf8) }))
  }

  @Test("an entry that is changed while members are full stays, and others make room")
  func roomForItself() {
    let world = cluster(1)
    func set(_ count: Int, _ traits: EntryFlags) -> StoreOperation {
      .set(Array(repeating: 1, count: count), life: nil, traits: traits, condition: .always)
    }
    #expect(version(call(1, set(600_000, .isEvictable), on: "first", at: "node-0", in: world)) != nil)
    #expect(version(call(2, set(300_000, .isEvictable), on: "second", at: "node-0", in: world)) != nil)
    #expect(version(call(3, set(800_000, []), on: "first", at: "node-0", in: world)) != nil)
    guard case .found(let first?) = call(4, .get, on: "first", at: "node-0", in: world) else {
      Issue.record("the entry is gone that was set last")
      return
    }
    #expect(first.value?.count == 800_000)
    #expect(call(5, .get, on: "second", at: "node-0", in: world) == .found(nil))
  }

  @Test("a key that gets most calls is named, unless there are few", .enabled(if: isOptimised), arguments: [1, 10])
  func hotKey(milliseconds: Int) {
    let world = cluster(2)
    for number in UInt64(0)..<10_000 {
      let key: EntryKey = number % 4 == 0 ? "key:\(number)" : "hot"
      world.withComponent(PlacementComponent.self, at: "node-\(number % 2)") { component, context in
        component.begin(.get, on: key, timeout: .seconds(10), token: number, in: &context)
      }
      if number % 4 == 0 { world.run(for: .milliseconds(milliseconds)) }
    }
    #expect(outcomes.failures.withLock { $0.contains(.hotKey("hot")) } == (milliseconds == 1))
  }

  @Test("while the coordinator stands still, with a quorum, keys of other members take changes")
  func pausedCoordinator() throws {
    let world = cluster(5, quorum: .expectedSize(5))
    let map = try #require(world.withComponent(PlacementComponent.self, at: "node-0") { component, _ in component.map })
    let coordinator = try #require(world.coordinator(at: "node-0")?.coordinator)
    let names = Dictionary(uniqueKeysWithValues: world.members(at: "node-0").map { ($0.id, $0.name) })
    let caller = try #require(world.members(at: "node-0").first { $0.id != coordinator }?.name)
    let keys = (0..<100).map { "key:\($0)" }.filter {
      !map.partitions[map.partition(of: $0)].holders.contains(coordinator)
    }.prefix(20)
    world.schedule([
      .from(world.now + .milliseconds(1), for: .seconds(9), .pause(.named([try #require(names[coordinator])])))
    ])
    world.run(for: .seconds(6))
    let start = world.now
    for (number, key) in keys.enumerated() {
      #expect(version(call(UInt64(number), set("value"), on: EntryKey(key), at: caller, in: world)) != nil)
    }
    #expect(keys.count == 20 && world.now - start <= .seconds(2))
  }

  /// The keys of all entries, listed partition by partition.
  func listed(_ number: UInt64, under prefix: EntryKey = "", at name: String, in world: World) -> [String] {
    var keys: [String] = []
    for partition in 0..<16 {
      world.withComponent(PlacementComponent.self, at: name) { component, context in
        component.begin(
          .list(after: nil, waits: false), on: prefix, partition: partition, timeout: .seconds(10),
          token: number + UInt64(partition), in: &context)
      }
      _ = world.run(until: { _ in outcomes[number + UInt64(partition)] != nil }, limit: .seconds(11))
      if case .listed(let page) = outcomes[number + UInt64(partition)] { keys += page.items.map(\.key.text) }
    }
    return keys
  }

  @Test(
    "clusters that were founded apart, with different numbers of partitions, have the entries of both when they merge",
    arguments: [7, 40])
  func foundedApart(partitions: Int) {
    let world = cluster(1, copies: 1)
    for number in UInt64(0)..<50 {
      #expect(version(call(number, set("\(number)"), on: "first:\(number)", at: "node-0", in: world)) != nil)
    }
    var configuration = PlacementConfiguration()
    configuration.partitions = partitions
    configuration.storeMemoryLimit = 1 << 20
    world.components = [PlacementComponent(configuration, observer: outcomes)]
    world.configuration.membership.foundsAloneAfter = .seconds(2)
    world.schedule([
      .from(world.now + .milliseconds(1), for: .seconds(40), .split([["node-0"], ["node-1"]])),
      .at(world.now + .seconds(1), .join(.named(["node-1"]), through: ["node-0"])),
    ])
    world.run(for: .seconds(20))
    for number in UInt64(0)..<50 {
      #expect(version(call(100 + number, set("\(number)"), on: "second:\(number)", at: "node-1", in: world)) != nil)
    }
    // A client waits for changes on each side.
    for (name, last) in [("node-0", 15), ("node-1", partitions - 1)] {
      world.withComponent(PlacementComponent.self, at: name) { component, context in
        component.begin(
          .list(after: nil, waits: true), on: "third", partition: last, timeout: .seconds(60), token: 5_000,
          in: &context)
      }
    }
    world.run(for: .seconds(90))
    #expect(world.members(at: "node-0").count == 2)
    for (first, name) in [(UInt64(1_000), "node-0"), (2_000, "node-1")] {
      let found = (UInt64(0)..<50).count { number in
        text(call(first + number, .get, on: "first:\(number)", at: name, in: world)) == "\(number)"
          && text(call(first + 100 + number, .get, on: "second:\(number)", at: name, in: world)) == "\(number)"
      }
      #expect(found == 50)
    }
  }

  @Test(
    "after a split without a quorum, all members have the changes of both sides, and the later one of two")
  func split() {
    let world = cluster(4, copies: 3)
    #expect(version(call(1, set("before"), on: "both", at: "node-0", in: world)) != nil)
    #expect(version(call(2, set("before"), on: "removed", at: "node-0", in: world)) != nil)
    world.schedule([
      .from(world.now + .milliseconds(1), for: .seconds(30), .split([["node-0", "node-1"], ["node-2", "node-3"]]))
    ])
    world.run(for: .seconds(20))
    for number in UInt64(0)..<20 {
      #expect(version(call(10 + number, set("\(number)"), on: "small:\(number)", at: "node-0", in: world)) != nil)
      #expect(version(call(40 + number, set("\(number)"), on: "large:\(number)", at: "node-3", in: world)) != nil)
    }
    #expect(version(call(70, set("first"), on: "both", at: "node-3", in: world)) != nil)
    #expect(version(call(71, .set(nil, life: nil, condition: .always), on: "removed", at: "node-1", in: world)) != nil)
    #expect(version(call(72, set("second"), on: "both", at: "node-1", in: world)) != nil)
    world.run(for: .seconds(60))
    let found = (UInt64(0)..<20).count { number in
      text(call(100 + number, .get, on: "small:\(number)", at: "node-2", in: world)) == "\(number)"
        && text(call(200 + number, .get, on: "large:\(number)", at: "node-1", in: world)) == "\(number)"
    }
    let both = text(call(300, .get, on: "both", at: "node-2", in: world))
    #expect(found == 20)
    #expect(both == "second")
    #expect(call(301, .get, on: "removed", at: "node-3", in: world) == .found(nil))
  }

  @Test(
    "of changes on three sides of a split, the latest holds, whichever side is merged first", .enabled(if: isOptimised),
    arguments: 1...UInt64(6))
  func threeSides(seed: UInt64) {
    let world = cluster(3, copies: 3, seed: seed)
    let names = world.admitted
    world.schedule([.from(world.now + .milliseconds(1), for: .seconds(50), .split(names.map { [$0] }))])
    world.run(for: .seconds(40))
    let pairs = names.flatMap { first in names.filter { $0 != first }.map { (first, $0) } }
    let keys = (0..<30).map { (key: EntryKey("key:\($0)"), members: pairs[$0 % pairs.count]) }
    for (number, item) in keys.enumerated() {
      #expect(version(call(UInt64(number), set("first"), on: item.key, at: item.members.0, in: world)) != nil)
    }
    world.run(for: .seconds(1))
    for (number, item) in keys.enumerated() {
      #expect(version(call(100 + UInt64(number), set("second"), on: item.key, at: item.members.1, in: world)) != nil)
    }
    world.run(for: .seconds(60))
    let latest = keys.enumerated().count { number, item in
      text(call(200 + UInt64(number), .get, on: item.key, at: names[number % 3], in: world)) == "second"
    }
    #expect(latest == keys.count)
  }

  @Test(
    "a new owner changes nothing while the former one, which hears of nothing, may still be read")
  func takeover() throws {
    let world = cluster(3, copies: 3)
    let map = try #require(world.withComponent(PlacementComponent.self, at: "node-0") { component, _ in component.map })
    let names = Dictionary(uniqueKeysWithValues: world.members(at: "node-0").map { ($0.id, $0.name) })
    let coordinator = world.coordinator(at: "node-0").flatMap { names[$0.coordinator] }
    func owner(_ key: String) -> String? { map.partitions[map.partition(of: key)].owner.flatMap { names[$0] } }
    let key = try #require((0..<100).map { "key:\($0)" }.first { owner($0) != coordinator })
    let former = try #require(owner(key))
    let other = try #require(world.admitted.first { $0 != former && $0 != coordinator })
    #expect(version(call(1, set("old"), on: EntryKey(key), at: other, in: world)) != nil)
    // The read renews the promise of the other holders to the owner for a second. Then the owner is drained, and hears nothing more.
    #expect(text(call(2, .get, on: EntryKey(key), at: former, in: world)) == "old")
    world.schedule([
      .at(world.now + .milliseconds(1), .drain(.named([former]), timeout: .zero)),
      .from(world.now + .milliseconds(1), for: .seconds(3), .starve(.named([former]))),
    ])
    func present() -> NodeID? {
      world.withComponent(PlacementComponent.self, at: other) { component, _ in
        component.map.partitions[component.map.partition(of: key)].owner
      } ?? nil
    }
    let isTaken = world.run(until: { _ in present().flatMap { names[$0] } != former }, limit: .milliseconds(800))
    #expect(isTaken != nil)
    world.withComponent(PlacementComponent.self, at: other) { component, context in
      component.begin(
        set("new"), on: EntryKey(key), timeout: .seconds(10), token: 3, in: &context)
    }
    let isChanged = world.run(until: { _ in outcomes[3] != nil }, limit: .milliseconds(400)) != nil
    let isStale = isChanged && text(call(4, .get, on: EntryKey(key), at: former, in: world)) == "old"
    #expect(!isStale)
    _ = world.run(until: { _ in outcomes[3] != nil }, limit: .seconds(5))
    #expect(version(outcomes[3]) != nil)
  }
}
