import Logging
import NIOCore
import ShoalCore
import ShoalSecurity

/// Passes datagrams and new connections to the engine.
extension EngineDriver: TransportReceiver {
  func received(_ datagram: ByteBuffer, from source: Endpoint) {
    guard !loop.isClosed else { return }
    let now = runtime.now
    willStep(at: now, deadline: loop.deadline)
    let isKeyKnown = datagrams.open(datagram, from: source, at: now) {
      engine.record(handle: $0)
    } known: {
      engine.peer(handle: $0)
    } deliver: { plaintext, sender in
      if reporter.debug.isAnyOn { logDatagram(plaintext, "received", peer: sender) }
      loop.change { $0.engine.receive(plaintext, from: sender, now: now, into: &$1) }
    }
    if !isKeyKnown { unknownKeyReceived(from: source, at: now.monotonic) }
    if let peer = datagrams.takeDifferingPeer() { sharePolicySoon(with: peer) }
  }

  func readComplete() { loop.carryOut() }

  func accept(_ stream: any TransportStream) -> (any StreamReceiver)? { loop.connections.accept(stream) }
}

/// A member's part in the work of its loop.
extension EngineDriver: NodeLoopDelegate {
  func willStep(at now: Now, deadline: Instant?) {
    observations.noteStep(at: now.monotonic, deadline: deadline, of: engine)
    if let lag = deadline.map(now.monotonic.since), isLongStall(lag) { messages.noteStall(at: now.monotonic) }
    guard let salt = datagrams.renewSaltIfNeeded(at: now, deadline: deadline) else { return }
    loop.change { $0.engine.perform(.renewSalt(salt), now: now, into: &$1) }
  }

  func send(_ outbox: inout Outbox, wasEngineCalled: Bool) {
    // A method of the outbox would copy all of it for each datagram.
    let bytes = outbox.bytes
    for transmit in outbox.transmits {
      let plaintext = bytes.rawSpan.extracting(transmit.range)
      observer?.sends(datagram: plaintext)
      if reporter.debug.isAnyOn { logDatagram(plaintext, "sent", peer: transmit.receiver) }
      datagrams.send(plaintext, to: transmit.receiver, at: transmit.endpoint, over: distance(to: transmit.receiver)) {
        engine.record(handle: $0)
      }
    }
    if let observer {
      for case .write(_, let range) in outbox.streamActions { observer.sends(frame: bytes.rawSpan.extracting(range)) }
    }
    if reporter.debug.isOn(.repair) {
      for case .write(let id, let range) in outbox.streamActions { logFrame(bytes.rawSpan.extracting(range), on: id) }
    }
    if let memory = outbox.memory { files?.write(memory.content, version: memory.version) }
    for state in outbox.states { files?.write(state) }
    for result in outbox.results { publisher.results.publish(result) }
    for result in outbox.pingResults { pings.finish(result) }
    for delay in outbox.updateDelays { reporter.meters.note(.update, nanoseconds: delay) }
    if wasEngineCalled { observations.note(outbox.linkFindings, of: engine) }
  }

  func resolve(_ id: DNSLookupID, host: String, port: UInt16) {
    let search = MulticastDiscovery(host)
    if let search { loop.seeds.beFound(by: search) { [self] in (engine.myself.endpoint, engine.livingCount) } }
    loop.seeds.lookUp(host, port: port).whenSuccess { found in
      self.step { node, now, outbox in
        // This member answers its own multicast search as well, so its address is removed.
        let endpoints = search == nil ? found : found?.filter { $0 != node.engine.myself.endpoint }
        node.engine.resolved(id, endpoints: endpoints, now: now, into: &outbox)
      }
    }
  }

  func admit(_ commands: [MessageCommand]) -> [MessageCommand] { commands }

  func didStep(wasEngineCalled: Bool) {
    guard wasEngineCalled else { return }
    if engine.isEndingTerm { tokens.cancelJobs() }
    if engine.phase == .stopped { _ = close(reason: .shutdown) }
  }

  // MARK: Connections

  func cipher(for peer: NodeID) -> NoiseCipher.Function {
    NoiseCipher.Function.aesGCM.isAvailable && member(peer)?.takesAES == true ? .aesGCM : .chaChaPoly
  }

  func distance(to peer: NodeID) -> Distance? { engine.distance(to: peer) }

  func keysChanged(to keyring: Keyring) { datagrams.use(keyring) }

  func streamConnected(_ connection: StreamConnection) {
    let id = connection.id
    // A probe takes an accepted connection for a sign that the other machine runs.
    if engine.isProbing(on: id), connection.isProxied { return }
    step { node, now, outbox in node.engine.streamConnected(id, now: now, into: &outbox) }
  }

  func streamOpened(_ connection: StreamConnection, peer: NodeID) {
    let (id, isInbound) = (connection.id, connection.dialled == nil)
    let path = isInbound ? connection.path : nil
    if let dialled = connection.dialled { loop.seeds.answers.note(.reached(peer), at: dialled) }
    step { node, now, outbox in
      node.engine.streamOpened(id, peer: peer, inbound: isInbound, path: path, now: now, into: &outbox)
    }
  }

  // MARK: The timer

  func endTurn(wasEngineCalled: Bool) -> Bool {
    if wasEngineCalled { loop.changeBesideEngine { node, _ in node.engine.dropVoidTimers() } }
    publisher.publish([]) { ($0.security, $0.transport) = (datagrams.counters, reporter.counters) }
    return stallRecovery == nil
  }

  /// Advances the engine's time, unless the process was paused. After a pause, waiting datagrams are read first.
  func timerFired() {
    let now = runtime.monotonic
    publisher.load.sample(at: now, of: runtime)
    let received = engine.counters.datagramsReceived
    let lag = loop.deadline.map { now.since($0) }
    if let lag { times.noteTimer(lag: lag) }
    // A stall may also begin while the datagrams of the last one are read. It does not extend that reading, so that the
    // timers of a member that stalls again and again still run. A shorter delay is usual on a crowded loop, and excusing
    // each one would discard every probe that expires.
    if stallRecovery != nil, let lag, isLongStall(lag) { noteStall(of: lag) }
    if stallRecovery?.isOver(at: now, received: received) == true {
      stallRecovery = nil
    } else if let stallRecovery {
      return loop.setTimer(stallRecovery.due)
    } else if let lag, lag > StallGuard.tolerance {
      var stallRecovery = StallRecovery(after: lag, at: now, received: received)
      self.stallRecovery = stallRecovery
      noteStall(of: lag)
      stallRecovery.begin(at: runtime.monotonic)
      self.stallRecovery = stallRecovery
      return loop.setTimer(stallRecovery.due)
    }
    loop.advance()
    watchBackpressure(at: now)
  }

  /// Whether a timer is late by a stall that has lasted more than a probe period.
  private func isLongStall(_ lag: Nanoseconds) -> Bool {
    lag > StallGuard.tolerance && lag > Nanoseconds(configuration.detection.probeInterval)
  }

  private func noteStall(of lag: Nanoseconds) {
    reporter.count { $0.stalls += 1 }
    step { node, now, outbox in node.engine.stalled(by: lag, now: now, into: &outbox) }
  }
}
