/// Replaces a paused coordinator when its lease has run out, long before it could be declared dead. Needs a quorum.
///
/// ```
/// a voter's grant expires ─▶ it probes the coordinator ─▶ paused ─▶ it names the next candidate, and tells that one
/// the next candidate probes too ─▶ paused ─▶ it asks for a lease ─▶ all members follow the higher epoch
/// ```
/// Only the lease makes this safe, so members need not agree on which of them are paused. The paused member is a
/// candidate again with its first answer.
extension Coordination {
  var passesOverAny: Bool { !passedOver.isEmpty }

  /// Whether this member's vote is still bound to a member.
  private func isBound(to id: NodeID, at now: Instant) -> Bool { vote.claimant == id && now < vote.until }

  /// Updates the candidates that this member passes over, and chooses again if they have changed.
  mutating func passOver(in context: borrowing EngineContext, isPaused: (NodeID) -> Bool) {
    let count = passedOver.count
    passedOver.removeAll { !isPaused($0) }
    if passedOver.count != count { operators.version += 1 }
    guard context.settings.election == nil, let named, !passedOver.contains(named.id),
      !isBound(to: named.id, at: context.now), isPaused(named.id)
    else { return }
    passedOver.append(named.id)
    operators.version += 1
  }

  /// The member that should coordinate, unless that is this one or has this one's vote.
  func candidateWithoutGrant(in context: borrowing EngineContext) -> SlotIndex? {
    guard context.hasQuorum, context.phase == .admitted, knowsTerms, let named, named.id != context.members.me.id,
      !isBound(to: named.id, at: context.now)
    else { return nil }
    return named.index
  }

  /// Whether this member's grant has run out since the last call. Until then, sets the timer for that moment.
  mutating func hasGrantJustExpired(in context: inout EngineContext) -> Bool {
    guard isGrantWatched else { return false }
    isGrantWatched = context.now < vote.until
    if isGrantWatched { armCoordination(at: vote.until, in: &context) }
    return !isGrantWatched
  }

  /// Whether another member claims to coordinate, and is not passed over.
  func hasRival(in context: borrowing EngineContext) -> Bool {
    context.members.table.coordination.claimants.contains {
      $0 != context.members.myIndex && !passedOver.contains(context.members.id($0))
    }
  }
}
