/// Exchanging chunks of messages, acknowledgements and pings on an open connection.
extension Messenger {
  /// Handles a frame from a peer.
  package mutating func received(
    _ frame: RawSpan, on stream: StreamID, now: Instant, into outbox: inout Outbox
  ) {
    guard let slot = slotByStream[stream], let session = sessions[slot], let connection = session.connection,
      connection.stream == stream
    else {
      // Closes a connection on which the peer has sent something before this node has answered its hello.
      if let slot = slotByStream[stream] {
        sessions[slot]?.standby = nil
        refuse(stream, .malformed, into: &outbox)
      }
      return
    }
    session.connection?.lastHeard = now
    session.connection?.pingedAt = nil
    session.waitsSince = nil
    session.route.heard()
    if session.isSilent {
      session.isSilent = false
      outbox.messages.append(.silenceEnded(session.peer))
    }
    mark(slot)
    do throws(ChannelFault) {
      if connection.isOpen {
        try takeRecords(frame, session, slot: slot, now: now, into: &outbox)
      } else {
        try answered(frame, slot: slot, now: now, into: &outbox)
        if let standby = sessions[slot]?.standby {
          sessions[slot]?.standby = nil
          refuse(standby.stream, .duplicate, into: &outbox)
        }
      }
    } catch {
      fail(slot, error, now: now, into: &outbox)
      if error == .contradiction { end(slot, .endedByPeer, now: now, into: &outbox) }
    }
  }

  private mutating func takeRecords(
    _ frame: RawSpan, _ session: PeerMessageSession, slot: Int, now: Instant, into outbox: inout Outbox
  ) throws(ChannelFault) {
    var reader = ByteReader(frame)
    do {
      while !reader.isAtEnd {
        guard let record = MessageConnectionRecord.parse(try reader.readUInt8()) else { throw ChannelFault.unknownKind }
        switch record.kind {
        case .acknowledgement:
          let expected = try reader.readVarint()
          let window = try reader.readVarint()
          try acknowledged(session, record.lane, expected, window: window, into: &outbox)
        case .ping:
          // The ping is answered with the next frame, so that a flood of pings causes one pong.
          session.connection?.owedPong = try reader.readUInt64()
        case .pong:
          let token = try reader.readUInt64()
          let limit = UInt32(exactly: token ^ MessageConnectionRecord.limitToken).map(Int.init)
          if token == MessageConnectionRecord.lastToken { session.hasPeerStopped = true }
          if limit != nil || token <= counters.pingsSent {
            session.peerLimit.learn(limit, of: session.peer, counters: &counters, into: &outbox)
          }
        case .firstChunk, .furtherChunk:
          let sequence = try reader.readVarint()
          let isFirst = record.kind == .firstChunk
          let head = isFirst ? try MessageHead(from: &reader) : nil
          let total = isFirst ? try reader.readVarint() : 0
          guard total <= UInt64(MessagingConfiguration.highestMessageLimit + PublicationEnvelope.limit) else {
            throw ChannelFault.messageTooLong
          }
          let length = try reader.readLength()
          guard length <= ChunkLimits.bytes else { throw ChannelFault.wrongLength }
          let chunk = try reader.readSpan(length)
          let taken =
            if let head {
              try session.receiving[record.lane].takeFirst(
                sequence, head: head, total: Int(total), limit: settings.limit(of: head.kind), chunk: chunk)
            } else {
              try session.receiving[record.lane].takeFurther(sequence, chunk: chunk)
            }
          if record.isPressing { session.receiving[record.lane].isPressing = true }
          session.connection?.lastUsed = now
          settle(session, slot, record.lane, taken, bytes: length, now: now, into: &outbox)
          if case .whole(let message, _) = taken, !reader.isAtEnd, message.mayLeadBatch,
            let batch = session.receiving[record.lane].takeFollowers(
              of: message, lane: record.lane, in: frame.extracting(last: reader.remaining))
          {
            _ = try reader.readSpan(batch.payload.count)
            settle(session, slot, record.lane, .whole(batch, assembled: 0), bytes: 0, now: now, into: &outbox)
          }
        }
      }
    } catch let error as ChannelFault {
      throw error
    } catch {
      throw (error as? WireError).map { ChannelFault($0) } ?? .malformed
    }
  }

