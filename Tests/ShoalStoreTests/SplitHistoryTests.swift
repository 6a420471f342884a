import ShoalCore
import ShoalStore
import Testing

/// Every history of two splits of three members without a quorum. Both sides write in each split.
@Suite struct SplitHistoryTests {
  /// One member is cut off from the other two for a while.
  struct Split {
    enum Side: CaseIterable { case alone, rest }

    /// The place of the member that is cut off among the replicas; 0 is the owner.
    let place: Int
    /// Whether that member restarts as the split begins.
    let restarts: Bool
    /// The side that also writes by a clock that is ahead.
    let ahead: Side?
    /// The side whose owner remains when the split heals.
    let winner: Side

    static let all: [Split] = (0..<3).flatMap { place in
      [false, true].flatMap { restarts in
        [nil, Side.alone, .rest].flatMap { ahead in
          Side.allCases.map { Split(place: place, restarts: restarts, ahead: ahead, winner: $0) }
        }
      }
    }
  }

  private struct History {
    private var table = StoreTable(members: 3)
    private var holders = [0, 1, 2]
    private var written: [EntryKey] = []

    init() {
      table.hasQuorum = false
      table.place(holders)
      table.run(for: .seconds(2))
      write(at: 0)
    }

    /// Writes a key that nobody else writes.
    private mutating func write(at member: Int) {
      let key = EntryKey("box/\(written.count)")
      let write = table.set(1, on: key, at: member)
      #expect(table.run(for: .seconds(10)) { $0.isDone(write) } != nil)
      written.append(key)
    }

    mutating func play(_ split: Split) {
      let alone = holders[split.place]
      let sides: [Split.Side: [Int]] = [.alone: [alone], .rest: holders.filter { $0 != alone }]
      table.loses = { _, sender, receiver in sender == alone || receiver == alone }
      if split.restarts { table.restart(alone) }
      for side in Split.Side.allCases {
        let members = sides[side, default: []]
        table.place(members, on: Set(members), copies: members.count)
        write(at: members[0])
        guard side == split.ahead else { continue }
        _ = table.call(.raise(above: UInt64(written.count) << 55), on: "box/ahead", at: members[0])
        write(at: members[0])
      }
      let winners = sides[split.winner, default: []]
      let losers = holders.filter { !winners.contains($0) }
      table.loses = { _, _, _ in false }
      table.place(winners, moves: losers, copies: winners.count)
      table.run(for: .seconds(3))
      for loser in losers { #expect(table.isComplete(at: loser, from: winners[0])) }
      holders = winners + losers
      table.place(holders)
      write(at: holders[0])
    }

    mutating func lostKeys() -> [EntryKey] { written.filter { table.value($0, at: holders[0]) != 1 } }
  }

  @Test("no acknowledged write to a key of its own is lost", arguments: Split.all)
  func twoSplits(first: Split) {
    for second in Split.all {
      var history = History()
      history.play(first)
      history.play(second)
      #expect(history.lostKeys() == [], "after \(second)")
    }
  }
}
