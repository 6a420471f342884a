import ShoalCore
import ShoalStore
import Testing

/// Rare sequences of events in which changes that a majority of the copies has could be lost.
@Suite struct MajorityFaultTests {
  /// Counts what a test's network has carried.
  private final class Counter {
    var count = 0
  }

  private static func long(_ value: UInt8, if condition: StoreCondition = .always) -> StoreOperation {
    let value = [value] + [UInt8](repeating: 0, count: 40_000)
    return .set(value, life: nil, traits: .isAnsweredByMajority, condition: condition)
  }

  private static func change(_ value: UInt8, if condition: StoreCondition = .always) -> StoreOperation {
    .set([value], life: nil, traits: .isAnsweredByMajority, condition: condition)
  }

  private func isMade(
    _ operation: StoreOperation, on key: EntryKey = "box/key", at member: Int = 0, in table: inout StoreTable
  ) -> Bool {
    let call = table.call(operation, on: key, at: member)
    return table.run(for: .seconds(3)) { $0.outcome(of: call) != nil } != nil && table.isDone(call)
  }

  private func cutOff(_ members: Set<Int>, in table: inout StoreTable) {
    table.loses = { message, _, receiver in
      if case .patch = message { members.contains(receiver) } else { false }
    }
  }

  /// Three members with a copy. The first two have a change of each key to 7, and the third one lacks it.
  private func lagging(
    _ keys: [EntryKey] = ["box/key"], members: Int = 3, earlierReleases: Set<Int> = []
  ) -> StoreTable {
    var table = StoreTable(members: members)
    table.earlierReleases = earlierReleases
    table.place([0, 1, 2])
    #expect(isMade(Self.change(1), in: &table))
    cutOff([2], in: &table)
    for key in keys { #expect(isMade(Self.long(7), on: key, in: &table)) }
    return table
  }

  /// Ends the first three members at once, and starts them again.
  private func losePower(in table: inout StoreTable) {
    for member in 0..<3 { table.end(member) }
    table.loses = { _, _, _ in false }
    for member in 0..<3 { table.restart(member) }
  }

  @Test("an owner that has asked to end majority answers waits for all copies, although its map still allows them")
  func afterIdleTime() {
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    #expect(isMade(Self.change(1), in: &table))
    table.run(for: .seconds(602))
    cutOff([2], in: &table)
    #expect(!isMade(Self.change(2), in: &table))
    // The coordinator removes the set, and adds it again after the next majority call.
    cutOff([], in: &table)
    for set in [[], [0, 1, 2]] {
      table.place([0, 1, 2], majority: set)
      table.run(for: .seconds(2))
      #expect(isMade(Self.change(3), in: &table))
    }
    cutOff([2], in: &table)
    #expect(isMade(Self.change(4), in: &table))
  }

  @Test("changes outlive a loss of power while the next owner, which lacked them, takes them over")
  func powerLossDuringTakeover() {
    let keys = (0..<12).map { EntryKey("box/\($0)") }
    var table = lagging(keys)
    let pages = Counter()
    table.loses = { message, _, receiver in
      guard case .answer(_, .listed, _) = message, receiver == 2 else { return false }
      pages.count += 1
      return pages.count > 1
    }
    table.place([2, 0, 1])
    table.run(for: .milliseconds(300))
    #expect(pages.count > 1)
    losePower(in: &table)
    table.place([2, 0, 1])
    for key in keys { #expect(table.value(key, at: 2) == 7) }
  }

  @Test("changes outlive a loss of power and of the owner's disk while the owner sends them to the third copy")
  func powerLossWhileSending() {
    let keys: [EntryKey] = ["box/a", "box/b", "box/c", "box/d"]
    var table = lagging(keys)
    cutOff([1, 2], in: &table)
    _ = table.call(Self.long(8), on: "box/a", at: 0)
    table.run(for: .milliseconds(50))
    table.sendOnePart(to: [2], cuttingOff: 1)
    for member in 0..<3 { table.end(member) }
    table.loses = { _, _, _ in false }
    for member in 1..<3 { table.restart(member) }
    table.place([2, 1])
    for key in keys.dropFirst() { #expect(table.value(key, at: 2) == 7) }
  }

  @Test("after a loss of power, changes outlive an owner that dies while it sends them to the third copy")
  func deathAfterPowerLoss() {
    let keys: [EntryKey] = ["box/a", "box/b", "box/c", "box/d"]
    var table = lagging(keys)
    losePower(in: &table)
    // Member 2 begins a term, and learns nothing from the others.
    table.loses = { message, _, _ in if case .state = message { true } else { false } }
    table.place([2, 0, 1])
    table.run(for: .milliseconds(300))
    table.loses = { _, _, _ in false }
    table.place([0, 1, 2])
    table.sendOnePart(to: [2])
    table.end(0)
    table.loses = { _, _, _ in false }
    table.place([2, 1])
    for key in keys { #expect(table.value(key, at: 2) == 7) }
  }

  @Test("changes outlive their owner, and a loss of power while the next owner sends them on")
  func powerLossAfterTakeover() {
    let keys: [EntryKey] = ["box/a", "box/b", "box/c", "box/d"]
    var table = lagging(keys)
    table.end(0)
    let pages = Counter()
    table.loses = { message, sender, receiver in
      switch message {
      case .answer(_, .listed, _): pages.count += receiver == 2 ? 1 : 0
      case .have: return sender == 1
      default: break
      }
      return false
    }
    table.place([2, 1])
    table.run(for: .seconds(1)) { _ in pages.count > 0 }
    table.heldDisks = [2]
    table.run(for: .milliseconds(300))
    for member in 1..<3 { table.end(member) }
    table.heldDisks = []
    table.loses = { _, _, _ in false }
    for member in 1..<3 { table.restart(member) }
    table.place([2, 1])
    for key in keys { #expect(table.value(key, at: 2) == 7) }
  }

  @Test("without a quorum, a split loses no change that the other side's owner had got in part")
  func splitWhileSending() {
    let keys: [EntryKey] = ["box/b", "box/c", "box/d", "box/e"]
    var table = StoreTable(members: 3)
    table.hasQuorum = false
    table.place([0, 1, 2])
    #expect(isMade(Self.change(1), in: &table))
    cutOff([1], in: &table)
    for key in keys { #expect(isMade(Self.long(7), on: key, in: &table)) }
    cutOff([1, 2], in: &table)
    let call = table.call(Self.long(8), on: "box/a", at: 0)
    table.run(for: .milliseconds(50))
    table.sendOnePart(to: [1], cuttingOff: 2)
    #expect(table.outcome(of: call) == nil)
    table.loses = { _, sender, receiver in sender == 0 || receiver == 0 }
    table.place([1, 2], on: [1, 2])
    table.run(for: .seconds(3))
    table.place([0], on: [0])
    #expect(table.run(for: .seconds(3)) { $0.isDone(call) } != nil)
    table.loses = { _, _, _ in false }
    table.place([1, 2], moves: [0])
    table.run(for: .seconds(10))
    for key in keys { #expect(table.value(key, at: 1) == 7) }
    #expect(table.value("box/a", at: 1) == 8)
  }

  @Test("changes outlive an owner of an earlier release from which the other member with them got its copy")
  func copyOfEarlierOwner() {
    var table = lagging(members: 5, earlierReleases: [3])
    table.place([0, 1, 2], moves: [3])
    #expect(table.run(for: .seconds(3)) { $0.isComplete(at: 3, from: 0) } != nil)
    table.place([3, 0, 2], moves: [4])
    #expect(table.run(for: .seconds(3)) { $0.isComplete(at: 4, from: 3) } != nil)
    table.place([3, 4, 2])
    table.run(for: .milliseconds(300))
    table.end(3)
    table.loses = { _, _, _ in false }
    table.place([2, 4])
    #expect(table.value(at: 2) == 7)
  }

  @Test("a call is not answered as done when a later owner has undone its change")
  func undoneChange() {
    let keys: [EntryKey] = ["box/a", "box/b", "box/c"]
    var table = StoreTable(members: 5)
    table.place([0, 1, 2, 3])
    for key in keys { #expect(isMade(Self.long(7), on: key, in: &table)) }
    cutOff([1, 2, 3], in: &table)
    let calls = keys.map { table.call(Self.long(8), on: $0, at: 4) }
    table.run(for: .milliseconds(50))
    // Member 1 becomes the owner without member 0, and does not begin to serve.
    table.loses = { message, sender, receiver in
      if case .have = message { return true }
      return sender == 0 || receiver == 0
    }
    table.place([1, 2, 3], on: [1, 2, 3, 4])
    table.run(for: .milliseconds(500))
    table.loses = { message, _, _ in if case .have = message { true } else { false } }
    table.place([1, 2, 3], moves: [0])
    table.run(for: .milliseconds(500))
    table.end(1)
    table.loses = { message, sender, _ in if case .state = message { sender == 3 } else { false } }
    table.place([2, 3], moves: [0])
    table.run(for: .milliseconds(500))
    table.loses = { _, _, _ in false }
    table.run(for: .seconds(5)) { table in calls.allSatisfy { table.outcome(of: $0) != nil } }
    for (key, call) in zip(keys, calls) where table.isDone(call) { #expect(table.value(key, at: 2) == 8) }
  }

  @Test("a change that was refused is not seen later, when a former owner returns")
  func refusedChange() {
    var table = StoreTable(members: 6)
    table.place([0, 1, 2, 3, 4])
    #expect(isMade(Self.change(1), in: &table))
    cutOff([1, 2, 3, 4], in: &table)
    let early = table.call(.set([2], life: nil, traits: .isAnsweredAtOnce, condition: .always), at: 5)
    table.run(for: .seconds(1)) { $0.isDone(early) }
    guard case .done(let version) = table.outcome(of: early) else {
      Issue.record("the change was not made")
      return
    }
    let call = table.call(Self.change(3, if: .hasVersion(version)), at: 5)
    table.run(for: .milliseconds(50))
    // The next owner refuses the change, and makes none.
    let others: Set<Int> = [1, 2, 3, 4, 5]
    table.loses = { _, sender, receiver in sender == 0 || receiver == 0 }
    table.place([1, 2, 3, 4], on: others)
    table.run(for: .seconds(5)) { $0.outcome(of: call) != nil }
    #expect(table.outcome(of: call) == .notApplied(.conditionFailed))
    table.end(1)
    table.loses = { message, sender, receiver in
      if case .have = message { return sender == 4 }
      return sender == 0 || receiver == 0
    }
    table.place([2, 3, 4], on: others)
    table.run(for: .milliseconds(500))
    table.end(2)
    table.loses = { message, sender, _ in if case .state = message { sender == 4 } else { false } }
    table.place([3, 4], moves: [0])
    table.run(for: .milliseconds(500))
    table.loses = { _, _, _ in false }
    #expect(table.value(at: 3) == 1)
  }

  @Test("changes outlive two losses of power, the second while an owner with an old disk takes them over")
  func secondPowerLoss() {
    let keys = (0..<12).map { EntryKey("box/\($0)") }
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    #expect(isMade(.set([1], life: nil, condition: .always), in: &table))
    table.end(2)
    table.place([0, 1], away: [2])
    for key in keys {
      let value = [7] + [UInt8](repeating: 0, count: 40_000)
      #expect(isMade(.set(value, life: nil, condition: .always), on: key, in: &table))
    }
    losePower(in: &table)
    let pages = Counter()
    table.loses = { message, _, receiver in
      guard case .answer(_, .listed, _) = message, receiver == 2 else { return false }
      pages.count += 1
      return pages.count > 1
    }
    table.place([2, 0, 1])
    table.run(for: .seconds(3)) { _ in pages.count > 1 }
    #expect(pages.count > 1)
    losePower(in: &table)
    table.place([2, 0, 1])
    for key in keys { #expect(table.value(key, at: 2) == 7) }
  }

  @Test("changes outlive losses of power when a member that was the owner for a moment got them only in part")
  func ownerWithPart() {
    let keys: [EntryKey] = ["box/a", "box/b", "box/c", "box/d"]
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    #expect(isMade(.set([1], life: nil, condition: .always), in: &table))
    table.end(2)
    table.place([0, 1], away: [2])
    for key in keys {
      let value = [7] + [UInt8](repeating: 0, count: 40_000)
      #expect(isMade(.set(value, life: nil, condition: .always), on: key, in: &table))
    }
    losePower(in: &table)
    table.place([2, 0, 1])
    table.place([0, 1, 2])
    table.sendOnePart(to: [2])
    losePower(in: &table)
    table.place([2, 0, 1])
    for key in keys { #expect(table.value(key, at: 2) == 7) }
  }

  @Test("a call is carried out once when its owner loses the partition, gets it back at once, and dies")
  func ownerForAMoment() {
    var table = StoreTable(members: 4)
    table.place([0, 1, 2])
    #expect(isMade(.set([1], life: nil, condition: .always), in: &table))
    table.loses = { message, _, _ in if case .answer = message { true } else { false } }
    let call = table.add(1, at: 3)
    table.run(for: .milliseconds(100))
    // This change is on its way to the copies while the map changes twice.
    _ = table.set(1, on: "box/other", at: 0)
    table.place([1, 0, 2])
    table.place([0, 1, 2])
    table.run(for: .milliseconds(1))
    table.end(0)
    table.loses = { _, _, _ in false }
    table.place([1, 2])
    #expect(table.run(for: .seconds(5)) { $0.isDone(call) } != nil)
    #expect(table.value(at: 1) == 2)
  }

  @Test(
    "without a quorum, a split loses no change of an entry that is being changed again",
    arguments: [EntryFlags.isAnsweredByMajority, []])
  func splitOfBusyEntry(traits: EntryFlags) {
    var table = StoreTable(members: 3)
    table.hasQuorum = false
    table.place([0, 1, 2])
    #expect(isMade(Self.change(1), in: &table))
    table.loses = { _, sender, receiver in (sender == 2) != (receiver == 2) }
    table.place([2], on: [2])
    table.place([0, 1], on: [0, 1])
    #expect(isMade(.set([2], life: nil, traits: traits, condition: .always), in: &table))
    table.loses = { message, sender, receiver in
      if case .patch = message { return true }
      return (sender == 2) != (receiver == 2)
    }
    _ = table.call(.set([3], life: nil, traits: traits, condition: .always), at: 0, timeout: .milliseconds(100))
    table.run(for: .milliseconds(200))
    table.loses = { _, _, _ in false }
    table.place([2], moves: [0, 1])
    #expect(isMade(Self.change(4), on: "box/other", at: 2, in: &table))
    let value = table.value(at: 2) ?? 0
    #expect(value > 1)
  }

  @Test("without a quorum, a change that one side of a split has refused is not merged from the other side")
  func refusedInSplit() {
    var table = StoreTable(members: 4)
    table.hasQuorum = false
    table.place([0, 1, 2])
    #expect(isMade(Self.change(1), in: &table))
    cutOff([2], in: &table)
    let first = table.call(Self.change(2), at: 3)
    table.run(for: .seconds(1)) { $0.isDone(first) }
    guard case .done(let version) = table.outcome(of: first) else {
      Issue.record("the change was not made")
      return
    }
    let call = table.call(.set([3], life: nil, condition: .hasVersion(version)), at: 3)
    table.run(for: .milliseconds(50))
    #expect(isMade(Self.change(1), on: "box/other", in: &table))
    table.loses = { _, sender, receiver in (sender < 2) != (receiver < 2) }
    table.place([2], on: [2, 3])
    table.run(for: .seconds(5)) { $0.outcome(of: call) != nil }
    #expect(table.outcome(of: call) == .notApplied(.conditionFailed))
    table.loses = { _, _, _ in false }
    table.place([2], moves: [0, 1])
    table.run(for: .seconds(10))
    #expect(table.value(at: 2) == 2)
  }

  @Test("a change outlives an owner of an earlier release that got it from the owner before", arguments: [[], [3]])
  func earlierOwner(earlierReleases: Set<Int>) {
    var table = lagging(members: 4, earlierReleases: earlierReleases)
    // Member 3 takes the place of member 0, and dies before member 2 has got the change.
    table.place([0, 1, 2], moves: [3])
    #expect(table.run(for: .seconds(1)) { $0.isComplete(at: 3, from: 0) } != nil)
    table.place([3, 1, 2])
    table.run(for: .milliseconds(200))
    table.end(3)
    table.loses = { _, _, _ in false }
    table.place([2, 1])
    #expect(table.value(at: 2) == 7)
  }

  @Test("a writer makes one change after the other quickly while a copy lags")
  func sequentialChanges() {
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    let first = table.call(Self.change(1), at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(first) } != nil)
    table.loses = { message, _, receiver in if case .patch = message { receiver == 2 } else { false } }
    for value in UInt8(0)..<20 {
      let call = table.call(Self.change(value), at: 0)
      let time = table.run(for: .seconds(1)) { $0.isDone(call) }
      #expect(time.map { $0 < .milliseconds(10) } == true)
    }
  }
}
