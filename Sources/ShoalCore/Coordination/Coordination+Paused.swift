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
  private func isBound(to id: NodeID, at now: Instant) -> Bool { votes.own.claimant == id && now < votes.own.until }

  /// Updates the candidates that this member passes over, and chooses again if they have changed.
  mutating func passOver(in context: borrowing EngineContext, isPaused: (NodeID) -> Bool) {
    let count = passedOver.count
    passedOver.removeAll { !isPaused($0) }
    if passedOver.count != count { operators.version += 1 }
    guard let index = awaitedMember(in: context) else { return }
    let id = context.members.id(index)
    guard !passedOver.contains(id), isPaused(id) else { return }
    passedOver.append(id)
    operators.version += 1
  }

  /// The member for which the election waits: the named candidate, or the previous coordinator if this member is named.
  /// Nil while that member has this member's vote.
  func awaitedMember(in context: borrowing EngineContext) -> SlotIndex? {
    guard context.hasQuorum, context.phase == .admitted, context.settings.election == nil, votes.knowsTerms, let named,
      let index = named.id == context.members.me.id ? rival(in: context) : named.index,
      !isBound(to: context.members.id(index), at: context.now)
    else { return nil }
    return index
  }

  /// Returns true once when this member's grant has run out. Until then, sets the timer for that moment.
  mutating func watchGrantExpiry(in context: inout EngineContext) -> Bool {
    if votes.noticeExpiry(at: context.now) { return true }
    if let expiry = votes.watchedExpiry { armCoordination(at: expiry, for: .lease, in: &context) }
    return false
  }

  /// Another member that claims to coordinate, and is not passed over.
  func rival(in context: borrowing EngineContext) -> SlotIndex? {
    context.members.table.coordination.claimants.first {
      $0 != context.members.myIndex && !passedOver.contains(context.members.id($0))
    }
  }
}
