#if Tools
import ArgumentParser
import Dispatch
import Foundation
import Programs
import ShoalCharts
import ShoalCore
import Synchronization

struct ViewsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "views",
    abstract: "For how many seconds is the member list wrong, after crashes, cuts, freezes, pauses, flapping and loss?",
    discussion: """
      A view is wrong while it lacks a working member (missing), or offers one that has failed or cannot be reached \
      (stale). Both are means over the healthy members. The column "impaired" is the time for which the member under the \
      fault lacks a working one. Shoal offers the available members, and its rival the living ones.

      The simulator compares with classic SWIM. With --transport loopback, real members run beside memberlist, both at \
      the same time, for about six minutes; make rivals builds memberlist.
      Example: shoal-bench views --nodes 50
      """)

  @Option(help: "How many members.")
  var nodes = 100

  @Option(help: "The random seed of the first run. Later runs use the following ones.")
  var seed: UInt64 = 1

  @Option(help: "How many runs; the table has their medians. Default: 5 simulated ones, or one real one.")
  var runs: Int?

  @Option(help: "simulated, or loopback for real members.")
  var transport = TransportName.simulated

  @Option(help: "Switch this feature of Shoal off. May be repeated.")
  var without: [FeatureName] = []

  @Option(help: "With --transport loopback: the path of the program for memberlist.")
  var program = ".build/rivals/memberlist"

  @OptionGroup var file: ReportFile

  private var isSimulated: Bool { transport == .simulated }
  private var runCount: Int { runs ?? (isSimulated ? 5 : 1) }
  private var rival: String { isSimulated ? "classic" : "memberlist" }

  func validate() throws {
    // Each row has a member of its own, and the first member is never chosen.
    try check("--nodes", nodes, in: (ViewFault.all.count + 1)...2_000)
    try check("--runs", runCount, in: 1...1_000)
  }

  func run() throws {
    guard isSimulated || FileManager.default.isExecutableFile(atPath: program) else {
      throw StepFailure(
        "'\(program)' is not there: 'make rivals' installs and builds memberlist, from Debian's packages.")
    }
    try file.begin()
    let pairs = try (0..<runCount).map { try play(seed: seed &+ UInt64($0)) }
    var samples = Samples()
    for (own, other) in pairs {
      for kind in Set(ViewFault.all.map(\.kind)).sorted() {
        let rows = ViewFault.all.indices.filter { ViewFault.all[$0].kind == kind }
        let (ours, theirs) = (rows.reduce(0) { $0 + own[$1].total }, rows.reduce(0) { $0 + other[$1].total })
        samples.add(Metric("\(kind)_wrong_views", "s"), ours)
        let ratio = Metric("\(kind)_wrong_views_over_\(rival)", "1")
        // There is no ratio if only Shoal was ever wrong.
        if theirs > 0 || ours == 0 {
          samples.add(ratio, ours == 0 ? 0 : ours / theirs)
        } else {
          samples.add(ratio, nil)
        }
      }
    }
    let text = table(of: pairs)
    file.say(text)
    let command =
      "views --nodes \(nodes) --seed \(seed) --runs \(runCount)\(isSimulated ? "" : " --transport loopback")"
      + without.map { " --without \($0.name)" }.joined()
    try file.finish(
      Report(command, transport: transport, nodes: nodes, seed: seed, runs: runCount, samples: samples, markdown: text))
  }

  /// Measures Shoal and its rival at the same time. Both are idle but for their timers.
  private func play(seed: UInt64) throws -> (own: [WrongViews], rival: [WrongViews]) {
    let other = Mutex<Result<[WrongViews], any Error>>(.success([]))
    let group = DispatchGroup()
    DispatchQueue.global().async(group: group) { [nodes, program, isSimulated] in
      let result = Result {
        try isSimulated
          ? Self.measure(SimulatedCluster(ClusterPlan(nodes: nodes, configuration: .classic), seed: seed))
          : Self.measure(program, nodes: nodes, seed: seed)
      }
      other.withLock { $0 = result }
    }
    var plan = ClusterPlan(nodes: nodes)
    for (name, feature) in Features.named where without.contains(where: { $0.name == name }) {
      plan.configuration.features.remove(feature)
    }
    let real = isSimulated ? nil : try RealCluster(plan, seed: seed)
    defer { real?.end() }
    let own = Result { try Self.measure(real ?? SimulatedCluster(plan, seed: seed)) }
    group.wait()
    return (try own.get(), try other.withLock { $0 }.get())
  }

  private static func measure(_ cluster: any ViewedCluster) throws -> [WrongViews] {
    var meter = ViewMeter(cluster)
    return try meter.measure(ViewFault.all)
  }

  private static func measure(_ program: String, nodes: Int, seed: UInt64) throws -> [WrongViews] {
    let faults = ViewFault.all.map(\.word).joined(separator: ",")
    let child = try Children.run(
      program, ["views", "--nodes", "\(nodes)", "--seed", "\(seed)", "--faults", faults], label: "playing the faults")
    guard let rows = try? JSONDecoder().decode([WrongViews].self, from: child.output), rows.count == ViewFault.all.count
    else { throw StepFailure("\(program) has failed: \(child.errors.split(separator: "\n").last ?? "")") }
    return rows
  }

  private func table(of pairs: [(own: [WrongViews], rival: [WrongViews])]) -> String {
    let columns: [(String, KeyPath<WrongViews, Double>)] = [
      ("missing", \.missing), ("stale", \.stale), ("impaired", \.impaired),
    ]
    let head = ["Shoal", rival].flatMap { system in columns.map { "\(system): \($0.0)" } }
    var rows: [[String]] = []
    for (row, fault) in ViewFault.all.enumerated() {
      var cells = [fault.title]
      for runs in [pairs.map(\.own), pairs.map(\.rival)] {
        for (_, time) in columns {
          let median = Figures(of: runs.map { $0[row][keyPath: time] }, unit: "s").p50
          cells.append(String(format: "%.2f", median ?? 0))
        }
      }
      rows.append(cells)
    }
    return ChartTextFormatter.markdown([["seconds of wrong views"] + head] + rows)
  }
}
#endif
