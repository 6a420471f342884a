/// Pings that measure the round trip time to a member.
///
/// ```
/// this member ── ping ──▶ member     a usual ping, as in a probe
/// this member ◀── ack ─── member
/// ```
/// Measurements are not probes. A missing answer accuses no member, and says nothing about this member's own health.
/// But an ack shows that the peer lives and hears this member, as after a probe.
extension Engine {
  /// Pings a member once to measure the round trip time. Exactly one `PingResult` with this token follows, unless the
  /// engine stops before.
  ///
  /// - Parameter timeout: the wait after which the answer counts as lost. A stall of this process extends it.
  package mutating func measure(
    _ peer: NodeID, token: UInt64, timeout: Nanoseconds, now: Now, into outbox: inout Outbox
  ) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    guard isLivingPeer(peer), let index = context.members.find(peer) else {
      context.outbox.pingResults.append(PingResult(token: token, outcome: .notMember))
      return
    }
    guard !context.pings.isFull, context.pings.measurementCount < PendingPings.measurementLimit else {
      context.outbox.pingResults.append(PingResult(token: token, outcome: .tooMany))
      return
    }
    context.ping(index, for: .measurement(token: token, sentAt: context.now), timeout: timeout)
  }

  /// Reports the measured round trip time, because the ack has arrived.
  mutating func measured(
    _ token: UInt64, sentAt: Instant, by sender: NodeID
  ) {
    context.outbox.pingResults.append(PingResult(token: token, outcome: .answered(context.now.since(sentAt))))
    if context.members.find(sender) != nil { detector.answered(sender, in: &context) }
  }
}

/// Facts that explain a delay or an incident.
extension Engine {
  /// The number of timers that this member has set so far.
  package var timersSet: UInt64 { context.timers.nextOrder }

  /// The timer that fires next, with the number of timers that were set before it.
  package var nextTimer: (kind: TimerKind, purpose: TimerPurpose, order: UInt64)? {
    context.timers.first.map { ($0.kind, purpose(of: $0), $0.order) }
  }

  private func purpose(of timer: TimerTable<TimerKind>.Timer) -> TimerPurpose {
    switch timer.kind {
    case .coordination: return TimerPurpose(rawValue: timer.key) ?? .usual
    case .probe: return detector.loss.isFlagged ? .lossTest : .usual
    case .suspicion:
      let slot = SlotIndex(Int32(truncatingIfNeeded: timer.key))
      guard context.members.isOccupied(slot) else { return .usual }
      return detector.suspicions[context.members.id(slot)]?.evidence.paths.contains(.stalled) == true ? .pause : .usual
    default: return .usual
    }
  }

  /// The smoothed round trip to the members of this member's region; 0 before the first one is measured.
  package var roundTrip: Nanoseconds { context.roundTrip(to: nil).smoothed }
}
