import ShoalCore
import ShoalStore
import Synchronization

extension Mesh {
  /// Whether the cluster is healthy, as this member sees it now, and what to do if it is not. Costs a pass over the
  /// members and the partitions.
  public var health: ClusterHealth { health(with: nil) }

  /// The cluster's health, including partitions that this member cannot see because it runs without placement.
  package func askedHealth() async -> ClusterHealth { health(with: await askForPartitions()) }

  private func health(with asked: AskedPartitions?) -> ClusterHealth {
    var facts = healthFacts
    if case .told(let keys) = asked { facts.keys = keys }
    let other = facts.keys == nil && facts.placement == nil ? members.first(where: \.runsPlacement) : nil
    let caveat = other.map {
      "\(facts.name) runs without placement, and does not know the state of keys; ask \($0.name)."
    }
    return ClusterHealth(facts, caveat: caveat)
  }

  /// What a member without placement has found out about the partitions.
  package enum AskedPartitions {
    case told(HealthFacts.Keys)
    /// No asked member has answered.
    case unanswered
    /// The members with placement run a release before 0.5, which does not answer the question.
    case unknown
  }

  /// Asks up to two members with placement about the partitions; nil if this member knows them, or there are none.
  package func askForPartitions() async -> AskedPartitions? {
    let others = placement.isEnabled ? [] : members.filter(\.runsPlacement)
    let answering = others.filter { !$0.record.predatesClusterUID }
    for member in (answering.filter(\.isAvailable) + answering.filter { !$0.isAvailable }).prefix(2) {
      if let keys: HealthFacts.Keys = await ask(.partitions, of: member) { return .told(keys) }
    }
    return others.isEmpty ? nil : answering.isEmpty ? .unknown : .unanswered
  }

  /// The names of the departed members with placement, if no living member runs it.
  package var formerMembersWithPlacement: [String] {
    let former = placement.isEnabled ? [] : departed.filter { $0.runsPlacement && $0.leaveReason != .evicted }
    guard !former.isEmpty, members.allSatisfy(\.lacksPlacement) else { return [] }
    return Set(former.map(\.name)).subtracting(members.map(\.name)).sorted()
  }

  /// The facts about partitions for a member without placement. The facts about this member's own files and memory are
  /// left out.
  var sharedKeyFacts: HealthFacts.Keys? {
    guard var keys = healthFacts.keys else { return nil }
    (keys.setAsideFiles, keys.usedBytes) = (0, 0)
    keys.isAtRisk = !placement.isComplete || placement.hasPartitionAtRisk
    return keys
  }

  /// The processes of other clusters that this member has met lately.
  var foreignContacts: [ForeignContact] {
    let now = driver.runtime.monotonic
    return driver.read { $0.foreignContacts(at: now) }
  }

  /// The cluster's health now, and again whenever its level changes. This member checks once a second while the stream
  /// is read. The stream ends when this member stops, and when the service whose task reads it shuts down gracefully.
  ///
  /// ```swift
  /// for await health in mesh.healthChanges where health.level == .failing { await page(health.summary) }
  /// ```
  public var healthChanges: AsyncStream<ClusterHealth> {
    let last = Mutex<ClusterHealth.Level?>(nil)
    return AsyncStream { [self] in
      while phase != .stopped {
        let health = health
        if last.withLock({ exchange(&$0, with: health.level) }) != health.level { return health }
        guard (try? await clock.sleep(for: .seconds(1))) != nil else { break }
      }
      return nil
    }.endingAtGracefulShutdown
  }

  /// Places in the quorum whose voters are absent or do not answer.
  ///
  /// - Parameter name: a member that counts as present even if it is silent, because it is about to be restarted.
  package func missingVoters(besides name: String? = nil) -> [Seat] {
    let silent = Set(members.filter(\.isSilent).map(\.name))
    return seats.filter { seat in !seat.isPresent || seat.name != name && silent.contains(seat.name ?? "") }
  }

