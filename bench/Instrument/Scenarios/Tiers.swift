#if Bench
import ArgumentParser
import ShoalCharts
import ShoalSimulator

struct Tiers: SimulatedScenario {
  static let configuration = CommandConfiguration(
    commandName: "tiers",
    abstract: "Firewalls part three tiers of workers, which reach only the servers: false deaths, then a real crash.",
    discussion: """
      The first three nodes are the servers. The firewalls go up once the cluster has formed. A worker crashes at the end.
      Example: shoal-bench tiers --nodes 1000 --duration 600 --expect 'false_deaths.max==0'
      """)
  static let metrics: [Metric] = [.falseDeaths, .firstDead, .deadEverywhere, .meanTraffic, .busiestBytes]
  static let defaultRuns = 3
  static let minimumNodes = 9

  @OptionGroup var options: RunOptions

  @Option(help: "Seconds for which the cluster runs behind the firewalls.", transform: Quantity.wholeSeconds)
  var duration = 60

  private static let servers = 3
  private static let tiers = 3

  func checkOptions() throws { try check("--duration", duration, in: 1...86_400, " seconds") }

  var question: Question {
    .death("A worker crashes after \(duration) s among firewalled tiers", length: Double(duration + 10))
  }

  func simulate(in cluster: SimulatedCluster) throws -> Samples {
    let tiers = (0..<Self.tiers).map { tier in
      stride(from: Self.servers + tier, to: nodes, by: Self.tiers).map { "node-\($0)" }
    }
    cluster.world.notEligible = Set(tiers.joined())
    try cluster.form()
    cluster.beginMeasuring()
    for (number, tier) in tiers.enumerated() {
      cluster.world.begin(.cut(.between(.named(tier), and: .named(tiers[(number + 1) % Self.tiers]))))
    }
    cluster.run(for: .seconds(duration))
    var samples = Samples()
    let victim = cluster.pick(1, among: Array(tiers.joined()))[0]
    cluster.logCauses()
    cluster.crash(victim, .mute)
    samples.add(.deadEverywhere, cluster.waitUntilGone(victim, limit: SimulatedCluster.limit))
    let verdicts = cluster.verdicts(on: victim)
    samples.add(.firstDead, verdicts.firstDead)
    samples.add(.falseDeaths, cluster.falseDeaths())
    samples.add(ConvergenceCurve(times: verdicts.goneAfter, of: nodes - 1))
    return samples
  }
}
#endif
