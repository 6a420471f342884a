import ShoalCore
import ShoalSecurity

/// Datagrams on their way, and what the network does to them.
extension World {
  func send(_ transmit: Outbox.Transmit, from node: SimulatedNode) {
    measure(datagram: transmit.range)
    guard node.build == .later else {
      send(outbox.bytes[transmit.range], to: transmit, from: node)
      return
    }
    laterBytes.removeAll(keepingCapacity: true)
    laterBytes.append(contentsOf: outbox.bytes[transmit.range])
    addLaterField(to: &laterBytes)
    send(laterBytes[...], to: transmit, from: node)
    guard isLaterDatagramDue(from: node) else { return }
    send(Self.laterDatagram[...], to: transmit, from: node)
  }

  private func send(_ plaintext: ArraySlice<UInt8>, to transmit: Outbox.Transmit, from node: SimulatedNode) {
    var header = SimulatedPacketHeader()
    header.sender = node.index
    header.machine = SimulatedMachine.index(of: transmit.endpoint, count: machines.count) ?? -1
    account(PacketPurpose(datagramType: plaintext.first), from: node, to: header.machine) {
      $0.addDatagram(plaintextBytes: plaintext.count)
    }
    header.receiver = transmit.receiver
    header.salt = node.salt
    header.isOfTree = plaintext.first == DatagramType.tree.rawValue
    if let label = recording?.sent(
      datagram: plaintext.rawSpan, by: node, to: nodeByID[transmit.receiver] ?? -1, at: clock)
    {
      header.label = label
    }
    guard sealing.isReal else {
      post(header, bytes: plaintext, by: node, overhead: DatagramOverheadBytes.sealingOverhead)
      return
    }
    let size = plaintext.count + SealedDatagram.overhead
    if scratch.count < size { scratch = [UInt8](repeating: 0, count: size) }
    let count = unsafe scratch.withUnsafeMutableBytes { buffer in
      unsafe node.sealed?.seal(plaintext.rawSpan, for: transmit.receiver, into: buffer) ?? 0
    }
    guard count > 0 else { return }
    noteSealed(scratch[..<count], by: node)
    post(header, bytes: scratch[..<count], by: node, overhead: 0)
  }

  /// Hands a datagram to the kernel: it leaves, or waits while the output of its process is blocked.
  func post(_ header: SimulatedPacketHeader, bytes: ArraySlice<UInt8>, by node: SimulatedNode, overhead: Int) {
    guard node.isBlocked else {
      dispatch(header, bytes: bytes, overhead: overhead)
      return
    }
    if node.unsent.count < SimulatedNode.unsentLimit { node.unsent.append(pool.add(header, bytes: bytes)) }
  }

  /// Sends the datagrams that have waited while output was blocked.
  func sendUnsent(of node: SimulatedNode) {
    let waiting = node.unsent
    node.unsent.removeAll()
    let overhead = !sealing.isReal ? DatagramOverheadBytes.sealingOverhead : 0
    for id in waiting {
      let header = pool.header(id)
      let bytes = pool.take(id)
      dispatch(header, bytes: bytes[...], overhead: overhead)
      pool.recycle(id, bytes)
    }
  }

  /// Passes one datagram to the network, which may lose, delay or damage it. `overhead` is the number of bytes that
  /// encryption would have added.
  private func dispatch(_ header: SimulatedPacketHeader, bytes: ArraySlice<UInt8>, overhead: Int) {
    let origin = nodes[Int(header.sender)].machine
    guard header.machine >= 0 else {
      faults.packetsToNobody += 1
      return
    }
    guard !network.isCut(origin, header.machine, at: clock) else {
      faults.packetsCut += 1
      return
    }
    guard machines[Int(origin)].hasWrongKey == machines[Int(header.machine)].hasWrongKey else {
      return noteRejection(from: origin, at: header.machine)
    }
    let size = bytes.count + overhead
    guard
      let wait = network.bandwidth.transmit(
        datagram: size + DatagramOverheadBytes.headerBytes, from: origin, to: header.machine, at: clock)
    else {
      faults.packetsLost += 1
      return
    }
    let passage = network.passage(from: origin, to: header.machine, bytes: size)
    count(passage)
    if let trip = passage.trip {
      let id = pool.add(header, bytes: bytes)
      if let damage = passage.damage { apply(damage, to: id) }
      queue.add(.packet(id), at: clock + wait + trip + delay(at: header.machine))
    }
    if let trip = passage.secondTrip { sendCopy(header, bytes, as: .duplicate, after: wait + trip) }
    if let replay = passage.replay {
      var recording = header
      if replay.elsewhere { recording.machine = network.anyMachine(of: machines.count) }
      // The replayed copy arrives after the datagram that was recorded.
      let trip = wait + (passage.trip ?? 0) + 1
      sendCopy(recording, bytes, as: .replay, after: trip + replay.after)
    }
  }

