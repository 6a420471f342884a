#if Tools
import ArgumentParser
import Foundation
import Programs
import ShoalCore

struct CompareCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "compare",
    abstract: "Run Shoal and memberlist alternately on this machine, on real sockets, and print the ratios.",
    discussion: """
      Both run the same scenarios with the same number of nodes on 127.0.0.1, with encryption and LAN defaults. Each \
      run is a separate process. The scenarios that begin with short give both systems Shoal's suspicion timeout, and \
      those that begin with long give both memberlist's; they run only when named.
      A pair in which other programs took too much of the CPU time is run again. make rivals builds memberlist.
      Example: shoal-bench compare memberlist --nodes 100 --pairs 5
      """)

  enum RivalName: String, ExpressibleByArgument, CaseIterable, Sendable { case memberlist }

  @Argument(help: "The system to compare with.")
  var rival: RivalName

  @Option(help: "How many nodes each of the two runs.")
  var nodes = 100

  @Option(help: "Number of valid pairs of runs per scenario.")
  var pairs = 5

  @Option(help: "Only this scenario: \(scenarios.map(\.name).joined(separator: ", ")). May be repeated.")
  var scenario: [String] = []

  @Option(help: "Path of the other system's program.")
  var program = ".build/rivals/memberlist"

  @OptionGroup var output: Output

  /// A scenario that both Shoal's benchmark and the rival's program have, under one name and with equal options.
  private struct Scenario {
    /// Whose suspicion timeout both systems use.
    enum Timeout { case own, shoal, rival }

    let name: String
    let command: String
    let metrics: [Metric]
    var timeout = Timeout.own
    /// Whether the scenario runs without being named, provided that each system has its own timeout.
    var isDefault = true
  }

  /// The approximate length of a run. Its cluster first settles for 20 s.
  private static let secondsOfRun = 40.0

  private static let scenarios: [Scenario] =
    [
      Scenario(name: "converge", command: "converge", metrics: [.timeToOneView, .cpuSeconds, .totalBytes]),
      Scenario(
        name: "steady", command: "steady",
        metrics: [.cpuSecondsPerNodeSecond, .packetsPerNodeSecond, .bytesPerNodeSecond, .rssBytesPerNode]),
      Scenario(name: "killed", command: "detect --crash killed", metrics: [.deadEverywhere]),
      Scenario(name: "leave", command: "leave", metrics: [.leftEverywhere]),
      Scenario(name: "disseminate", command: "disseminate", metrics: [.t100]),
      Scenario(name: "busy", command: "disseminate --rate 50", metrics: [.t100], isDefault: false),
    ]
    + [("", Scenario.Timeout.own), ("short", .shoal), ("long", .rival)].flatMap { prefix, timeout in
      [
        Scenario(name: prefix + "mute", command: "detect --crash mute", metrics: [.deadEverywhere], timeout: timeout),
        Scenario(name: prefix + "isolate", command: "isolate", metrics: [.falseDeaths], timeout: timeout),
      ]
    }

  private var chosen: [Scenario] {
    Self.scenarios.filter {
      guard scenario.isEmpty else { return scenario.contains($0.name) }
      return $0.isDefault && $0.timeout == .own && ($0.command != Isolate.name || nodes >= Isolate.minimumNodes)
    }
  }

  /// The options that give Shoal and memberlist equal suspicion timeouts. That of memberlist is a whole multiple of
  /// log10(nodes) seconds, 4 by default. The multiple that comes nearest to Shoal's default sets the short timeout.
  private func options(for timeout: Scenario.Timeout) -> (own: [String], rival: [String]) {
    guard timeout != .own else { return ([], []) }
    let unit = max(1, log10(Double(nodes)))
    let shoal = CoreConfiguration.lan.detection.toleratedFreeze / .seconds(1)
    let multiple = timeout == .rival ? 4 : max(1, (shoal / unit).rounded())
    return (
      ["--set", "detection.toleratedFreeze=\(Int(multiple * unit * 1_000))ms"], ["--suspicion", "\(Int(multiple))"]
    )
  }

  /// For each metric: its source, and the names of Shoal's figure, the rival's figure, and their ratio.
  private var metrics: [(source: Metric, own: Metric, rival: Metric, ratio: Metric)] {
    chosen.flatMap { scenario in
      scenario.metrics.map { metric in
        let name = "\(scenario.name)_\(metric.name)"
        return (
          metric, Metric(name, metric.unit), Metric("\(rival.rawValue)_\(name)", metric.unit),
          Metric("\(name)_over_\(rival.rawValue)", "1")
        )
      }
    }
  }

  func validate() throws {
    try check("--nodes", nodes, in: 2...5_000)
    try check("--pairs", pairs, in: 1...1_000)
    for name in scenario where !Self.scenarios.contains(where: { $0.name == name }) {
      throw ValidationError("--scenario \(name) is none of: \(Self.scenarios.map(\.name).joined(separator: " "))")
    }
    _ = try output.expectations(among: metrics.flatMap { [$0.own, $0.rival, $0.ratio] })
  }

  func run() throws {
    try output.begin()
    guard FileManager.default.isExecutableFile(atPath: program) else {
      throw StepFailure(
        "'\(program)' is not there: 'make rivals' installs and builds memberlist, from Debian's packages.")
    }
    var samples = Samples()
    let all = metrics.flatMap { [$0.own, $0.rival, $0.ratio] }
    let runs = 2 * pairs * chosen.count
    Terminal.note(
      "These \(runs) runs take about \(Progress.text(Double(runs) * Self.secondsOfRun)). \(Progress.interruptHint)")
    for scenario in chosen {
      try play(scenario) { shoal, other in
        for (source, own, rival, ratio) in metrics where own.name == "\(scenario.name)_\(source.name)" {
          // Each report covers one run, so its mean is the only value of that run, or the average over the run's
          // members.
          let values = [shoal, other].map { $0.metrics[source.name]?.mean }
          for (metric, value) in zip([own, rival], values) {
            if let value { samples.add(metric, value) } else { samples.add(metric, nil) }
          }
          if let left = values[0], let right = values[1], right != 0 { samples.add(ratio, left / right) }
          // A run in which Shoal has no result counts against it.
          if values[0] == nil { samples.add(ratio, nil) }
        }
        let partial = report(of: samples, metrics: all.filter(samples.has))
        Children.atInterrupt { [file = output.file] in
          file.say("\(partial.table)\nInterrupted. The column n counts the pairs so far.")
          if let path = file.json { try? Terminal.write(partial.json, to: path) }
        }
      }
    }
    Children.atInterrupt {}
    try output.finish(report(of: samples, metrics: all), metrics: all)
  }

  private func report(of samples: Samples, metrics: [Metric]) -> Report {
    let command =
      "compare \(rival.rawValue) --nodes \(nodes) --pairs \(pairs)" + scenario.map { " --scenario \($0)" }.joined()
    return Report(
      "compare", command: command, transport: .loopback, nodes: nodes, runs: pairs,
      figures: metrics.map { ($0, samples.figures(of: $0)) })
  }

  /// Runs pairs of measurements until enough of them were undisturbed by other programs, twice as many at most. Shoal
  /// and its rival take turns to begin.
  private func play(_ scenario: Scenario, each take: (Report, Report) -> Void) throws {
    let (command, name, extra) = (scenario.command, scenario.name, options(for: scenario.timeout))
    var counted = 0
    for seed in 1...pairs * 2 where counted < pairs {
      let words = command.split(separator: " ").map(String.init)
      // Measures long enough that each node of memberlist makes one full-state sync.
      let duration = name == "steady" ? ["--duration", "\(Self.syncInterval(nodes: nodes))"] : []
      let common = words + duration + ["--nodes", "\(nodes)", "--seed", "\(seed)", "--runs", "1", "--json", "-"]
      let sides = [
        (Children.ownPath, common + ["--transport", "loopback"] + extra.own), (program, common + extra.rival),
      ]
      let order = seed.isMultiple(of: 2) ? [1, 0] : [0, 1]
      var reports: [Int: Report] = [:]
      for side in order {
        let (path, arguments) = sides[side]
        let label = "\(name), pair \(counted + 1) of \(pairs): \(side == 0 ? "Shoal" : rival.rawValue)"
        let child = try Children.run(path, arguments, label: label)
        do { reports[side] = try Report(child.output, name: path) } catch {
          throw StepFailure(
            "\(path) \(arguments.joined(separator: " ")): \(child.errors.split(separator: "\n").last ?? "")")
        }
      }
      guard let shoal = reports[0], let other = reports[1] else { continue }
      let shares = [shoal, other].compactMap { $0.metrics[Metric.othersCPUShare.name]?.max }
      guard shares.allSatisfy({ $0 <= Machine.busyShare }) else { continue }
      counted += 1
      take(shoal, other)
    }
    if counted < pairs {
      Terminal.note("\(name): only \(counted) pairs are valid, because the machine was busy with other programs.")
    }
  }

  /// Seconds between two full-state syncs of memberlist: 30 for up to 32 nodes, and 30 more with each doubling.
  private static func syncInterval(nodes: Int) -> Int {
    var (interval, covered) = (30, 32)
    while covered < nodes { (interval, covered) = (interval + 30, covered * 2) }
    return interval
  }
}
#endif
