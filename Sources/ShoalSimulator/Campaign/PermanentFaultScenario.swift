import ShoalCore
import ShoalStore
import Synchronization

/// A cluster with a quorum and stores under a `PermanentFault`, drawn from a seed.
///
/// The invariant: while a majority of the voters is connected, directly or through one member, and enough replicas live,
/// there is a coordinator, and every key takes a write from every member within `limit`.
package struct PermanentFaultScenario: Sendable, CustomStringConvertible {
  package let seed: UInt64
  package let fault: PermanentFault
  package let nodeCount: Int

  /// Time from the start of a fault within which every key takes a write.
  package var limit: Duration { fault == .blockedConnections ? .seconds(20) : .seconds(10) }

  /// Consecutive seeds have the kinds of fault in turn.
  package init(seed: UInt64) {
    self.seed = seed
    fault = PermanentFault.allCases[Int(seed % UInt64(PermanentFault.allCases.count))]
    var random = PRNG(seed: StableHash.combine(seed, 14))
    nodeCount =
      switch fault {
      case .slowLink: 3
      case .neededVoter: [3, 5][random.below(2)]
      case .ring, .partitionsInARow: [5, 7][random.below(2)]
      case .brokenLink, .oneWayLink, .bridge, .star, .halfCutCoordinator, .blockedConnections:
        [3, 5, 7][random.below(3)]
      }
  }

  package var description: String { "\(nodeCount) voters with stores in 3 copies; lasting fault: \(fault)" }

  package func check() -> ScenarioOutcome {
    var run = PermanentFaultRun(self)
    return run.play()
  }
}

/// Plays one `PermanentFaultScenario`.
private struct PermanentFaultRun {
  private final class Calls: PlacementObserver {
    let acknowledged = Mutex<Set<UInt64>>([])

    func publish(_ map: PlacementMap, moves: [PartitionMoveID], at member: NodeID) -> Bool { false }
    func fail(_ failure: PlacementFailure) {}
    func finished(_ call: UInt64, _ outcome: StoreOutcome) {
      if case .done = outcome { acknowledged.withLock { _ = $0.insert(call) } }
    }
  }

  private static let partitions = 16
  /// Time from the repair of a network partition within which all views are equal.
  private static let convergenceLimit = Duration.seconds(5)
  /// Time within which a write is acknowledged once the cluster has adapted to a fault.
  private static let steadyLimit = Duration.seconds(3)

  private let scenario: PermanentFaultScenario
  private let world: World
  private let calls = Calls()
  private var random: PRNG
  private var lastCall: UInt64 = 0
  /// One key of each partition.
  private let keys: [String]

  init(_ scenario: PermanentFaultScenario) {
    self.scenario = scenario
    random = PRNG(seed: StableHash.combine(scenario.seed, 15))
    world = World(seed: scenario.seed)
    world.configuration.coordination.quorum = .expectedSize(scenario.nodeCount)
    var placement = PlacementConfiguration()
    (placement.partitions, placement.copies) = (
      Self.partitions, scenario.fault == .neededVoter ? scenario.nodeCount : 3
    )
    (placement.storeMemoryLimit, placement.isOnDisk) = (64 << 20, true)
    world.components = [PlacementComponent(placement, observer: calls)]
    let map = PlacementMap(count: Self.partitions)
    keys = (0..<Self.partitions).compactMap { number in
      (0...).lazy.map { "key:\($0)" }.first { map.partition(of: $0) == number }
    }
  }

  mutating func play() -> ScenarioOutcome {
    world.start(scenario.nodeCount)
    world.run(for: .seconds(15) + .milliseconds(random.below(1_000)))
    expectWrites(within: Self.steadyLimit, "before the fault")
    switch scenario.fault {
    case .partitionsInARow: for _ in 0..<4 { partition() }
    case .neededVoter: needVoter()
    case .slowLink: joinOverSlowLink()
    case .brokenLink, .oneWayLink, .bridge, .ring, .star, .halfCutCoordinator, .blockedConnections: breakLinks()
    }
    let violations = world.verify()
    return ScenarioOutcome(
      seed: scenario.seed, traceHash: world.traceHash, eventsHandled: world.eventsHandled, virtualTime: world.now,
      faults: world.faults, healedAfter: nil, violations: violations,
      lastEvents: violations.first.map { world.lastEvents(before: $0) } ?? [])
  }

  // MARK: The faults

  private mutating func beginCuts() {
    let names = world.coordinators + world.admitted.filter { !world.coordinators.contains($0) }
    for fault in scenario.fault.cuts(among: names, random: &random) { _ = world.begin(fault) }
  }

