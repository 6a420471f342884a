import ShoalCore
import ShoalStore

/// Makes random scenarios by swarm testing (Groce et al. 2012): each scenario uses only some kinds of fault, so that
/// frequent kinds do not always mask rare ones.
extension Scenario {
  /// Default length of a random scenario, in ticks of 100 ms.
  public static let defaultTicks = 600

  /// Makes a random scenario, mostly with a small cluster, where rare cases are frequent.
  ///
  /// - Parameters:
  ///   - seed: the random seed, which decides everything in the scenario.
  ///   - ticks: how long faults go on, in ticks of 100 ms. Default 600: a minute.
  ///   - nodes: how many nodes, instead of a random number from 5 to 64. Above 64, encryption is only simulated.
  ///   - storesOnDisk: whether all members keep store entries on disk and need a quorum. The default is then 3 to 8
  ///     nodes. Otherwise, only some scenarios have stores on disk.
  public init(seed: UInt64, ticks: Int = Scenario.defaultTicks, nodes: Int? = nil, storesOnDisk: Bool = false) {
    self.init(seed: seed, ticks: ticks, nodes: nodes, storesOnDisk: storesOnDisk, regions: true)
  }

  /// - Parameter regions: whether the scenario may have regions and zones. A third of the scenarios then do.
  package init(seed: UInt64, ticks: Int, nodes: Int? = nil, storesOnDisk: Bool, regions: Bool) {
    var random = PRNG(seed: StableHash.combine(seed, 0x5343_454E_4152_494F))
    let drawnCount = Self.drawSize(&random)
    let count = max(2, nodes ?? (storesOnDisk ? 3 + drawnCount % 6 : drawnCount))
    let length = Self.tick * max(1, ticks)
    let (drawn, preset) = Self.drawConfiguration(&random)
    var configuration = drawn
    // A small fan-out makes even small clusters relay broadcasts. It comes from a hash of the seed and not from
    // `random`, so that the random choices after it stay the same for each seed.
    configuration.messaging.broadcastFanOut = 2 << Int(StableHash.combine(seed, 0x4641_4E4F_5554) % 5)
    configuration.coordination.policy = Self.policies[Int(seed % UInt64(Self.policies.count))]
    let (drawnQuorum, drawnState) = Self.drawQuorum(seed: seed, nodes: count)
    let keepsState = drawnState || storesOnDisk
    // Votes move between members where there are more members than votes.
    let seats = seed % 3 == 0 ? min(count, 3) : min(count, Quorum.seatLimit)
    let quorum = storesOnDisk && drawnQuorum == .none ? .expectedSize(seats) : drawnQuorum
    configuration.coordination.quorum = quorum
    if storesOnDisk { configuration.coordination.isEnabled = true }
    configuration.coordination.leaseTime = Self.leases[Int(seed % UInt64(Self.leases.count))]
    let isNear = configuration.detection.probeInterval < .seconds(1)
    var conditions = Self.drawConditions(isNear: isNear, random: &random)
    if regions { conditions.topology = Self.drawTopology(seed: seed, isNear: isNear, nodes: count) }
    let seeds = min(count, 1 + random.below(3))
    var draw = FaultGenerator(random: random, nodes: count, seeds: seeds, length: length)
    let operations = FaultGenerator.operations(seed: seed, nodes: count, length: length)
    let faults =
      draw.faults() + operations.faults
      + Self.drawRegionFaults(conditions.topology, seed: seed, nodes: count, length: length)
    self.init(
      seed: seed, nodeCount: count, seedCount: seeds, configuration: configuration, preset: preset,
      conditions: conditions, sealing: count <= Self.sealedLimit ? .real : .counted, length: length,
      allowed: draw.allowed + operations.allowed, keepsState: keepsState, messages: MessageLoad.draw(seed: seed),
      notEligible: Self.drawExcluded(seed: seed, nodes: count), faults: faults)
    placement = storesOnDisk ? Self.drawStores(seed: seed) : Self.drawPlacement(seed: seed, keepsState: keepsState)
  }

  private static func drawStores(seed: UInt64) -> PlacementConfiguration {
    var random = PRNG(seed: StableHash.combine(seed, 0x5354_4F52_4553))
    var placement = PlacementConfiguration()
    placement.partitions = 1 + random.below(16)
    placement.copies = 2 + random.below(2)
    placement.returnTime = .seconds(random.below(11))
    placement.storeMemoryLimit = 1 << 20
    placement.isOnDisk = true
    return placement
  }

