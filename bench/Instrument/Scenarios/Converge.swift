#if Bench
import ArgumentParser
import ShoalSimulator

struct Converge: BenchScenario {
  static let configuration = CommandConfiguration(
    commandName: "converge",
    abstract: "All nodes join through one seed node, at once or gradually: time to converge, and its cost.",
    discussion: """
      The time counts from the start of the last node. The curve shows how much of the cluster a member knows on average.
      Example: shoal-bench converge --nodes 1000 --runs 3 --expect 'time_to_one_view.p50<=5'
      """)
  static let metrics: [Metric] = [
    .timeToOneView, .seedBytes, .totalBytes, .connectionsPerJoiner, .datagramsPerJoiner, .repairsPerJoiner,
    .copiesPerRecord,
  ]

  @OptionGroup var options: RunOptions

  @Option(
    help: "Start the nodes evenly over this many seconds, as a deployment does. 0: all at once.",
    transform: Quantity.wholeSeconds)
  var over = 0

  func checkOptions() throws { try check("--over", over, in: 0...86_400, " seconds") }

  var question: Question {
    Question(
      event: "All members join through one seed node\(over > 0 ? " within \(over) s" : " at once")",
      knowledge: "know each other", origin: "the last start", metric: .timeToOneView, length: nil, goal: .view)
  }

  func measure(in cluster: any Cluster) throws -> Samples {
    try cluster.beginMeasuring()
    var samples = Samples()
    let time = try cluster.converge(over: .seconds(over), limit: .seconds(600))
    samples.add(.timeToOneView, time)
    samples.add(.seedBytes, Double(try cluster.sentByNode()["node-0"]?.bytes ?? 0))
    let (sent, work, joiners) = (try cluster.sent(), try cluster.work(), Double(max(1, cluster.plan.nodes - 1)))
    samples.add(.totalBytes, Double(sent.bytes))
    samples.add(.connectionsPerJoiner, Double(work.dials) / joiners)
    samples.add(.datagramsPerJoiner, Double(sent.packets) / joiners)
    samples.add(.repairsPerJoiner, Double(work.repairs) / joiners)
    samples.add(.copiesPerRecord, Double(work.updates) / joiners / Double(cluster.plan.nodes))
    samples.add(cluster.joins.curve(of: cluster.plan.nodes, oneViewAfter: time))
    return samples
  }
}
#endif
