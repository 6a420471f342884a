import ShoalCore
import ShoalStore
import Testing

extension StoreOperation {
  static var majorityWrite: StoreOperation { .set([1], life: nil, traits: .isAnsweredByMajority, condition: .always) }
}

/// Situations with which several tests begin.
extension StoreTable {
  /// Three members with replicas, of which member 0 serves.
  static func settled() -> StoreTable {
    var table = StoreTable(members: 3)
    table.place([0, 1, 2])
    table.run(for: .seconds(2))
    return table
  }

  /// Three members with replicas that take several parts to send, of which member 0 serves. Member 3 has no replica.
  static func large() -> StoreTable {
    var table = StoreTable(members: 4)
    table.place([0, 1, 2])
    let large = StoreOperation.set([UInt8](repeating: 1, count: 40_000), life: nil, condition: .always)
    for number in 0..<10 { _ = table.call(large, on: EntryKey("box/\(number)"), at: 0) }
    table.run(for: .seconds(2))
    return table
  }

  /// Member 0 has acknowledged the value 1 by majority, and has died. Member 2 lacks that write, and is still cut off.
  static func afterWriteWithoutMember2() -> StoreTable {
    var table = settled()
    _ = table.call(.majorityWrite, on: "box/first", at: 0)
    table.run(for: .seconds(2))
    table.loses = { _, sender, receiver in sender == 2 || receiver == 2 }
    let write = table.call(.majorityWrite, at: 0)
    #expect(table.run(for: .seconds(3)) { $0.isDone(write) } != nil)
    table.end(0)
    return table
  }
}
