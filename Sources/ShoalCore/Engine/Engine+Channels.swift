/// Connections for application messages between members. The engine makes them, and hands them to the messenger when
/// they are ready.
extension Engine {
  /// Starts to connect to a member for application messages. Later, `outbox.handovers` reports the connection, or a
  /// failure.
  package mutating func openChannel(to peer: NodeID, now: Now, into outbox: inout Outbox) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    guard context.streams.channelDial(to: peer) == nil else { return }
    guard isLivingPeer(peer), let endpoint = context.members.find(peer).flatMap({ context.members.endpoint($0) }),
      context.streams.count < context.settings.streamLimit
    else {
      context.outbox.handovers.append(.failed(peer))
      return
    }
    _ = context.dial(
      peer, at: endpoint, for: .dialingChannel(peer: peer), patience: context.settings.joinTimeout)
  }

  /// Whether a process is another living member, to which messages may be sent.
  package func isLivingPeer(_ peer: NodeID) -> Bool {
    context.isTalking && peer != context.members.me.id && context.members.isLiving(peer)
  }

  /// Hands a connection for messages to the messenger, once it is ready.
  mutating func channelOpened(_ id: StreamID, peer: NodeID) {
    guard case .dialingChannel(let expected) = context.streams[id] else { return }
    guard expected == peer, isLivingPeer(peer) else {
      context.drop(id)
      context.outbox.handovers.append(.failed(expected))
      return
    }
    context.streams[id] = nil
    context.outbox.handovers.append(.opened(id, peer))
  }

  /// Hands an inbound connection for messages to the messenger. A peer that is not a living member is turned away, and
  /// tries again later.
  mutating func channelAccepted(_ id: StreamID, peer: NodeID, hello: RawSpan, via helper: NodeID? = nil) {
    guard isLivingPeer(peer) else {
      context.counters.channelsRefused += 1
      context.drop(id)
      return
    }
    context.streams[id] = nil
    let start = context.outbox.bytes.count
    context.outbox.bytes.write(hello)
    context.outbox.handovers.append(
      .accepted(id, peer, hello: start..<context.outbox.bytes.count, isClient: false, via: helper))
  }

  /// Reports a failed dial. If the member still answers probes, only TCP may be blocked, so a helper is worth a try.
  mutating func channelFailed(to peer: NodeID, _ failure: StreamFailure) {
    context.outbox.handovers.append(.failed(peer))
    guard failure.mayBeFirewall, !suspects(peer), let index = context.members.find(peer),
      let helper = context.drawHelper(for: index)
    else { return }
    context.outbox.handovers.append(.detour(peer, via: helper, isGuess: true))
  }

  // MARK: Connections through helpers

  package mutating func perform(_ request: RouteRequest, now: Now, into outbox: inout Outbox) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    switch request {
    case .check(let peer):
      guard context.phase == .admitted, context.members.livingCount >= 3, context.members.isLiving(peer),
        let index = context.members.find(peer)
      else { return }
      detector.probeNow(index, in: &context)
      detector.streams.noteTrouble(with: peer, at: context.now)
    case .dial(let peer, let helper):
      if let direct = context.streams.channelDial(to: peer) { context.drop(direct) }
      guard isLivingPeer(peer) else { return context.outbox.handovers.append(.failed(peer)) }
      channelRelay.dial(peer, via: helper, in: &context)
    case .report(let hasBrokenLink): channelRelay.note(hasBrokenLink: hasBrokenLink)
    }
  }

  /// Takes a connection that a helper relays, after its origin has proved its identity through it. Where identities are
  /// required, a helper's word about the origin is not enough.
  package mutating func relayProved(
    _ id: StreamID, origin: NodeID, hello: [UInt8], now: Now, into outbox: inout Outbox
  ) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    guard case .accepted(let helper) = context.streams[id], isLivingPeer(helper) else { return context.drop(id) }
    channelAccepted(id, peer: origin, hello: hello.rawSpan, via: helper)
  }

  package mutating func streamWritable(_ id: StreamID, _ isWritable: Bool) { channelRelay.writable(id, isWritable) }

  /// Number of connections that this member relays for others.
  package var relayCount: Int { channelRelay.spliceCount }

  /// Does the work for relayed connections that is due once a probe period.
  mutating func watchRelays() {
    channelRelay.tidy(in: &context)
    if mayChangeRecord { channelRelay.publishBrokenLink(in: &context) }
  }
}
