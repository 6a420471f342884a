/// Tells whether this member is cut off from the voters of its quorum. Members that are cut off together confirm each
/// other's verdicts, so only a voter can tell them from the survivors of a real failure.
///
/// ```
/// a new verdict ─▶ pending ── a voter is heard, or two probe periods pass ──▶ confirmed
///                     └────── most voters are silent, or all are dead ──────▶ doubted, until the lists are equal again
/// ```
/// A verdict whose accuser or witness is a voter is confirmed from the start.
struct VoterReach {
  /// How long a voter's silence counts. Also how long before a cut a verdict may already rest on it.
  private static let memory = Nanoseconds.seconds(10)
  /// The probe periods that this member needs to notice a cut.
  private static let pendingPeriods: UInt64 = 2

  /// From when on verdicts need a voter's word; nil while this member reaches the voters.
  private(set) var cutSince: Instant?
  /// The subjects of the verdicts since a voter was last heard, oldest first.
  private(set) var pending: [(subject: NodeID, since: Instant)] = []
  /// A version number that rises when `cutSince` changes, or a pending verdict is confirmed.
  private(set) var revision: UInt64 = 0
  /// The hashes of the voters' names. Empty without a quorum, and at a voter.
  private var voters: [UInt64] = []
  /// One bit for each of `voters` that has been silent in a failed probe, as its target or as a helper.
  private var silent: UInt32 = 0
  private var lastSilence = Instant.zero

  /// Follows the list of voters, and confirms the verdicts that have waited long enough. Call it once a probe period.
  mutating func advance(quorum: VoterSet?, in context: borrowing EngineContext) {
    let names = quorum.flatMap { $0.contains(context.members.me.nameHash) ? nil : $0.names } ?? []
    if names != voters {
      voters = names
      silent = 0
    }
    guard let oldest = pending.first?.since else { return }
    if !isVoterAlive(in: context), voters.contains(where: { context.members.table.deadHolder(ofName: $0) != nil }) {
      lastSilence = context.now
      beginCut(before: oldest)
    }
    let (now, wait) = (context.now, Self.pendingPeriods * context.settings.probeInterval)
    guard cutSince != nil || silent == 0 || now.since(lastSilence) >= wait, now.since(oldest) >= wait else { return }
    pending.removeAll { now.since($0.since) >= wait }
    revision += 1
  }

  /// Notes that this member has begun to take another one for silent or dead.
  mutating func noteVerdict(on subject: NodeID, at now: Instant) {
    if !voters.isEmpty { pending.append((subject, now)) }
  }

  mutating func heard(_ sender: NodeID, in context: borrowing EngineContext) {
    guard !pending.isEmpty || silent != 0, bit(of: sender, in: context) != 0 else { return }
    if !pending.isEmpty { revision += 1 }
    pending.removeAll(keepingCapacity: true)
    silent = 0
  }

  mutating func noteFailure(of probe: Probe, in context: borrowing EngineContext) {
    var found = bit(of: probe.target, in: context)
    for helper in probe.helpers.indices {
      let voter = bit(of: probe.helpers[helper], in: context)
      if voter != 0, probe.hasNacked(helper) { return }
      found |= voter
    }
    guard found != 0 else { return }
    if context.now.since(lastSilence) > Self.memory { silent = 0 }
    silent |= found
    lastSilence = context.now
    if 2 * silent.nonzeroBitCount > voters.count { beginCut(before: context.now) }
  }

  /// Ends a cut. A peer that is no voter may have been on this side of it. Its list counts once the voters have been back
  /// for a while, because a member of a large cluster seldom meets a voter.
  mutating func noteEqualList(of peer: NodeID, in context: borrowing EngineContext) {
    guard cutSince != nil else { return }
    if !isVoterAlive(in: context) { lastSilence = context.now }
    let isOver = context.now.since(lastSilence) > Self.memory
    guard isOver || voters.isEmpty || bit(of: peer, in: context) != 0 else { return }
    cutSince = nil
    revision += 1
  }

  /// Whether a voter is the accuser or a witness of a verdict.
  func hasVoter(_ evidence: Evidence?, in context: borrowing EngineContext) -> Bool {
    guard let evidence else { return false }
    for witness in evidence.witnessList where bit(of: witness, in: context) != 0 { return true }
    return bit(of: evidence.accuser, in: context) != 0
  }

  private mutating func beginCut(before time: Instant) {
    guard cutSince == nil else { return }
    cutSince = Instant(nanoseconds: time.nanoseconds - min(Self.memory, time.nanoseconds))
    revision += 1
  }

  private func isVoterAlive(in context: borrowing EngineContext) -> Bool {
    for name in voters {
      if let index = context.members.table.livingHolder(ofName: name), context.members.status(index) == .alive {
        return true
      }
    }
    return false
  }

  /// Returns a member's bit of `silent`; 0 if the member is no voter.
  private func bit(of id: NodeID, in context: borrowing EngineContext) -> UInt32 {
    guard !voters.isEmpty, let index = context.members.find(id),
      let place = voters.firstIndex(of: context.members.record(index).nameHash)
    else { return 0 }
    return 1 << UInt32(place)
  }
}
