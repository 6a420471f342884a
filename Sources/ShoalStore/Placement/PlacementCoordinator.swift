import ShoalCore

/// The coordinator's part of placement: it plans the partition map from the living members and their reports on copies.
/// A new coordinator collects these facts again.
struct PlacementCoordinator {
  /// Time for which a member that could not copy a partition is not asked to copy it again.
  private static let refusalTime = Duration.seconds(60)

  private let configuration: PlacementConfiguration
  private let observer: (any PlacementObserver)?

  /// When the next partition map is planned; nil while there is no reason to.
  private var planAt: Duration?
  /// When the copying of a partition is given up, unless the member that copies it reports progress.
  private var deadlines: [PartitionMoveID: Duration] = [:]
  /// Copies of partitions that have been completed or given up since the latest partition map. The outcome is
  /// nil where the member has not reported in time.
  private var ended: [(key: PartitionMoveID, outcome: PartitionMoveProgress?)] = []
  /// Until when a member does not get partitions that it could not copy.
  private var refusals: [Refusal: Duration] = [:]
  private var absences: AbsentMembers
  /// Partitions that wait for an operator, since their last member has returned without their entries.
  private var lacking: [Int: NodeID] = [:]
  /// Whether an operator has asked since the latest map to restart the partitions that wait.
  private var isGivingUp = false
  /// The latest report of each living member on its replicas. Members of Shoal 0.3 send none.
  private var replicaReports: [NodeID: ReplicaReport] = [:]
  /// For each partition whose holders or number of copies this coordinator has changed, or whose majority answers it has
  /// ended: the version of the last map before that.
  private var changedAfter: [Int: PlacementMap.Version] = [:]
  /// Whether this coordinator has made a map. Reports on the maps of other coordinators do not count.
  private var hasPlanned = false
  /// Version of the latest map whose losses an operator has acknowledged; nil while none has.
  private var acknowledged: PlacementMap.Version?

  /// Members that have not shown yet whether they can take partitions, and since when each is known.
  private var newcomers: [NodeID: Duration] = [:]
  /// Time after which plans no longer count on a living member that has sent no report. It probably runs without
  /// placement.
  private static let decisionTime = Duration.seconds(3)

  var reports = MemberReports()

  private struct Refusal: Hashable {
    /// The partition that the member does not get; nil for all partitions.
    let partition: Int?
    let target: NodeID
  }

  init(_ configuration: PlacementConfiguration, observer: (any PlacementObserver)?) {
    (self.configuration, self.observer) = (configuration, observer)
    absences = AbsentMembers(configuration)
  }

  // MARK: Regular reports of members

  /// Takes what a member says about its replicas, or asks for on behalf of an operator.
  ///
  /// - Returns: whether the next map may change because of it.
  mutating func take(_ message: ReplicaMessage, from member: NodeID) -> Bool {
    switch message {
    case .report(let report): return replicaReports.updateValue(report, forKey: member) == nil || !report.items.isEmpty
    case .acknowledge(let version): acknowledged = max(acknowledged ?? version, version)
    case .giveUp:
      absences.abandonAll()
      isGivingUp = true
    }
    return true
  }

  /// Removes the reports of members that are gone, and finds the silent ones.
  mutating func look(at members: [NodeID: Member], in context: inout ComponentContext) {
    replicaReports = replicaReports.filter { members[$0.key]?.status.isLiving == true }
    reports.look(at: members, in: &context)
  }

  /// Counts the living members of which it is not known yet whether they can take partitions.
  mutating func countUndecided(_ members: [NodeID], at now: Duration) -> Int {
    newcomers = Dictionary(uniqueKeysWithValues: members.map { ($0, newcomers[$0] ?? now) })
    return newcomers.values.count { now < $0 + Self.decisionTime }
  }

