import Foundation
import Programs
import ShoalBench
import Testing

/// The rule that three separate runs must meet a goal.
@Suite struct GoalTests {
  /// The report of a goal whose bound is 10 s.
  private static let join = "join-at-once-2000"

  private func run(
    _ value: String, metric: String = "time_to_one_view", transport: String = "loopback", machine: String = "one",
    version: String = "0.1.0"
  ) throws -> Report {
    let figures = Figures.names.map { "\"\($0)\": \(value)" }.joined(separator: ", ")
    let text = """
      {"scenario": "converge", "transport": "\(transport)", "nodes": 2, "seed": 1, "runs": 5, "preset": "lan",
       "machine": "\(machine)", "version": "\(version)", "metrics": {"\(metric)": {"n": 5, \(figures), "unit": "s"}}}
      """
    return try Report(Data(text.utf8), name: "run")
  }

  /// Records runs in turn, and reads each back from its JSON, as separate commands do.
  private func record(_ runs: [Report], as name: String, in reports: inout [String: Report]) throws {
    for run in runs {
      try Goal.record(run, as: name, in: &reports)
      reports = try reports.mapValues { try Report($0.json, name: name) }
    }
  }

  private func outcome(of name: String, in reports: [String: Report]) throws -> Goal.Verdict.Outcome? {
    try Goal.all.first { $0.report == name }?.verdict(in: reports).outcome
  }

  @Test(
    "a goal is met when the latest three runs meet it, and missed when one of them misses it",
    arguments: [
      ("", "- | not measured"), ("9", "9.000 s | 1 of 3 runs in 0.1.0"),
      ("9 8", "9.000 s; 8.000 s | 2 of 3 runs in 0.1.0"), ("9 8 10", "9.000 s; 8.000 s; 10.000 s | met in 0.1.0"),
      ("48", "48.000 s | missed in 0.1.0"), ("11 9 8", "11.000 s; 9.000 s; 8.000 s | missed in 0.1.0"),
      ("9 null 8", "9.000 s; never; 8.000 s | missed in 0.1.0"),
      ("9 8 7 11", "8.000 s; 7.000 s; 11.000 s | missed in 0.1.0"),
      ("11 9 8 7", "9.000 s; 8.000 s; 7.000 s | met in 0.1.0"),
    ])
  func page(seconds: String, cells: String) async throws {
    var reports: [String: Report] = [:]
    try record(seconds.split(separator: " ").map { try run(String($0)) }, as: Self.join, in: &reports)
    let json = try reports[Self.join]?.json
    try await withFolder { folder in
      try json?.write(to: URL(fileURLWithPath: "\(folder)/\(Self.join).json"))
      let page = try ReportsPage(SavedResults(folder: folder)).text
      let row = page.split(separator: "\n").first { $0.contains("2,000 real members") } ?? ""
      #expect(row.hasSuffix("| \(cells) |"))
      let unmeasured = try Goal.all.count - (json == nil ? 0 : 1)
      let goals = page.split(separator: "\n").filter { !$0.hasPrefix("| goals |") }
      #expect(goals.count { $0.hasSuffix("| not measured |") } == unmeasured)
    }
  }

  @Test("a report without a list of runs counts as one run")
  func plainReport() throws {
    var reports = try [Self.join: run("9")]
    #expect(try outcome(of: Self.join, in: reports) == .unconfirmed)
    try record([run("9"), run("9")], as: Self.join, in: &reports)
    #expect(try outcome(of: Self.join, in: reports) == .met)
  }

  @Test("the runs of another release do not count", arguments: ["9", "48"])
  func release(earlier: String) throws {
    var reports: [String: Report] = [:]
    try record([run(earlier), run(earlier), run("9", version: "0.2.0")], as: Self.join, in: &reports)
    #expect(try outcome(of: Self.join, in: reports) == .unconfirmed)
  }

  @Test("the latest run alone decides a simulated goal")
  func simulated() throws {
    var reports: [String: Report] = [:]
    for (bytes, expected) in [("20000000", Goal.Verdict.Outcome.missed), ("5000000", .met)] {
      try record([run(bytes, metric: "seed_bytes", transport: "simulated")], as: "join-5000", in: &reports)
      #expect(try outcome(of: "join-5000", in: reports) == expected)
    }
  }

  @Test("a ratio keeps the divisor of its own time", arguments: [("20", true), ("21", false)])
  func ratio(seconds: String, isMet: Bool) throws {
    var reports = try ["join-at-once-1000": run("10")]
    try record([run(seconds)], as: "join-identities-1000", in: &reports)
    try record([run("30")], as: "join-at-once-1000", in: &reports)
    try record([run("60"), run("60")], as: "join-identities-1000", in: &reports)
    let expected: Goal.Verdict.Outcome = isMet ? .met : .missed
    #expect(try outcome(of: "join-identities-1000", in: reports) == expected)
  }

  @Test("a ratio is not measured without a divisor from the same machine")
  func divisor() throws {
    var reports: [String: Report] = [:]
    try record([run("20")], as: "join-identities-1000", in: &reports)
    #expect(try outcome(of: "join-identities-1000", in: reports) == .notMeasured)
    try record([run("10", machine: "another")], as: "join-at-once-1000", in: &reports)
    try record([run("20")], as: "join-identities-1000", in: &reports)
    #expect(try outcome(of: "join-identities-1000", in: reports) == .notMeasured)
  }
}
