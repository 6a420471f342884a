#if Tools
import ArgumentParser
import Dispatch
import ShoalCharts
import ShoalCore
import Synchronization

struct DiagnoseCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "diagnose",
    abstract: "Grade shoal incident: play random faults, and compare its causes and replays with the truth.",
    discussion: """
      Each incident has 3 to 200 simulated members, of which a majority or all servers stay healthy. Half have three \
      servers with workers, half of the others have a quorum, and a third lose 1 to 5 % of all packets besides. With --runs 1, the scenario and its report are printed.
      Example: shoal-bench diagnose --faults 2 --runs 200 --expect 'healthy_blamed.mean<=0.01'
      """)

  private static let (right, blamed) = (Metric("right", "1"), Metric("healthy_blamed", "1"))
  private static let (reproduced, silent) = (Metric("reproduced", "1"), Metric("silent_differences", "1"))
  private static let metrics = [right, blamed, reproduced, silent]
  /// Maximum number of seeds that are listed for each kind of mistake.
  private static let seedsShown = 10

  @Option(help: "Faults in each incident: 1 or 2. They begin within 15 s.")
  var faults = 1

  @Option(help: "How many incidents.")
  var runs = 1_000

  @Option(help: "Random seed of the first incident. Later ones use the following seeds.")
  var seed: UInt64 = 1

  @Option(help: "How many members. Default: a random number.")
  var nodes: Int?

  @Flag(help: "Leave out workers, slow links, full disks and wrong keys.")
  var basic = false

  @OptionGroup var output: Output

  func validate() throws {
    try check("--faults", faults, in: 1...2)
    try check("--runs", runs, in: 1...1_000_000)
    if let nodes { try check("--nodes", nodes, in: (2 * faults + 1)...200) }
    _ = try output.expectations(among: Self.metrics)
  }

  func run() throws {
    try output.begin()
    let results = Mutex<[Result<GradedIncident, any Error>]>([])
    let progress = Progress(label: "", runs: runs)
    DispatchQueue.concurrentPerform(iterations: runs) { [seed, faults, nodes, basic] run in
      let result = Result {
        try GradedIncident(seed: seed &+ UInt64(run), faults: faults, nodes: nodes, isBasic: basic)
      }
      results.withLock { $0.append(result) }
      progress.finish(run: run)
    }
    let incidents = try results.withLock { $0 }.map { try $0.get() }.sorted { $0.seed < $1.seed }
    var samples = Samples()
    for incident in incidents {
      let facts = [
        incident.isRight, incident.blamesHealthy, incident.replay == .reproduces, incident.replay == .differsSilently,
      ]
      for (metric, holds) in zip(Self.metrics, facts) { samples.add(metric, holds ? 1 : 0) }
    }
    let options = "--faults \(faults)\(nodes.map { " --nodes \($0)" } ?? "")\(basic ? " --basic" : "")"
    let text = "\(Self.summary(of: incidents))\n\n\(Self.confusion(in: incidents))"
    output.file.say(runs == 1 ? "\(incidents[0].details)\n\n\(text)" : text)
    let mistakes: [(String, (GradedIncident) -> Bool)] = [
      ("A healthy member is blamed", \.blamesHealthy), ("Other wrong reports", { !$0.isRight && !$0.blamesHealthy }),
      ("A replay differs silently", { $0.replay == .differsSilently }),
    ]
    for (title, isMistake) in mistakes where runs > 1 && incidents.contains(where: isMistake) {
      let seeds = incidents.filter(isMistake).prefix(Self.seedsShown).map { "\($0.seed)" }
      Terminal.note("\(title): shoal-bench diagnose \(options) --runs 1 --seed \(seeds.joined(separator: " or "))")
    }
    let report = Report(
      "diagnose \(options) --runs \(runs) --seed \(seed)", transport: .simulated, nodes: nodes ?? 200, seed: seed,
      runs: runs,
      samples: samples, markdown: text)
    try output.conclude([report], asList: false, metrics: Self.metrics)
  }

  private static func summary(of incidents: [GradedIncident]) -> String {
    func count(_ holds: (GradedIncident) -> Bool) -> String {
      ChartTextFormatter.grouped(incidents.count(where: holds))
    }
    return
      "Of \(ChartTextFormatter.count(incidents.count, "report")), \(count(\.isRight)) name the right members and causes, "
      + "and \(count(\.blamesHealthy)) blame a healthy member. \(count { $0.replay == .reproduces }) replays have the true "
      + "outcome, \(count { $0.replay == .warns }) warn or have no fault to play, and "
      + "\(count { $0.replay == .differsSilently }) differ without saying so."
  }

  /// A row for each kind of fault, with what the reports have said of its members.
  private static func confusion(in incidents: [GradedIncident]) -> String {
    let verdicts = Dictionary(grouping: incidents.flatMap(\.verdicts), by: \.kind)
    let rows = StagedFault.Kind.allCases.compactMap { kind -> [String]? in
      guard let all = verdicts[kind] else { return nil }
      func text(_ titles: Set<String>) -> String {
        titles.isEmpty ? "nothing" : titles.sorted().joined(separator: " and ")
      }
      let wrong = Dictionary(grouping: all.filter { $0.titles != kind.titles }) { text($0.titles) }
        .sorted { ($1.value.count, $0.key) < ($0.value.count, $1.key) }.map { "\($1.count) × \($0)" }
      return [
        kind.rawValue, text(kind.titles), "\(all.count { $0.titles == kind.titles }) of \(all.count)",
        wrong.joined(separator: "; "),
      ]
    }
    return ChartTextFormatter.markdown([["fault", "right answer", "right", "other answers"]] + rows)
  }
}
#endif