  /// Picks how keys are placed on members; nil in half of all scenarios. `returnTime`, for which an absent member keeps
  /// its partitions, is so short that all partitions are in place before the final checks.
  private static func drawPlacement(seed: UInt64, keepsState: Bool) -> PlacementConfiguration? {
    var random = PRNG(seed: StableHash.combine(seed, 0x504C_4143_4544))
    guard random.below(2) == 0 else { return nil }
    var placement = PlacementConfiguration()
    placement.partitions = 1 + random.below(64)
    placement.copies = 1 + random.below(3)
    placement.returnTime = .seconds(random.below(11))
    placement.keepsData = random.below(2) == 0
    placement.storeMemoryLimit = random.below(2) == 0 ? 1 << 20 : nil
    placement.isOnDisk = keepsState && random.below(2) == 0
    return placement
  }

  /// Lease times of coordinators: shorter and longer than the time to detect a death.
  private static let leases: [Duration] = [.seconds(2), .milliseconds(500), .seconds(10)]

  /// Picks the quorum; at least half of all scenarios have none. `expectedSize` needs state files, which remember the
  /// voters over restarts.
  private static func drawQuorum(seed: UInt64, nodes: Int) -> (Quorum, keepsState: Bool) {
    var random = PRNG(seed: StableHash.combine(seed, 0x5155_4F52_554D))
    let (kind, size, keepsState) = (random.below(4), 1 + random.below(7), random.below(2) == 0)
    let seats = min(nodes, Quorum.seatLimit)
    return switch kind {
    case 0: (.voters(Set((0..<min(size, seats)).map { "node-\($0)" })), keepsState)
    case 1 where nodes == seats: (.expectedSize(seats), true)
    default: (.none, keepsState)
    }
  }

  /// Largest cluster with real encryption. In larger clusters, encryption is only simulated.
  private static let sealedLimit = 64

  /// Picks the number of nodes: 5 to 64, mostly small.
  private static func drawSize(_ random: inout PRNG) -> Int {
    switch random.below(16) {
    case 0...7: 5 + random.below(6)
    case 8...12: 8 + random.below(9)
    case 13...14: 16 + random.below(17)
    default: 32 + random.below(33)
    }
  }

  private static let losses = [0, 0, 0, 1, 2, 5, 10, 20]

  private static func drawConditions(isNear: Bool, random: inout PRNG) -> NetworkConditions {
    var conditions = NetworkConditions.lossy(percent: losses[random.below(losses.count)])
    if random.below(3) == 0 { conditions.duplicatePerMillion = 20_000 }
    if random.below(3) == 0 { conditions.spikesPerMillion = 10_000 }
    if !isNear, random.below(4) == 0 {
      conditions.latency = .milliseconds(20)
      conditions.jitter = .milliseconds(40)
    }
    return conditions
  }

  /// Names nodes that never coordinate: some in every fourth scenario, with `node-0` among them in every eighth.
  private static func drawExcluded(seed: UInt64, nodes: Int) -> [String] {
    guard seed % 4 == 1 else { return [] }
    let first = seed % 8 == 1 ? 0 : 1
    return (0..<nodes).filter { $0 % 3 == first }.map { "node-\($0)" }
  }

  /// Rules for choosing the coordinator, of which each scenario gets one. The seed picks the rule without a random
  /// number, so that later random choices stay the same for each seed.
  private static let policies: [CoordinatorPolicy] = [.oldest, .oldest, .highestID, .rendezvous(key: "campaign")]

  private static func drawConfiguration(_ random: inout PRNG) -> (CoreConfiguration, String) {
    var configuration: CoreConfiguration
    var preset: String
    switch random.below(8) {
    case 0: (configuration, preset) = (.classic, "classic")
    case 1...2: (configuration, preset) = (.local, "local")
    case 3...4:
      (configuration, preset) = (.lan, "lan without")
      // Campaigns compare old seeds with new builds, so the feature `regions` takes no number from `random`.
      for (name, feature) in Features.named where feature != .regions && random.below(4) == 0 {
        configuration.features.remove(feature)
        preset += " \(name)"
      }
    default: (configuration, preset) = (.lan, "lan")
    }
    // A tombstone, the record of a member that is gone, normally lives for a day. Short lifetimes show what happens
    // when tombstones are removed.
    if random.below(4) != 0 { configuration.membership.tombstoneLifetime = .seconds(20 + random.below(60)) }
    return (configuration, preset)
  }
}
