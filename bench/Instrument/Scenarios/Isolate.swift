#if Bench
import ArgumentParser
import ShoalCharts

struct Isolate: BenchScenario {
  static let configuration = CommandConfiguration(
    commandName: "isolate",
    abstract: "Ten members lose their network for 1, 2 … 10 s: how many live members are declared dead?",
    discussion: """
      The members keep running, and all lose their network at once. This is the price of a short timeout.
      Example: shoal-bench isolate --set detection.toleratedFreeze=2s,8s
      """)
  static let metrics: [Metric] = [.falseDeaths, .timeToOneView]
  static let minimumNodes = 2 * count + 1

  @OptionGroup var options: RunOptions

  private static let count = 10

  var question: Question {
    .view("Ten members are cut off for 1 to 10 s", since: "the last one's return", length: 30)
  }

  func measure(in cluster: any Cluster) throws -> Samples {
    try cluster.form()
    let names = cluster.pick(Self.count)
    try cluster.beginMeasuring()
    try cluster.isolate(names, returningEvery: .seconds(1))
    // If others were about to declare a member dead when it returned, they do so within this time.
    let settled = try cluster.timeToOneView(lasting: .seconds(15), limit: .seconds(600))
    var samples = Samples()
    samples.add(.falseDeaths, names.count { cluster.verdicts(on: $0).firstDead != nil } + cluster.falseDeaths())
    samples.add(.timeToOneView, settled)
    samples.add(cluster.viewCurve)
    return samples
  }
}
#endif