  func nextDeadline(after now: Duration) -> Duration? {
    var due = planAt
    func note(_ time: Duration) { due = min(due ?? time, time) }
    if !reports.isEmpty { note(now + MemberReports.lookInterval) }
    for deadline in deadlines.values { note(deadline) }
    for time in refusals.values where time > now { note(time) }
    for time in newcomers.values where time + Self.decisionTime > now { note(time + Self.decisionTime) }
    if let time = absences.nextDeadline(after: now) { note(time) }
    return due
  }

  // MARK: Planning the next partition map

  /// Schedules the planning of the next partition map, which covers everything that happens until then.
  mutating func plan(at due: Duration) { planAt = min(planAt ?? due, due) }

  mutating func beginPlanning() { planAt = nil }

  /// Makes the next partition map from the latest one and from the present members.
  ///
  /// - Parameters:
  ///   - members: all present and former members.
  ///   - peers: the other living members that may run placement.
  ///   - participants: members that have answered this coordinator, so that they can take partitions.
  ///   - balances: whether partitions may move to even out the load. They never do in a map that drops a silent member.
  mutating func nextMap(
    after latest: PlacementMap, members: [NodeID: Member], peers: [NodeID], participants: Set<NodeID>,
    balances: Bool, in context: borrowing ComponentContext
  ) -> PlacementMap {
    let now = context.now
    var next = latest
    let waiting = takeOwnersReports(&next)
    let tracksEligible = configuration.hasStores && context.seats != nil
    for number in next.partitions.indices {
      if tracksEligible {
        InSyncReplicaTracker.begin(&next.partitions[number])
      } else {
        next.partitions[number].eligible = []
      }
    }
    endMoves(in: &next)
    if configuration.hasStores {
      reports.expect(from: Set(latest.partitions.flatMap(\.holders)).intersection(peers), at: now)
    }
    let living = Set(peers.filter { !reports.silent.contains($0) } + [context.nodeID])
    let replaced = reclaim(&next, members, among: living)
    let keepsTwo = configuration.hasStores && configuration.copies > 1 && context.seats?.isShared == true
    let nodes = nodes(living.sorted(), at: context.nodeID, for: next, members, participants, keepsTwo: keepsTwo)
    let staying = Set(nodes.filter { !$0.isLeaving }.map(\.id))
    let absent = Set(next.partitions.flatMap(\.keepers)).subtracting(staying)
    absences.follow(absent, leaving: absent.intersection(living), replaced: replaced, members, at: now)
    let standing = { [absences] id in living.contains(id) ? .living : absences.standing(of: id, at: now) }
    let rules = InSyncReplicaTracker(after: latest.version, standing: standing)
    for number in next.partitions.indices {
      rules.prepare(&next.partitions[number], isOwnerWaiting: waiting.contains(number))
    }
    refusals = refusals.filter { $0.value > now }
    let silent = nodes.filter { $0.weight == 0 && members[$0.id]?.placementWeight ?? 0 > 0 }.map(\.id)
    let undecided = countUndecided(silent, at: now)
    // The last member that takes partitions does not acknowledge writes alone while another one can keep a replica. With
    // a quorum of one, it still waits until the others have left: the quorum may go with them.
    let takers = nodes.count { $0.weight > 0 }
    let awaitsSecond = keepsTwo && takers + undecided == 1 && !isOnlyStoreMember(among: peers, members, in: context)
    let awaitsLeave = latest.copies > 1 && takers == 1 && staying.count < nodes.count
    let fewestCopies = awaitsSecond || awaitsLeave ? StoreSettings.leastCopies : 0
    let bound = next.groups(sharedHome: configuration.home).compactMap {
      $0.home?.isBound == true ? $0.home?.region : nil
    }
    let empty = bound.filter { region in
      configuration.hasStores && !nodes.contains { $0.region == region && $0.weight > 0 }
    }
    let absentRegions = absences.absentRegions(empty: empty, at: now)
    var planner = PlacementPlanner(
      nodes: nodes, undecided: undecided, copies: configuration.copies, fewestCopies: fewestCopies,
      movesPerTarget: configuration.hasData ? configuration.movesPerMember : .max,
      awaitsData: configuration.hasData, leastHolders: configuration.hasStores ? StoreSettings.leastCopies : 0,
      isAwaited: { [absences] id, isAlone in isAlone ? standing(id) != .lost : absences.keepsClaim(id, at: now) },
      mayTake: { [refusals] in
        refusals[.init(partition: $0, target: $1)] == nil && refusals[.init(partition: nil, target: $1)] == nil
      })
    planner.balances = balances && !latest.partitions.contains { !reports.silent.isDisjoint(with: $0.holders) }
    next.partitions = planner.plan(next, home: configuration.home, absentRegions: absentRegions)
    // Without data there is nothing to copy, so each move is complete at once.
    while !configuration.hasData, next.completeAll() { next.partitions = planner.plan(next, home: configuration.home) }
    next.copies = planner.copies
    if configuration.hasStores { finish(&next, after: latest, by: rules) }
    return next
  }

