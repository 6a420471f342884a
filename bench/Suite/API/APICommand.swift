#if Tools
import ArgumentParser
import Foundation
import Programs
import ShoalCharts

struct APICommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "api",
    abstract: "Measure writes, reads and picks over HTTP and gRPC.",
    discussion: """
      Runs three agents with three replicas on this machine, and calls one of them. HTTP is driven by wrk, and gRPC by \
      a Go client on one connection; make rivals installs both. Values have 100 B. An empty route of Hummingbird, the \
      agent's web framework, and a bare handler of SwiftNIO show the cost of HTTP itself.

      Example: shoal-bench api --beside grpc --beside etcd
      """)

  /// What can be measured besides Shoal's HTTP API with entries in memory.
  enum Addition: String, CaseIterable, ExpressibleByArgument {
    case grpc, disk, etcd
  }

  @Option(help: "Duration of each measurement, in whole seconds.")
  var seconds = 3

  @Option(help: "How often everything is measured. The systems take turns, and each figure is a median.")
  var rounds = 1

  @Option(help: "Also measure this; repeatable.")
  var beside: [Addition] = []

  @OptionGroup var file: ReportFile

  func validate() throws {
    try check("--seconds", seconds, in: 1...60, " seconds")
    try check("--rounds", rounds, in: 1...100)
  }

  func run() throws {
    try file.begin()
    let programs = ["wrk"] + (beside.contains(.etcd) ? ["etcd"] : [])
    let paths = programs.map { "/usr/bin/\($0)" } + (beside.contains(.grpc) ? [StoreLoad.goClients] : [])
    if let path = paths.first(where: { !FileManager.default.isExecutableFile(atPath: $0) }) {
      throw StepFailure("'\(path)' is not there: run 'make rivals', and this command, in the project's folder.")
    }
    var (samples, rows) = (Samples(), [APIMeasurement.Row]())
    for round in 1...rounds {
      Terminal.note("round \(round) of \(rounds)")
      let measurement = try StoreCommand.inFolder { [seconds, beside] folder in
        var measurement = APIMeasurement(seconds: seconds, hasGRPC: beside.contains(.grpc), folder: folder)
        try await measurement.measureShoal(onDisk: false)
        try await measurement.measureEmptyServers()
        if beside.contains(.disk) { try await measurement.measureShoal(onDisk: true) }
        if beside.contains(.etcd) { try await measurement.measureEtcd() }
        return measurement
      }
      samples.append(measurement.samples)
      rows = measurement.rows
    }
    let cells = rows.map { row in
      [row.system, row.call]
        + row.metrics.map { metric in
          let figures = samples.figures(of: metric)
          return ChartTextFormatter.figure(metric == row.metrics.last ? figures.max : figures.p50, unit: metric.unit)
        }
    }
    let head = ["system", "call", "throughput", "median", "p99", "servers' CPU time", "most failures"]
    try file.finish(
      Report(
        "api --rounds \(rounds) --seconds \(seconds)" + beside.map { " --beside \($0)" }.joined(), transport: .loopback,
        nodes: 3, runs: rounds, samples: samples, markdown: ChartTextFormatter.markdown([head] + cells)))
  }
}
#endif
