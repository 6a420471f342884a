import ShoalCore
import ShoalSecurity

/// Handshakes and frames on connections: delivered in order, and sent again while the link is cut.
extension World {
  /// Maximum number of doublings of the retry time of a segment that cannot get through: 200 ms, 400 ms and so on.
  private static let retryDoublings: UInt64 = 4

  func write(_ frame: ArraySlice<UInt8>, on stream: StreamID, by node: SimulatedNode) {
    guard let id = node.links[stream], let link = links[id] else { return }
    let isDialer = link.dialer.process == node.index && link.dialer.stream == stream
    account(.stream, from: node, to: link.machines(toDialer: !isDialer).receiver) {
      $0.addFrame(plaintextBytes: frame.count)
    }
    let label = recording?.sent(frame: frame.rawSpan, by: node, to: link[toDialer: !isDialer].process, at: clock)
    guard let end = link[toDialer: isDialer].secure else {
      sendSegment(.frame, frame, on: link, toDialer: !isDialer, label: label)
      return
    }
    var output: [UInt8] = []
    if end.stream.write(frame.rawSpan, into: &output) {
      sendSegment(.bytes, output[...], on: link, toDialer: !isDialer, label: label)
    }
  }

  func sendSegment(
    _ kind: SimulatedPacketKind, _ bytes: ArraySlice<UInt8>, on link: SimulatedConnection, toDialer: Bool,
    label: SimulationRecording.Label? = nil
  ) {
    guard link[toDialer: toDialer].isOpen else { return }
    let way = link.machines(toDialer: toDialer)
    let earliest = (link[toDialer: toDialer].inbox.last?.arrival ?? .zero) + 1
    let sent = network.bandwidth.transmit(segment: bytes.count, from: way.sender, to: way.receiver, at: clock)
    let arrival = max(earliest, sent + network.segmentTrip(from: way.sender, to: way.receiver))
    var header = SimulatedPacketHeader()
    header.kind = kind
    if let label { header.label = label }
    link[toDialer: toDialer].inbox.append(
      SimulatedConnectionSide.Segment(packet: pool.add(header, bytes: bytes), arrival: arrival))
    scheduleNext(link, toDialer: toDialer)
  }

  private func scheduleNext(_ link: SimulatedConnection, toDialer: Bool) {
    guard !link[toDialer: toDialer].isDelivering, let first = link[toDialer: toDialer].inbox.first else { return }
    link[toDialer: toDialer].isDelivering = true
    let delay = nodes[Int(link[toDialer: toDialer].process)].delay
    queue.add(.segment(link.id, toDialer: toDialer), at: max(clock, first.arrival) + delay)
  }

  func segmentArrives(_ id: SimulatedConnectionID, toDialer: Bool) {
    guard let link = links[id], link[toDialer: toDialer].isOpen else { return }
    let node = nodes[Int(link[toDialer: toDialer].process)]
    let way = link.machines(toDialer: toDialer)
    let sender = link[toDialer: !toDialer].process
    let isStuck =
      network.isCut(way.sender, way.receiver, at: clock) || node.isFrozen
      || (sender >= 0 && nodes[Int(sender)].isBlocked)
    let trouble = network.streamTrouble(from: way.sender, to: way.receiver)
    if isStuck || trouble == .stalled {
      retry(link, toDialer: toDialer)
      return
    }
    if trouble == .reset {
      faults.streamsReset += 1
      endSide(link, .reset, toDialer: !toDialer)
      endSide(link, .reset, toDialer: toDialer)
      return
    }
    guard !isHeldBack(.segment(id, toDialer: toDialer), for: node) else { return }
    link[toDialer: toDialer].isDelivering = false
    link[toDialer: toDialer].retries = 0
    let packet = link[toDialer: toDialer].inbox.removeFirst().packet
    // Bytes after a gap are useless: for this side, the connection has ended without notice.
    if trouble == .halfOpen { link[toDialer: toDialer].isSwallowed = true }
    if link[toDialer: toDialer].isSwallowed {
      faults.segmentsSwallowed += 1
      pool.discard(packet)
    } else {
      deliver(packet, on: link, toDialer: toDialer, to: node)
    }
    if links[id] != nil { scheduleNext(link, toDialer: toDialer) }
  }

  private func retry(_ link: SimulatedConnection, toDialer: Bool) {
    faults.segmentsRetried += 1
    let wait = SimulatedNetwork.segmentRetry << min(link[toDialer: toDialer].retries, Self.retryDoublings)
    link[toDialer: toDialer].retries += 1
    queue.add(.segment(link.id, toDialer: toDialer), at: clock + wait)
  }

  // MARK: Delivery

