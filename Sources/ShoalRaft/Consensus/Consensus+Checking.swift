import NIOCore
import Shoal

/// The checksum of a replica's state after an entry. Only those of one `machineVersion` can be compared.
struct Checksum: Hashable, Sendable {
  let index, version: Int
  /// The checksums without and with the fields that only another release knows. One match is enough, since replicas
  /// pass on such fields from different snapshots.
  let known, whole: Int
  /// The checksum of `DictionaryPairs` for the known fields; nil without those dictionaries, and from Shoal 0.5.
  var pairs: Int?

  func agrees(with other: Checksum) -> Bool { isComparable(to: other) && !contradicts(other) }

  func contradicts(_ other: Checksum) -> Bool {
    guard isComparable(to: other) else { return false }
    return hasOtherPairs(than: other) || ![known, whole].contains { $0 == other.known || $0 == other.whole }
  }

  func hasOtherPairs(than other: Checksum) -> Bool {
    isComparable(to: other) && known == other.known && pairs != nil && other.pairs != nil && pairs != other.pairs
  }

  /// Returns the checksum that more than half of the voters have; nil if there is none.
  static func majority(of sums: [Checksum], voters: Int) -> Checksum? {
    // A checksum without pairs agrees with any pairs, so it must not decide between them.
    let needsPairs = sums.contains { sums.contains(where: $0.hasOtherPairs) }
    let sums = sums.filter { $0.pairs != nil || !needsPairs }
    return sums.first { sum in sums.count(where: sum.agrees) > voters / 2 }
  }

  private func isComparable(to other: Checksum) -> Bool { (index, version) == (other.index, other.version) }
}

/// What a follower tells its leader about itself, and a leader its followers about the group.
struct ReplicaStatus: Sendable {
  /// The sender's `machineVersion`.
  var version = 0
  /// A follower's latest checksum, or the latest checksum of a majority of the voters.
  var checksum: Checksum?
  /// A follower whose state differs asks for a snapshot of at least this index; otherwise 0.
  var repairIndex = 0
  /// Whether the voters' checksums differ, and none has a majority.
  var isDisputed = false
  /// The voters that the leader cannot count on now.
  var lagging: [String] = []
}

extension ReplicaStatus {
  init(from fields: inout ByteBuffer) throws {
    version = try fields.number()
    checksum =
      try fields.flag()
      ? Checksum(index: fields.number(), version: fields.number(), known: fields.number(), whole: fields.number()) : nil
    (repairIndex, isDisputed, lagging) = try (fields.number(), fields.flag(), fields.list { try $0.text() })
    if checksum != nil, fields.readableBytes > 0, try fields.flag() { checksum?.pairs = try fields.number() }
  }

  func write(to fields: inout ByteBuffer) {
    fields.put(version, checksum == nil ? 0 : 1)
    if let checksum { fields.put(checksum.index, checksum.version, checksum.known, checksum.whole) }
    fields.put(repairIndex, isDisputed ? 1 : 0)
    fields.put(lagging) { $0.put($1) }
    if let pairs = checksum?.pairs { fields.put(1, pairs) }
  }
}

/// How one replica's state compares with those of the others.
struct StateChecks: Sendable {
  var isRestoring = false
  /// True from a divergence until the repaired state is in place.
  var hasDiverged = false
  /// The leader's snapshot for a repair. It replaces the log only when it has been restored.
  var repair: Snapshot?
  /// False once this program has failed to read such a snapshot. The others run another release then.
  var isComparable = true
  var own: Checksum?
  /// What the leader has last said, which may be this replica.
  var group = ReplicaStatus()
  /// The index at which this replica was last found to differ, and how often that has happened.
  var divergedAt = 0
  var divergences = 0
}

