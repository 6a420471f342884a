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

  mutating func receive(_ bytes: RawSpan, from sender: NodeID, by way: DatagramPath) {
    guard context.phase == .admitted || context.phase == .leaving else {
      if context.phase == .joining { joiner.answerCheck(bytes, from: sender, by: way, in: &context) }
      return
    }
    context.counters.datagramsReceived += 1
    var reader = ByteReader(bytes)
    do throws(WireError) {
      let header = try DatagramHeader(from: &reader)
      guard let datagram = screen(header, from: sender, by: way) else { return }
      switch header.type {
      case .ping: try receivePing(datagram, &reader)
      case .ack: try receiveAck(datagram, &reader)
      case .pingRequest: try receivePingRequest(datagram, &reader)
      case .nack: try receiveNack(datagram, &reader)
      case .gossip: try takePiggyback(of: datagram, &reader)
      case .tree: try receiveTree(datagram, bytes, &reader)
      case .treeAck: receiveTreeAck(datagram)
      case .digest: try receiveDigest(datagram, &reader)
      case .entries: try receiveEntries(datagram, &reader)
      case .coordinationQuery, .coordinationAnswer, .coordinationElection, .leaseRequest, .leaseAnswer, .leaseRelease:
        try takeCoordination(header, &reader, from: sender)
      case .dialRequest: if let index = context.members.find(sender) { dialRequested(header.sequence, by: index) }
      case .relayed: try takeRelayed(bytes, &reader, from: sender)
      }
    } catch .unknownType {
      context.counters.rejectedUnknownType += 1
    } catch {
      context.counters.rejectedMalformedDatagram += 1
    }
  }

  /// A received datagram, and what this member knew before it applied the datagram's updates.
  private struct Datagram {
    let header: DatagramHeader
    let sender: NodeID
    let way: DatagramPath
    /// Whether the sender was unknown, so that only its own record may be taken from it.
    let isFromStranger: Bool
    let wasSenderDead: Bool
    let ownIncarnation: UInt64
  }

  /// Decides whether a datagram is handled further. Returns nil for one of an unknown process that only members may
  /// send, and for one that has served the check of a joiner's address.
  private mutating func screen(_ header: DatagramHeader, from sender: NodeID, by way: DatagramPath) -> Datagram? {
    let index = context.members.find(sender)
    let wasDead = index.map { context.members.status($0) == .dead } ?? false
    let isSuspected = detector.suspicions.count > 0 && detector.suspicions[sender] != nil
    if wasDead || isSuspected { context.outbox.found(.heardFromAbsent, about: sender) }
    // While this member downloads the member list, it knows few others. So it accepts datagrams from every
    // authenticated process.
    let isFromStranger = index == nil && !context.isDownloading
    if isFromStranger {
      switch header.type {
      case .ping, .ack: if acceptor.heard(header, from: sender, in: &context) { return nil }
      case .gossip, .nack, .pingRequest, .digest: break
      case .tree, .treeAck, .entries, .coordinationQuery, .coordinationAnswer, .coordinationElection, .leaseRequest,
        .leaseAnswer, .leaseRelease, .dialRequest, .relayed:
        context.counters.rejectedUnknownSender += 1
        return nil
      }
    }
    return Datagram(
      header: header, sender: sender, way: way, isFromStranger: isFromStranger, wasSenderDead: wasDead,
      ownIncarnation: context.members.me.incarnation)
  }

  // MARK: Probes

  private mutating func receivePing(_ ping: Datagram, _ reader: inout ByteReader) throws(WireError) {
    guard let index = try takePiggyback(of: ping, &reader) else { return }
    let hasRefuted = context.members.me.incarnation != ping.ownIncarnation
    let hasNews = hasRefuted && context.isUsingTrees || context.phase == .leaving
    context.send(.ack, sequence: ping.header.sequence, to: index, introducingMyself: hasNews, by: ping.way)
    if joiner.isWaitingForList { antiEntropy.startStreamRepair(with: index, in: &context) }
    _ = compareLists(by: ping.header, of: ping.sender)
  }

  private mutating func receiveAck(_ ack: Datagram, _ reader: inout ByteReader) throws(WireError) {
    try takeUpdates(of: ack, &reader)
    guard context.phase != .stopped else { return }
    // A joiner, which is no member yet, may have sent the ack.
    completePing(ack.header.sequence, by: ack.sender, over: ack.way)
    guard let index = noteSender(of: ack) else { return }
    // Member lists are repaired only after an ack, because an ack shows that datagrams get through both ways.
    let isRepairDue = compareLists(by: ack.header, of: ack.sender)
    if isRepairDue, context.members.status(index).isLiving { antiEntropy.startRepair(with: index, in: &context) }
  }

  private mutating func receivePingRequest(_ request: Datagram, _ reader: inout ByteReader) throws(WireError) {
    guard let index = try takePiggyback(of: request, &reader) else { return }
    relay(request.header, requester: index)
  }

  private mutating func receiveNack(_ nack: Datagram, _ reader: inout ByteReader) throws(WireError) {
    guard try takePiggyback(of: nack, &reader) != nil else { return }
    detector.nacked(nack.header.sequence, by: nack.sender, in: &context)
  }

  // MARK: Broadcast trees

  private mutating func receiveTree(
    _ datagram: Datagram, _ bytes: RawSpan, _ reader: inout ByteReader
  ) throws(WireError) {
    let (header, sender) = (datagram.header, datagram.sender)
    if context.members.find(sender) != nil { detector.heard(sender, in: &context) }
    if dissemination.dropIfRepeated(header, from: sender, in: &context) { return }
    let fields = bytes.extracting((bytes.byteCount - reader.remaining)...)
    let bornAt = try takeUpdates(of: datagram, &reader)
    guard context.phase != .stopped else { return }
    dissemination.passOn(fields, header: header, bornAt: bornAt, from: sender, in: &context)
  }

  private mutating func receiveTreeAck(_ ack: Datagram) {
    if context.members.find(ack.sender) != nil { detector.heard(ack.sender, in: &context) }
    detector.answerCame(from: ack.sender, in: &context)
    dissemination.acknowledged(ack.header.sequence, from: context.farRegion(of: ack.sender), in: &context)
  }

  // MARK: Updates

  /// Applies the updates that travel on a datagram, and then notes that its sender was heard.
  ///
  /// - Returns: the sender's slot; nil if the sender is no other member, or an update has stopped this member.
  @discardableResult
  private mutating func takePiggyback(of datagram: Datagram, _ reader: inout ByteReader) throws(WireError) -> SlotIndex?
  {
    try takeUpdates(of: datagram, &reader)
    return noteSender(of: datagram)
  }

  /// Returns the sender's slot; nil if the sender is no other member, or this member has stopped.
  private mutating func noteSender(of datagram: Datagram) -> SlotIndex? {
    guard context.phase != .stopped else { return nil }
    guard let index = context.members.find(datagram.sender), index != context.members.myIndex else {
      context.counters.rejectedUnknownSender += 1
      return nil
    }
    detector.heard(datagram.sender, in: &context)
    if datagram.wasSenderDead, context.members.status(index).isLiving { antiEntropy.metAgain(index, in: &context) }
    return index
  }

  /// Applies the fields of a datagram, until they end or one has stopped this member.
  ///
  /// - Returns: when the updates arose, if a broadcast tree has brought them.
  @discardableResult
  private mutating func takeUpdates(of datagram: Datagram, _ reader: inout ByteReader) throws(WireError) -> Instant? {
    let sender = datagram.sender
    var isStranger = datagram.isFromStranger
    var bornAt: Instant?
    var extraAge: Nanoseconds = 0
    while let field = try reader.nextField() {
      if datagram.header.type == .tree, field.tag == FieldTag.age {
        let trip = context.roundTrip(to: context.farRegion(of: sender)).smoothed / 2
        bornAt = context.now.earlier(by: try UpdateAge.read(field.bytes) + trip)
        continue
      }
      if field.tag == FieldTag.extraAge {
        extraAge = try UpdateAge.read(field.bytes)
        continue
      }
      let origin = UpdateOrigin(
        source: UpdateSource(datagram.header), teller: sender, bornAt: bornAt?.earlier(by: extraAge))
      extraAge = 0
      // From an unknown sender, accept only its own record. Skip all other fields until that record has made the
      // sender a member.
      if isStranger, try !field.isRecord(of: sender) { continue }
      try take(field, from: origin)
      if context.phase == .stopped { break }
      if isStranger { isStranger = context.members.find(sender) == nil }
    }
    return bornAt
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
      let isKept = update.kind != .alive && keepIfEarly(field, about: claim.id, base: nil, from: origin)
      if !isKept { _ = try merge(update, from: origin) }
    case FieldTag.change:
      let change = try MemberRecordDelta(from: field.bytes)
      claim = change.claim
      if !keepIfEarly(field, about: claim.id, base: change.base, from: origin) { try merge(change, from: origin) }
    case FieldTag.cut where origin.source == .tree:
      return detector.cutReported(try RegionReachabilityReport(from: field.bytes), in: &context)
    case FieldTag.feed where origin.source == .tree: return invited(by: origin.teller)
    default: return
    }
    if origin.source == .handover {
      dissemination.gather(field, about: claim.id, former: former, bornAt: origin.bornAt, in: &context)
    }
  }

  // MARK: Anti-entropy

  private mutating func receiveDigest(_ digest: Datagram, _ reader: inout ByteReader) throws(WireError) {
    let differing = try context.members.table.digest.differences(from: &reader)
    guard let index = try takePiggyback(of: digest, &reader) else { return }
    antiEntropy.answerDigest(differingIn: differing, sequence: digest.header.sequence, from: index, in: &context)
  }

  /// Compares this member's member list with that of a datagram's sender, by their hashes. Returns true when the two
  /// members should exchange the differences of their lists.
  private mutating func compareLists(by header: DatagramHeader, of sender: NodeID) -> Bool {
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
  private mutating func receiveEntries(_ datagram: Datagram, _ reader: inout ByteReader) throws(WireError) {
    let (sequence, sender) = (datagram.header.sequence, datagram.sender)
    let head = try AntiEntropyHeader(from: &reader)
    if context.members.find(sender) != nil { detector.heard(sender, in: &context) }
    _ = compareLists(by: datagram.header, of: sender)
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

  // MARK: Answered pings

  /// Hands an ack to the probe or ping that waits for it. The ack ends a private suspicion of its sender, also when it
  /// is late. An ack of an older member with this member's name stops this member.
  private mutating func completePing(_ sequence: UInt32, by sender: NodeID, over way: DatagramPath) {
    if way == .datagram, detector.loss.takeAck(sequence, from: sender) { return }
    if way == .datagram, detector.networkProof.takeAck(sequence, from: sender, at: context.now) { return }
    if detector.probeAnswered(sequence, by: sender, over: way, in: &context) { return }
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
      return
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
  }
}
