#if Tools
import ArgumentParser
import Foundation
import Programs
import ShoalCore

/// One command of a series of measurements, with a title and the name of its report.
package struct SeriesEntry: Sendable {
  package let name: String
  let title: String
  package let command: String

  init(_ name: String, _ title: String, _ command: String) {
    self.name = name
    self.title = title
    self.command = command
  }

  /// The anchor of the entry's section in `ReportsPage`.
  var anchor: String {
    title.lowercased().replacing(" ", with: "-").filter { $0.isLetter || $0.isNumber || $0 == "-" }
  }

  /// Runs the command as a process of its own, shows its messages, and returns its report.
  func run(_ number: Int, of count: Int, say: (String) -> Void = Terminal.say) throws -> Report {
    say("\n\(number) of \(count): \(title)\n  shoal-bench \(command)")
    let words = command.split(separator: " ").map(String.init) + ["--json", "-"]
    let child = try Children.run(Children.ownPath, words, label: title)
    say(child.errors.trimmingCharacters(in: .newlines))
    // A run on an overloaded machine fails too, but its report says why.
    let report = try? Report(child.output, name: command)
    guard let report, child.ending == .success || report.valid == false else {
      throw StepFailure("shoal-bench \(command) ended with \(child.ending).")
    }
    return report
  }
}

extension SeriesEntry {
  package static var tour: [SeriesEntry] { TourCommand.entries }
  package static var results: [SeriesEntry] { ResultsCommand.entries }
}

struct TourCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "tour",
    abstract: "Run a sample of all benchmarks in a few minutes: simulated and real nodes, messages, single steps.")

  static let entries = [
    SeriesEntry("crash", "1,000 simulated nodes: one crashes", "detect --nodes 1000 --runs 10"),
    SeriesEntry("update", "1,000 simulated nodes: an update spreads", "disseminate --nodes 1000 --runs 5"),
    SeriesEntry("join", "200 real nodes join through one seed", "converge --nodes 200 --runs 1 --transport loopback"),
    SeriesEntry("rest", "200 idle real nodes", "steady --nodes 200 --runs 1 --transport loopback"),
    SeriesEntry("real-crash", "200 real nodes: one falls silent", "detect --nodes 200 --runs 1 --transport loopback"),
    SeriesEntry("message", "two real nodes exchange messages", "message --rounds 1 --duration 0.5"),
    SeriesEntry("micro", "CPU cost of single protocol operations", "micro"),
  ]

  @OptionGroup var file: ReportFile

  func run() throws {
    try file.begin()
    let reports = try Self.entries.enumerated().map { try $1.run($0 + 1, of: Self.entries.count, say: file.say) }
    if let path = file.json { try Terminal.write(Report.json(of: reports), to: path) }
  }
}

