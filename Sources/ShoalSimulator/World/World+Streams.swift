import ShoalCore
import ShoalSecurity

/// Opens and ends connections. `World+Segments` carries the bytes on them.
///
/// ```
/// dialler                        far kernel                     far process
///   ── SYN, again after 1 s ────▶  refuses, accepts or is silent
///   ◀────────── SYN, ACK ────────  accepts, also for a paused process
///   streamConnected
///   ── hello ────────────────────────────────────────────────────▶  when it runs
///   ◀──────────────────────────────────────────────────── welcome ──
///   streamOpened ── confirm ─────────────────────────────────────▶  streamOpened
/// ```
extension World {
  func carryOut(_ action: Outbox.StreamAction, of node: SimulatedNode) {
    switch action {
    case .dial(let stream, let endpoint, let expected): dial(stream, endpoint, expected: expected, by: node)
    case .write(let stream, let range):
      measure(frame: range)
      write(outbox.bytes[range], on: stream, by: node)
      // A simulated connection takes any number of frames, so it is always ready for the next.
      node.core.streamWritable(stream, true)
    case .close(let stream): close(stream, by: node)
    case .resolve(let id, let host, _):
      queue.add(
        .resolved(process: node.index, raw: id.raw, machine: machineByName[host] ?? -1),
        at: clock + network.localTrip())
    }
  }

  func resolved(_ process: Int32, raw: UInt64, machine: Int32) {
    let node = nodes[Int(process)]
    guard !isHeldBack(.resolved(process: process, raw: raw, machine: machine), for: node) else { return }
    let endpoints = machine >= 0 ? [machines[Int(machine)].endpoint] : nil
    call(node) { engine, now, outbox in
      engine.resolved(DNSLookupID(raw), endpoints: endpoints, now: now, into: &outbox)
    }
  }

  // MARK: Opening connections

  private func dial(_ stream: StreamID, _ endpoint: Endpoint, expected: NodeID, by node: SimulatedNode) {
    let machine = SimulatedMachine.index(of: endpoint, count: machines.count) ?? -1
    let link = links.add { id in
      SimulatedConnection(
        id: id, dialer: SimulatedConnectionSide(process: node.index, stream: stream, isOpen: true),
        dialerMachine: node.machine,
        machine: machine, expected: expected, at: clock)
    }
    node.links[stream] = link.id
    dialCount += 1
    account(.stream, from: node, to: machine) { $0.addHandshake() }
    queue.add(.patienceEnds(link.id, toDialer: true), at: clock + SimulatedNetwork.dialDeadline)
    if machine >= 0 { dialAttempt(link.id) }
  }

  func dialAttempt(_ id: SimulatedConnectionID) {
    guard let link = links[id], link.dialer.isOpen else { return }
    let isBlocked = nodes[Int(link.dialer.process)].isBlocked
    let firewall = network.firewall(from: link.dialerMachine, to: link.machine)
    guard firewall != .rejects else {
      return queue.add(.linkEnds(id, .refused, toDialer: true), at: arrival(on: link, toDialer: true))
    }
    guard !isBlocked, firewall == nil, !network.isCut(link.dialerMachine, link.machine, at: clock),
      !network.isSegmentLost(from: link.dialerMachine, to: link.machine)
    else {
      retryDial(link)
      return
    }
    queue.add(.dialArrives(id), at: arrival(on: link, toDialer: false))
  }

  /// Schedules the next SYN after one without an answer. The kernel sends it after 1, 2, 4 … seconds.
  private func retryDial(_ link: SimulatedConnection) {
    faults.connectsRetried += 1
    link.attempts += 1
    let wait = SimulatedNetwork.connectRetry << min(link.attempts - 1, 5)
    guard clock.since(link.dialedAt) + wait < SimulatedNetwork.dialDeadline else { return }
    queue.add(.dialAttempt(link.id), at: clock + wait)
  }

  func dialArrives(_ id: SimulatedConnectionID) {
    guard let link = links[id], link.dialer.isOpen, link.acceptor.process < 0 else { return }
    let node = process(on: link.machine)
    let isSilent =
      !machines[Int(link.machine)].isPowered || node?.isFrozen == true
      || network.isCut(link.machine, link.dialerMachine, at: clock)
      || network.firewall(from: link.machine, to: link.dialerMachine) != nil
    guard !isSilent, !network.isSegmentLost(from: link.machine, to: link.dialerMachine) else {
      retryDial(link)
      return
    }
    let trouble = network.streamTrouble(from: link.dialerMachine, to: link.machine)
    guard let node, trouble != .refused else {
      queue.add(.linkEnds(id, .refused, toDialer: true), at: arrival(on: link, toDialer: true))
      return
    }
    let stream = node.drawInboundStream()
    link.acceptor = SimulatedConnectionSide(process: node.index, stream: stream, isOpen: true)
    node.links[stream] = id
    queue.add(.patienceEnds(id, toDialer: false), at: clock + SimulatedNetwork.dialDeadline)
    queue.add(.dialConnected(id), at: arrival(on: link, toDialer: true))
  }

