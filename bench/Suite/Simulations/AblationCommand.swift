#if Tools
import ArgumentParser
import ShoalCharts
import ShoalCore

struct AblationCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ablation",
    abstract: "Measure the effect of each feature by switching it off.",
    discussion: """
      The first row is the preset lan, the last one classic. In between, each row is lan without one feature.
      Example: shoal-bench ablation --nodes 128 --runs 5 --without jury
      """)

  @Option(help: "How many nodes.")
  var nodes = 128

  @Option(help: "The random seed of the first run. Later runs use the following ones.")
  var seed: UInt64 = 1

  @Option(help: "How many runs of each command.")
  var runs = 5

  @Option(help: "Measure only this feature, besides lan and classic. May be repeated.")
  var without: [FeatureName] = []

  @OptionGroup var file: ReportFile

  private static let columns: [(title: String, command: String, metric: Metric, figure: String)] = [
    ("first suspicion, p99", "detect", .firstSuspect, "p99"),
    ("silent crash detected, median", "detect", .deadEverywhere, "p50"),
    ("silent crash detected, p99", "detect", .deadEverywhere, "p99"),
    ("killed process detected, median", "detect --crash killed", .deadEverywhere, "p50"),
    ("update reaches all", "disseminate", .t100, "p50"),
    ("transmissions per member", "disseminate", .transmissionsPerMember, "mean"),
    ("bytes sent by the owner of new metadata", "metadata", .ownerBytes, "p50"),
    ("idle traffic", "steady", .bytesPerNodeSecond, "mean"),
    ("bytes sent by the seed node", "converge", .seedBytes, "p50"),
    (
      "false deaths, 16 members stalled", "anomaly --blocked 16 --duration 32", .falseDeathsAtHealthyPerNodeHour, "mean"
    ),
    (
      "false deaths, 40 % loss in bursts", "anomaly --blocked 0 --loss 0.4 --loss-pattern bursts",
      .falseDeathsPerNodeHour,
      "mean"
    ),
    ("false deaths, network outage", "outage", .falseDeaths, "max"),
    ("partition heals, 20 % loss", "split --loss 0.2", .timeToOneView, "p50"),
    ("view changes, flapping links", "rapid --case flap", .viewChanges, "max"),
  ]

  func validate() throws { for column in Self.columns { _ = try Experiment(complete(column.command)) } }

  private func complete(_ command: String) -> String { "\(command) --nodes \(nodes) --seed \(seed) --runs \(runs)" }

  func run() throws {
    try file.begin()
    var samples = Samples()
    // These clusters have no regions, so that feature would change no figure.
    let chosen = without.isEmpty ? Features.named.filter { $0.feature != .regions }.map(\.name) : without.map(\.name)
    let variants =
      [("all features", "")] + chosen.map { ("without \($0)", " --without \($0)") } + [("classic", " --preset classic")]
    var rows = [[""] + Self.columns.map(\.title)]
    for (title, arguments) in variants {
      var (row, reports) = ([title], [String: Report]())
      for column in Self.columns {
        let command = complete(column.command) + arguments
        do {
          let report = try reports[command] ?? Experiment(command).run(label: "\(title), \(column.title): ")
          reports[command] = report
          let value = report.figures(column.metric)[column.figure]
          if let value { samples.add(Metric("\(title): \(column.title)", column.metric.unit), value) }
          row.append(ChartTextFormatter.figure(value, unit: column.metric.unit))
        } catch let failure as StepFailure {
          // Reports a scenario that fails without a feature, and goes on: the failure is a result, too.
          Terminal.note("shoal-bench \(command): \(failure)")
          row.append("failed")
        }
      }
      Terminal.note(row.joined(separator: "  "))
      rows.append(row)
    }
    let commands = Self.columns.map { "- \($0.title): `shoal-bench \(complete($0.command))`" }
    let text =
      ([ChartTextFormatter.markdown(rows), "The commands, to which each row adds its feature:\n"] + commands).joined(
        separator: "\n")
    try file.finish(
      Report(
        complete("ablation") + without.map { " --without \($0.name)" }.joined(), transport: .simulated, nodes: nodes,
        seed: seed, runs: runs, samples: samples, markdown: text))
  }
}
#endif
