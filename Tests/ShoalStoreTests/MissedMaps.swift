import ShoalCore
import ShoalStore

/// A random history of one partition on four members, which miss partition maps or get them late.
///
/// Each history draws its own mixture of faults, because some faults hide others.
struct MissedMaps {
  private static let members = Array(0..<4)
  private static let counter: EntryKey = "box/count"
  /// The members that have the replicas at first. Writes by majority keep the partition among them.
  private static let firstHolders = [0, 1, 2]

  private var table = StoreTable(members: members.count)
  private var random: PRNG
  /// In each step, one of this many links fails.
  private let linksPerFault: Int
  /// Large values make a catch-up take several parts.
  private let value: [UInt8]
  private let hasRestarts: Bool

  /// The members with complete replicas in the latest map, the owner first.
  private var holders = firstHolders
  /// The member that the latest map gives a new replica.
  private var target: Int?
  /// For each member, in how many of four steps it gets a later map at present.
  private var alertness = members.map { _ in 4 }
  /// For each member, the maps after its present one, oldest first.
  private var unseen = [[PlacementMap]](repeating: [], count: members.count)
  private var writes: [(key: EntryKey, call: UInt64)] = []
  private var additions: [UInt64] = []
  /// Reads of keys whose writes had been acknowledged.
  private var reads: [(key: EntryKey, call: UInt64)] = []

  init(seed: UInt64) {
    var random = PRNG(seed: seed)
    linksPerFault = [2, 4, 20][random.below(3)]
    value = [UInt8](repeating: 1, count: random.below(3) == 0 ? 33_000 : 1)
    hasRestarts = random.below(3) == 0
    table.usesMajorities = random.below(3) == 0
    self.random = random
    table.place(holders)
    table.run(for: .seconds(2))
  }

  var acknowledgedKeys: [EntryKey] { writes.filter { table.isDone($0.call) }.map(\.key) }

  /// May break other links and change the map, gives some members a later map, and begins reads and writes.
  mutating func takeStep() {
    if random.below(2) == 0 { breakLinks() }
    alertness[draw(from: Self.members)] = [0, 0, 2, 4, 4][random.below(5)]
    if random.below(4) > 0 {
      changeMap()
      place(on: [])
      for member in Self.members { unseen[member].append(table.map) }
    }
    for member in Self.members where !unseen[member].isEmpty && random.below(4) < alertness[member] {
      let count = random.below(2) == 0 ? unseen[member].count : 1 + random.below(unseen[member].count)
      table.deliver(unseen[member][count - 1], to: member)
      unseen[member].removeFirst(count)
    }
    if let key = acknowledgedKeys.last {
      let read: StoreOperation = random.below(2) == 0 ? .get : .getByMajority
      reads += Self.members.map { (key, table.call(read, on: key, at: $0)) }
    }
    for _ in 0..<random.below(4) {
      let key = EntryKey("box/\(writes.count)")
      let write = StoreOperation.set(value, life: nil, traits: .isAnsweredByMajority, condition: .always)
      writes.append((key, table.call(write, on: key, at: draw(from: Self.members))))
    }
    if random.below(2) == 0 {
      let addition = StoreReadModifyWrite(name: "add", argument: [1], isAnsweredByMajority: true)
      additions.append(table.call(.update(addition), on: Self.counter, at: draw(from: Self.members)))
    }
    table.run(for: .milliseconds([3, 20, 300, 1_500][random.below(4)]))
  }

  private mutating func draw(from members: [Int]) -> Int { members[random.below(members.count)] }

  private mutating func place(on side: Set<Int>?, copies: Int? = nil) {
    table.place(
      holders, moves: target.map { [$0] } ?? [], on: side, majority: table.usesMajorities ? Self.firstHolders : nil,
      copies: copies)
  }

  /// Lets some links stall in one direction, or break, at once or after a few more messages. The others work again.
  /// Half of the time, that hits all links of one member.
  private mutating func breakLinks() {
    var messagesLeft: [Set<Int>: Int] = [:]
    var stalled: Set<[Int]> = []
    let isolated = random.below(2 * Self.members.count)
    for one in Self.members {
      for other in 0..<one where random.below(linksPerFault) == 0 || isolated == one || isolated == other {
        switch random.below(4) {
        case 0: stalled.insert([one, other])
        case 1: stalled.insert([other, one])
        case 2: messagesLeft[[one, other]] = 0
        default: messagesLeft[[one, other]] = random.below(12)
        }
      }
    }
    table.stalls = { stalled.contains([$0, $1]) }
    table.loses = { _, sender, receiver in
      messagesLeft[[sender, receiver]]? -= 1
      return messagesLeft[[sender, receiver], default: 0] < 0
    }
  }

  /// Restarts a member, hands the partition over, drops a replica, or begins a new one.
  private mutating func changeMap() {
    let owner = holders[0]
    if hasRestarts, random.below(3) == 0 {
      restart(draw(from: Self.members.filter { holders.count > 2 || !holders.contains($0) }))
    } else if let target, unseen[target].isEmpty, table.isComplete(at: target, from: owner) {
      holders.append(target)
      self.target = nil
    } else if holders.count > 2, random.below(3) == 0 {
      holders.remove(at: random.below(holders.count))
    } else if holders.count == 2, target == nil, random.below(4) > 0 {
      target = draw(from: (table.usesMajorities ? Self.firstHolders : Self.members).filter { !holders.contains($0) })
    } else {
      holders.swapAt(0, random.below(holders.count))
    }
    if holders[0] != owner { target = nil }
  }

  private mutating func restart(_ member: Int) {
    table.restart(member)
    holders.removeAll { $0 == member }
    unseen[member] = []
  }

  // MARK: The verdict

  /// Ends as many members as the writes must survive, and returns the promises that are broken.
  mutating func end() -> [String] {
    var faults = reads.filter { table.outcome(of: $0.call) == .found(nil) }.map { "a read has missed \($0.key.text)" }
    let keys = acknowledgedKeys
    let sums = additions.compactMap { if case .replied(let sum) = table.outcome(of: $0) { sum.first } else { nil } }
    if Set(sums).count < sums.count { faults.append("additions have returned \(sums)") }

    table.loses = { _, _, _ in false }
    table.stalls = { _, _ in false }
    if let target, !wouldComplete(at: target) { faults.append("the move to member \(target) stalls") }

    let survivor = draw(from: holders)
    let others = Self.members.filter { $0 != survivor }
    for member in table.usesMajorities ? [draw(from: others)] : others { table.end(member) }
    (holders, target) = ([survivor], nil)
    place(on: nil, copies: 1)
    faults += keys.filter { table.value($0, at: survivor) != 1 }.map { "\($0.text) is lost" }
    let count = table.value(Self.counter, at: survivor)
    if count.map({ $0 < sums.max() ?? 0 || $0 > additions.count }) ?? true {
      faults.append("the counter is \(count.map { "\($0)" } ?? "unreadable") after additions have returned \(sums)")
    }
    return faults
  }

  /// Whether a new replica would become complete if all members got the latest map now.
  private func wouldComplete(at target: Int) -> Bool {
    var table = table
    for member in Self.members where !unseen[member].isEmpty { table.deliver(table.map, to: member) }
    return table.run(for: .seconds(5)) { $0.isComplete(at: target, from: holders[0]) } != nil
  }
}
