#if Tools
import ArgumentParser
import Foundation
import Programs
import Shoal
import ShoalCharts

struct AgentsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "agents",
    abstract: "Start agent processes at once through one seed node, then kill some, and time both.",
    discussion: """
      The agents run on this machine, with encryption and default settings. A time ends when all running agents count \
      the right number of living members in their metrics; a suspect still counts as living.

      Example: shoal-bench agents --nodes 100 --victims 90
      """)

  @Option(help: "The number of agents.")
  var nodes = 20

  @Option(help: "How many agents are killed at once.")
  var victims = 1

  @Option(help: "How often all of this is repeated.")
  var runs = 3

  @OptionGroup var file: ReportFile

  private static let start = Metric("start_and_join", "s")

  func validate() throws {
    try check("--nodes", nodes, in: 2...500)
    try check("--victims", victims, in: 1...nodes - 1)
    try check("--runs", runs, in: 1...100)
  }

  func run() throws {
    try file.begin()
    var samples = Samples()
    for run in 1...runs {
      Terminal.note("run \(run) of \(runs)")
      samples.append(try StoreCommand.inFolder { [nodes, victims] in try await Self.play(nodes, victims, in: $0) })
    }
    let rows = [
      ("start and join", Self.start), ("until all survivors declare the killed agents dead", .deadEverywhere),
    ]
    try file.finish(
      Report(
        "agents --nodes \(nodes) --victims \(victims) --runs \(runs)", transport: .loopback, nodes: nodes, runs: runs,
        samples: samples, markdown: samples.table(rows)))
  }

  private static func play(_ nodes: Int, _ victims: Int, in folder: URL) async throws -> Samples {
    let (key, begun) = (try ClusterKey.generate().base64, ContinuousClock.now)
    let servers = try await Servers.start(nodes, in: folder) { number, ports, path in
      ["XDG_STATE_HOME=\(path)", "SHOAL_KEY=\(key)", BuiltPrograms.shoal, "agent", "--name", "n\(number)"]
        + ["--bind", "127.0.0.1:\(ports[number])", "--admin", "127.0.0.1:0"]
        + (number == 0 ? [] : ["--seed", "127.0.0.1:\(ports[0])"])
    }
    defer { servers.stop() }
    var samples = Samples()
    try await waitUntilAllCount(nodes, in: folder)
    samples.add(start, (ContinuousClock.now - begun) / .seconds(1))
    try await Task.sleep(for: .seconds(8))
    let killed = ContinuousClock.now
    for program in servers.programs.suffix(victims) { program.send(SIGKILL) }
    try await waitUntilAllCount(nodes - victims, in: folder)
    samples.add(.deadEverywhere, (ContinuousClock.now - killed) / .seconds(1))
    return samples
  }

  /// Waits until each of the first `count` agents knows `count` living members.
  private static func waitUntilAllCount(_ count: Int, in folder: URL) async throws {
    for number in 0..<count {
      try await Servers.until {
        let agent = try AgentAPI(in: folder.appendingPathComponent("\(number)"))
        let connection = try await agent.connect()
        defer { connection.close() }
        let lines = try await agent.ask("GET /metrics", on: connection).split(separator: "\n")
        let living = lines.filter { line in
          ["alive", "suspect"].contains { line.hasPrefix("shoal_members{status=\"\($0)\"}") }
        }
        .reduce(0) { $0 + Int(Double($1.split(separator: " ").last ?? "") ?? 0) }
        guard living == count else {
          throw Exchange.Broken(description: "n\(number) counts \(living) members, not \(count)")
        }
      }
    }
  }
}

extension Samples {
  /// A table with the median and the maximum of some metrics.
  func table(_ rows: [(title: String, metric: Metric)]) -> String {
    ChartTextFormatter.markdown(
      [["", "median", "max"]]
        + rows.map { title, metric in
          let figures = figures(of: metric)
          return [title] + [figures.p50, figures.max].map { ChartTextFormatter.figure($0 ?? 0, unit: metric.unit) }
        })
  }
}
#endif
