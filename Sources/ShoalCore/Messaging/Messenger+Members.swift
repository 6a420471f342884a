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
    case .isolationEnded: dropSilentConnections(now: now, into: &outbox)
    case .updated, .metadataChanged, .suspected, .admitted, .joinFailed, .isolated, .coordinatorChanged: break
    }
  }

  /// Closes the connections to members that have been silent, because this member was cut off.
  ///
  /// A peer may have ended its session meanwhile. A message on the old connection would end as `unknown`. A new
  /// connection reveals the end before a message is written, and continues any other session.
  mutating func dropSilentConnections(now: Instant, into outbox: inout Outbox) {
    for slot in sessions.indices {
      guard let session = sessions[slot], !session.isWithClient, !session.isGone, let connection = session.connection,
        now.since(connection.lastHeard) >= MessagingSettings.freshTime
      else { continue }
      disconnect(slot, fault: nil, into: &outbox)
      mark(slot)
    }
  }
}
