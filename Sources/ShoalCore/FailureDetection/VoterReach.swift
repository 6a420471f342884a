/// Tells whether this member is cut off from the voters of its quorum. Members that are cut off together confirm each
/// other's verdicts, so only a voter can tell them from the survivors of a real failure.
///
/// A cut begins when most voters have stayed silent in failed probes, as targets or as helpers. It ends when this member
/// has the member list of the voters' side again.
struct VoterReach {
  /// How long a voter's silence counts. Also how long before a cut a verdict may already rest on it.
  private static let memory = Nanoseconds.seconds(10)

  /// From when on verdicts need a voter's word; nil while this member reaches the voters.
  private(set) var cutSince: Instant?
  /// The hashes of the voters' names. Empty without a quorum, and at a voter.
  private var voters: [UInt64] = []
  /// One bit for each of `voters` that has been silent.
  private var silent: UInt32 = 0
  private var lastSilence = Instant.zero

  mutating func follow(_ quorum: VoterSet?, in context: borrowing EngineContext) {
    let names = quorum.flatMap { $0.contains(context.members.me.nameHash) ? nil : $0.names } ?? []
    guard names != voters else { return }
    voters = names
    silent = 0
  }

  mutating func noteFailure(of probe: Probe, in context: borrowing EngineContext) {
    var found = bit(of: probe.target, in: context)
    for helper in probe.helpers.indices {
      let voter = bit(of: probe.helpers[helper], in: context)
      if voter != 0, probe.hasNacked(helper) {
        silent = 0
        return
      }
      found |= voter
    }
    guard found != 0 else { return }
    if context.now.since(lastSilence) > Self.memory { silent = 0 }
    silent |= found
    lastSilence = context.now
    guard cutSince == nil, 2 * silent.nonzeroBitCount > voters.count else { return }
    cutSince = Instant(nanoseconds: context.now.nanoseconds - min(Self.memory, context.now.nanoseconds))
  }

  /// A peer that is no voter may have been on this side of the cut. Its list counts once the voters have been back for a
  /// while, because a member of a large cluster seldom meets a voter.
  mutating func noteEqualList(of peer: NodeID, in context: borrowing EngineContext) {
    guard cutSince != nil else { return }
    let isVoterAlive = voters.contains { name in
      context.members.table.livingHolder(ofName: name).map { context.members.status($0) == .alive } ?? false
    }
    if !isVoterAlive { lastSilence = context.now }
    let isOver = context.now.since(lastSilence) > Self.memory
    guard isOver || voters.isEmpty || bit(of: peer, in: context) != 0 else { return }
    cutSince = nil
    silent = 0
  }

  /// Whether this member is cut off, and no voter is the accuser or a witness of a verdict.
  func doubts(_ evidence: Evidence?, in context: borrowing EngineContext) -> Bool {
    guard cutSince != nil else { return false }
    guard let evidence else { return true }
    return bit(of: evidence.accuser, in: context) == 0 && evidence.witnessList.allSatisfy { bit(of: $0, in: context) == 0 }
  }

  /// Returns a member's bit of `silent`; 0 if the member is no voter.
  private func bit(of id: NodeID, in context: borrowing EngineContext) -> UInt32 {
    guard !voters.isEmpty, let index = context.members.find(id),
      let place = voters.firstIndex(of: context.members.record(index).nameHash)
    else { return 0 }
    return 1 << UInt32(place)
  }
}
