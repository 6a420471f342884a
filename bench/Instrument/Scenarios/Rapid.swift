#if Bench
import ArgumentParser
import ShoalCharts
import ShoalCore
import ShoalSimulator

struct Rapid: SimulatedScenario {
  static let configuration = CommandConfiguration(
    commandName: "rapid",
    abstract: "1 % of the members crash, flap or lose 80 % of their packets: removals and view changes.",
    discussion: """
      Rapid's experiments (§7). "Removed" counts faulty members that every healthy member considers dead at the end. \
      "Wrongly removed" counts other members that a healthy member considered dead at any time. View changes are \
      counted per healthy node; the minimum is one per removed member. A member that loses most packets stays a \
      member, and drains itself, which makes it unavailable.
      Example: shoal-bench rapid --case flap --expect 'wrongly_removed.max==0'
      """)
  static let metrics: [Metric] = [.removed, .wronglyRemoved, .viewChanges, .timeToUnavailable, .wronglyUnavailable]
  static let defaultNodes = 1_000
  static let defaultRuns = 1
  static let minimumNodes = 10

  enum Trouble: String, ExpressibleByArgument, CaseIterable, Sendable { case crash, flap, loss }

  @OptionGroup var options: RunOptions

  @Option(
    name: .customLong("case"),
    help: "crash: all at once; flap: receive nothing for 20 s of every 40 s; loss: lose 80 % of sent packets.")
  var trouble = Trouble.crash

  @Option(help: "Duration of the fault, in seconds.", transform: Quantity.wholeSeconds)
  var duration = 900

  func checkOptions() throws { try check("--duration", duration, in: 1...86_400, " seconds") }

  var question: Question {
    let what =
      switch trouble {
      case .crash: "crash at once"
      case .flap: "receive nothing for 20 s of every 40 s"
      case .loss: "lose 80 % of what they send"
      }
    return Question(
      event: "1 % of the members \(what)", knowledge: "have declared all of them dead", origin: "the fault began",
      metric: .removed, length: Double(duration))
  }

  func simulate(in cluster: SimulatedCluster) throws -> Samples {
    let world = cluster.world
    try cluster.form()
    let names = cluster.pick(max(1, cluster.plan.nodes / 100))
    cluster.beginMeasuring()
    cluster.afflict(names)
    for name in names { cluster.watch(name) }
    let span = Duration.seconds(duration)
    switch trouble {
    case .crash: for name in names { world.crash(name, .power) }
    case .flap:
      let links = Links.from(.everyone, to: .named(names))
      world.schedule([.from(world.now, for: span, .flap(links, down: .seconds(20), up: .seconds(20)))])
    case .loss: world.schedule([.from(world.now, for: span, .loss(.from(.named(names)), percent: 80))])
    }
    var samples = watchAvailability(of: names, in: world)
    let measured = cluster.measured
    let healthy = world.nodes.filter { $0.isAdmitted && !measured.afflicted.contains($0.index) }
    samples.add(
      .removed,
      names.count { name in healthy.allSatisfy { world.status(of: name, at: $0.name)?.isLiving != true } })
    samples.add(.wronglyRemoved, Set(measured.deaths.filter { $0.isFalse && $0.isHeldByHealthy }.map(\.process)).count)
    for index in healthy.map({ Int($0.index) }) {
      samples.add(.viewChanges, measured.viewChanges.indices.contains(index) ? measured.viewChanges[index] : 0)
    }
    // A healthy member counts from its verdict on the last of the troubled members.
    let verdicts = Dictionary(grouping: measured.members.flatMap(\.deadAt), by: \.process)
    let times = healthy.compactMap { verdicts[$0.index] }.filter { $0.count == names.count }
    samples.add(ConvergenceCurve(times: times.compactMap { $0.map(\.after).max() }, of: healthy.count))
    return samples
  }

  /// Runs the fault, and looks once a second at which members are available.
  private func watchAvailability(of names: [String], in world: World) -> Samples {
    let healthy = world.nodes.filter { !names.contains($0.name) }
    let faulty = world.nodes.filter { names.contains($0.name) }.map(\.id)
    var avoidedAfter = 0
    var drained: Set<String> = []
    for second in 1...duration {
      // A faulty member that is available again later counts as never avoided until then.
      if healthy.contains(where: { node in faulty.contains { node.engine.member($0)?.isAvailable == true } }) {
        avoidedAfter = second
      }
      world.run(for: .seconds(1))
      for node in healthy where node.engine.myself.flags.contains(.draining) { drained.insert(node.name) }
    }
    var samples = Samples()
    samples.add(.timeToUnavailable, avoidedAfter)
    samples.add(.wronglyUnavailable, drained.count)
    return samples
  }
}
#endif
