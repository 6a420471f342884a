/// Answers this member's accusers: other members that suspect it or declare it dead.
extension FailureDetector {
  /// Refutes an accusation against this member by a record with a higher incarnation, which beats the accusation
  /// everywhere. If it was declared dead, this member may have to show a stable connection first.
  ///
  /// - Parameter endsReign: whether the new record must say that this member no longer coordinates. That is so if it
  ///   has stopped coordinating while others considered it dead.
  mutating func refute(
    accused incarnation: UInt64, asDead: Bool = false, endsReign: Bool, in context: inout EngineContext
  ) {
    guard context.phase == .admitted, let myIndex = context.members.myIndex else { return }
    guard incarnation >= context.members.me.incarnation else {
      // This member has refuted the accusation already, but the accuser has not heard of it. Send the record once more.
      context.tellAgain(myIndex)
      if asDead { context.outbox.warnings.append(.returnedFromDeath) }
      return
    }
    guard IncarnationJumpLimit.isAcceptable(from: context.members.me.incarnation, to: incarnation) else {
      context.counters.rejectedJump += 1
      return
    }
    if asDead, context.uses(.accusationBudget) {
      // This member must refute its death while others still remember it. Otherwise they would treat it as an unknown
      // process.
      let due = min(
        damping.mayReturnAt(base: context.settings.returnProof),
        damping.soundSince + context.settings.tombstoneLifetime / 2)
      guard due <= context.now else {
        if context.pendingReturn == nil { context.timers.set(.comeback, at: due) }
        context.pendingReturn = max(context.pendingReturn ?? 0, incarnation)
        return
      }
      damping.returned(at: context.now)
      context.pendingReturn = nil
    }
    if asDead { context.outbox.warnings.append(.returnedFromDeath) }
    context.counters.refutationsSent += 1
    health.apply(1)
    let reign: TermClaim?? = endsReign ? .some(nil) : nil
    let me = context.members.me
    // When a network partition heals, all members refute their deaths at once. Only a suspicion has a deadline.
    context.publish(me.with(incarnation: max(me.incarnation, incarnation) + 1, reign: reign), refutesSuspicion: !asDead)
  }

  /// Refutes this member's death without showing a stable connection first, because the quorum needs its vote.
  mutating func comeBackAtOnce(endsReign: Bool, in context: inout EngineContext) {
    guard context.isProvingLinks, let incarnation = context.pendingReturn.take() else { return }
    damping.returned(at: context.now)
    context.outbox.warnings.append(.returnedFromDeath)
    refute(accused: incarnation, endsReign: endsReign, in: &context)
  }

  /// Tries to refute this member's death, because its connection may have been stable for long enough now.
  mutating func comeBack(endsReign: Bool, in context: inout EngineContext) {
    guard let incarnation = context.pendingReturn else { return }
    context.pendingReturn = nil
    refute(accused: incarnation, asDead: true, endsReign: endsReign, in: &context)
  }
}
