import DequeModule
import ShoalCore

/// How an owner holds answers back, and sends them when `AnswerRule` allows it.
extension PartitionOwner {
  /// Answers a call at once if the rule allows it, and otherwise when it does.
  ///
  /// - Parameter isForMajority: whether a majority of the replicas is enough.
  mutating func answer(
    _ id: StoreCallID, _ outcome: StoreOutcome, _ verdict: StoreVerdict, needs need: AnswerRule.Need,
    isForMajority: Bool = false, _ local: inout LocalReplica, in context: inout StoreContext
  ) {
    if rule(local, in: context).readiness(of: need) == .ready {
      return context.answer(id.number, of: id.caller, outcome, verdict)
    }
    let answer = WaitingAnswer(call: id, outcome: outcome, verdict: verdict, need: need)
    if isForMajority { majority.append(answer) } else { answers.append(answer) }
    context.sendGathered()
    settle(&local, in: &context)
  }

  /// Acts on what the followers and this member's disk have confirmed: raises the settled version, advances the phase,
  /// and sends the answers that may leave.
  mutating func settle(_ local: inout LocalReplica, in context: inout StoreContext) {
    local.records.noteWritten(in: context.node)
    if !isFrozen, let version = AnswerRule.versionOnAll(followers, own: local.storedVersion),
      version > local.replica.settled
    {
      local.replica.settle(version)
      if context.isOnDisk { local.records.noteState(isOutdated: true) }
      answerLists(&local, in: &context)
    }
    advancePhase(&local, in: &context)
    sendAnswers(local, in: &context)
    sendMajorityAnswers(local, in: &context)
    if isWaiting || !local.records.isFlushed { local.checkAgainSoon(in: &context) }
  }

  /// Whether the owner has not begun to serve, holds an answer back, or waits for a follower.
  private var isWaiting: Bool {
    guard isServing, answers.isEmpty, majority.waiting.isEmpty else { return true }
    return followers.indices.contains {
      followers[$0].session == nil || !followers[$0].isWhole || followers[$0].isAwaited
    }
  }

  /// The rule for answers that wait for all replicas.
  private func rule(_ local: borrowing LocalReplica, in context: borrowing StoreContext) -> AnswerRule {
    AnswerRule(followers: followers, settled: local.replica.settled, isPermitted: context.isPermitted, at: context.now)
  }

  private mutating func sendAnswers(_ local: borrowing LocalReplica, in context: inout StoreContext) {
    guard !answers.isEmpty else { return }
    let rule = rule(local, in: context)
    while let next = answers.first {
      switch rule.readiness(of: next.need) {
      case .waits: return
      case .needsFreshness: return renewLease(local, in: &context)
      case .ready:
        answers.removeFirst()
        context.answer(next.call.number, of: next.call.caller, next.outcome, next.verdict)
      }
    }
  }

  private mutating func sendMajorityAnswers(_ local: borrowing LocalReplica, in context: inout StoreContext) {
    guard !majority.waiting.isEmpty else { return }
    let rule = rule(local, in: context).allowing(
      lag: allowedLag(local, in: context), among: followers, ownVersion: local.storedVersion, ownRound: majority.round)
    while let next = majority.waiting.first {
      switch rule.readiness(of: next.need) {
      case .waits: return
      case .needsFreshness: return askToConfirm(round: next.need.round ?? 0, local, in: &context)
      case .ready:
        majority.removeFirst(settled: local.replica.settled)
        context.answer(next.call.number, of: next.call.caller, next.outcome, next.verdict)
      }
    }
  }

  /// Asks the followers whose lease has ended for a new one.
  private mutating func renewLease(_ local: borrowing LocalReplica, in context: inout StoreContext) {
    let now = context.now
    sendEmptyPatch(local, in: &context) { $0.isInSync && $0.leaseEnd <= now && !$0.isRenewing(at: now) }
  }

  /// Asks the idle followers to confirm a round of reads.
  private mutating func askToConfirm(round: UInt64, _ local: borrowing LocalReplica, in context: inout StoreContext) {
    sendEmptyPatch(local, in: &context) { $0.isWhole && !$0.isAwaited && $0.confirmedRound < round }
  }
}
