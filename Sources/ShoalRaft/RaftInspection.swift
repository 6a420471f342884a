/// The values of the deprecated `RaftConfiguration.plantedBug`.
@_spi(Testing) public enum RaftBug: Sendable, CaseIterable {
  case commitsEarlierTerms, votesTwice, votesForShorterLogs, answersBeforeSync, skipsConsistencyCheck
  case readsWithoutMajority, trustsEmptyDisks, forgetsSessions
}

/// A replica's log and role, for the checker of Raft's safety properties.
@_spi(Testing) public struct RaftInspection: Sendable {
  /// An entry that can be compared.
  public struct LogEntry: Sendable, Hashable {
    fileprivate let entry: Entry
    public var term: Int { entry.term }
  }

  fileprivate let log: RaftLog
  public let isLeader: Bool
  public let commitIndex: Int
  public let appliedIndex: Int
  /// Whether the replicas' checksums have shown a difference.
  public let hasDiverged: Bool

  public var term: Int { log.term }
  /// The indexes of the entries that are in memory.
  public var indices: Range<Int> { log.base.index + 1..<log.lastIndex + 1 }
  public subscript(index: Int) -> LogEntry { LogEntry(entry: log[index]) }
  public func term(at index: Int) -> Int? { log.term(at: index) }
}

extension RaftGroup {
  @_spi(Testing) public var inspection: RaftInspection {
    RaftInspection(
      log: consensus.log, isLeader: consensus.leadership != nil, commitIndex: consensus.commit,
      appliedIndex: applied.index, hasDiverged: consensus.checks.hasDiverged || consensus.checks.group.isDisputed)
  }
}
