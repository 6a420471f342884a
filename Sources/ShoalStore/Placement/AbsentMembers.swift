import ShoalCore

/// What the coordinator knows about members that the partition map names, but that do not run or do not report: since
/// when they are away, whether they have restarted, and for how long partitions wait for them.
struct AbsentMembers {
  /// Time after which an absent owner's permission to answer calls has certainly run out.
  private static let permissionTime = OwnerPermit.span * 6 / 5

  private let configuration: PlacementConfiguration
  private var since: [NodeID: Duration] = [:]
  /// Absent members whose processes have certainly ended, since they have said goodbye or have restarted.
  private var ended: Set<NodeID> = []
  /// Absent members that have restarted without their replicas.
  private var replaced: Set<NodeID> = []
  /// Absent members that an operator has evicted or given up.
  private var abandoned: Set<NodeID> = []
  /// For regions to which partitions are bound: when each last had no member that could take them.
  private var emptyAt: [String: Duration] = [:]

  init(_ configuration: PlacementConfiguration) { self.configuration = configuration }

  /// Time for which an absent member keeps its partitions.
  private var returnTime: Duration {
    configuration.hasStores ? max(configuration.returnTime, Self.permissionTime) : configuration.returnTime
  }

  /// Time for which a partition waits for the only replicas with all its entries; nil for ever.
  private var lossTime: Duration? {
    configuration.isOnDisk ? configuration.lostPartitionWait.map { max($0, returnTime) } : returnTime
  }

  /// Whether only an operator lets a partition restart without its entries.
  var waitsForOperator: Bool { lossTime == nil }

  /// Takes the members that are absent now.
  ///
  /// - Parameters:
  ///   - leaving: those of them that still run. Their time begins when they are gone.
  ///   - replaced: those of them whose names belong to new processes without their replicas.
  mutating func follow(
    _ absent: Set<NodeID>, leaving: Set<NodeID>, replaced: Set<NodeID>, _ members: [NodeID: Member], at now: Duration
  ) {
    since = Dictionary(uniqueKeysWithValues: absent.map { ($0, leaving.contains($0) ? now : since[$0] ?? now) })
    self.replaced = self.replaced.union(replaced).intersection(absent)
    ended = absent.filter { ended.contains($0) || replaced.contains($0) || members[$0]?.leaveReason == .left }
    abandoned = absent.filter { abandoned.contains($0) || members[$0]?.leaveReason == .evicted }
  }

  /// Takes the regions that have no member for the partitions that are bound to them.
  ///
  /// - Returns: the regions whose partitions wait for all absent replicas: those, since a restart would gain nothing, and
  ///   regions that have come back within `returnTime`, since their members return one after the other.
  mutating func absentRegions(empty: [String], at now: Duration) -> Set<String> {
    emptyAt = emptyAt.filter { now < $0.value + returnTime }
    for region in empty { emptyAt[region] = now }
    return Set(emptyAt.keys)
  }

  /// Ends the wait for all members that are absent now.
  mutating func abandonAll() { abandoned = Set(since.keys) }

  /// Whether an absent member gets its partitions back if it returns now. No partition waits for an evicted member,
  /// once its permission to answer has run out.
  func keepsClaim(_ id: NodeID, at now: Duration) -> Bool {
    guard let since = since[id], now < since + returnTime else { return false }
    return !abandoned.contains(id) || configuration.hasStores && now < since + Self.permissionTime
  }

  func standing(of id: NodeID, at now: Duration) -> InSyncReplicaTracker.Standing {
    guard let since = since[id] else { return .living }
    if configuration.hasStores, !ended.contains(id), now < since + Self.permissionTime { return .permitted }
    guard !abandoned.contains(id) else { return .lost }
    guard let lossTime else { return .awaited }
    return replaced.contains(id) || now >= since + lossTime ? .lost : .awaited
  }

  /// When the standing or the claim of an absent member changes next.
  func nextDeadline(after now: Duration) -> Duration? {
    let spans = [returnTime, lossTime, configuration.hasStores ? Self.permissionTime : nil].compactMap(\.self)
    return since.values.flatMap { since in spans.map { since + $0 } }.filter { $0 > now }.min()
  }
}
