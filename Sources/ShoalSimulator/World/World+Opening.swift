import ShoalCore
import ShoalSecurity

/// Decrypts datagrams, really or in simulation. Only the receiver can decrypt a packet, and unknown senders must prove
/// themselves first.
extension World {
  // MARK: Real decryption

  /// Decrypts a datagram with the code of real nodes, and passes the content to the node's engine. Returns the buffer,
  /// to be used again.
  func arriveSealed(_ header: SimulatedPacketHeader, _ datagram: consuming [UInt8], at node: SimulatedNode) -> [UInt8] {
    var bytes = datagram
    let envelope = PlaintextHeader(bytes)
    let isHostile = header.tampering.mustNotOpen
    let before = checks == .all && isHostile ? Standing(node) : nil
    let length = bytes.count
    let now = node.now(at: clock)
    var opened: Range<Int>?
    var isAnswered = false
    unsafe bytes.withUnsafeMutableBytes { buffer in
      let engineHolder = node
      switch unsafe node.sealed?.open(buffer, now: now, known: { engineHolder.engine.peer(handle: $0) }) {
      case .message(let sender, let range):
        opened = range
        let plaintext = unsafe RawSpan(_unsafeBytes: UnsafeRawBufferPointer(rebasing: buffer[range]))
        node.engine.receive(plaintext, from: sender, now: now, into: &outbox)
      case .answered: isAnswered = true
      case .proved, .rejected, nil: faults.packetsRefused += 1
      }
    }
    if opened != nil, checks == .all, let head = envelope { noteOpened(head, header, at: node) }
    if isAnswered { sendReply(to: header, answering: length, by: node) }
    if let before, before != Standing(node) {
      safety.report(
        InvariantViolation(
          invariant: .tamperingChangesNothing, sentence: "a datagram that was tampered with changed it"),
        at: node,
        about: nil, now: clock)
    }
    if opened != nil { call(node) { _, _, _ in } }
    return bytes
  }

  /// Sends a challenge or its echo back to the apparent sender of a datagram.
  private func sendReply(to header: SimulatedPacketHeader, answering length: Int, by node: SimulatedNode) {
    guard let reply = node.sealed?.reply else { return }
    faults.challenges += 1
    account(.probe, from: node, to: nodes[Int(header.sender)].machine) {
      $0.addDatagram(plaintextBytes: reply.count - SealedDatagram.overhead)
    }
    noteSealed(reply[...], by: node)
    if checks == .all, let finding = seals.answered(length, with: reply.count) {
      safety.report(finding, at: node, about: nil, now: clock)
    }
    var answer = SimulatedPacketHeader()
    answer.sender = node.index
    answer.machine = nodes[Int(header.sender)].machine
    post(answer, bytes: reply[...], by: node, overhead: 0)
  }

  func noteSealed(_ datagram: ArraySlice<UInt8>, by node: SimulatedNode) {
    guard checks == .all, let head = PlaintextHeader(datagram) else { return }
    if let finding = seals.sealed(handle: head.handle, salt: head.salt, counter: head.counter) {
      safety.report(finding, at: node, about: nil, now: clock)
    }
  }

  private func noteOpened(_ head: PlaintextHeader, _ header: SimulatedPacketHeader, at node: SimulatedNode) {
    let finding = seals.opened(
      by: node.index, handle: head.handle, salt: head.salt, counter: head.counter,
      mustNotOpen: header.tampering.mustNotOpen)
    if let finding { safety.report(finding, at: node, about: nil, now: clock) }
  }

  // MARK: Simulated decryption

  /// Delivers a packet without decrypting it, for large worlds. Its header tells whether decryption would succeed.
  func arriveCounted(_ header: SimulatedPacketHeader, _ bytes: [UInt8], at node: SimulatedNode) {
    guard header.receiver == node.id, !header.tampering.mustNotOpen, header.tampering != .replay else {
      // The packet was sealed for a predecessor at this address, is forged or damaged, or is a replay: real
      // encryption would refuse it.
      faults.packetsRefused += 1
      return
    }
    switch header.kind {
    case .challenge: answer(header, as: .echo, bytes: Self.echoBytes, by: node)
    case .echo: node.proven[nodes[Int(header.sender)].id.handle] = header.salt
    case .sealed, .bytes, .hello, .welcome, .confirm, .frame, .end: openCounted(header, bytes, at: node)
    }
  }

  private func openCounted(_ header: SimulatedPacketHeader, _ bytes: [UInt8], at node: SimulatedNode) {
    let sender = nodes[Int(header.sender)].id
    let peer = node.engine.peer(handle: sender.handle)
    let isKnown = peer.map { $0.id == sender && $0.salt == header.salt } ?? false
    guard isKnown || node.proven[sender.handle] == header.salt else {
      faults.challenges += 1
      answer(header, as: .challenge, bytes: Self.challengeBytes, by: node)
      return
    }
    trace.add(bytes.rawSpan)
    node.engine.receive(bytes.rawSpan, from: sender, now: node.now(at: clock), into: &outbox)
    call(node) { _, _, _ in }
  }

  private func answer(_ header: SimulatedPacketHeader, as kind: SimulatedPacketKind, bytes: Int, by node: SimulatedNode)
  {
    let asker = nodes[Int(header.sender)]
    account(.probe, from: node, to: asker.machine) { $0.addDatagram(plaintextBytes: bytes) }
    var answer = SimulatedPacketHeader()
    answer.kind = kind
    answer.sender = node.index
    answer.machine = asker.machine
    answer.receiver = asker.id
    answer.salt = node.salt
    post(answer, bytes: [], by: node, overhead: bytes + DatagramOverheadBytes.sealingOverhead)
  }

  /// Length of a challenge in bytes: a token, and the second half of the challenger's NodeID.
  private static let challengeBytes = 16
  /// Length in bytes of the echo that answers a challenge.
  private static let echoBytes = 16
}

/// The unencrypted beginning of a sealed datagram.
private struct PlaintextHeader {
  let handle: UInt64
  let salt: UInt64
  let counter: UInt64

  init?(_ bytes: some RandomAccessCollection<UInt8>) {
    guard bytes.count >= SealedDatagram.overhead else { return nil }
    func word(_ offset: Int) -> UInt64 {
      let start = bytes.index(bytes.startIndex, offsetBy: offset)
      return bytes[start...].prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
    handle = word(5)
    salt = word(13)
    counter = word(21)
  }
}

/// The visible state of an engine. It must be the same before and after a datagram that must not change anything, such
/// as a forged one.
private struct Standing: Equatable {
  let footprint: Footprint
  let fingerprint: UInt64
  let counters: EngineCounters
  let deadline: Instant?
  let incarnation: UInt64

  init(_ node: SimulatedNode) {
    footprint = node.engine.footprint
    fingerprint = node.engine.fingerprint
    counters = node.engine.counters
    deadline = node.engine.nextDeadline
    incarnation = node.engine.ownIncarnation
  }
}
