/// Tells whether this member's list rests on verdicts that no other member has confirmed. A fault of this member's own
/// network or firewall would lead to the same verdicts.
///
/// A suspicion is confirmed by its first witness. A death without a witness is confirmed when another member turns out
/// to have the same member list. With a quorum, a verdict must also pass `VoterReach`.
struct Doubts {
  /// When this member declared the first death that is not confirmed yet; nil if there is none.
  private(set) var since: Instant?
  /// A version number that rises when a verdict is confirmed.
  private(set) var revision: UInt64 = 0

  mutating func noteUnwitnessedDeath(at now: Instant) { since = since ?? now }

  mutating func noteFirstWitness() { revision += 1 }

  mutating func noteEqualList() { if since.take() != nil { revision += 1 } }
}

extension FailureDetector {
  /// Returns the members that are silent or dead by a verdict that is not confirmed. O(members) while a death may be in
  /// doubt.
  func doubted(in context: borrowing EngineContext) -> [NodeID] {
    guard context.uses(.nackWitnesses) else { return [] }
    let cutSince = voterReach.cutSince
    var doubted = suspicions.subjects.filter { subject in
      let evidence = suspicions[subject]?.evidence
      return evidence?.isWitnessed == false || cutSince != nil && !voterReach.hasVoter(evidence, in: context)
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

  /// Returns the members that have been silent or dead for so short a time that this member may not have noticed yet that
  /// it is cut off from the voters.
  func pendingVerdicts(in context: borrowing EngineContext) -> [NodeID] {
    guard context.uses(.nackWitnesses) else { return [] }
    return voterReach.pending.map(\.subject).filter { subject in
      if let suspicion = suspicions[subject] { return !voterReach.hasVoter(suspicion.evidence, in: context) }
      guard let index = context.members.find(subject), context.members.status(index) == .dead else { return false }
      return !voterReach.hasVoter(context.members.evidence(index), in: context)
    }
  }

  private func doubtsDeath(of index: SlotIndex, in context: borrowing EngineContext) -> Bool {
    let (diedAt, evidence) = (context.members.table.buriedAt(index), context.members.evidence(index))
    if let since = voterReach.cutSince, diedAt >= since, !voterReach.hasVoter(evidence, in: context) { return true }
    guard let since = doubts.since, diedAt >= since else { return false }
    return context.members.table.isDecidedHere(index) && evidence?.isWitnessed == false
  }

  /// Whether a member's machine accepts connections, while its process answers neither this member nor a witness.
  func findsPaused(_ id: NodeID) -> Bool {
    suspicions[id].map { $0.evidence.paths.contains(.stalled) && $0.evidence.isWitnessed } ?? false
  }
}
