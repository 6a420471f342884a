#if Bench
import ArgumentParser
import ShoalCharts
import ShoalCore
import ShoalSimulator

/// Lets random members publish updates at a steady rate while faults play, and measures how a sample of them spreads.
final class SteadyUpdates {
  struct Options: ParsableArguments, Sendable {
    @Option(
      name: [.long, .customLong("amid-updates")], parsing: .unconditional,
      help: "Updates per second that random members publish, also during the faults.")
    var updates = 0

    func validate() throws { try check("--updates", updates, in: 0...1_000) }
  }

  /// Most updates that a file may ask for in one run.
  static let limit = 1_000_000
  /// Approximate number of updates that are measured in a run, and of their arrivals. Beyond them, some are skipped.
  private static let (sampleLimit, arrivalLimit) = (1_000, 500_000)

  private let cluster: SimulatedCluster
  private let interval: Duration
  /// One update of this many is measured.
  private let stride: Int
  private var random: PRNG
  private var published = 0
  private var isStopped = false
  /// For each measured update, its publisher and the number of processes that had been started by then.
  private var measured: [(publisher: SimulatedNode, processes: Int)] = []

  /// Begins to publish, in a cluster that is being measured.
  ///
  /// - Parameter length: the approximate time until `stop()`.
  init(perSecond rate: Int, for length: Duration, in cluster: SimulatedCluster) {
    self.cluster = cluster
    interval = .seconds(1) / rate
    stride = 1 + Int(length / interval) / min(Self.sampleLimit, max(10, Self.arrivalLimit / cluster.plan.nodes))
    random = PRNG(seed: StableHash.combine(cluster.world.seed, 0x75706474))
    cluster.background = [.updated]
    cluster.logCauses()
    publish()
  }

  func stop() { isStopped = true }

  private func publish() {
    guard !isStopped else { return }
    let world = cluster.world
    world.after(interval) { [weak self] _ in self?.publish() }
    let names = world.admitted
    guard !names.isEmpty, let node = world.node(named: names[random.below(names.count)]) else { return }
    if published.isMultiple(of: stride) {
      world.measurement?.watchUpdate(about: node.id, incarnation: node.engine.myself.incarnation + 1, at: world.now)
      measured.append((node, world.nodes.count))
    }
    world.setTags(["load": "\(published)"], of: node.name)
    published += 1
  }

  /// Adds the times of the measured updates. An update is meant for the processes that had started before it, unless
  /// they ended without it. An update that was lost with its publisher is left out.
  func report(to samples: inout Samples) {
    let running = cluster.world.nodes.filter(\.isAdmitted)
    for (update, origin) in zip(cluster.measured.updates, measured) {
      let arrivals = zip(update.learners, update.learnedAfter).filter { $0.0 < origin.processes }
      let informed = Set(arrivals.map(\.0) + [origin.publisher.index])
      let missing = running.count { $0.index < origin.processes && !informed.contains($0.index) }
      guard missing == 0 ? !arrivals.isEmpty : origin.publisher.isAdmitted else { continue }
      let curve = ConvergenceCurve(times: arrivals.map(\.1), of: arrivals.count + missing)
      samples.addTimes(of: curve)
      let last = missing == 0 ? arrivals.last?.0 : nil
      samples.updates.append((curve.completion, last.map { cluster.phases(of: update, at: $0) } ?? []))
    }
  }
}
#endif
