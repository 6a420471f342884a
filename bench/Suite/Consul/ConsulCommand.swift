#if Tools
import ArgumentParser
import Foundation
import Shoal
import ShoalCharts

struct ConsulCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "consul",
    abstract: "Measure agents beside Consul's: starts, failures, lists of backends, DNS, reads and writes.",
    discussion: """
      Runs three servers with entries on disk, a load balancer's agent, and workers that each check a web server: first \
      of Shoal, then of Consul. Both encrypt their gossip. wrk calls the leader or the load balancer's agent with 64 \
      clients, and dnsperf asks over UDP. make rivals installs the other programs. A run takes about three minutes.

      Example: shoal-bench consul --runs 3
      """)

  @Option(help: "The number of workers.")
  var workers = 30

  @Option(help: "Duration of each load, in whole seconds. Idle workers are measured for four times as long.")
  var seconds = 4

  @Option(help: "How often everything is measured. The systems take turns, and each figure is a median.")
  var runs = 1

  @Option(help: ArgumentHelp("Consul's program.", valueName: "path"))
  var consul = ".build/rivals/consul/bin/consul"

  @OptionGroup var file: ReportFile

  func validate() throws {
    try check("--workers", workers, in: 3...200)
    try check("--seconds", seconds, in: 1...60, " seconds")
    try check("--runs", runs, in: 1...100)
  }

  func run() throws {
    let program = URL(fileURLWithPath: consul).path
    for path in [program, "/usr/bin/wrk", "/usr/bin/dnsperf"] where !FileManager.default.isExecutableFile(atPath: path)
    {
      throw StepFailure("'\(path)' is not there: run 'make rivals', and this command, in the project's folder.")
    }
    try file.begin()
    let version = try StoreCommand.inFolder { _ in try await StoreLoad.output(of: [program, "version"]) }
    var samples = Samples()
    for run in 1...runs {
      Terminal.note("run \(run) of \(runs)")
      let key = try ClusterKey.generate().base64
      let own = try measure(ShoalDirectory(key: key))
      let rival = try measure(ConsulDirectory(program: program, key: key))
      for row in DirectoryMeasurement.Row.allCases {
        guard let own = own[row], let rival = rival[row] else { continue }
        for (metric, value) in zip(Self.metrics(of: row), [own, rival, own / rival]) { samples.add(metric, value) }
      }
    }
    let head = ["median", "Shoal", String(version.prefix { !$0.isNewline }), "Shoal / Consul"]
    let cells = DirectoryMeasurement.Row.allCases.filter { samples.has(Self.metrics(of: $0)[0]) }.map { row in
      [row.title] + Self.metrics(of: row).map { ChartTextFormatter.figure(samples.figures(of: $0).p50, unit: $0.unit) }
    }
    try file.finish(
      Report(
        "consul --workers \(workers) --seconds \(seconds) --runs \(runs)", transport: .loopback, nodes: workers + 4,
        runs: runs, samples: samples, markdown: ChartTextFormatter.markdown([head] + cells)))
  }

  /// Shoal's figure, Consul's, and their ratio.
  private static func metrics(of row: DirectoryMeasurement.Row) -> [Metric] {
    let name = row.rawValue
    return [Metric(name, row.unit), Metric("consul_\(name)", row.unit), Metric("\(name)_over_consul", "1")]
  }

  private func measure(_ system: any ServiceDirectory) throws -> [DirectoryMeasurement.Row: Double] {
    try StoreCommand.inFolder { [workers, seconds] folder in
      var measurement = DirectoryMeasurement(of: system, workers: workers, seconds: seconds, in: folder)
      return try await measurement.run()
    }
  }
}
#endif
