import ShoalCore
import ShoalSimulator
import ShoalStore
import Testing

/// Changes that are answered when a majority of the copies has them.
@Suite struct MajorityTests {
  private static func change(_ value: UInt8, if condition: StoreCondition = .always) -> StoreOperation {
    .set([value], life: nil, traits: .isAnsweredByMajority, condition: condition)
  }

  /// Member 0 owns everything, members 1 and 2 have copies, and one change is on all of them.
  private func three(of members: Int = 3) -> StoreTable {
    var table = StoreTable(members: members)
    table.place([0, 1, 2])
    let first = table.call(Self.change(1), at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(first) } != nil)
    return table
  }

  /// Loses all changes on their way to a member.
  private func cutOff(_ member: Int, in table: inout StoreTable) {
    table.loses = { message, _, receiver in if case .patch = message { receiver == member } else { false } }
  }

  @Test("a change waits for no third copy, and one that all copies are to confirm does")
  func slowCopy() {
    var table = three()
    cutOff(2, in: &table)
    let (quick, usual) = (table.call(Self.change(2), at: 0), table.set(3, on: "box/other", at: 0))
    let update = table.call(
      .update(StoreReadModifyWrite(name: "add", argument: [1], isAnsweredByMajority: true)), on: "box/count", at: 1)
    let time = table.run(for: .seconds(1)) { $0.isDone(quick) && $0.isDone(update) }
    #expect(time.map { $0 < .milliseconds(60) } == true)
    table.run(for: .seconds(1))
    #expect(table.outcome(of: usual) == nil)
    table.loses = { _, _, _ in false }
    #expect(table.run(for: .seconds(3)) { $0.isDone(usual) } != nil)
    #expect(table.value(at: 2) == 2)
  }

  /// The first byte that a read has found; nil while it has no answer.
  private func found(_ call: UInt64, in table: StoreTable) -> UInt8? {
    if case .found(let entry) = table.outcome(of: call) { entry?.value?.first ?? 0 } else { nil }
  }

  @Test("reads and failed conditions by majority wait for no third copy, after its lease has ended too")
  func reads() {
    var table = three()
    cutOff(2, in: &table)
    let change = table.call(Self.change(2), at: 0)
    table.run(for: .seconds(2))
    #expect(table.isDone(change))
    let (usual, quick) = (table.call(.get, at: 1), table.call(.getByMajority, at: 1))
    let (absent, failed) = (
      table.call(.getByMajority, on: "box/no", at: 0), table.call(Self.change(3, if: .isAbsent), at: 1)
    )
    table.run(for: .milliseconds(60))
    #expect([usual, quick, absent].map { found($0, in: table) } == [nil, 2, 0])
    #expect(table.outcome(of: failed) == .notApplied(.conditionFailed))
  }

  @Test("a former owner answers no read by majority, although the third copy has just renewed its lease")
  func staleOwner() {
    var table = three()
    cutOff(2, in: &table)
    table.run(for: .seconds(2))
    let first = table.call(.getByMajority, at: 0)
    #expect(table.run(for: .milliseconds(60)) { found(first, in: $0) == 1 } != nil)
    table.loses = { _, sender, receiver in (sender == 0) != (receiver == 0) }
    table.place([2, 1], on: [1, 2])
    let change = table.set(5, at: 2)
    #expect(table.run(for: .milliseconds(800)) { $0.isDone(change) } != nil)
    table.loses = { _, _, _ in false }
    let stale = table.call(.getByMajority, at: 0)
    table.run(for: .seconds(3))
    #expect(found(stale, in: table) == nil)
  }

  @Test("a read by majority shows no change that the owner alone has")
  func unconfirmedChange() {
    var table = three()
    table.loses = { message, _, _ in if case .patch = message { true } else { false } }
    _ = table.call(Self.change(2), at: 0)
    let read = table.call(.getByMajority, at: 0)
    table.run(for: .milliseconds(500))
    #expect(found(read, in: table) == nil)
  }

  @Test("changes that the owner acknowledges alone reach the copies within a few milliseconds")
  func gathered() {
    var table = three()
    table.run(for: .milliseconds(100))
    let calls = (2...4).map { table.call(.set([$0], life: nil, traits: .isAnsweredAtOnce, condition: .always), at: 0) }
    #expect(calls.allSatisfy(table.isDone))
    table.run(for: .milliseconds(4))
    table.end(0)
    table.place([1, 2])
    #expect(table.value(at: 1) == 4)
  }

  @Test(
    "a change outlives its owner although the next owner lacked it, and a repeated call does not make it again",
    arguments: [true, false])
  func nextOwnerLags(isAnswered: Bool) {
    var table = three()
    table.loses = { message, _, receiver in
      switch message {
      case .patch: receiver == 1
      case .answer: !isAnswered
      default: false
      }
    }
    let call = table.call(Self.change(7, if: .isAbsent), on: "box/new", at: 2)
    table.run(for: .milliseconds(300))
    #expect(table.isDone(call) == isAnswered)
    table.end(0)
    table.loses = { _, _, _ in false }
    table.place([1, 2])
    #expect(table.value("box/new", at: 1) == 7)
    #expect(table.run(for: .seconds(3)) { $0.isDone(call) } != nil)
    table.end(1)
    table.place([2])
    #expect(table.value("box/new", at: 2) == 7)
  }

  @Test("a removal outlives its owner as well, and so does what was there before")
  func removal() {
    var table = three()
    let kept = table.call(Self.change(5), on: "box/kept", at: 0)
    table.run(for: .seconds(1)) { $0.isDone(kept) }
    cutOff(1, in: &table)
    let call = table.call(
      .set(nil, life: nil, traits: .isAnsweredByMajority, condition: .always), at: 2)
    #expect(table.run(for: .seconds(1)) { $0.isDone(call) } != nil)
    table.end(0)
    table.loses = { _, _, _ in false }
    table.place([1, 2])
    #expect(table.value(at: 1) == 0)
    #expect(table.value("box/kept", at: 1) == 5)
  }

  /// A change to a long value. Two of 40 KB fill a message to a copy that lacks them.
  private static func long(_ value: UInt8, count: Int = 40_000, _ traits: EntryFlags = []) -> StoreOperation {
    let value = [value] + [UInt8](repeating: 0, count: count)
    return .set(value, life: nil, traits: traits.union(.isAnsweredByMajority), condition: .always)
  }

  /// Changes entries while member 2 gets nothing.
  private func makeChanges(of keys: [EntryKey], in table: inout StoreTable) {
    cutOff(2, in: &table)
    for key in keys {
      let call = table.call(Self.long(7), on: key, at: 0)
      #expect(table.run(for: .seconds(1)) { $0.isDone(call) } != nil)
    }
  }

  @Test("changes outlive an owner that dies while it sends them again to the other member that has them")
  func ownerDiesWhileSending() {
    let keys: [EntryKey] = ["box/a", "box/b", "box/c", "box/d"]
    var table = three()
    makeChanges(of: keys, in: &table)
    // The connection breaks, so the owner no longer knows what member 1 has.
    table.loses = { message, _, _ in if case .patch = message { true } else { false } }
    _ = table.call(Self.change(2), at: 0)
    table.run(for: .milliseconds(100))
    table.sendOnePart(to: [1], cuttingOff: 2)
    table.end(0)
    table.loses = { _, _, _ in false }
    table.place([2, 1])
    for key in keys { #expect(table.value(key, at: 2) == 7) }
  }

  @Test("changes outlive a new owner that dies while it sends them to both other members")
  func newOwnerDiesWhileSending() {
    let keys: [EntryKey] = ["box/a", "box/b", "box/c", "box/d"]
    var table = three()
    makeChanges(of: keys, in: &table)
    table.place([1, 0, 2])
    table.sendOnePart(to: [0, 2])
    table.end(1)
    table.loses = { _, _, _ in false }
    table.place([2, 0])
    for key in keys { #expect(table.value(key, at: 2) == 7) }
  }

  @Test("an entry that was removed to make room does not return with an older value")
  func evictedEntry() {
    var table = three()
    func isMade(_ operation: StoreOperation, on key: EntryKey) -> Bool {
      let call = table.call(operation, on: key, at: 0)
      return table.run(for: .seconds(1)) { $0.isDone(call) } != nil
    }
    #expect(isMade(Self.long(1, count: 900_000), on: "box/full"))
    #expect(isMade(Self.long(1, count: 1, .isEvictable), on: "box/old"))
    table.run(for: .seconds(1))
    cutOff(2, in: &table)
    #expect(isMade(Self.long(2, count: 100_000, .isEvictable), on: "box/old"))
    #expect(isMade(Self.long(1, count: 100_000), on: "box/new"))
    table.end(0)
    table.loses = { _, _, _ in false }
    table.place([2, 1])
    #expect(table.value("box/new", at: 2) == 1)
    #expect(table.value("box/old", at: 2) == 0)
  }

  @Test("changes wait for a slow copy once it lacks 2 MiB, so that other calls do not wait for long")
  func longValues() {
    var table = three()
    cutOff(2, in: &table)
    let calls = (0..<80).map { _ in
      let call = table.call(Self.long(1), at: 0)
      table.run(for: .milliseconds(50)) { $0.isDone(call) }
      return call
    }
    #expect((45...55).contains(calls.count(where: table.isDone)))
    table.loses = { _, _, _ in false }
    #expect(table.run(for: .seconds(3)) { calls.allSatisfy($0.isDone) } != nil)
  }

  @Test("while a new owner waits for a member that hangs, the others report once what they have")
  func reports() {
    var table = StoreTable(members: 5)
    table.place([0, 1, 2, 3])
    let first = table.call(Self.change(1), at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(first) } != nil)
    var reports = 0
    table.loses = { message, sender, _ in
      guard case .state = message else { return false }
      if sender == 2 { reports += 1 }
      return sender == 3
    }
    table.end(0)
    table.place([1, 2, 3])
    table.run(for: .seconds(3))
    #expect(reports == 1)
    table.loses = { _, _, _ in false }
    #expect(table.value(at: 1) == 1)
  }

  @Test("a change is there again after all members have lost power, although the first owner's disk lacks it")
  func restart() {
    var table = three()
    cutOff(2, in: &table)
    let call = table.call(Self.change(9), at: 1)
    #expect(table.run(for: .seconds(1)) { $0.isDone(call) } != nil)
    for member in 0..<3 { table.end(member) }
    table.loses = { _, _, _ in false }
    for member in 0..<3 { table.restart(member) }
    table.place([2, 0, 1])
    #expect(table.value(at: 2) == 9)
  }

  @Test("with an owner or a copy of an earlier release, a change waits for all copies", arguments: [0, 1])
  func earlierRelease(member: Int) {
    var table = StoreTable(members: 3)
    table.earlierReleases = [member]
    table.place([0, 1, 2])
    let first = table.call(Self.change(1), at: 2)
    #expect(table.run(for: .seconds(3)) { $0.isDone(first) } != nil)
    cutOff(2, in: &table)
    let call = table.call(Self.change(2), at: 2)
    table.run(for: .milliseconds(900))
    #expect(table.outcome(of: call) == nil)
    table.loses = { _, _, _ in false }
    #expect(table.run(for: .seconds(3)) { $0.isDone(call) } != nil)
  }

  @Test("a copy that lags behind answers nothing as the owner until it has heard from a former holder")
  func laggingOwner() {
    var table = three(of: 5)
    cutOff(2, in: &table)
    let call = table.call(Self.change(2), at: 0)
    #expect(table.run(for: .seconds(1)) { $0.isDone(call) } != nil)
    table.loses = { _, sender, receiver in sender < 2 || receiver < 2 }
    table.place([2], moves: [3], majority: [0, 1, 2])
    #expect(table.value(at: 4) == nil && !table.isComplete(at: 3, from: 2))
    table.loses = { _, sender, receiver in sender == 0 || receiver == 0 }
    #expect(table.run(for: .seconds(3)) { $0.isComplete(at: 3, from: 2) } != nil)
    table.place([2, 3], majority: [0, 1, 2])
    #expect(table.value(at: 4) == 2)
  }

  @Test("an owner waits for all copies while the map allows a majority among other members only")
  func otherSet() {
    var table = three(of: 5)
    table.place([0, 1, 2], majority: [0, 1, 3])
    cutOff(2, in: &table)
    let call = table.call(Self.change(2), at: 0)
    #expect(table.run(for: .seconds(1)) { $0.isDone(call) } == nil)
    table.place([0, 1, 2])
    #expect(table.run(for: .seconds(1)) { $0.isDone(call) } != nil)
  }

  @Test("in a cluster, a paused member with a copy delays no change", arguments: [Quorum.none, .expectedSize(3)])
  func pausedMember(quorum: Quorum) throws {
    let simulation = StoreSimulationTests()
    let world = simulation.cluster(3, copies: 3, quorum: quorum)
    let holders = simulation.holders(of: "key", in: world)
    let (owner, other) = (try #require(holders.first), try #require(holders.last))
    #expect(simulation.version(simulation.call(1, Self.change(1), on: "key", at: owner, in: world)) != nil)
    world.run(for: .milliseconds(100))
    world.schedule([.from(world.now + .milliseconds(1), for: .seconds(2), .pause(.named([other])))])
    world.run(for: .milliseconds(100))
    for number in UInt64(2)..<12 {
      let begun = world.now
      #expect(simulation.version(simulation.call(number, Self.change(2), on: "key", at: owner, in: world)) != nil)
      // Simulated clusters tell the outcome every 100 ms.
      #expect(world.now - begun <= .milliseconds(100))
    }
  }

  @Test(
    "changes outlive an owner that dies while another member hangs, and calls that were under way are made once",
    arguments: [Quorum.none, .expectedSize(4)])
  func deadOwner(quorum: Quorum) throws {
    let simulation = StoreSimulationTests()
    let world = simulation.cluster(4, copies: 3, quorum: quorum)
    let keys = (0..<80).map { "key:\($0)" }.filter { simulation.holders(of: $0, in: world).first == "node-1" }
    #expect(keys.count > 10)
    for (number, key) in keys.enumerated() {
      let outcome = simulation.call(UInt64(number), Self.change(1), on: EntryKey(key), at: "node-1", in: world)
      #expect(simulation.version(outcome) != nil)
    }
    world.run(for: .milliseconds(100))
    world.schedule([.from(world.now + .milliseconds(1), for: .milliseconds(1_200), .pause(.named(["node-2"])))])
    world.run(for: .milliseconds(2))
    for (number, key) in keys.enumerated() {
      simulation.begin(100 + UInt64(number), Self.change(2), on: EntryKey(key), at: "node-0", in: world)
    }
    world.run(for: .milliseconds(500))
    for number in keys.indices { #expect(simulation.version(simulation.outcomes[100 + UInt64(number)]) != nil) }
    // The owner has the calls when it dies, and its answers are under way.
    for (number, key) in keys.enumerated() {
      let change = Self.change(3, if: .isAbsent)
      simulation.begin(200 + UInt64(number), change, on: EntryKey("new/\(key)"), at: "node-3", in: world)
    }
    world.run(for: .milliseconds(1))
    world.crash("node-1")
    world.run(for: .seconds(15))
    for (number, key) in keys.enumerated() {
      #expect(simulation.version(simulation.outcomes[200 + UInt64(number)]) != nil)
      for (name, value) in [(key, UInt8(2)), ("new/\(key)", 3)] {
        let call = 300 + UInt64(number) * 2 + UInt64(value)
        let outcome = simulation.call(call, .get, on: EntryKey(name), at: "node-0", in: world)
        guard case .found(let entry) = outcome else {
          Issue.record("\(name) was not read")
          continue
        }
        #expect(entry?.value == [value])
      }
    }
  }

  @Test(
    "without a quorum, both sides of a split have a change afterwards, however soon it heals", arguments: [1, 4, 12])
  func split(seconds: Int) throws {
    let simulation = StoreSimulationTests()
    let world = simulation.cluster(3, copies: 3)
    let holders = simulation.holders(of: "key", in: world)
    #expect(simulation.version(simulation.call(1, Self.change(1), on: "key", at: holders[0], in: world)) != nil)
    let split = Fault.split([[holders[0], holders[1]], [holders[2]]])
    world.schedule([.from(world.now + .milliseconds(1), for: .seconds(seconds), split)])
    world.run(for: .milliseconds(10))
    #expect(simulation.version(simulation.call(2, Self.change(2), on: "key", at: holders[0], in: world)) != nil)
    world.run(for: .seconds(60))
    for (number, name) in holders.enumerated() {
      let outcome = simulation.call(3 + UInt64(number), .get, on: "key", at: name, in: world)
      guard case .found(let entry?) = outcome else {
        Issue.record("\(name) finds no entry")
        continue
      }
      #expect(entry.value == [2])
    }
  }

  @Test("with a quorum, the larger side of a split waits for a change that two of three copies on the other side made")
  func smallerSide() throws {
    let simulation = StoreSimulationTests()
    let world = simulation.cluster(5, copies: 3, quorum: .expectedSize(5))
    let holders = simulation.holders(of: "key", in: world)
    #expect(simulation.version(simulation.call(1, Self.change(1), on: "key", at: holders[0], in: world)) != nil)
    world.run(for: .milliseconds(100))
    let split = Fault.split([[holders[0], holders[1]]])
    world.schedule([.from(world.now + .milliseconds(1), for: .seconds(20), split)])
    world.run(for: .milliseconds(10))
    #expect(simulation.version(simulation.call(2, Self.change(2), on: "key", at: holders[0], in: world)) != nil)
    #expect(simulation.version(simulation.call(3, Self.change(3), on: "key", at: holders[2], in: world)) == nil)
    world.run(for: .seconds(60))
    guard case .found(let entry?) = simulation.call(4, .get, on: "key", at: holders[0], in: world) else {
      Issue.record("there is no entry")
      return
    }
    #expect(entry.value == [2])
  }
}
