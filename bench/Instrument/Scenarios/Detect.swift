#if Bench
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
  @OptionGroup var background: BackgroundOptions

  @Option(help: "mute: the machine falls silent; killed: it refuses connections to the port.")
  var crash = CrashName.mute

  @Option(help: "Number of members that crash together. The times then hold for the last of them.")
  var victims = 1

  func checkOptions() throws { try check("--victims", victims, in: 1...max(1, nodes - 1), " members") }

  var question: Question {
    guard victims == 1 else {
      return .death(
        "\(victims) members \(crash == .mute ? "fall silent" : "are killed") at once" + background.words, length: 8)
    }
    let event = crash == .mute ? "One member's machine falls silent" : "One member's process is killed"
    return .death(event + background.words, length: 8)
  }

  func measure(in cluster: any Cluster) throws -> Samples {
    try cluster.form()
    try background.start(in: cluster)
    let picked = cluster.pick(victims)
    try cluster.beginMeasuring()
    for victim in picked { try cluster.crash(victim, crash) }
    let known = try picked.map { try cluster.waitUntilGone($0, limit: .seconds(600)) }
    // If members wrongly declare others dead after the crash, they do so within this time.
    try cluster.run(for: .seconds(5))
    let verdicts = picked.map(cluster.verdicts)
    func last(_ times: [Duration?]) -> Duration? { times.contains(nil) ? nil : times.compactMap(\.self).max() }
    var samples = Samples()
    samples.add(.firstSuspect, last(verdicts.map(\.firstSuspected)))
    samples.add(.firstDead, last(verdicts.map(\.firstDead)))
    let end = victims == 1 || known.contains(nil) ? last(known) : last(verdicts.map(\.lastDead))
    samples.add(.deadEverywhere, end)
    samples.add(.falseDeaths, cluster.falseDeaths())
    let observations = victims * (cluster.plan.nodes - victims)
    samples.add(background.curve(times: verdicts.flatMap(\.goneAfter), of: observations, endingAt: end))
    return samples
  }
}
#endif