  /// Whether one member certainly is the only one with stores and a weight. Drained, leaving and silent members count
  /// too. A member that has not reported yet has stores if its settings are this coordinator's.
  private func isOnlyStoreMember(
    among peers: [NodeID], _ members: [NodeID: Member], in context: borrowing ComponentContext
  ) -> Bool {
    let living = peers + [context.nodeID]
    // Without a majority, the map takes effect only when absent voters return, and these may have stores.
    if let seats = context.seats, seats.living.count(where: living.contains) < seats.majority { return false }
    let settings = members[context.nodeID]?.record.placementSettings
    let withStores = living.compactMap { members[$0] }.filter {
      reports.has($0.id) || $0.record.placementSettings == settings
    }
    return withStores.count { $0.role == .member && $0.weight > 0 } <= 1
  }

  /// Applies what owners have reported on their partitions' present holders.
  ///
  /// - Returns: the partitions whose owners wait for absent replicas.
  private func takeOwnersReports(_ map: inout PlacementMap) -> Set<Int> {
    var waiting: Set<Int> = []
    // Each partition has one owner, so the order of the reports does not matter.
    for (owner, report) in replicaReports where hasPlanned && report.map.isSameTerm(as: map.version) {
      for item in report.items where map.partitions.indices.contains(item.partition) {
        guard map.partitions[item.partition].owner == owner,
          changedAfter[item.partition].map({ report.map > $0 }) ?? true
        else { continue }
        if item.state == .waits {
          waiting.insert(item.partition)
        } else {
          // A holder of Shoal 0.3, which has no disk in the map, would lead without hearing from enough replicas.
          let isKnown = map.partitions[item.partition].holders.allSatisfy { map.disks[$0] != nil }
          InSyncReplicaTracker.confirm(
            &map.partitions[item.partition], copies: map.copies, wantsMajority: item.state == .wantsMajority && isKnown)
        }
      }
    }
    return waiting
  }

  /// Enters the copies that members have completed or given up into a map.
  private mutating func endMoves(in map: inout PlacementMap) {
    for (key, outcome) in ended where map.partitions.indices.contains(key.partition) {
      let (number, target) = (key.partition, key.move.target)
      let isUnowned = map.partitions[number].holders.isEmpty
      guard outcome != .done else {
        // Members may have refused to start this partition because their disks lack its entries. They are asked
        // again: now they can copy the entries from the new owner.
        if isUnowned { refusals = refusals.filter { $0.key.partition != number } }
        map.complete(number, target: target)
        continue
      }
      map.partitions[number].moves.removeAll { $0.target == target }
      guard outcome == .failed, key.move.source == nil else { continue }
      // The member has said that it does not have the partition's entries.
      let isLast =
        isUnowned && (map.partitions[number].away + map.partitions[number].eligible).allSatisfy { $0 == target }
      if isLast, absences.waitsForOperator { lacking[number] = target } else { map.partitions[number].forget(target) }
    }
    ended = []
    lacking = lacking.filter { map.partitions.indices.contains($0.key) && map.partitions[$0.key].holders.isEmpty }
    if isGivingUp { for (number, member) in lacking { map.partitions[number].forget(member) } }
    isGivingUp = false
  }