  private func sendCopy(
    _ header: SimulatedPacketHeader, _ bytes: ArraySlice<UInt8>, as kind: Tampering, after wait: Nanoseconds
  ) {
    var copy = header
    copy.tampering = kind
    queue.add(.packet(pool.add(copy, bytes: bytes)), at: clock + wait + delay(at: header.machine))
  }

  private func apply(_ damage: SimulatedNetwork.Damage, to id: SimulatedPacketID) {
    let count = pool.length(id)
    guard count > 0 else { return }
    let position = network.anyPosition(in: count)
    switch damage {
    case .corrupted:
      pool.tamper(id, as: .corrupted) { $0[position] ^= 1 << UInt8(position % 8) }
    case .truncated:
      pool.tamper(id, as: .truncated) { $0.removeLast($0.count - position) }
    }
  }

  private func count(_ passage: SimulatedNetwork.Passage) {
    if passage.isOverSize { faults.packetsTooLong += 1 } else if passage.trip == nil { faults.packetsLost += 1 }
    if passage.isLate { faults.packetsLate += 1 }
    if passage.secondTrip != nil { faults.packetsDuplicated += 1 }
    if passage.replay != nil { faults.packetsReplayed += 1 }
    guard passage.trip != nil else { return }
    switch passage.damage {
    case .corrupted: faults.packetsCorrupted += 1
    case .truncated: faults.packetsTruncated += 1
    case nil: break
    }
  }

  /// How late the process on a machine handles events.
  private func delay(at machine: Int32) -> Nanoseconds {
    let process = machines[Int(machine)].process
    return process < 0 ? 0 : nodes[Int(process)].delay
  }

  // MARK: Arrival

  func arrive(_ id: SimulatedPacketID) {
    let header = pool.header(id)
    guard let node = process(on: header.machine), !node.isFrozen else {
      faults.packetsToNobody += 1
      // A broadcast tree that leads through a crashed member loses a packet there.
      if header.isOfTree { deliveries.disarm() }
      pool.discard(id)
      return
    }
    if node.holdsInput {
      let cost = SimulatedSocketBuffer.cost(of: pool.length(id))
      guard node.buffered + cost <= node.receiveBuffer else {
        faults.packetsOverflowed += 1
        pool.discard(id)
        return
      }
      node.buffered += cost
      node.backlog.append(.packet(id))
      return
    }
    node.packetsReceived += 1
    recording?.arrived(header.label, at: node, time: clock)
    let bytes = pool.take(id)
    trace.add(UInt64(node.index))
    trace.add(clock.nanoseconds)
    if node.sealed == nil {
      arriveCounted(header, bytes, at: node)
      pool.recycle(id, bytes)
    } else {
      trace.add(bytes.rawSpan)
      pool.recycle(id, arriveSealed(header, bytes, at: node))
    }
  }

  // MARK: Forgeries

  /// Sends one forged datagram to each target.
  func forge(_ forgery: ActivePacketForgeryFault) {
    for machine in forgery.targets {
      guard let target = process(on: machine) else { continue }
      let pretended = nodes[Int(network.anyMachine(of: nodes.count))]
      var header = SimulatedPacketHeader()
      header.tampering = .forged
      header.sender = pretended.index
      header.machine = machine
      header.receiver = target.id
      header.salt = pretended.salt
      let bytes = forger.make(
        from: pretended.id, salt: pretended.salt, for: target.id, clusterKey: sealing.oldestKey)
      faults.packetsForged += 1
      queue.add(.packet(pool.add(header, bytes: bytes[...])), at: clock + network.localTrip())
    }
  }
}
