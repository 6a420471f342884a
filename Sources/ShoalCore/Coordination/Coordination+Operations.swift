/// The requests of operators to a member: to drain it, to make it abdicate, to elect a coordinator, to evict a member.
///
/// ```
/// drain    ─▶ flag in its record ─▶ coordinates? until its jobs have ended ─▶ stands down
/// abdicate ─▶ flag in its record, stands down ─▶ another member coordinates ─▶ it stops ─▶ flag taken back
/// elect    ─▶ sent to the named member ─▶ confirmed like any claim ─▶ a higher epoch
/// evict    ─▶ left, everywhere ─▶ the evicted member is told, and stops
/// ```
extension Coordination {
  // MARK: Draining a coordinator

  /// Returns for how much longer this draining member may stay coordinator; nil when it is not draining, or no longer
  /// coordinates.
  func drainTimeLeft(at now: Instant, in context: borrowing EngineContext) -> Nanoseconds? {
    guard keepsTermForJobs(in: context), context.members.me.flags.contains(.draining) else { return nil }
    return (jobsDue ?? operators.drainDue).map { $0.since(now) }
  }

  /// Lets this member, which an operator drains, stay coordinator for a while if fencing tokens are in use. With nil,
  /// ends that time.
  mutating func keepTerm(for timeout: Nanoseconds?, in context: inout EngineContext) {
    operators.drainDue = timeout.map { context.now + $0 }
    if timeout == 0 { jobs = .abandoned }
    operators.version += 1
    if let due = operators.drainDue { armCoordination(at: due, in: &context) }
  }

  // MARK: Abdication of a coordinator

  mutating func abdicate(in context: inout EngineContext) throws(OperationRefusal) {
    guard isCoordinator(at: context.now, in: context) else { throw .notCoordinating(follows: reign?.name) }
    guard isAnotherEligible(in: context) else { throw .nobodyElseEligible }
    stepAside(in: &context)
  }

  func isAnotherEligible(in context: borrowing EngineContext) -> Bool {
    context.members.living.contains {
      $0 != context.members.myIndex && CoordinatorCandidate.isEligible(context.members.record($0))
    }
  }

  /// Lets the next member coordinate, until that one stops.
  mutating func stepAside(in context: inout EngineContext) {
    operators.abdicatedAfter = terms.highestEpoch
    operators.drainDue = nil
    // The coordination policy never chooses a member with the flag `abdicated`, so this member stops coordinating.
    change(flags: context.members.me.flags.union(.abdicated), in: &context)
  }

  /// Takes back this member's abdication when the next coordinator has stopped, or when no other member may coordinate
  /// any more.
  ///
  /// - Returns: whether the abdication was taken back, so that the coordinator must be chosen again.
  mutating func endAbdicationIfDue(in context: inout EngineContext) -> Bool {
    guard context.phase == .admitted, context.members.me.flags.contains(.abdicated) else { return false }
    let isNextOver =
      terms.highestEpoch > operators.abdicatedAfter
      && !context.members.table.coordination.claimants.contains { $0 != context.members.myIndex }
    guard isNextOver || named == nil else { return false }
    change(flags: context.members.me.flags.subtracting(.abdicated), in: &context)
    return true
  }

  // MARK: Flags in member records, and time limits of requests

  /// Why a living member stopped coordinating, according to its own record; nil when the record does not say.
  func withdrawal(of id: NodeID, in context: borrowing EngineContext) -> ReignReason? {
    guard let index = context.members.find(id), context.members.status(index).isLiving else { return nil }
    let flags = context.members.record(index).flags
    if flags.contains(.leaving), context.settings.election != nil { return .left }
    if flags.contains(.abdicated) { return .abdicated }
    return flags.contains(.draining) ? .drained : nil
  }

  /// Publishes new flags in this member's record. Only the change is sent, as a `MemberRecordDelta`.
  mutating func change(flags: MemberFlags, in context: inout EngineContext) {
    operators.version += 1
    guard flags != context.members.me.flags else { return }
    let me = context.members.me
    context.publish(me.with(incarnation: me.incarnation + 1, flags: flags), asChange: true)
  }

  /// Ends operators' requests to this member whose time is over, and repeats a pending request for an election.
  mutating func operationsDue(in context: inout EngineContext) {
    if let due = operators.drainDue {
      if due <= context.now {
        operators.drainDue = nil
        operators.version += 1
      } else {
        armCoordination(at: due, in: &context)
      }
    }
    if let due = operators.forcedUntil {
      if due <= context.now { operators.forcedUntil = nil } else { armCoordination(at: due, in: &context) }
    }
    pursueElection(in: &context)
  }
}
