#if Tools
import ArgumentParser
import ShoalCharts

struct GoalsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "goals",
    abstract: "Measure every simulated goal, and print its bound, its result and its command.",
    discussion: """
      Exits 0 also when goals are missed, unless --strict or --hold is given. bench/results/README.md also has the goals for real sockets.
      Example: shoal-bench goals --quick --only N=1000
      """)

  @Flag(help: "Do a tenth of the runs.")
  var quick = false

  @Flag(help: "Exit 1 when a goal is missed.")
  var strict = false

  @Option(help: ArgumentHelp("Exit 1 when a goal is missed that this earlier report meets.", valueName: "file"))
  var hold: String?

  @Option(help: "Only goals whose title or command contains this.")
  var only = ""

  @Option(help: "Measure the same commands under another configuration, such as classic for memberlist's.")
  var preset = PresetName.lan

  @OptionGroup var file: ReportFile

  func run() throws {
    let goals = try Goal.all.filter { goal in
      goal.command.map { only.isEmpty || goal.title.contains(only) || $0.contains(only) } ?? false
    }
    guard !goals.isEmpty else { throw ValidationError("--only '\(only)': no goal's title or command contains it") }
    let earlier = try hold.map { [Goal.simulatedReport: try Report(path: $0)] }
    try file.begin()
    var (reports, commands, figures) = ([String: Report](), [String](), [Metric: Figures]())
    for (number, goal) in goals.enumerated() {
      var command = goal.command ?? ""
      if quick { command += " --runs \(max(1, try Experiment(command).scenario.runs / 10))" }
      if preset != .lan { command += " --preset \(preset.rawValue)" }
      let label = "goal \(number + 1) of \(goals.count), \(goal.title): "
      let report = try reports[command] ?? Experiment(command).run(label: label)
      reports[command] = report
      commands.append("`shoal-bench \(command)`")
      guard let found = report.metrics[goal.metricName] else { continue }
      figures[Metric(goal.key, found.unit)] = found
      Terminal.note(try verdict(on: goal, figures).cells.joined(separator: "  "))
    }
    let verdicts = try goals.map { try verdict(on: $0, figures) }
    let missed = verdicts.filter { $0.outcome != .met }
    file.say(
      ChartTextFormatter.markdown([Goal.Verdict.head + ["command"]] + zip(verdicts, commands).map { $0.cells + [$1] })
    )
    file.say("\(verdicts.count - missed.count) of \(verdicts.count) goals met.")
    try file.finish(report(of: figures))
    let lost = try missed.filter { verdict in try earlier.map(verdict.goal.verdict)?.outcome == .met }
    for verdict in lost { Terminal.note("No longer met: \(verdict.cells.prefix(2).joined(separator: ": "))") }
    if !lost.isEmpty || strict && !missed.isEmpty { throw ExitCode(1) }
  }

  private func report(of figures: [Metric: Figures]) -> Report {
    let options = (quick ? " --quick" : "") + (preset == .lan ? "" : " --preset \(preset.rawValue)")
    return Report(
      "goals", command: "goals" + options, transport: .simulated, nodes: 0, seed: 1, runs: 1, preset: preset,
      figures: figures.map { ($0, $1) })
  }

  private func verdict(on goal: Goal, _ figures: [Metric: Figures]) throws -> Goal.Verdict {
    try goal.verdict(in: [Goal.simulatedReport: report(of: figures)])
  }
}
#endif
