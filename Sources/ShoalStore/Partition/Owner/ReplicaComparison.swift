import ShoalCore

/// How an owner that starts from its disk compares it with other members' disks, before it answers calls.
///
/// After all members have stopped, any of them may return with an older disk than the others: a backup, or a copy of
/// its machine. The latest disk wins.
///
/// Replicas in memory are compared in this way as well, where the former owner has answered changes that only a majority
/// of the replicas had; see `LogPosition`.
struct ReplicaComparison {
  /// Longest wait for reports of members whose replicas the owner can do without. They may still be starting.
  private static let patience = Duration.seconds(5)
  /// Longest wait for the report of a former replica whose member is living. Its connection may be slow, but it may
  /// also have restarted without stores.
  private static let patienceWithReplicas = Duration.seconds(30)
  /// Timeout of a request for another member's entries.
  static let fetchTime = Duration.seconds(5)

  /// Longest wait for the report of a member that has no replica according to the partition map, after it was first asked.
  /// It may keep no entries at all.
  private static let patienceWithWitnesses = Duration.seconds(2)

  /// When the owner began to wait for the present reports.
  private var begun: Duration
  /// Position of the owner's entries in the partition's history.
  let place: Lineage.Place
  /// Whether the owner lacks some entries. A complete replica that ends with the same change then counts as later.
  private(set) var hasGaps: Bool
  /// Whether the owner's entries come from its disk. Otherwise they are a replica that may lack the latest changes.
  let isOfDisks: Bool
  /// Whether the partition restarts after a loss of entries. Any member's entries are then better than none.
  private let isAfterLoss: Bool
  /// The latest reports of other members on which changes they have.
  private(set) var states: [NodeID: ReplicaStatus] = [:]
  /// When members that have no replica according to the partition map were asked for a report: the first time and the last
  /// time.
  private var asked: [NodeID: (first: Duration, last: Duration)] = [:]
  /// The member whose entries this owner is taking over.
  private(set) var source: NodeID?

  init(from place: Lineage.Place, hasGaps: Bool, isAfterLoss: Bool, at now: Duration) {
    (begun, self.place, self.hasGaps, isOfDisks, self.isAfterLoss) = (now, place, hasGaps, true, isAfterLoss)
  }

  /// Begins to compare a replica in memory with the replicas of other members.
  ///
  /// - Parameter lineage: the history of the replica before this member became the owner.
  init(from reach: LogPosition, of lineage: Lineage, at now: Duration) {
    (begun, place, hasGaps, isOfDisks) = (now, lineage.place(of: reach.version), !reach.isExact, false)
    isAfterLoss = false
  }

  mutating func note(_ state: ReplicaStatus, of member: NodeID) {
    // Gives up the present source if it has dropped the partition, since it can no longer send the entries.
    if member == source, let before = states[member]?.place, state.place.map({ $0 < before }) ?? true { source = nil }
    states[member] = state
  }

  /// Drops all reports, and gives the members the full time to send new ones.
  mutating func forgetReports(at now: Duration) { (states, asked, begun) = ([:], [:], now) }

  /// Whether the owner has heard from enough replicas to find every write that was acknowledged by majority.
  /// Complete replicas count at once, since `isComplete` waits for them. A chosen source has all of those writes.
  ///
  /// - Parameter living: the other living members. Nothing can be fetched from a dead member, so its report counts only if
  ///   it shows no write that the owner lacks.
  func hasHeardEnough(for partition: PlacementMap.Partition, living: [NodeID]) -> Bool {
    guard source == nil else { return true }
    return partition.hasAllWrites { id in
      guard let state = states[id] else { return false }
      return living.contains(id) || state.place != nil && !isAhead(state)
    }
  }

  /// Whether a report shows writes that the owner may lack.
  private func isAhead(_ state: ReplicaStatus) -> Bool {
    state.place.map { $0 > place || hasGaps && state.isExact && $0 == place } ?? false
  }

