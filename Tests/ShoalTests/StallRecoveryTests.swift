import Shoal
import ShoalCore
import ShoalTesting
import Testing

@Suite("After a stall") struct StallRecoveryTests {
  private let stalled = Instant(nanoseconds: 5_000_000_000)

  @Test("a turn that brings nothing is the last one")
  func drained() {
    var stallRecovery = StallRecovery(after: .milliseconds(500), at: stalled, received: 7)
    #expect(stallRecovery.due == stalled + StallRecovery.shortestTurn)
    let isOver = [8, 9, 9].map { stallRecovery.isOver(at: stallRecovery.due, received: $0) }
    #expect(isOver == [false, false, true])
  }

  @Test("what comes without end is read for so many turns, and no longer")
  func endless() {
    var stallRecovery = StallRecovery(after: .milliseconds(500), at: stalled, received: 0)
    var turns = 1
    while !stallRecovery.isOver(at: stallRecovery.due, received: UInt64(turns)) { turns += 1 }
    #expect(turns == StallRecovery.turns)
  }

  @Test("where the loop is so late that no socket may have been read, turns get longer until one is in time")
  func crowded() {
    var stallRecovery = StallRecovery(after: .milliseconds(500), at: stalled, received: 7)
    let late = stallRecovery.due + .milliseconds(30)
    let isOverLate = stallRecovery.isOver(at: late, received: 7)
    #expect(!isOverLate)
    #expect(stallRecovery.due == late + .milliseconds(60))
    let isOverInTime = stallRecovery.isOver(at: stallRecovery.due, received: 7)
    #expect(isOverInTime)
  }

  @Test(
    "a loop that is always late holds nobody back for longer than the limit", arguments: [1, 150, 60_000] as [UInt64])
  func limited(lag: UInt64) {
    var stallRecovery = StallRecovery(after: .milliseconds(lag), at: stalled, received: 7)
    let limit = stalled + StallRecovery.limit(after: .milliseconds(lag))
    var now = stalled
    repeat { now = stallRecovery.due + .milliseconds(150) } while !stallRecovery.isOver(at: now, received: 7)
    #expect(now >= limit)
    #expect(now <= limit + StallRecovery.longestTurn + .milliseconds(150))
  }

  /// Pauses three members for 800 ms, which is longer than the silence that makes a member isolated, and then again.
  private func stallTwice(_ cluster: TestCluster, between gap: Duration, second: Duration) async throws {
    for (stall, running) in [(Duration.milliseconds(800), gap), (second, .seconds(2))] {
      for member in 0..<3 { cluster.pause(member) }
      try await cluster.run(for: stall)
      for member in 0..<3 { cluster.resume(member) }
      try await cluster.run(for: running)
    }
  }

  /// The second stall begins during or after the reading of the sockets that follows the first one.
  @Test(
    "members that stall twice are not isolated, however briefly they run in between",
    arguments: 1...16, [60, 120, 190, 210, 400, 800])
  func stallsTwice(halfMilliseconds: Int, second: Int) async throws {
    try await withCluster(3) { cluster in
      let term = try #require(cluster[0].coordinator)
      try await stallTwice(cluster, between: .microseconds(500 * halfMilliseconds), second: .milliseconds(second))
      for member in 0..<3 {
        let counters = cluster[member].readEngine { $0.counters }
        #expect(counters.isolations == 0 && counters.deathsDeclared == 0)
        #expect(cluster[member].coordinator == term)
      }
    }
  }

  @Test("a turn is a stall of its own only if it is more than a probe period late", arguments: [(120, 1), (800, 2)])
  func lateTurn(milliseconds: Int, stalls: Int) async throws {
    try await withCluster(3) { cluster in
      try await stallTwice(cluster, between: .microseconds(500), second: .milliseconds(milliseconds))
      #expect(cluster[0].readEngine { $0.counters.stallsNoticed } == UInt64(stalls))
    }
  }
}
