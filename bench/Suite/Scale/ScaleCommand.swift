#if Tools
import AllocationCounter
import ArgumentParser
import Shoal
import ShoalCore

struct ScaleCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "scale",
    abstract:
      "Measure what a very large cluster costs one member: memory, a join, updates, restarts, an anti-entropy sync.",
    discussion: """
      A real protocol engine joins a real seed node. All other members are lightweight fakes that probe it, send it updates and \
      acknowledge its packets in the real wire format. The network has 0.25 ms of latency and 1 Gbit/s. CPU times, \
      steps and memory are those of the engine, without encryption, system calls, event handlers, broadcasts and placement.
      Example: shoal-bench scale --members 100000 --expect 'join_time.p50<=2'
      """)

  @Option(help: "Number of members in the cluster.")
  var members = 100_000

  @Option(help: "Number of runs, each with another random seed.")
  var runs = 3

  @Option(help: "The random seed of the first run.")
  var seed: UInt64 = 1

  @OptionGroup var output: Output

  private static let sizes = 100...1_000_000
  private static let updateCount = 1_000
  private static let idleSeconds: UInt64 = 20
  private static let restartSeconds: UInt64 = 60
  private static let patience = Nanoseconds.seconds(120)

  private static let memory = Metric("memory_bytes", "B")
  private static let joinTime = Metric("join_time", "s")
  private static let joinCPU = Metric("join_cpu_time", "s")
  private static let joinBytes = Metric("join_bytes", "B")
  private static let updateCPU = Metric("update_cpu_time", "s")
  private static let updatePackets = Metric("packets_per_update", "1")
  private static let restartShare = Metric("restart_cpu_share", "1")
  private static let repairTime = Metric("repair_time", "s")
  private static let repairCPU = Metric("repair_cpu_time", "s")
  private static let repairBytes = Metric("repair_bytes", "B")
  private static let listTime = Metric("list_time", "s")
  private static let longestStep = Metric("longest_step", "s")

  /// The metrics that only this command measures, with their titles.
  static let figures: [(metric: Metric, title: String)] = [
    (memory, "memory of the engine after all steps"), (joinTime, "join: time until the member list is complete"),
    (joinCPU, "join: CPU time"), (joinBytes, "join: bytes on the connection"), (updateCPU, "one update: CPU time"),
    (updatePackets, "one update: packets sent, with acks"),
    (restartShare, "1 % of the members restart each minute: CPU cores used"),
    (repairTime, "1,000 missed updates: time to converge"), (repairCPU, "1,000 missed updates: CPU time"),
    (repairBytes, "1,000 missed updates: bytes on the connection"),
    (listTime, "CPU time to list all members by name"), (longestStep, "longest step of the engine"),
  ]
  private static let metrics = figures.map(\.metric) + [.packetsPerNodeSecond]

  func validate() throws {
    try check("--members", members, in: Self.sizes)
    try check("--runs", runs, in: 1...1_000)
    _ = try output.expectations(among: Self.metrics)
  }

  func run() throws {
    try output.begin()
    var samples = Samples()
    for run in 0..<runs {
      Terminal.progress("run \(run + 1) of \(runs)")
      try measure(in: StandInCluster(members: members, randomSeed: seed &+ UInt64(run)), &samples)
    }
    let report = Report(
      "scale", command: "scale --members \(members) --runs \(runs) --seed \(seed)", transport: .loopback,
      nodes: members,
      seed: seed, runs: runs, figures: Self.metrics.map { ($0, samples.figures(of: $0)) })
    try output.finish(report, metrics: Self.metrics)
  }

  private func measure(in cluster: StandInCluster, _ samples: inout Samples) throws {
    let join = try cost(of: "the join", in: cluster) {
      cluster.join()
      cluster.run(for: Self.patience) { cluster.isConverged }
    }
    samples.add(Self.joinTime, join.time)
    samples.add(Self.joinCPU, join.cpuTime)
    samples.add(Self.joinBytes, join.streamBytes)
    cluster.run(for: .seconds(10))

    let idle = try cost(of: "idling", in: cluster) { cluster.run(for: .seconds(Self.idleSeconds)) }
    samples.add(.packetsPerNodeSecond, idle.datagrams / idle.time)

    let updates = try cost(of: "the updates", in: cluster) {
      for _ in 0..<Self.updateCount {
        cluster.changeTag()
        cluster.run(for: .milliseconds(20))
      }
    }
    let idleShare = updates.time / idle.time
    samples.add(Self.updateCPU, (updates.cpuTime - idle.cpuTime * idleShare) / Double(Self.updateCount))
    samples.add(Self.updatePackets, (updates.datagrams - idle.datagrams * idleShare) / Double(Self.updateCount))

    let restarts = try cost(of: "the restarts", in: cluster) {
      for _ in 0..<members / 100 {
        cluster.restartStandIn()
        cluster.run(for: .seconds(Self.restartSeconds) / UInt64(members / 100))
      }
    }
    samples.add(Self.restartShare, restarts.cpuTime / restarts.time)

    let repair = try cost(of: "the repair", in: cluster) {
      for _ in 0..<Self.updateCount { cluster.changeTag(isMissed: true) }
      cluster.run(for: .milliseconds(50))
      cluster.run(for: Self.patience) { cluster.isConverged }
    }
    samples.add(Self.repairTime, repair.time)
    samples.add(Self.repairCPU, repair.cpuTime)
    samples.add(Self.repairBytes, repair.streamBytes)

    let listTime = TimedNode.cpuTime {
      _ = MemberLists.sorted(cluster.subject?.node.engine.members(living: true) ?? [])
    }
    samples.add(Self.listTime, Double(listTime) / 1e9)
    samples.add(Self.longestStep, Double(cluster.subject?.longestStep ?? 0) / 1e9)
    guard allocation_counter_is_available() else { return }
    allocation_counter_start()
    cluster.removeSubject()
    _ = allocation_counter_stop()
    samples.add(Self.memory, Double(-allocation_counter_bytes()))
  }

  /// What the measured member has spent on one step of the benchmark. Times are in seconds.
  private struct Cost {
    let time: Double
    let cpuTime: Double
    let datagrams: Double
    let streamBytes: Int
  }

  /// - Throws: when the measured member does not have the true member list afterwards.
  private func cost(of step: String, in cluster: StandInCluster, _ body: () -> Void) throws -> Cost {
    let (start, cpuTime) = (cluster.clock, cluster.subject?.cpuTime ?? 0)
    let (datagrams, streamBytes) = (cluster.datagramsSent, cluster.streamBytes)
    body()
    guard cluster.run(for: Self.patience, until: { cluster.isConverged }),
      cluster.subject?.node.engine.livingCount == members
    else {
      throw StepFailure("After \(step), the measured member did not have the list of all \(members) members.")
    }
    return Cost(
      time: Double(cluster.clock.since(start)) / 1e9, cpuTime: Double((cluster.subject?.cpuTime ?? 0) - cpuTime) / 1e9,
      datagrams: Double(cluster.datagramsSent - datagrams), streamBytes: cluster.streamBytes - streamBytes)
  }
}
#endif
