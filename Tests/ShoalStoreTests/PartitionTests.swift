import ShoalCore
import ShoalStore
import Testing

/// An owner and the other holders of its partition, as plain values.
@Suite struct PartitionTests {
  /// Member 0 owns everything, and member 1 has a copy.
  private func pair(members: Int = 2) -> StoreTable {
    var table = StoreTable(members: members)
    table.place([0, 1])
    table.run(for: .seconds(2))
    return table
  }

  @Test("a change is answered when the other holder has it, also when the first patch is lost")
  func lostPatch() {
    var table = pair()
    table.loses = { message, _, _ in if case .patch = message { true } else { false } }
    let call = table.set(1, at: 0)
    table.run(for: .seconds(3))
    #expect(table.outcome(of: call) == nil)
    table.loses = { _, _, _ in false }
    #expect(table.run(for: .seconds(3)) { $0.isDone(call) } != nil)
    table.end(0)
    table.place([1], copies: 1)
    #expect(table.value(at: 1) == 1)
  }

  @Test("an owner without a second holder shows only what every complete replica has, and acknowledges nothing")
  func frozenOwner() {
    var table = pair()
    for key in ["box/old", "box/key"] as [EntryKey] {
      let call = table.set(1, on: key, at: 0)
      table.run(for: .seconds(1)) { $0.isDone(call) }
    }
    table.heldDisks = [0]
    _ = table.set(2, at: 0)
    table.run(for: .milliseconds(100))
    table.end(0)
    table.place([1], away: [0])
    let call = table.call(.set([3], life: nil, condition: .always), on: "box/old", at: 1, timeout: .seconds(5))
    #expect(table.value("box/old", at: 1) == 1 && table.value(at: 1) == nil)
    #expect(table.outcome(of: call) == .notApplied(.tooFewCopies))
  }

  @Test("a copy that has missed a patch is not taken for older than it is after a restart")
  func missedPatch() {
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    for value in [1, 2] as [UInt8] {
      let call = table.set(value, at: 0)
      #expect(table.run(for: .seconds(3)) { $0.isDone(call) } != nil)
      table.end(2)
      table.place([0, 1])
    }
    table.loses = { message, _, _ in if case .patch = message { true } else { false } }
    _ = table.set(3, on: "box/other", at: 0)
    table.run(for: .milliseconds(3))
    table.loses = { message, _, _ in
      switch message {
      case .open, .state: true
      default: false
      }
    }
    _ = table.set(4, on: "box/other", at: 0)
    table.run(for: .milliseconds(10))
    for member in [0, 1] { table.end(member) }
    for member in [1, 2] { table.restart(member) }
    table.loses = { _, _, _ in false }
    table.place([1, 2])
    #expect(table.value(at: 1) == 2)
  }

  @Test("an owner without a second holder does not show a removal that it alone has, however long that lasts")
  func frozenRemoval() {
    var table = pair()
    let first = table.set(1, at: 0)
    table.run(for: .seconds(1)) { $0.isDone(first) }
    table.end(1)
    _ = table.call(.set(nil, life: nil, condition: .always), at: 0)
    table.place([0], away: [1])
    table.run(for: .seconds(70))
    #expect(table.value(at: 0) == nil)
  }

