#if Bench
import ArgumentParser
import ShoalCharts
import ShoalSimulator

struct Disseminate: BenchScenario {
  static let configuration = CommandConfiguration(
    commandName: "disseminate",
    abstract: "Gossip one update, or a steady rate of updates: time to 50, 99 and 100 %, copies and bytes.",
    discussion: """
      A copy is one transmission of the update in a datagram or frame, even a lost one; the minimum is 1 per member. \
      Bytes per member exclude the idle traffic, which is measured just before.
      Example: shoal-bench disseminate --nodes 1000 --rate 20 --duration 10
      """)
  static let metrics: [Metric] = [
    .t50, .t99, .t100, .transmissionsPerMember, .bytesPerMember, .packetsPerNodeSecond, .bytesPerNodeSecond,
  ]

  @OptionGroup var options: RunOptions

  @Option(help: "Updates per second, each from a random member; 0 for a single update.")
  var rate = 0

  @Option(
    help: "Seconds for which traffic is measured and, with --rate, updates are sent.", transform: Quantity.wholeSeconds)
  var duration = 5

  func checkOptions() throws {
    try check("--rate", rate, in: 0...1_000)
    try check("--duration", duration, in: 1...3_600, " seconds")
  }

  var bytesPerPair: UInt64 { rate == 0 ? 12 : 25 }

  var question: Question {
    Question(
      event: rate == 0
        ? "One update spreads" : "\(ChartTextFormatter.count(rate, "update")) a second for \(duration) s",
      knowledge: "have the update", origin: "its publication", metric: .t100, length: Double(2 * duration))
  }

  func measure(in cluster: any Cluster) throws -> Samples {
    try cluster.form()
    let beforeRest = try cluster.sent()
    try cluster.run(for: .seconds(duration))
    let rest = try cluster.sent().since(beforeRest)
    try cluster.beginMeasuring()
    let before = try cluster.sent()
    let count = max(1, rate * duration)
    for value in 0..<count {
      try cluster.publish(value, by: cluster.pick(1)[0])
      try cluster.run(for: .seconds(duration) / count)
    }
    let sent = try cluster.sent().since(before)
    let (nodes, others) = (cluster.plan.nodes, cluster.plan.nodes - 1)
    var samples = Samples()
    for spread in try cluster.spreads(limit: .seconds(60)) {
      samples.add(spread: spread.learnedAfter, among: others, phases: spread.phases)
      samples.add(.transmissionsPerMember, Double(spread.copies) / Double(others))
    }
    samples.add(.bytesPerMember, (Double(sent.bytes) - Double(rest.bytes)) / Double(nodes * count))
    samples.add(sent, nodes: nodes, seconds: duration)
    return samples
  }
}
#endif
