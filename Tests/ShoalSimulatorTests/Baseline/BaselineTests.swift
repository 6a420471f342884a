import Dispatch
import Foundation
import ShoalCore
import ShoalSimulator
import Synchronization
import TestSupport
import Testing

/// Compares the traces of the protocol with recorded ones, to show whether a change of the code has changed a byte on the wire.
///
/// `make baseline` writes the files again after an intended change.
struct BaselineTests {
  private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
  private static let isWriting = ProcessInfo.processInfo.environment["SHOAL_WRITE_BASELINE"] != nil

  /// Compares lines with those of a file, or writes them there.
  ///
  /// - Parameter isWhole: whether the lines are all of the file, or only its beginning.
  private static func compare(_ lines: [String], with file: String, isWhole: Bool = true) throws {
    let url = folder.appendingPathComponent(file)
    if isWriting { return try Data((lines.joined(separator: "\n") + "\n").utf8).write(to: url) }
    let known = try String(contentsOf: url, encoding: .utf8).split(separator: "\n", omittingEmptySubsequences: false)
      .dropLast().map(String.init)
    let changed = zip(lines, known).filter { $0 != $1 }
    #expect(isWhole ? lines.count == known.count : lines.count < known.count)
    #expect(
      changed.isEmpty,
      """
      \(changed.count) lines of \(file) are others than before, as \(changed.first?.0 ?? "") instead of \(changed.first?.1 ?? ""). \
      If the change is meant: make baseline
      """)
  }

  /// Returns the outcomes of scenarios in the order of their seeds.
  private static func play(_ seeds: Range<Int>, storesOnDisk: Bool = false) -> [ScenarioOutcome] {
    let outcomes = Mutex([ScenarioOutcome]())
    DispatchQueue.concurrentPerform(iterations: seeds.count) { position in
      let outcome = Scenario(seed: UInt64(seeds.lowerBound + position), storesOnDisk: storesOnDisk).playOnce()
      outcomes.withLock { $0.append(outcome) }
    }
    return outcomes.withLock { $0 }.sorted { $0.seed < $1.seed }
  }

  private static func line(of outcome: ScenarioOutcome) -> String {
    "\(outcome.seed) \(String(outcome.traceHash, radix: 16)) \(outcome.eventsHandled)"
  }

  @Test(
    "random scenarios, with quorums, messages and classic timings among them, have the traces that they had",
    .enabled(if: isOptimised))
  func traces() throws {
    let isWhole = Self.isWriting || LongSearch.isOn
    let outcomes = Self.play(1..<(isWhole ? 501 : 31))
    let traces = outcomes.map(Self.line)
    let counts = outcomes.reduce(FaultCounts()) { $0 + $1.faults }.all.map { "\($0.name): \($0.count)" }
    try Self.compare(isWhole ? traces + counts : traces, with: "traces.txt", isWhole: isWhole)
  }

  @Test("random scenarios with stores on disk have the traces that they had", .enabled(if: isOptimised))
  func stores() throws {
    let isWhole = Self.isWriting || LongSearch.isOn
    let outcomes = Self.play(1..<(isWhole ? 201 : 6), storesOnDisk: true)
    try Self.compare(outcomes.map(Self.line), with: "stores.txt", isWhole: isWhole)
  }

  @Test("a thousand nodes that join, and lose one, have the trace that they had", .enabled(if: isOptimised))
  func thousand() throws {
    let world = World(seed: 1, checks: .off, sealing: .counted)
    world.start(1_000)
    world.run(for: .seconds(20))
    world.crash("node-500")
    world.run(for: .seconds(10))
    try Self.compare(["\(String(world.traceHash, radix: 16)) \(world.eventsHandled)"], with: "thousand.txt")
  }

  @Test(
    "short timelines read as they did", .enabled(if: isOptimised),
    arguments: [
      ("a crash among five", [.at(.seconds(10), .crash("node-3"))]),
      ("a split heals", [.from(.seconds(10), for: .seconds(20), .split([["node-0", "node-1"]]))]),
      ("a paused process lives on", [.from(.seconds(10), for: .seconds(8), .pause("node-2"))]),
      ("a member leaves", [.at(.seconds(10), .leave("node-1"))]),
      ("a process is started again", [.at(.seconds(10), .restart("node-4"))]),
      ("the coordinator dies", [.at(.seconds(10), .crash("node-0")), .at(.seconds(25), .restart("node-0"))]),
    ] as [(String, [ScheduledFault])])
  func timelines(name: String, faults: [ScheduledFault]) throws {
    var configuration = CoreConfiguration.lan
    configuration.coordination.quorum = .expectedSize(5)
    let scenario = Scenario(
      seed: 7, nodes: 5, configuration: configuration, length: .seconds(40), faults: faults)
    let (outcome, timeline) = scenario.tell()
    #expect(outcome.violations.isEmpty)
    try Self.compare([name, ""] + timeline, with: "timelines/\(name).txt")
  }
}
