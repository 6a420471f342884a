#if Bench
import ArgumentParser
import ShoalCharts

struct Pause: BenchScenario {
  static let configuration = CommandConfiguration(
    commandName: "pause",
    abstract: "One member stalls: is it declared dead?",
    discussion: "Example: shoal-bench pause --duration 9 --kind process --runs 60 --expect 'survived.mean==1'")
  static let metrics: [Metric] = [.survived, .falseDeaths, .timeToOneView]

  @OptionGroup var options: RunOptions

  @Option(help: "Length of the stall, in seconds.", transform: Quantity.seconds)
  var duration = 5.0

  @Option(
    help: "process: as by SIGSTOP, the kernel still answers; freeze: as a stopped virtual machine, nothing answers.")
  var kind = PauseName.process

  func checkOptions() throws { try check("--duration", duration, in: 0.001...3_600, " seconds") }

  var bytesPerPair: UInt64 { 18 }

  var question: Question {
    .view(
      "One member\(kind == .process ? "'s process pauses" : "'s machine freezes") for \(ChartTextFormatter.plain(duration)) s",
      since: "the pause's end", length: duration + 90)
  }

  func finding(in outcome: Outcome) -> String {
    let deaths = outcome.runs.count { $0.figures(of: .survived).max == 0 }
    return "The paused member was declared dead in \(outcome.share(deaths)). "
      + outcome.convergenceSentence.replacing("no healthy member", with: "no other member")
  }

  func measure(in cluster: any Cluster) throws -> Samples {
    try cluster.form()
    let name = cluster.pick(1)[0]
    try cluster.beginMeasuring()
    try cluster.standStill(name, kind, for: .seconds(duration))
    // If others were about to declare the paused member dead when it went on, they do so within this time.
    let settled = try cluster.timeToOneView(lasting: .seconds(90), limit: .seconds(600))
    var samples = Samples()
    samples.add(.survived, cluster.verdicts(on: name).firstDead == nil ? 1 : 0)
    samples.add(.falseDeaths, cluster.falseDeaths())
    samples.add(.timeToOneView, settled)
    samples.add(cluster.viewCurve)
    return samples
  }
}
#endif