  /// Whether the others hold this member for dead until its connection has been stable for `detection.returnProof`.
  package var isHeldDead: Bool { driver.read { $0.isProvingLinks } }

  /// Time without a coordinator after which the first owners may have lost their permission to answer calls.
  private static let longVacancyMilliseconds: UInt64 = 7_000

  private var healthFacts: HealthFacts {
    let (living, departed) = (members, departed)
    var facts = HealthFacts(name: myself.name)
    if phase != .admitted {
      facts.joinFailure = joinFailure ?? (phase == .joining ? "no seed has answered" : "it is \(phase)")
    }
    facts.application = applicationFacts
    (facts.isIsolated, facts.diskFailure, facts.living) = (isIsolated, stateFailure, living.count)
    facts.links.isHeldDead = isHeldDead
    facts.regions.cuts = driver.read { $0.regionCuts }
    let cutRegions = Set(facts.regions.cuts.map(\.theirs))
    let unexplained = cutRegions.isEmpty ? living : living.filter { !cutRegions.contains($0.region) }
    facts.silent = unexplained.filter(\.isSilent).map(\.name).sorted()
    let livingNames = Set(living.map(\.name))
    var dead = departed.filter { $0.status == .dead && !livingNames.contains($0.name) }
    facts.regions.lost = lostRegions
    let lostNames = Set(facts.regions.lost.map(\.theirs))
    if !lostNames.isEmpty { dead.removeAll { lostNames.contains($0.region) } }
    facts.dead = Set(dead.map(\.name)).sorted()
    facts.massFailure.forgotten = driver.read { $0.forgottenDeadCount }
    let mismatches = driver.publisher.read { $0.mismatches }
    for member in dead { if let difference = mismatches[member.id] { facts.mismatches[member.name] = difference } }
    facts.links.broken = driver.brokenLinks.compactMap { member($0) }.filter { !cutRegions.contains($0.region) }.map(
      \.name
    ).sorted()
    if cutRegions.isEmpty {
      facts.links.brokenEnds = living.filter { $0.hasBrokenLink && $0.id != myself.id }.map(\.name)
    }
    facts.links.lossy = living.filter { $0.losesPackets && $0.flags.contains(.draining) }.map(\.name)
    facts.links.withoutStreams = living.filter(\.lacksStreams).map(\.name)
    facts.links.foreign = foreignContacts.compactMap { $0.endpoint?.description }.sorted()
    facts.regions.checkTags(of: living)
    // A zone with a single dead member need not be down, so only zones with two or more count.
    let deaths = Dictionary(grouping: dead.compactMap(\.zoneTitle)) { $0 }.filter { $0.value.count > 1 }
    facts.massFailure.zones = Set(deaths.keys).subtracting(living.compactMap(\.zoneTitle)).sorted()
    let seats = seats
    if !seats.isEmpty {
      facts.quorum = .init(size: seats.count, missing: missingVoters().map(\.description))
      facts.quorum?.wantedSize = quorum.seatCount
      facts.quorum?.isRemembered = mayFoundAgain
      let unfit = seats.compactMap { $0.name.flatMap(member(named:)) }.filter(\.lacksPlacement).map(\.name)
      if !unfit.isEmpty, living.contains(where: \.runsPlacement) { facts.quorum?.withoutPlacement = unfit }
    }
    if case .expectedSize(let size) = quorum {
      facts.quorum?.isOpen = true
      if seats.isEmpty { facts.awaitedVoters = (size, driver.read { $0.awaitedFounder }?.name) }
    }
    facts.mayAnybodyCoordinate = living.contains { $0.isEligible }
    facts.hasCoordinator = coordinator != nil
    if let until = driver.read({ $0.reignHistory.last?.until }) {
      facts.isVacancyLong = driver.runtime.now.wallMilliseconds > until + Self.longVacancyMilliseconds
    }
    facts.keys = placement.keyFacts
    if facts.keys == nil { facts.placement = placementFacts(among: living) }
    facts.identities = identityFindings
    facts.regions.homeFindings = placement.homeFindings(among: living)
    if living.contains(where: \.isSilent) {
      let silent = Set(living.filter(\.isSilent).map(\.id))
      facts.keys?.stalled = placement.map.partitions.count { $0.holders.contains(where: silent.contains) }
    }
    return facts
  }

