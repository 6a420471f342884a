#if Tools
import ArgumentParser
import Foundation
import ShoalCharts

struct BusyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "busy",
    abstract: "Delay and bytes of updates at 1 to 100 a second beside classic SWIM, and crashes amid updates.",
    discussion: """
      Runs "disseminate" at each rate, without loss and with 5 %. Then runs "detect", "leave" and "coordinator" in an \
      idle cluster, amid 50 updates a second, and amid a rolling deploy of 0.5 % of the members a second, but at least one.
      Example: shoal-bench busy --nodes 100 --svg busy.svg
      """)

  @Option(help: "Number of members. May be repeated.")
  var nodes = [100, 1_000]

  @Option(help: "Runs of each crash, leave and failover.")
  var runs = 30

  @Option(help: ArgumentHelp("Write the chart of delays and bytes to this file.", valueName: "file"))
  var svg: String?

  @OptionGroup var file: ReportFile

  private static let rates = [1, 2, 5, 10, 20, 30, 50, 100]
  private static let losses = [0.0, 0.05]

  /// A figure that is compared with classic SWIM.
  private struct Measure {
    let name: String
    let title: String
    let unit: String
    let read: @Sendable (Report) -> Double?
  }

  private static let measures = [
    Measure(name: "median_delay", title: "median delay", unit: "s") { $0.figures(.t100).p50 },
    Measure(name: "worst_delay", title: "worst delay", unit: "s") { $0.figures(.t100).max },
    Measure(name: "sent_bytes", title: "bytes per member", unit: "B/s") { $0.figures(.bytesPerNodeSecond).mean },
  ]

  /// The reports of one cluster at each rate.
  private struct Series {
    let title: String
    let isLossy: Bool
    let own: [Report]
    let classic: [Report]
  }

  func validate() throws {
    for count in nodes { try check("--nodes", count, in: 10...5_000) }
    try check("--runs", runs, in: 1...1_000)
  }

  func run() throws {
    try file.begin()
    if let svg { try Terminal.checkWritable(svg) }
    var samples = Samples()
    let all = try nodes.flatMap { count in try Self.losses.map { try series(nodes: count, loss: $0) } }
    for measure in Self.measures {
      for isLossy in [false, true] {
        let ratios = all.filter { $0.isLossy == isLossy }.flatMap { zip($0.own, $0.classic) }
          .map { Self.ratio(measure.read($0), measure.read($1)) }
        samples.add(ratios, as: "\(isLossy ? "lossy_" : "")\(measure.name)_over_classic")
      }
    }
    let text = [table(of: all), try departures(adding: &samples)].joined(separator: "\n\n")
    if let svg { try Terminal.write(Data(chart(of: all).svg.utf8), to: svg) }
    let command = "busy" + nodes.map { " --nodes \($0)" }.joined() + " --runs \(runs)"
    try file.finish(
      Report(
        command, transport: .simulated, nodes: nodes.max() ?? 0, seed: 1, runs: runs, samples: samples, markdown: text))
  }

  private func series(nodes: Int, loss: Double) throws -> Series {
    let title = ChartTextFormatter.count(nodes, "member") + (loss > 0 ? ", \(Int(loss * 100)) % loss" : "")
    let reports = try ["lan", "classic"].map { preset in
      try Self.rates.map { rate in
        let command =
          "disseminate --nodes \(nodes) --rate \(rate) --duration 10 --runs 2 --loss \(loss) --preset \(preset)"
        return try Experiment(command).run(label: "\(title), \(rate) a second, preset \(preset): ")
      }
    }
    return Series(title: title, isLossy: loss > 0, own: reports[0], classic: reports[1])
  }

  private func table(of all: [Series]) -> String {
    var rows = [["updates a second"] + Self.measures.flatMap { ["Shoal: \($0.title)", "classic"] }]
    for series in all {
      for (place, rate) in Self.rates.enumerated() {
        let cells = Self.measures.flatMap { measure in
          [series.own, series.classic].map { ChartTextFormatter.figure(measure.read($0[place]), unit: measure.unit) }
        }
        rows.append(["\(rate) among \(series.title)"] + cells)
      }
    }
    return ChartTextFormatter.markdown(rows)
  }

  private func chart(of all: [Series]) -> PanelChart {
    let rows = Self.measures.map { measure in
      let panels = all.map { series in
        let values = [series.own, series.classic].map { reports in reports.map { measure.read($0) ?? 0 } }
        return PanelChart.Panel(series.title, values: values)
      }
      return PanelChart.Row(unit: measure.unit, panels: panels)
    }
    return PanelChart(
      "Simulated updates: median delay (top), worst delay, and bytes that a member sends",
      over: "updates a second (log scales)", places: Self.rates.map(Double.init), lines: ["Shoal", "classic SWIM"],
      rows: rows)
  }

  /// Measures crashes, leaves and failovers with each background. Returns the table of their medians.
  private func departures(adding samples: inout Samples) throws -> String {
    let events: [(name: String, title: String, command: String, metric: Metric)] = [
      ("crash", "a silent crash is known", "detect", .deadEverywhere),
      ("crash", "a kill is known", "detect --crash killed", .deadEverywhere),
      ("leave", "a leave is known", "leave", .leftEverywhere),
      ("failover", "a failover ends", "coordinator --crash killed", .timeToOneCoordinator),
    ]
    var rows = [["median time until", "idle", "amid 50 updates a second", "amid a deploy"]]
    for count in nodes {
      for event in events {
        let title = "\(event.title) among \(ChartTextFormatter.count(count, "member"))"
        let times = try ["", " --amid-updates 50", " --amid-deploy \(max(1, count / 200))"].map { background in
          let command = "\(event.command) --nodes \(count) --runs \(runs)\(background)"
          return try Experiment(command).run(label: "\(title): ").figures(event.metric).p50
        }
        rows.append([title] + times.map { ChartTextFormatter.figure($0, unit: "s") })
        samples.add([Self.ratio(times[1], times[0])], as: "busy_\(event.name)_over_idle")
        samples.add([Self.ratio(times[2], times[0])], as: "deploy_\(event.name)_over_idle")
      }
    }
    return ChartTextFormatter.markdown(rows)
  }

  private static func ratio(_ value: Double?, _ base: Double?) -> Double? {
    guard let value, let base, base > 0 else { return nil }
    return value / base
  }
}

extension Samples {
  fileprivate mutating func add(_ ratios: [Double?], as name: String) {
    for ratio in ratios {
      if let ratio { add(Metric(name, "1"), ratio) } else { add(Metric(name, "1"), nil) }
    }
  }
}
#endif
