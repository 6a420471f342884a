#if Tools
import ArgumentParser
import ShoalCharts

struct LifeguardCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "lifeguard",
    abstract:
      "Count false deaths in Lifeguard's experiment beside classic SWIM, also those that stalled members declare.",
    discussion: """
      Runs "anomaly" with several numbers of stalled members and lengths of stalls. The paper's longest stall is 32.768 s.
      Example: shoal-bench lifeguard --runs 1
      """)

  @Option(help: "How many runs of each row.")
  var runs = 5

  @OptionGroup var file: ReportFile

  private static let longestStallOfPaper = 32.768
  private static let rows: [(stalled: Int, nodes: Int, seconds: Double)] = [
    (16, 128, 8.192), (16, 128, 16.384), (4, 64, longestStallOfPaper), (16, 128, longestStallOfPaper),
    (16, 128, 65.536),
  ]

  func validate() throws { try check("--runs", runs, in: 1...1_000) }

  func run() throws {
    try file.begin()
    let columns = ["Shoal", "classic"].flatMap { ["\($0): at healthy members", "\($0): only at stalled ones"] }
    var table = [["false deaths per member and hour"] + columns]
    var worst: Double? = 0
    for (stalled, nodes, seconds) in Self.rows {
      let title = "\(stalled) of \(nodes) stall for \(seconds) s"
      let rates = try ["", " --preset classic"].flatMap { preset in
        let command = "anomaly --nodes \(nodes) --blocked \(stalled) --duration \(seconds) --runs \(runs)\(preset)"
        let report = try Experiment(command).run(label: "\(title): ")
        let healthy = report.figures(.falseDeathsAtHealthyPerNodeHour).mean ?? 0
        return [healthy, (report.figures(.falseDeathsPerNodeHour).mean ?? 0) - healthy]
      }
      table.append([title] + rates.map { ChartTextFormatter.number($0) })
      guard seconds <= Self.longestStallOfPaper, rates[1] > 0 else { continue }
      worst = rates[3] > 0 ? worst.map { max($0, rates[1] / rates[3]) } : nil
    }
    var samples = Samples()
    let ratio = Metric("false_deaths_by_stalled_over_classic", "1")
    if let worst { samples.add(ratio, worst) } else { samples.add(ratio, nil) }
    let text = ChartTextFormatter.markdown(table)
    file.say(text)
    try file.finish(
      Report(
        "lifeguard --runs \(runs)", transport: .simulated, nodes: 128, seed: 1, runs: runs, samples: samples,
        markdown: text))
  }
}
#endif