  private func placementFacts(among living: [Member]) -> PlacementFacts? {
    if case let former = formerMembersWithPlacement, !former.isEmpty { return .departed(former) }
    guard let member = coordinator.flatMap({ member($0.coordinator) }) else { return nil }
    if member.lacksPlacement { return living.contains(where: \.runsPlacement) ? .unfitCoordinator(member.name) : nil }
    return member.partitions.map { .summary($0.flags, coordinator: member.name) }
  }

  private var applicationFacts: ApplicationFacts {
    let (backpressure, error) = driver.publisher.read { ($0.backpressure, $0.jobFailures.last?.error) }
    var facts = ApplicationFacts(backpressure: backpressure, lowEpoch: driver.read { $0.lowEpoch })
    facts.serviceFailure = driver.publisher.read { $0.serviceFailure }
    if let member = coordinator.flatMap({ member($0.coordinator) }), member.hasFailedJob {
      facts.failedJob = (member.name, member.id == id ? error : nil)
    }
    return facts
  }

  /// The regions whose members were declared dead together, while none of them is back.
  var lostRegions: [RegionCut] {
    let present = Set(members.map(\.location.region))
    let absent = departed.filter { $0.status == .dead && !present.contains($0.location.region) }
    let lost = driver.read { engine in absent.filter { engine.explanation($0.id)?.cut != nil } }
    return Dictionary(grouping: lost, by: \.region).map { region, members in
      RegionCut(ours: myself.region, theirs: region, memberCount: Set(members.map(\.name)).count, isBypassed: false)
    }.sorted { $0.description < $1.description }
  }
}

extension Member {
  /// The member's zone, after its region if it has one, since regions may have zones of the same names.
  fileprivate var zoneTitle: String? { zone.map { zone in region.map { "\($0)/\(zone)" } ?? zone } }

  /// Whether this member, though living, does not answer the process from which this record comes.
  package var isSilent: Bool { status == .suspect || !isResponsive }
}

extension Placement {
  /// For each member, the number of partitions that make its restart unsafe: a replica is missing, no other member has
  /// one, or no other responsive member has their entries.
  package var partitionsAtRisk: [NodeID: Int] {
    var counts: [NodeID: Int] = [:]
    let hasData = driver.configuration.placement?.hasData ?? false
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
  package var neededByRegion: [NodeID: String] {
    guard let configuration = driver.configuration.placement, configuration.hasStores, map.copies > 1 else {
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
  package var hasPartitionAtRisk: Bool {
    standings.contains { !$0.isComplete || keepsOnlyCopies && $0.answering.count < 2 }
  }

  /// Whether only replicas in the memory of other members, and no disks, protect this member's entries of stores. False
  /// with one replica for each partition: a leaving member then first gives its partitions to others.
  private var keepsOnlyCopies: Bool {
    let configuration = driver.configuration.placement ?? PlacementConfiguration()
    return configuration.hasStores && configuration.copies > 1 && driver.configuration.entryStorage == nil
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
  package var keyFacts: HealthFacts.Keys? {
    isEnabled ? facts(living: Set(driver.members(living: true).map(\.id))) : nil
  }

  /// Counts the replicas of partitions on living members. Without a coordinator, the map does not change, and still
  /// lists dead members.
  func facts(living: Set<NodeID>) -> HealthFacts.Keys {
    let map = map
    var facts = HealthFacts.Keys(partitions: map.partitions.count, copies: map.copies)
    facts.hasMap = map.version.epoch > 0
    facts.wantedCopies = driver.configuration.placement?.copies ?? 1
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
    (facts.usedBytes, facts.byteLimit) = (board.usage, driver.configuration.placement?.storeMemoryLimit ?? 0)
    return facts
  }
}
