#if Tools
import ArgumentParser
import ShoalCharts

struct Detect: BenchScenario {
  static let configuration = CommandConfiguration(
    commandName: "detect",
    abstract: "One member crashes: time until it is first suspected, first declared dead, and dead everywhere.",
    discussion: """
      The first suspicion is the earliest at any live node, even if that node has not gossiped it yet.
      Example: shoal-bench detect --nodes 1000 --runs 30 --crash killed --expect 'dead_everywhere.p50<=0.9'
      """)
  static let metrics: [Metric] = [.firstSuspect, .firstDead, .deadEverywhere, .falseDeaths]

  @OptionGroup var options: RunOptions

  @Option(help: "mute: the machine falls silent; killed: it refuses connections to the port.")
  var crash = CrashName.mute

  var question: Question {
    .death(crash == .mute ? "One member's machine falls silent" : "One member's process is killed", length: 8)
  }

  func measure(in cluster: any Cluster) throws -> Samples {
    try cluster.form()
    let victim = cluster.pick(1)[0]
    try cluster.beginMeasuring()
    try cluster.crash(victim, crash)
    let known = try cluster.waitUntilGone(victim, limit: .seconds(600))
    // If members wrongly declare others dead after the crash, they do so within this time.
    try cluster.run(for: .seconds(5))
    let verdicts = cluster.verdicts(on: victim)
    var samples = Samples()
    samples.add(.firstSuspect, verdicts.firstSuspected)
    samples.add(.firstDead, verdicts.firstDead)
    samples.add(.deadEverywhere, known)
    samples.add(.falseDeaths, cluster.falseDeaths())
    samples.add(Curve(times: verdicts.goneAfter, of: cluster.plan.nodes - 1))
    return samples
  }
}
#endif
