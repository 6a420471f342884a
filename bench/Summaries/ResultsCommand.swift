import ArgumentParser
import Foundation
import Programs
import ShoalCharts

/// One command of a series of measurements, with a title and the name of its report.
package struct SeriesEntry: Sendable {
  package let name: String
  let title: String
  package let command: String
  /// Whether the command writes its report with `--json`. Other commands print Markdown.
  package let hasReport: Bool

  init(_ name: String, _ title: String, _ command: String, hasReport: Bool = true) {
    self.name = name
    self.title = title
    self.command = command
    self.hasReport = hasReport
  }

  /// Runs the command as a process of its own, shows its messages, and returns its report as JSON, or its Markdown.
  @discardableResult func run(_ number: Int, of count: Int) throws -> Data {
    Terminal.say("\n\(number) of \(count): \(title)\n  shoal-bench \(command)")
    let words = command.split(separator: " ").map(String.init) + (hasReport ? ["--json", "-"] : [])
    let child = try ChildProcess.run(ChildProcess.ownPath, words, label: title)
    Terminal.say(child.errors.trimmingCharacters(in: .newlines))
    if hasReport { return try Report(child.output, name: command).json }
    guard child.ending == .success else { throw StepFailure("shoal-bench \(command) ended with \(child.ending).") }
    return child.output
  }
}

extension SeriesEntry {
  package static var tour: [SeriesEntry] { TourCommand.entries }
  package static var results: [SeriesEntry] { ResultsCommand.entries }
}

struct TourCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "tour",
    abstract: "Some of everything in a few minutes: simulated and real nodes, messages, single steps.")

  static let entries = [
    SeriesEntry("crash", "1,000 simulated nodes: one crashes", "detect --nodes 1000 --runs 10"),
    SeriesEntry("update", "1,000 simulated nodes: an update spreads", "disseminate --nodes 1000 --runs 5"),
    SeriesEntry("join", "200 real nodes join through one seed", "converge --nodes 200 --runs 1 --transport loopback"),
    SeriesEntry("rest", "200 real nodes at rest", "steady --nodes 200 --runs 1 --transport loopback"),
    SeriesEntry("real-crash", "200 real nodes: one falls silent", "detect --nodes 200 --runs 1 --transport loopback"),
    SeriesEntry("message", "two real nodes exchange messages", "message --rounds 1 --duration 0.5"),
    SeriesEntry("micro", "what single steps of a node cost", "micro"),
  ]

  func run() throws {
    for (number, entry) in Self.entries.enumerated() { try entry.run(number + 1, of: Self.entries.count) }
  }
}