/// Comparison and repair of the replicas' states.
///
/// ```
/// leader appends a blank ─▶ all compute a checksum there ─▶ acks carry it ─▶ heartbeats carry the majority's
///                                          a replica that differs stops serving, and asks for a snapshot ◀─┘
/// ```
extension Consensus {
  /// What this replica sends with an `ack`.
  var status: ReplicaStatus {
    ReplicaStatus(version: version, checksum: checks.own, repairIndex: repairIndex ?? 0)
  }

  /// The lowest index of a snapshot that repairs this replica; nil if it needs none.
  var repairIndex: Int? {
    checks.hasDiverged && !checks.isRestoring && !hasNewSnapshot && checks.repair == nil
      ? max(checks.divergedAt, log.snapshot.index) : nil
  }

  /// The index that this leader's snapshot must reach to repair its followers.
  var snapshotForRepair: Int? { leadership?.followers.lazy.map(\.status.repairIndex).max() }

  /// Stops serving if this replica's checksum is not the majority's.
  mutating func compareChecksum(in context: inout ComponentContext) {
    guard checks.isComparable, let own = checks.own, own.index > checks.divergedAt,
      checks.group.checksum?.contradicts(own) == true
    else {
      return
    }
    (checks.hasDiverged, checks.divergedAt, checks.divergences) = (true, own.index, checks.divergences + 1)
    context.warn(
      "this Raft replica differs from the majority, and will be replaced by the leader's snapshot; "
        + "check that apply is deterministic, and that a release which changes it raises machineVersion")
  }

  /// Once a heartbeat: compares the voters, starts repairs, and asks for new checksums.
  mutating func review(_ leading: inout Leadership, in context: inout ComponentContext) {
    let (now, list) = (context.now, log.list)
    var ready = current(leading, at: now).filter { $0.status.repairIndex == 0 }.map(\.voter)
    if !checks.hasDiverged { ready.append(me) }
    let committed = log.list(at: commit).voters
    ready.removeAll { !list.voters.contains($0) || !committed.contains($0) }
    checks.group.lagging = list.names.filter { name in !ready.contains { $0.name == name } }

    let sums = list.voters.compactMap { $0 == me ? checks.own : leading.progress(of: $0)?.status.checksum }
    if let agreed = Checksum.majority(of: sums, voters: list.voters.count) {
      (checks.group.checksum, checks.group.isDisputed) = (agreed, false)
    } else if sums.contains(where: { sums.contains(where: $0.contradicts) }) {
      checks.group.isDisputed = true
    }
    if !checks.hasDiverged {
      for place in leading.followers.indices { leading.followers[place].repairIfAsked(with: log.snapshot) }
    }

    // A checksum costs about as much as a snapshot, so large states are compared less often.
    let interval = Duration.seconds(10 * max(1, log.snapshot.state.count >> 20))
    guard log.lastIndex > log.lastBlank, now - (leading.checkedAt ?? leading.electedAt) >= interval,
      !leading.isTransferring(at: now)
    else { return }
    leading.checkedAt = now
    log.put(Entry(term: log.term, content: .blank), at: log.lastIndex + 1, in: &context)
  }

  /// Whether all replicas can apply a command. Otherwise refuses it, or drops it while a new leader may not know yet.
  mutating func isSafe(_ command: [UInt8], of caller: NodeID, _ leading: Leadership, in context: inout ComponentContext)
    -> Bool
  {
    guard version > appliedVersion, let proposal = try? Proposal(command), proposal.version > appliedVersion else {
      return true
    }
    let others = leading.followers.filter { $0.acknowledgedStamp > 0 }
    let ready = others.filter { $0.status.version >= proposal.version }.map(\.voter.name) + [name]
    let behind = Set(log.list.names + others.map(\.voter.name)).subtracting(ready).sorted()
    guard !behind.isEmpty else { return true }
    let reason =
      "the command needs machineVersion \(proposal.version); upgrade or start \(behind.prefix(9).joined(separator: ", ")) first"
    if context.now - leading.electedAt > configuration.electionTimeout / 2,
      let answer = proposal.refusal(reason, for: caller)
    {
      reply(answer, to: caller, in: &context)
    }
    return false
  }
}
