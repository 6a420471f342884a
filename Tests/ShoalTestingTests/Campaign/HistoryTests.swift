import Foundation
import Histories
import TestSupport
import Testing

/// Short histories of servers that write and lock throughout. `make histories` plays all of three steps.
@Suite struct HistoryTests {
  private static let found: [String] = {
    let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("found-histories.txt")
    let lines = ((try? String(contentsOf: file, encoding: .utf8)) ?? "unreadable").split(separator: "\n")
    let histories = lines.filter { !$0.hasPrefix("#") }.map(String.init)
    return isOptimised ? histories : Array(histories.prefix(1))
  }()

  private static func expectPromises(in histories: [any PlayableHistory]) async {
    for history in histories {
      if let breach = await history.play().breach { Issue.record("\(history.command): \(breach)") }
    }
  }

  @Test("a sample of all histories of three steps keeps the promises", .enabled(if: isOptimised))
  func short() async { await Self.expectPromises(in: Array(History.all(length: 3).prefix(400))) }

  @Test("a sample of the histories of a web site keeps the promises of pools", .enabled(if: isOptimised))
  func web() async {
    await Self.expectPromises(in: WebHistory.all(length: 1) + WebHistory.all(length: 3).prefix(150))
  }

  @Test("random histories of four to eight steps keep the promises")
  func long() async {
    await Self.expectPromises(in: randomSeeds("SHOAL_HISTORY_SEEDS", count: 150).map { History.random(seed: $0) })
  }

  @Test("each history that has ever failed keeps the promises")
  func regressions() async throws {
    await Self.expectPromises(in: try Self.found.map { try #require(history($0), "\($0) is no history") })
  }

  @Test("the text of a history repeats it, and an impossible step is refused")
  func text() {
    for seed in 1...50 as ClosedRange<UInt64> {
      let history = History.random(seed: seed)
      #expect(History(history.description) == history)
    }
    #expect(History("three/hasty/kill-a,stop-a") == nil && History("three/hasty/kill-d") == nil)
  }
}
