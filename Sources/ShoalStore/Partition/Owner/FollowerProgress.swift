import ShoalCore

/// What an owner knows of a member that gets each write of its partition. Three parties say that a replica has all
/// entries, each at its own time:
///
/// | property | who says so | what follows |
/// |---|---|---|
/// | `isWhole` | the owner has sent them in this session | the first time, answers begin to wait for the follower |
/// | `have` is set | the follower has confirmed them | answers up to that version may leave |
/// | `isComplete` | the partition map lists the replica | the follower may become the next owner |
struct FollowerProgress: FollowerEvidence {
  let id: NodeID
  /// Whether the partition map lists the follower's replica as complete. Otherwise the replica is still being made.
  var isComplete: Bool
  /// The ID of the move that makes the follower's replica; 0 for none.
  var move: UInt64 = 0
  private var announcedMove: UInt64 = 0
  /// Number of the session that the follower began when it reported which changes it has; nil before that.
  private(set) var session: UInt64?
  /// When the follower was last asked to report which changes it has.
  private(set) var askedAt: Duration?
  /// Whether the follower has reported, in this owner's epoch, a replica that is safe to fill while another owner serves.
  /// It has no settled version, so that owner does not rely on it. And it has no version beyond this owner's, by which it
  /// would count as part of this term.
  private(set) var wasNew = false
  /// Keys of entries that are still to be sent to the follower.
  private var missing: ArraySlice<EntryKey> = []
  private var isReset = false
  /// An entry from the follower's disk. The owner tells the follower how long this entry still lives, and the follower
  /// corrects the expiry times of all entries by that.
  private var sample: TTLClockSkewSample?
  /// Whether all entries that the follower lacked when its session began were sent to it.
  private(set) var isWhole = false
  /// Whether the follower was ever sent all entries. From then on, changes wait for it, since the partition map may
  /// list its replica as complete at any moment.
  private var wasEverWhole = false
  private var number: UInt64 = 0
  /// The term of the latest owner, as far as the follower was told of it.
  private var announcedEpoch: PlacementMap.Version?
  /// The version that all replicas have, as far as the follower was told.
  private(set) var toldSettled: UInt64 = 0
  /// Patches (messages with changed entries) that the follower has not confirmed.
  private var sent: [(number: UInt64, version: UInt64?, round: UInt64, at: Duration)] = []
  /// Number of the message with the latest part of the entries that the follower lacked; nil once the follower has
  /// confirmed it.
  private var lastPart: UInt64?
  /// The follower has every change up to this version; nil before it has all entries.
  private(set) var have: UInt64?
  /// The latest of the owner's rounds of reads from which the follower has confirmed a patch while it had all entries.
  private(set) var confirmedRound: UInt64 = 0
  /// Until when the follower accepts no other owner of the partition.
  private(set) var leaseEnd = Duration.zero
  /// Whether the follower would ask the other replicas for changes that it lacks, if it became the owner. Members of
  /// earlier releases would not.
  private(set) var isPrepared = false

  /// Time for which a follower accepts no other owner, counted from the moment at which the owner sent a message that
  /// the follower has confirmed.
  static let lease = Duration.seconds(1)
  /// The entries that a follower lacks are sent in parts of about this size, in bytes.
  private static let partBytes = 64 << 10

  init(id: NodeID, isComplete: Bool) {
    self.id = id
    self.isComplete = isComplete
  }

  /// Whether answers wait for this follower. That begins before it has confirmed anything.
  var isInSync: Bool { isComplete || wasEverWhole }
  /// Whether the follower has not been told of its present move.
  var hasNewMove: Bool { move != 0 && move != announcedMove }
  /// Whether the follower still has to confirm changes that were sent to it.
  var isAwaited: Bool { !sent.isEmpty }
  /// When the oldest message was sent that the follower has left unconfirmed for longer than a lease; nil without one.
  func silentSince(at now: Duration) -> Duration? {
    sent.first.flatMap { session != nil && $0.at + Self.lease < now ? $0.at : nil }
  }
  /// Whether a message with entries that the follower lacks is unconfirmed.
  var awaitsPart: Bool { lastPart != nil }
  /// Whether the next message with entries that the follower lacks may be made, and would have any.
  var lacksEntries: Bool { session != nil && lastPart == nil && !missing.isEmpty }
  /// Whether a message is under way that will renew the follower's lease, during which it accepts no other owner.
  func isRenewing(at now: Duration) -> Bool { sent.last.map { $0.at + Self.lease > now } ?? false }