struct ResultsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "results",
    abstract: "Measure everything on real sockets and beside memberlist, and write it as Markdown.",
    discussion: """
      Takes hours. Each report is saved at once and not measured again by the same release, so an interrupted command resumes.
      A measurement from a busy or overloaded machine is not saved, and the exit status is then 1.
      A goal on real sockets is met only when three separate runs meet it. Each use of --only NAME adds one run.
      Example: shoal-bench results --only join-1000
      """)

  @Option(
    help: """
      The folder that keeps the reports, and their tables in README.md. \
      Its templates become RESULTS.md beside the folder, and the figures of the project's README.
      """)
  var folder = "bench/results"

  @Option(
    help:
      "Measure only the reports with this name prefix, even if they exist; none only rewrites the pages. May be repeated."
  )
  var only: [String] = []

  /// The measurements, in the order of `ReportsPage`. Those with one title share a section.
  static let entries: [SeriesEntry] =
    [
      SeriesEntry("memberlist-100", "100 real members beside memberlist", "compare memberlist --nodes 100 --pairs 3"),
      SeriesEntry(
        "memberlist-busy", "100 busy real members beside memberlist",
        "compare memberlist --nodes 100 --pairs 3 --scenario busy"),
      SeriesEntry("views-real", "Seconds of wrong views", "views --transport loopback"),
      SeriesEntry("views-simulated", "Seconds of wrong views", "views"),
      SeriesEntry(
        "memberlist-timeouts", "Equal timeouts beside memberlist",
        "compare memberlist --nodes 100 --pairs 3 --scenario shortmute --scenario shortisolate --scenario longmute --scenario longisolate"
      ),
      SeriesEntry("join-100", "Real members join at once", "converge --nodes 100 --runs 5 --transport loopback"),
      SeriesEntry(
        "join-at-once-1000", "Real members join at once", "converge --nodes 1000 --runs 5 --transport loopback"),
      SeriesEntry(
        "join-at-once-2000", "Real members join at once", "converge --nodes 2000 --runs 3 --transport loopback"),
      SeriesEntry(
        "memberlist-300", "Real members join at once", "compare memberlist --nodes 300 --pairs 1 --scenario converge"),
      SeriesEntry(
        "memberlist-1000", "Real members join at once", "compare memberlist --nodes 1000 --pairs 1 --scenario converge"),
    ]
    + [(100, 5), (1_000, 3)].map { nodes, runs in
      SeriesEntry(
        "join-identities-\(nodes)", "Real members with identities join at once",
        "converge --nodes \(nodes) --runs \(runs) --transport loopback --identities")
    } + [
      SeriesEntry(
        "join-1000", "1,000 real members join within 30 seconds",
        "converge --nodes 1000 --over 30 --runs 5 --transport loopback"),
      SeriesEntry(
        "rest-1000", "1,000 idle real members", "steady --nodes 1000 --duration 60 --runs 1 --transport loopback"),
    ] + crashes + [
      SeriesEntry("message", "Messages beside SwiftNIO with TLS", "message --rounds 7"),
      SeriesEntry("budget", "What a message, a request and a write cost", "budget"),
      SeriesEntry(
        "store", "Stores beside other systems",
        "store --rounds 3 --seconds 3 --beside owner --beside disk --beside raft --beside redis --beside etcd --beside nats"
      ),
      SeriesEntry("topic", "Durable topics", "store --topic --rounds 5 --seconds 5 --bytes 10000"),
      SeriesEntry("api", "HTTP and gRPC beside etcd", "api --rounds 3 --beside grpc --beside disk --beside etcd"),
      SeriesEntry("polls", "One change wakes 400 long polls", "polls"),
      SeriesEntry("consul", "Agents beside Consul", "consul --runs 3"),
      SeriesEntry("actor", "Actors", "actor --expect longest_call_in_leave.max<=2"),
      SeriesEntry("backup", "Backup and restore", "store --backup 20000 --backup 200000"),
      SeriesEntry("micro", "Microbenchmarks", "micro --instructions"),
      SeriesEntry("scale-10k", "One member among 10,000", "scale --members 10000"),
      SeriesEntry("scale-100k", "One member among 100,000", "scale --members 100000"),
      SeriesEntry(Goal.simulatedReport, "Simulated clusters", "goals"),
      SeriesEntry(
        "join-5000", "5,000 simulated members join within ten minutes", "converge --nodes 5000 --over 600 --runs 1"),
      SeriesEntry("busy", "Busy simulated clusters", "busy --svg docs/busy.svg"),
      SeriesEntry(
        "tiers", "Firewalled tiers among 1,000 simulated members", "tiers --nodes 1000 --duration 600 --runs 2"),
      SeriesEntry("lifeguard", "False deaths in Lifeguard's experiment", "lifeguard"),
      SeriesEntry("diagnose-one", "How often shoal incident is right", "diagnose --faults 1 --seed 200001"),
      SeriesEntry("diagnose-two", "How often shoal incident is right", "diagnose --faults 2 --seed 200001"),
      SeriesEntry("ablation", "What each feature is worth", "ablation"),
      SeriesEntry("identities", "What identities cost", "identities"),
      SeriesEntry("crdt", "A replicated value", "crdt"),
    ]
    + BuildCommand.Job.published.map {
      SeriesEntry("build-\($0.rawValue)", "Build and test times", "build \($0.rawValue)")
    }

  private static let crashes: [SeriesEntry] =
    [("mute", "falls silent"), ("killed", "is killed")].map { crash, event in
      SeriesEntry(
        "crash-\(crash)", "One of 100 real members \(event)", "detect --crash \(crash) --runs 40 --transport loopback")
    }
    + [(100, " --runs 5 --beside serf"), (300, " --runs 3")].map { nodes, options in
      SeriesEntry(
        "fleet-\(nodes)", "Agents start and idle",
        "agents --nodes \(nodes) --victims 0 --idle 15 --agent .build/shoal-standalone\(options)")
    }
    + [(100, 90), (3, 2)].map { nodes, victims in
      SeriesEntry(
        "crash-\(victims)-of-\(nodes)", "Most real members are killed at once",
        "detect --nodes \(nodes) --victims \(victims) --crash killed --runs 5 --transport loopback")
    }
    + [(100, 90), (3, 2)].map { nodes, victims in
      SeriesEntry(
        "agents-\(victims)-of-\(nodes)", "Most agents are killed at once",
        "agents --nodes \(nodes) --victims \(victims) --runs 5")
    }
    + [("", ""), ("-quorum", " --quorum 5")].flatMap { name, quorum in
      ["mute", "killed"].map { crash in
        SeriesEntry(
          "failover-\(crash)\(name)", "Failover among 100 real members",
          "coordinator --crash \(crash)\(quorum) --runs 5 --transport loopback")
      }
    }
    + [
      SeriesEntry(
        "failover-paused", "Failover among 100 real members",
        "coordinator --paused --quorum 5 --runs 3 --transport loopback")
    ]

  private func path(_ entry: SeriesEntry) -> String { "\(folder)/\(entry.name).json" }

  func run() throws {
    if let name = only.first(where: { name in name != "none" && !Self.entries.contains { $0.name.hasPrefix(name) } }) {
      throw ValidationError(
        "--only \(name) is not a prefix of any of these names: \(Self.entries.map(\.name).joined(separator: " "))")
    }
    let due = Self.entries.filter { entry in
      only.isEmpty
        ? (try? Report(path: path(entry)))?.version != ShoalVersion.current : only.contains { entry.name.hasPrefix($0) }
    }
    var flawed: [String] = []
    for (number, entry) in due.enumerated() {
      do {
        let report = try entry.run(number + 1, of: due.count)
        if let flaw = report.flaw { throw StepFailure(flaw) }
        try save(report, as: entry)
        // A mistake in the template must not end hours of measuring. The last call reports it.
        try? writePages()
      } catch let failure as StepFailure { flawed.append("\(entry.name) was not saved. \(failure)") }
    }
    try writePages()
    guard flawed.isEmpty else {
      throw StepFailure((flawed + ["Measure again on a quiet machine, with --only NAME."]).joined(separator: "\n"))
    }
  }

  /// Replaces the entry's saved report, and keeps the earlier runs of its goals.
  private func save(_ report: Report, as entry: SeriesEntry) throws {
    var reports: [String: Report] = [:]
    for saved in Self.entries { reports[saved.name] = try? Report(path: path(saved)) }
    for goal in try Goal.all where goal.report == entry.name {
      guard let base = goal.over, reports[base]?.machine != report.machine else { continue }
      Terminal.note("This run does not count for the goal '\(goal.title)'. Measure \(base) on this machine first.")
    }
    try Goal.record(report, as: entry.name, in: &reports)
    try Terminal.write((reports[entry.name] ?? report).json, to: path(entry))
  }

  private func writePages() throws {
    for (path, text) in try PublishedPages.all(from: folder) { try Terminal.write(Data(text.utf8), to: path) }
  }
}
#endif
