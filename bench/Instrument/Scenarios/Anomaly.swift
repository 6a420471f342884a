#if Bench
import ArgumentParser
import ShoalCharts
import ShoalSimulator

struct Anomaly: SimulatedScenario {
  static let configuration = CommandConfiguration(
    commandName: "anomaly",
    abstract: "Several members stall together: false deaths, and detection of a real crash in the meantime.",
    discussion: """
      Lifeguard's experiment (§V). Members repeatedly stall together for --duration, then run for --interval. The last \
      stall begins within 120 virtual seconds and runs to its end. With --interval 0, they stall only once. A healthy \
      member crashes between second 30 and second 60.

      blocked: Lifeguard's anomaly. The process runs and its timers fire, so it probes, suspects and declares deaths. \
      Its incoming and outgoing packets are queued, up to 4,096 datagrams each way.
      pause: as by SIGSTOP. No timers run; the kernel accepts connections and queues datagrams.
      freeze: as a virtual machine that is stopped. Nothing answers, and what is sent to it is lost.

      Example: shoal-bench anomaly --blocked 16 --duration 32.768 --interval 0.064
      """)
  static let metrics: [Metric] = [
    .falseDeathsPerNodeHour, .falseDeathsAtHealthyPerNodeHour, .firstSuspect, .firstDead, .deadEverywhere,
  ]
  static let defaultNodes = 128
  static let minimumNodes = 4

  enum Kind: String, ExpressibleByArgument, CaseIterable, Sendable { case blocked, pause, freeze }

  @OptionGroup var options: RunOptions

  @Option(help: "How many members stall; 0 for none.")
  var blocked = 4

  @Option(help: "blocked: timers run, input and output wait; pause: as by SIGSTOP; freeze: as a virtual machine.")
  var kind = Kind.blocked

  @Option(help: "Length of each stall, in seconds.", transform: Quantity.seconds)
  var duration = 8.192

  @Option(help: "Seconds between stalls; 0 to stall only once.", transform: Quantity.seconds)
  var interval = 0.064

  private static let span = Duration.seconds(120)

  func checkOptions() throws {
    try check("--blocked", blocked, in: 0...max(0, nodes - 3))
    try check("--duration", duration, in: 0.001...600, " seconds")
    try check("--interval", interval, in: 0...600, " seconds")
  }

  var question: Question {
    .death(
      "One member crashes while \(blocked) others stall for \(ChartTextFormatter.plain(duration)) s at a time",
      length: 130)
  }

  func simulate(in cluster: SimulatedCluster) throws -> Samples {
    let world = cluster.world
    try cluster.form()
    let names = cluster.pick(blocked)
    guard let victim = cluster.pick(1, besides: Set(names)).first else {
      throw StepFailure("No healthy member is left that could crash.")
    }
    cluster.beginMeasuring()
    cluster.afflict(names)
    let began = world.now
    let anomalies = names.isEmpty ? [] : anomalies(of: .named(names), from: began)
    world.schedule(anomalies)
    world.run(for: .seconds(30) + cluster.drawDuration(below: .seconds(30)))
    cluster.logCauses()
    cluster.crash(victim, .mute)
    let healthy = cluster.plan.nodes - blocked - 1
    func verdicts(_ world: World) -> [Duration] {
      guard let measured = world.measurement, let watch = measured.members.last else { return [] }
      return watch.deadAt.filter { !measured.afflicted.contains($0.process) }.map(\.after)
    }
    let found = world.run(until: { verdicts($0).count >= healthy }, limit: .seconds(300))
    // Go on for a while, to count false verdicts that members spread after they stood still.
    let lastEnd = anomalies.last.map { $0.starts + ($0.lasts ?? .zero) } ?? began
    world.run(to: max(began + Self.span, lastEnd + .seconds(10)))
    let measured = cluster.measured
    let nodeHours = (world.now - began) / .seconds(3_600) * Double(cluster.plan.nodes)
    var samples = Samples()
    samples.add(.falseDeathsPerNodeHour, Double(measured.falseDeaths) / nodeHours)
    samples.add(.falseDeathsAtHealthyPerNodeHour, Double(measured.falseDeathsAtHealthy) / nodeHours)
    samples.add(.firstSuspect, cluster.verdicts(on: victim).firstSuspected)
    samples.add(.firstDead, verdicts(world).first)
    samples.add(.deadEverywhere, found)
    samples.add(ConvergenceCurve(times: verdicts(world), of: healthy))
    return samples
  }

  private func anomalies(of nodes: Nodes, from began: Duration) -> [ScheduledFault] {
    let fault: Fault =
      switch kind {
      case .blocked: .blockIO(nodes)
      case .pause: .pause(nodes)
      case .freeze: .freeze(nodes)
      }
    guard interval > 0 else { return [.from(began, for: .seconds(duration), fault)] }
    return stride(from: 0, to: Self.span / .seconds(1), by: duration + interval).map {
      .from(began + .seconds($0), for: .seconds(duration), fault)
    }
  }
}
#endif
