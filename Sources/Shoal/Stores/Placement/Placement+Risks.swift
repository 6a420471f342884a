import ShoalCore
import ShoalStore

/// Finds the partitions that have lost replicas, or would lose them in a restart.
extension Placement {
  /// Why an agent without placement cannot judge a member with it.
  package static let unknownPartitions =
    "it may hold partitions, which this agent cannot see because it runs without placement; ask its own agent"

  func handover(of member: Member, hasVote: Bool) -> PendingPartitionHandover {
    PendingPartitionHandover(
      of: member, in: stores?.configuration.hasData == true ? map : nil, among: driver.members(living: true),
      seats: driver.read { $0.seatHolders }, hasVote: hasVote)
  }

  /// For each member, the number of partitions that make its restart unsafe: a replica is missing, no other member has
  /// one, or no other responsive member has their entries.
  var partitionsAtRisk: [NodeID: Int] {
    var counts: [NodeID: Int] = [:]
    let hasData = stores?.configuration.hasData ?? false
    for (partition, isComplete, answering) in standings {
      for member in Set(partition.holders + partition.moves.map(\.target)) {
        let others = answering.count { $0 != member }
        let isOnlyCopy = hasData && partition.holders == [member]
        if !isComplete || isOnlyCopy || keepsOnlyCopies && others < 1 { counts[member, default: 0] += 1 }
      }
    }
    return counts
  }

  /// For each member without which a bound store takes no writes, the store's region: it has one other member at most.
  var neededByRegion: [NodeID: String] {
    guard let configuration = stores?.configuration, configuration.hasStores, map.copies > 1 else {
      return [:]
    }
    let takers = driver.members(living: true).filter { $0.placementWeight > 0 }
    var needed: [NodeID: String] = [:]
    for case .bound(let region)? in map.groups(sharedHome: configuration.home).map(\.home) {
      let inRegion = takers.filter { $0.region == region }
      if inRegion.count <= 2 { for member in inRegion { needed[member.id] = region } }
    }
    return needed
  }

  /// Whether any partition lacks a replica, or could lose its entries if one more member failed.
  var hasPartitionAtRisk: Bool {
    standings.contains { !$0.isComplete || keepsOnlyCopies && $0.answering.count < 2 }
  }

  /// Whether only replicas in the memory of other members, and no disks, protect this member's entries of stores. False
  /// with one replica for each partition: a leaving member then first gives its partitions to others.
  private var keepsOnlyCopies: Bool {
    let configuration = stores?.configuration ?? PlacementConfiguration()
    return configuration.hasStores && configuration.copies > 1 && !configuration.isOnDisk
  }

  /// All partitions, each with whether all its replicas are on living members, and with the members that have a replica
  /// and answer.
  private var standings: [(partition: PlacementMap.Partition, isComplete: Bool, answering: [NodeID])] {
    let (map, living) = (map, driver.members(living: true))
    let (present, answering) = (Set(living.map(\.id)), Set(living.filter(\.isResponsive).map(\.id)))
    return map.partitions.map { partition in
      let isComplete =
        partition.moves.isEmpty && partition.holders.count == map.copies && present.isSuperset(of: partition.holders)
      return (partition, isComplete, partition.holders.filter(answering.contains))
    }
  }

  /// The numbers of incomplete and lost partitions, and the memory in use, as this member sees them; nil when placement
  /// is off.
  package var keyFacts: PartitionFacts? {
    isEnabled ? facts(living: Set(driver.members(living: true).map(\.id))) : nil
  }

  /// Counts the replicas of partitions on living members. Without a coordinator, the map does not change, and still
  /// lists dead members.
  func facts(living: Set<NodeID>) -> PartitionFacts {
    let map = map
    var facts = PartitionFacts(partitions: map.partitions.count, copies: map.copies)
    facts.hasMap = map.version.epoch > 0
    facts.isMapStalled = board.isStalled ? true : nil
    facts.wantedCopies = stores?.configuration.copies ?? 1
    var awaitedIDs: Set<NodeID> = []
    for partition in map.partitions {
      let present = partition.holders.count(where: living.contains)
      if let awaited = partition.awaited(isLiving: living.contains) {
        facts.lost += 1
        awaitedIDs.formUnion(awaited)
      } else if present < map.copies || !partition.moves.isEmpty {
        facts.incomplete += 1
      }
    }
    let formerHolders = Set(awaitedIDs.compactMap { map.names[$0] })
    facts.restarted = map.unacknowledgedLosses.count
    facts.setAsideFiles = setAsideFiles.count
    // A member that runs under an awaited name has other entries than the partitions wait for.
    let running =
      formerHolders.isEmpty ? [] : driver.members(living: true).filter { !awaitedIDs.contains($0.id) }.map(\.name)
    facts.formerHolders = formerHolders.subtracting(running).sorted()
    facts.replacedHolders = formerHolders.intersection(running).sorted()
    (facts.usedBytes, facts.byteLimit) = (board.usage, stores?.configuration.storeMemoryLimit ?? 0)
    return facts
  }
}
