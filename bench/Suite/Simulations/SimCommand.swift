#if Tools
import ArgumentParser
import ShoalCharts
import ShoalSimulator

/// Plays one random scenario, and tells what happens in it.
struct SimCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "sim",
    abstract: "Run the fault scenario of one random seed, and print what happened.",
    discussion: """
      The random seed determines the cluster size, configuration, network and faults, which are printed first. The \
      scenario runs twice, the runs are compared, and the invariants are checked as in a campaign. Exits 1 if an \
      invariant was violated.
      """)

  @Option(help: "Random seed that determines the scenario.")
  var seed: UInt64 = 7

  @Option(
    parsing: .unconditional,
    help: "How many nodes, 2 to 500. Default: random, 5 to 64. Above 64, encryption is counted but not computed.")
  var nodes: Int?

  @Option(parsing: .unconditional, help: "How long faults are injected, in ticks of 100 ms of virtual time.")
  var ticks: Int = Scenario.defaultTicks

  @OptionGroup var files: PictureFiles

  func validate() throws {
    try files.checkApart(from: [])
    guard !files.paths.contains("-") else { throw ValidationError("sim prints its timeline; name a file instead of -") }
    if let nodes { try check("--nodes", nodes, in: 2...500) }
    try check("--ticks", ticks, in: 10...100_000)
  }

  func run() throws {
    try files.begin()
    let scenario = Scenario(seed: seed, ticks: ticks, nodes: nodes)
    print("Seed \(seed):")
    for line in scenario.options { print("  \(line)") }
    print("\nWhat happened:")
    var world: World?
    let (outcome, timeline) = scenario.tell { prepared in
      if !files.paths.isEmpty { prepared.beginRecording() }
      world = prepared
    }
    for line in timeline { print(line) }
    print("\n\(outcome.eventsHandled) events in \(outcome.virtualTime.components.seconds) s of virtual time")
    print("Command: \(command)")
    if let run = world.flatMap({ RecordedRun($0, viewsAwaitedSince: .zero) }) {
      try write(run, of: scenario, outcome, timeline: timeline)
    }
    guard outcome.violations.isEmpty else {
      print("\n\(FailureText.text(outcome))")
      throw ExitCode(1)
    }
    print("No invariant was broken, and both runs gave the same trace: \(String(outcome.traceHash, radix: 16))")
  }

  private var command: String {
    "shoal-bench sim --seed \(seed)\(nodes.map { " --nodes \($0)" } ?? "") --ticks \(ticks)"
  }

  private func write(_ run: RecordedRun, of scenario: Scenario, _ outcome: ScenarioOutcome, timeline: [String]) throws {
    let pictures = run.pictures
    let points = pictures.matrix?.correctShare ?? []
    let chart = Chart(
      "Members with a correct member list", over: "time since the first start",
      lines: [ChartLine("Shoal", points: points)])
    let title = "Random faults of seed \(seed)"
    try files.write(
      page: {
        let healed =
          outcome.healedAfter.map {
            $0 == .zero ? "have converged by then" : "converge \(ChartTextFormatter.time($0)) later"
          }
          ?? "never converge again"
        let findings = [
          "All faults end after \(Quantity.text(scenario.length)), and the members \(healed).",
          outcome.violations.isEmpty ? "No invariant was broken." : FailureText.text(outcome),
        ]
        var page = HTMLReportPage(
          title: title,
          setting:
            "\(ChartTextFormatter.count(scenario.nodeCount, "member")), simulated, \(ChartTextFormatter.count(scenario.faults.count, "fault"))",
          findings: findings, chart: chart,
          command: command)
        page.pictures = pictures
        let events = timeline.compactMap { $0.wholeMatch(of: /\s*(\S+ s) +(.*)/) }.map { [String($0.1), String($0.2)] }
        page.details =
          run.slowestLearners + [
            HTMLReportPage.Table("What happened", rows: [["time", "event"]] + events),
            HTMLReportPage.Table("Scenario of this random seed", rows: [["settings"]] + scenario.options.map { [$0] }),
          ]
        return page
      }, image: { chart.svg(subtitle: "\(title): \(scenario.options[0])") },
      samples: { "seconds,percent_correct\n" + points.map { "\($0.x),\($0.percent)\n" }.joined() })
  }
}
#endif