  /// Whether enough members have reported to compare their disks.
  ///
  /// - Parameters:
  ///   - complete: members that must have reported in any case, since the owner cannot serve without them.
  ///   - returned: living members that had a replica before the owner started. They are the likeliest to have later entries.
  ///   - others: members that may come back, or get the partition.
  ///   - witnesses: members that have no replica according to the partition map, but may have one on disk.
  ///   - isFull: whether all members that vote for coordinators are living.
  func isComplete(
    complete: [NodeID], returned: [NodeID], others: [NodeID], witnesses: [NodeID], isFull: Bool, at now: Duration
  ) -> Bool {
    func haveTold(_ members: [NodeID]) -> Bool { members.allSatisfy { states[$0] != nil } }
    guard haveTold(complete), !isOfDisks || haveTold(returned) || now >= begun + Self.patienceWithReplicas else {
      return false
    }
    return !isOfDisks || now >= begun + Self.patience
      || isFull && haveTold(others)
        && witnesses.allSatisfy { id in
          states[id] != nil || asked[id].map { now >= $0.first + Self.patienceWithWitnesses } ?? false
        }
  }

  /// Selects the members to ask next among those that have no replica according to the partition map, but may have one on
  /// disk.
  mutating func witnessesToAsk(among witnesses: [NodeID], in context: inout StoreContext) -> [NodeID] {
    let now = context.now
    let next = witnesses.filter { id in
      guard states[id] == nil else { return false }
      return asked[id].map {
        now >= $0.last + PartitionOwner.openInterval && context.checkHandled(id, allSentBy: $0.last)
      } ?? true
    }
    for id in next { asked[id] = (asked[id]?.first ?? now, now) }
    return next
  }

  /// The member with the latest entries, if they are later than the owner's and share their history.
  ///
  /// - Parameters:
  ///   - followers: members that have a replica according to the partition map, or are getting one.
  ///   - former: former replicas that may have acknowledged a write by majority.
  func latest(of lineage: Lineage, among followers: [FollowerProgress], former: [NodeID]) -> NodeID? {
    let known = states.compactMap { id, state -> (id: NodeID, place: Lineage.Place, isExact: Bool)? in
      let isExact = state.isExact
      guard let history = state.history, let reached = state.place, isAhead(state) else { return nil }
      if isOfDisks { return isAfterLoss || history.isRelated(to: lineage) ? (id, reached, isExact) : nil }
      // A former owner that returns has changes that no other member has. While a later owner undoes them, a member
      // before release 0.7 still has the results of their calls.
      guard former.contains(id) || followers.contains(where: { $0.id == id && ($0.isComplete || isExact) }),
        history.contains(place.version, of: place.ownerEpoch)
      else { return nil }
      return (id, reached, isExact)
    }
    // Of replicas that go equally far, an exact one wins. The ID only makes the choice repeatable.
    return known.max { ($0.place, $0.isExact ? 1 : 0, $0.id) < ($1.place, $1.isExact ? 1 : 0, $1.id) }?.id
  }

  /// Whether the owner lacks changes that were confirmed to callers, and not only changes that were under way when all
  /// members stopped.
  func isBehind(_ source: NodeID) -> Bool {
    isOfDisks && !hasGaps && !isAfterLoss && states[source].map { $0.settled > place.version } ?? false
  }

  mutating func begin(with source: NodeID) { self.source = source }

  /// Gives up on the member whose entries this owner was taking over, because that member has not sent them.
  mutating func giveUpSource() {
    if let source { states[source] = nil }
    source = nil
    // Some of that member's entries may have arrived.
    if !isOfDisks { hasGaps = true }
  }

  /// How much longer entries live by the other members' clocks than by this member's: the median over all members, or
  /// the larger value of two members.
  func difference(to replica: PartitionReplica, at now: Duration) -> Duration {
    let others = states.values.compactMap { state -> Duration? in
      guard let sample = state.sample, sample.rest > .zero, let entry = replica.entries[sample.key],
        entry.version == sample.version
      else {
        return nil
      }
      return entry.end.map { sample.rest - ($0 - now) }
    }
    let all = (others + [.zero]).sorted()
    return all[all.count / 2]
  }
}
