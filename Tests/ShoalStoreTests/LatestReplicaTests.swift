import ShoalCore
import ShoalStore
import Testing

/// Which replica counts as the latest after a failover, a restart or a split.
@Suite struct LatestReplicaTests {
  @Test("a late page of an abandoned fetch does not end the next one")
  func latePage() {
    var table = StoreTable.settled()
    let keys = (0..<10).map { EntryKey("box/\($0)") }
    let large = StoreOperation.set(
      [UInt8](repeating: 1, count: 60_000), life: nil, traits: .isAnsweredByMajority, condition: .always)
    for key in keys { _ = table.call(large, on: key, at: 0) }
    table.run(for: .seconds(2))
    table.loses = { _, sender, receiver in sender == 2 || receiver == 2 }
    let write = table.call(.majorityWrite, at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    table.end(0)
    var pages: [StoreMessage] = []
    table.loses = { message, _, _ in
      guard case .answer(_, .listed, _) = message else { return false }
      pages.append(message)
      return true
    }
    table.place([2, 1], majority: [0, 1, 2])
    table.run(for: .milliseconds(10))
    table.place([1, 2], on: [2], majority: [0, 1, 2])
    table.place([2, 1], majority: [0, 1, 2])
    table.run(for: .milliseconds(10))
    #expect(pages.count == 2)
    for page in pages.reversed() { table.deliver(page, from: 1, to: 2) }
    table.loses = { _, _, _ in false }
    #expect(keys.filter { table.value($0, at: 2) != 1 } == [])
  }

  @Test("a new owner does not go on by the report of a member that has died before its writes were fetched")
  func deadWitness() {
    var table = StoreTable.settled()
    _ = table.call(.majorityWrite, on: "box/first", at: 0)
    table.run(for: .seconds(2))
    table.loses = { _, sender, receiver in Set([sender, receiver]) == [0, 2] }
    let call = table.call(.majorityWrite, at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(call) } != nil)
    table.place([2, 0, 1])
    table.run(for: .milliseconds(20))
    table.end(1)
    table.place([2], majority: [0, 1, 2], copies: 1)
    #expect(table.value(at: 2) == nil && table.waitingOwners == [2])
    table.loses = { _, _, _ in false }
    #expect(table.value(at: 2) == 1)
  }

  @Test("a new owner goes on by the report of a member that has died, if that member had no later write")
  func deadWitnessInSync() {
    var table = StoreTable.settled()
    for key in ["box/first", "box/key"] as [EntryKey] {
      _ = table.call(.majorityWrite, on: key, at: 0)
      table.run(for: .seconds(2))
    }
    table.loses = { _, sender, receiver in Set([sender, receiver]) == [0, 2] }
    table.place([2, 0, 1])
    table.run(for: .milliseconds(20))
    for member in [0, 1] { table.end(member) }
    table.place([2], majority: [0, 1, 2], copies: 1)
    #expect(table.value(at: 2) == 1 && table.waitingOwners == [])
  }

