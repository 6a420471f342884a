/// Probes over TCP, which show more than datagrams do. If the process answers on the connection, it lives. If the
/// connection is refused, the process is gone. If the connection is accepted but stays silent, the process is paused,
/// because the kernel accepts connections even then.
extension FailureDetector {
  mutating func dialProbe(_ position: Int, _ target: SlotIndex, in context: inout EngineContext) {
    guard let endpoint = context.members.endpoint(target), context.streams.count < context.settings.streamLimit else {
      return
    }
    let id = context.streams.drawID()
    context.streams[id] = .probing(sequence: probes[position].sequence)
    probes[position].stream = probes[position].stream == .refusedOnce ? .diallingAgain(id) : .dialling(id)
    context.outbox.streamActions.append(.dial(id, endpoint, expected: context.members.id(target)))
  }

  /// Records that the kernel of a probed member has accepted a TCP connection. The process itself may still be silent.
  mutating func streamConnected(_ id: StreamID) {
    if let position = probes.position(on: id) { probes[position].stream = .connected(id) }
  }

  /// Handles a TCP connection that the probed process itself has answered, which counts as an ack. The two members then
  /// send their datagrams over this connection, until UDP works between them.
  mutating func probeStreamOpened(_ id: StreamID, in context: inout EngineContext) {
    guard let position = probes.position(on: id) else { return context.drop(id) }
    let target = probes[position].target
    probes[position].stream = .inconclusive
    if probes[position].purpose == .periodic { context.counters.probesAcked += 1 }
    context.counters.streamPingsAnswered += 1
    context.outbox.found(.probeAnswered(.stream, isPeriodic: probes[position].purpose == .periodic), about: target)
    heard(target, in: &context)
    answerCame(from: target, in: &context)
    noteReached(target, directly: false, via: nil, in: &context)
    answered(target, in: &context)
    guard let index = context.members.find(target) else { return context.drop(id) }
    context.useTunnel(id, to: target)
    context.send(.ping, sequence: context.drawSequence(), to: index, introducingMyself: true, by: .stream)
  }

  mutating func probeStreamClosed(_ id: StreamID, failure: StreamFailure, in context: inout EngineContext) {
    guard let position = probes.position(on: id) else { return }
    if failure == .refused, context.uses(.streamEvidence) {
      let isSecond = probes[position].stream == .diallingAgain(id)
      probes[position].stream = isSecond ? .refusedTwice : .refusedOnce
      // A refused connection is tried again in the third step of the probe. That step is over, so dial again now.
      if !isSecond, probes[position].steps >= 3, let target = context.members.find(probes[position].target) {
        dialProbe(position, target, in: &context)
      }
    } else {
      probes[position].stream = .inconclusive
    }
    _ = concludeIfDecided(position, in: &context)
  }

  /// The member that a connection probes.
  func target(probedOn id: StreamID) -> NodeID? { probes.position(on: id).map { probes[$0].target } }

  mutating func closeStream(of probe: Probe, in context: inout EngineContext) {
    if let id = probe.stream.stream, context.streams[id] != nil { context.drop(id) }
  }
}
