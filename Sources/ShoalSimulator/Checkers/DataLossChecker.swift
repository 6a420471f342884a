import ShoalCore
import ShoalStore

/// Records the losses of entries that partition maps report, so that each can be checked against what has happened.
///
/// The checkers of stores excuse a missing write only after such a report. A report is right only in the cases of
/// "What holds" in docs/guides/STORES.md; `World.isExplained` has them.
struct DataLossChecker {
  /// A partition that has restarted without some of its entries.
  struct Loss {
    let partition: Int
    let time: Duration
    /// The replicas that had every acknowledged write between them. All of them must be gone.
    let replicas: [(id: NodeID, name: String)]
    /// The holders of later maps that were offered, but that no member has used. A new coordinator must assume that
    /// such a map was in force, so its holders count as the replicas in sync as well.
    let offered: [[NodeID]]
    /// Whether the partition had one copy, which was at any one of `replicas`.
    let isSingle: Bool
    /// How long the partition has waited for them.
    let waited: Duration
    /// Whether any write had been acknowledged. A replica without any cannot be told from a missing one.
    let hadWrites: Bool
    /// When the map before came into force.
    let formerMapAt: Duration
  }

  private struct Record {
    /// The holders of the latest map by which writes could be acknowledged.
    var replicas: [(id: NodeID, name: String)] = []
    /// When a later map ended that; nil while none has.
    var stoppedAt: Duration?
    /// Other sets of two or more holders in maps that were offered since.
    var offered: [[NodeID]] = []
    var latest = PlacementMap.Partition()
    var owners = 0
    var isSingle = false
  }

  private var records: [Record] = []
  private(set) var losses: [Loss] = []
  private var latestMapAt = Duration.zero

  /// Number of owners after which replicas may have no common history left; see `Lineage`.
  private static let ownerLimit = 16

  /// Takes a map that may never come into force. The next coordinator must assume that its holders have acknowledged
  /// writes without other members.
  mutating func offer(_ map: PlacementMap) {
    guard records.count == map.partitions.count else { return }
    for (number, partition) in map.partitions.enumerated() where partition.holders.count > 1 {
      records[number].offered.append(partition.holders)
    }
    guard map.copies == 1 else { return }
    for (number, partition) in map.partitions.enumerated() where !partition.holders.isEmpty && !records[number].isSingle
    {
      records[number].replicas = partition.holders.map { ($0, map.names[$0] ?? "") }
    }
  }

  /// Takes the next partition map. Returns the partitions for which it reports a new loss.
  mutating func follow(_ map: PlacementMap, at now: Duration, hasWrites: (Int) -> Bool) -> [Int] {
    if records.count != map.partitions.count { records = map.partitions.map { _ in Record() } }
    let formerMapAt = exchange(&latestMapAt, with: now)
    return map.partitions.indices.filter { number in
      let (partition, record) = (map.partitions[number], records[number])
      records[number].latest = partition
      if partition.owner != nil, partition.owner != record.latest.owner { records[number].owners += 1 }
      if partition.holders.count >= (map.copies == 1 ? 1 : 2) {
        // A single copy may have moved in a map that no member has used, and from which a new coordinator goes on.
        let targets = map.copies == 1 ? partition.moves.map(\.target) : []
        records[number].replicas = (partition.holders + targets).map { ($0, map.names[$0] ?? "") }
        records[number].isSingle = map.copies == 1
        records[number].stoppedAt = nil
        // Maps that were offered after this one may still count.
        records[number].offered = record.offered.reversed().prefix { $0 != partition.holders }.reversed()
      } else if record.stoppedAt == nil {
        records[number].stoppedAt = now
      }
      guard partition.lostAt != nil, partition.lostAt != record.latest.lostAt else { return false }
      // After writes by majority, the replicas that remain may lack one.
      let remaining = (partition.holders + (partition.majority?.members ?? [])).map { map.names[$0] }
      let replicas = record.replicas.filter { !remaining.contains($0.name) }
      losses.append(
        Loss(
          partition: number, time: now, replicas: replicas, offered: record.offered, isSingle: record.isSingle,
          waited: now - (record.stoppedAt ?? now),
          hadWrites: hasWrites(number), formerMapAt: formerMapAt))
      return true
    }
  }

  /// Whether a member may have to set entries of a partition aside.
  func explainsSettingAside(in partition: Int) -> Bool {
    losses.contains { $0.partition == partition } || records[partition].owners > Self.ownerLimit
  }
}

extension World {
  /// Whether faults explain a loss: each replica has lost its disk or its memory, was evicted, or was away for longer
  /// than partitions wait. Members that had handed everything over and left before the loss explain nothing.
  func isExplained(_ loss: DataLossChecker.Loss, _ configuration: PlacementConfiguration) -> Bool {
    guard loss.hadWrites else { return true }
    // No coordinator can rule out later maps once the only voter has lost its own, so the next map reports every partition.
    if let mapLostAt, loss.formerMapAt <= mapLostAt, mapLostAt <= loss.time { return true }
    let processes = loss.replicas.compactMap { nodeByID[$0.id].map { nodes[Int($0)] } }
    func hadLeft(_ node: SimulatedNode) -> Bool {
      node.hasHandedOver && node.endedAt.map { SimulationClock.elapsed(at: $0) <= loss.time } == true
    }
    guard processes.isEmpty || !processes.allSatisfy(hadLeft) else { return false }
    // Clocks run fast by up to a twentieth, and a map takes time to come into force.
    let wait = configuration.isOnDisk ? configuration.lostPartitionWait : max(configuration.returnTime, .seconds(12))
    if let wait, loss.waited >= wait * 3 / 4 { return true }
    func isLost(_ node: SimulatedNode) -> Bool {
      evicted.contains(node.name)
        || (configuration.isOnDisk ? wiped.contains(node.name) : node.state == .crashed || node.state == .stopped)
    }
    let lost = processes.count(where: isLost)
    return lost == processes.count || loss.isSingle && lost > 0
      || loss.offered.contains { $0.allSatisfy { nodeByID[$0].map { isLost(nodes[Int($0)]) } ?? false } }
  }
}
