/// Tells whether this member's list rests on verdicts that no other member has confirmed. A fault of this member's own
/// network or firewall would lead to the same verdicts.
///
/// A suspicion is confirmed by its first witness. A death without a witness is confirmed when another member turns out
/// to have the same member list.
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
  /// Returns the members that are silent or dead by this member's word alone. O(members) after a death without a witness,
  /// until another member has the same list.
  func doubted(in context: borrowing EngineContext) -> [NodeID] {
    guard context.uses(.nackWitnesses) else { return [] }
    var doubted = suspicions.subjects.filter { suspicions[$0]?.evidence.isWitnessed == false }
    for cut in unreachableRegions.entries where !cut.isBypassed && !cut.isWitnessed {
      context.members.locations.forEachMember(ofRegion: cut.region) { doubted.append(context.members.id($0)) }
    }
    guard let since = doubts.since else { return doubted }
    for index in (0..<context.members.table.slotCount).lazy.map(SlotIndex.init) where context.members.isOccupied(index)
    {
      guard context.members.status(index) == .dead, context.members.table.buriedAt(index) >= since,
        context.members.table.isDecidedHere(index), context.members.evidence(index)?.isWitnessed == false
      else { continue }
      doubted.append(context.members.id(index))
    }
    return doubted
  }

  /// Whether a member's machine accepts connections, while its process answers neither this member nor a witness.
  func findsPaused(_ id: NodeID) -> Bool {
    suspicions[id].map { $0.evidence.paths.contains(.stalled) && $0.evidence.isWitnessed } ?? false
  }
}
