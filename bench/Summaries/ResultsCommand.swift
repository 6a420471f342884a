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
    SeriesEntry("rest", "200 idle real nodes", "steady --nodes 200 --runs 1 --transport loopback"),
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
      Up to two hours. Each report is saved at once and not measured again, so an interrupted command resumes.
      A measurement from a busy or overloaded machine is not saved, and the exit status is then 1.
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
      SeriesEntry("goals", "Simulated clusters", "goals", hasReport: false),
      SeriesEntry("ablation", "What each feature is worth", "ablation", hasReport: false),
      SeriesEntry("micro", "Microbenchmarks", "micro --instructions"),
      SeriesEntry("scale-10k", "One member among 10,000", "scale --members 10000"),
      SeriesEntry(
        "scale-100k", "One member among 100,000",
        "scale --members 100000 --expect memory_bytes.p50<=25000000 --expect join_time.p50<=2 "
          + "--expect restart_cpu_share.p50<=0.01 --expect longest_step.p50<=0.02"),
      SeriesEntry(
        "message", "Messages beside SwiftNIO with TLS",
        "message --rounds 7 --expect messages_per_second_100_over_tls.p50>=0.5 "
          + "--expect request_p50_1_over_tls.p50<=1.5 --expect request_p50_64_over_tls.p50<=1.8"
      ),
      SeriesEntry(
        "store", "Stores beside other systems",
        "store --beside disk --beside raft --beside redis --beside etcd --beside nats", hasReport: false),
      SeriesEntry(
        "store-owner", "Writes that only the owner confirms", "store --confirmation owner --beside redis",
        hasReport: false),
      SeriesEntry("backup", "Backup and restore", "store --backup 20000 --backup 200000", hasReport: false),
    ]
    + [
      SeriesEntry(
        "join-100", "100 real members join at once through one seed node",
        "converge --nodes 100 --runs 5 --transport loopback --expect time_to_one_view.p50<=1"),
      SeriesEntry(
        "join-1000", "1,000 real members join within 30 seconds",
        "converge --nodes 1000 --over 30 --runs 5 --transport loopback --expect time_to_one_view.p50<=1"),
      SeriesEntry(
        "join-5000", "5,000 simulated members join within ten minutes",
        "converge --nodes 5000 --over 600 --runs 1 --expect seed_bytes.p50<=10000000"),
      SeriesEntry(
        "rest-1000", "1,000 idle real members",
        "steady --nodes 1000 --duration 60 --runs 1 --transport loopback "
          + "--expect cpu_seconds_per_node_second.p50<=0.00005 --expect bytes_per_node_second.mean<=190 "
          + "--expect rss_bytes_per_node.p50<=250000"),
    ]
    + [("mute", "falls silent"), ("killed", "is killed")].map { crash, event in
      SeriesEntry(
        "crash-\(crash)", "One of 100 real members \(event)",
        "detect --crash \(crash) --runs 40 --transport loopback")
    } + [
      SeriesEntry("identities", "What identities cost", "identities", hasReport: false),
      SeriesEntry("crdt", "A replicated value", "crdt", hasReport: false),
      SeriesEntry(
        "memberlist-100", "100 real members beside memberlist",
        "compare memberlist --nodes 100 --pairs 3 --expect mute_dead_everywhere_over_memberlist.p50<=0.286 "
          + "--expect converge_time_to_one_view_over_memberlist.p50<=0.333 "
          + "--expect steady_cpu_seconds_per_node_second_over_memberlist.p50<=0.08 "
          + "--expect steady_rss_bytes_per_node_over_memberlist.p50<=0.333"),
    ]

  private func path(_ entry: SeriesEntry) -> String { "\(folder)/\(entry.name).\(entry.hasReport ? "json" : "md")" }

  func run() throws {
    let due = Self.entries.filter { entry in
      only.isEmpty ? !FileManager.default.fileExists(atPath: path(entry)) : only.contains { entry.name.hasPrefix($0) }
    }
    var flawed: [String] = []
    for (number, entry) in due.enumerated() {
      let data = try entry.run(number + 1, of: due.count)
      if entry.hasReport, let flaw = try Report(data, name: entry.name).flaw {
        flawed.append("\(entry.name) was not saved. \(flaw)")
        continue
      }
      try Terminal.write(data, to: path(entry))
      try writePage()
    }
    try writePage()
    guard flawed.isEmpty else {
      throw StepFailure((flawed + ["Measure again on a quiet machine, with --only NAME."]).joined(separator: "\n"))
    }
  }

  /// Writes the page: first the goals that are missed, then all tables.
  private func writePage() throws {
    var (missed, tables) = ([String](), "")
    for entry in Self.entries where FileManager.default.fileExists(atPath: path(entry)) {
      guard entry.hasReport else {
        let text = try String(contentsOfFile: path(entry), encoding: .utf8)
        tables += "\n## \(entry.title)\n\n`shoal-bench \(entry.command)`\n\n\(text)"
        missed += text.matches(of: /(?m)^\| (.+?) \| (.+?) \| (.+?) \| (.+?) \| missed/).map {
          "- \($0.1): \($0.2) is \($0.3), expected \($0.4)."
        }
        continue
      }
      let report = try Report(path: path(entry))
      let expectations = try Self.expectations(of: entry, in: report)
      missed += report.unmet(expectations, subject: \.title).map { "- \(entry.title): \($0)." }
      let facts = [report.machine, "Shoal \(report.version)", report.date].compactMap(\.self).joined(separator: ", ")
      tables +=
        "\n## \(entry.title)\n\n`\(report.command ?? entry.command)`, \(facts)\n\n\(Text.markdown(report.titledRows))"
    }
    let page = """
      # Results

      `make bench-full` measures these figures and writes this page. [Benchmarks](../docs/BENCHMARKS.md) explains them.

      ## Missed goals

      \(missed.isEmpty ? "None." : missed.joined(separator: "\n"))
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
