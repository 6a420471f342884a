extension Engine {
  /// Handles one datagram. `sender` is authenticated; the bytes have not been validated.
  ///
  /// Updates are applied before the answer is written. So if a ping accuses this member, the ack already refutes that.
  /// From unknown senders, only updates about themselves are accepted.
  package mutating func receive(
    _ bytes: RawSpan, from sender: NodeID, now: Now, into outbox: inout Outbox
  ) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    receive(bytes, from: sender, by: .datagram)
  }

  mutating func receive(
    _ bytes: RawSpan, from sender: NodeID, by way: DatagramPath
  ) {
    guard context.phase == .admitted || context.phase == .leaving else {
      if context.phase == .joining { joiner.answerCheck(bytes, from: sender, by: way, in: &context) }
      return
    }
    context.counters.datagramsReceived += 1
    var reader = ByteReader(bytes)
    let header: DatagramHeader
    let fieldBytes: Int
    let differing: DigestBucketBitmap?
    var isUnknownSender: Bool
    let wasDead = context.members.find(sender).map { context.members.status($0) == .dead } ?? false
    let incarnation = context.members.me.incarnation
    // When the updates of a broadcast tree's datagram arose.
    var bornAt: Instant?
    do throws(WireError) {
      header = try DatagramHeader(from: &reader)
      fieldBytes = reader.remaining
      if wasDead || detector.suspicions.count > 0 && detector.suspicions[sender] != nil {
        context.outbox.found(.heardFromAbsent, about: sender)
      }
      // While this member downloads the member list, it knows few others. So it accepts datagrams from every
      // authenticated process.
      isUnknownSender = context.members.find(sender) == nil && !context.isDownloading
      if isUnknownSender, isOverheard(header, from: sender) { return }
      if header.type == .dialRequest {
        if let index = context.members.find(sender) { dialRequested(header.sequence, by: index) }
        return
      }
      if header.type == .relayed { return try takeRelayed(bytes, &reader, from: sender) }
      if header.type.isCoordination || header.type.isLease {
        return try takeCoordination(header, &reader, from: sender)
      }
      if header.type.isShort {
        if context.members.find(sender) != nil { detector.heard(sender, in: &context) }
        if header.type == .treeAck { detector.answerCame(from: sender, in: &context) }
        if !dissemination.isFresh(header, from: sender, in: &context) { return }
      }
      if header.type == .entries {
        let head = try AntiEntropyHeader(from: &reader)
        if context.members.find(sender) != nil { detector.heard(sender, in: &context) }
        _ = observe(header, of: sender)
        try takeEntries(head, &reader, sequence: header.sequence, from: sender)
        return
      }
      differing = header.type == .digest ? try context.members.table.digest.differences(from: &reader) : nil
      var extraAge: Nanoseconds = 0
      while let field = try reader.nextField() {
        if header.type == .tree, field.tag == FieldTag.age {
          let trip = context.roundTrip(to: context.farRegion(of: sender)).smoothed / 2
          bornAt = context.now.earlier(by: try UpdateAge.read(field.bytes) + trip)
          continue
        }
        if field.tag == FieldTag.extraAge {
          extraAge = try UpdateAge.read(field.bytes)
          continue
        }
        let origin = UpdateOrigin(source: UpdateSource(header), teller: sender, bornAt: bornAt?.earlier(by: extraAge))
        extraAge = 0
        // From an unknown sender, accept only its own record. Skip all other fields until that record has made the
        // sender a member.
        if isUnknownSender, try !field.isRecord(of: sender) { continue }
        try take(field, from: origin)
        if context.phase == .stopped { return }
        if isUnknownSender { isUnknownSender = context.members.find(sender) == nil }
      }
    } catch {
      if error == .unknownType {
        context.counters.rejectedUnknownType += 1
      } else {
        context.counters.rejectedMalformedDatagram += 1
      }
      return
    }
    if header.type == .tree {
      let fields = bytes.extracting((bytes.byteCount - fieldBytes)...)
      dissemination.passOn(fields, header: header, bornAt: bornAt, from: sender, in: &context)
      return
    }
    if header.type == .ack, acknowledged(header.sequence, by: sender, over: way) { return }
    guard let index = context.members.find(sender), index != context.members.myIndex else {
      context.counters.rejectedUnknownSender += 1
      return
    }
    detector.heard(sender, in: &context)
    if wasDead, context.members.status(index).isLiving { antiEntropy.metAgain(index, in: &context) }
    if let differing {
      antiEntropy.answerDigest(differingIn: differing, sequence: header.sequence, from: index, in: &context)
      return
    }
    answer(
      header, from: index, by: way, hasRefuted: context.members.me.incarnation != incarnation && context.isUsingTrees)
  }

  /// Handles a datagram of an unknown process, if it needs no further work. Returns true when the datagram belongs to
  /// the check of a newcomer's address, or was dropped because only members may send it.
  private mutating func isOverheard(
    _ header: DatagramHeader, from sender: NodeID
  ) -> Bool {
    switch header.type {
    case .ping, .ack: return acceptor.heard(header, from: sender, in: &context)
    case .gossip, .nack, .pingRequest, .digest: return false
    case .tree, .treeAck, .entries, .coordinationQuery, .coordinationAnswer, .coordinationElection, .leaseRequest,
      .leaseAnswer, .leaseRelease, .dialRequest, .relayed:
      context.counters.rejectedUnknownSender += 1
      return true
    }
  }

  /// Applies one field of a datagram, such as an update about a member. Skips unknown fields, which come from later
  /// versions.
  private mutating func take(
    _ field: borrowing ReceivedField, from origin: UpdateOrigin
  ) throws(WireError) {
    let claim: MembershipUpdate.Claim
    // The record that a handed-over update may replace.
    var former: MemberRecord?
    switch field.tag {
    case FieldTag.update:
      guard ReceivedUpdate.isKnown(field.bytes) else { return }
      let update = try ReceivedUpdate(from: field.bytes)
      claim = update.claim
      if origin.source == .handover, let index = context.members.find(claim.id), context.members.status(index).isLiving
      {
        former = context.members.record(index)
      }
      let isKept = update.kind != .alive && keepsIfEarly(field, about: claim.id, base: nil, from: origin)
      if !isKept { _ = try merge(update, from: origin) }
    case FieldTag.change:
      let change = try MemberRecordDelta(from: field.bytes)
      claim = change.claim
      if !keepsIfEarly(field, about: claim.id, base: change.base, from: origin) { try merge(change, from: origin) }
    case FieldTag.cut where origin.source == .tree:
      return detector.cutReported(try RegionReachabilityReport(from: field.bytes), in: &context)
    case FieldTag.feed where origin.source == .tree: return invited(by: origin.teller)
    default: return
    }
    if origin.source == .handover {
      dissemination.gather(field, about: claim.id, former: former, bornAt: origin.bornAt, in: &context)
    }
  }

  private mutating func answer(
    _ header: DatagramHeader, from index: SlotIndex, by way: DatagramPath, hasRefuted: Bool
  ) {
    switch header.type {
    case .ping:
      let hasNews = hasRefuted || context.phase == .leaving
      context.send(.ack, sequence: header.sequence, to: index, introducingMyself: hasNews, by: way)
      if joiner.isWaitingForList { antiEntropy.startStreamRepair(with: index, in: &context) }
    case .pingRequest:
      relay(header, requester: index)
      return
    case .nack:
      detector.nacked(header.sequence, by: context.members.id(index), in: &context)
      return
    case .gossip, .tree, .treeAck, .digest, .entries, .coordinationQuery, .coordinationAnswer, .coordinationElection,
      .leaseRequest, .leaseAnswer, .leaseRelease, .dialRequest, .relayed:
      return
    case .ack: break
    }
    if context.isOfFirstRelease(header) { context.outbox.warnings.append(.firstRelease(context.members.id(index))) }
    // Compare and repair member lists only after an ack, because an ack shows that datagrams get through both ways.
    if observe(header, of: context.members.id(index)), header.type == .ack, context.members.status(index).isLiving {
      antiEntropy.startRepair(with: index, in: &context)
    }
  }

  /// Compares this member's member list with that of a datagram's sender, by their hashes. Returns true when the two
  /// members should exchange the differences of their lists.
  private mutating func observe(_ header: DatagramHeader, of sender: NodeID) -> Bool {
    let agrees = header.fingerprint == context.members.fingerprint
    if agrees {
      detector.doubts.noteEqualList()
      detector.voterReach.noteEqualList(of: sender, in: context)
    }
    return antiEntropy.observe(
      agrees: agrees, peerAge: header.age,
      lastChange: context.members.lastChange, isPatient: context.areNewcomersArriving, now: context.now)
  }

  /// Merges the members that a peer has sent because its member list differs from this one's. Then sends what the peer
  /// lacks.
  private mutating func takeEntries(
    _ head: AntiEntropyHeader, _ reader: inout ByteReader, sequence: UInt32, from sender: NodeID
  ) throws(WireError) {
    var offered: [MembershipUpdate.Claim] = []
    var contradicted: [SlotIndex] = []
    while let update = try reader.nextReceivedUpdate() {
      let isContradicted = try merge(update, from: UpdateOrigin(source: .repair, teller: sender))
      guard context.phase != .stopped else { return }
      guard update.kind == .alive else { continue }
      offered.append(update.claim)
      if isContradicted, let index = context.members.find(update.claim.id) { contradicted.append(index) }
    }
    antiEntropy.answerEntries(
      head, offered: offered, contradicted: contradicted, sequence: sequence, from: sender, in: &context)
  }

  /// Hands an ack to the probe or ping that waits for it. Returns true when this member has stopped because of the ack,
  /// since an earlier member with its name is alive.
  private mutating func acknowledged(
    _ sequence: UInt32, by sender: NodeID, over way: DatagramPath
  ) -> Bool {
    if way == .datagram, detector.loss.takeAck(sequence, from: sender) { return false }
    if way == .datagram, detector.networkProof.takeAck(sequence, from: sender, at: context.now) { return false }
    if detector.probeAnswered(sequence, by: sender, over: way, in: &context) { return false }
    let ping = context.pings.take(sequence: sequence, from: sender)
    detector.answerCame(from: sender, isLate: ping == nil, in: &context)
    if way == .datagram {
      detector.indirectRoutes.noteLateAnswer(of: sender)
      context.outbox.found(.answeredOverUDP(sequence: sequence), about: sender)
    }
    guard let ping else {
      // No ping waits for this ack. It may come from a process that is a member already, but asks to join once more
      // because it has not heard of its admission. Then the ping has checked its address.
      acceptor.answered(sequence, by: sender, in: &context)
      // An ack that is too late for its probe still shows that the sender lives, and hears this member.
      if context.members.find(sender) != nil { detector.answered(sender, in: &context) }
      return false
    }
    switch ping.purpose {
    case .relay(let requester, let theirs):
      if let index = context.members.find(requester) { context.send(.ack, sequence: theirs, to: index) }
    case .nameHolder(let stream): acceptor.nameHolderAnswered(stream, in: &context)
    case .hearsay(let record):
      _ = merge(.alive(record), from: UpdateOrigin(source: .here, teller: sender))
    case .rival:
      if sender == rival { yieldName() }
    case .measurement(let token, let sentAt):
      measured(token, sentAt: sentAt, by: sender)
    case .vouch(let suspect):
      detector.noteReached(suspect, directly: false, via: sender, in: &context)
      detector.answered(suspect, in: &context)
    case .heal, .accused: break
    }
    return context.phase == .stopped
  }
}
