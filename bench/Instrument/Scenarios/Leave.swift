#if Bench
import ArgumentParser
import ShoalCharts

struct Leave: BenchScenario {
  static let configuration = CommandConfiguration(
    commandName: "leave",
    abstract: "One member leaves gracefully: time until all members know, and whether any declares it dead.",
    discussion: "Example: shoal-bench leave --nodes 500 --loss 0.05 --expect 'false_deaths.max==0'")
  static let metrics: [Metric] = [.leftEverywhere, .falseDeaths]

  @OptionGroup var options: RunOptions
  @OptionGroup var background: BackgroundOptions

  var question: Question {
    Question(
      event: "One member leaves gracefully" + background.words, knowledge: "know that it has left", origin: "its leave",
      metric: .leftEverywhere, length: 10)
  }

  func measure(in cluster: any Cluster) throws -> Samples {
    try cluster.form()
    try background.start(in: cluster)
    let name = cluster.pick(1)[0]
    try cluster.beginMeasuring()
    try cluster.leave(name)
    var samples = Samples()
    let known = try cluster.waitUntilGone(name, limit: .seconds(60))
    samples.add(.leftEverywhere, known)
    // Members that have missed a goodbye declare its sender dead within this time.
    try cluster.run(for: .seconds(10))
    samples.add(.falseDeaths, cluster.falseDeaths())
    samples.add(
      background.curve(times: cluster.verdicts(on: name).goneAfter, of: cluster.plan.nodes - 1, endingAt: known))
    return samples
  }
}
#endif