  /// Completes what a map says about the replicas of stores, after the planner has run.
  private mutating func finish(_ next: inout PlacementMap, after latest: PlacementMap, by rules: InSyncReplicaTracker) {
    next.noteDisks { replicaReports[$0]?.disk }
    // Without a map, members have told what is on their disks. Partitions that none of them has are lost.
    let isRebuilt = latest.version.epoch == 0 && latest.hasPast
    for (number, before) in latest.partitions.enumerated() {
      rules.finish(&next.partitions[number], after: before, copies: next.copies)
      if isRebuilt, before.away.isEmpty { next.partitions[number].lostAt = latest.version }
      // An owner of Shoal 0.3 acknowledges writes without regard to these fields.
      if let owner = next.partitions[number].owner, next.disks[owner] == nil {
        (next.partitions[number].eligible, next.partitions[number].majority) = ([], nil)
      }
      // The report that has ended majority answers must not end them again, once the owner has asked for them anew.
      let hasEndedMajority = before.majority != nil && next.partitions[number].majority == nil
      if next.partitions[number].holders != before.holders || next.copies != latest.copies || hasEndedMajority {
        changedAfter[number] = latest.version
      }
    }
    next.noteDisks { _ in nil }
    if let acknowledged, acknowledged <= latest.version { next.acknowledged = max(next.acknowledged, acknowledged) }
    hasPlanned = true
  }

  /// Describes the living members for the planner. Members that have never answered and have no partitions get weight
  /// 0: they may run without placement.
  ///
  /// - Parameter keepsTwo: whether a drained member keeps the second replicas if no other member can. Otherwise the last
  ///   member would acknowledge writes alone.
  private func nodes(
    _ living: [NodeID], at own: NodeID, for map: PlacementMap, _ members: [NodeID: Member],
    _ participants: Set<NodeID>, keepsTwo: Bool
  ) -> [PlacementPlanner.Node] {
    // With stores, a new member gets partitions only once it has reported its disk. Until then it may have no stores,
    // and would lose the entries.
    var participants = participants
    if configuration.hasStores {
      participants = participants.filter { $0 == own || replicaReports[$0] != nil }
    }
    for partition in map.partitions { participants.formUnion(partition.keepers + partition.moves.map(\.target)) }
    let candidates = living.filter(participants.contains).compactMap { members[$0] }
    let reserve = keepsTwo ? map.reserve(among: candidates) : nil
    return living.map { id in
      if let reserve, reserve.id == id {
        return .init(id: id, weight: reserve.weight, region: reserve.region, zone: reserve.zone, relief: .ownership)
      }
      let weight = participants.contains(id) ? members[id]?.placementWeight ?? 0 : 0
      let isLeaving = configuration.hasData && members[id]?.flags.contains(.leaving) == true
      return .init(
        id: id, weight: weight, region: members[id]?.region, zone: members[id]?.zone, isLeaving: isLeaving,
        relief: .init(for: members[id], configuration))
    }
  }