  /// Begins a session, in which the follower gets the entries that differ from the owner's replica.
  mutating func begin(with state: ReplicaStatus, of replica: PartitionReplica) {
    let (missing, isReset) = replica.missing(at: state)
    session = state.session
    sample = state.sample
    wasNew = wasNew || state.settled == 0 && replica.lineage.isPast(state.last)
    self.missing = missing[...]
    self.isReset = isReset
    isWhole = false
    number = 0
    announcedEpoch = nil
    sent = []
    lastPart = nil
  }

  /// Makes the next patch (changed entries) name the owner's term once more.
  mutating func announceEpoch() { announcedEpoch = nil }

  /// Notes that the follower is asked to report which changes it has, and is told of its move.
  mutating func ask(at now: Duration) { (askedAt, announcedMove) = (now, move) }

  /// Ends the follower's session, since messages with changed entries may be lost. The follower has to report again
  /// which changes it has.
  mutating func interrupt() {
    session = nil
    askedAt = nil
    announcedMove = 0
  }

  /// Ends the follower's session, since another owner may have written to its replica.
  mutating func startOver() {
    interrupt()
    wasNew = false
  }

  /// Makes the next message with entries that the follower lacks; nil while the message before is unconfirmed, and when
  /// all were sent.
  mutating func nextPart(of partition: Int, _ replica: PartitionReplica, at now: Duration) -> ReplicationBatch? {
    guard session != nil, !isWhole, lastPart == nil else { return nil }
    var entries: [(key: EntryKey, entry: StoredEntry?)] = []
    var size = 0
    while size < Self.partBytes, let key = missing.popFirst() {
      let entry = replica.entries[key]
      entries.append((key, entry?.leaving(at: now)))
      size += key.count + (entry?.value?.count ?? 0)
    }
    isWhole = missing.isEmpty
    wasEverWhole = wasEverWhole || isWhole
    defer { isReset = false }
    let notes = isWhole ? replica.results.all : []
    var patch = patch(of: partition, replica, entries: entries, notes: notes, at: now)
    if isWhole, let sample, let entry = replica.entries[sample.key], entry.version == sample.version,
      let end = entry.end, end > now
    {
      patch?.sampleRest = end - now
    }
    lastPart = patch?.number
    return patch
  }

  /// Makes a patch, a message with changed entries, with the next number; nil before the follower has reported its
  /// changes.
  mutating func patch(
    of partition: Int, _ replica: PartitionReplica, entries: [(key: EntryKey, entry: StoredEntry?)],
    notes: [DeduplicatedCallResult], round: UInt64 = 0, at now: Duration
  ) -> ReplicationBatch? {
    guard let session else { return nil }
    number += 1
    toldSettled = replica.settled
    sent.append((number, isWhole ? replica.last : nil, isWhole ? round : 0, now))
    // The first patch of a session has the history, so that the follower can tell what it is about to lose.
    let lineage = number == 1 || isWhole && announcedEpoch != replica.lineage.ownerEpoch ? replica.lineage : nil
    if isWhole, let lineage { announcedEpoch = lineage.ownerEpoch }
    return ReplicationBatch(
      partition: partition, session: session, number: number, settled: replica.settled, isReset: isReset,
      isWhole: isWhole, lineage: lineage, entries: entries, notes: notes,
      isForgetful: replica.isForgetful(at: now), forgotten: replica.forgotten,
      last: replica.reach == nil ? nil : replica.end, origins: replica.origins(of: entries))
  }

  /// Notes that the follower has all patches (messages with changed entries) of a session up to a number.
  mutating func confirm(_ number: UInt64, session: UInt64, isPrepared: Bool) {
    guard session == self.session else { return }
    self.isPrepared = self.isPrepared || isPrepared
    let count = sent.firstIndex { $0.number > number } ?? sent.count
    guard count > 0 else { return }
    let latest = sent[count - 1]
    sent.removeFirst(count)
    if let version = latest.version { have = max(have ?? 0, version) }
    confirmedRound = max(confirmedRound, latest.round)
    leaseEnd = max(leaseEnd, latest.at + Self.lease)
    if let lastPart, lastPart <= number { self.lastPart = nil }
  }
}
