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
      for _ in 0..<10 { history.takeStep() }
      acknowledged += history.acknowledgedKeys.count
      #expect(history.end() == [], "SHOAL_STORE_SEEDS=\(seed) make test ONLY=MissedMapTests")
    }
    if seeds.count >= 100 { #expect(acknowledged > seeds.count) }
  }

  @Test("an owner that has missed the term of another acknowledges no write that was undone in that term")
  func missedTerm() {
    var table = StoreTable.settled()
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
    var table = StoreTable.settled()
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

  @Test("an owner by a late map undoes no write that was acknowledged under a later map")
  func lateOwner() {
    var table = StoreTable(members: 3)
    table.place([1, 0, 2])
    table.run(for: .seconds(2))
    table.place([0, 1, 2], on: [])
    let late = table.map
    table.place([1, 2], on: [1])
    let write = table.set(1, at: 1)
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    // Meanwhile the follower learns that the write was acknowledged.
    table.run(for: .seconds(2))
    table.deliver(late, to: 0)
    table.run(for: .milliseconds(20))
    table.end(1)
    table.place([2], copies: 1)
    #expect(table.value(at: 2) == 1)
  }

  @Test("a new owner that has missed maps does not go on by the reports that it got before")
  func oldReports() {
    var table = StoreTable.settled()
    _ = table.call(.majorityWrite, on: "box/first", at: 0)
    table.run(for: .seconds(2))
    table.loses = { _, sender, receiver in Set([sender, receiver]) == [0, 2] }
    table.place([2, 0, 1], on: [1, 2])
    table.run(for: .milliseconds(20))
    table.place([0, 1, 2], on: [0, 1])
    let write = table.call(.majorityWrite, at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    table.end(0)
    table.place([2, 1], majority: [0, 1, 2])
    #expect(table.value(at: 2) == 1)
  }

  @Test("a late map does not hand a follower back to a former owner that still serves")
  func lateFollower() {
    var table = StoreTable.settled()
    table.loses = { _, sender, receiver in sender == 0 || receiver == 0 }
    table.place([1, 0, 2], on: [1])
    table.run(for: .milliseconds(20))
    table.place([0, 1, 2], on: [])
    let late = table.map
    table.place([1, 2], on: [1])
    let write = table.set(1, at: 1)
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    table.deliver(late, to: 2)
    table.loses = { _, sender, receiver in Set([sender, receiver]) == [0, 1] }
    _ = table.set(9, on: "box/other", at: 0)
    table.run(for: .seconds(2))
    for member in [0, 1] { table.end(member) }
    table.place([2], copies: 1)
    #expect(table.value(at: 2) == 1)
  }

  @Test("an owner that never serves leaves a follower prepared for the writes by majority of the one before")
  func passingOwner() {
    var table = StoreTable.settled()
    table.loses = { _, sender, receiver in Set([sender, receiver]) == [0, 1] }
    _ = table.call(.getByMajority, at: 0)
    table.run(for: .milliseconds(20))
    table.place([1, 0, 2], on: [1])
    table.run(for: .milliseconds(20))
    table.place([0, 1, 2], on: [0, 1])
    table.loses = { _, _, _ in false }
    table.run(for: .seconds(2))
    let write = table.call(.majorityWrite, at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    table.end(0)
    table.place([2, 1], majority: [0, 1, 2])
    #expect(table.value(at: 2) == 1)
  }

  @Test("an owner that has got a partition back acknowledges nothing without the replicas that were added meanwhile")
  func addedReplica() {
    var table = StoreTable(members: 3)
    table.place([0, 1])
    table.run(for: .seconds(2))
    table.loses = { _, sender, receiver in sender == 1 || receiver == 1 }
    table.place([1, 0], on: [1])
    table.place([0, 1], moves: [2], on: [0, 2])
    #expect(table.run(for: .seconds(3)) { $0.isComplete(at: 2, from: 0) } != nil)
    table.place([0, 1, 2], on: [0, 2])
    table.place([1, 0, 2], on: [0, 2])
    table.loses = { _, _, _ in false }
    let write = table.set(1, at: 1)
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } == nil)
    table.deliver(table.map, to: 1)
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    table.end(1)
    table.place([2, 0])
    #expect(table.value(at: 2) == 1)
  }

  @Test("a new owner finds the writes of the others although it has missed many maps while it waited for them")
  func longWait() {
    var table = StoreTable.afterWriteWithoutMember2()
    for count in 0..<40 { table.place([2, 1], on: count % 2 == 0 ? [] : nil, majority: [0, 1, 2]) }
    table.loses = { _, _, _ in false }
    #expect(table.value(at: 2) == 1)
  }

  @Test("a replica that was dropped is not complete again before its owner knows that")
  func lateDrop() {
    var table = StoreTable.settled()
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

  @Test("a move of an idle partition completes although the target's report on its late map is lost")
  func lostReport() {
    var table = StoreTable(members: 3)
    table.place([0, 1])
    table.place([0, 1], moves: [2], on: [0, 1])
    table.run(for: .seconds(3))
    table.loses = { message, _, _ in if case .state = message { true } else { false } }
    table.deliver(table.map, to: 2)
    table.run(for: .milliseconds(20))
    table.loses = { _, _, _ in false }
    #expect(table.run(for: .seconds(5)) { $0.isComplete(at: 2, from: 0) } != nil)
  }

  @Test("a new owner can replace a replica that it cannot reach", arguments: [false, true])
  func unreachableReplica(isTargetLate: Bool) {
    var table = StoreTable.large()
    table.loses = { _, sender, receiver in Set([sender, receiver]) == [0, 1] }
    table.place([1, 0, 2], moves: [3], on: isTargetLate ? [0, 1, 2] : nil)
    table.run(for: .milliseconds(4))
    table.deliver(table.map, to: 3)
    #expect(table.run(for: .seconds(3)) { $0.isComplete(at: 3, from: 1) } != nil)
  }

  @Test("a new owner that cannot reach a replica goes on with a half-filled target after it has missed a map")
  func halfFilledTarget() {
    var table = StoreTable.large()
    var parts = 0
    table.loses = { message, sender, receiver in
      if case .patch = message, receiver == 3 { parts += 1 }
      return Set([sender, receiver]) == [0, 1]
    }
    table.place([1, 0, 2], moves: [3])
    #expect(table.run(for: .seconds(3)) { _ in parts > 0 } != nil && !table.isComplete(at: 3, from: 1))
    for side in [[], nil] as [Set<Int>?] { table.place([1, 0, 2], moves: [3], on: side) }
    #expect(table.run(for: .seconds(3)) { $0.isComplete(at: 3, from: 1) } != nil)
  }

  @Test("a move completes although the message that names it is lost while the owner compares replicas")
  func lostMove() {
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    let write = table.call(.majorityWrite, at: 0)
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
