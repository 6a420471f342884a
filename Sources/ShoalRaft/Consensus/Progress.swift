import Shoal

/// What a leader knows of one process that it sends its log to.
///
/// Entries are pipelined (§10.2.2). Each message has a stamp, the leader's clock in microseconds, which the ack repeats.
/// Stamps free the window, tell outdated rejections from new ones, and prove when the leader was last accepted.
struct Progress: Sendable {
  let id: NodeID
  /// The disk ID is 0 until the first ack.
  private(set) var voter: Voter
  /// The last entry that is on the follower's disk.
  private(set) var match = 0
  private(set) var acknowledgedStamp = 0
  /// The follower has a call that waits for this entry, so it is told of commits at once.
  var awaited = 0
  /// What the follower has said with its latest ack.
  var status = ReplicaStatus()
  private var next: Int
  /// The stamp of the latest part of a snapshot.
  private var snapshotStamp = 0
  private var sentCommit = 0
  private var sentStamp = 0
  /// Rejections of messages up to this stamp have been handled.
  private var rewoundStamp = 0
  /// The stamp of an unacknowledged message that reached the end of the log, and of the latest acknowledged one.
  private var ends: (sent: Int?, acknowledged: Int?)
  private var inFlight: [(stamp: Int, size: Int)] = []
  private var inFlightSize = 0
  private var transfer: (snapshot: Snapshot, offset: Int)?
  private let enrolledAt: Duration

  /// The number of full batches that may be unacknowledged.
  private static let window = 8

  init(_ member: Member, next: Int, at now: Duration) {
    (id, voter, self.next, enrolledAt) = (member.id, Voter(name: member.name, disk: 0), next, now)
  }

  var heardAt: Duration { max(enrolledAt, .microseconds(acknowledgedStamp)) }

  /// Whether the follower has all entries that the leader had at some moment after `time` (§4.2.1).
  func isCurrent(since time: Duration) -> Bool { ends.acknowledged.map { .microseconds($0) >= time } ?? false }

  mutating func acknowledge(_ stamp: Int, index: Int, isAccepted: Bool, disk: Int) {
    guard stamp <= sentStamp else { return }
    voter.disk = disk
    acknowledgedStamp = max(acknowledgedStamp, stamp)
    let done = inFlight.firstIndex { $0.stamp > stamp } ?? inFlight.count
    inFlightSize -= inFlight[..<done].reduce(0) { $0 + $1.size }
    inFlight.removeFirst(done)
    if isAccepted {
      match = max(match, index)
      if let sent = ends.sent, sent <= stamp, index > 0 { ends = (nil, sent) }
    } else if stamp > rewoundStamp {
      (next, transfer, ends.sent, rewoundStamp, sentCommit) = (max(match, index) + 1, nil, nil, sentStamp, 0)
    }
  }

  /// Begins to send a snapshot if the follower asks for a repair, although it has got all earlier snapshots.
  mutating func repairIfAsked(with snapshot: Snapshot) {
    guard status.repairIndex > 0, status.repairIndex <= snapshot.index, transfer == nil,
      acknowledgedStamp >= snapshotStamp
    else { return }
    (transfer, next) = ((snapshot, 0), snapshot.index)
  }

  /// Returns the next message for the follower; nil when there is nothing to send.
  ///
  /// - Parameter round: the follower must get a stamp of at least this value, if only in an empty message.
  mutating func nextMessage(of log: RaftLog, commit: Int, round: Int, stamp: Int, batchSize: Int) -> Message.Body? {
    let hasData = next <= log.lastIndex && inFlightSize < Self.window * batchSize
    let needsAck = hasData || sentStamp < round
    if needsAck { sentStamp = stamp }
    guard transfer == nil, let afterTerm = log.term(at: next - 1) else {
      return needsAck ? nextPart(of: log.snapshot, size: hasData ? batchSize : 0) : nil
    }
    guard needsAck || sentCommit < min(commit, awaited, next - 1) else { return nil }
    let (after, entries) = (next - 1, hasData ? log.entries(from: next, size: batchSize) : [])
    next += entries.count
    sentCommit = min(commit, next - 1)
    noteSent(size: entries.reduce(0) { $0 + $1.size })
    if needsAck, next > log.lastIndex, ends.sent == nil { ends.sent = stamp }
    return .append(stamp: needsAck ? stamp : 0, after: after, afterTerm: afterTerm, commit: commit, entries)
  }

  private mutating func nextPart(of latest: Snapshot, size: Int) -> Message.Body {
    let (whole, offset) = transfer ?? (latest, 0)
    var part = whole
    part.state = Array(whole.state[offset...].prefix(size == 0 ? 0 : max(size, 128)))
    let end = offset + part.state.count
    transfer = end > 0 && end < whole.state.count ? (whole, end) : nil
    if end == whole.state.count { next = whole.index + 1 }
    noteSent(size: part.state.count)
    snapshotStamp = sentStamp
    return .snapshot(stamp: sentStamp, offset: offset, length: whole.state.count, part)
  }

  private mutating func noteSent(size: Int) {
    guard size > 0 else { return }
    inFlight.append((sentStamp, size))
    inFlightSize += size
  }
}
