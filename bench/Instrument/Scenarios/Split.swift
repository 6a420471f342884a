#if Bench
import ArgumentParser

struct Split: BenchScenario {
  static let configuration = CommandConfiguration(
    commandName: "split",
    abstract: "A network partition cuts off 30 % of the nodes, then heals: time to converge after healing.",
    discussion: "Example: shoal-bench split --nodes 1000 --duration 60 --expect 'time_to_one_view.max<=5'")
  static let metrics: [Metric] = [.timeToOneView]
  static let defaultRuns = 3
  static let minimumNodes = 4

  @OptionGroup var options: RunOptions

  @Option(help: "Duration of the network partition, in seconds.", transform: Quantity.wholeSeconds)
  var duration = 60

  func checkOptions() throws { try check("--duration", duration, in: 1...86_400, " seconds") }

  /// A partition takes far more once its sides declare each other dead.
  var bytesPerPair: UInt64 { duration > 2 ? 600 : 15 }

  var question: Question {
    .view(
      "A network partition cuts off 30 % of the members for \(duration) s", since: "the partition's end",
      length: Double(duration + 15))
  }

  func measure(in cluster: any Cluster) throws -> Samples {
    try cluster.form()
    try cluster.beginMeasuring()
    try cluster.split(cluster.pick(cluster.plan.nodes * 30 / 100), for: .seconds(duration))
    var samples = Samples()
    samples.add(.timeToOneView, try cluster.timeToOneView(lasting: .seconds(10), limit: .seconds(600)))
    samples.add(cluster.viewCurve)
    return samples
  }
}
#endif
