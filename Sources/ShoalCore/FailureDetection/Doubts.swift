/// Tells whether this member's list rests on verdicts that no other member has confirmed. A fault of this member's own
/// network or firewall would lead to the same verdicts.
///
/// A suspicion is confirmed by its first witness. A death without a witness is confirmed when another member turns out
/// to have the same member list. While this member is cut off from the voters, only a voter confirms a verdict.
struct Doubts {
  /// When this member declared the first death that is not confirmed yet; nil if there is none.
  private(set) var since: Instant?
  private(set) var voters = VoterReach()
  /// A version number that rises when a verdict is confirmed, or comes into doubt.
  private(set) var revision: UInt64 = 0

  mutating func follow(_ quorum: VoterSet?, in context: borrowing EngineContext) { voters.follow(quorum, in: context) }

  mutating func noteUnwitnessedDeath(at now: Instant) { since = since ?? now }

  mutating func noteFirstWitness() { revision += 1 }

  mutating func noteFailure(of probe: Probe, in context: borrowing EngineContext) {
    let before = voters.cutSince
    voters.noteFailure(of: probe, in: context)
    if voters.cutSince != before { revision += 1 }
  }

  mutating func noteEqualList(of peer: NodeID, in context: borrowing EngineContext) {
    let before = voters.cutSince
    voters.noteEqualList(of: peer, in: context)
    if since.take() != nil || voters.cutSince != before { revision += 1 }
  }
}

extension FailureDetector {
  /// Returns the members that are silent or dead by a verdict that is not confirmed. O(members) while a death may be in
  /// doubt.
  func doubted(in context: borrowing EngineContext) -> [NodeID] {
    guard context.uses(.nackWitnesses) else { return [] }
    let cutSince = doubts.voters.cutSince
    var doubted = suspicions.subjects.filter { subject in
      let evidence = suspicions[subject]?.evidence
      return evidence?.isWitnessed == false || doubts.voters.doubts(evidence, in: context)
    }
    for cut in unreachableRegions.entries where !cut.isBypassed && (!cut.isWitnessed || cutSince != nil) {
      context.members.locations.forEachMember(ofRegion: cut.region) { doubted.append(context.members.id($0)) }
    }
    guard doubts.since != nil || cutSince != nil else { return doubted }
    for index in (0..<context.members.table.slotCount).lazy.map(SlotIndex.init) where context.members.isOccupied(index)
    {
      if context.members.status(index) == .dead, doubtsDeath(of: index, in: context) {
        doubted.append(context.members.id(index))
      }
    }
    return doubted
  }

  private func doubtsDeath(of index: SlotIndex, in context: borrowing EngineContext) -> Bool {
    let (diedAt, evidence) = (context.members.table.buriedAt(index), context.members.evidence(index))
    if let since = doubts.voters.cutSince, diedAt >= since, doubts.voters.doubts(evidence, in: context) { return true }
    guard let since = doubts.since, diedAt >= since else { return false }
    return context.members.table.isDecidedHere(index) && evidence?.isWitnessed == false
  }

  /// Whether a member's machine accepts connections, while its process answers neither this member nor a witness.
  func findsPaused(_ id: NodeID) -> Bool {
    suspicions[id].map { $0.evidence.paths.contains(.stalled) && $0.evidence.isWitnessed } ?? false
  }
}
