/// Starting and ending sessions as members come and go.
extension Messenger {
  /// Handles a membership event. Sessions end when members leave or die, and may begin again when members return.
  package mutating func follow(_ event: EngineEvent, now: Instant, into outbox: inout Outbox) {
    switch event {
    case .joined(let member), .recovered(let member):
      // A process that is a member now may have been a client before. End its session as a client.
      clientGone(member.id, now: now, into: &outbox)
      peerReturned(member.id, now: now)
    case .left(let member) where member.leaveReason == .left: peerLeft(member.id, now: now, into: &outbox)
    case .died(let member), .left(let member): peerGone(member.id, now: now, into: &outbox)
    case .reaped(let member): peerForgotten(member.id, now: now, into: &outbox)
    case .stopped: sendLastAcknowledgements(into: &outbox)
    case .updated, .metadataChanged, .suspected, .admitted, .joinFailed, .isolated, .isolationEnded,
      .coordinatorChanged:
      break
    }
  }
}