  private mutating func breakLinks() {
    world.sendMessages(MessageLoad(interval: .milliseconds(200), largest: 200_000), until: world.now + .seconds(50))
    world.run(for: .seconds(2))
    beginCuts()
    expectWrites(within: scenario.limit, "when the fault begins")
    world.run(for: scenario.limit)
    for _ in 0..<3 {
      expectCoordinator()
      expectWrites(within: Self.steadyLimit, "while the fault lasts")
      world.run(for: .seconds(5))
    }
    world.healEverything()
    expectWrites(within: Self.steadyLimit, "after the repair")
    world.run(for: .seconds(15))
    for name in world.admitted where world.node(named: name)?.core.messenger.brokenLinks.isEmpty == false {
      report(.withinBounds, at: name, "it still uses a helper 15 s after the repair")
    }
    world.run(for: .seconds(40))
    for violation in world.checkMessages(areAllHealed: true) { world.safety.report(violation) }
  }

  private mutating func partition() {
    beginCuts()
    world.run(for: .seconds(10))
    world.healEverything()
    if world.run(until: \.isOneView, limit: Self.convergenceLimit) == nil {
      report(
        .convergence, at: world.admitted[0],
        "views differ \(SimulationClock.text(Self.convergenceLimit)) after the repair")
    }
    expectWrites(within: scenario.limit, "after the repair")
    world.run(for: .seconds(20))
    expectCoordinator()
  }

  private mutating func needVoter() {
    var order = world.admitted
    random.shuffle(&order)
    world.split([order[0]])
    world.run(for: .seconds(10))
    world.heal()
    world.run(for: .seconds(2))
    for name in order.suffix(order.count / 2) { world.crash(name) }
    world.run(for: scenario.limit)
    expectCoordinator()
    // Partitions wait until the permissions of their crashed owners have run out.
    expectWrites(within: scenario.limit, "after the crash")
  }

  private mutating func joinOverSlowLink() {
    let (count, size) = (240, 40_000)
    let value = [UInt8](repeating: 7, count: size)
    for number in 0..<count { write(value, to: "large:\(number)", at: "node-0", within: scenario.limit) }
    world.run(for: .seconds(5))
    world.join("slow", through: ["node-0"])
    world.limitBandwidth(of: "slow", toBytesPerSecond: 400_000)
    let (end, sentBefore) = (world.now + .seconds(40), world.traffic.streamBytes)
    while world.now < end {
      expectWrites(within: Self.steadyLimit, from: ["node-0"], "while a member copies over a slow link")
      world.run(for: .milliseconds(500))
    }
    let id = world.node(named: "slow")?.id
    let share = world.withComponent(PlacementComponent.self, at: "node-0") { component, _ in
      component.map.partitions.count { $0.holders.contains { $0 == id } }
    }
    let sent = world.traffic.streamBytes - sentBefore
    if share != Self.partitions * 3 / 4 || sent > count * size * 5 / 4 {
      report(.placementHolds, at: "slow", "it has \(share ?? 0) partitions after 40 s, and \(sent) bytes were sent")
    }
  }

  // MARK: The invariant

  private func expectCoordinator() {
    // A coordinator that steps aside is followed by the next one within a lease.
    guard world.run(until: \.hasOneCoordinator, limit: Self.steadyLimit) == nil else { return }
    report(.oneCoordinator, at: world.admitted[0], world.coordinatorsText)
  }

  private mutating func expectWrites(within limit: Duration, from names: [String]? = nil, _ occasion: String) {
    let writes = (names ?? world.admitted).map { name in
      (name, keys.map { write([1], to: $0, at: name, within: limit) })
    }
    func missing(of tokens: [UInt64]) -> Int {
      calls.acknowledged.withLock { done in tokens.count { !done.contains($0) } }
    }
    let end = world.now + limit
    while world.now < end, writes.contains(where: { missing(of: $0.1) > 0 }) { world.run(for: .milliseconds(50)) }
    for (name, tokens) in writes where missing(of: tokens) > 0 {
      report(
        .storesAgree, at: name,
        "\(missing(of: tokens)) of \(tokens.count) partitions took no write within \(SimulationClock.text(limit)) \(occasion)"
      )
    }
  }

  @discardableResult
  private mutating func write(_ value: [UInt8], to key: String, at name: String, within limit: Duration) -> UInt64 {
    lastCall += 1
    world.withComponent(PlacementComponent.self, at: name) { [lastCall] component, context in
      component.begin(
        .set(value, life: nil, condition: .always), on: EntryKey("s/\(key)"), timeout: limit, token: lastCall,
        in: &context)
    }
    return lastCall
  }

  private func report(_ invariant: Invariant, at name: String, _ finding: String) {
    world.safety.report(
      Violation(invariant: invariant, time: world.now, observer: name, subject: nil, finding: finding))
  }
}
