/// Composes datagrams between members. Each carries a hash of the sender's member list, and as many membership updates
/// as fit.
extension EngineContext {
  /// Sends one datagram to a known member, and fills it up with membership updates.
  ///
  /// If this member suspects the receiver or considers it dead, the datagram says so first, so that the receiver can
  /// refute it in its answer. The state of the member `subject` follows.
  mutating func send(
    _ type: DatagramType, sequence: UInt32, to index: SlotIndex,
    target: NodeID = .unknown, introducingMyself: Bool = false, tellingOf subject: SlotIndex? = nil,
    by way: DatagramPath = .any
  ) {
    guard let endpoint = members.endpoint(index) else { return }
    let start = beginDatagram(type, sequence: sequence, target: target)
    if members.status(index) != .alive {
      outbox.bytes.writeField(FieldTag.update) { members.writeUpdate(about: index, to: &$0) }
      counters.updatesSent += 1
    }
    if let subject { outbox.bytes.writeField(FieldTag.update) { members.writeUpdate(about: subject, to: &$0) } }
    if introducingMyself { members.writeMyself(to: &outbox.bytes) }
    counters.updatesSent += UInt64(
      queue.fill(
        &outbox.bytes, limitBytes: start + settings.datagramBytes, sendLimit: sendLimit(members: members.livingCount),
        skipping: index, in: members.table))
    if type == .gossip, outbox.bytes.count - start <= DatagramHeader.byteCount {
      // A gossip datagram carries only updates. There are none for this receiver, so nothing is sent.
      outbox.bytes.removeSubrange(start...)
      return
    }
    endDatagram(from: start, receiver: members.id(index), endpoint: endpoint, by: way)
  }

  /// Queues an update about a member, to be sent along with other datagrams. The update counts as sent `sends` times
  /// already. With a higher number, it is repeated less often.
  mutating func queueUpdate(_ index: SlotIndex, sends: Int = 0) {
    queue.enqueue(index, sends: sends, in: &members)
  }

  private func sendLimit(members: Int) -> Int {
    isUsingTrees
      ? DisseminationQueue.plainSendLimit
      : DisseminationQueue.sendLimit(multiplier: settings.retransmitMultiplier, members: members)
  }

  /// Pings a process that is not in the member list.
  mutating func pingNonMember(_ record: MemberRecord, sequence: UInt32) {
    let start = beginDatagram(.ping, sequence: sequence)
    members.writeMyself(to: &outbox.bytes)
    endDatagram(from: start, receiver: record.id, endpoint: record.endpoint)
  }

  /// Writes the header of a datagram, and returns where it starts. The caller writes the rest, then calls
  /// `endDatagram`.
  mutating func beginDatagram(
    _ type: DatagramType, sequence: UInt32, target: NodeID = .unknown
  ) -> Int {
    let start = outbox.bytes.count
    DatagramHeader(
      type: type, sequence: sequence, age: members.age(at: now), fingerprint: members.fingerprint,
      coordinationFingerprint: UInt32(truncatingIfNeeded: members.coordinationFingerprint), target: target
    ).write(to: &outbox.bytes)
    return start
  }

  mutating func endDatagram(
    from start: Int, receiver: NodeID, endpoint: Endpoint, by way: DatagramPath = .any
  ) {
    counters.datagramsSent += 1
    let range = start..<outbox.bytes.count
    if outbox.bytes[start] == DatagramType.gossip.rawValue { counters.gossipSent += 1 }
    if way != .stream {
      outbox.transmits.append(Outbox.Transmit(receiver: receiver, endpoint: endpoint, range: range))
    }
    if way != .datagram, !tunnels.isEmpty { sendThroughTunnel(range, to: receiver) }
  }

  /// If there is a tunnel (a TCP connection for datagrams) to the receiver, sends the datagram through it.
  private mutating func sendThroughTunnel(_ range: Range<Int>, to peer: NodeID) {
    guard let id = tunnels.stream(to: peer) else { return }
    let start = outbox.bytes.count
    FrameHeader.datagram.write(to: &outbox.bytes)
    // Copy byte by byte. A slice would share the array's memory, so that appending to the array would first copy all of
    // it.
    for position in range { outbox.bytes.append(outbox.bytes[position]) }
    outbox.streamActions.append(.write(id, start..<outbox.bytes.count))
  }

  // MARK: Pings other than probes

  /// Pings a member for a purpose other than probing. Does nothing when too many pings wait for acks.
  mutating func ping(
    _ index: SlotIndex, for purpose: PendingPing.Purpose, timeout: Nanoseconds,
    retries: Int = 0
  ) {
    guard let sequence = expectAck(members.id(index), for: purpose, timeout: timeout, retries: retries) else { return }
    send(.ping, sequence: sequence, to: index, introducingMyself: true)
  }

  /// Registers a ping that the caller sends, and returns its sequence number. Nil when too many pings wait for acks.
  mutating func expectAck(
    _ target: NodeID, for purpose: PendingPing.Purpose, timeout: Nanoseconds, retries: Int = 0
  ) -> UInt32? {
    guard !pings.isFull else { return nil }
    let sequence = drawSequence()
    pings.add(PendingPing(sequence: sequence, target: target, purpose: purpose, timeout: timeout, retries: retries))
    timers.set(.pendingPing, key: UInt64(sequence), at: now + timeout)
    return sequence
  }
}