  func dialConnected(_ id: SimulatedConnectionID) {
    guard let link = links[id], link.dialer.isOpen else { return }
    let node = nodes[Int(link.dialer.process)]
    guard !isHeldBack(.dialConnected(id), for: node) else { return }
    faults.dialsAccepted += 1
    call(node) { engine, now, outbox in
      engine.streamConnected(link.dialer.stream, now: now, into: &outbox)
    }
    guard link.dialer.isOpen else { return }
    greet(link, by: node)
  }

  /// Ends a connection that has not become ready in time.
  func patienceEnds(_ id: SimulatedConnectionID, toDialer: Bool) {
    guard let link = links[id], link[toDialer: toDialer].isOpen, !link[toDialer: toDialer].isReady else { return }
    let node = nodes[Int(link[toDialer: toDialer].process)]
    if node.state == .paused {
      node.backlog.append(.patienceEnds(id, toDialer: toDialer))
      return
    }
    sendSegment(.end, [], on: link, toDialer: !toDialer)
    endSide(link, .timedOut, toDialer: toDialer)
  }

  // MARK: Ending connections

  func close(_ stream: StreamID, by node: SimulatedNode) {
    guard let id = node.links[stream], let link = links[id] else { return }
    let isDialer = link.dialer.process == node.index && link.dialer.stream == stream
    sendSegment(.end, [], on: link, toDialer: !isDialer)
    forgetSide(link, toDialer: isDialer)
  }

  /// Delivers a refusal or a reset, which do not wait for the bytes before them.
  func linkEnds(_ id: SimulatedConnectionID, _ end: SimulatedCloseReason, toDialer: Bool) {
    guard let link = links[id], link[toDialer: toDialer].isOpen else { return }
    let node = nodes[Int(link[toDialer: toDialer].process)]
    guard !isHeldBack(.linkEnds(id, end, toDialer: toDialer), for: node) else { return }
    endSide(link, end, toDialer: toDialer)
  }

  /// Ends one side of a connection, and tells its engine.
  func endSide(_ link: SimulatedConnection, _ end: SimulatedCloseReason, toDialer: Bool) {
    let side = link[toDialer: toDialer]
    guard side.isOpen else { return }
    let node = nodes[Int(side.process)]
    if side.isReady { faults.streamsBroken += end == .closed ? 0 : 1 } else if toDialer { faults.dialsFailed += 1 }
    forgetSide(link, toDialer: toDialer)
    // Tells the engine only of connections that it knows: those that it dialled, and accepted ones that were ready.
    guard toDialer || side.isReady else { return }
    act(node) { core, now, outbox in
      core.streamClosed(side.stream, failure: end.failure, now: now, into: &outbox)
    }
  }

  /// Releases one side of a connection, without telling its engine.
  func forgetSide(_ link: SimulatedConnection, toDialer: Bool) {
    let side = link[toDialer: toDialer]
    guard side.isOpen else { return }
    nodes[Int(side.process)].links[side.stream] = nil
    for segment in side.inbox { pool.discard(segment.packet) }
    link[toDialer: toDialer].inbox.removeAll()
    link[toDialer: toDialer].isOpen = false
    link[toDialer: toDialer].secure = nil
    if !link.dialer.isOpen, !link.acceptor.isOpen { links.remove(link.id) }
  }

  /// Breaks the connections of a process that has ended. Its kernel resets them, but a machine without power says
  /// nothing.
  func breakLinks(of node: SimulatedNode, isSilent: Bool) {
    for link in links.links(of: node.index) {
      let isDialer = link.dialer.process == node.index
      guard link[toDialer: isDialer].isOpen else { continue }
      forgetSide(link, toDialer: isDialer)
      if !isSilent { reset(link, toDialer: !isDialer) }
    }
  }

  /// Tells one side of a connection that the other end is gone, unless the link is cut.
  func reset(_ link: SimulatedConnection, toDialer: Bool) {
    let way = link.machines(toDialer: toDialer)
    guard link[toDialer: toDialer].isOpen, !network.isCut(way.sender, way.receiver, at: clock) else { return }
    queue.add(.linkEnds(link.id, .reset, toDialer: toDialer), at: arrival(on: link, toDialer: toDialer))
  }

  /// When a segment that is sent now, and not lost, arrives at one side of a connection.
  func arrival(on link: SimulatedConnection, toDialer: Bool) -> Instant {
    let way = link.machines(toDialer: toDialer)
    return clock + network.plainTrip(from: way.sender, to: way.receiver)
  }

  // MARK: Events that a process cannot take now

  /// Whether a process cannot take an event now. A process that is paused or does not read gets it later; an ended
  /// process never does.
  func isHeldBack(_ event: SimulatedEvent, for node: SimulatedNode) -> Bool {
    switch node.state {
    case .running:
      guard node.holdsInput else { return false }
      node.backlog.append(event)
    case .paused: node.backlog.append(event)
    case .crashed, .stopped: break
    }
    return true
  }
}
