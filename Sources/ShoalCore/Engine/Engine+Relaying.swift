/// Pings that this member sends because others have asked for them, and its own pings other than probes.
extension Engine {
  /// Pings a target because another member has asked for help with its probe: three pings, one timeout apart. If the
  /// target answers none, the other member gets a nack.
  mutating func relay(_ header: DatagramHeader, requester: SlotIndex) {
    guard let target = context.members.find(header.target), target != context.members.myIndex else {
      context.send(.nack, sequence: header.sequence, to: requester)
      return
    }
    // An overloaded helper stays silent, because a nack would count as evidence against the target.
    guard !context.pings.isFull else { return }
    // The asking member has missed a goodbye, and would take a plain nack as evidence of a death.
    guard context.members.status(target) != .left else {
      return context.send(.nack, sequence: header.sequence, to: requester, tellingOf: target)
    }
    let purpose = PendingPing.Purpose.relay(requester: context.members.id(requester), sequence: header.sequence)
    guard
      !context.pings.isRelaying(
        context.members.id(target), for: context.members.id(requester), sequence: header.sequence)
    else {
      return
    }
    if context.uses(.adaptiveTimeout) {
      context.ping(target, for: purpose, timeout: context.roundTripTimeout(toMember: target), retries: 2)
    } else {
      // The answer must arrive before the probe period of the asking member ends, so give up after 4/5 of the timeout,
      // and send a nack.
      context.ping(target, for: purpose, timeout: context.settings.probeTimeout / 5 * 4)
    }
  }

  /// Handles a ping without an answer: sends it again, or acts on the silence after the last attempt.
  mutating func pingExpired(sequence: UInt32) {
    if let again = context.pings.retry(sequence: sequence) {
      context.timers.set(.pendingPing, key: UInt64(sequence), at: context.now + again.timeout)
      let attempt = sequence + again.attempt
      switch again.purpose {
      case .hearsay(let record): context.pingNonMember(record, sequence: attempt)
      case .accused(let claim, let evidence):
        guard let index = context.members.find(again.target) else { return }
        tellAccused(index, claim: claim, evidence: evidence, sequence: attempt)
      default:
        guard let index = context.members.find(again.target) else { return }
        context.send(.ping, sequence: attempt, to: index, introducingMyself: true)
      }
      return
    }
    guard let ping = context.pings.takeExhausted(sequence: sequence) else { return }
    switch ping.purpose {
    case .relay(let requester, let theirs):
      if let index = context.members.find(requester) { context.send(.nack, sequence: theirs, to: index) }
    case .nameHolder(let stream): nameHolderSilent(stream)
    case .accused(let claim, let evidence): accusedSilent(claim, evidence: evidence)
    case .measurement(let token, _): context.outbox.pingResults.append(PingResult(token: token, outcome: .unanswered))
    case .hearsay, .rival, .heal, .vouch: break
    }
  }
}
