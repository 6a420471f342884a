import DequeModule

/// An owner's answers for which a majority of the replicas is enough.
struct MajorityAnswers {
  /// Limit for the number of writes that the slowest replica may lack. Beyond it, answers wait for all replicas, so
  /// that writes are made no faster than that replica takes them. A replica's report names the key of each write that
  /// is not settled, and must fit a message of 4 MiB.
  static let lagLimit = 4_096
  /// Limit for the bytes of the writes that the slowest replica may lack: twice the longest value. Calls that wait for
  /// all replicas wait until the slowest one has taken these bytes.
  static let lagByteLimit = 2 << 20

  var demand = MajorityDemand.absent
  /// The answers that are held back, in the order of their calls.
  private(set) var waiting: Deque<PartitionOwner.WaitingAnswer> = []
  /// Counts the reads that have waited. Each patch belongs to the round in which it was made.
  private(set) var round: UInt64 = 0
  /// Versions of writes that were acknowledged although some replicas lacked them.
  private(set) var acknowledged: Set<UInt64> = []
  /// The highest version that `acknowledged` has ever had.
  private(set) var lastAcknowledged: UInt64 = 0

  mutating func append(_ answer: PartitionOwner.WaitingAnswer) {
    var answer = answer
    if answer.need.isReading {
      round += 1
      answer.need.round = round
    }
    waiting.append(answer)
  }

  /// - Parameter settled: all replicas have every write up to this version.
  mutating func removeFirst(settled: UInt64) {
    let version = waiting.removeFirst().need.version
    guard version > settled else { return }
    acknowledged.insert(version)
    lastAcknowledged = max(lastAcknowledged, version)
    if acknowledged.count > 2 * Self.lagLimit { acknowledged = acknowledged.filter { $0 > settled } }
  }
}
