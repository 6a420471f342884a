package import ShoalCore

/// Plans the next changes of a partition map. It replaces missing copies, then balances partitions and owners by
/// weight, and copies as little as possible.
///
/// The next plan always starts from the present map. A member that joins therefore takes just its share, and nothing
/// else moves. Members in one region share a partition only when there are too few regions, and likewise for zones.
///
/// ```
/// a member leaves ─▶ another member with a copy becomes the owner ─▶ a new copy is made ─▶ partitions are balanced
/// ```
package struct PlacementPlanner {
  /// A living member as the planner sees it.
  package struct Node: Sendable, Hashable {
    package let id: NodeID
    /// The member's share of the partitions, relative to other members: weight 2 gets twice as many as weight 1. With
    /// weight 0, a member gets none, and gives up those that it has.
    package fileprivate(set) var weight: Int
    package let region: String?
    package let zone: String?
    /// Whether the member is about to stop, perhaps for a restart. Its weight is 0, but its partitions are copied only
    /// as far as they would have fewer than two copies without it.
    package let isLeaving: Bool
    package fileprivate(set) var relief: Relief

    package init(
      id: NodeID, weight: Int = 1, region: String? = nil, zone: String? = nil, isLeaving: Bool = false,
      relief: Relief = .none
    ) {
      self.relief = relief
      self.region = region
      self.isLeaving = isLeaving
      self.id = id
      self.weight = weight
      self.zone = zone
    }
  }

  private(set) var nodes: [Node]
  let places: [NodeID: Int]
  /// How many copies a partition should have, the owner's included.
  package let copies: Int
  /// Whether partitions may move to make the members' loads more equal.
  var balances = true
  /// Copies that are being made of partitions outside of this plan.
  private var otherMoves: [PlacementMap.Move] = []
  /// The region in which one copy of each partition, the owner's, should be.
  private var preferredRegion: String?
  /// How many partitions one member copies at a time.
  private let movesPerTarget: Int
  /// Whether a partition without a living copy waits for members that had one, since they may return with its data.
  private let awaitsData: Bool
  /// Fewest copies of a partition. With fewer, new ones are made at once instead of waiting for absent members.
  private let leastHolders: Int
  /// Whether an absent member keeps its claim to a copy of a partition. `isAlone` is true when there is no other copy.
  private var isAwaited: (NodeID, _ isAlone: Bool) -> Bool
  /// Whether a member may get a partition. It may not for a while after it has failed to copy the partition.
  private(set) var mayTake: (Int, NodeID) -> Bool

  private(set) var partitions: [PlacementMap.Partition] = []
  /// Number of planned partitions of each node: those that it keeps, and those that it gets.
  private(set) var loads: [Int] = []
  private(set) var owned: [Int] = []
  private var incoming: [Int] = []

  /// - Parameters:
  ///   - undecided: how many further living members may soon take partitions. They count when the number of copies is
  ///     limited to the number of members.
  ///   - fewestCopies: the number of copies that a lack of members does not reduce. Writes then wait for more members.
  package init(
    nodes: [Node], undecided: Int = 0, copies: Int, fewestCopies: Int = 0, movesPerTarget: Int,
    awaitsData: Bool = false, leastHolders: Int = 0,
    isAwaited: @escaping (NodeID, Bool) -> Bool = { _, _ in false },
    mayTake: @escaping (Int, NodeID) -> Bool = { _, _ in true }
  ) {
    self.nodes = nodes
    places = Dictionary(nodes.enumerated().map { ($1.id, $0) }, uniquingKeysWith: { first, _ in first })
    let takers = nodes.count { $0.weight > 0 } + undecided
    self.copies = min(copies, max(takers, fewestCopies))
    self.movesPerTarget = movesPerTarget
    self.awaitsData = awaitsData
    self.leastHolders = leastHolders
    self.isAwaited = isAwaited
    self.mayTake = mayTake
  }

  /// Plans the shared partitions of a map, and those of each home of stores, each by themselves.
  ///
  /// - Parameters:
  ///   - home: the home of the shared partitions.
  ///   - absentRegions: partitions that are bound to one of these wait for all their absent replicas.
  package func plan(_ map: PlacementMap, home: StoreHome?, absentRegions: Set<String> = []) -> [PlacementMap.Partition]
  {
    var all = map.partitions
    for (numbers, home) in map.groups(sharedHome: home) {
      var planner = self
      planner.mayTake = { [mayTake] in mayTake(numbers.lowerBound + $0, $1) }
      planner.otherMoves = (all[..<numbers.lowerBound] + all[numbers.upperBound...]).flatMap(\.moves)
      switch home {
      case .bound(let region):
        for node in nodes.indices where nodes[node].region != region { planner.nodes[node].weight = 0 }
        if absentRegions.contains(region) { planner.isAwaited = { _, _ in true } }
      case .preferred(let region): planner.preferredRegion = region
      case nil: break
      }
      all.replaceSubrange(numbers, with: planner.plan(Array(all[numbers])))
    }
    return all
  }

  /// The partitions after the next changes; equal to `current` when there is nothing to do.
  package mutating func plan(_ current: [PlacementMap.Partition]) -> [PlacementMap.Partition] {
    partitions = current
    retirePoorReplicas()
    let mayCopy = !awaitsData || 2 * nodes.indices.count(where: isHealthyTaker) >= nodes.count { $0.weight > 0 }
    if !nodes.indices.contains(where: isHealthyTaker) { for node in nodes.indices { nodes[node].relief = .none } }
    count()
    for partition in partitions.indices { settle(partition) }
    count()
    for partition in partitions.indices where !isBlocked(partition) { replaceRetiring(partition) }
    for partition in partitions.indices where !isBlocked(partition) { fill(partition) }
    let regions = Set(nodes.lazy.filter { $0.weight > 0 }.map(\.region))
    // While members get their tags one after the other, the first ones would each look like a whole region.
    if mayCopy, regions.count > 1, !regions.contains(nil) || preferredRegion != nil {
      for partition in partitions.indices where !isBlocked(partition) { spread(partition) }
    }
    relieveOwners(mayCopy: mayCopy)
    if mayCopy, balances { even() }
    evenOwners()
    for partition in partitions.indices { renewMoves(partition) }
    return partitions
  }

  /// Sets the weight of poor replicas to 0, if the other members are enough for all copies. With data, those must also be
  /// at least half of the members.
  private mutating func retirePoorReplicas() {
    let poor = nodes.indices.filter { nodes[$0].weight > 0 && nodes[$0].relief == .replicas }
    let others = nodes.count { $0.weight > 0 } - poor.count
    guard others >= copies, others >= poor.count || !awaitsData else { return }
    for node in poor { nodes[node].weight = 0 }
  }

  private mutating func count() {
    loads = Array(repeating: 0, count: nodes.count)
    owned = loads
    incoming = loads
    for partition in partitions {
      for node in planned(partition).compactMap({ places[$0] }) { loads[node] += 1 }
      if let owner = partition.owner.flatMap({ places[$0] }) { owned[owner] += 1 }
    }
    for move in partitions.flatMap(\.moves) + otherMoves where move.source != nil {
      if let target = places[move.target] { incoming[target] += 1 }
    }
  }

  /// Whether the owner of a partition has to wait for absent replicas. No member can copy the partition meanwhile.
  func isBlocked(_ number: Int) -> Bool {
    !partitions[number].holders.isEmpty && !partitions[number].hasAllWrites { places[$0] != nil }
  }

  /// Whether a member is living, and has not said that it leaves.
  private func isStaying(_ id: NodeID) -> Bool { places[id].map { !nodes[$0].isLeaving } ?? false }

  /// Members that have a copy once all moves of the partition are complete.
  private func planned(_ partition: PlacementMap.Partition) -> [NodeID] {
    partition.holders.filter { holder in !partition.moves.contains { $0.replaced == holder } }
      + partition.moves.map(\.target)
  }

  // MARK: Members that have gone, or come back

  /// Removes members that are gone from a partition, and lets returning members copy the partition again.
  private mutating func settle(_ number: Int) {
    var partition = partitions[number]
    for holder in partition.holders where places[holder] == nil && !partition.away.contains(holder) {
      partition.away.append(holder)
    }
    let hadOwner = partition.owner
    partition.holders.removeAll { places[$0] == nil }
    if hadOwner != partition.owner, partition.holders.count > 1 {
      putFirst(leastOwning(partition.holders), in: &partition)
    }
    // A member that leaves gets no copy. It starts a partition that has no owner, though, to hand it over afterwards.
    let isOwned = partition.owner != nil
    func isPresent(_ id: NodeID) -> Bool { isOwned ? isStaying(id) : places[id] != nil }
    let mayCopy = !isOwned || partition.hasAllWrites { places[$0] != nil }
    partition.moves.removeAll { !isPresent($0.target) || !mayCopy }
    for place in partition.moves.indices {
      if let replaced = partition.moves[place].replaced, !partition.holders.contains(replaced) {
        partition.moves[place].replaced = nil
      }
    }
    let keepsEntries = !isOwned && leastHolders > 0
    for returned in partition.away where mayCopy && isPresent(returned) && mayTake(number, returned) {
      if planned(partition).count < max(copies, keepsEntries ? 1 : 0), !planned(partition).contains(returned) {
        partition.moves.append(.init(target: returned, source: partition.owner))
      }
    }
    // A returning member keeps its claim to the partition until its copy is complete: it may fail again before that.
    // While the partition has no owner, the member may be the only one with its entries.
    partition.away.removeAll { id in
      guard isPresent(id) else { return !isAwaited(id, !isOwned) }
      return !keepsEntries && !partition.moves.contains { $0.target == id }
    }
    partitions[number] = partition
    renewMoves(number)
  }

  /// Restarts copies whose source no longer has the partition. With stores, the source must be the owner: a new owner
  /// would otherwise answer changes without waiting for the target.
  private mutating func renewMoves(_ number: Int) {
    let (owner, holders) = (partitions[number].owner, partitions[number].holders)
    for place in partitions[number].moves.indices {
      let source = partitions[number].moves[place].source
      let isValid = leastHolders > 0 && owner != nil ? source == owner : source.map(holders.contains) ?? true
      guard !isValid else { continue }
      partitions[number].moves[place].source = owner
      partitions[number].moves[place].id = 0
    }
  }

  /// The holder that should become the owner: a healthy one, in the preferred region, and with few partitions for its
  /// weight.
  func leastOwning(_ holders: [NodeID]) -> NodeID {
    holders.min { left, right in
      guard let left = places[left], let right = places[right] else { return false }
      if nodes[left].relief != nodes[right].relief { return nodes[left].relief < nodes[right].relief }
      if isPreferred(left) != isPreferred(right) { return isPreferred(left) }
      return owned[left] * nodes[right].weight < owned[right] * nodes[left].weight
    } ?? holders[0]
  }

  private func putFirst(_ holder: NodeID, in partition: inout PlacementMap.Partition) {
    guard let place = partition.holders.firstIndex(of: holder) else { return }
    partition.holders.swapAt(0, place)
  }

  // MARK: Choosing members for copies of a partition

  /// Moves a partition away from members of weight 0, for instance because they drain.
  private mutating func replaceRetiring(_ number: Int) {
    // Another member with a copy becomes the owner at once: the present owner may be about to leave.
    if let owner = partitions[number].owner, !isTaker(owner) {
      let others = partitions[number].holders.filter(isTaker)
      if !others.isEmpty { putFirst(leastOwning(others), in: &partitions[number]) }
    }
    for holder in partitions[number].holders {
      guard let node = places[holder], nodes[node].weight == 0, copies > 0 else { continue }
      guard !nodes[node].isLeaving else {
        release(holder, from: number)
        continue
      }
      guard !partitions[number].moves.contains(where: { $0.replaced == holder }) else { continue }
      if planned(partitions[number]).count > copies {
        // The last member with a copy stays until another member has copied its entries.
        if partitions[number].holders.count > 1 { partitions[number].holders.removeAll { $0 == holder } }
      } else if let target = emptiest(for: number, besides: holder), hasRoom(target) {
        move(number, to: target, replacing: holder)
      }
    }
  }

  /// Takes a member that leaves out of a partition, once two members that stay have a copy. It keeps its claim like a
  /// member that has crashed, so that a restart moves no data.
  private mutating func release(_ holder: NodeID, from number: Int) {
    let (least, moves) = (min(StoreSettings.leastCopies, copies), partitions[number].moves)
    if partitions[number].holders.count(where: isTaker) >= least {
      partitions[number].holders.removeAll { $0 == holder }
      partitions[number].away.append(holder)
      for place in moves.indices where moves[place].replaced == holder {
        partitions[number].moves[place].replaced = nil
      }
    } else if planned(partitions[number]).count(where: isTaker) < least,
      !moves.contains(where: { $0.replaced == holder }),
      let target = emptiest(for: number, besides: holder), hasRoom(target)
    {
      move(number, to: target, replacing: holder)
    }
  }

  /// Finds members for missing copies of a partition, and removes surplus copies.
  private mutating func fill(_ number: Int) {
    while planned(partitions[number]).count > copies, partitions[number].moves.isEmpty,
      partitions[number].holders.count > 1, copies > 0, partitions[number].holders.allSatisfy(isStaying)
    {
      let holder = partitions[number].holders.removeLast()
      if let node = places[holder] { loads[node] -= 1 }
    }
    let holders = partitions[number].holders.count
    // A member that is returning has all entries, and others copy from it later. Until then, no other member starts
    // with an empty copy.
    if holders == 0, awaitsData, !partitions[number].away.isEmpty || !partitions[number].moves.isEmpty { return }
    let isUrgent = holders == 0 ? !awaitsData : holders < leastHolders
    let awaited = isUrgent ? 0 : partitions[number].away.count { !isStaying($0) }
    while planned(partitions[number]).count + awaited < copies {
      // A member that was to give up its copy keeps it instead, so that nothing is copied.
      if let place = partitions[number].moves.firstIndex(where: { isTaker($0.replaced) }) {
        if let kept = partitions[number].moves[place].replaced.flatMap({ places[$0] }) { loads[kept] += 1 }
        partitions[number].moves[place].replaced = nil
        continue
      }
      guard let target = emptiest(for: number, besides: nil),
        partitions[number].holders.isEmpty || hasRoom(target)
      else { return }
      move(number, to: target, replacing: nil)
    }
  }

  /// Whether a member can get partitions: it is living, and its weight is above 0.
  private func isTaker(_ id: NodeID?) -> Bool { id.flatMap { places[$0] }.map { nodes[$0].weight > 0 } ?? false }

  func hasRoom(_ node: Int) -> Bool { incoming[node] < movesPerTarget }

  mutating func move(_ number: Int, to target: Int, replacing replaced: NodeID?) {
    // Members copy from the owner, since it has every change.
    let source = partitions[number].owner
    partitions[number].moves.append(.init(target: nodes[target].id, source: source, replaced: replaced))
    loads[target] += 1
    if source != nil { incoming[target] += 1 }
    if let replaced, let node = places[replaced] { loads[node] -= 1 }
  }

  /// The member that should get a partition: if possible in a region, or else a zone, without a copy, and with the lowest
  /// load for its weight.
  ///
  /// - Parameter candidates: the members to choose from; nil for all.
  func emptiest(for number: Int, besides replaced: NodeID?, among candidates: [Int]? = nil) -> Int? {
    let planned = planned(partitions[number])
    let others = others(planned, besides: replaced)
    var best: (node: Int, crowd: (Int, Int))?
    for node in candidates ?? Array(nodes.indices) where nodes[node].weight > 0 {
      let crowd = crowd(node, among: others)
      if let best {
        guard crowd < best.crowd || crowd == best.crowd && isBetter(node, than: best.node, for: number) else {
          continue
        }
      }
      guard !planned.contains(nodes[node].id), !partitions[number].holders.contains(nodes[node].id),
        mayTake(number, nodes[node].id)
      else { continue }
      best = (node, crowd)
    }
    return best?.node
  }

  /// Whether a member has less load for its weight than another one. A hash that differs for each partition breaks
  /// ties. Each member thus shares partitions with many others, and these share the work when it dies.
  private func isBetter(_ node: Int, than other: Int, for number: Int) -> Bool {
    let (left, right) = ((loads[node] + 1) * nodes[other].weight, (loads[other] + 1) * nodes[node].weight)
    func draw(_ node: Int) -> UInt64 { StableHash.combine(nodes[node].id.low, UInt64(number)) }
    return left < right || left == right && draw(node) < draw(other)
  }

  func others(_ holders: [NodeID], besides replaced: NodeID?) -> [Int] {
    holders.compactMap { $0 == replaced ? nil : places[$0] }
  }

  func isPreferred(_ node: Int) -> Bool { preferredRegion != nil && nodes[node].region == preferredRegion }

  /// How many of a partition's other copies are in a member's region, and how many in its zone. The lower, the better
  /// the member suits the partition. A preferred region without a copy counts as -1. A member without a region may be
  /// in any.
  func crowd(_ node: Int, among others: [Int]) -> (region: Int, zone: Int) {
    let (region, zone) = (nodes[node].region, nodes[node].zone)
    let inRegion = others.count { region == nil || nodes[$0].region ?? region == region }
    let isMissing = isPreferred(node) && !others.contains(where: isPreferred)
    let inZone = zone == nil ? 0 : others.count { nodes[$0].region == region && nodes[$0].zone == zone }
    return (isMissing ? -1 : inRegion, inZone)
  }

  /// Moves one copy of a partition to a region that has fewer of them, as after a new region has joined. When the copies
  /// are in place, makes the copy in the preferred region the owner.
  private mutating func spread(_ number: Int) {
    let holders = partitions[number].holders
    guard partitions[number].moves.isEmpty, holders.count == copies, holders.allSatisfy(isTaker) else { return }
    for holder in holders.reversed() {
      let others = others(holders, besides: holder)
      guard let from = places[holder], crowd(from, among: others).region > (preferredRegion == nil ? 0 : -1),
        let target = emptiest(for: number, besides: holder),
        crowd(target, among: others).region < crowd(from, among: others).region
      else { continue }
      if hasRoom(target) { move(number, to: target, replacing: holder) }
      return
    }
    guard let owner = holders.first.flatMap({ places[$0] }), !isPreferred(owner),
      let next = places[leastOwning(holders)], isPreferred(next)
    else { return }
    handOver(number, to: next)
  }

  /// Makes a member that has a copy of a partition its owner.
  mutating func handOver(_ number: Int, to next: Int) {
    if let owner = partitions[number].owner.flatMap({ places[$0] }) { owned[owner] -= 1 }
    owned[next] += 1
    putFirst(nodes[next].id, in: &partitions[number])
  }
}