  /// Follows up on a received chunk (piece of a message): counts its memory, hands over the message if it is whole now,
  /// and schedules the acknowledgement.
  private mutating func settle(
    _ session: PeerMessageSession, _ slot: Int, _ lane: MessageLane, _ taken: ReceiveLane.Taken, bytes: Int,
    now: Instant,
    into outbox: inout Outbox
  ) {
    switch taken {
    case .duplicate: counters.duplicateChunks += 1
    case .partial: assembly.add(bytes)
    case .dropped: break
    case .whole(let message, let assembled):
      session.attempts = 0
      let length = message.isBatch ? message.cost - message.count * ChunkLimits.overhead : message.payload.count
      if assembled > 0 { assembly.release(assembled, slot: slot, lane: lane) }
      session.receiving[lane].hold(message.cost)
      counters.messagesReceived += UInt64(message.count)
      counters.payloadBytesReceived += UInt64(length)
      hand(over: message, session, lane: lane, into: &outbox)
    }
    oweAcknowledgement(session, lane, now: now)
  }

  private func hand(
    over message: Message, _ session: PeerMessageSession, lane: MessageLane, into outbox: inout Outbox
  ) {
    if message.kind == .reply || message.kind == .failure {
      for place in 0..<message.count {
        session.awaitedReplies.remove(SerialNumber(message.identifiers(at: place).request))
      }
    }
    let event = MessengerEvent.received(
      message, from: MessengerEvent.Origin(peer: session.peer, generation: session.generation, lane: lane))
    outbox.messages.append(event)
  }

  private func oweAcknowledgement(_ session: PeerMessageSession, _ lane: MessageLane, now: Instant) {
    let prompt = min(
      MessagingSettings.promptBytes, settings.share(connections: openConnections) / MessagingSettings.promptFraction)
    if session.receiving[lane].isPressing || session.receiving[lane].unacknowledged >= prompt {
      session.connection?.acknowledgesNow = true
    } else if session.connection?.acknowledgeBy == nil {
      session.connection?.acknowledgeBy = now + settings.acknowledgementDelay
    }
  }

  private mutating func acknowledged(
    _ session: PeerMessageSession, _ lane: MessageLane, _ expected: UInt64, window: UInt64,
    into outbox: inout Outbox
  ) throws(ChannelFault) {
    session.peerLimit.learn(nil, of: session.peer, counters: &counters, into: &outbox)
    let before = session.sending[lane].cost
    let isProgress = try session.sending[lane].acknowledge(expected, window: window) { message in
      if message.kind == .component { componentCost -= message.cost }
      session.peerLimit.acknowledged(message, by: session.peer, counters: &counters, into: &outbox)
    }
    if isProgress { session.attempts = 0 }
    laneCosts[lane] -= before - session.sending[lane].cost
  }

  // MARK: Writing to a connection

  /// Writes waiting messages and acknowledgements, until the connection takes no more or `burstBytes` are written.
  mutating func pump(_ session: PeerMessageSession, _ slot: Int, now: Instant, into outbox: inout Outbox) {
    var budget = MessagingSettings.burstBytes
    while let connection = session.connection, connection.isOpen, connection.isWritable {
      let start = outbox.bytes.count
      writeControl(session, slot, connection, into: &outbox)
      let hasData = session.sending.fill(&outbox.bytes, frameStart: start, turn: &session.turn)
      if hasData {
        session.connection?.lastUsed = now
        // Adds pending acknowledgements to the frame if there is room.
        if outbox.bytes.count - start < MessagingSettings.frameBytes - ChunkLimits.headBytes {
          acknowledge(session, slot, onlyIfOwed: true, into: &outbox)
        }
      }
      guard outbox.bytes.count > start else { return }
      counters.framesWritten += 1
      outbox.hasMessageFrames = true
      outbox.streamActions.append(.write(connection.stream, start..<outbox.bytes.count))
      // If the frame is not full, nothing more may be sent now.
      guard hasData, session.turn.isUnfinished else { return }
      budget -= outbox.bytes.count - start
      guard budget > 0 else {
        // Writing pauses until the connection is reported to take more data.
        session.connection?.isWritable = false
        return
      }
    }
  }

  private mutating func writeControl(
    _ session: PeerMessageSession, _ slot: Int, _ connection: PeerMessageSession.Connection,
    into outbox: inout Outbox
  ) {
    if connection.owesLimit {
      outbox.bytes.write(MessageConnectionRecord.pong.tag())
      outbox.bytes.write(MessageConnectionRecord.limitToken | UInt64(settings.messageLimit))
      session.connection?.owesLimit = false
    }
    if let token = connection.owedPong {
      outbox.bytes.write(MessageConnectionRecord.pong.tag())
      outbox.bytes.write(token)
      session.connection?.owedPong = nil
    }
    if connection.acknowledgesNow { acknowledge(session, slot, onlyIfOwed: false, into: &outbox) }
  }

