#if Tools
import ArgumentParser
import Foundation
import Programs
import Shoal
import ShoalCharts

struct AgentsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "agents",
    abstract: "Start agent processes through one seed node, let them idle, kill some, and measure each step.",
    discussion: """
      The agents run on this machine, with encryption and default settings, and start four at a time. \
      The join ends when ten agents, spread over \
      the order of starts, count all members; Shoal's other agents are checked afterwards. Detection ends when all survivors \
      count the right number of live members, where a suspect still counts. CPU time and memory need Linux. \
      --beside serf alternates with Serf, which make rivals installs.

      Example: shoal-bench agents --nodes 100 --victims 90
      Example: shoal-bench agents --nodes 100 --victims 0 --idle 15 --beside serf
      """)

  @Option(help: "The number of agents.")
  var nodes = 20

  @Option(help: "How many agents are killed at once; 0 for none.")
  var victims = 1

  @Option(help: "How often all of this is repeated.")
  var runs = 3

  @Option(
    help: "Seconds for which idle CPU time is measured, from 8 s after the join on.", transform: Quantity.wholeSeconds)
  var idle = 3

  @Option(help: "Also measure this agent: serf.")
  var beside: AgentProgram?

  @Option(
    help: ArgumentHelp(
      "Shoal's agent, such as the one of make install. Default: the one beside this program.", valueName: "path"))
  var agent: String?

  @OptionGroup var file: ReportFile

  private static let join = Metric("join", "s")
  private static let joinCPU = Metric("join_cpu", "s")
  private static let idleCPU = Metric("idle_cpu", "s")
  private static let resident = Metric("resident_bytes", "B")
  private static let dirty = Metric("private_bytes", "B")

  func validate() throws {
    try check("--nodes", nodes, in: 2...500)
    try check("--victims", victims, in: 0...nodes - 1)
    try check("--runs", runs, in: 1...100)
    try check("--idle", idle, in: 1...3_600)
    if beside == .shoal { throw ValidationError("--beside takes serf.") }
  }

  func run() throws {
    if beside != nil, !FileManager.default.isExecutableFile(atPath: AgentProgram.serfPath) {
      throw StepFailure("serf is not installed: 'make rivals' installs it.")
    }
    if let agent, !FileManager.default.isExecutableFile(atPath: agent) {
      throw StepFailure("\(agent) is not a program; 'make standalone' builds .build/shoal-standalone.")
    }
    try file.begin()
    let rows = [
      ("start and join", Self.join), ("start and join: CPU time of all agents", Self.joinCPU),
      ("idle for \(idle) s: CPU time of all agents", Self.idleCPU), ("resident memory of one agent", Self.resident),
      ("its private part", Self.dirty), ("until all survivors declare the killed agents dead", .deadEverywhere),
    ]
    var samples = Samples()
    for run in 1...runs {
      Terminal.note("run \(run) of \(runs)")
      let own = try measure(.shoal)
      let rival = try beside.map(measure) ?? [:]
      for (_, metric) in rows {
        guard let value = own[metric] else { continue }
        samples.add(metric, value)
        guard let other = rival[metric] else { continue }
        samples.add(Self.ofSerf(metric), other)
        samples.add(Self.overSerf(metric), value / other)
      }
    }
    let measured = rows.filter { samples.has($0.1) }
    let options =
      "--nodes \(nodes) --victims \(victims) --runs \(runs) --idle \(idle)\(agent.map { " --agent \($0)" } ?? "")"
    try file.finish(
      Report(
        "agents \(options)\(beside == nil ? "" : " --beside serf")", transport: .loopback, nodes: nodes, runs: runs,
        samples: samples, markdown: beside == nil ? samples.table(measured) : Self.comparison(measured, samples)))
  }

  private static func ofSerf(_ metric: Metric) -> Metric { Metric("serf_\(metric.name)", metric.unit) }
  private static func overSerf(_ metric: Metric) -> Metric { Metric("\(metric.name)_over_serf", "1") }

  private static func comparison(_ rows: [(title: String, metric: Metric)], _ samples: Samples) -> String {
    ChartTextFormatter.markdown(
      [["median", "Shoal", "Serf", "Shoal / Serf"]]
        + rows.map { title, metric in
          [title]
            + [metric, ofSerf(metric), overSerf(metric)].map {
              ChartTextFormatter.figure(samples.figures(of: $0).p50, unit: $0.unit)
            }
        })
  }

  /// The most agents that are starting at once. That keeps the cores busy. With all at once, some agents of Serf miss a
  /// join, and need a minute or two to learn of it.
  private static let startingLimit = 4

  /// Waits until an agent has started, for five seconds at most. Before their joins, Serf's agent writes to its log,
  /// and Shoal's writes its token.
  private static func waitForStart(of number: Int, in folder: URL) async {
    guard number >= 0 else { return }
    let (path, end) = (folder.appendingPathComponent("\(number)/log").path, ContinuousClock.now + .seconds(5))
    let state = folder.appendingPathComponent("\(number)/shoal").path
    var file = stat()
    while unsafe stat(path, &file) == 0, file.st_size == 0, !FileManager.default.fileExists(atPath: state),
      ContinuousClock.now < end
    {
      try? await Task.sleep(for: .milliseconds(5))
    }
  }

  private func measure(_ program: AgentProgram) throws -> [Metric: Double] {
    try StoreCommand.inFolder { [nodes, victims, idle, agent] folder in
      func wait(untilEach numbers: some Sequence<Int>, counts count: Int, among servers: Servers) async throws {
        for number in numbers {
          // An agent of Serf that has missed a join learns of it only at a full sync, which may take minutes.
          try await Servers.until(limit: .seconds(300)) {
            let live = try await program.liveCount(
              port: servers.ports[number], folder: folder.appendingPathComponent("\(number)"))
            guard live == count else {
              throw Exchange.Broken(description: "n\(number) of \(program) counts \(live) members, not \(count)")
            }
          }
        }
      }
      let shoal = agent.map { URL(fileURLWithPath: $0).path } ?? BuiltPrograms.shoal
      let key = try ClusterKey.generate().base64
      var (begun, usedBefore) = (ContinuousClock.now, 0.0)
      let servers = try await Servers.start(nodes, in: folder) { number, ports, path in
        program.command(
          number: number, port: ports[number], seed: number == 0 ? nil : ports[0], key: key, folder: path, shoal: shoal)
      } afterEach: { started in
        guard started.programs.count == 1 else {
          return await Self.waitForStart(of: started.programs.count - Self.startingLimit, in: folder)
        }
        // If the seed node does not start, the wait for the others reports that.
        try? await wait(untilEach: [0], counts: 1, among: started)
        (begun, usedBefore) = (.now, ProcessUsage.seconds(of: started.programs) ?? 0)
      }
      defer { servers.stop() }
      var figures: [Metric: Double] = [:]
      try await wait(
        untilEach: stride(from: nodes - 1, through: 0, by: -max(1, nodes / 10)), counts: nodes, among: servers)
      figures[Self.join] = (ContinuousClock.now - begun) / .seconds(1)
      figures[Self.joinCPU] = ProcessUsage.seconds(of: servers.programs).map { $0 - usedBefore }
      try await Task.sleep(for: .seconds(8))
      let settled = ProcessUsage.seconds(of: servers.programs) ?? 0
      try await Task.sleep(for: .seconds(idle))
      figures[Self.idleCPU] = ProcessUsage.seconds(of: servers.programs).map { $0 - settled }
      figures[Self.resident] = ProcessUsage.medianBytes("Rss", of: servers.programs)
      figures[Self.dirty] = ProcessUsage.medianBytes("Private_Dirty", of: servers.programs)
      if program == .shoal || victims > 0 { try await wait(untilEach: 0..<nodes, counts: nodes, among: servers) }
      guard victims > 0 else { return figures }
      try await Servers.awaitRandomMoment()
      let killed = ContinuousClock.now
      for victim in servers.programs.suffix(victims) { victim.send(SIGKILL) }
      try await wait(untilEach: 0..<nodes - victims, counts: nodes - victims, among: servers)
      figures[.deadEverywhere] = (ContinuousClock.now - killed) / .seconds(1)
      return figures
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
