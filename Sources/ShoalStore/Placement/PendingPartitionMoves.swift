import ShoalCore

/// The copies of partitions that this member is to make, until the partition map shows their result.
struct PendingPartitionMoves {
  private var all: [PartitionMoveID] = []
  private var outcomes: [PartitionMoveID: PartitionMoveProgress] = [:]
  /// Copies for which the application has no data left to copy. Their store entries may still be on the way.
  private var applicationDone: Set<PartitionMoveID> = []
  /// When the coordinator was last told that entries are still arriving.
  private var progressAt = Duration.zero

  /// The copies that are complete or have failed, in the order of their partitions.
  var ended: [(key: PartitionMoveID, value: PartitionMoveProgress)] {
    outcomes.sorted { $0.key.partition < $1.key.partition }
  }

  /// Takes the copies that a new map asks of this member.
  ///
  /// - Parameter hasApplicationData: whether the application copies data of its own as well.
  mutating func follow(_ moves: [PartitionMoveID], hasApplicationData: Bool) {
    let pending = Set(moves)
    all = moves
    outcomes = outcomes.filter { pending.contains($0.key) }
    applicationDone = hasApplicationData ? applicationDone.intersection(pending) : pending.subtracting(outcomes.keys)
  }

  mutating func noteApplicationDone(_ key: PartitionMoveID) { applicationDone.insert(key) }

  mutating func fail(_ key: PartitionMoveID) { outcomes[key] = .failed }

  /// Ends the copies that have the application's data as well as all entries, and returns them.
  mutating func finish(hasEntries: (PartitionMoveID) -> Bool) -> [PartitionMoveID] {
    guard !applicationDone.isEmpty else { return [] }
    let complete = applicationDone.filter(hasEntries).sorted { $0.partition < $1.partition }
    for key in complete {
      applicationDone.remove(key)
      outcomes[key] = .done
    }
    return complete
  }

  /// The copy to report as making progress, since entries of its partition have arrived; nil when no report is due.
  mutating func progress(of partition: Int, every interval: Duration, at now: Duration) -> PartitionMoveID? {
    guard now >= progressAt + interval, let key = all.first(where: { $0.partition == partition }) else { return nil }
    progressAt = now
    return key
  }
}