  @Test("a new owner that is fetching all writes asks the coordinator for no other replica")
  func witnessesDieDuringFetch() {
    var table = StoreTable(members: 5)
    table.place([0, 1, 2, 3, 4])
    _ = table.call(.majorityWrite, on: "box/first", at: 0)
    table.run(for: .seconds(4))
    table.loses = { _, sender, receiver in Set([sender, receiver]) == [0, 1] }
    let call = table.call(.majorityWrite, at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(call) } != nil)
    table.end(0)
    var page: (message: StoreMessage, sender: Int)?
    table.loses = { message, sender, _ in
      guard case .answer(_, .listed, _) = message else { return false }
      page = (message, sender)
      return true
    }
    table.place([1, 2, 3, 4], majority: [0, 1, 2, 3, 4])
    table.run(for: .milliseconds(20))
    #expect(page?.sender == 4)
    for member in [2, 3] { table.end(member) }
    table.place([1, 4], majority: [0, 1, 2, 3, 4])
    table.run(for: .seconds(2))
    #expect(table.waitingOwners == [])
    if let page { table.deliver(page.message, from: page.sender, to: 1) }
    #expect(table.value(at: 1) == 1)
  }

  @Test("an owner that compares disks waits for the later one again after it has missed a map")
  func laterDisk() {
    var table = StoreTable(members: 3)
    table.place([0, 1])
    _ = table.set(1, at: 0)
    table.run(for: .seconds(2))
    table.end(0)
    table.place([1], copies: 1)
    let write = table.set(2, at: 1)
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    for member in 0..<3 { table.restart(member) }
    table.stalls = { sender, _ in sender == 2 }
    table.place([0], away: [2], copies: 1)
    table.run(for: .seconds(6))
    table.stalls = { sender, _ in sender == 1 }
    for side in [[], nil] as [Set<Int>?] { table.place([0], away: [2], on: side, copies: 1) }
    table.run(for: .milliseconds(500))
    table.stalls = { _, _ in false }
    #expect(table.value(at: 0) == 2)
  }

  @Test("the replica of an owner that never served does not win the comparison after a restart", arguments: [0, 1])
  func unservedTerm(laterWrites: UInt8) {
    var table = StoreTable.settled()
    table.loses = { _, sender, receiver in Set([sender, receiver]) == [0, 1] }
    var write = table.set(1, at: 0)
    table.run(for: .milliseconds(20))
    table.place([1, 0, 2], on: [1])
    table.run(for: .milliseconds(20))
    table.loses = { _, sender, receiver in sender == 1 || receiver == 1 }
    table.place([0, 2], on: [0, 2])
    if laterWrites > 0 { write = table.set(2, at: 0) }
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    for member in [0, 2] { table.restart(member) }
    table.loses = { _, _, _ in false }
    table.place([0, 2], on: [0, 2])
    #expect(table.value(at: 0) == 1 + laterWrites)
  }

  @Test("a target that was filled by an owner that never served does not win the comparison after a restart")
  func unservedTarget() {
    var table = StoreTable.large()
    table.loses = { message, sender, receiver in
      if case .have = message, sender == 3 { return true }
      return Set([sender, receiver]) == [0, 1]
    }
    table.place([0, 1, 2], moves: [3])
    table.run(for: .milliseconds(20))
    let write = table.set(1, at: 0)
    table.run(for: .milliseconds(20))
    table.loses = { _, sender, receiver in [sender, receiver].contains { $0 % 2 == 0 } && sender % 2 != receiver % 2 }
    table.place([1, 0, 2], moves: [3], on: [1, 3])
    table.run(for: .seconds(2))
    table.end(1)
    table.place([0, 2], on: [0, 2])
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    for member in [0, 2] { table.restart(member) }
    table.loses = { _, _, _ in false }
    table.place([0, 2], on: [0, 2])
    #expect(table.value(at: 0) == 1)
  }

  @Test("a write by majority survives many terms that never began", arguments: [1, 2])
  func crashLoop(of member: Int) {
    var table = StoreTable.afterWriteWithoutMember2()
    for _ in 0..<20 {
      table.restart(member)
      table.place([member], on: [member], majority: [0, 1, 2])
      table.run(for: .milliseconds(20))
    }
    table.loses = { _, _, _ in false }
    table.place([2], majority: [0, 1, 2], copies: 1)
    #expect(table.value(at: 2) == 1)
  }

  @Test(
    "the version of an undone write does not let an outdated replica win the comparison after a restart",
    arguments: [false, true])
  func undoneVersion(endsTerm: Bool) {
    var table = StoreTable.settled()
    table.loses = { _, sender, receiver in sender == 0 || receiver == 0 }
    // This is the version of a write by a clock that is ahead.
    _ = table.call(.raise(above: 1 << 55), on: "box/other", at: 0, timeout: .milliseconds(10))
    table.run(for: .milliseconds(50))
    table.place([1, 2], away: [0])
    table.run(for: .seconds(2))
    table.loses = { _, _, _ in false }
    table.place([1, 2], moves: [0], away: [0])
    #expect(table.run(for: .seconds(3)) { $0.isComplete(at: 0, from: 1) } != nil)
    if endsTerm {
      // Member 0 tells the others that the term of member 1 has ended with that version, but never begins its own.
      table.place([1, 2, 0])
      table.loses = { message, _, _ in if case .have = message { true } else { false } }
      table.place([0, 1, 2])
      table.run(for: .milliseconds(20))
    }
    table.loses = { _, sender, receiver in sender == 0 || receiver == 0 }
    table.place([1, 2], away: [0])
    let write = table.set(1, at: 1)
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    table.run(for: .seconds(2))
    // Member 2 misses a patch. Its disk then has gaps, so it takes all entries of the latest replica.
    var patches = 0
    table.loses = { message, _, _ in
      guard case .patch = message else { return true }
      patches += 1
      return patches == 1
    }
    for key in ["box/a", "box/b"] as [EntryKey] { _ = table.set(2, on: key, at: 1) }
    table.run(for: .milliseconds(5))
    for member in [1, 2] { table.restart(member) }
    table.loses = { _, _, _ in false }
    table.place([2, 1], copies: 3)
    #expect(table.value(at: 2) == 1)
  }

  @Test("without a quorum, the last write wins although a clock was ahead in an earlier split")
  func clockOfEarlierSplit() {
    var table = StoreTable(members: 3)
    table.hasQuorum = false
    func split(_ member: Int, from others: [Int], while act: (inout StoreTable) -> Void) {
      table.loses = { _, sender, receiver in sender == member || receiver == member }
      table.place([member], on: [member], copies: 1)
      table.place(others, on: Set(others))
      table.run(for: .seconds(3))
      act(&table)
      table.run(for: .seconds(1))
      table.loses = { _, _, _ in false }
      table.place(others, moves: [member])
      table.run(for: .seconds(10))
      table.place(others + [member])
    }
    table.place([0, 1, 2])
    table.run(for: .seconds(2))
    split(0, from: [1, 2]) { _ = $0.call(.raise(above: 1 << 55), on: "box/other", at: 0) }
    _ = table.set(1, at: 1)
    table.run(for: .seconds(1))
    split(2, from: [1, 0]) { table in
      for _ in 0..<5 { _ = table.set(2, at: 1) }
      table.run(for: .seconds(1))
      _ = table.set(3, at: 2)
    }
    #expect(table.value(at: 1) == 3)
  }

  @Test("without a quorum, a write whose removal is forgotten is not merged again")
  func forgottenRemoval() {
    var table = StoreTable(members: 3)
    table.hasQuorum = false
    table.place([0, 1, 2])
    table.run(for: .seconds(2))
    // Member 2 gets the write, but nobody learns that.
    table.loses = { _, sender, _ in sender == 2 }
    _ = table.set(1, at: 0)
    table.run(for: .milliseconds(20))
    table.end(2)
    let removal = table.call(.set(nil, life: nil, condition: .always), at: 0)
    table.run(for: .milliseconds(20))
    table.place([0, 1])
    table.run(for: .seconds(70))
    #expect(table.isDone(removal))
    table.end(0)
    table.loses = { _, _, _ in false }
    table.place([1], copies: 1)
    table.run(for: .seconds(3))
    table.restart(2)
    table.place([1], moves: [2], copies: 1)
    table.run(for: .seconds(5))
    #expect(table.value(at: 1) == 0)
  }
}
