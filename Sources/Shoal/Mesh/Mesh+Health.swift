import ShoalCore
import Synchronization

extension Mesh {
  /// Whether the cluster is healthy, as this member sees it now, and what to do if it is not. Costs a pass over the
  /// members and the partitions.
  public var health: ClusterHealth {
    var facts = membershipFacts
    for layer in layers.all { layer.report(to: &facts) }
    return ClusterHealth(facts)
  }

  /// The processes of other clusters that this member has met lately.
  var foreignContacts: [ForeignClusterContact] {
    let now = driver.runtime.monotonic
    return driver.read { $0.foreignContacts(at: now) }
  }

  /// The cluster's health now, and again whenever its level changes. This member checks once a second while the stream
  /// is read. The stream ends when this member stops, and when the service whose task reads it shuts down gracefully.
  /// This member's own leave is not reported.
  ///
  /// ```swift
  /// for await health in mesh.healthChanges where health.level == .failing { await page(health.summary) }
  /// ```
  public var healthChanges: AsyncStream<ClusterHealth> {
    let last = Mutex<ClusterHealth.Level?>(nil)
    return AsyncStream { [self] in
      while phase != .stopped {
        let health = health
        if !phase.isDeparting, last.withLock({ exchange(&$0, with: health.level) }) != health.level { return health }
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

  /// Counts the voters of the quorum; nil without any.
  ///
  /// - Parameter name: a member that counts as present even if it is silent, because it is about to be restarted.
  package func voterCount(besides name: String? = nil) -> VoterCount? {
    let seats = seats
    guard !seats.isEmpty else { return nil }
    let (missing, living) = (missingVoters(besides: name), members)
    let names = Set(seats.compactMap(\.name)).subtracting(missing.compactMap(\.name))
    let present = living.filter { names.contains($0.name) }.sorted { $0.name < $1.name }
    var count = VoterCount(size: seats.count, missing: missing.map(\.description))
    count.wantedSize = quorum.seatCount
    count.vacancies = missing.count(where: \.isVacant)
    count.blank = present.filter(\.record.condition.hasBlankVote).map(\.name)
    if living.contains(where: \.runsPlacement) { count.withoutPlacement = present.filter(\.lacksPlacement).map(\.name) }
    count.areEvicted = missing.allSatisfy { $0.name.flatMap(latestMember)?.leaveReason == .evicted }
    count.isRemembered = mayFoundAgain
    if case .expectedSize = quorum { count.isOpen = true }
    return count
  }

  /// Whether the others hold this member for dead until its connection has been stable for `detection.returnProof`.
  package var isHeldDead: Bool { driver.read { $0.isProvingLinks } }

  /// Time without a coordinator after which the first owners may have lost their permission to answer calls.
  private static let longVacancyMilliseconds: UInt64 = 7_000

  /// The facts for `health`, without those of the layers.
  var membershipFacts: ClusterHealthInputs {
    let (living, departed) = (members, departed)
    var facts = ClusterHealthInputs(name: myself.name)
    let phase = phase
    facts.isDeparting = phase.isDeparting
    if phase == .idle || phase == .joining {
      let hasSeeds = !driver.configuration.seeds.isEmpty || !driver.configuration.seedProviders.isEmpty
      let silence = hasSeeds ? "no seed has answered" : "it has no seeds"
      facts.joinFailure = joinFailure ?? (phase == .joining ? silence : "it is idle")
    }
    facts.application = applicationFacts
    (facts.isIsolated, facts.diskFailure, facts.living) = (isIsolated, stateFailure, living.count)
    facts.links.isHeldDead = isHeldDead
    facts.regions.unreachableRegions = driver.read { $0.regionCuts }
    let cutRegions = Set(facts.regions.unreachableRegions.map(\.theirs))
    let unexplained = cutRegions.isEmpty ? living : living.filter { !cutRegions.contains($0.region) }
    facts.silent = unexplained.filter(\.isSilent).map(\.name).sorted()
    let livingNames = Set(living.map(\.name))
    var dead = departed.filter { $0.status == .dead && !livingNames.contains($0.name) }
    // A worker that has moved to another cluster remembers the members of the former one.
    let (own, former) = (driver.read { $0.clusterUID }, driver.publisher.read { $0.formerClusters })
    dead.removeAll { $0.record.cluster != own && $0.record.cluster.map(former.contains) == true }
    let mismatches = driver.publisher.read { $0.mismatches }
    let doubted = Set(driver.read { $0.doubted })
    func isDisposable(_ member: Member) -> Bool {
      member.quorumRole == .worker && mismatches[member.id] == nil && !doubted.contains(member.id)
    }
    facts.deadWorkers = Set(dead.filter(isDisposable).map(\.name)).count
    dead.removeAll(where: isDisposable)
    facts.regions.lost = lostRegions
    let lostNames = Set(facts.regions.lost.map(\.theirs))
    if !lostNames.isEmpty { dead.removeAll { lostNames.contains($0.region) } }
    facts.dead = Set(dead.map(\.name)).sorted()
    facts.links.isDeathDoubted = dead.contains { doubted.contains($0.id) }
    facts.links.isSilenceDoubted = unexplained.contains { doubted.contains($0.id) }
    facts.links.isCutFromVoters = driver.read { $0.isCutFromVoters }
    facts.poolFindings = rolePools.compactMap(\.finding)
    facts.massFailure.forgotten = driver.read { $0.forgottenDeadCount }
    for member in dead { if let difference = mismatches[member.id] { facts.mismatches[member.name] = difference } }
    facts.links.broken = driver.brokenLinks.compactMap { member($0) }.filter { !cutRegions.contains($0.region) }.map(
      \.name
    ).sorted()
    if cutRegions.isEmpty {
      facts.links.brokenEnds = living.filter { $0.hasBrokenLink && $0.id != myself.id }.map(\.name)
    }
    facts.links.onlyOverTCP = driver.read { $0.reachedOnlyOverTCP }.compactMap(member).filter(\.status.isLiving)
      .map(\.name).sorted()
    facts.links.onlyThroughOthers = driver.read { $0.reachedOnlyThroughOthers }.compactMap(member)
      .filter { $0.status.isLiving && !cutRegions.contains($0.region) }.map(\.name).sorted()
    facts.crashLoops = crashLoops(among: departed)
    facts.impairments = .init(of: living, at: myself, lastFailure: publisher.read { $0.check.lastFailure })
    facts.links.foreign = foreignContacts.compactMap(\.endpoint).filter { endpoint in
      !living.contains { $0.endpoint == endpoint }
    }
    .map(\.description).sorted()
    facts.links.isOutnumbered = driver.read { $0.isOutnumbered }
    facts.otherRules = driver.read { $0.membersWithOtherRules }
    facts.settingsFailure = driver.publisher.read { $0.settingsFailure }
    facts.regions.checkTags(of: living)
    // A zone with a single dead member need not be down, so only zones with two or more count.
    let deaths = Dictionary(grouping: dead.compactMap(\.zoneTitle)) { $0 }.filter { $0.value.count > 1 }
    facts.massFailure.zones = Set(deaths.keys).subtracting(living.compactMap(\.zoneTitle)).sorted()
    let hasPlacement = living.contains(where: \.runsPlacement)
    facts.candidates = living.count { $0.couldCoordinate && !(hasPlacement && $0.lacksPlacement) }
    facts.quorum = voterCount()
    if case .expectedSize(let size) = quorum, facts.quorum == nil, driver.read({ $0.hasQuorum }) {
      facts.awaitedVoters = driver.read { (size, $0.serverCount, $0.awaitedFounder?.name) }
    }
    facts.mayAnybodyCoordinate = living.contains(where: \.couldCoordinate)
    facts.hasCoordinator = coordinator != nil || !configuration.coordination.isEnabled
    if let since = driver.read({ [id] in
      $0.reignHistory.isEmpty ? $0.explanation(id)?.statusSince : $0.reignHistory.last?.until
    }) {
      facts.isVacancyLong = driver.runtime.now.wallMilliseconds > since + Self.longVacancyMilliseconds
    }
    facts.identities = identityFindings
    return facts
  }

  /// The members of which several processes have lately ended without a graceful leave, each with their number.
  private func crashLoops(among departed: [Member]) -> [(name: String, crashes: Int)] {
    let now = driver.runtime.now.wallMilliseconds
    let crashed = departed.filter { $0.status == .dead || $0.leaveReason == .superseded }
    let recent = driver.read { engine in
      crashed.filter {
        (engine.explanation($0.id)?.statusSince ?? 0) + ClusterHealthInputs.crashLoop.milliseconds > now
      }
    }
    return Dictionary(grouping: recent, by: \.name).map { (name: $0, crashes: $1.count) }
      .filter { $0.crashes >= ClusterHealthInputs.crashLoop.crashes }.sorted { $0.name < $1.name }
  }

  private var applicationFacts: ApplicationHealthInputs {
    let (backpressure, error) = driver.publisher.read { ($0.backpressure, $0.jobFailures.last?.error) }
    var facts = ApplicationHealthInputs(backpressure: backpressure, lowEpoch: driver.read { $0.lowEpoch })
    if let member = coordinator.flatMap({ member($0.coordinator) }), member.hasFailedJob {
      facts.failedJob = (member.name, member.id == id ? error : nil)
    }
    return facts
  }

  /// The regions whose members were declared dead together, while none of them is back.
  var lostRegions: [UnreachableRegion] {
    let present = Set(members.map(\.location.region))
    let absent = departed.filter { $0.status == .dead && !present.contains($0.location.region) }
    let lost = driver.read { engine in absent.filter { engine.explanation($0.id)?.cut != nil } }
    return Dictionary(grouping: lost, by: \.region).map { region, members in
      UnreachableRegion(
        ours: myself.region, theirs: region, memberCount: Set(members.map(\.name)).count, isBypassed: false)
    }.sorted { $0.description < $1.description }
  }
}

extension NodePhase {
  fileprivate var isDeparting: Bool { self == .leaving || self == .stopped }
}

extension Member {
  /// Whether this member, though living, does not answer the process from which this record comes.
  package var isSilent: Bool { status == .suspect || !isResponsive }
}
