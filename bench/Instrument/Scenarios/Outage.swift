#if Bench
import ArgumentParser
import ShoalCharts
import ShoalSimulator

struct Outage: SimulatedScenario {
  static let configuration = CommandConfiguration(
    commandName: "outage",
    abstract: "All links, or one region's uplink, fail and recover: members declared dead, and time to converge.",
    discussion: "Example: shoal-bench outage --nodes 128 --duration 12 --expect 'false_deaths.max==0'")
  static let metrics: [Metric] = [.survived, .falseDeaths, .timeToOneView]
  static let defaultNodes = 128

  @OptionGroup var options: RunOptions

  @Option(help: "For how many seconds nothing gets through.", transform: Quantity.seconds)
  var duration = 12.0

  @Option(help: ArgumentHelp("Cut only the uplink of this region, as in region-1.", valueName: "region"))
  var uplink: String?

  func checkOptions() throws {
    try check("--duration", duration, in: 0.001...3_600, " seconds")
    let names = options.network.conditions.topology?.regions.map(\.name) ?? []
    guard let uplink, names.count < 2 || !names.contains(uplink) else { return }
    throw ValidationError(
      names.count < 2
        ? "--uplink needs several regions; add --regions 3"
        : "--uplink \(uplink) is not a region; there are \(names.joined(separator: ", "))")
  }

  var question: Question {
    let subject = uplink.map { "The uplink of \($0)" } ?? "The whole network"
    return .view(
      "\(subject) fails for \(ChartTextFormatter.plain(duration)) s", since: "the outage's end", length: duration + 90
    )
  }

  func simulate(in cluster: SimulatedCluster) throws -> Samples {
    try cluster.form()
    cluster.beginMeasuring()
    let fault = uplink.map { Fault.split([cluster.world.nodes(in: $0)]) } ?? .cut(.all)
    cluster.world.schedule([.from(cluster.world.now, for: .seconds(duration), fault)])
    cluster.run(for: .seconds(duration))
    cluster.world.followUpdate(that: "node-1", .returned)
    // If the outage makes members declare others dead, they do so within this time.
    let settled = cluster.timeToOneView(lasting: .seconds(90), limit: SimulatedCluster.limit)
    let dead = Set(cluster.measured.deaths.map(\.process)).count
    var samples = Samples()
    samples.add(.survived, 1 - Double(dead) / Double(cluster.plan.nodes))
    samples.add(.falseDeaths, cluster.falseDeaths())
    samples.add(.timeToOneView, settled)
    samples.add(cluster.viewCurve)
    return samples
  }
}
#endif