  @Test(
    "an owner that misses maps shows no outdated value, however quickly other owners follow each other",
    arguments: 1...3, [false, true])
  func quickSuccession(successors: Int, isFrozen: Bool) {
    var table = StoreTable(members: 5)
    table.place([0, 1])
    let first = table.set(1, at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(first) } != nil)
    if isFrozen { table.place([0], moves: [1]) }
    table.run(for: .milliseconds(50))
    #expect(table.value(at: 0) == 1)
    table.loses = { _, sender, receiver in (sender == 0) != (receiver == 0) }
    // Each successor makes a new replica, whose member has never followed the first owner.
    for owner in 1...successors {
      table.place([owner], moves: [owner + 1], on: [1, 2, 3, 4])
      #expect(table.run(for: .seconds(3)) { $0.isComplete(at: owner + 1, from: owner) } != nil)
    }
    table.place([successors, successors + 1], on: [1, 2, 3, 4])
    let second = table.set(2, at: successors)
    #expect(table.run(for: .seconds(3)) { $0.isDone(second) } != nil)
    #expect(table.value(at: 0) == nil)
  }

  @Test("an owner that misses maps shows no outdated value when its follower restarts and succeeds it at once")
  func restartedSuccessor() {
    var table = pair(members: 3)
    let first = table.set(1, at: 0)
    #expect(table.run(for: .seconds(1)) { $0.isDone(first) } != nil)
    table.loses = { _, sender, receiver in (sender == 0) != (receiver == 0) }
    table.restart(1)
    table.presumedDead = [0]
    table.place([1], moves: [2], on: [1, 2])
    #expect(table.run(for: .seconds(8)) { $0.isComplete(at: 2, from: 1) } != nil)
    table.place([1, 2], on: [1, 2])
    let second = table.set(2, at: 1)
    #expect(table.run(for: .seconds(3)) { $0.isDone(second) } != nil)
    #expect(table.value(at: 0) == nil)
  }

  @Test(
    "a member that acts on an outdated map, which the others have skipped, takes nothing from the present owner",
    arguments: [[1], [2], [1, 2]])
  func skippedMap(reached: [Int]) {
    var table = StoreTable(members: 3)
    table.place([1, 0, 2])
    let first = table.set(1, at: 1)
    #expect(table.run(for: .seconds(3)) { $0.isDone(first) } != nil)
    table.loses = { _, sender, receiver in (sender == 0) != (receiver == 0) }
    table.place([0] + reached, on: [0])
    table.place([1, 2], on: [1, 2])
    let second = table.set(2, at: 1)
    #expect(table.run(for: .seconds(3)) { $0.isDone(second) } != nil)
    table.loses = { _, _, _ in false }
    #expect(table.value(at: 0) == nil)
    #expect(table.value(at: 2) == 2)
    let third = table.set(3, at: 2)
    #expect(table.run(for: .seconds(3)) { $0.isDone(third) } != nil)
  }

  @Test(
    "a write that was undone in an unfinished catch-up is not acknowledged by the next owner", arguments: [0, 2])
  func halfUndone(nextOwner: Int) {
    var table = StoreTable(members: 4)
    table.place([0, 1, 2])
    let keys = (0..<4).map { EntryKey("box/\($0)") }
    func setAll(to value: UInt8) -> [UInt64] {
      let bytes = [UInt8](repeating: value, count: 40_000)
      return keys.map { table.call(.set(bytes, life: nil, condition: .always), on: $0, at: 3) }
    }
    let first = setAll(to: 1)
    #expect(table.run(for: .seconds(3)) { first.allSatisfy($0.isDone) } != nil)
    table.loses = { message, _, receiver in if case .patch = message { receiver == 1 } else { false } }
    let calls = setAll(to: 2)
    table.run(for: .milliseconds(20))
    table.place([1, 0, 2])
    table.sendOnePart(to: [0, 2])
    table.end(1)
    table.loses = { _, _, _ in false }
    table.place([nextOwner, 2 - nextOwner])
    #expect(table.run(for: .seconds(5)) { table in calls.allSatisfy { table.outcome(of: $0) != nil } } != nil)
    for (key, call) in zip(keys, calls) where table.isDone(call) { #expect(table.value(key, at: 3) == 2) }
  }

  @Test("a change waits for the disks of all holders", arguments: [0, 1])
  func heldDisk(member: Int) {
    var table = pair()
    table.heldDisks = [member]
    let call = table.set(1, at: 0)
    table.run(for: .seconds(3))
    #expect(table.outcome(of: call) == nil)
    table.heldDisks = []
    #expect(table.run(for: .seconds(3)) { $0.isDone(call) } != nil)
  }

  @Test("updates that cancel each other out are carried out once, also when an answer is lost")
  func neutralUpdates() {
    var table = pair()
    table.loses = { message, _, _ in if case .answer(2, _, _) = message { true } else { false } }
    // The first is carried out alone, and the others together after it.
    let calls = [5, -1, 1].map { table.add($0, at: 1) }
    table.run(for: .milliseconds(500))
    #expect(calls.map(table.isDone) == [true, false, true])
    table.loses = { _, _, _ in false }
    #expect(table.run(for: .seconds(3)) { $0.isDone(calls[1]) } != nil)
    #expect(table.value(at: 0) == 5)
  }

  @Test("an owner whose disk is older takes over what another holder has before it answers")
  func staleDisk() {
    var table = pair(members: 3)
    let first = table.set(1, at: 0)
    table.run(for: .seconds(1))
    table.end(0)
    table.place([1, 2], away: [0])
    table.run(for: .seconds(2))
    let second = table.set(2, at: 1)
    table.run(for: .seconds(2))
    for member in [1, 2] { table.end(member) }
    #expect(table.isDone(first) && table.isDone(second))
    for member in 0..<3 { table.restart(member) }
    table.place([0, 1, 2])
    #expect(table.value(at: 0) == 2)
  }

  @Test("a change that callers were told was not made does not return after a restart of all members")
  func changeOfAnEndedTerm() {
    var table = pair()
    let first = table.set(1, at: 0)
    table.run(for: .seconds(1)) { $0.isDone(first) }
    table.loses = { message, _, _ in if case .patch = message { true } else { false } }
    _ = table.set(2, at: 0)
    table.run(for: .milliseconds(100))
    table.end(0)
    table.loses = { _, _, _ in false }
    table.place([1], away: [0], copies: 1)
    #expect(table.value(at: 1) == 1)
    table.end(1)
    for member in [0, 1] { table.restart(member) }
    table.place([0, 1])
    #expect(table.value(at: 0) == 1)
  }

  @Test("a change is not made again once owners may have forgotten that it was made")
  func oldRepeatedChange() {
    var table = pair()
    table.loses = { message, _, _ in if case .answer = message { true } else { false } }
    let first = table.call(.set([1], life: nil, condition: .always), at: 1, timeout: .seconds(180))
    table.run(for: .milliseconds(100))
    table.loses = { message, _, _ in if case .call = message { true } else { false } }
    table.end(0)
    table.restart(0)
    table.place([0, 1])
    let second = table.set(2, at: 0)
    table.run(for: .seconds(70))
    #expect(table.isDone(second))
    table.loses = { _, _, _ in false }
    table.run(for: .seconds(5))
    #expect(table.value(at: 0) == 2)
    if case .unknown = table.outcome(of: first) {} else { Issue.record("the outcome is not unknown") }
  }

  @Test("after all replicas have restarted, only a change from before the restart stays in doubt")
  func changesAroundRestart() {
    var table = pair(members: 3)
    table.loses = { message, _, _ in if case .answer = message { true } else { false } }
    let before = table.add(1, at: 2)
    table.run(for: .milliseconds(100))
    table.loses = { message, _, _ in if case .call = message { true } else { false } }
    for member in [0, 1] { table.restart(member) }
    table.place([0, 1])
    table.run(for: .seconds(2))
    let after = table.add(10, at: 2)
    table.run(for: .milliseconds(100))
    table.loses = { _, _, _ in false }
    table.place([1, 0])
    table.run(for: .seconds(5))
    #expect(table.isDone(after) && table.value(at: 1) == 11)
    if case .unknown = table.outcome(of: before) {} else { Issue.record("the outcome is not unknown") }
  }

  /// A change to a value of 40 KB. Two of them fill a message to a copy that lacks them.
  private func long(_ value: UInt8) -> StoreOperation {
    .set([value] + [UInt8](repeating: 0, count: 40_000), life: nil, condition: .always)
  }

  @Test("calls are carried out once, although the next owner had got their changes without their results")
  func partOfCopy() {
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    table.run(for: .seconds(2))
    table.loses = { message, _, _ in if case .patch = message { true } else { false } }
    let update = table.add(1, on: "box/a", at: 2)
    let first = table.call(.set([5], life: nil, condition: .isAbsent), on: "box/b", at: 2)
    for key in ["box/c", "box/d", "box/e"] { _ = table.call(long(1), on: EntryKey(key), at: 0) }
    table.run(for: .milliseconds(100))
    table.sendOnePart(to: [1], cuttingOff: 2)
    table.end(0)
    table.loses = { _, _, _ in false }
    table.place([1, 2])
    #expect(table.value("box/a", at: 1) == 1)
    #expect(table.value("box/b", at: 1) == 5)
    table.run(for: .seconds(3))
    for call in [update, first] {
      if case .unknown = table.outcome(of: call) {} else { Issue.record("the outcome is not unknown") }
    }
    #expect(table.value("box/a", at: 1) == 1)
  }

  @Test("without a quorum, changes outlive a split in which a member leads alone that had got only a part of them")
  func partOfCopyInSplit() {
    var table = StoreTable(members: 3)
    table.hasQuorum = false
    table.place([0, 1, 2])
    table.run(for: .seconds(2))
    table.loses = { message, _, receiver in if case .patch = message { receiver == 2 } else { false } }
    // Parts are sent in the order of keys, so the latest changes arrive first.
    let keys = ["box/d", "box/c", "box/b", "box/a"].map { EntryKey($0) }
    let calls = keys.map { table.call(long(7), on: $0, at: 0) }
    table.run(for: .milliseconds(100))
    table.sendOnePart(to: [2])
    table.loses = { _, sender, receiver in (sender == 2) != (receiver == 2) }
    table.place([0, 1], on: [0, 1])
    table.place([2], on: [2])
    table.run(for: .seconds(3))
    #expect(calls.allSatisfy(table.isDone))
    table.loses = { _, _, _ in false }
    table.place([2, 0, 1])
    table.run(for: .seconds(5))
    for key in keys { #expect(table.value(key, at: 2) == 7) }
  }

  @Test("a new owner sends no entries that all copies have, also when nothing has changed under the owner before")
  func idlePartition() {
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    table.run(for: .seconds(2))
    let first = table.call(long(7), at: 0)
    #expect(table.run(for: .seconds(2)) { $0.isDone(first) } != nil)
    // With the second change, all copies learn that they have the first.
    let second = table.set(1, on: "box/other", at: 0)
    #expect(table.run(for: .seconds(2)) { $0.isDone(second) } != nil)
    var resent = 0
    table.loses = { message, _, _ in
      if case .patch = message, message.bytes.count > 40_000 { resent += 1 }
      return false
    }
    for holders in [[1, 2, 0], [2, 0, 1], [0, 1, 2]] {
      table.place(holders)
      #expect(table.value(at: holders[0]) == 7)
    }
    #expect(resent == 0)
  }

  @Test("long answers to many updates do not make the message too long that brings a member its copy")
  func longReplies() {
    var table = pair(members: 3)
    table.replyLength = 300_000
    let calls = (0..<8).map { table.add(1, on: EntryKey("box/\($0)"), at: 1) }
    table.run(for: .seconds(2))
    #expect(calls.allSatisfy(table.isDone))
    table.place([0, 1], moves: [2])
    table.run(for: .seconds(2))
    #expect(table.isComplete(at: 2, from: 0))
    #expect(table.longestMessage < 1_400_000)
  }

  @Test(
    "entries that were under way for a copy that was given up do not complete the next one", arguments: [false, true])
  func latePatch(hasEarlierOwner: Bool) throws {
    var table = pair(members: 3)
    if hasEarlierOwner { table.earlierReleases = [0] }
    var late: StoreMessage?
    table.loses = { message, _, receiver in
      guard case .patch = message, receiver == 2 else { return false }
      late = message
      return true
    }
    table.place([0, 1], moves: [2])
    table.run(for: .seconds(1)) { _ in late != nil }
    table.loses = { _, sender, receiver in sender == 2 || receiver == 2 }
    table.place([0, 1], away: [2])
    table.place([0, 1], moves: [2], away: [2])
    let call = table.set(1, at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(call) } != nil)
    table.deliver(try #require(late), from: 0, to: 2)
    #expect(!table.isComplete(at: 2, from: 0))
    table.loses = { _, _, _ in false }
    #expect(table.run(for: .seconds(3)) { $0.isComplete(at: 2, from: 0) } != nil)
  }

  @Test(
    "a new owner answers when the word that holders gave the former one is over, or sooner when that one has stopped")
  func formerLease() throws {
    var waits: [Duration] = []
    for isCutOff in [true, false] {
      var table = pair(members: 3)
      let call = table.set(1, at: 0)
      table.run(for: .seconds(3)) { $0.isDone(call) }
      // While a client reads, the former owner renews the promises that it has from other holders.
      _ = table.value(at: 0)
      if isCutOff { table.loses = { _, sender, receiver in sender == 0 || receiver == 0 } }
      table.place([1, 2])
      let reading = table.call(.get, at: 1)
      waits.append(try #require(table.run(for: .seconds(5)) { $0.outcome(of: reading) != nil }))
    }
    #expect(waits[0] > .milliseconds(900) && waits[0] < .milliseconds(1_300))
    #expect(waits[1] < .milliseconds(300))
  }

  @Test("all entries are found again when the number of partitions changes", arguments: [1, 7])
  func otherNumber(partitions: Int) {
    var table = StoreTable(members: 2, partitions: 4)
    table.place([0, 1])
    table.run(for: .seconds(2))
    let calls = (UInt8(1)...20).map { table.set($0, on: "box/\($0)", at: 0) }
    table.run(for: .seconds(2))
    #expect(calls.allSatisfy(table.isDone))
    table.place([0, 1], partitions: partitions)
    table.run(for: .seconds(2))
    for number in UInt8(1)...20 { #expect(table.value("box/\(number)", at: 1) == number) }
  }

  @Test("whenever power is lost, the last change that was answered is there after the restart, or one after it")
  func restartInEachState() {
    var cuts = 0
    while true {
      var table = StoreTable(members: 3)
      table.place([0, 1])
      var calls: [UInt64] = []
      // A copy moves meanwhile, and the owner changes.
      for value in UInt8(1)...6 {
        if value == 3 { table.place([0, 1], moves: [2]) }
        if value == 5 { table.place([2, 0]) }
        calls.append(table.set(value, at: 0))
        table.run(for: .milliseconds(value == 5 ? 1_500 : 300)) { $0.delivered > cuts }
        if table.delivered > cuts { break }
      }
      let answered = calls.lastIndex(where: table.isDone).map { UInt8($0 + 1) } ?? 0
      let isWhole = table.delivered <= cuts
      for member in 0..<3 { table.end(member) }
      for member in 0..<3 { table.restart(member) }
      // The saved map names the members by their former processes, so that they need a new one.
      table.place(calls.count < 5 ? [0, 1] : [2, 0], moves: calls.count == 3 || calls.count == 4 ? [2] : [])
      let found = table.value(at: 1)
      #expect(
        found.map { $0 >= answered && $0 <= UInt8(calls.count) } == true,
        "after \(cuts) messages: \(String(describing: found)) after \(answered)")
      if isWhole { break }
      cuts += 1
    }
    #expect(cuts > 20)
  }

  @Test("changes outlive their owner and a loss of power while it sends a member again what that member has")
  func sentAgain() {
    let keys: [EntryKey] = ["box/a", "box/b", "box/c", "box/d"]
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    let first = table.call(.set([1], life: nil, traits: .isAnsweredByMajority, condition: .always), at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(first) } != nil)
    table.loses = { message, _, receiver in if case .patch = message { receiver == 2 } else { false } }
    let value = [7] + [UInt8](repeating: 0, count: 40_000)
    let calls = keys.map {
      table.call(.set(value, life: nil, traits: .isAnsweredByMajority, condition: .always), on: $0, at: 0)
    }
    #expect(table.run(for: .seconds(3)) { table in calls.allSatisfy(table.isDone) } != nil)
    for member in 0..<3 { table.end(member) }
    for member in 0..<3 { table.restart(member) }
    table.place([0, 1, 2])
    table.sendOnePart(to: [1], cuttingOff: 2)
    for member in 0..<3 { table.end(member) }
    table.loses = { _, _, _ in false }
    for member in 1..<3 { table.restart(member) }
    table.place([2, 1])
    for key in keys { #expect(table.value(key, at: 2) == 7) }
  }
}
