import ShoalCore
import ShoalStore
import TestSupport
import Testing

/// Owners follow each other quickly, while links break, and members miss partition maps or get them late.
///
/// `SHOAL_STORE_SEEDS` chooses other random histories.
@Suite struct MissedMapTests {
  @Test("every read, and every replica in the latest map, has all acknowledged writes, whichever maps were missed")
  func randomHistories() {
    let seeds = randomSeeds("SHOAL_STORE_SEEDS", count: 500)
    var acknowledged = 0
    for seed in seeds {
      var history = MissedMaps(seed: seed)
      for _ in 0..<8 { history.takeStep() }
      let keys = history.acknowledgedKeys
      acknowledged += keys.count
      let again: Comment = "SHOAL_STORE_SEEDS=\(seed) make test ONLY=MissedMapTests"
      #expect(history.staleReads == [], again)
      #expect(history.stalledTarget == nil, again)
      #expect(history.lost(of: keys) == [], again)
    }
    if seeds.count >= 100 { #expect(acknowledged > seeds.count) }
  }

  @Test("an owner that has missed the term of another acknowledges no write that was undone in that term")
  func missedTerm() {
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    table.run(for: .seconds(2))
    table.loses = { _, sender, receiver in Set([sender, receiver]) == [0, 1] }
    let write = table.set(1, at: 0)
    table.run(for: .milliseconds(20))
    table.place([1, 0, 2], on: [1, 2])
    table.run(for: .milliseconds(20))
    table.end(1)
    table.place([0, 2])
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    table.end(0)
    table.place([2], copies: 1)
    #expect(table.value(at: 2) == 1)
  }

  @Test("a follower that has missed maps refuses the owner between two terms of its own owner")
  func formerOwnerReturns() {
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    table.run(for: .seconds(2))
    table.loses = { _, sender, receiver in Set([sender, receiver]) == [1, 2] }
    table.place([1, 0, 2], on: [0, 1])
    table.run(for: .milliseconds(20))
    table.loses = { _, sender, receiver in sender == 1 || receiver == 1 }
    table.place([0, 2], on: [0])
    let write = table.set(1, at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    table.end(0)
    table.loses = { _, _, _ in false }
    table.run(for: .seconds(1))
    table.end(1)
    table.place([2], copies: 1)
    #expect(table.value(at: 2) == 1)
  }

  @Test("a replica that was dropped is not complete again before its owner knows that")
  func lateDrop() {
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    table.run(for: .seconds(2))
    table.place([0, 1], on: [1, 2])
    let drop = table.map
    table.place([0, 1], moves: [2], on: [1, 2])
    // The owner would stop waiting for this replica as soon as the late map arrives.
    #expect(table.run(for: .seconds(3)) { $0.isComplete(at: 2, from: 0) } == nil)
    var skipping = table
    skipping.deliver(skipping.map, to: 0)
    #expect(skipping.run(for: .milliseconds(50)) { $0.isComplete(at: 2, from: 0) } != nil)
    for map in [drop, table.map] { table.deliver(map, to: 0) }
    #expect(table.run(for: .milliseconds(50)) { $0.isComplete(at: 2, from: 0) } != nil)
  }

  @Test("a member that has dropped a new replica by a late map gets it again")
  func lateTarget() {
    var table = StoreTable(members: 3)
    table.place([0, 1])
    table.place([0, 1], on: [0, 1])
    let late = table.map
    table.place([0, 1], moves: [2], on: [0, 1])
    table.run(for: .seconds(2))
    table.deliver(late, to: 2)
    table.run(for: .seconds(2))
    table.deliver(table.map, to: 2)
    #expect(table.run(for: .seconds(1)) { $0.isComplete(at: 2, from: 0) } != nil)
  }

  @Test("a new owner can replace a replica that it cannot reach")
  func unreachableReplica() {
    var table = StoreTable(members: 4)
    table.place([0, 1, 2])
    #expect(table.value(at: 0) == 0)
    table.loses = { _, sender, receiver in Set([sender, receiver]) == [0, 1] }
    table.place([1, 0, 2], moves: [3])
    #expect(table.run(for: .seconds(3)) { $0.isComplete(at: 3, from: 1) } != nil)
  }

  @Test("a move completes although the message that names it is lost while the owner compares replicas")
  func lostMove() {
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    let write = table.call(.set([1], life: nil, traits: .isAnsweredByMajority, condition: .always), at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    table.loses = { _, sender, receiver in Set([sender, receiver]) == [0, 1] }
    table.place([1, 0], majority: [0, 1, 2])
    table.run(for: .milliseconds(20))
    table.loses = { _, sender, _ in sender == 1 }
    table.place([1, 0], moves: [2], majority: [0, 1, 2])
    table.run(for: .milliseconds(20))
    table.loses = { _, _, _ in false }
    #expect(table.run(for: .seconds(3)) { $0.isComplete(at: 2, from: 1) } != nil)
  }
}

/// A random history of one partition on four members.
private struct MissedMaps {
  private static let members = Array(0..<4)

  private var table = StoreTable(members: members.count)
  private var random: PRNG
  /// The members with complete replicas in the latest map, the owner first.
  private var holders = [0, 1, 2]
  /// The member that the latest map gives a new replica.
  private var target: Int?
  /// For each member, the maps after its present one, oldest first.
  private var unseen = [[PlacementMap]](repeating: [], count: members.count)
  private var writes: [(key: EntryKey, call: UInt64)] = []
  /// Reads of keys whose writes had been acknowledged.
  private var reads: [(key: EntryKey, call: UInt64)] = []

  init(seed: UInt64) {
    random = PRNG(seed: seed)
    table.place(holders)
    table.run(for: .seconds(2))
  }

  var acknowledgedKeys: [EntryKey] { writes.filter { table.isDone($0.call) }.map(\.key) }
  var staleReads: [EntryKey] {
    reads.filter { if case .found(nil) = table.outcome(of: $0.call) { true } else { false } }.map(\.key)
  }

  /// Breaks other links, may change the map, gives some members a later map, and begins reads and a write.
  mutating func takeStep() {
    let links = Self.members.flatMap { one in (0..<one).map { Set([one, $0]) } }
    let broken = links.filter { _ in random.below(4) == 0 }
    table.loses = { _, sender, receiver in broken.contains([sender, receiver]) }
    if random.below(4) > 0 {
      changeMap()
      table.place(holders, moves: target.map { [$0] } ?? [], on: [])
      for member in Self.members { unseen[member].append(table.map) }
    }
    for member in Self.members where !unseen[member].isEmpty && random.below(3) > 0 {
      let count = random.below(2) == 0 ? unseen[member].count : 1 + random.below(unseen[member].count)
      table.deliver(unseen[member][count - 1], to: member)
      unseen[member].removeFirst(count)
    }
    if let key = acknowledgedKeys.last { reads += Self.members.map { (key, table.call(.get, on: key, at: $0)) } }
    let key = EntryKey("box/\(writes.count)")
    writes.append((key, table.set(1, on: key, at: Self.members[random.below(Self.members.count)])))
    table.run(for: .milliseconds([3, 20, 300, 1_500][random.below(4)]))
  }

  /// Hands the partition over, drops a replica, or begins a new one.
  private mutating func changeMap() {
    let owner = holders[0]
    if let target, unseen[target].isEmpty, table.isComplete(at: target, from: owner) {
      holders.append(target)
      self.target = nil
    } else if holders.count > 2, random.below(3) == 0 {
      holders.remove(at: random.below(holders.count))
    } else if holders.count == 2, target == nil, random.below(4) > 0 {
      target = Self.members.filter { !holders.contains($0) }[random.below(2)]
    } else {
      holders.swapAt(0, random.below(holders.count))
    }
    if holders[0] != owner { target = nil }
  }

  /// The member whose new replica would not become complete if all faults ended now.
  var stalledTarget: Int? {
    guard let target else { return nil }
    var table = table
    table.loses = { _, _, _ in false }
    for member in Self.members where !unseen[member].isEmpty { table.deliver(table.map, to: member) }
    return table.run(for: .seconds(5)) { $0.isComplete(at: target, from: holders[0]) } == nil ? target : nil
  }

  /// Ends all members but one with a complete replica, and returns the keys that it lacks.
  mutating func lost(of keys: [EntryKey]) -> [EntryKey] {
    let survivor = holders[random.below(holders.count)]
    for member in Self.members where member != survivor { table.end(member) }
    table.loses = { _, _, _ in false }
    table.place([survivor], copies: 1)
    return keys.filter { table.value($0, at: survivor) != 1 }
  }
}
