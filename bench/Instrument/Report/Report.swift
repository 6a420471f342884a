#if Bench
package import Foundation
import ShoalCharts
import ShoalCore

/// The report of a command, as it is printed and written to a file. Programs that measure rivals write the same format.
package struct Report: Codable, Sendable {
  package let scenario: String
  /// The command that repeats the measurement.
  package var command: String?
  package let transport: String
  package let nodes: Int
  package let seed: UInt64
  package let runs: Int
  package let preset: String
  package let machine: String
  package let version: String
  /// The day of the measurement; nil for simulated clusters, where it does not matter.
  package private(set) var date: String?
  /// False when the machine was too busy for the figures to tell about the protocol.
  package private(set) var valid: Bool?
  /// The events that were awaited and did not happen, as sentences; nil when all did.
  package private(set) var failed: String?
  package let metrics: [String: Figures]
  /// For each metric, the median of each run; nil in a run where the awaited event did not happen. Only scenarios have
  /// these values.
  package private(set) var byRun: [String: [Double?]]?
  /// Where the time of the median run, update or crash went, and of the slowest. Only simulated scenarios have phases.
  package var phases: [Phase]?
  package var worstPhases: [Phase]?
  /// For the replay of an incident: whether its original settings give the real outcome.
  package var reproduced: Bool?
  /// The figures as the command has printed them, if it lays them out itself.
  package var markdown: String?
  /// For each figure that a goal bounds, its values in the latest separate runs of the command, oldest first. Only the
  /// reports that `shoal-bench results` saves have these values.
  var goalRuns: [String: [Double?]]?
  /// The names of the metrics, in the order in which a table lists them.
  private var order: [String] = []

  private enum CodingKeys: String, CodingKey {
    case scenario, command, transport, nodes, seed, runs, preset, machine, version, date, valid, failed, metrics,
      phases, reproduced, markdown
    case byRun = "by_run"
    case worstPhases = "worst_phases"
    case goalRuns = "goal_runs"
  }

  /// A report of this program on this machine.
  ///
  /// - Parameter figures: in the order of the table.
  init(
    _ scenario: String, command: String, transport: TransportName, nodes: Int, seed: UInt64 = 0, runs: Int,
    preset: PresetName = .lan, figures: [(Metric, Figures)], isValid: Bool = true, samplesByRun: [Samples]? = nil
  ) {
    self.scenario = scenario
    self.command = "shoal-bench \(command)"
    self.transport = transport.rawValue
    self.nodes = nodes
    self.seed = seed
    self.runs = runs
    self.preset = preset.rawValue
    machine = Machine.description
    version = ShoalVersion.current
    valid = isValid
    metrics = Dictionary(uniqueKeysWithValues: figures.map { ($0.0.name, $0.1) })
    order = figures.map(\.0.name)
    byRun = samplesByRun.map { runs in
      Dictionary(
        uniqueKeysWithValues: figures.map { metric, _ in
          (metric.name, runs.filter { $0.has(metric) }.map { $0.figures(of: metric).p50 })
        })
    }
    guard transport == .loopback else { return }
    date = Date().formatted(.iso8601.year().month().day())
  }

  /// A report of all metrics that have samples, for a command that lays them out itself.
  init(
    _ command: String, transport: TransportName, nodes: Int, seed: UInt64 = 0, runs: Int = 1, samples: Samples,
    markdown: String? = nil
  ) {
    self.init(
      String(command.prefix { $0 != " " }), command: command, transport: transport, nodes: nodes, seed: seed,
      runs: runs,
      figures: samples.metrics.map { ($0, samples.figures(of: $0)) })
    self.markdown = markdown
  }

  /// Reads a report from a file, or from what a program has printed.
  ///
  /// - Parameter name: what the data is called in errors.
  package init(_ data: Data, name: String) throws {
    do { self = try JSONDecoder().decode(Self.self, from: data) } catch {
      if (try? JSONDecoder().decode([Self].self, from: data)) != nil {
        throw StepFailure("'\(name)' holds the reports of several variants; take one out, as with: jq '.[0]'")
      }
      throw StepFailure("'\(name)' is not a report of shoal-bench, as --json writes them.")
    }
  }

  package init(path: String) throws {
    guard let data = FileManager.default.contents(atPath: path) else { throw StepFailure("'\(path)' cannot be read.") }
    try self.init(data, name: path)
  }

  package var json: Data { get throws { try Self.json(of: self) } }

  static func json(of reports: some Encodable) throws -> Data {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
    return try encoder.encode(reports)
  }

  package func figures(_ metric: Metric) -> Figures { metrics[metric.name] ?? Figures(of: [], unit: metric.unit) }

  var isSimulated: Bool { transport == TransportName.simulated.rawValue }

  var names: [String] { order.isEmpty ? metrics.keys.sorted() : order }

  /// The report as a table: a head, and a row for each metric. In a comparison with another program, a row has the
  /// figures of both programs and their ratio.
  var rows: [[String]] {
    let marker = "_over_"
    let ratios = names.filter { $0.contains(marker) }
    let rival = ratios.first.flatMap { $0.components(separatedBy: marker).last }
    func text(_ name: String, _ figure: String) -> String {
      metrics[name].map { ChartTextFormatter.figure($0[figure], unit: $0.unit) } ?? "-"
    }
    guard let rival else {
      return [["metric", "n"] + Figures.names]
        + names.map { name in [name, "\(metrics[name]?.n ?? 0)"] + Figures.names.map { text(name, $0) } }
    }
    let own = names.filter { !$0.contains(marker) && !$0.hasPrefix("\(rival)_") }
    return [["p50", "Shoal", rival, "Shoal / \(rival)", "greatest ratio", "n"]]
      + own.map { name in
        let ratio = "\(name)\(marker)\(rival)"
        return [
          name, text(name, "p50"), text("\(rival)_\(name)", "p50"), text(ratio, "p50"), text(ratio, "max"),
          "\(metrics[name]?.n ?? 0)",
        ]
      }
  }

  /// `rows` with the uncertainty of each median beside it.
  var estimatedRows: [[String]] {
    guard byRun != nil, runs > 1, let column = rows[0].firstIndex(of: "p50"), column > 0 else { return rows }
    return rows.enumerated().map { place, row in
      let median = place == 0 ? (value: "p50", error: "±") : metrics[row[0]]?.median(byRun: byRun?[row[0]])
      return row[..<column] + [median?.value ?? "-", median?.error ?? "-"] + row[(column + 1)...]
    }
  }

  /// `estimatedRows` for a terminal. Each row ends with what its metric means.
  var table: String {
    let rows = estimatedRows
    return ChartTextFormatter.table(MetricTitle.explain(rows), leftAligned: [rows[0].count])
  }

  /// `rows` for a page: with titles in place of the names of metrics, figures and programs, without the metrics that only
  /// judge the machine, and without a p99 of fewer than 100 samples.
  var titledRows: [[String]] {
    let head = rows[0].map { MetricTitle.rival(MetricTitle.figure($0)) }
    let hidden = [Metric.guardedShare.name, Metric.othersCPUShare.name]
    return [head]
      + rows.dropFirst().filter { !hidden.contains($0[0]) }.map { row in
        var row = row
        if let column = head.firstIndex(of: "p99"), metrics[row[0]]?.n ?? 0 < 100 { row[column] = "-" }
        return [MetricTitle.of(row[0])] + row.dropFirst()
      }
  }

  /// Why the figures say more about the machine than about Shoal; nil when they can be published.
  package var flaw: String? {
    if let remark = remarks.first { return remark }
    // A mass join is expected to keep the machine busy, and its time is published all the same.
    guard scenario != Converge.name, let share = metrics[Metric.guardedShare.name]?.max,
      share > Machine.guardedLimit
    else { return nil }
    return "The machine was overloaded: timers were late in \(Int((share * 100).rounded(.up))) % of the probe periods."
  }

  /// Warnings about the figures, for the reader.
  var remarks: [String] {
    var remarks = failed.map { [$0] } ?? []
    if valid == false {
      remarks.append(
        "INVALID: this machine is too slow or too busy for so many nodes; the failure detector had to extend its timeouts."
      )
    }
    if let share = metrics[Metric.othersCPUShare.name]?.max, share > Machine.busyShare {
      remarks.append("Other programs took up to \(Int(share * 100)) % of the CPU time: do not trust the times.")
    }
    return remarks
  }

  /// The expectations that are not met, as sentences.
  ///
  /// - Parameter subject: names the figure of an expectation.
  func unmet(_ expectations: [Expectation], subject: KeyPath<Expectation, String> = \.name) -> [String] {
    expectations.filter { !$0.isMet(by: metrics[$0.metric.name]) }.map { expectation in
      let value = metrics[expectation.metric.name]?[expectation.figure]
      return
        "\(expectation[keyPath: subject]) is \(ChartTextFormatter.figure(value, unit: expectation.metric.unit)), "
        + "expected \(expectation.boundText)"
    }
  }
}
#endif
