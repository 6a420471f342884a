#if Bench
import ArgumentParser
import ShoalCharts
import ShoalSimulator

/// What else happens in a cluster while a scenario plays.
struct BackgroundOptions: ParsableArguments, Sendable {
  @Option(help: "Updates per second that random members publish meanwhile. Only in the simulator.")
  var amidUpdates = 0

  @Option(help: "Members per second that a rolling deploy replaces meanwhile. Only in the simulator.")
  var amidDeploy = 0

  /// How long the background runs before the scenario begins.
  private static let leadTime = Duration.seconds(4)

  func validate() throws {
    try check("--amid-updates", amidUpdates, in: 0...1_000)
    try check("--amid-deploy", amidDeploy, in: 0...100)
  }

  /// The background in words, to follow the event of a scenario; empty without one.
  var words: String {
    let parts = [
      amidUpdates > 0 ? "\(ChartTextFormatter.count(amidUpdates, "update")) a second" : nil,
      amidDeploy > 0 ? "a deploy of \(ChartTextFormatter.count(amidDeploy, "member")) a second" : nil,
    ]
    .compactMap(\.self)
    return parts.isEmpty ? "" : " amid " + parts.joined(separator: " and ")
  }

  /// Starts the background in a cluster that has formed.
  func start(in cluster: any Cluster) throws {
    guard amidUpdates > 0 || amidDeploy > 0 else { return }
    guard let cluster = cluster as? SimulatedCluster else {
      throw StepFailure("--amid-updates and --amid-deploy run only in the simulator: leave out --transport loopback.")
    }
    guard amidDeploy == 0 || cluster.plan.nodes > SimulatedCluster.undeployed else {
      throw StepFailure("--amid-deploy leaves the first \(SimulatedCluster.undeployed) members running: raise --nodes.")
    }
    if amidUpdates > 0 {
      cluster.background = [.updated]
      cluster.world.publishUpdates(perSecond: amidUpdates)
    }
    if amidDeploy > 0 { cluster.deploy(perSecond: amidDeploy) }
    cluster.run(for: Self.leadTime)
  }

  /// The curve of the members that have learned of an event. Members that a deploy has stopped meanwhile do not count.
  ///
  /// - Parameter end: the time until all running members knew; nil if they never did.
  func curve(times: [Duration], of members: Int, endingAt end: Duration?) -> ConvergenceCurve {
    guard amidDeploy > 0, let end else { return ConvergenceCurve(times: times, of: members) }
    let inTime = times.filter { $0 <= end }
    return ConvergenceCurve(times: inTime, of: inTime.count)
  }
}
#endif
