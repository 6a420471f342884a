#if Bench
import ArgumentParser
import ShoalCharts
import ShoalSimulator

struct Churn: BenchScenario {
  static let configuration = CommandConfiguration(
    commandName: "churn",
    abstract:
      "One member dies and one joins every 2 s: detection time, false deaths, time with a coordinator, traffic.",
    discussion: """
      The first node is the seed node and never dies. In virtual time it is drained first, so that the coordinator can \
      die like any other member. coordinator_share is the fraction of time with a coordinator that most live members \
      followed.
      Example: shoal-bench churn --nodes 200 --duration 120 --expect 'false_deaths.max==0'
      """)
  static let metrics: [Metric] = [
    .deadEverywhere, .falseDeaths, .timeToOneView, .coordinatorShare, .packetsPerNodeSecond, .bytesPerNodeSecond,
  ]
  static let defaultRuns = 3
  static let minimumNodes = 8

  @OptionGroup var options: RunOptions

  @Option(help: "For how many seconds members come and go.", transform: Quantity.wholeSeconds)
  var duration = 60

  private static let interval = 2
  private static let limit = Duration.seconds(600)

  func checkOptions() throws { try check("--duration", duration, in: 2...86_400, " seconds") }

  var question: Question {
    .death("One member crashes and one joins every 2 s, for \(duration) s", length: Double(duration + 3))
  }

  func measure(in cluster: any Cluster) throws -> Samples {
    try cluster.form()
    var reign: FollowedReign?
    if let simulated = cluster as? SimulatedCluster, cluster.plan.configuration.coordination.isEnabled {
      simulated.world.drain("node-0")
      _ = simulated.world.run(until: \.hasOneCoordinator, limit: Self.limit)
      let followed = FollowedReign(in: simulated.world)
      simulated.onChange = { followed.look(at: $0) }
      reign = followed
    }
    (cluster as? SimulatedCluster)?.background = [.joined, .admitted]
    try cluster.beginMeasuring()
    let before = try cluster.sent()
    var victims: [String] = []
    for round in 0..<duration / Self.interval {
      victims += cluster.pick(1)
      if let victim = victims.last { try cluster.crash(victim, .mute) }
      try cluster.join("newcomer-\(round)")
      try cluster.run(for: .seconds(Self.interval))
    }
    let sent = try cluster.sent().since(before)
    let settled = try cluster.timeToOneView(lasting: .zero, limit: Self.limit)
    var samples = Samples()
    // While views differ, some members may still consider a victim alive, so there is no time at which all had declared
    // it dead.
    for victim in victims {
      let verdicts = cluster.verdicts(on: victim)
      samples.add(.deadEverywhere, settled == nil ? nil : verdicts.lastDead)
      guard settled != nil else {
        samples.add(ConvergenceCurve(times: [], of: verdicts.goneAfter.count))
        continue
      }
      samples.add(
        ConvergenceCurve(times: verdicts.goneAfter, of: verdicts.goneAfter.count),
        phases: (cluster as? SimulatedCluster)?.phases(ofDeath: victim) ?? [])
    }
    samples.add(.falseDeaths, cluster.falseDeaths())
    samples.add(.timeToOneView, settled)
    if let reign { samples.add(.coordinatorShare, reign.share) }
    samples.add(sent, nodes: cluster.plan.nodes, seconds: duration)
    return samples
  }
}

/// Sums up, whenever a view has changed, for how long most living members followed a coordinator.
private final class FollowedReign {
  private let since: Duration
  private var last: Duration
  private var holds = true
  private var total = Duration.zero

  init(in world: World) {
    since = world.now
    last = world.now
  }

  var share: Double { last > since ? total / (last - since) : 1 }

  func look(at world: World) {
    if holds { total += world.now - last }
    last = world.now
    holds = world.mostFollowACoordinator
  }
}

extension Samples {
  /// Adds the traffic that a member sends in a second, on average.
  mutating func add(_ sent: Traffic, nodes: Int = 1, seconds: Int) {
    add(.packetsPerNodeSecond, Double(sent.packets) / Double(nodes * seconds))
    add(.bytesPerNodeSecond, Double(sent.bytes) / Double(nodes * seconds))
  }
}
#endif
