import ShoalCore
import ShoalSimulator
import ShoalStore
import Testing

/// A simulated cluster with a store in three copies, which remembers the writes that it has acknowledged.
struct DurableCluster {
  private static let allKeys = (0..<100).map { "key:\($0)" }

  let world = World(seed: 1)
  let outcomes = Outcomes()
  private var acknowledged: [String: UInt8] = [:]
  private var lastValue: UInt8 = 0
  private var lastCall: UInt64 = 0

  /// Starts members one after the other, so that the first ones vote, and waits until all partitions are placed.
  init(
    _ count: Int, quorum: Quorum, isOnDisk: Bool = true,
    configure: (inout PlacementConfiguration) -> Void = { _ in }
  ) {
    var configuration = PlacementConfiguration()
    (configuration.partitions, configuration.copies) = (32, 3)
    (configuration.storeMemoryLimit, configuration.isOnDisk) = (1 << 20, isOnDisk)
    configure(&configuration)
    world.configuration.coordination.quorum = quorum
    world.components = [PlacementComponent(configuration, observer: outcomes)]
    for number in 0..<count {
      world.join("node-\(number)", through: ["node-0", "node-1"])
      world.run(for: .milliseconds(300))
    }
    world.run(for: .seconds(10))
    #expect(map().partitions.allSatisfy { $0.holders.count == configuration.copies && $0.moves.isEmpty })
  }

  func map(at name: String = "node-0") -> PlacementMap {
    world.withComponent(PlacementComponent.self, at: name) { component, _ in component.map } ?? PlacementMap(count: 1)
  }

  func runUntilMap(at name: String = "node-0", _ isDone: (PlacementMap) -> Bool) {
    // A partition may have a single holder for a few milliseconds only.
    let end = world.now + .seconds(30)
    while !isDone(map(at: name)), world.now < end { world.run(for: .milliseconds(1)) }
    #expect(world.now < end)
  }

  private func holders(of key: String, in map: PlacementMap) -> [String] {
    map.partitions[map.partition(of: key)].holders.compactMap { map.names[$0] }
  }

  /// The holders of the first key whose holders are wanted, the owner first.
  func holders(_ isWanted: ([String]) -> Bool) -> [String] {
    let map = map()
    return Self.allKeys.map { holders(of: $0, in: map) }.first(where: isWanted) ?? []
  }

  /// The keys that have these holders.
  func keys(at names: [String], inAnyOrder: Bool = false) -> [String] {
    let map = map()
    return Self.allKeys.filter {
      inAnyOrder ? Set(holders(of: $0, in: map)) == Set(names) : holders(of: $0, in: map) == names
    }
  }

  mutating func begin(_ operation: StoreOperation, on key: String, at name: String) -> UInt64 {
    lastCall += 1
    world.withComponent(PlacementComponent.self, at: name) { [lastCall] component, context in
      component.begin(operation, on: EntryKey(key), timeout: .seconds(10), token: lastCall, in: &context)
    }
    return lastCall
  }

  private mutating func call(_ operation: StoreOperation, on keys: [String], at name: String) -> [StoreOutcome?] {
    let calls = keys.map { begin(operation, on: $0, at: name) }
    _ = world.run(until: { [outcomes] _ in calls.allSatisfy { outcomes[$0] != nil } }, limit: .seconds(11))
    return calls.map { outcomes[$0] }
  }

  /// Gives keys a new value, which must be acknowledged.
  mutating func write(_ keys: [String] = allKeys, traits: EntryFlags = [], at name: String = "node-0") {
    lastValue += 1
    let ends = call(.set([lastValue], life: nil, traits: traits, condition: .always), on: keys, at: name)
    for (key, end) in zip(keys, ends) { if case .done = end { acknowledged[key] = lastValue } }
    #expect(!keys.isEmpty && keys.allSatisfy { acknowledged[$0] == lastValue })
  }

  /// Number of keys for which a member does not find the acknowledged value.
  mutating func missing(at name: String = "node-0") -> Int {
    zip(Self.allKeys, call(.get, on: Self.allKeys, at: name)).count { key, end in
      if case .found(let entry) = end { entry?.value?.first != acknowledged[key] } else { true }
    }
  }

  /// The keys of the entries that members have set aside.
  func setAside(at names: [String], asDoubtful: Bool = false) -> Set<String> {
    let records = names.flatMap { world.entriesOnDisk(of: $0) ?? [:] }
    let entries = records.compactMap { QuarantinedEntry(recordKey: $0.key, value: $0.value) }
    return Set(entries.filter { $0.isDoubtful == asDoubtful }.map(\.key.text))
  }
}
