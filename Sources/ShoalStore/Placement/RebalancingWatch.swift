import ShoalCore

/// Finds out from successive partition maps when partitions begin to move, why, and when the last one has moved.
///
/// Every member has the partition maps, so this needs no messages.
///
/// ```
/// a partition gets another member ─▶ begun ─▶ maps with moves ─▶ a second without any ─▶ ended
/// ```
struct RebalancingWatch {
  /// Time without moves after which a rebalancing has ended. Members that start one after another thus cause a single
  /// rebalancing.
  private static let calm = Duration.seconds(1)
  /// Maximum number of causes. Further ones are left out.
  private static let causeLimit = 100

  private let configuration: PlacementConfiguration
  /// The latest partition map; nil before the first one.
  private var latest: PlacementMap?
  /// The rebalancing under way; nil when there is none.
  private var current: PlacementMap.Rebalancing?
  private var begunAt = Duration.zero
  /// When a partition last began to move, or had moved.
  private var movedAt = Duration.zero
  /// Partitions that have moved since `begunAt`, or are moving.
  private var moved: Set<Int> = []
  private var isMoving = false
  /// Names of known members that have given up their partitions.
  private var retired: Set<String> = []

  init(_ configuration: PlacementConfiguration) { self.configuration = configuration }

  /// When the rebalancing under way ends, unless more partitions move; nil when there is none, or partitions are
  /// moving.
  var nextDeadline: Duration? { current == nil || isMoving ? nil : movedAt + Self.calm }

  /// Returns the rebalancing that has ended; nil when none has.
  mutating func end(at now: Duration) -> PlacementMap.Rebalancing? {
    guard let nextDeadline, now >= nextDeadline, var ended = current else { return nil }
    ended.partitions = moved.count
    ended.duration = movedAt - begunAt
    (current, moved) = (nil, [])
    return ended
  }

  /// Compares a new partition map with the one before. Returns the rebalancing that has begun with it; nil when none
  /// has.
  ///
  /// - Parameter members: all present and former members.
  mutating func follow(
    _ map: PlacementMap, _ members: [NodeID: Member], at now: Duration
  ) -> PlacementMap.Rebalancing? {
    // The first map that a new member gets may already contain moves. They count as begun now, since earlier maps are
    // not known.
    let former = latest ?? map.withoutMoves
    latest = map
    let begun = zip(map.partitions.indices, zip(former.partitions, map.partitions)).filter { _, pair in
      pair.1.hasNewMember(since: pair.0)
    }
    moved.formUnion(begun.map(\.0))
    if isMoving || !begun.isEmpty { movedAt = now }
    isMoving = moved.contains { map.partitions.indices.contains($0) && !map.partitions[$0].moves.isEmpty }
    guard !begun.isEmpty else { return nil }
    let isFirst = current == nil
    var rebalancing =
      current ?? PlacementMap.Rebalancing(causes: [], partitions: moved.union(planned(in: map, members)).count)
    for cause in causes(from: former, to: map, members) {
      rebalancing.causes.removeAll { $0.name == cause.name }
      if rebalancing.causes.count < Self.causeLimit { rebalancing.causes.append(cause) }
    }
    current = rebalancing
    guard isFirst else { return nil }
    begunAt = now
    return rebalancing
  }

  /// Partitions that the rebalancing will have moved in the end. Each member copies only a few at a time, so the map
  /// shows just the first ones.
  private func planned(in map: PlacementMap, _ members: [NodeID: Member]) -> [Int] {
    guard isMoving else { return [] }
    let present = Set(map.partitions.flatMap { $0.holders + $0.moves.map(\.target) })
    let planner = PlacementPlanner(
      nodes: present.sorted().map {
        .init(
          id: $0, weight: members[$0]?.placementWeight ?? 1, region: members[$0]?.region, zone: members[$0]?.zone,
          relief: .init(for: members[$0], configuration))
      }, copies: map.copies, movesPerTarget: .max, awaitsData: configuration.hasData,
      leastHolders: configuration.hasStores ? StoreSettings.leastCopies : 0, isAwaited: { _, _ in true })
    let next = planner.plan(map, home: configuration.home)
    return next.indices.filter { map.partitions[$0].hasBeenPlaced && !next[$0].moves.isEmpty }
  }

  // MARK: Finding out which members have come or gone

  private mutating func causes(
    from former: PlacementMap, to map: PlacementMap, _ members: [NodeID: Member]
  ) -> [PlacementMap.Rebalancing.Cause] {
    func name(_ id: NodeID) -> String { map.names[id] ?? former.names[id] ?? members[id]?.name ?? id.short }
    let (before, after) = (former.takers, map.takers)
    let (wereAway, areAway) = (former.absentees, map.absentees)
    let (namesBefore, namesAfter) = (Set(before.union(wereAway).map(name)), Set(after.map(name)))
    retired.formIntersection(members.values.map(\.name))
    var causes = after.subtracting(before).map { id in
      let isKnown = retired.remove(name(id)) != nil || namesBefore.contains(name(id))
      return PlacementMap.Rebalancing.Cause(member: id, name: name(id), change: isKnown ? .returned : .joined)
    }
    // Members that have lost their partitions, and absent members that no longer get theirs back when they return.
    let gone = before.union(wereAway.subtracting(areAway)).subtracting(after).filter { !namesAfter.contains(name($0)) }
    let retiring = map.partitions.flatMap { $0.moves.compactMap(\.replaced) }.filter {
      members[$0]?.givesUpPartitions == true
    }
    for id in gone.union(retiring) {
      guard let change = Self.loss(of: members[id], isAway: areAway.contains(id)) else { continue }
      retired.insert(name(id))
      causes.append(.init(member: id, name: name(id), change: change))
    }
    return causes.sorted { ($0.name, $0.member) < ($1.name, $1.member) }
  }

  /// Why a member loses partitions; nil when they only move to members that have fewer.
  private static func loss(of member: Member?, isAway: Bool) -> PlacementMap.Rebalancing.Change? {
    guard let member, member.status != .dead else { return .died }
    if member.status == .left || member.flags.contains(.leaving) { return .left }
    if member.givesUpPartitions { return .drained }
    return isAway || member.status == .suspect ? .silent : nil
  }
}

extension Member {
  fileprivate var givesUpPartitions: Bool { placementWeight == 0 || !impairments.isEmpty }
}

extension PlacementMap {
  fileprivate var withoutMoves: PlacementMap {
    var map = self
    for number in map.partitions.indices { map.partitions[number].moves = [] }
    return map
  }

  /// Members that have partitions once all moves are complete.
  fileprivate var takers: Set<NodeID> {
    Set(
      partitions.flatMap { partition in
        partition.holders.filter { holder in !partition.moves.contains { $0.replaced == holder } }
          + partition.moves.map(\.target)
      })
  }

  /// Absent members that get partitions back if they return soon.
  fileprivate var absentees: Set<NodeID> { Set(partitions.flatMap(\.away)).subtracting(takers) }
}

extension PlacementMap.Partition {
  /// Whether any member has a copy of this partition, or had one before.
  fileprivate var hasBeenPlaced: Bool { !holders.isEmpty || !away.isEmpty }

  /// Whether a member gets a copy of this partition that had none in the former map. False while a partition gets its
  /// very first members.
  fileprivate func hasNewMember(since former: Self) -> Bool {
    let known = former.holders + former.moves.map(\.target)
    return former.hasBeenPlaced && (holders + moves.map(\.target)).contains { !known.contains($0) }
  }
}