  /// Tells each client what this member has received, and that it takes nothing more. A client learns of a leave up to
  /// a second late, and can then send its latest messages elsewhere.
  mutating func sendLastAcknowledgements(into outbox: inout Outbox) {
    for slot in sessions.indices {
      guard let session = sessions[slot], session.isWithClient, let connection = session.connection, connection.isOpen
      else { continue }
      let start = outbox.bytes.count
      writeControl(session, slot, connection, into: &outbox)
      acknowledge(session, slot, onlyIfOwed: true, into: &outbox)
      outbox.bytes.write(MessageConnectionRecord.pong.tag())
      outbox.bytes.write(MessageConnectionRecord.lastToken)
      outbox.streamActions.append(.write(connection.stream, start..<outbox.bytes.count))
      disconnect(slot, fault: nil, into: &outbox)
    }
  }

  /// Acknowledges received chunks, and tells the peer how many more bytes it may send.
  private mutating func acknowledge(
    _ session: PeerMessageSession, _ slot: Int, onlyIfOwed: Bool, into outbox: inout Outbox
  ) {
    let share = settings.share(connections: openConnections)
    for lane in MessageLane.allCases {
      guard
        session.receiving[lane].owesAcknowledgement
          || (!onlyIfOwed && session.receiving[lane].wantsUpdate(share: share))
      else { continue }
      let mayGrow = !session.receiving[lane].isAssembling || assembly.reserveMemory(slot, lane)
      let window = mayGrow ? session.receiving[lane].window(share: share) : 0
      outbox.bytes.write(MessageConnectionRecord.acknowledgement.tag(lane: lane))
      outbox.bytes.writeVarint(session.receiving[lane].expected)
      outbox.bytes.writeVarint(UInt64(window))
      session.receiving[lane].told(window: window)
      counters.acknowledgementsWritten += 1
    }
    session.connection?.acknowledgesNow = false
    session.connection?.acknowledgeBy = nil
  }

  // MARK: Telling peers how much more they may send

  /// Tells the peer that it may send more, if a message lane has room for many more bytes than the peer was told.
  mutating func offerRoom(_ slot: Int, lane: MessageLane) {
    guard let session = sessions[slot], session.connection?.isOpen == true,
      session.receiving[lane].wantsUpdate(share: settings.share(connections: openConnections))
    else { return }
    session.connection?.acknowledgesNow = true
    mark(slot)
  }

  /// Lets peers send the rest of messages that had to stop halfway, because this node was short of memory.
  mutating func offerReleasedMemory() {
    guard assembly.hasRoomAgain else { return }
    assembly.roomWasOffered()
    for slot in sessions.indices {
      for lane in MessageLane.allCases where sessions[slot]?.receiving[lane].partial != nil {
        offerRoom(slot, lane: lane)
      }
    }
  }

  // MARK: Timeouts of a session

  /// Handles a timeout of a session, such as for a silent peer or an unused connection.
  mutating func expire(_ slot: Int, now: Instant, into outbox: inout Outbox) {
    guard let session = sessions[slot] else { return }
    if let due = session.farewellEndsAt, due <= now { return endFarewell(slot, now: now, into: &outbox) }
    if let due = session.silenceDeadline(settings), due <= now {
      session.isSilent = true
      outbox.messages.append(.silent(session.peer))
    }
    advanceRoute(of: session, now: now, into: &outbox)
    guard let connection = session.connection else {
      if let due = session.absenceDeadline(settings), due <= now { clientGone(session.peer, now: now, into: &outbox) }
      return
    }
    guard connection.isOpen else {
      if connection.since + settings.keepAliveTimeout <= now { fail(slot, .greetingTimedOut, now: now, into: &outbox) }
      return
    }
    if let acknowledgeBy = connection.acknowledgeBy, acknowledgeBy <= now {
      sessions[slot]?.connection?.acknowledgesNow = true
    }
    if session.idleDeadline(connection, settings) <= now {
      counters.channelsIdle += 1
      if isClient { end(slot, nil, now: now, into: &outbox) } else { disconnect(slot, fault: nil, into: &outbox) }
    } else if session.pingDeadline(connection, settings) <= now {
      if connection.pingedAt == nil {
        ping(slot, connection, now: now, into: &outbox)
      } else {
        fail(slot, .silent, now: now, into: &outbox)
      }
    }
  }

  /// Pings the peer, to find out whether it still answers.
  mutating func ping(
    _ slot: Int, _ connection: PeerMessageSession.Connection, now: Instant, into outbox: inout Outbox
  ) {
    sessions[slot]?.connection?.pingedAt = now
    counters.pingsSent += 1
    let start = outbox.bytes.count
    outbox.bytes.write(MessageConnectionRecord.ping.tag())
    outbox.bytes.write(counters.pingsSent)
    outbox.streamActions.append(.write(connection.stream, start..<outbox.bytes.count))
  }
}