  /// Gives the partitions of restarted members to their new processes, which have the old names.
  ///
  /// - Returns: the members whose new processes do not have their replicas.
  private func reclaim(_ map: inout PlacementMap, _ members: [NodeID: Member], among living: Set<NodeID>) -> Set<NodeID>
  {
    var byName: [String: NodeID] = [:]
    for id in living { if let name = members[id]?.name { byName[name] = id } }
    var successors: [NodeID: NodeID] = [:]
    for id in Set(map.partitions.flatMap(\.keepers)).subtracting(living) {
      successors[id] = (members[id]?.name ?? map.names[id]).flatMap { byName[$0] }
    }
    // With stores, a new process can stand for the former one's replicas once it has reported which disk it has.
    let reported = successors.filter { !configuration.hasStores || replicaReports[$1] != nil }
    let heirs = reported.filter { id, successor in
      guard configuration.hasStores else { return true }
      guard let before = map.disks[id], let now = replicaReports[successor]?.disk else { return configuration.isOnDisk }
      return before == now
    }
    func inherited(_ ids: [NodeID], by next: [NodeID: NodeID]) -> [NodeID] {
      ids.map { next[$0] ?? $0 }.reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
    }
    for (number, var partition) in map.partitions.enumerated() {
      let former = partition.holders
      if configuration.hasData, !former.isEmpty, !former.contains(where: living.contains) {
        // The partition waits for the members that had complete copies, because unfinished copies lack some entries.
        (partition.holders, partition.moves, partition.away) = ([], [], former)
      }
      let restarted = partition.holders.filter { successors[$0] != nil }
      partition.away = inherited(partition.away + restarted, by: partition.holders.isEmpty ? heirs : successors)
      partition.holders.removeAll(where: restarted.contains)
      partition.eligible = inherited(partition.eligible, by: heirs)
      if let majority = partition.majority { partition.majority?.members = inherited(majority.members, by: heirs) }
      map.partitions[number] = partition
    }
    return Set(reported.keys).subtracting(heirs.keys)
  }

  // MARK: Copies of partitions that members are making

  /// Handles a member's report on a partition that it copies.
  ///
  /// - Returns: whether the map lists that copy.
  mutating func moved(_ report: PartitionMoveMessage, by target: NodeID, in latest: PlacementMap, at now: Duration)
    -> Bool
  {
    guard latest.partitions.indices.contains(report.partition),
      let move = latest.partitions[report.partition].moves.first(where: { $0.target == target && $0.id == report.move })
    else { return false }
    let key = PartitionMoveID(partition: report.partition, move: move)
    // A member copies one partition after the other, so its report on one partition also extends the deadlines of its
    // others.
    for other in latest.partitions.indices {
      for move in latest.partitions[other].moves where move.target == target {
        deadlines[PartitionMoveID(partition: other, move: move)] = now + configuration.moveTimeout
      }
    }
    switch report.outcome {
    case .progress: break
    case .failed: giveUp(key, isSilent: false, at: now)
    case .done: ended.append((key, .done))
    }
    return true
  }

  /// Sets a deadline for each copy of a partition that members are to make from now on, and removes the deadlines of
  /// copies that have ended.
  mutating func follow(_ map: PlacementMap, at now: Duration) {
    var next: [PartitionMoveID: Duration] = [:]
    for (number, partition) in map.partitions.enumerated() {
      for move in partition.moves {
        let key = PartitionMoveID(partition: number, move: move)
        next[key] = deadlines[key] ?? now + configuration.moveTimeout
      }
    }
    deadlines = next
  }

  mutating func giveUpLateMoves(at now: Duration) {
    let late = deadlines.filter { now >= $0.value }.keys.sorted { $0.partition < $1.partition }
    for key in late { giveUp(key, isSilent: true, at: now) }
  }

  private mutating func giveUp(_ key: PartitionMoveID, isSilent: Bool, at now: Duration) {
    deadlines[key] = nil
    // A silent member gets no partitions at all, but only for a short time: it may have been cut off for a while.
    let refusal = Refusal(partition: isSilent ? nil : key.partition, target: key.move.target)
    refusals[refusal] = now + (isSilent ? configuration.moveTimeout : Self.refusalTime)
    ended.append((key, isSilent ? nil : .failed))
    observer?.fail(isSilent ? .silent(key) : .failed(key))
  }
}
