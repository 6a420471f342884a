#if Bench
import ArgumentParser
import ShoalCharts
import ShoalSimulator

struct Steady: BenchScenario {
  static let configuration = CommandConfiguration(
    commandName: "steady",
    abstract: "An idle cluster: packets and bytes that each node sends.",
    discussion: """
      Each node is one sample: the mean describes the cluster, the maximum its busiest node.
      Example: shoal-bench steady --nodes 1000 --expect 'bytes_per_node_second.mean<=190'
      """)
  static let metrics: [Metric] = [.packetsPerNodeSecond, .bytesPerNodeSecond]
  static let defaultRuns = 3
  static let minimumNodes = 1

  @OptionGroup var options: RunOptions

  @Option(help: "For how many seconds traffic is measured.", transform: Quantity.wholeSeconds)
  var duration = 20

  func checkOptions() throws { try check("--duration", duration, in: 1...86_400, " seconds") }

  var bytesPerPair: UInt64 { 12 }

  var question: Question {
    Question(
      event: "An idle cluster for \(duration) s", knowledge: "send at most this much", origin: "traffic of a member",
      metric: .bytesPerNodeSecond, length: Double(duration))
  }

  func finding(in outcome: Outcome) -> String {
    let bytes = outcome.report.figures(.bytesPerNodeSecond)
    return "A member sends \(ChartTextFormatter.figure(bytes.mean, unit: bytes.unit)) on average, "
      + "and the busiest one \(ChartTextFormatter.figure(bytes.max, unit: bytes.unit))."
  }

  func measure(in cluster: any Cluster) throws -> Samples {
    try cluster.form()
    try cluster.beginMeasuring()
    let before = try cluster.sentByNode()
    try cluster.run(for: .seconds(duration))
    var samples = Samples()
    let traffic = try cluster.sentByNode().sorted { $0.key < $1.key }.map { $1.since(before[$0] ?? Traffic()) }
    for sent in traffic { samples.add(sent, seconds: duration) }
    samples.add(ConvergenceCurve(traffic.map { Double($0.bytes) / Double(duration) }, of: traffic.count))
    return samples
  }
}
#endif