struct ResultsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "results",
    abstract: "Measure everything on real sockets and beside memberlist, and write it as Markdown.",
    discussion: """
      Up to two hours. Each report is kept as soon as it is measured, and not measured again while it is there, so that the command can be broken off
      at any time and goes on where it was.
      Example: shoal-bench results --only join-1000
      """)

  @Option(help: "The folder that keeps the reports; the page is RESULTS.md beside it.")
  var folder = "bench/results"

  @Option(
    help:
      "Measure only commands whose name begins so, again if they are kept; none to write the page alone. May be repeated."
  )
  var only: [String] = []

  static let entries: [SeriesEntry] =
    [
      SeriesEntry("goals", "Goals, on simulated nodes", "goals", hasReport: false),
      SeriesEntry("ablation", "What each feature is worth, on simulated nodes", "ablation", hasReport: false),
      SeriesEntry("micro", "Single steps of a node", "micro --instructions"),
      SeriesEntry(
        "message", "Messages beside SwiftNIO over TLS",
        "message --rounds 7 --expect messages_per_second_100_over_tls.p50>=0.35 "
          + "--expect request_p50_1_over_tls.p50<=1.6 --expect request_p50_64_over_tls.p50<=1.8"
      ),
      SeriesEntry(
        "store", "Stores beside other systems",
        "store --beside disk --beside redis --beside etcd --beside nats", hasReport: false),
    ]
    + [(100, 1), (1_000, 8)].map { nodes, limit in
      SeriesEntry(
        "join-\(nodes)", "\(nodes) real nodes join through one seed",
        "converge --nodes \(nodes) --runs 5 --transport loopback --expect time_to_one_view.p50<=\(limit)")
    } + [
      SeriesEntry(
        "join-5000", "5000 real nodes join within ten minutes",
        "converge --nodes 5000 --over 600 --runs 1 --transport loopback --expect time_to_one_view.max<=10"),
      SeriesEntry(
        "rest-1000", "1000 real nodes at rest",
        "steady --nodes 1000 --duration 60 --runs 1 --transport loopback "
          + "--expect cpu_seconds_per_node_second.p50<=0.00005 --expect bytes_per_node_second.mean<=190 "
          + "--expect rss_bytes_per_node.p50<=250000"),
    ]
    + ["mute", "killed"].map { crash in
      SeriesEntry(
        "crash-\(crash)", "One of 100 real nodes crashes (\(crash))",
        "detect --crash \(crash) --runs 40 --transport loopback")
    } + [
      SeriesEntry(
        "memberlist-100", "100 nodes beside memberlist",
        "compare memberlist --nodes 100 --pairs 3 --expect mute_dead_everywhere_over_memberlist.p50<=0.286 "
          + "--expect converge_time_to_one_view_over_memberlist.p50<=0.333 "
          + "--expect steady_cpu_seconds_per_node_second_over_memberlist.p50<=0.125 "
          + "--expect steady_rss_bytes_per_node_over_memberlist.p50<=0.333")
    ]

  private func path(_ entry: SeriesEntry) -> String { "\(folder)/\(entry.name).\(entry.hasReport ? "json" : "md")" }

  func run() throws {
    let due = Self.entries.filter { entry in
      only.isEmpty ? !FileManager.default.fileExists(atPath: path(entry)) : only.contains { entry.name.hasPrefix($0) }
    }
    for (number, entry) in due.enumerated() {
      try Terminal.write(entry.run(number + 1, of: due.count), to: path(entry))
      try writePage()
    }
    try writePage()
  }

  /// Writes the page: first the goals that are missed, then all tables.
  private func writePage() throws {
    var (missed, tables) = ([String](), "")
    for entry in Self.entries where FileManager.default.fileExists(atPath: path(entry)) {
      guard entry.hasReport else {
        let text = try String(contentsOfFile: path(entry), encoding: .utf8)
        tables += "\n## \(entry.title)\n\n`shoal-bench \(entry.command)`\n\n\(text)"
        continue
      }
      let report = try Report(path: path(entry))
      let expectations = try Self.expectations(of: entry, in: report)
      missed += report.unmet(expectations).map { "- \(entry.title): \($0)." }
      let facts = [report.machine, "Shoal \(report.version)", report.date].compactMap(\.self).joined(separator: ", ")
      tables += "\n## \(entry.title)\n\n`\(report.command ?? entry.command)`, \(facts)\n\n\(Text.markdown(report.rows))"
      tables += report.remarks.map { "\n\($0)\n" }.joined()
    }
    let page = """
      # Results

      `make bench-full` measures all of it and writes this page. Real nodes are sealed, on UDP and TCP sockets of 127.0.0.1, and share the
      machine's cores; bytes include IP and transport headers. Beside memberlist both have their LAN defaults and run in turns; below 1
      Shoal takes less.

      ## Where a goal is missed

      \(missed.isEmpty ? "Nowhere." : missed.joined(separator: "\n"))
      \(tables)
      """
    try Terminal.write(
      Data(page.utf8), to: URL(fileURLWithPath: folder).deletingLastPathComponent().path + "/RESULTS.md")
  }

  private static func expectations(of entry: SeriesEntry, in report: Report) throws -> [Expectation] {
    let words = entry.command.split(separator: " ")
    let metrics = report.metrics.map { Metric($0.key, $0.value.unit) }
    return try zip(words, words.dropFirst()).filter { $0.0 == "--expect" }.map {
      try Expectation(String($0.1), among: metrics)
    }
  }
}
