import ShoalCore
import ShoalStore

/// Plays one scenario: its faults, the recovery within a time limit, and a quiet time before the final checks.
struct ScenarioRun {
  let scenario: Scenario
  let world: World
  private var healedAfter: Duration?
  private let placements: PlacementChecker

  init(_ scenario: Scenario, checks: World.Checks) {
    self.scenario = scenario
    placements = PlacementChecker(
      scenario.placement, hasQuorum: scenario.configuration.coordination.quorum != .none,
      haveClocksJumped: scenario.faults.contains { $0.fault.kind == .jumpWallClock })
    world = World(
      seed: scenario.seed, configuration: scenario.configuration, network: scenario.conditions, checks: checks,
      sealing: scenario.sealing)
  }

  mutating func play() -> ScenarioOutcome {
    world.keepsState = scenario.keepsState
    // A member that restarts on another machine takes its disk along. Otherwise all copies of an entry could be lost.
    world.disksMove = scenario.placement?.isOnDisk ?? false
    world.notEligible = Set(scenario.notEligible)
    world.keepsOneOf = (0..<scenario.seedCount).map { "node-\($0)" }
    if var placement = scenario.placement {
      // In a third of the scenarios, partitions give up majority answers between two calls, and take them up again.
      if StableHash.combine(scenario.seed, 13) % 3 == 0 { placement.majorityIdleTime = .milliseconds(400) }
      world.components = [PlacementComponent(placement, observer: placements)]
    }
    let loss =
      hasStores && isOneRegister && scenario.placement?.isOnDisk == true
      ? PowerLoss.draw(seed: scenario.seed, length: scenario.length) : nil
    world.schedule(scenario.faults.filter { fault in loss?.isDisturbed(by: fault) != true })
    world.start(scenario.nodeCount, seeds: scenario.seedCount)
    if let messages = scenario.messages { world.sendMessages(messages, until: scenario.length) }
    if let (rate, time) = scenario.background {
      world.after(time.lowerBound) { $0.publishUpdates(perSecond: rate, until: time.upperBound) }
    }
    let random = PRNG(seed: StableHash.combine(scenario.seed, 7))
    if hasStores {
      world.callStores(placements.stores, until: scenario.length, random: random)
      world.workOnStores(placements, random: PRNG(seed: StableHash.combine(scenario.seed, 8)))
      // The other scenarios keep their timelines without these calls.
      if StableHash.combine(scenario.seed, 10) % 2 == 0 {
        let random = PRNG(seed: StableHash.combine(scenario.seed, 11))
        world.callByMajority(placements.majority, until: scenario.length, random: random)
        if loss == nil {
          world.schedule(
            MajorityWriteChecker.drawFaults(nodes: scenario.nodeCount, until: scenario.length, random: random))
        }
      }
      if isOneRegister, loss == nil, !scenario.allowed.isEmpty {
        SimulatedStoreFaults.schedule(
          in: world, nodes: scenario.nodeCount, until: scenario.length, mayWipe: scenario.placement?.isOnDisk == true,
          random: PRNG(seed: StableHash.combine(scenario.seed, 12)))
      }
      if let loss {
        world.schedule(loss, random: PRNG(seed: StableHash.combine(scenario.seed, 9)))
        world.after(loss.starts + loss.lasts) { [placements] _ in
          placements.stores.start(withClockWrongBy: loss.clockError)
        }
      }
    }
    world.run(to: scenario.length)
    world.healEverything()
    world.giveUpOnTheStranded()
    healedAfter = world.run(until: \.isOneView, limit: Scenario.healedLimit)
    let lifetime = scenario.configuration.membership.tombstoneLifetime
    let isReaped = lifetime <= Scenario.awaitedLifetime
    if healedAfter == nil { report(LivenessChecker.check(world)) }
    if hasStores {
      world.after(scenario.quietTime / 2) { [placements] in $0.readStores(placements, random: PRNG(seed: 13)) }
    }
    world.run(for: scenario.quietTime + (isReaped ? lifetime : .zero))
    // A coordinator that has begun late still waits until the permissions of absent owners have run out.
    if hasStores, healedAfter != nil, awaitsAbsentReplica(world) {
      world.run(until: { !awaitsAbsentReplica($0) }, limit: .seconds(16))
      // The partition restarts at this moment, and its new replicas have yet to confirm it.
      world.run(for: .seconds(1))
    }
    // Members that had the same view must still have it after a quiet time.
    if healedAfter != nil {
      report(LivenessChecker.check(world))
      report(LivenessChecker.checkMetadata(world))
      report(LivenessChecker.checkCoordinator(world))
    }
    if isReaped { report(LivenessChecker.checkReaped(world)) }
    report(world.checkMessages(areAllHealed: healedAfter != nil))
    if let placement = scenario.placement {
      if hasStores, isOneRegister { report(world.checkStores(placements, placement, isAtEnd: healedAfter != nil)) }
      report(world.checkPlacement(placements, placement, isAtEnd: healedAfter != nil))
    }
    return outcome(world.verify())
  }

  /// Whether a partition without a holder still waits for replicas that had all its writes. The wait for replicas on
  /// disk has no end, and does not count.
  private func awaitsAbsentReplica(_ world: World) -> Bool {
    guard let name = world.coordinators.first, let map = world.placement(at: name) else { return false }
    return map.partitions.contains {
      $0.holders.isEmpty && (!$0.eligible.isEmpty || scenario.placement?.isOnDisk == false && !$0.away.isEmpty)
    }
  }

  private var hasStores: Bool { scenario.placement.map { $0.hasStores } ?? false }
  /// Whether each key has at most one owner at any time, even in a split. That takes a quorum whose voters remember
  /// their votes over restarts.
  private var isOneRegister: Bool { scenario.configuration.coordination.quorum != .none && scenario.keepsState }

  private func report(_ violations: [Violation]) {
    guard world.checks == .all else { return }
    for violation in violations { world.safety.report(violation) }
  }

  private func outcome(_ violations: [Violation]) -> ScenarioOutcome {
    ScenarioOutcome(
      seed: scenario.seed, traceHash: world.traceHash, eventsHandled: world.eventsHandled,
      virtualTime: world.now, faults: world.faults, healedAfter: healedAfter, violations: violations,
      lastEvents: violations.first.map { world.lastEvents(before: $0) } ?? [])
  }
}