  private func deliver(
    _ packet: SimulatedPacketID, on link: SimulatedConnection, toDialer: Bool, to node: SimulatedNode
  ) {
    let kind = pool.header(packet).kind
    recording?.arrived(pool.header(packet).label, at: node, time: clock)
    let bytes = pool.take(packet)
    trace.add(UInt64(node.index))
    trace.add(clock.nanoseconds)
    trace.add(bytes.rawSpan)
    switch kind {
    case .hello: welcome(link, by: node)
    case .welcome:
      sendSegment(.confirm, [], on: link, toDialer: false)
      opened(link, toDialer: true, node: node)
    case .confirm: opened(link, toDialer: false, node: node)
    case .frame: received(bytes.rawSpan, on: link[toDialer: toDialer].stream, by: node)
    case .bytes: open(bytes.rawSpan, on: link, toDialer: toDialer, by: node)
    case .end: endSide(link, .closed, toDialer: toDialer)
    case .sealed, .challenge, .echo: break
    }
    pool.recycle(packet, bytes)
  }

  private func received(_ frame: RawSpan, on stream: StreamID, by node: SimulatedNode) {
    act(node) { core, now, outbox in core.streamReceived(stream, frame: frame, now: now, into: &outbox) }
  }

  private func opened(_ link: SimulatedConnection, toDialer: Bool, node: SimulatedNode) {
    guard link[toDialer: toDialer].isOpen else { return }
    link[toDialer: toDialer].isReady = true
    if !toDialer { account(.stream, from: node, to: link.dialerMachine) { $0.addHandshake() } }
    let peer = nodes[Int(link[toDialer: !toDialer].process)].id
    let stream = link[toDialer: toDialer].stream
    call(node) { engine, now, outbox in
      engine.streamOpened(stream, peer: peer, inbound: !toDialer, now: now, into: &outbox)
    }
  }

  // MARK: Handshake

  /// Sends the first message of a handshake, from the dialling side.
  func greet(_ link: SimulatedConnection, by node: SimulatedNode) {
    guard let key = sealing.key(node.keyGeneration) else {
      sendSegment(.hello, [], on: link, toDialer: false)
      return
    }
    let end = SimulatedConnectionCipher(
      SecureStream(
        initiator: node.id, expecting: link.expected, keyring: Keyring(key),
        clusterID: SimulationEncryptionKeys.clusterID,
        ephemeral: sealing.drawSecret()))
    link.dialer.secure = end
    var output: [UInt8] = []
    end.stream.start(into: &output)
    sendSegment(.bytes, output[...], on: link, toDialer: false)
  }

  /// Sends the accepting side's answer in a handshake, where encryption is only simulated.
  private func welcome(_ link: SimulatedConnection, by node: SimulatedNode) {
    guard link.expected == .unknown || link.expected == node.id else {
      queue.add(.linkEnds(link.id, .wrongPeer, toDialer: true), at: arrival(on: link, toDialer: true))
      forgetSide(link, toDialer: false)
      return
    }
    sendSegment(.welcome, [], on: link, toDialer: true)
  }

  /// Decrypts bytes of a stream, and handles the frames in them.
  private func open(_ bytes: RawSpan, on link: SimulatedConnection, toDialer: Bool, by node: SimulatedNode) {
    if link[toDialer: toDialer].secure == nil, !toDialer,
      let keyring = sealing.keyring(sealingWith: node.keyGeneration),
      sealing.isReal
    {
      link.acceptor.secure = SimulatedConnectionCipher(
        SecureStream(
          responder: node.id, keyring: keyring, clusterID: SimulationEncryptionKeys.clusterID,
          ephemeral: sealing.drawSecret()))
    }
    guard let end = link[toDialer: toDialer].secure else { return }
    var output: [UInt8] = []
    var events: [SecureStream.StreamEvent] = []
    end.stream.receive(bytes, output: &output, events: &events)
    if !output.isEmpty { sendSegment(.bytes, output[...], on: link, toDialer: !toDialer) }
    for event in events where link[toDialer: toDialer].isOpen {
      switch event {
      case .opened(let peer):
        checkPeer(peer, on: link, toDialer: toDialer, at: node)
        opened(link, toDialer: toDialer, node: node)
      case .frame(let frame): received(frame.rawSpan, on: link[toDialer: toDialer].stream, by: node)
      case .failed(let failure):
        faults.handshakesFailed += link[toDialer: toDialer].isReady ? 0 : 1
        sendSegment(.end, [], on: link, toDialer: !toDialer)
        endSide(link, failure == .wrongPeer ? .wrongPeer : .reset, toDialer: toDialer)
      }
    }
  }

  private func checkPeer(_ peer: NodeID, on link: SimulatedConnection, toDialer: Bool, at node: SimulatedNode) {
    guard checks == .all, peer != nodes[Int(link[toDialer: !toDialer].process)].id else { return }
    safety.report(
      InvariantViolation(invariant: .tamperingChangesNothing, sentence: "a stream names another peer than is there"),
      at: node,
      about: nil, now: clock)
  }
}
