#if Bench
import ArgumentParser
import ShoalCharts
import ShoalCore
import ShoalSimulator

struct Coordinator: BenchScenario {
  static let configuration = CommandConfiguration(
    commandName: "coordinator",
    abstract: "The coordinator (leader) crashes: failover time, time until all members know, and overlap of terms.",
    discussion: """
      Time counts from the crash; takeover is the time needed after detection. With a quorum, takeover includes the \
      rest of the old coordinator's lease; vary --lease to see its effect.
      Example: shoal-bench coordinator --nodes 1000 --runs 30 --expect 'takeover.max<=0.5'
      Example: shoal-bench coordinator --nodes 100 --runs 30 --quorum 5 --lease 2 --expect 'overlap.max==0'
      """)
  static let metrics: [Metric] = [
    .firstDead, .deadEverywhere, .timeToNextReign, .timeToOneCoordinator, .takeover, .overlap,
  ]

  @OptionGroup var options: RunOptions
  @OptionGroup var background: BackgroundOptions

  @Option(help: "mute: the machine falls silent; killed: it refuses connections to the port.")
  var crash = CrashName.mute

  @Flag(help: "The coordinator's process pauses, as by SIGSTOP, instead of crashing.")
  var paused = false

  @Option(
    parsing: .unconditional,
    help: "Number of voters, 3 to 31. The first nodes vote, including the coordinator that crashes. Default: no quorum."
  )
  var quorum: Int?

  @Option(
    parsing: .unconditional,
    help: "With --quorum: length of the coordinator's lease in seconds, 0.2 to 60. Default: 2.",
    transform: Quantity.seconds)
  var lease: Double?

  /// If a second coordinator appears by mistake, it does so within this time.
  static let aftermath = Duration.seconds(5)

  func checkOptions() throws {
    // With fewer than three voters, no majority is left once one has crashed.
    if let quorum { try check("--quorum", quorum, in: 3...max(3, min(nodes, Quorum.seatLimit))) }
    guard let lease else { return }
    guard quorum != nil else { throw ValidationError("--lease is for --quorum: without one there are no leases") }
    try check("--lease", lease, in: 0.2...60, " seconds")
  }

  func configure(_ configuration: inout ShoalCore.CoreConfiguration) {
    if let quorum { configuration.coordination.quorum = .firstNodes(quorum) }
    if let lease { configuration.coordination.leaseTime = .milliseconds(Int((lease * 1_000).rounded())) }
  }

  var question: Question {
    Question(
      event: "The coordinator \(paused ? "pauses" : "crashes")" + background.words,
      knowledge: "follow the next coordinator",
      origin: paused ? "the pause" : "the crash",
      metric: .timeToOneCoordinator, length: 8)
  }

  func measure(in cluster: any Cluster) throws -> Samples {
    guard let cluster = cluster as? SimulatedCluster else {
      throw StepFailure("\(Self.name) does not support this kind of cluster.")
    }
    return try simulate(in: cluster)
  }

  private func simulate(in cluster: SimulatedCluster) throws -> Samples {
    let world = cluster.world
    try cluster.form()
    try background.start(in: cluster)
    guard world.run(until: \.hasOneCoordinator, limit: SimulatedCluster.limit) != nil,
      let victim = world.coordinators.first
    else { throw StepFailure("There is no coordinator; --preset classic elects none.") }
    cluster.beginMeasuring()
    if paused { cluster.pause(victim) } else { cluster.crash(victim, crash) }
    var watch = ReignWatch(since: world.now)
    var followedAfter: [String: Duration] = [:]
    // A look at all members is expensive, so other updates cause at most one in a millisecond.
    var nextLook = world.now
    func isLookDue() -> Bool {
      guard world.now >= nextLook else { return false }
      nextLook = world.now + .milliseconds(1)
      return true
    }
    var known: Duration?
    world.onEvent = { [since = world.now] world, node, event in
      guard case .coordinatorChanged = event else { return }
      nextLook = world.now
      if known == nil { followedAfter[node] = world.now - since }
    }
    known = world.run(
      until: { world in
        guard isLookDue() else { return false }
        watch.note(coordinators: world.coordinators.count { $0 != victim }, at: world.now)
        guard paused else { return world.hasOneCoordinator }
        let next = world.coordinators.filter { $0 != victim }
        return next.count == 1
          && world.admitted.allSatisfy { $0 == victim || world.coordinator(at: $0)?.name == next[0] }
      }, limit: SimulatedCluster.limit)
    let end = world.now + Self.aftermath
    _ = world.run(
      until: { world in
        if isLookDue() { watch.note(coordinators: world.coordinators.count, at: world.now) }
        return world.now >= end
      }, limit: Self.aftermath)
    world.onEvent = nil
    return samples(cluster.verdicts(on: victim), watch, known: known, followedAfter: Array(followedAfter.values))
  }

  /// - Parameter known: the time until all members followed the next coordinator; nil if they never did.
  func samples(_ verdicts: Verdicts, _ watch: ReignWatch, known: Duration?, followedAfter: [Duration])
    -> Samples
  {
    var samples = Samples()
    samples.add(.firstDead, verdicts.firstDead)
    samples.add(.deadEverywhere, verdicts.lastDead)
    samples.add(.timeToNextReign, watch.firstReign)
    samples.add(.timeToOneCoordinator, known)
    samples.add(.takeover, known.flatMap { known in verdicts.lastDead.map { max(.zero, known - $0) } })
    samples.add(.overlap, watch.overlap)
    samples.add(background.curve(times: known == nil ? [] : followedAfter, of: nodes - 1, endingAt: known))
    return samples
  }
}

/// Counts, whenever a view has changed, how many members coordinate.
struct ReignWatch {
  private let since: Duration
  private var last: Duration
  private var count = 0
  /// Time from the crash until another member first coordinated.
  private(set) var firstReign: Duration?
  /// Total time in which several members coordinated at once.
  private(set) var overlap = Duration.zero

  init(since: Duration) {
    self.since = since
    last = since
  }

  mutating func note(coordinators: Int, at now: Duration) {
    if count > 1 { overlap += now - last }
    (last, count) = (now, coordinators)
    if count > 0, firstReign == nil { firstReign = now - since }
  }
}
#endif
